/** The calls behind `mc admin group`. */

import { z } from "zod";
import { hasCode } from "../../../base/errors.ts";
import { AdminError, invalidArgument } from "../../../s3-format/admin/errors.ts";
import type { Group } from "../../../service/access/groups.ts";
import { isoTime } from "../../iso-time.ts";
import { jsonArray } from "../../transfer/long-json.ts";
import { type AdminCalls, type AdminRequest, adminCall, nameField, parseBody, statusField } from "./call.ts";

const membersChange = z.strictObject({
  group: nameField,
  members: z.array(nameField).nullish(),
  groupStatus: z.enum(["", ...statusField.options]).default(""),
  isRemove: z.boolean().default(false),
});
const query = { group: nameField };

export const groupCalls: AdminCalls = {
  "PUT update-group-members": adminCall({ query: {}, body: "plain" }, updateMembers),
  "GET groups": adminCall({ query: {} }, async ({ options, grant }) =>
    jsonArray(options.service.groups.page(grant, {}, { maxMembers: 0 }).items, ({ name }) => name),
  ),
  "GET group": adminCall({ query }, async (request, { group }) => {
    const { name, isDisabled, members, policies, updatedAt } = await requireGroup(
      request,
      group,
      Number.POSITIVE_INFINITY,
    );
    const status = isDisabled ? "disabled" : "enabled";
    return { name, status, members, policy: policies.join(","), updatedAt: isoTime(updatedAt) };
  }),
  "PUT set-group-status": adminCall(
    { query: { ...query, status: statusField } },
    async (request, { group, status }) => {
      const { options, grant, context } = request;
      await requireGroup(request, group);
      await options.service.groups.set(grant, group, { ifExists: true, isDisabled: status === "disabled" }, context);
    },
  ),
};

/** As in MinIO, adding members creates the group, and removing no members removes the group. */
async function updateMembers(request: AdminRequest): Promise<void> {
  const { options, grant, context } = request;
  const { groups } = options.service;
  const { group, members: given, groupStatus, isRemove } = parseBody(request, membersChange);
  const members = given ?? [];
  const isDisabled = groupStatus === "" ? undefined : groupStatus === "disabled";
  if (!isRemove) return await groups.set(grant, group, { addMembers: members, isDisabled }, context);
  await requireGroup(request, group);
  if (members.length > 0)
    return await groups.set(grant, group, { ifExists: true, removeMembers: members, isDisabled }, context);
  if (isDisabled) throw invalidArgument("a group cannot be both removed and disabled: leave out groupStatus");
  await groups.remove(grant, group, context).catch((error: unknown) => {
    throw hasCode(error, "precondition-failed") ? new AdminError("XMinioAdminGroupNotEmpty", error.message) : error;
  });
}

/** @throws {AdminError} `XMinioAdminNoSuchGroup` */
export function requireGroup({ options, grant }: AdminRequest, name: string, maxMembers = 0): Promise<Group> {
  return options.service.groups.get(grant, name, { maxMembers }).catch((error: unknown) => {
    if (!hasCode(error, "key-not-found")) throw error;
    throw new AdminError("XMinioAdminNoSuchGroup", `${error.message}: mc admin group ls lists them`);
  });
}
