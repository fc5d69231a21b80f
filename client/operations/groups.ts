/** Implements the library's calls on groups of users. */

import { encodeName } from "../base/names.ts";
import type { Abortable, Connection } from "../connection/connection.ts";
import { group, groupList } from "../connection/response-checks.ts";
import type { Group, GroupEdit, NewGroup } from "../group-wire.ts";
import { onNewerNode } from "./newer-routes.ts";

const ability = "have groups";
const path = "/v1/groups";

export async function listGroups(connection: Connection, { signal }: Abortable): Promise<readonly Group[]> {
  return (await onNewerNode(ability, connection.requestJson({ method: "GET", path, signal }, groupList))).groups;
}

export function addGroup(connection: Connection, json: NewGroup, { signal }: Abortable): Promise<Group> {
  return onNewerNode(ability, connection.requestJson({ method: "POST", path, json, isChange: true, signal }, group));
}

export async function setGroup(
  connection: Connection,
  name: string,
  json: GroupEdit,
  { signal }: Abortable,
): Promise<Group> {
  const request = { method: "PATCH", path: `${path}/${encodeName(name)}`, json, isChange: true, signal };
  return await onNewerNode(ability, connection.requestJson(request, group));
}

export async function removeGroup(connection: Connection, name: string, { signal }: Abortable): Promise<void> {
  const request = { method: "DELETE", path: `${path}/${encodeName(name)}`, isChange: true, signal };
  await onNewerNode(ability, connection.requestNoContent(request));
}
