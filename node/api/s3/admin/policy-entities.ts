/** The call behind `mc admin policy entities`, which tells who has which policies. */

import { isoTime } from "../../iso-time.ts";
import { type AdminCalls, adminCall, namesField } from "./call.ts";
import { shownPolicies } from "./users.ts";

/** A user or a group. */
interface Holder {
  readonly name: string;
  readonly policies: readonly string[];
}

export const entityCalls: AdminCalls = {
  "GET idp/builtin/policy-entities": adminCall(
    { query: { user: namesField, group: namesField, policy: namesField }, encryptsResponse: true },
    async ({ options: { service, clock }, grant }, asked) => {
      const users = (await service.users.list(grant)).map((user) => ({ ...user, policies: shownPolicies(user) }));
      const groups = await service.groups.list(grant);
      const isForAll = Object.values(asked).every((names) => names.length === 0);
      return {
        timestamp: isoTime(clock.wallMs()),
        userMappings: users
          .filter(({ name }) => asked.user.includes(name))
          .map((user) => ({
            user: user.name,
            policies: user.policies.length === 0 ? null : user.policies,
            memberOfMappings: groupMappings(groups, user.groups),
          }))
          .filter(({ policies, memberOfMappings }) => policies !== null || memberOfMappings.length > 0),
        groupMappings: groupMappings(groups, asked.group),
        policyMappings: policyMappings(users, groups).filter(({ policy }) => isForAll || asked.policy.includes(policy)),
      };
    },
  ),
};

function groupMappings(groups: readonly Holder[], names: readonly string[]): readonly object[] {
  return groups
    .filter(({ name, policies }) => names.includes(name) && policies.length > 0)
    .map(({ name, policies }) => ({ group: name, policies }));
}

function policyMappings(users: readonly Holder[], groups: readonly Holder[]) {
  const [ofUsers, ofGroups] = [namesByPolicy(users), namesByPolicy(groups)];
  return [...new Set([...ofUsers.keys(), ...ofGroups.keys()])]
    .sort()
    .map((policy) => ({ policy, users: ofUsers.get(policy) ?? null, groups: ofGroups.get(policy) ?? null }));
}

function namesByPolicy(holders: readonly Holder[]): ReadonlyMap<string, readonly string[]> {
  const found = new Map<string, string[]>();
  for (const { name, policies } of holders)
    for (const policy of policies) {
      const names = found.get(policy) ?? [];
      names.push(name);
      found.set(policy, names);
    }
  return found;
}
