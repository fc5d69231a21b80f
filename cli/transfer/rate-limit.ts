import { setTimeout as delay } from "node:timers/promises";
import { InvalidArgumentError } from "commander";
import { openSource } from "../../client/base/source.ts";
import type { Source } from "../../client/index.ts";
import { parseSize } from "../output/format.ts";

export interface RateOptions {
  /** Bytes a second. */
  readonly limitRate?: number;
}

export const limitRate = ["--limit-rate <size>", "at most so many bytes a second, such as 2MiB", parseRate] as const;

function parseRate(text: string): number {
  const bytes = parseSize(text) ?? 0;
  if (bytes > 0) return bytes;
  throw new InvalidArgumentError("Write it as 500KiB or 2MiB.");
}

/** So many pieces a second, or fewer that are as large as they come. */
const chunksPerSecond = 10;

/** Lets no more than so many bytes a second through, of all transfers of a command together. */
export class RateLimit {
  readonly #bytesPerSecond: number;
  readonly #now: () => number;
  readonly #pause: (ms: number, signal: AbortSignal) => Promise<unknown>;
  /** When the next bytes may pass. */
  #nextSlotMs = 0;

  constructor(
    bytesPerSecond: number | undefined,
    now: () => number = () => performance.now(),
    pause: (ms: number, signal: AbortSignal) => Promise<unknown> = (ms, signal) => delay(ms, undefined, { signal }),
  ) {
    this.#bytesPerSecond = bytesPerSecond ?? Number.POSITIVE_INFINITY;
    this.#now = now;
    this.#pause = pause;
  }

  get isSet(): boolean {
    return this.#bytesPerSecond !== Number.POSITIVE_INFINITY;
  }

  async *throttle(bytes: AsyncIterable<Uint8Array>, signal: AbortSignal): AsyncGenerator<Uint8Array> {
    if (!this.isSet) return yield* bytes;
    const maxChunkBytes = Math.ceil(this.#bytesPerSecond / chunksPerSecond);
    for await (const chunk of bytes)
      for (let offset = 0; offset < chunk.length; offset += maxChunkBytes) {
        const part = chunk.subarray(offset, offset + maxChunkBytes);
        await this.#waitForBudget(part.length, signal);
        yield part;
      }
  }

  /** The same source, opened as often, whose bytes come no faster. */
  source(source: Source, signal: AbortSignal): Source {
    if (!this.isSet) return source;
    const opened = openSource(source, undefined);
    const limited = () => this.throttle(opened.open(), signal);
    return opened.isRepeatable ? limited : limited();
  }

  async #waitForBudget(bytes: number, signal: AbortSignal): Promise<void> {
    const nowMs = this.#now();
    const startMs = Math.max(nowMs, this.#nextSlotMs);
    this.#nextSlotMs = startMs + (1000 * bytes) / this.#bytesPerSecond;
    if (startMs > nowMs) await this.#pause(startMs - nowMs, signal);
  }
}
