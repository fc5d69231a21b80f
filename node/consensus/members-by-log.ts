import type { CommandId, LogIndex } from "../base/ids.ts";
import { mayChangeMembers } from "../catalog/codec.ts";
import { foreseenMembers, type GroupAt } from "../catalog/foreseen-members.ts";
import type { MemberRecord } from "../catalog/types.ts";
import type { Roster } from "../peers/calls/hello.ts";
import type { Entry } from "../raft/types.ts";

/** The members by the catalog, and up to which entry. */
export interface AppliedGroup extends GroupAt {
  readonly applied: LogIndex;
}

/**
 * Which incarnation of each member takes part in consensus, by this node's own log. A configuration counts from its
 * append on, and has ids only. The catalog, which knows their incarnations, may be far behind the log, for example
 * after a power cut: by it alone, the vote of a former incarnation could count for the present one.
 */
export class MembersByLog {
  readonly #isKnown: (id: CommandId) => boolean;
  readonly #windowEntries: number | undefined;
  #group: AppliedGroup;
  /** Entries that are not applied yet and may change members or configuration. */
  #pending: readonly Entry[];
  #added: readonly MemberRecord[] = [];

  /** `unapplied`: the log beyond what the group is known at. `isKnown`: whether the catalog has a command already. */
  constructor(
    group: AppliedGroup,
    unapplied: readonly Entry[],
    isKnown: (id: CommandId) => boolean,
    windowEntries?: number,
  ) {
    this.#isKnown = isKnown;
    this.#windowEntries = windowEntries;
    this.#group = group;
    this.#pending = unapplied.filter(mayMatter);
    this.#foresee();
  }

  /** The log goes on with these entries from the first of them on. */
  logged(append: readonly Entry[]): void {
    const from = append[0]?.index ?? Number.POSITIVE_INFINITY;
    const kept = this.#pending.filter(({ index }) => index < from);
    const news = append.filter(mayMatter);
    if (news.length === 0 && kept.length === this.#pending.length) return;
    this.#pending = [...kept, ...news];
    this.#foresee();
  }

  /** The catalog has applied the log up to `group`. */
  applied(group: AppliedGroup): void {
    this.#group = { ...group, level: group.level ?? this.#group.level };
    if (this.#pending.length === 0) return;
    this.#pending = this.#pending.filter(({ index }) => index > group.applied);
    this.#foresee();
  }

  /** The members by `roster`, with those that this log has added since in their newer incarnations. */
  over(roster: Pick<Roster, "applied" | "members">): Roster["members"] {
    const added = this.#added.filter(({ life }) => life > roster.applied);
    if (added.length === 0) return roster.members;
    return [...roster.members.filter((member) => added.every(({ id }) => id !== member.id)), ...added];
  }

  #foresee(): void {
    this.#added =
      this.#pending.length === 0 ? [] : foreseenMembers(this.#group, this.#pending, this.#isKnown, this.#windowEntries);
  }
}

function mayMatter({ kind, data }: Entry): boolean {
  return kind === "configuration" || (kind === "command" && mayChangeMembers(data));
}
