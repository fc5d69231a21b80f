/** Words this node's `KeyNeed` for its log, its probes and its refusals. */

import type { MemberRecord } from "../../catalog/model/types.ts";
import { stayingMembers } from "../../catalog/placement/members.ts";
import { type OperatorKeyLabel, readClusterKeys } from "../../catalog/tables/cluster-keys.ts";
import { readMeta } from "../../catalog/tables/meta.ts";
import { wantedText } from "../../encryption/cluster-keys.ts";
import { type KeyNeed, keyNeed, nodesToStart, type ReportedKeys } from "../../encryption/key-needs.ts";
import { labelText } from "../../encryption/operator-key.ts";
import type { ServiceOptions } from "../options.ts";

export interface KeyTroubleOptions extends Pick<ServiceOptions, "replication" | "gossip"> {
  /** This node's own key, and the other one after it. */
  readonly operatorKeys: readonly OperatorKeyLabel[];
}

export function ownKeyNeed({ replication, gossip, operatorKeys }: KeyTroubleOptions): KeyNeed | undefined {
  const { catalog } = replication;
  const { keys } = readClusterKeys(catalog);
  const need = keyNeed(
    {
      keys,
      // Lazy, because this runs for every probe, and only the first key depends on the other nodes.
      get nodes() {
        return reportedKeys(gossip, stayingMembers(replication.members()));
      },
    },
    operatorKeys,
  );
  // The first key seals the stored secrets at once, so only a store in use waits for the end of the rolling restart.
  const mayBegin = need?.type === "same-key" && !readMeta(catalog).changes && replication.totals().files === 0;
  return mayBegin ? undefined : need;
}

/** Tells the operator what to do if this node has a need. */
export function keyTrouble(options: KeyTroubleOptions): string | undefined {
  const need = ownKeyNeed(options);
  if (need === undefined) return undefined;
  switch (need.type) {
    case "same-key":
      return `encryption begins when all nodes have the same key: start ${need.nodes.join(", ")} with ${labelText(need.key)} in DEPOSITO_ENCRYPTION_KEY`;
    case "current-key":
      return lackText(options, need);
  }
}

export function reportedKeys(
  gossip: ServiceOptions["gossip"],
  members: readonly MemberRecord[],
): readonly ReportedKeys[] {
  return members.map(({ id }) => {
    const report = gossip.of(id);
    return { id, isUp: report?.alive === true, keys: report && (report.status.encryptionKeys ?? []) };
  });
}

function lackText(
  { replication, gossip, operatorKeys: [own] }: KeyTroubleOptions,
  { wanted, keep }: Extract<KeyNeed, { type: "current-key" }>,
): string {
  const stopped = nodesToStart(reportedKeys(gossip, stayingMembers(replication.members())), wanted);
  const start =
    stopped.length === 0
      ? ""
      : `first start ${stopped.join(", ")}, which may have the key. If this node still lacks the key, `;
  const restart = `${start}restart it with ${wantedText(wanted)} in DEPOSITO_ENCRYPTION_KEY or MINIO_KMS_SECRET_KEY`;
  if (keep !== undefined)
    return `this node has an earlier encryption key: ${restart}, and keep ${labelText(keep)} in DEPOSITO_OTHER_ENCRYPTION_KEY, because stored files need that key`;
  const ifLost = stopped.length === 0 ? ". If the key is lost, see deposito encryption start-over" : "";
  const effect = `Until then it cannot read or write encrypted files${ifLost}`;
  if (own === undefined) return `this node has no encryption key: ${restart}. ${effect}`;
  // A backup may need the present key, and so may a part of the log that this node has not applied yet.
  return `this node has the wrong encryption key, ${labelText(own)}: ${restart}, and keep a copy of its present key. ${effect}`;
}
