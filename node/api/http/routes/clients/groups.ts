/** HTTP routes to manage a client's groups of users. */

import { maxNamesInPage, pageQuery } from "../../../../../client/wire/list-page.ts";
import { type Group as GroupJson, group, groupEdit, groupList, newGroup } from "../../../../../client/wire/user.ts";
import type { FileName } from "../../../../catalog/model/names.ts";
import type { Group, GroupChange } from "../../../../service/access/groups.ts";
import type { Grant } from "../../../../service/request/grant.ts";
import type { RequestContext } from "../../../../service/types.ts";
import type { Exchange } from "../../../exchange.ts";
import type { ApiOptions } from "../../../options.ts";
import { requestContextOf } from "../../../request-context.ts";
import { jsonArray } from "../../../transfer/long-json.ts";
import { clientRoute } from "../../declare-route.ts";
import { idempotencyHeader } from "../../openapi/common-schemas.ts";
import { restOfPath } from "../../path-parameters.ts";
import type { Route } from "../../route.ts";

const path = "/v1/groups";
const groupParameter = restOfPath(group.shape.name, (name) => ({ name }));

export function groupRoutes({ service, config }: ApiOptions): readonly Route[] {
  const set = async (exchange: Exchange, grant: Grant, name: string, change: GroupChange): Promise<GroupJson> => {
    await service.groups.set(grant, name, change, contextOf(exchange, grant, name, change));
    return groupJson(await service.groups.get(grant, name));
  };
  return [
    clientRoute("listGroups", "get", path, [])
      .describe("List the client's groups by name, with their members and policies")
      .problems("forbidden")
      .query(pageQuery)
      .longJson("The groups", groupList, ({ grant, query }) => {
        const isPage = query.limit !== undefined;
        const { items, next } = service.groups.page(grant, query, isPage ? { maxMembers: maxNamesInPage } : {});
        const jsonOf = (each: Group): GroupJson => ({
          ...groupJson(each),
          ...(isPage && { memberCount: each.memberCount }),
        });
        return { groups: jsonArray(items, jsonOf), next };
      }),
    clientRoute("readGroup", "get", `${path}/{name}`, [])
      .describe("Get a group, with all its members")
      .problems("invalid-name", "key-not-found")
      .parameter(groupParameter)
      .largeJson("The group", group, async ({ grant, name }) => groupJson(await service.groups.get(grant, name))),
    clientRoute("addGroup", "post", path, [])
      .describe("Add a group, whose members get its policies")
      .problems("invalid-header", "name-taken", "limit-reached", "key-not-found", "precondition-failed")
      .headers(idempotencyHeader)
      .body(newGroup, config.limits)
      .json(201, "The new group", group, ({ exchange, grant, body: { name, members: addMembers, policies } }) =>
        set(exchange, grant, name, { ifExists: false, addMembers, policies }),
      ),
    clientRoute("editGroup", "patch", `${path}/{name}`, [])
      .describe("Change a group's members or policies, or disable it")
      .problems("invalid-name", "invalid-header", "key-not-found", "precondition-failed")
      .parameter(groupParameter)
      .headers(idempotencyHeader)
      .body(groupEdit, config.limits)
      .json(200, "The updated group", group, ({ exchange, grant, name, body: { disabled: isDisabled, ...rest } }) =>
        set(exchange, grant, name, { ...rest, isDisabled, ifExists: true }),
      ),
    clientRoute("removeGroup", "delete", `${path}/{name}`, [])
      .describe("Remove a group. It must have no members")
      .problems("invalid-name", "invalid-header", "key-not-found", "precondition-failed")
      .parameter(groupParameter)
      .headers(idempotencyHeader)
      .empty("The group was removed", ({ exchange, grant, name }) =>
        service.groups.remove(grant, name, contextOf(exchange, grant, name, {})),
      ),
  ];
}

function contextOf(exchange: Exchange, grant: Grant, name: string, change: GroupChange): RequestContext {
  return requestContextOf(exchange, grant, {
    // No file or folder has a name that starts with a slash.
    name: `/groups/${exchange.request.method}/${name}` as FileName,
    operation: "set",
    fingerprint: JSON.stringify(change),
  });
}

function groupJson({ name, members, policies, isDisabled }: Group): GroupJson {
  return { name, members, policies, disabled: isDisabled };
}
