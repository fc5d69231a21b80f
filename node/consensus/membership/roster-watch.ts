/**
 * Learns of membership changes that this node missed while it was away, including its own removal. While no leader is
 * known, it polls all known nodes for a newer roster (member list).
 */

import { type Clock, repeatEvery } from "../../base/clock.ts";
import { DepositoError } from "../../base/errors.ts";
import type { ClusterId, Incarnation, LogIndex, NodeId } from "../../base/ids.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import type { Address, MemberInfo } from "../../catalog/model/types.ts";
import type { Hello, Roster } from "../../peers/calls/hello.ts";
import { removedError } from "./member-list.ts";

export interface RosterWatchOptions {
  readonly self: { readonly id: NodeId; readonly incarnation: Incarnation };
  /** The roster as this node has applied it. */
  readonly localRoster: () => Roster;
  /** `Roster.lastInvited` as this node has applied it. */
  readonly lastInvited?: () => number;
  /** The members of a roster, updated with the incarnations in this node's log. */
  readonly membersByLog: (roster: Roster) => Roster["members"];
  readonly hasLeader: () => boolean;
  /** The addresses at which other nodes of the cluster may be reachable. */
  readonly addresses: () => readonly Address[];
  /** Further addresses, each called until it answers. The handshake tells a member there where this node is. */
  readonly contacts?: readonly Address[] | undefined;
  readonly hello: (address: Address) => Promise<Hello>;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Called with `not-a-member` when this node turns out to be removed, and with any unexpected error. */
  readonly onFatal: (error: unknown) => void;
}

const pollIntervalMs = 1000;

/**
 * With an outdated roster, a node would refuse newly added members, which may be the only ones that can bring it up to
 * date. So it uses a peer's newer roster until its own catalog catches up. If that roster lacks this node, the node was
 * removed.
 */
export class RosterWatch {
  readonly #options: RosterWatchOptions;
  #newerRoster: Roster | undefined;
  #refusal: string | undefined;
  #blankNodes: readonly NodeId[] = [];
  #cancel: () => void = () => undefined;
  #isPolling = false;
  #stopped = false;
  readonly #silentContacts: Set<Address>;

  constructor(options: RosterWatchOptions) {
    this.#options = options;
    this.#silentContacts = new Set(options.contacts);
  }

  start(): void {
    this.#cancel = repeatEvery(this.#options.clock, pollIntervalMs, () => this.#poll());
    this.#poll();
  }

  stop(): void {
    this.#stopped = true;
    this.#cancel();
  }

  /** The members according to the newest known roster, or to the log where that is newer. */
  members(): readonly MemberInfo[] {
    const local = this.#options.localRoster();
    if (this.#newerRoster !== undefined && this.#newerRoster.applied <= local.applied) this.#newerRoster = undefined;
    return this.#options.membersByLog(this.#newerRoster ?? local);
  }

  /**
   * Why all responding nodes refuse this node, for example because of a different secret. Undefined if any node accepts
   * it, or a leader is known.
   */
  get refusal(): string | undefined {
    return this.#options.hasLeader() ? undefined : this.#refusal;
  }

  /** The nodes that answer from an empty directory, while no leader is known. */
  get blankNodes(): readonly NodeId[] {
    return this.#options.hasLeader() ? [] : this.#blankNodes;
  }

  #poll(): void {
    const { hasLeader, onFatal } = this.#options;
    if (this.#isPolling || this.#stopped || (hasLeader() && this.#silentContacts.size === 0)) return;
    this.#isPolling = true;
    this.#queryPeers().then(
      () => {
        this.#isPolling = false;
      },
      (error: unknown) => {
        this.#isPolling = false;
        if (!this.#stopped) onFatal(error);
      },
    );
  }

  async #queryPeers(): Promise<void> {
    const refusals: string[] = [];
    const blankNodes: NodeId[] = [];
    let isAccepted = false;
    // Handle each response as it arrives, so that a paused node does not delay the others.
    const queries = [...this.#silentContacts, ...this.#options.addresses()].map(async (address) => {
      const response = await this.#sendHello(address);
      if (response instanceof DepositoError) {
        if (response.code === "not-a-member") refusals.push(response.message);
        return;
      }
      isAccepted = true;
      this.#silentContacts.delete(address);
      if (response.roster !== undefined) this.#acceptRoster(response.roster);
      else if (response.restored === undefined && this.#hasLostIdentity(response.self))
        blankNodes.push(response.self.id);
    });
    await Promise.all(queries);
    this.#refusal = isAccepted ? undefined : refusals[0];
    this.#blankNodes = blankNodes;
  }

  /** A member that is still founding or joining has no roster either, but has the incarnation that the cluster knows. */
  #hasLostIdentity({ id, incarnation }: Hello["self"]): boolean {
    return this.members().some((member) => member.id === id && member.incarnation !== incarnation);
  }

  async #sendHello(address: Address): Promise<Hello | DepositoError> {
    try {
      return await this.#options.hello(address);
    } catch (error) {
      if (error instanceof DepositoError) return error;
      throw error;
    }
  }

  #acceptRoster(roster: Roster): void {
    const { self, localRoster, lastInvited, logger } = this.#options;
    const { clusterId, applied } = localRoster();
    if (roster.clusterId !== clusterId || roster.applied <= Math.max(applied, this.#newerRoster?.applied ?? 0)) return;
    // A copy from before a machine was invited lacks that machine, and has a higher index once it has run long enough.
    if (roster.lastInvited !== undefined && roster.lastInvited < (lastInvited?.() ?? 0)) return;
    if (!roster.members.some(({ id, incarnation }) => id === self.id && incarnation === self.incarnation))
      throw removedError(self.id, roster.clusterName);
    this.#newerRoster = roster;
    logger.info({ applied: roster.applied, members: roster.members.map(({ id }) => id) }, "received a newer roster");
  }
}

interface RemovalWatchOptions extends Pick<RosterWatchOptions, "self" | "addresses" | "hello" | "clock" | "logger"> {
  readonly clusterId: ClusterId;
  readonly clusterName: string;
  /** The last log index at which this node is known to have been a member. */
  readonly lastMemberIndex: LogIndex;
}

/** Detects that a node without a usable catalog was removed from the cluster. */
export class RemovalWatch implements Disposable {
  readonly #removed = new AbortController();
  readonly #rosters: RosterWatch;

  constructor({ clusterId, clusterName, lastMemberIndex, ...options }: RemovalWatchOptions) {
    const localRoster = { clusterId, clusterName, applied: lastMemberIndex, members: [] };
    this.#rosters = new RosterWatch({
      ...options,
      localRoster: () => localRoster,
      membersByLog: (roster) => roster.members,
      hasLeader: () => false,
      onFatal: (error) => this.#removed.abort(error),
    });
    this.#rosters.start();
  }

  /** Aborts with `not-a-member` once it is known that this node was removed. */
  get signal(): AbortSignal {
    return this.#removed.signal;
  }

  [Symbol.dispose](): void {
    this.#rosters.stop();
  }
}
