/**
 * Implements `--limit-rate`: throttles all uploads and downloads of a command to a combined number of bytes per second.
 */

import { setTimeout as delay } from "node:timers/promises";
import { InvalidArgumentError } from "commander";
import { openSource } from "../../client/base/source.ts";
import { parseSize, sizeAdvice } from "../../client/display/typed-size.ts";
import type { Source } from "../../client/index.ts";

export interface RateOptions {
  /** Bytes per second. */
  readonly limitRate?: number;
}

export const limitRate = [
  "--limit-rate <size>",
  "maximum transfer rate in bytes per second, such as 2MiB",
  parseRate,
] as const;

function parseRate(text: string): number {
  const bytes = parseSize(text) ?? 0;
  if (bytes > 0) return bytes;
  throw new InvalidArgumentError(`Write it as ${sizeAdvice(text, "500KiB or 2MiB")}.`);
}

/** Chunks are split so that at least this many pass each second, which keeps the rate smooth. */
const chunksPerSecond = 10;

/** A throttle that all transfers of a command share. */
export class RateLimit {
  readonly #bytesPerSecond: number;
  readonly #now: () => number;
  readonly #pause: (ms: number, signal: AbortSignal) => Promise<unknown>;
  /** The earliest time at which the next chunk may pass. */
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

  /** Returns a throttled version of `source`, which is repeatable if the original is. */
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
