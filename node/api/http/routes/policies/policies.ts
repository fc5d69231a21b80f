/** HTTP routes to manage the policies of users and groups. */

import { pageQuery } from "../../../../../client/wire/list-page.ts";
import { type Policy as PolicyJson, policy, policyContent, policyList } from "../../../../../client/wire/policy.ts";
import { DepositoError } from "../../../../base/errors.ts";
import type { FileName } from "../../../../catalog/model/names.ts";
import { builtInRights } from "../../../../catalog/tables/policies.ts";
import { pageOf, searchFor } from "../../../../service/access/pages.ts";
import type { Policy } from "../../../../service/access/policies.ts";
import type { Grant } from "../../../../service/request/grant.ts";
import { requireFullAccess } from "../../../../service/request/permissions.ts";
import type { Service } from "../../../../service/service.ts";
import type { RequestContext } from "../../../../service/types.ts";
import type { ApiOptions } from "../../../options.ts";
import { requestContextOf } from "../../../request-context.ts";
import { type ClientCall, clientRoute } from "../../declare-route.ts";
import { idempotencyHeader } from "../../openapi/common-schemas.ts";
import { restOfPath } from "../../path-parameters.ts";
import type { Route } from "../../route.ts";
import { documentIn } from "./documents.ts";

const path = "/v1/policies";
const policyParameter = restOfPath(policy.shape.name, (name) => {
  if (name === "") throw new DepositoError("invalid-name", "the policy's name is empty");
  return { name };
});

export function policyRoutes({ service, config }: ApiOptions): readonly Route[] {
  return [
    clientRoute("listPolicies", "get", path, [])
      .describe("List the built-in policies, and then the client's own by name")
      .problems("forbidden")
      .query(pageQuery)
      .largeJson("The policies", policyList, async ({ grant, query }) => {
        const jsonOf = await describer(service, grant);
        const isFound = searchFor(query.search);
        const found = (await service.policies.list(grant)).filter(({ name }) => isFound(name));
        const { items, next } = pageOf(found, query, ({ name }) => `${builtInRights.has(name) ? 0 : 1}${name}`);
        return { policies: await Array.fromAsync(items, jsonOf), next };
      }),
    clientRoute("readPolicy", "get", `${path}/{name}`, [])
      .describe("Get a policy, with the users and groups that have it")
      .problems("invalid-name", "key-not-found")
      .parameter(policyParameter)
      .json(200, "The policy", policy, async ({ grant, name }) => {
        const found = await service.policies.get(grant, name);
        if (found === undefined) throw new DepositoError("key-not-found", `there is no policy ${name}`);
        return await (await describer(service, grant))(found);
      }),
    clientRoute("setPolicy", "put", `${path}/{name}`, [])
      .describe("Create or replace a policy, from a document or from folders")
      .problems("invalid-name", "invalid-header", "limit-reached", "precondition-failed")
      .guard(requirePolicyManager)
      .parameter(policyParameter)
      .headers(idempotencyHeader)
      .body(policyContent, config.limits)
      .empty("The policy is in force", (call) => {
        const document = documentIn(call.body);
        return service.policies.set(call.grant, { name: call.name, document }, { context: contextOf(call, document) });
      }),
    clientRoute("removePolicy", "delete", `${path}/{name}`, [])
      .describe("Remove a policy, if it exists. No user or group may have it")
      .problems("invalid-name", "invalid-header", "precondition-failed")
      .parameter(policyParameter)
      .headers(idempotencyHeader)
      .empty("The policy is gone", (call) => service.policies.remove(call.grant, call.name, contextOf(call))),
  ];
}

/** Refuses before a document is read. */
export function requirePolicyManager({ grant }: ClientCall): void {
  requireFullAccess(grant, "manage policies");
}

export function contextOf({ exchange, grant }: ClientCall, document?: string): RequestContext {
  // No file or folder has a name that starts with a slash.
  const name = exchange.target.path as FileName;
  return requestContextOf(exchange, grant, { name, operation: "set", fingerprint: document });
}

/** Reads the users and groups once, and returns a function that gives those to which a policy is attached. */
export async function readHolders(service: Service, grant: Grant) {
  const groups = await service.groups.list(grant);
  const users = await service.users.list(grant, { withExternal: true });
  return (name: string) => ({
    users: users.filter(({ policies }) => policies.includes(name)),
    groups: groups.filter(({ policies }) => policies.includes(name)),
  });
}

async function describer(service: Service, grant: Grant): Promise<(found: Policy) => Promise<PolicyJson>> {
  const holdersOf = await readHolders(service, grant);
  return async (found) => {
    const { name, document, isBuiltIn: builtIn, isTranslated: translated } = found;
    const { users, groups } = holdersOf(name);
    const holders = { users: users.map((user) => user.name), groups: groups.map((group) => group.name) };
    return { name, document, ...(await service.policies.summarize(found)), builtIn, translated, ...holders };
  };
}
