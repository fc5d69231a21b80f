import type { ClusterId, LogIndex } from "../../base/ids.ts";
import { RosterWatch, type RosterWatchOptions } from "./roster-watch.ts";

export interface RemovalWatchOptions
  extends Pick<RosterWatchOptions, "self" | "addresses" | "hello" | "clock" | "logger"> {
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
