/** Decides the commands that change users and policies, and that end sessions or links. */

import { isDeepStrictEqual } from "node:util";
import type { ClientId } from "../../../base/ids.ts";
import { putPolicy } from "../../access/access-index.ts";
import type { CommandOf } from "../../commands/command-types.ts";
import type { EditUserCommand, UserChange } from "../../commands/user-commands.ts";
import { hasFeature } from "../../model/level.ts";
import { refuse } from "../../model/preconditions.ts";
import {
  refuseChangedUser,
  refuseMissingUser,
  refusePersonWithoutPolicy,
  refusePolicyInUse,
  refuseTooManyUserPolicies,
  refuseUnknownPolicy,
} from "../../model/stored-refusals.ts";
import type { CatalogView, Outcome } from "../../model/types.ts";
import { type AccessKey, type KeyId, readAccessKey } from "../../tables/access-keys.ts";
import type { Draft } from "../../tables/draft.ts";
import { builtInRights, maxAttachedPolicies, readPolicy, readPolicyRights } from "../../tables/policies.ts";
import { readClient } from "../../tables/read-rows.ts";
import { refuseByClient } from "./decide-client.ts";

/**
 * Edits a user. Disabling the user or changing the password ends the user's sessions and, from level 6, links. They
 * stay invalid even if the user is enabled again or gets the old password back.
 */
export function decideEditUser(draft: Draft, edit: EditUserCommand): Outcome {
  const { clientId, secretHash } = edit;
  const refusal = refuseByClient(readClient(draft, clientId), edit);
  if (refusal !== undefined) return refusal;
  const user = readUser(draft, clientId, edit.keyId);
  if (user === undefined) return refuseMissingUser();
  if (user.person !== undefined && [secretHash, edit.rights, edit.policies, edit.attach, edit.detach].some(Boolean))
    return refuseForPerson();
  if (!meetsPreconditions(user, edit)) return refuseChangedUser();
  const { rights = user.rights, isDisabled = user.isDisabled } = edit;
  const policies = changedPolicies(user.policies, edit);
  // A script that was written for MinIO ends an administrator's rights by detaching this policy.
  const losesConsoleAdmin = user.policies?.includes("consoleAdmin") === true && !policies.includes("consoleAdmin");
  const isAdministrator = edit.isAdministrator ?? (user.isAdministrator && !losesConsoleAdmin);
  const isPromotedByName = edit.isAdministrator === true || policies.includes("consoleAdmin");
  const unfit = refusePolicies(draft, user, edit, policies);
  if (unfit !== undefined) return unfit;
  const isNewPassword = secretHash !== undefined && secretHash !== user.secretHash;
  const { sealedSecret, hasPublishedPassword } = edit;
  const endsTokens = isNewPassword || edit.isDisabled === true || edit.endsSessions === true;
  draft.replaceAccessKey(user, {
    ...user,
    rights,
    policies: policies.length === 0 ? undefined : policies,
    isDisabled: isDisabled ? true : undefined,
    isAdministrator: isAdministrator ? true : undefined,
    promotedThrough: isAdministrator && !isPromotedByName ? user.promotedThrough : undefined,
    ...(user.person && edit.isAdministrator !== undefined && { promotedWith: isAdministrator ? policies : undefined }),
    // The same password is sealed again too, because the cluster's secret may have changed.
    ...(secretHash !== undefined && { secretHash, sealedSecret, hasPublishedPassword }),
    ...(endsTokens && nextEpoch(user, "sessionEpoch")),
    ...(endsTokens && hasFeature(draft.cluster.level, "accounts") && nextEpoch(user, "linkEpoch")),
  });
  countAttachments(draft, clientId, { before: user.policies, after: policies });
  return { type: "done" };
}

/** Nobody can detach a person's policies, so they must not stand in the way of disabling or demoting the person. */
function refusePolicies(
  draft: Draft,
  user: AccessKey,
  edit: UserChange,
  policies: readonly string[],
): Outcome | undefined {
  if (user.person !== undefined && hasFeature(draft.cluster.level, "personEdits")) {
    if (edit.isAdministrator !== true || policies.length > 0) return undefined;
    return refusePersonWithoutPolicy();
  }
  if (policies.length > maxAttachedPolicies) return refuseTooManyUserPolicies(maxAttachedPolicies);
  return refuseMissingPolicy(draft, user.clientId, policies);
}

/** The sorted policies of a user or a group after a change. */
export function changedPolicies(before: readonly string[] | undefined, change: UserChange): readonly string[] {
  const { policies = before ?? [], attach = [], detach = [] } = change;
  return [...new Set([...policies, ...attach])].filter((name) => !detach.includes(name)).sort();
}

function meetsPreconditions({ rights = [], policies = [] }: AccessKey, edit: EditUserCommand): boolean {
  const { ifRights = rights, ifPolicies = policies } = edit;
  return isDeepStrictEqual([ifRights, ifPolicies], [rights, policies]);
}

/**
 * Whether the user changes its own password, and nothing that decides its rights. A user with a published
 * password, such as the default of MinIO's Helm chart, may not: anybody could sign in and take the user over.
 */
export function isOwnPasswordChange(key: AccessKey, edit: EditUserCommand): boolean {
  const others = [edit.rights, edit.isDisabled, edit.isAdministrator, edit.policies, edit.attach, edit.detach];
  return edit.keyId === key.keyId && !key.hasPublishedPassword && others.every((value) => value === undefined);
}

export function decideEndSessions(draft: Draft, command: CommandOf<"end-sessions">): Outcome {
  const { clientId, keyId } = command;
  const client = readClient(draft, clientId);
  const refusal = refuseByClient(client, command);
  if (refusal !== undefined) return refusal;
  const key = readAccessKey(draft, keyId);
  const epoch = command.ofLinks ? "linkEpoch" : "sessionEpoch";
  if (key?.clientId === clientId) draft.putAccessKey({ ...key, ...nextEpoch(key, epoch) });
  else if (client?.clientId === keyId) draft.putClient({ ...client, ...nextEpoch(client, epoch) });
  return { type: "done" };
}

type Epochs = Pick<AccessKey, "sessionEpoch" | "linkEpoch">;

export function nextEpoch(row: Epochs, epoch: keyof Epochs): Epochs {
  return { [epoch]: (row[epoch] ?? 0) + 1 };
}

/** Creates or replaces a policy. The users who have it get the new rights with this command. */
export function decideSetPolicy(draft: Draft, command: CommandOf<"set-policy">): Outcome {
  const { clientId, policy: name, document, rights, at: updatedAt } = command;
  const refusal = refuseByClient(readClient(draft, clientId), command);
  if (refusal !== undefined) return refusal;
  if (builtInRights.has(name) && !hasFeature(draft.cluster.level, "exactPolicies"))
    return refuseBuiltIn(draft.cluster.level, name);
  const userCount = readPolicy(draft, clientId, name)?.userCount ?? 0;
  putPolicy(draft, clientId, name, { document, rights, isExact: command.isExact, updatedAt, userCount });
  return { type: "done" };
}

/**
 * Removes a policy that is not attached. Users and groups refer to a policy by name, so after the removal of an
 * attached policy, a new policy with that name would give them rights that nobody meant them to have.
 */
export function decideRemovePolicy(draft: Draft, command: CommandOf<"remove-policy">): Outcome {
  const { clientId, policy: name } = command;
  const refusal =
    refuseByClient(readClient(draft, clientId), command) ??
    refusePolicyRemoval(draft, draft.cluster.level, clientId, name);
  if (refusal !== undefined) return refusal;
  if (readPolicy(draft, clientId, name) !== undefined) putPolicy(draft, clientId, name, undefined);
  return { type: "done" };
}

export function refusePolicyRemoval(
  view: CatalogView,
  level: number,
  clientId: ClientId,
  name: string,
): Outcome | undefined {
  // A client may redefine a built-in policy such as `readwrite`. Removing that definition would give the policy's users
  // the built-in rights, which may be wider.
  if (builtInRights.has(name)) return refuseBuiltIn(level, name);
  if ((readPolicy(view, clientId, name)?.userCount ?? 0) <= 0) return undefined;
  return refusePolicyInUse(name, level);
}

function refuseBuiltIn(level: number, name: string): Outcome {
  const limit = hasFeature(level, "exactPolicies")
    ? "removed: detach it, or create it again with other statements"
    : "changed: choose another name";
  return refuse("forbidden", `the policy ${name} is built in and cannot be ${limit}`);
}

export function readUser(view: CatalogView, clientId: ClientId, keyId: KeyId): AccessKey | undefined {
  const key = readAccessKey(view, keyId);
  return key?.clientId === clientId && key.isUser ? key : undefined;
}

export function refuseForPerson(): Outcome {
  return refuse(
    "forbidden",
    "a person from the identity provider has no password, rights or groups here, and the provider names the policies: change them there",
  );
}

export function refuseMissingPolicy(
  view: CatalogView,
  clientId: ClientId,
  names: readonly string[] = [],
): Outcome | undefined {
  const missing = names.find((name) => readPolicyRights(view, clientId, name) === undefined);
  return missing === undefined ? undefined : refuseUnknownPolicy(missing);
}

/** Keeps each policy's `userCount` true when the policies of one user or group change. */
export function countAttachments(
  draft: Draft,
  clientId: ClientId,
  { before = [], after = [] }: { readonly [Time in "before" | "after"]?: readonly string[] | undefined },
): void {
  for (const name of new Set([...before, ...after])) {
    const change = Number(after.includes(name)) - Number(before.includes(name));
    const policy = change === 0 || builtInRights.has(name) ? undefined : readPolicy(draft, clientId, name);
    if (policy !== undefined) putPolicy(draft, clientId, name, { ...policy, userCount: policy.userCount + change });
  }
}
