/**
 * Predicts which members the unapplied log entries will add. It runs the entries' commands against a temporary copy of
 * the member list, so the catalog does not change. `consensus/membership/log-membership.ts` uses the result to learn of
 * new nodes before the catalog has them.
 */

import type { CommandId } from "../../base/ids.ts";
import { decodeConfiguration } from "../../raft/configuration.ts";
import type { Configuration, Entry } from "../../raft/types.ts";
import { decodeProposal } from "../commands/proposal-codec.ts";
import { refuseExpired } from "../journal/recent-commands.ts";
import { currentLevel, firstLevel } from "../model/level.ts";
import { commandWindowEntries } from "../model/limits.ts";
import type { ClusterState, MemberRecord } from "../model/types.ts";
import { Draft } from "../tables/draft.ts";
import { keyText, levelKey, membersKey } from "../tables/keys.ts";
import { encodeMembers } from "../tables/member-codec.ts";
import { readMembers } from "../tables/read-rows.ts";
import { encodeLevel } from "../tables/row-codec.ts";
import { decide } from "./decide.ts";
import { recordAutomaticRoles } from "./decide-members.ts";

/** The cluster's state at one log index. */
export interface ClusterAtIndex extends Pick<ClusterState, "members"> {
  /** Undefined while there is no catalog to read it from. */
  readonly level?: number | undefined;
  readonly configuration: Configuration;
}

/**
 * The members that `entries` will have added once they are all applied. `entries` are the log entries after `from` that
 * may change the members or the Raft configuration. `isKnown` recognises a command that was already decided.
 */
export function pendingMembers(
  from: ClusterAtIndex,
  entries: readonly Entry[],
  isKnown: (id: CommandId) => boolean,
  windowEntries = commandWindowEntries,
): readonly MemberRecord[] {
  // Membership commands read and write only these two rows.
  const before = new Map([
    [keyText(membersKey), encodeMembers(from.members)],
    [keyText(levelKey), encodeLevel(from.level ?? firstLevel)],
  ]);
  const draft = new Draft({ get: (key) => before.get(keyText(key)) });
  const seen = new Set<CommandId>();
  let { configuration } = from;
  for (const { index, kind, data } of entries) {
    if (kind === "configuration") {
      configuration = decodeConfiguration(data);
      recordAutomaticRoles(draft, configuration);
    }
    if (kind !== "command") continue;
    const proposal = decodeProposal(data);
    const { id, command } = proposal;
    if (command.type === "batch") continue;
    // This node will exit at this entry, and may not be able to decode later ones.
    if (command.type === "raise-level" && command.level > currentLevel) break;
    if (seen.has(id) || isKnown(id) || refuseExpired(proposal, index, windowEntries) !== undefined) continue;
    seen.add(id);
    decide(draft, { index, configuration, command });
  }
  const known = new Set(from.members.map(({ membershipEpoch }) => membershipEpoch));
  return readMembers(draft).filter(({ membershipEpoch }) => !known.has(membershipEpoch));
}
