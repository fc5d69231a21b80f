/** A deterministic workload in which every state is distinct. Step n is log entry n + 1. */

import type { CatalogReader, Write } from "../../node/catalog/model/types.ts";
import type { Entry } from "../../node/raft/types.ts";
import { appliedRow, entry, position } from "./support.ts";

/** The log entry of a step. */
export function entryOf(step: number): Entry {
  return entry(step + 1, 1, `turn ${step}`);
}

/**
 * The catalog writes of a step: some puts and one delete. Occasionally a value is much larger than a LevelDB log block.
 */
export function writesOf(step: number): Write[] {
  const sizeBytes = step % 23 === 0 ? 70_000 : (step * 7919) % 3000;
  return [
    { key: Buffer.from(`k${step % 20}`), value: Buffer.from(`${step} `.padEnd(sizeBytes, `${step}`)) },
    { key: Buffer.from(`l${step}`), value: Buffer.from(`${step}`) },
    { key: Buffer.from(`l${step - 3}`), value: undefined },
    appliedRow(position(step + 1, 1)),
  ];
}

/** Steps are written in groups, one batch each. Returns the last step of the group that starts at `step`. */
export function lastStepOfGroup(step: number): number {
  return step + ((step * 31) % 5);
}

/** The expected rows after a step, as text. */
export function rowsAfter(step: number): Map<string, string> {
  const rows = new Map<string, string>([["applied", JSON.stringify(position(1, 1))]]);
  for (let done = 1; done <= step; done += 1) {
    for (const { key, value } of writesOf(done)) {
      if (value === undefined) rows.delete(Buffer.from(key).toString());
      else rows.set(Buffer.from(key).toString(), Buffer.from(value).toString());
    }
  }
  return rows;
}

/** The rows that a catalog holds, as text. */
export async function rowsOf(catalog: CatalogReader): Promise<Map<string, string>> {
  const rows = await catalog.range({ from: Buffer.alloc(0), before: Buffer.of(0xff), limit: 100_000 });
  return new Map(rows.map(({ key, value }) => [Buffer.from(key).toString(), Buffer.from(value).toString()]));
}
