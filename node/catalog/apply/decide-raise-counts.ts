/**
 * Decides the `raise-counts` command, with which the leader gives files the default replica count that there were too
 * few nodes for. The command only names files. Their counts come from the catalog as it is when the command is applied,
 * so a count or a rule that a client has set meanwhile wins.
 */

import type { ReplicaCount } from "../../base/ids.ts";
import type { CommandOf } from "../commands/command-types.ts";
import { rulesOf } from "../folders/read-folders.ts";
import { replicaCountByRule } from "../folders/rule-actions.ts";
import { originalName } from "../model/names.ts";
import type { CatalogView, FileRecord, Outcome } from "../model/types.ts";
import { defaultCountOf, dueReplicaCount, recountHolders } from "../placement/replica-count.ts";
import type { Draft } from "../tables/draft.ts";
import { readFileByBlob } from "../tables/read-rows.ts";

type RaiseCounts = CommandOf<"raise-counts">;

/** Changes only counts and holders. Like a repair, it leaves the record's version and times alone. */
export function decideRaiseCounts(draft: Draft, command: RaiseCounts): Outcome {
  for (const { blobId, ranking } of command.files) {
    const file = readFileByBlob(draft, blobId);
    const wanted = file && wantedReplicaCount(draft, file, command);
    if (file === undefined || wanted === undefined) continue;
    const replicas = dueReplicaCount({ ...file, cappedFrom: wanted }, draft.cluster.members);
    const { cappedFrom: _, ...kept } = file;
    const holders = recountHolders(file, replicas, ranking, draft.cluster);
    draft.changeFile(file, { ...kept, ...defaultCountOf(replicas, wanted), holders });
  }
  return { type: "done" };
}

/** The count that a file would have with enough nodes; undefined unless its count was capped. */
export function wantedReplicaCount(
  view: CatalogView,
  file: FileRecord,
  { at, assumedDefault }: Pick<RaiseCounts, "at" | "assumedDefault">,
): ReplicaCount | undefined {
  const cappedFrom = file.cappedFrom ?? assumedDefault;
  if (file.hasDefaultCount !== true || cappedFrom === undefined) return undefined;
  const rules = rulesOf(view, { clientId: file.clientId, name: originalName(file.name) ?? file.name });
  return replicaCountByRule(rules, file, at) ?? cappedFrom;
}
