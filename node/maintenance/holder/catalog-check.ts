/** Verifies the integrity of this node's copy of the catalog. The scrub runs this check at the start of each round. */

import { DepositoError } from "../../base/errors.ts";
import type { Throttle } from "../../base/flow/background-throttle.ts";
import type { CatalogReader } from "../../catalog/model/types.ts";
import { type Digest, DigestAccumulator, digestHex } from "../../catalog/tables/digest.ts";
import { allRowsRange, keyAfter } from "../../catalog/tables/keys.ts";
import { readMeta } from "../../catalog/tables/meta.ts";

const pageRows = 256;

export interface CatalogCheckOptions {
  readonly throttle: Throttle;
  readonly signal: AbortSignal;
  /** Rate limit, awaited after each page. Resolving to false stops the check. */
  readonly takeBytes: (bytes: number) => Promise<boolean>;
}

/**
 * Reads a whole catalog snapshot. Verifies each row against its checksum, and all rows against the digest that was
 * maintained as they were written. Returns the number of rows, or undefined if the check was stopped.
 * @throws {DepositoError} `catalog-damaged`; the signal's reason
 */
export async function checkCatalog(
  view: CatalogReader,
  { throttle, signal, takeBytes }: CatalogCheckOptions,
): Promise<number | undefined> {
  const expected: Digest = readMeta(view).digest;
  const digest = new DigestAccumulator();
  let rows = 0;
  for (let { from } = allRowsRange; ; ) {
    const page = await throttle.run(signal, async () => {
      const read = await view.range({ from, before: allRowsRange.before, limit: pageRows });
      for (const { key, value } of read) digest.add(key, value);
      return read;
    });
    rows += page.length;
    const last = page.at(-1);
    if (last === undefined || page.length < pageRows) break;
    if (!(await takeBytes(page.reduce((sum, { key, value }) => sum + key.length + value.length, 0)))) return undefined;
    from = keyAfter(last.key);
  }
  const found = digestHex(digest.value);
  if (found === digestHex(expected)) return rows;
  throw new DepositoError("catalog-damaged", `expected catalog digest ${digestHex(expected)}, found ${found}`);
}
