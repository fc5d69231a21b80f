/** The calls behind `mc admin policy`. */

import { z } from "zod";
import { hasCode } from "../../../base/errors.ts";
import { AdminError, invalidArgument } from "../../../s3-format/admin/errors.ts";
import { malformed, readEmbeddedPolicy } from "../../../s3-format/admin/policy.ts";
import { parseStrictJson, withoutByteOrderMark } from "../../../s3-format/strict-json.ts";
import type { GroupChange } from "../../../service/access/groups.ts";
import type { Policy } from "../../../service/access/policies.ts";
import { isoTime } from "../../iso-time.ts";
import { jsonObject } from "../../transfer/long-json.ts";
import { type AdminCalls, type AdminRequest, adminCall, nameField, optionalText, parseBody } from "./call.ts";
import { requireGroup } from "./groups.ts";
import { shownPolicies } from "./users.ts";

const maxNames = 100;
const names = z.array(nameField).max(maxNames);
const attachment = z.strictObject({
  group: optionalText,
  policies: names.min(1),
  user: optionalText,
});
const query = { name: nameField };
const replacementQuery = {
  isGroup: z.enum(["true", "false"]),
  userOrGroup: nameField,
  policyName: z
    .string()
    .transform((list) => list.split(",").flatMap((name) => name.trim() || []))
    .pipe(names),
};
const attachmentForm = { query: {}, body: "encrypted", encryptsResponse: true } as const;

export const policyCalls: AdminCalls = {
  "PUT add-canned-policy": adminCall({ query, body: "plain" }, async ({ options, grant, body }, { name }) => {
    const json = parseStrictJson(body, malformed);
    try {
      await options.service.policies.set(grant, { name, document: withoutByteOrderMark(body) });
    } catch (error) {
      // MinIO has a code of its own for a fault in the document. Checking first would refuse one that is already stored.
      if (hasCode(error, "invalid-body")) readEmbeddedPolicy(json);
      throw error;
    }
  }),
  "GET info-canned-policy": adminCall(
    { query: { ...query, v: z.literal("2").optional() } },
    async (request, { name, v }) => {
      const { document, updatedAt, isTranslated, rights } = await requirePolicy(request, name);
      const Policy: unknown = JSON.parse(document);
      if (v === undefined) return Policy;
      return {
        PolicyName: name,
        Policy,
        ...(updatedAt !== undefined && { UpdateDate: isoTime(updatedAt) }),
        // MinIO has no such field, and its clients skip it.
        ...(isTranslated && { TranslatedRights: rights }),
      };
    },
  ),
  "GET list-canned-policies": adminCall({ query: {} }, async ({ options, grant }) => {
    const { items } = options.service.policies.page(grant, {}, { maxHolders: 0 });
    return jsonObject(items, ({ name, document }) => [name, JSON.parse(document)]);
  }),
  "DELETE remove-canned-policy": adminCall({ query }, (request, { name }) => removePolicy(request, name)),
  "POST idp/builtin/policy/attach": adminCall(attachmentForm, (request) => changeAttachments(request, "attach")),
  "POST idp/builtin/policy/detach": adminCall(attachmentForm, (request) => changeAttachments(request, "detach")),
  "PUT set-user-or-group-policy": adminCall(
    { query: replacementQuery },
    async (request, { isGroup, userOrGroup, policyName }) => {
      for (const name of policyName) await requirePolicy(request, name);
      const holder = await findHolder(request, userOrGroup, isGroup === "true");
      await holder.change({ policies: policyName });
    },
  ),
};

async function requirePolicy({ options, grant }: AdminRequest, name: string): Promise<Policy> {
  const policy = await options.service.policies.get(grant, name);
  if (policy !== undefined) return policy;
  throw new AdminError("XMinioAdminNoSuchPolicy", `there is no policy ${name}: mc admin policy ls lists them`);
}

/** As in MinIO, removing a policy that does not exist succeeds. */
async function removePolicy({ options, grant }: AdminRequest, name: string): Promise<void> {
  try {
    await options.service.policies.remove(grant, name);
  } catch (error) {
    throw hasCode(error, "precondition-failed") ? new AdminError("XMinioIAMPolicyInUse", error.message) : error;
  }
}

/** A user or a group. */
interface PolicyHolder {
  readonly policies: readonly string[];
  /** Includes the `consoleAdmin` that stands for a promotion. */
  readonly detachable: readonly string[];
  readonly change: (change: Pick<GroupChange, "policies" | "attach" | "detach">) => Promise<unknown>;
}

async function findHolder(request: AdminRequest, name: string, isGroup: boolean): Promise<PolicyHolder> {
  const { options, grant, context } = request;
  const { users, groups } = options.service;
  if (isGroup) {
    const { policies } = await requireGroup(request, name);
    return {
      policies,
      detachable: policies,
      change: (change) => groups.set(grant, name, { ...change, ifExists: true }, context),
    };
  }
  const user = await users.get(grant, name);
  return {
    policies: user.policies,
    detachable: shownPolicies(user),
    change: (change) => {
      const isAdministrator = change.detach?.includes("consoleAdmin") ? false : undefined;
      return users.set(grant, name, { ...change, isAdministrator }, context);
    },
  };
}

async function changeAttachments(request: AdminRequest, change: "attach" | "detach"): Promise<object> {
  const { user, group, policies } = parseBody(request, attachment);
  const subject = user ?? group;
  if (subject === undefined || (user !== undefined && group !== undefined))
    throw invalidArgument("name either a user or a group");
  const isAttaching = change === "attach";
  const holder = await findHolder(request, subject, group !== undefined);
  const given = [...new Set(policies)];
  for (const name of given) await requirePolicy(request, name);
  const changed = given.filter((name) =>
    isAttaching ? !holder.policies.includes(name) : holder.detachable.includes(name),
  );
  // mc takes this error for success.
  if (changed.length === 0)
    throw new AdminError(
      "XMinioAdminPolicyChangeAlreadyApplied",
      `nothing changed: ${given.join(", ")} is ${isAttaching ? "already" : "not"} attached to ${subject}`,
    );
  await holder.change(isAttaching ? { attach: given } : { detach: given });
  const updatedAt = isoTime(request.options.clock.wallMs());
  return { [isAttaching ? "policiesAttached" : "policiesDetached"]: changed, updatedAt };
}
