/** Service operations on a client's groups. A group gives its policies to the users who are its members. */

import { DepositoError } from "../../base/errors.ts";
import type { ClientId } from "../../base/ids.ts";
import { changesAdministrator } from "../../catalog/apply/prechecks.ts";
import type { SetGroupCommand } from "../../catalog/commands/user-commands.ts";
import { type AccessKey, publicIdOf, readAccessKey } from "../../catalog/tables/access-keys.ts";
import { groupNameRule, isGroupName, readGroup, type StoredGroup } from "../../catalog/tables/groups.ts";
import { maxAttachedPolicies } from "../../catalog/tables/policies.ts";
import type { ServiceOptions } from "../options.ts";
import { type Page, type PageRequest, pageOf, searchFor } from "../read/pages.ts";
import type { Grant } from "../request/grant.ts";
import { requireFullAccess } from "../request/permissions.ts";
import { proposeOnce, proposeSetting, type SettingContext } from "../request/propose-once.ts";
import { requireManagesAdministrators } from "./administrators.ts";
import { logLastingKeys } from "./lasting-keys.ts";
import { accessLimits, hasReached } from "./limits.ts";
import { AccessLists, type ListingOptions } from "./lists.ts";
import { checkPolicyName } from "./policies.ts";
import { requireDone, requireUser, wasDone } from "./users.ts";

export interface Group extends StoredGroup {
  readonly name: string;
  /** The names of the users, sorted. With `maxMembers`, only the first. */
  readonly members: readonly string[];
}

interface Shown {
  readonly maxMembers?: number | undefined;
}

/** Like the command, with the members by name. */
export interface GroupChange
  extends Pick<SetGroupCommand, "ifExists" | "isDisabled" | "policies" | "attach" | "detach"> {
  readonly addMembers?: readonly string[] | undefined;
  readonly removeMembers?: readonly string[] | undefined;
}

/** All need a key with full access. @throws {DepositoError} `forbidden`; `key-not-found`: no such group or user */
export type GroupOperations = ReturnType<typeof groupOperations>;

type Options = ServiceOptions & ListingOptions;

export function groupOperations(options: Options) {
  const { replication } = options;
  const { catalog } = replication;
  return {
    /** By name. */
    page: (grant: Grant, request: PageRequest, shown: Shown = {}): Page<Group> =>
      pageOf(listGroups(options, grant, request, shown), {
        limit: request.limit,
        positionOf: ({ name }) => name,
        bytesOf: ({ members, policies }) => members.join().length + policies.join().length,
      }),
    async get(grant: Grant, name: string, shown: Shown = {}): Promise<Group> {
      requireFullAccess(grant, "manage groups");
      return await describeGroup(
        new AccessLists(options, grant.clientId),
        name,
        requireGroup(options, grant, name),
        shown,
      );
    },
    /**
     * Changes a group, and creates it if `ifExists` allows that.
     * @throws {DepositoError} `invalid-body`, also for an unknown policy; `name-taken`, `limit-reached`;
     * `precondition-failed`: too many policies, or a user in too many groups
     */
    set: (grant: Grant, name: string, change: GroupChange, context: SettingContext = {}) =>
      setGroup(options, grant, name, change, context),
    /** @throws {DepositoError} `precondition-failed`: the group has members */
    async remove(grant: Grant, name: string, context: SettingContext = {}): Promise<void> {
      requireFullAccess(grant, "manage groups");
      if (wasDone(catalog, context)) return;
      requireGroup(options, grant, name);
      await proposeSetting(
        replication,
        { type: "remove-group", clientId: grant.clientId, group: name },
        context,
        grant,
      );
    },
  };
}

async function setGroup(
  options: Options,
  grant: Grant,
  name: string,
  change: GroupChange,
  context: SettingContext,
): Promise<void> {
  requireFullAccess(grant, "manage groups");
  const { replication, clock } = options;
  const { catalog } = replication;
  const { clientId } = grant;
  const { ifExists, isDisabled } = change;
  if (wasDone(catalog, context)) return;
  if (ifExists === true) requireGroup(options, grant, name);
  const exists = readGroup(catalog, clientId, checkGroupName(name)) !== undefined;
  if (exists && ifExists === false)
    throw new DepositoError("name-taken", `the group ${name} exists: change it, or choose another name`);
  const limit = accessLimits.groups;
  if (!exists && hasReached(catalog, clientId, "groups"))
    throw new DepositoError("limit-reached", `the client has ${limit} groups, the limit: remove some first`);
  refuseBoth(change.addMembers, change.removeMembers, "added and removed");
  refuseBoth(change.attach, change.detach, "attached and detached");
  const idsOf = (users: readonly string[] | undefined) =>
    users && [...new Set(users)].map((user) => requireUser(catalog, grant, user).keyId);
  const promoted = await losingPromotion(options, clientId, name, change);
  const command = {
    type: "set-group",
    clientId,
    group: name,
    at: clock.wallMs(),
    ifExists,
    isDisabled,
    policies: checkPolicies(change.policies),
    attach: checkPolicies(change.attach),
    detach: checkPolicies(change.detach),
    addMembers: idsOf(change.addMembers),
    removeMembers: idsOf(change.removeMembers),
    endsPromotions: promoted.length === 0 ? undefined : promoted.map(({ keyId }) => keyId),
  } as const;
  if (await maySuspendAdministrator(options, command)) requireManagesAdministrators(catalog, grant);
  requireDone(await proposeOnce(replication, command, context, grant));
  for (const user of promoted)
    if (!readAccessKey(catalog, user.keyId)?.isAdministrator) {
      grant.onChange?.({ change: "demote-user", keyId: publicIdOf(user) }, true);
      await logLastingKeys(options, user);
    }
}

/** The users who are administrators through the group, and to whom it no longer gives `consoleAdmin` after the change. */
async function losingPromotion(
  options: Options,
  clientId: ClientId,
  group: string,
  { policies, attach = [], detach = [], removeMembers = [] }: GroupChange,
): Promise<readonly AccessKey[]> {
  const isReplaced = policies !== undefined && ![...policies, ...attach].includes("consoleAdmin");
  const losesPolicy = isReplaced || detach.includes("consoleAdmin");
  if (!losesPolicy && removeMembers.length === 0) return [];
  return (await readAdministrators(options, clientId)).filter(
    (key) => key.promotedThrough?.includes(group) && (losesPolicy || removeMembers.includes(publicIdOf(key))),
  );
}

/** A disabled group suspends its administrators, so such a change can end or bring back their rights. */
async function maySuspendAdministrator(options: Options, command: SetGroupCommand): Promise<boolean> {
  const { clientId, group, isDisabled } = command;
  if (changesAdministrator(options.replication.catalog, command)) return true;
  if (isDisabled === undefined) return false;
  return (await readAdministrators(options, clientId)).some(
    (key) => key.isAdministrator && key.groups?.includes(group),
  );
}

function readAdministrators(options: Options, clientId: ClientId): Promise<readonly AccessKey[]> {
  return Array.fromAsync(new AccessLists(options, clientId).keys("administrators"));
}

/** @throws {DepositoError} `invalid-body` */
export function checkGroupName(name: string): string {
  if (!isGroupName(name)) throw new DepositoError("invalid-body", `a group's name ${groupNameRule}`);
  return name;
}

function checkPolicies(names: readonly string[] | undefined): readonly string[] | undefined {
  if (names !== undefined && names.length > maxAttachedPolicies)
    throw new DepositoError("invalid-body", `a group can have at most ${maxAttachedPolicies} policies`);
  return names?.map(checkPolicyName);
}

function refuseBoth(given: readonly string[] | undefined, taken: readonly string[] | undefined, what: string): void {
  const [both] = new Set(given).intersection(new Set(taken));
  if (both !== undefined) throw new DepositoError("invalid-body", `${both} cannot be both ${what}: name it once`);
}

function requireGroup({ replication }: Options, { clientId }: Grant, name: string): StoredGroup {
  const group = isGroupName(name) ? readGroup(replication.catalog, clientId, name) : undefined;
  if (group === undefined) throw new DepositoError("key-not-found", `there is no group ${name}`);
  return group;
}

async function* listGroups(
  options: Options,
  grant: Grant,
  { after, search }: PageRequest,
  shown: Shown,
): AsyncGenerator<Group, void> {
  requireFullAccess(grant, "manage groups");
  const isFound = searchFor(search);
  const lists = new AccessLists(options, grant.clientId);
  for await (const name of lists.names("groups", after)) {
    const group = isFound(name) ? readGroup(options.replication.catalog, grant.clientId, name) : undefined;
    if (group !== undefined) yield await describeGroup(lists, name, group, shown);
  }
}

async function describeGroup(lists: AccessLists, name: string, group: StoredGroup, shown: Shown): Promise<Group> {
  const members = group.memberCount === 0 ? [] : await lists.firstNames(`members,${name}`, shown.maxMembers);
  return { ...group, name, members };
}
