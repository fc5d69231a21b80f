/** Decides the commands that change groups of users. */

import { putGroup } from "../../access/access-index.ts";
import type { CommandOf } from "../../commands/command-types.ts";
import type { SetGroupCommand } from "../../commands/user-commands.ts";
import {
  refuseGroupWithMembers,
  refuseMissingGroup,
  refuseMissingUser,
  refuseTakenGroupName,
  refuseTooManyGroupPolicies,
  refuseTooManyGroups,
} from "../../model/stored-refusals.ts";
import type { Outcome } from "../../model/types.ts";
import { type AccessKey, publicIdOf } from "../../tables/access-keys.ts";
import type { Draft } from "../../tables/draft.ts";
import { maxGroupsOfUser, readGroup } from "../../tables/groups.ts";
import { maxAttachedPolicies } from "../../tables/policies.ts";
import { readClient } from "../../tables/read-rows.ts";
import { refuseByClient } from "./decide-client.ts";
import { changedPolicies, countAttachments, readUser, refuseForPerson, refuseMissingPolicy } from "./decide-users.ts";

export function decideSetGroup(draft: Draft, command: SetGroupCommand): Outcome {
  const { clientId, group: name, ifExists, addMembers = [], removeMembers = [], detach = [] } = command;
  const refusal = refuseByClient(readClient(draft, clientId), command);
  if (refusal !== undefined) return refusal;
  const before = readGroup(draft, clientId, name);
  if (ifExists === true && before === undefined) return refuseMissingGroup(name);
  if (ifExists === false && before !== undefined) return refuseTakenGroupName(name);
  const policies = changedPolicies(before?.policies, command);
  if (policies.length > maxAttachedPolicies) return refuseTooManyGroupPolicies(maxAttachedPolicies);
  // The policies to detach must exist too. Otherwise detaching `readwirte` would succeed and leave `readwrite`
  // attached.
  const missing = refuseMissingPolicy(draft, clientId, [...policies, ...detach]);
  if (missing !== undefined) return missing;

  const changedUsers: AccessKey[] = [];
  let memberCount = before?.memberCount ?? 0;
  const leaving = new Set(removeMembers);
  for (const keyId of new Set([...addMembers, ...removeMembers])) {
    const user = readUser(draft, clientId, keyId);
    if (user === undefined) return refuseMissingUser();
    if (user.person !== undefined) return refuseForPerson();
    const others = (user.groups ?? []).filter((each) => each !== name);
    const groups = leaving.has(keyId) ? others : [...others, name].sort();
    if (groups.length > maxGroupsOfUser) return refuseTooManyGroups(publicIdOf(user), maxGroupsOfUser);
    memberCount += groups.length - (user.groups?.length ?? 0);
    changedUsers.push({ ...user, groups: groups.length === 0 ? undefined : groups });
  }
  for (const user of changedUsers) draft.putAccessKey(user);
  endPromotions(draft, command);
  const isDisabled = command.isDisabled ?? before?.isDisabled ?? false;
  putGroup(draft, clientId, name, { policies, isDisabled, memberCount, updatedAt: command.at });
  countAttachments(draft, clientId, { before: before?.policies, after: policies });
  return { type: "done" };
}

function endPromotions(draft: Draft, { clientId, group, endsPromotions = [] }: SetGroupCommand): void {
  for (const keyId of endsPromotions) {
    const user = readUser(draft, clientId, keyId);
    if (user?.promotedThrough === undefined) continue;
    const others = user.promotedThrough.filter((each) => each !== group);
    if (others.length > 0) draft.putAccessKey({ ...user, promotedThrough: others });
    else draft.putAccessKey({ ...user, promotedThrough: undefined, isAdministrator: undefined });
  }
}

/**
 * Removes an empty group. A group may restrict its members, for example with a `Deny`, so removing a group with members
 * could give them rights as a side effect.
 */
export function decideRemoveGroup(draft: Draft, command: CommandOf<"remove-group">): Outcome {
  const { clientId, group: name } = command;
  const refusal = refuseByClient(readClient(draft, clientId), command);
  if (refusal !== undefined) return refusal;
  const group = readGroup(draft, clientId, name);
  if (group === undefined) return { type: "done" };
  if (group.memberCount > 0) return refuseGroupWithMembers(name);
  putGroup(draft, clientId, name, undefined);
  countAttachments(draft, clientId, { before: group.policies });
  return { type: "done" };
}

/** Keeps each group's `memberCount` true when a user is removed. */
export function leaveGroups(draft: Draft, { clientId, groups = [] }: AccessKey): void {
  for (const name of groups) {
    const group = readGroup(draft, clientId, name);
    if (group !== undefined) putGroup(draft, clientId, name, { ...group, memberCount: group.memberCount - 1 });
  }
}
