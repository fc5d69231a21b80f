import { hasCode } from "../../base/errors.ts";
import type { CatalogReader, Write } from "../../catalog/model/types.ts";
import { type Digest, DigestAccumulator, digestHex, emptyDigest } from "../../catalog/tables/digest.ts";
import { allRowsRange, keyAfter, keyText, metaKey } from "../../catalog/tables/keys.ts";
import type { Row } from "../../catalog/tables/read-rows.ts";
import type { HeldRange, SnapshotChunk } from "../../peers/types.ts";
import type { CatalogInstaller } from "../../storage/types.ts";

/** Some rows in a row that this node has, and need not be sent again where the source has the same. */
interface LocalRange extends HeldRange {
  readonly rows: readonly Row[];
  readonly sum: Digest;
  /** Whether they stand in the draft; else in the present catalog. */
  readonly isInDraft: boolean;
}

/** So small, because the changes of a busy group lie everywhere. */
const rangeBytes = 4 << 10;
const windowBytes = 1 << 20;
const pageRows = 256;

/**
 * A catalog while it is pulled. What one source sent is kept for the next: each is told the digests of short ranges, and sends only those
 * that differ.
 *
 *   ├── of this source ──┤── of former ones ──┤── of the present catalog ──┤ meta row: always sent
 *                        after                #writtenTo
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

  /** Nothing of it stays on disk. */
  async discard(): Promise<void> {
    const installer = this.#installer;
    this.#installer = undefined;
    this.#writtenTo = allRowsRange.from;
    await installer?.cancel();
  }

  /** What there is after the key `after`, as far as it is worth one question. */
  async localRanges(after: Uint8Array): Promise<readonly LocalRange[]> {
    const isInDraft = Buffer.compare(after, this.#writtenTo) < 0;
    const reader = isInDraft ? this.#installer : this.#currentCatalog;
    if (reader === undefined) return [];
    const before = isInDraft ? keyAfter(this.#writtenTo) : metaKey;
    const ranges: LocalRange[] = [];
    let from: Uint8Array = keyAfter(after);
    for (let sizeBytes = 0; sizeBytes < windowBytes; ) {
      const rows = await reader.range({ from, before, limit: pageRows }).catch((error: unknown) => {
        // The present catalog only saves bytes: a bad sector in it must not keep its successor away.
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

  /** Makes the rows up to the end of `chunk` those of its source; the digest of those that this node had already. */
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

/** The digest of the rows of both, which have none in common. */
export function addDigests(one: Digest, other: Digest): Digest {
  const lane = (at: 0 | 1 | 2 | 3) => (one[at] + other[at]) % 2 ** 32;
  return [lane(0), lane(1), lane(2), lane(3)];
}

function splitIntoRanges(rows: readonly Row[]): readonly Omit<LocalRange, "isInDraft">[] {
  const ranges: Omit<LocalRange, "isInDraft">[] = [];
  for (let from = 0; from < rows.length; ) {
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
