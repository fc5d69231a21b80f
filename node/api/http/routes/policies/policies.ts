/** HTTP routes to manage the policies of users and groups. */

import { maxNamesInPage, pageQuery } from "../../../../../client/wire/list-page.ts";
import { type Policy as PolicyJson, policy, policyContent, policyList } from "../../../../../client/wire/policy.ts";
import { DepositoError } from "../../../../base/errors.ts";
import type { FileName } from "../../../../catalog/model/names.ts";
import type { Policy, PolicyHolders } from "../../../../service/access/policies.ts";
import { requireFullAccess } from "../../../../service/request/permissions.ts";
import type { Service } from "../../../../service/service.ts";
import type { RequestContext } from "../../../../service/types.ts";
import type { ApiOptions } from "../../../options.ts";
import { requestContextOf } from "../../../request-context.ts";
import { jsonArray } from "../../../transfer/long-json.ts";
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
      .longJson("The policies", policyList, ({ grant, query }) => {
        const isPage = query.limit !== undefined;
        const { items, next } = service.policies.page(grant, query, isPage ? { maxHolders: maxNamesInPage + 1 } : {});
        return { policies: jsonArray(items, (each) => policyJson(service, isPage ? shortened(each) : each)), next };
      }),
    clientRoute("readPolicy", "get", `${path}/{name}`, [])
      .describe("Get a policy, with the users and groups that have it")
      .problems("invalid-name", "key-not-found")
      .parameter(policyParameter)
      .json(200, "The policy", policy, async ({ grant, name }) => {
        const found = await service.policies.get(grant, name);
        if (found === undefined) throw new DepositoError("key-not-found", `there is no policy ${name}`);
        return await policyJson(service, { ...found, ...(await service.policies.holders(grant, name)) });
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

type HeldPolicy = Policy & PolicyHolders & Pick<PolicyJson, "hasMoreHolders">;

function shortened(found: HeldPolicy): HeldPolicy {
  const { users, groups } = found;
  const hasMoreHolders = Math.max(users.length, groups.length) > maxNamesInPage;
  return { ...found, users: users.slice(0, maxNamesInPage), groups: groups.slice(0, maxNamesInPage), hasMoreHolders };
}

async function policyJson(service: Service, found: HeldPolicy): Promise<PolicyJson> {
  const { name, document, isBuiltIn: builtIn, isTranslated: translated, users, groups, hasMoreHolders } = found;
  const summary = await service.policies.summarize(found);
  return { name, document, ...summary, builtIn, translated, users, groups, hasMoreHolders };
}
