/**
 * The log's spare: a second copy of the entries that the catalog has not synced. With the catalog, it replaces a damaged
 * log.
 *
 *   base, 48 bytes │ (length, 4 bytes │ entry)*          both as in `entry-codec.ts`
 *
 * The file only grows, so an entry replaces those before it that have the same or a higher index. An entry is written
 * before it is acknowledged, but synced about a second later: a sync of its own would slow every write. So the spare is
 * complete unless the power has failed, and the acknowledged position shows whether it is.
 */

import { logIndex } from "../../base/ids.ts";
import type { StorageContext } from "../disk/storage-context.ts";
import { readWholeFile, removeWholeFile, replaceWholeFile } from "../disk/whole-file.ts";
import { baseBytes, type ChainedPosition, decodeBase, decodeEntry, encodeBase, indexOfEntry } from "./entry-codec.ts";

const lengthBytes = 4;

/** An unbroken chain of verified entries after `base`. */
export interface SpareLogContent {
  readonly base: ChainedPosition;
  readonly entries: readonly { readonly at: ChainedPosition; readonly value: Uint8Array }[];
}

/** Returns the entries up to the first damage, or undefined if the file is unusable. */
export async function readSpareLog({
  disk,
  layout,
}: Pick<StorageContext, "disk" | "layout">): Promise<SpareLogContent | undefined> {
  const bytes = Buffer.concat(await Array.fromAsync(readWholeFile(disk, layout.spareLog)).catch(() => []));
  const base = decodeBase(bytes.subarray(0, baseBytes));
  if (base === undefined) return undefined;
  const entries: SpareLogContent["entries"][number][] = [];
  for (let offset = baseBytes; offset + lengthBytes <= bytes.length; ) {
    const value = bytes.subarray(offset + lengthBytes, offset + lengthBytes + bytes.readUInt32BE(offset));
    const previous = positionIn({ base, entries }, indexOfEntry(value) - 1);
    if (previous === undefined) break;
    const read = decodeEntry(value, previous);
    if ("damage" in read) break;
    entries.length = previous.index - base.index;
    entries.push({ at: read.at, value });
    offset += lengthBytes + value.length;
  }
  return { base, entries };
}

export function positionIn({ base, entries }: SpareLogContent, index: number): ChainedPosition | undefined {
  return index === base.index ? base : entries[index - base.index - 1]?.at;
}

/**
 * Writes the spare, one call at a time. No acknowledgement rests on the spare, so after a failure it is only removed
 * until the next `renew`.
 */
export class SpareLog {
  readonly #context: StorageContext;
  #fd: number | undefined;
  #sizeBytes = 0;
  #baseIndex = logIndex(0);

  constructor(context: StorageContext) {
    this.#context = context;
  }

  /** The file has no entry up to this one. */
  get baseIndex(): number {
    return this.#baseIndex;
  }

  /** Replaces the file with one that has these entries after `base`. @throws the log's failure, and then keeps the file */
  async renew(base: ChainedPosition, groups: AsyncIterable<readonly Uint8Array[]>): Promise<void> {
    const { disk, layout } = this.#context;
    async function* chunks(): AsyncGenerator<Uint8Array> {
      yield encodeBase(base);
      for await (const values of groups) yield encodeRecords(values);
    }
    this.close();
    try {
      this.#sizeBytes = await replaceWholeFile(disk, layout.spareLog, chunks());
      this.#fd = await disk.open(layout.spareLog, "update");
    } catch (error) {
      await this.#giveUp(error);
    }
    this.#baseIndex = base.index;
  }

  async append(values: readonly Uint8Array[]): Promise<void> {
    if (this.#fd === undefined) return;
    const bytes = encodeRecords(values);
    try {
      await this.#context.disk.write(this.#fd, [bytes], this.#sizeBytes);
      this.#sizeBytes += bytes.length;
    } catch (error) {
      await this.#giveUp(error);
    }
  }

  async sync(): Promise<void> {
    if (this.#fd !== undefined)
      await this.#context.disk.syncFile(this.#fd).catch((error: unknown) => this.#giveUp(error));
  }

  close(): void {
    if (this.#fd !== undefined) this.#context.disk.close(this.#fd);
    this.#fd = undefined;
  }

  async #giveUp(error: unknown): Promise<void> {
    const { disk, layout, logger, failStop } = this.#context;
    // If the log has failed, the spare is what repairs it.
    failStop.check();
    logger.warn({ path: layout.spareLog, error: String(error) }, "the log's spare cannot be written");
    this.close();
    // Its entries must not outlive their erasure.
    await failStop.guard(`removing ${layout.spareLog}`, () => removeWholeFile(disk, layout.spareLog));
  }
}

function encodeRecords(values: readonly Uint8Array[]): Buffer {
  const bytes = Buffer.allocUnsafe(values.reduce((sum, value) => sum + lengthBytes + value.length, 0));
  let offset = 0;
  for (const value of values) {
    bytes.set(value, bytes.writeUInt32BE(value.length, offset));
    offset += lengthBytes + value.length;
  }
  return bytes;
}
