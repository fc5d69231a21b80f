import { type Clock, repeatEvery } from "../../base/clock.ts";
import { DepositoError } from "../../base/errors.ts";
import type { ClusterId, Incarnation, LogIndex, NodeId } from "../../base/ids.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import type { Address, MemberInfo } from "../../catalog/model/types.ts";
import type { Hello, Roster } from "../../peers/calls/hello.ts";
import { removedError } from "./member-list.ts";

export interface RosterWatchOptions {
  readonly self: { readonly id: NodeId; readonly incarnation: Incarnation };
  /** The group as this node has applied it. */
  readonly localRoster: () => Roster;
  /** The members by a roster, in the incarnations that this node's log has. */
  readonly membersByLog: (roster: Roster) => Roster["members"];
  readonly hasLeader: () => boolean;
  /** Where other nodes of the group may be. */
  readonly addresses: () => readonly Address[];
  readonly hello: (address: Address) => Promise<Hello>;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Called with `not-a-member` once it is known that this node was removed, and with any bug. */
  readonly onFatal: (error: unknown) => void;
}

const pollIntervalMs = 1000;

/**
 * The members of the group, also after changes that this node has missed. A node that was away would refuse members that were
 * added meanwhile, who alone may be able to bring it up to date. So without a leader it asks every node it knows for a newer
 * roster, and uses that until its own catalog has come as far. If the roster lacks this node, it was removed.
 */
export class RosterWatch {
  readonly #options: RosterWatchOptions;
  #newerRoster: Roster | undefined;
  #refusal: string | undefined;
  #cancel: () => void = () => undefined;
  #isPolling = false;
  #stopped = false;

  constructor(options: RosterWatchOptions) {
    this.#options = options;
  }

  start(): void {
    this.#cancel = repeatEvery(this.#options.clock, pollIntervalMs, () => this.#poll());
    this.#poll();
  }

  stop(): void {
    this.#stopped = true;
    this.#cancel();
  }

  /** By the newest roster there is, or by the log where that is newer. */
  members(): readonly MemberInfo[] {
    const local = this.#options.localRoster();
    if (this.#newerRoster !== undefined && this.#newerRoster.applied <= local.applied) this.#newerRoster = undefined;
    return this.#options.membersByLog(this.#newerRoster ?? local);
  }

  /** Why every node that answers refuses this one, as with another secret; undefined where one does not, or a leader is known. */
  get refusal(): string | undefined {
    return this.#options.hasLeader() ? undefined : this.#refusal;
  }

  #poll(): void {
    const { hasLeader, onFatal } = this.#options;
    if (this.#isPolling || this.#stopped || hasLeader()) return;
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
    let isAccepted = false;
    // Each answer counts at once: a paused node must not delay the others.
    const queries = this.#options.addresses().map(async (address) => {
      const response = await this.#sendHello(address);
      if (response instanceof DepositoError) {
        if (response.code === "not-a-member") refusals.push(response.message);
        return;
      }
      isAccepted = true;
      if (response.roster !== undefined) this.#acceptRoster(response.roster);
    });
    await Promise.all(queries);
    this.#refusal = isAccepted ? undefined : refusals[0];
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
    const { self, localRoster, logger } = this.#options;
    const { clusterId, applied } = localRoster();
    if (roster.clusterId !== clusterId || roster.applied <= Math.max(applied, this.#newerRoster?.applied ?? 0)) return;
    if (!roster.members.some(({ id, incarnation }) => id === self.id && incarnation === self.incarnation))
      throw removedError(self.id, roster.clusterName);
    this.#newerRoster = roster;
    logger.info({ applied: roster.applied, members: roster.members.map(({ id }) => id) }, "heard of a newer roster");
  }
}

interface RemovalWatchOptions extends Pick<RosterWatchOptions, "self" | "addresses" | "hello" | "clock" | "logger"> {
  readonly clusterId: ClusterId;
  readonly clusterName: string;
  /** The last entry at which this node is known to have been a member. */
  readonly lastMemberIndex: LogIndex;
}

/** Finds out whether a node without a usable catalog was removed from the group. */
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
