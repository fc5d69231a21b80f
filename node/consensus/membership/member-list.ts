import { DepositoError } from "../../base/errors.ts";
import type { Incarnation, LogIndex, NodeId } from "../../base/ids.ts";
import type { MemberInfo, MemberRecord } from "../../catalog/model/types.ts";

/** The members as this node has applied them, and its own place among them. */
export class MemberList {
  readonly #self: NodeId;
  /** Names this node's own membership: an id may be removed, and added again for another data directory. */
  readonly epoch: LogIndex;
  #members: readonly MemberRecord[];

  /** @throws {DepositoError} `not-a-member` when the list says that this node was removed. */
  constructor(
    self: { readonly id: NodeId; readonly incarnation: Incarnation },
    cluster: { readonly clusterName: string; readonly members: readonly MemberRecord[] },
  ) {
    const { clusterName, members } = cluster;
    const localMember = members.find(({ id, incarnation }) => id === self.id && incarnation === self.incarnation);
    if (localMember === undefined) throw removedError(self.id, clusterName);
    this.#self = self.id;
    this.epoch = localMember.life;
    this.#members = members;
  }

  get members(): readonly MemberRecord[] {
    return this.#members;
  }

  /** Replaces the list by a newer one; false when this node is not in it any more. */
  update(members: readonly MemberRecord[]): boolean {
    this.#members = members;
    return members.some(({ id, life: epoch }) => id === this.#self && epoch === this.epoch);
  }
}

/** What this node's configuration says of it in vain: the group keeps the role and the zone that a node came in with. */
export function ignoredSettingsWarning(self: MemberInfo, members: readonly MemberInfo[]): string | undefined {
  const known = members.find(({ id }) => id === self.id) ?? self;
  const changed = (["role", "zone"] as const).filter((setting) => known[setting] !== self[setting]);
  if (changed.length === 0) return undefined;
  const settings = changed.map((setting) => `${setting} ${self[setting]}, since the group has ${known[setting]}`);
  return `configured without effect: ${settings.join(", and ")}; to change that, remove the node and add it with an empty directory`;
}

/** Why a node that was removed ends; each new start says the same. */
export function removedError(self: string, clusterName: string): DepositoError {
  return new DepositoError(
    "not-a-member",
    `node ${self} was removed from the cluster ${clusterName}: it ends, and its data directory is of no more use. ` +
      "To bring the node back, empty the directory, start it, and add it with POST /v1/cluster/nodes",
  );
}
