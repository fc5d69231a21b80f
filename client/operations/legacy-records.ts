/** Compatibility with nodes of release 0.1.0, whose file records lack the health fields `state` and `remedy`. */

import type { FileRecordJson } from "../wire.ts";

type FileHealth = Pick<FileRecordJson, "state" | "remedy">;

/** Derives `state` and `remedy` from the replicas if the record has no `state`. */
export function withHealth<T extends FileRecordJson>(
  record: T | (Omit<T, "state"> & { readonly state?: undefined }),
): T {
  return record.state === undefined ? ({ ...record, ...deriveHealth(record) } as T) : record;
}

function deriveHealth({ replicas, placement }: Pick<FileRecordJson, "replicas" | "placement">): FileHealth {
  const present = placement.filter(({ state }) => state === "present").length;
  if (present >= replicas) return { state: "safe" };
  if (present > 0) return { state: present === 1 ? "at-risk" : "short", remedy: "wait" };
  const isAway = placement.some(({ state }) => state === "away");
  return isAway ? { state: "unreachable", remedy: "return-node" } : { state: "lost", remedy: "deposit" };
}
