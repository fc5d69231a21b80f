/** Saves what the forms of policies, groups and users hold, without overwriting somebody else's change. */

import { type DepositoClient, DepositoProblem, type Group, type User } from "../../../client/index.ts";
import { policyList, readAll } from "../../../client/operations/lists.ts";
import type { Policy, PolicyDraft, PolicyFolders } from "../../../client/wire/policy.ts";
import { foldersToSend } from "./rights-draft.ts";

export class PolicyChanged extends Error {}

/** `shown` is the document that the form was filled from, or null for a new policy. @throws {PolicyChanged} */
export async function requireUnchanged(
  client: DepositoClient,
  draft: PolicyDraft,
  shown: string | null,
): Promise<void> {
  if ((await client.policies.preview(draft)).current !== shown) throw new PolicyChanged();
}

export function without(all: readonly string[], some: readonly string[]): string[] {
  const omitted = new Set(some);
  return all.filter((each) => !omitted.has(each));
}

export function isEmpty({ rights, denied }: PolicyFolders): boolean {
  return rights.length + denied.length === 0;
}

/**
 * A group has no rights of its own, so its folders are stored in a policy named after it. The group's form edits that
 * policy only while nobody else has it, and while it says no more than folders can.
 */
export function folderPolicyOf(group: string, policies: readonly Policy[]): Policy | undefined {
  return policies.find(
    ({ name, folders, users, groups }) =>
      name.startsWith(`group-${group}`) &&
      folders !== undefined &&
      users.length === 0 &&
      groups.length === 1 &&
      groups[0] === group,
  );
}

/** A user's own rights cannot deny, so the folders with "no access" are stored in the same way. */
export function denialPolicyOf(user: string, policies: readonly Policy[]): Policy | undefined {
  return policies.find(
    ({ name, folders, users, groups }) =>
      name.startsWith(`user-${user}`) && folders?.rights.length === 0 && groups.length === 0 && users.join() === user,
  );
}

/** Reads the policies that `denialPolicyOf` may find for these users. */
export function readUserPolicies(
  client: DepositoClient,
  users: readonly User[],
  signal?: AbortSignal,
): Promise<readonly Policy[]> {
  const names = users.flatMap(({ name, policies }) => policies.filter((each) => each.startsWith(`user-${name}`)));
  return readPolicies(client, names, signal);
}

/** Reads the policies that `folderPolicyOf` may find for these groups, and each that is a group's only one. */
export function readGroupPolicies(
  client: DepositoClient,
  groups: readonly Group[],
  signal?: AbortSignal,
): Promise<readonly Policy[]> {
  const names = groups.flatMap(({ name, policies }) =>
    policies.filter((each) => policies.length === 1 || each.startsWith(`group-${name}`)),
  );
  return readPolicies(client, names, signal);
}

async function readPolicies(
  client: DepositoClient,
  names: readonly string[],
  signal: AbortSignal | undefined,
): Promise<readonly Policy[]> {
  const read = (name: string) =>
    client.policies.get(name, { signal }).catch((error: unknown) => {
      if (error instanceof DepositoProblem && error.slug === "key-not-found") return undefined; // removed meanwhile
      throw error;
    });
  return (await Promise.all([...new Set(names)].map(read))).filter((policy) => policy !== undefined);
}

interface GroupForm extends Pick<Group, "name" | "members" | "policies" | "disabled"> {
  /** Undefined if the folders were not edited. */
  readonly folders: PolicyFolders | undefined;
}

/** What the form was filled from. */
interface Shown {
  readonly group: Group | undefined;
  readonly policies: readonly Policy[];
}

export async function saveGroup(client: DepositoClient, shown: Shown, form: GroupForm): Promise<void> {
  const existing = shown.group && folderPolicyOf(form.name, shown.policies);
  const name = existing?.name ?? (await freeName(client, `group-${form.name}`));
  await saveWithFolders(client, { name, existing, folders: form.folders, policies: form.policies }, (policies) =>
    sendGroup(client, shown.group, { ...form, policies }),
  );
}

/** Saves a user or a group with these policies attached. */
type SaveWith = (policies: readonly string[]) => Promise<void>;

interface UserForm {
  readonly user: string;
  /** The user's `denialPolicyOf` that the form was filled from. */
  readonly existing: Policy | undefined;
  readonly denied: readonly string[];
  /** The other policies. */
  readonly policies: readonly string[];
}

/** A denial is lifted last, because the right that it overrides may be removed in the same change. */
export async function saveUser(client: DepositoClient, form: UserForm, saveWith: SaveWith): Promise<void> {
  const { user, existing, denied, policies } = form;
  if (existing === undefined && denied.length === 0) return await saveWith(policies);
  const name = existing?.name ?? (await freeName(client, `user-${user}`));
  const lifted = denied.length === 0 ? [] : without(existing?.folders?.denied ?? [], denied);
  const folders = { rights: [], denied: [...denied, ...lifted] };
  await saveWithFolders(client, { name, existing, folders, policies }, saveWith);
  if (lifted.length > 0) await client.policies.set(name, { folders: { rights: [], denied } });
}

interface FolderChange extends Pick<GroupForm, "folders" | "policies"> {
  /** The name of the policy for the folders. */
  readonly name: string;
  readonly existing: Policy | undefined;
}

/** The folders are saved first, so that nobody has the new rights without the new denials. */
async function saveWithFolders(client: DepositoClient, change: FolderChange, saveWith: SaveWith): Promise<void> {
  const { name, existing, folders, policies } = change;
  if (folders === undefined || (existing === undefined && isEmpty(folders))) return await saveWith(policies);
  await requireUnchanged(client, { name }, existing?.document ?? null);
  if (isEmpty(folders)) {
    await saveWith(without(policies, [name]));
    return await client.policies.remove(name);
  }
  await client.policies.set(name, { folders: foldersToSend(folders) });
  try {
    await saveWith([...new Set([...policies, name])]);
  } catch (error) {
    // The reason for the refusal matters more than a failure to tidy up.
    if (existing === undefined) await client.policies.remove(name).catch(() => undefined);
    throw error;
  }
}

async function freeName(client: DepositoClient, wanted: string): Promise<string> {
  const policies = await readAll(policyList(client), { search: wanted });
  const taken = new Set(policies.map(({ name }) => name));
  let name = wanted;
  for (let suffix = 2; taken.has(name); suffix++) name = `${wanted}-${suffix}`;
  return name;
}

/**
 * Sends only what was changed in the form, because the list that it was filled from may be hours old. If that takes
 * several requests, members leave before the policies change and join after, so nobody gets a right in passing.
 */
async function sendGroup(
  client: DepositoClient,
  before: Group | undefined,
  { name, members, policies, disabled }: GroupForm,
): Promise<void> {
  const [addMembers = [], ...joinLater] = batchesOf(without(members, before?.members ?? []));
  const [removeMembers = [], ...leaveFirst] = batchesOf(without(before?.members ?? [], members));
  for (const batch of leaveFirst) await client.setGroup(name, { removeMembers: batch });
  if (before === undefined) await client.addGroup({ name, members: addMembers, policies });
  else
    await client.setGroup(name, {
      addMembers,
      removeMembers,
      attach: without(policies, before.policies),
      detach: without(before.policies, policies),
      ...(disabled !== before.disabled && { disabled }),
    });
  for (const batch of joinLater) await client.setGroup(name, { addMembers: batch });
}

/** A request takes 1,000 members, but only 64 KiB. Two such batches of names with 128 ASCII characters fit. */
const batchSize = 200;

function batchesOf(names: readonly string[]): string[][] {
  const count = Math.ceil(names.length / batchSize);
  return Array.from({ length: count }, (_, at) => names.slice(at * batchSize, (at + 1) * batchSize));
}
