/**
 * The leader's job that indexes the keys, groups and policies of earlier levels
 * (`catalog/apply/access/decide-index-access.ts`). They are few, so the next leader starts again.
 */

import {
  accessIndexingKey,
  accessKeyRange,
  groupRange,
  parseAccessKeyKey,
  parseBucketKey,
  policyRange,
} from "../../catalog/tables/keys.ts";
import { rangePages } from "../../catalog/tables/range-pages.ts";
import type { Row } from "../../catalog/tables/read-rows.ts";
import type { Replication } from "../../consensus/types.ts";
import { inSteps, type ScanStep } from "./in-steps.ts";

/** Kept small: every node applies a page in one step, and a row may have twenty entries. */
const pageRows = 64;
const emptyPage = { type: "index-access", keyIds: [], groups: [], policies: [], isLast: false } as const;

export function accessIndexing({ cluster }: { readonly cluster: Pick<Replication, "catalog" | "propose"> }): ScanStep {
  const tables = [
    [accessKeyRange(undefined), (rows: readonly Row[]) => ({ keyIds: rows.map(({ key }) => parseAccessKeyKey(key)) })],
    [groupRange(undefined), (rows: readonly Row[]) => ({ groups: rows.map(nameOf) })],
    [policyRange(undefined), (rows: readonly Row[]) => ({ policies: rows.map(nameOf) })],
  ] as const;
  async function* pass(): AsyncGenerator<void, void> {
    for (const [range, pageOf] of tables)
      for await (const rows of rangePages(cluster, range, pageRows)) {
        if (rows.length === 0) break;
        await cluster.propose({ ...emptyPage, ...pageOf(rows) });
        yield;
      }
    await cluster.propose({ ...emptyPage, isLast: true });
  }
  return inSteps({ pass, isWanted: () => cluster.catalog.get(accessIndexingKey) !== undefined });
}

function nameOf({ key }: Row) {
  const { clientId, bucket: name } = parseBucketKey(key);
  return { clientId, name };
}
