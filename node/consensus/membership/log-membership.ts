import type { CommandId, LogIndex } from "../../base/ids.ts";
import { type ClusterAtIndex, pendingMembers } from "../../catalog/apply/pending-members.ts";
import { mayChangeMembers } from "../../catalog/commands/proposal-codec.ts";
import type { MemberRecord } from "../../catalog/model/types.ts";
import type { Roster } from "../../peers/calls/hello.ts";
import type { Entry } from "../../raft/types.ts";

/** The members by the catalog, and up to which entry. */
export interface AppliedMembership extends ClusterAtIndex {
  readonly applied: LogIndex;
}

/**
 * Which incarnation of each member takes part in consensus, by this node's own log. A configuration counts from its
 * append on, and has ids only. The catalog, which knows their incarnations, may be far behind the log, for example
 * after a power cut: by it alone, the vote of a former incarnation could count for the present one.
 */
export class LogMembership {
  readonly #isRecentCommand: (id: CommandId) => boolean;
  readonly #windowEntries: number | undefined;
  #applied: AppliedMembership;
  /** Entries that are not applied yet and may change members or configuration. */
  #pending: readonly Entry[];
  #added: readonly MemberRecord[] = [];

  /** `unapplied`: the log beyond what the group is known at. `isKnown`: whether the catalog has a command already. */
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

  /** The log goes on with these entries from the first of them on. */
  appended(append: readonly Entry[]): void {
    const from = append[0]?.index ?? Number.POSITIVE_INFINITY;
    const kept = this.#pending.filter(({ index }) => index < from);
    const relevant = append.filter(mayAffectMembership);
    if (relevant.length === 0 && kept.length === this.#pending.length) return;
    this.#pending = [...kept, ...relevant];
    this.#recompute();
  }

  /** The catalog has applied the log up to `membership`. */
  applied(membership: AppliedMembership): void {
    this.#applied = { ...membership, level: membership.level ?? this.#applied.level };
    if (this.#pending.length === 0) return;
    this.#pending = this.#pending.filter(({ index }) => index > membership.applied);
    this.#recompute();
  }

  /** The members by `roster`, with those that this log has added since in their newer incarnations. */
  overlay(roster: Pick<Roster, "applied" | "members">): Roster["members"] {
    const added = this.#added.filter(({ life }) => life > roster.applied);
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
