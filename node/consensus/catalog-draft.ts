import { hasCode } from "../base/errors.ts";
import { type Digest, DigestAccumulator, digestHex, emptyDigest } from "../catalog/digest.ts";
import { everyRow, keyAfter, keyText, metaKey } from "../catalog/keys.ts";
import type { Row } from "../catalog/tables.ts";
import type { CatalogReader, Write } from "../catalog/types.ts";
import type { HeldRange, SnapshotChunk } from "../peers/types.ts";
import type { CatalogInstaller } from "../storage/types.ts";

/** Some rows in a row that this node has, and need not be sent again where the source has the same. */
interface Held extends HeldRange {
  readonly rows: readonly Row[];
  readonly sum: Digest;
  /** Whether they stand in the draft; else in the present catalog. */
  readonly isWritten: boolean;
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
  readonly #begin: () => Promise<CatalogInstaller>;
  readonly #present: Pick<CatalogReader, "range"> | undefined;
  #installer: CatalogInstaller | undefined;
  #writtenTo: Uint8Array = everyRow.from;

  constructor(begin: () => Promise<CatalogInstaller>, present: Pick<CatalogReader, "range"> | undefined) {
    this.#begin = begin;
    this.#present = present;
  }

  /** @throws {DepositoError} `not-enough-space` */
  async open(): Promise<CatalogInstaller> {
    return (this.#installer ??= await this.#begin());
  }

  /** Nothing of it stays on disk. */
  async discard(): Promise<void> {
    const installer = this.#installer;
    this.#installer = undefined;
    this.#writtenTo = everyRow.from;
    await installer?.cancel();
  }

  /** What there is after the key `after`, as far as it is worth one question. */
  async held(after: Uint8Array): Promise<readonly Held[]> {
    const isWritten = Buffer.compare(after, this.#writtenTo) < 0;
    const reader = isWritten ? this.#installer : this.#present;
    if (reader === undefined) return [];
    const before = isWritten ? keyAfter(this.#writtenTo) : metaKey;
    const ranges: Held[] = [];
    let from: Uint8Array = keyAfter(after);
    for (let sizeBytes = 0; sizeBytes < windowBytes; ) {
      const rows = await reader.range({ from, before, limit: pageRows }).catch((error: unknown) => {
        // The present catalog only saves bytes: a bad sector in it must not keep its successor away.
        if (isWritten || !hasCode(error, "storage-unreadable")) throw error;
        return [];
      });
      const last = rows.at(-1);
      if (last === undefined) break;
      for (const range of rangesOf(rows)) ranges.push({ ...range, isWritten });
      for (const { key, value } of rows) sizeBytes += key.length + value.length;
      from = keyAfter(last.key);
    }
    return ranges;
  }

  /** Makes the rows up to the end of `chunk` those of its source; the digest of those that this node had already. */
  async take({ rows, same = [], through = rows.at(-1)?.key }: SnapshotChunk, held: readonly Held[]): Promise<Digest> {
    if (through === undefined) return emptyDigest;
    const sent = new Set(rows.map(({ key }) => keyText(key)));
    const isGone = ({ key }: Row) => Buffer.compare(key, through) <= 0 && !sent.has(keyText(key));
    const writes: Write[] = [];
    let kept = emptyDigest;
    for (const [at, range] of held.entries()) {
      if (same.includes(at)) {
        kept = sumOf(kept, range.sum);
        if (!range.isWritten) writes.push(...range.rows);
      } else if (range.isWritten) {
        for (const { key } of range.rows.filter(isGone)) writes.push({ key, value: undefined });
      }
    }
    writes.push(...rows);
    const installer = await this.open();
    await installer.write(writes);
    if (Buffer.compare(through, this.#writtenTo) > 0) this.#writtenTo = through;
    return kept;
  }
}

/** The digest of the rows of both, which have none in common. */
export function sumOf(one: Digest, other: Digest): Digest {
  const lane = (at: 0 | 1 | 2 | 3) => (one[at] + other[at]) % 2 ** 32;
  return [lane(0), lane(1), lane(2), lane(3)];
}

function rangesOf(rows: readonly Row[]): readonly Omit<Held, "isWritten">[] {
  const ranges: Omit<Held, "isWritten">[] = [];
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
