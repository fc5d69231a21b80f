/** HTTP routes to manage a client's groups of users. */

import { z } from "zod";
import {
  type Group as GroupJson,
  type GroupList,
  group,
  groupEdit,
  groupList,
  newGroup,
} from "../../../../../client/group-wire.ts";
import type { FileName } from "../../../../catalog/model/names.ts";
import type { Group, GroupChange } from "../../../../service/access/groups.ts";
import type { Grant } from "../../../../service/request/grant.ts";
import type { RequestContext } from "../../../../service/types.ts";
import type { Exchange } from "../../../exchange.ts";
import { nameAfter } from "../../../exchange.ts";
import type { ApiOptions } from "../../../options.ts";
import { requestContextOf } from "../../../request-context.ts";
import { sendCompressedJson, sendEmpty, sendJson } from "../../../response.ts";
import { jsonBody, readJson } from "../../json-body.ts";
import { idempotencyHeader, jsonResponse } from "../../openapi/common-schemas.ts";
import type { Route } from "../../route.ts";

const path = "/v1/groups";
const params = z.object({ name: group.shape.name });

export function groupRoutes({ service, config }: ApiOptions): readonly Route[] {
  const set = async (exchange: Exchange, grant: Grant, name: string, change: GroupChange): Promise<GroupJson> => {
    await service.groups.set(grant, name, change, contextOf(exchange, grant, name, change));
    return groupJson(await service.groups.get(grant, name));
  };
  return [
    {
      method: "get",
      path,
      auth: "client",
      doc: {
        summary: "List the client's groups by name, with their members and policies",
        responses: { 200: jsonResponse("The groups", groupList) },
        problems: ["forbidden"],
      },
      async handle(exchange, grant) {
        const json: GroupList = { groups: (await service.groups.list(grant)).map(groupJson) };
        sendCompressedJson(exchange, json);
      },
    },
    {
      method: "post",
      path,
      auth: "client",
      doc: {
        summary: "Add a group, whose members get its policies",
        request: { headers: idempotencyHeader, body: jsonBody(newGroup) },
        responses: { 201: jsonResponse("The new group", group) },
        problems: ["invalid-header", "name-taken", "limit-reached", "key-not-found", "precondition-failed"],
      },
      async handle(exchange, grant) {
        const { name, members: addMembers, policies } = await readJson(exchange, newGroup, config.limits);
        sendJson(exchange, 201, await set(exchange, grant, name, { ifExists: false, addMembers, policies }));
      },
    },
    {
      method: "patch",
      path: `${path}/{name}`,
      auth: "client",
      doc: {
        summary: "Change a group's members or policies, or disable it",
        request: { params, headers: idempotencyHeader, body: jsonBody(groupEdit) },
        responses: { 200: jsonResponse("The updated group", group) },
        problems: ["invalid-name", "invalid-header", "key-not-found", "precondition-failed"],
      },
      async handle(exchange, grant) {
        const name = nameAfter(exchange, `${path}/`);
        const { disabled: isDisabled, ...rest } = await readJson(exchange, groupEdit, config.limits);
        sendJson(exchange, 200, await set(exchange, grant, name, { ...rest, isDisabled, ifExists: true }));
      },
    },
    {
      method: "delete",
      path: `${path}/{name}`,
      auth: "client",
      doc: {
        summary: "Remove a group. It must have no members",
        request: { params, headers: idempotencyHeader },
        responses: { 204: { description: "The group was removed" } },
        problems: ["invalid-name", "invalid-header", "key-not-found", "precondition-failed"],
      },
      async handle(exchange, grant) {
        const name = nameAfter(exchange, `${path}/`);
        await service.groups.remove(grant, name, contextOf(exchange, grant, name, {}));
        sendEmpty(exchange, 204);
      },
    },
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
