/** The call behind `mc admin policy entities`, which tells who has which policies. */

import { hasCode } from "../../../base/errors.ts";
import { isoTime } from "../../iso-time.ts";
import { jsonArray } from "../../transfer/long-json.ts";
import { type AdminCalls, type AdminRequest, adminCall, namesField } from "./call.ts";
import { shownPolicies } from "./users.ts";

export const entityCalls: AdminCalls = {
  "GET idp/builtin/policy-entities": adminCall(
    { query: { user: namesField, group: namesField, policy: namesField }, encryptsResponse: true },
    async (request, asked) => {
      const isForAll = Object.values(asked).every((names) => names.length === 0);
      const holders = await (isForAll ? holdersOfAll(request) : holdersOf(request, asked.policy));
      return {
        timestamp: isoTime(request.options.clock.wallMs()),
        userMappings: await userMappings(request, asked.user),
        groupMappings: await groupMappings(request, asked.group),
        policyMappings: jsonArray([...holders.keys()].sort(), (policy) => {
          const { users = [], groups = [] } = holders.get(policy) ?? {};
          return { policy, users: users.length === 0 ? null : users, groups: groups.length === 0 ? null : groups };
        }),
      };
    },
  ),
};

/** As in MinIO, a name that nobody has is left out. */
function unlessMissing<Found>(found: Promise<Found>): Promise<Found | undefined> {
  return found.catch((error: unknown) => {
    if (!hasCode(error, "key-not-found")) throw error;
    return undefined;
  });
}

async function userMappings(request: AdminRequest, names: readonly string[]): Promise<readonly object[]> {
  const mappings: object[] = [];
  for (const name of names) {
    const user = await unlessMissing(request.options.service.users.get(request.grant, name));
    if (user === undefined || user.person !== undefined) continue;
    const policies = shownPolicies(user);
    const memberOfMappings = await groupMappings(request, user.groups);
    if (policies.length > 0 || memberOfMappings.length > 0)
      mappings.push({ user: name, policies: policies.length === 0 ? null : policies, memberOfMappings });
  }
  return mappings;
}

async function groupMappings({ options, grant }: AdminRequest, names: readonly string[]): Promise<readonly object[]> {
  const mappings: object[] = [];
  for (const group of names) {
    const { policies = [] } = (await unlessMissing(options.service.groups.get(grant, group, { maxMembers: 0 }))) ?? {};
    if (policies.length > 0) mappings.push({ group, policies });
  }
  return mappings;
}

type HoldersByPolicy = ReadonlyMap<string, Readonly<Record<"users" | "groups", readonly string[]>>>;

async function holdersOfAll({ options: { service }, grant }: AdminRequest): Promise<HoldersByPolicy> {
  const found = new Map<string, Record<"users" | "groups", string[]>>();
  const add = (kind: "users" | "groups", name: string, policies: readonly string[]): void => {
    for (const policy of policies) {
      const holders = found.get(policy) ?? { users: [], groups: [] };
      holders[kind].push(name);
      found.set(policy, holders);
    }
  };
  for await (const user of service.users.list(grant)) add("users", user.name, shownPolicies(user));
  for await (const { name, policies } of service.groups.page(grant, {}, { maxMembers: 0 }).items)
    add("groups", name, policies);
  return found;
}

async function holdersOf(
  { options: { service }, grant }: AdminRequest,
  names: readonly string[],
): Promise<HoldersByPolicy> {
  const found = new Map<string, Record<"users" | "groups", readonly string[]>>();
  for (const policy of names) {
    const users = new Set<string>();
    for (const selection of policy === "consoleAdmin" ? [{ policy }, { isAdministrator: true }] : [{ policy }])
      for await (const user of service.users.list(grant, selection))
        if (shownPolicies(user).includes(policy)) users.add(user.name);
    const { groups } = await service.policies.holders(grant, policy);
    if (users.size > 0 || groups.length > 0) found.set(policy, { users: [...users].sort(), groups });
  }
  return found;
}
