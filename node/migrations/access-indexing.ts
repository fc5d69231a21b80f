/**
 * Indexes the keys, groups and policies from below level 10 (`catalog/apply/access/decide-index-access.ts`). No
 * progress is stored: these rows are few, so a new leader starts from the beginning.
 */

import { accessKeyRange, groupRange, parseAccessKeyKey, parseBucketKey, policyRange } from "../catalog/tables/keys.ts";
import { rangePages } from "../catalog/tables/range-pages.ts";
import type { Row } from "../catalog/tables/read-rows.ts";
import type { Replication } from "../consensus/types.ts";

/** Kept small: every node applies a page in one step, and a row may have twenty entries. */
const pageRows = 64;
const emptyPage = { type: "index-access", keyIds: [], groups: [], policies: [], isLast: false } as const;

/** Proposes the indexing one page at a time, and yields a progress message after each. */
export async function* indexAccess(options: {
  readonly cluster: Pick<Replication, "catalog" | "propose">;
}): AsyncGenerator<string, void> {
  const { cluster } = options;
  const tables = [
    [accessKeyRange(undefined), (rows: readonly Row[]) => ({ keyIds: rows.map(({ key }) => parseAccessKeyKey(key)) })],
    [groupRange(undefined), (rows: readonly Row[]) => ({ groups: rows.map(nameOf) })],
    [policyRange(undefined), (rows: readonly Row[]) => ({ policies: rows.map(nameOf) })],
  ] as const;
  for (const [range, pageOf] of tables)
    for await (const rows of rangePages(cluster, range, pageRows)) {
      if (rows.length === 0) break;
      await cluster.propose({ ...emptyPage, ...pageOf(rows) });
      yield "indexing the keys, groups and policies";
    }
  await cluster.propose({ ...emptyPage, isLast: true });
}

function nameOf({ key }: Row) {
  const { clientId, bucket: name } = parseBucketKey(key);
  return { clientId, name };
}
