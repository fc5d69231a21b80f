/**
 * Determines each member's incarnation from this node's Raft log, including entries that are not applied yet.
 *
 * A Raft configuration takes effect when it is appended, but lists only node ids. The catalog has the incarnations, but
 * can lag far behind the log, for example after a power failure. With the catalog alone, a vote from a previous
 * incarnation could count for the current one.
 */

import type { CommandId, LogIndex } from "../../base/ids.ts";
import { type ClusterAtIndex, pendingMembers } from "../../catalog/apply/pending-members.ts";
import { mayChangeMembers } from "../../catalog/commands/proposal-codec.ts";
import type { MemberRecord } from "../../catalog/model/types.ts";
import type { Roster } from "../../peers/calls/hello.ts";
import type { Entry } from "../../raft/types.ts";

/** The membership according to the catalog, as of the index `applied`. */
export interface AppliedMembership extends ClusterAtIndex {
  readonly applied: LogIndex;
}

/** Tracks the members that unapplied entries add. */
export class LogMembership {
  readonly #isRecentCommand: (id: CommandId) => boolean;
  readonly #windowEntries: number | undefined;
  #applied: AppliedMembership;
  /** Unapplied entries that may change the members or the configuration. */
  #pending: readonly Entry[];
  #added: readonly MemberRecord[] = [];

  /**
   * `unapplied`: the log entries after `membership.applied`. `isKnown`: whether the catalog has already applied a
   * command.
   */
  constructor(
    membership: AppliedMembership,
    unapplied: readonly Entry[],
    isKnown: (id: CommandId) => boolean,
    windowEntries?: number,
  ) {
    this.#isRecentCommand = isKnown;
    this.#windowEntries = windowEntries;
    this.#applied = membership;
    this.#pending = unapplied.filter(mayAffectMembership);
    this.#recompute();
  }

  /** Records appended entries, which replace the log from their first index on. */
  appended(append: readonly Entry[]): void {
    const from = append[0]?.index ?? Number.POSITIVE_INFINITY;
    const kept = this.#pending.filter(({ index }) => index < from);
    const relevant = append.filter(mayAffectMembership);
    if (relevant.length === 0 && kept.length === this.#pending.length) return;
    this.#pending = [...kept, ...relevant];
    this.#recompute();
  }

  /** Records the catalog's membership after an apply. */
  applied(membership: AppliedMembership): void {
    this.#applied = { ...membership, level: membership.level ?? this.#applied.level };
    if (this.#pending.length === 0) return;
    this.#pending = this.#pending.filter(({ index }) => index > membership.applied);
    this.#recompute();
  }

  /** The members in `roster`, updated with the incarnations that this log has added since. */
  overlay(roster: Pick<Roster, "applied" | "members">): Roster["members"] {
    const added = this.#added.filter(({ membershipEpoch }) => membershipEpoch > roster.applied);
    if (added.length === 0) return roster.members;
    return [...roster.members.filter((member) => added.every(({ id }) => id !== member.id)), ...added];
  }

  #recompute(): void {
    this.#added =
      this.#pending.length === 0
        ? []
        : pendingMembers(this.#applied, this.#pending, this.#isRecentCommand, this.#windowEntries);
  }
}

function mayAffectMembership({ kind, data }: Entry): boolean {
  return kind === "configuration" || (kind === "command" && mayChangeMembers(data));
}
