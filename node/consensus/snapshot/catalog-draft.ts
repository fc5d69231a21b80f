/**
 * The partly received catalog during a snapshot pull. It makes the transfer incremental: this node sends the digests of
 * short key ranges that it already has, and the source sends only the ranges that differ.
 */

import { hasCode } from "../../base/errors.ts";
import type { CatalogReader, Write } from "../../catalog/model/types.ts";
import { type Digest, DigestAccumulator, digestHex, emptyDigest } from "../../catalog/tables/digest.ts";
import { allRowsRange, keyAfter, keyText, metaKey } from "../../catalog/tables/keys.ts";
import type { Row } from "../../catalog/tables/read-rows.ts";
import type { HeldRange, SnapshotChunk } from "../../peers/types.ts";
import type { CatalogInstaller } from "../../storage/types.ts";

/** Consecutive rows that this node already has. The source skips them if its own rows are identical. */
interface LocalRange extends HeldRange {
  readonly rows: readonly Row[];
  readonly sum: Digest;
  /** True if the rows are in the draft, false if they are in the current catalog. */
  readonly isInDraft: boolean;
}

/** Ranges are small, because a busy cluster's changes are scattered across the key space. */
const rangeBytes = 4 << 10;
const windowBytes = 1 << 20;
const pageRows = 256;

/**
 * Rows from one source are kept when the pull switches to another source. The key space during a pull:
 *
 *   ├── from this source ──┤── from earlier sources ──┤── from the current catalog ──┤ meta row: always sent
 *                          after                      #writtenTo
 */
export class CatalogDraft {
  readonly #createInstaller: () => Promise<CatalogInstaller>;
  readonly #currentCatalog: Pick<CatalogReader, "range"> | undefined;
  #installer: CatalogInstaller | undefined;
  #writtenTo: Uint8Array = allRowsRange.from;

  constructor(
    createInstaller: () => Promise<CatalogInstaller>,
    currentCatalog: Pick<CatalogReader, "range"> | undefined,
  ) {
    this.#createInstaller = createInstaller;
    this.#currentCatalog = currentCatalog;
  }

  /** @throws {DepositoError} `not-enough-space` */
  async open(): Promise<CatalogInstaller> {
    return (this.#installer ??= await this.#createInstaller());
  }

  /** Deletes the draft from disk. */
  async discard(): Promise<void> {
    const installer = this.#installer;
    this.#installer = undefined;
    this.#writtenTo = allRowsRange.from;
    await installer?.cancel();
  }

  /** The local ranges after the key `after`, as many as one chunk request should cover. */
  async localRanges(after: Uint8Array): Promise<readonly LocalRange[]> {
    const isInDraft = Buffer.compare(after, this.#writtenTo) < 0;
    const reader = isInDraft ? this.#installer : this.#currentCatalog;
    if (reader === undefined) return [];
    const before = isInDraft ? keyAfter(this.#writtenTo) : metaKey;
    const ranges: LocalRange[] = [];
    let from: Uint8Array = keyAfter(after);
    for (let sizeBytes = 0; sizeBytes < windowBytes;) {
      const rows = await reader.range({ from, before, limit: pageRows }).catch((error: unknown) => {
        // The current catalog is only read to save bandwidth, so a bad sector in it must not block its replacement.
        if (isInDraft || !hasCode(error, "storage-unreadable")) throw error;
        return [];
      });
      const last = rows.at(-1);
      if (last === undefined) break;
      for (const range of splitIntoRanges(rows)) ranges.push({ ...range, isInDraft });
      for (const { key, value } of rows) sizeBytes += key.length + value.length;
      from = keyAfter(last.key);
    }
    return ranges;
  }

  /**
   * Makes the draft match the source up to the end of `chunk`. Returns the digest of the local rows that were reused.
   */
  async applyChunk(
    { rows, same = [], through = rows.at(-1)?.key }: SnapshotChunk,
    localRanges: readonly LocalRange[],
  ): Promise<Digest> {
    if (through === undefined) return emptyDigest;
    const sent = new Set(rows.map(({ key }) => keyText(key)));
    const isDeleted = ({ key }: Row) => Buffer.compare(key, through) <= 0 && !sent.has(keyText(key));
    const writes: Write[] = [];
    let reusedDigest = emptyDigest;
    for (const [at, range] of localRanges.entries()) {
      if (same.includes(at)) {
        reusedDigest = addDigests(reusedDigest, range.sum);
        if (!range.isInDraft) writes.push(...range.rows);
      } else if (range.isInDraft) {
        for (const { key } of range.rows.filter(isDeleted)) writes.push({ key, value: undefined });
      }
    }
    writes.push(...rows);
    const installer = await this.open();
    await installer.write(writes);
    if (Buffer.compare(through, this.#writtenTo) > 0) this.#writtenTo = through;
    return reusedDigest;
  }
}

/** The combined digest of two disjoint sets of rows. */
export function addDigests(one: Digest, other: Digest): Digest {
  const lane = (at: 0 | 1 | 2 | 3) => (one[at] + other[at]) % 2 ** 32;
  return [lane(0), lane(1), lane(2), lane(3)];
}

function splitIntoRanges(rows: readonly Row[]): readonly Omit<LocalRange, "isInDraft">[] {
  const ranges: Omit<LocalRange, "isInDraft">[] = [];
  for (let from = 0; from < rows.length;) {
    const digest = new DigestAccumulator();
    let at = from;
    for (let sizeBytes = 0; at < rows.length && sizeBytes < rangeBytes; at++) {
      const { key, value } = rows[at] as Row;
      digest.add(key, value);
      sizeBytes += key.length + value.length;
    }
    const { value: sum } = digest;
    ranges.push({ through: (rows[at - 1] as Row).key, rows: rows.slice(from, at), sum, digest: digestHex(sum) });
    from = at;
  }
  return ranges;
}
