/** What a name had at a time, as far as the records of the file and of its former versions tell. */
import { originOf } from "./file-changes.ts";
import type { FileRecord, Stay, WallMs } from "./types.ts";

/** Undefined: that is not kept any more; `none`: there was no file. */
export function contentAt(records: readonly FileRecord[], at: WallMs): FileRecord | "none" | undefined {
  const stays = records.flatMap((record) => staysOf(record).map((stay) => ({ record, ...stay })));
  const then = stays.find(({ from, to }) => from <= at && at < to);
  if (then !== undefined) return then.record;
  const before = stays.filter(({ to }) => to <= at).toSorted((one, other) => other.to - one.to)[0];
  const wasNone = before === undefined ? records.every(({ createdAt }) => createdAt > at) : before.how === "removed";
  return wasNone ? "none" : undefined;
}

/** Each time in which the bytes of the record were the file. */
function staysOf(record: FileRecord): readonly Stay[] {
  const { earlier = [], ended } = record;
  const { how = "replaced", at: to = Number.POSITIVE_INFINITY } = ended ?? {};
  return [...earlier, { from: originOf(record).at, to, how }];
}
