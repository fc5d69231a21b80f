/** Holds the cluster's member list as this node has applied it, and detects that this node was removed. */

import { DepositoError } from "../../base/errors.ts";
import type { Incarnation, LogIndex, NodeId } from "../../base/ids.ts";
import type { MemberInfo, MemberRecord } from "../../catalog/model/types.ts";
import { roleSettingOf } from "../../catalog/placement/members.ts";

export class MemberList {
  readonly #self: NodeId;
  /**
   * This node's membership epoch. An id can be removed and added again with another data directory, and then gets a new
   * epoch.
   */
  readonly epoch: LogIndex;
  #members: readonly MemberRecord[];

  /** @throws {DepositoError} `not-a-member` if the list shows that this node was removed. */
  constructor(
    self: { readonly id: NodeId; readonly incarnation: Incarnation },
    cluster: { readonly clusterName: string; readonly members: readonly MemberRecord[] },
  ) {
    const { clusterName, members } = cluster;
    const localMember = members.find(({ id, incarnation }) => id === self.id && incarnation === self.incarnation);
    if (localMember === undefined) throw removedError(self.id, clusterName);
    this.#self = self.id;
    this.epoch = localMember.membershipEpoch;
    this.#members = members;
  }

  get members(): readonly MemberRecord[] {
    return this.#members;
  }

  /** Replaces the list with a newer one. Returns false if this node is not in it. */
  update(members: readonly MemberRecord[]): boolean {
    this.#members = members;
    return members.some(({ id, membershipEpoch: epoch }) => id === this.#self && epoch === this.epoch);
  }
}

const memberSettings = ["role", "zone", "machine"] as const;
export type RequestedSettings = Readonly<Partial<Record<(typeof memberSettings)[number], string | undefined>>>;

/** A warning if the configured role, zone or machine is ignored. After a node has joined, the catalog's values apply. */
export function ignoredSettingsWarning(
  self: MemberInfo,
  members: readonly MemberInfo[],
  requested?: RequestedSettings,
): string | undefined {
  const settingsOf = (member: MemberInfo) => ({ ...member, role: roleSettingOf(member) });
  const configured = requested ?? settingsOf(self);
  const known = settingsOf(members.find(({ id }) => id === self.id) ?? self);
  const changed = memberSettings.filter(
    (setting) => configured[setting] !== undefined && known[setting] !== configured[setting],
  );
  if (changed.length === 0) return undefined;
  const settings = changed.map(
    (setting) => `${setting} ${configured[setting]} (the cluster has ${known[setting] ?? "none"})`,
  );
  return `ignoring the configured ${settings.join(", and ")}; to apply the change, use deposito node set ${self.id}`;
}

/** The error with which a removed node exits, at this and every later start. */
export function removedError(self: string, clusterName: string): DepositoError {
  return new DepositoError(
    "not-a-member",
    `node ${self} was removed from the cluster ${clusterName} and is exiting; its data directory cannot be used again. ` +
      "To bring the machine back, run deposito reset on the directory, and then the line that deposito invite prints. " +
      "With a configuration file, start the node with an empty directory, and run deposito node add",
  );
}
