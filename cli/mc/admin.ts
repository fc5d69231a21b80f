/** `mc admin user`, `mc admin policy` and `mc admin info`. */

import { z } from "zod";
import { actions } from "../../client/base/rights.ts";
import { shellQuote } from "../../client/display/shell-quote.ts";
import { readTextFile } from "../../node/config/settings-file.ts";
import { describeRight } from "../options/right-options.ts";
import { callAdmin, readAdmin } from "./admin-call.ts";
import { type Call, ignoring, type McCommand, type McCommands, McError } from "./command.ts";
import { readGroup } from "./groups.ts";
import { readKeys } from "./keys.ts";

const rights = z.array(z.object({ prefix: z.string(), actions: z.array(z.enum(actions)) }));
const user = z.object({
  status: z.string(),
  policyName: z.string().optional(),
  memberOf: z.array(z.string()).optional(),
  rights: rights.optional(),
});
const policy = z.looseObject({ TranslatedRights: rights.optional() });
const count = z.looseObject({ count: z.number() });
const serverInfo = z.looseObject({
  servers: z.array(z.looseObject({ endpoint: z.string(), state: z.string() })),
  buckets: count,
  objects: count,
});

const createPolicy: McCommand = {
  usage: "ALIAS POLICY FILE",
  async run(call) {
    const [, name = "", file = ""] = call.operands;
    const body = Buffer.from(readTextFile(file));
    await callAdmin(call, "add-canned-policy", { method: "PUT", query: { name }, body });
    call.print(`Created policy \`${name}\` successfully.`, policyFields(name));
  },
};

export const adminCommands: McCommands = {
  "admin user add": {
    usage: "ALIAS [ACCESS_KEY] [SECRET_KEY]",
    async run(call) {
      const { accessKey, secretKey } = await readKeys(call.operands.slice(1));
      await callAdmin(call, "add-user", {
        method: "PUT",
        query: { accessKey },
        sealed: { secretKey, status: "enabled" },
      });
      call.print(`Added user \`${accessKey}\` successfully.`, { accessKey, secretKey, userStatus: "enabled" });
    },
  },
  "admin user info": { usage: "ALIAS USER", run: showUser },
  "admin user ls": {
    usage: "ALIAS",
    async run(call) {
      const users = await readAdmin(call, "list-users", { isResponseSealed: true }, z.record(z.string(), user));
      for (const [accessKey, { status, policyName }] of Object.entries(users)) {
        const line = `${status.padEnd(9)}  ${accessKey.padEnd(20)}  ${policyName ?? ""}`;
        call.print(line, { accessKey, policyName, userStatus: status });
      }
    },
  },
  "admin user enable": changeUser("Enabled", "PUT", "set-user-status", { status: "enabled" }),
  "admin user disable": changeUser("Disabled", "PUT", "set-user-status", { status: "disabled" }),
  "admin user rm": changeUser("Removed", "DELETE", "remove-user"),
  "admin policy create": createPolicy,
  "admin policy add": createPolicy,
  "admin policy info": {
    usage: "ALIAS POLICY",
    async run(call) {
      const [alias = "", name = ""] = call.operands;
      const policyInfo = await readAdmin(call, "info-canned-policy", { query: { name, v: "2" } }, policy);
      call.print(JSON.stringify(policyInfo), { ...policyFields(name), policyInfo });
      if (policyInfo.TranslatedRights === undefined) return;
      const given = policyInfo.TranslatedRights.map(describeRight).join(", ") || "none";
      call.warn(
        `the policy ${name} is built in or was stored by release 0.5, so it gives the rights that it was translated to, which can exceed its document: ${given}. ` +
          `To apply it as written, store it with any change, such as a new Sid: mc admin policy create ${shellQuote(alias)} ${shellQuote(name)} FILE`,
      );
    },
  },
  "admin policy ls": {
    usage: "ALIAS",
    async run(call) {
      const policies = await readAdmin(call, "list-canned-policies", {}, z.looseObject({}));
      for (const name of Object.keys(policies)) call.print(name, policyFields(name));
    },
  },
  "admin policy rm": {
    usage: "ALIAS POLICY",
    async run(call) {
      const [, name = ""] = call.operands;
      await callAdmin(call, "remove-canned-policy", { method: "DELETE", query: { name } });
      call.print(`Removed policy \`${name}\` successfully.`, policyFields(name));
    },
  },
  "admin policy attach": changeAttachments("attach", "Attached", "To"),
  "admin policy detach": changeAttachments("detach", "Detached", "From"),
  "admin policy set": { usage: "ALIAS POLICY user=USER|group=GROUP", run: replacePolicies },
  "admin info": {
    usage: "ALIAS",
    async run(call) {
      const info = await readAdmin(call, "info", {}, serverInfo);
      const servers = info.servers.map(({ endpoint, state }) => `●  ${endpoint} ${state}`);
      call.print([...servers, `${info.buckets.count} Buckets, ${info.objects.count} Objects`], { info });
    },
  },
};

async function showUser(call: Call): Promise<void> {
  const [, accessKey = ""] = call.operands;
  const {
    status,
    policyName,
    memberOf = [],
    rights,
  } = await readAdmin(call, "user-info", { query: { accessKey } }, user);
  const lines = [
    `AccessKey: ${accessKey}`,
    `Status: ${status}`,
    `PolicyName: ${policyName ?? ""}`,
    `MemberOf: [${memberOf.join(" ")}]`,
    ...(rights === undefined ? [] : [`Rights: ${rights.map(describeRight).join(", ")}`]),
  ];
  const groups = await Array.fromAsync(memberOf, async (name) => {
    const { policy } = await readGroup(call, name);
    return { name, policies: policy === "" ? undefined : policy.split(",") };
  });
  call.print(lines, {
    accessKey,
    policyName,
    userStatus: status,
    memberOf: groups.length > 0 ? groups : undefined,
    rights,
  });
}

function changeUser(done: string, method: "PUT" | "DELETE", name: string, query = {}): McCommand {
  return {
    usage: "ALIAS USER",
    async run(call) {
      const [, accessKey = ""] = call.operands;
      await callAdmin(call, name, { method, query: { ...query, accessKey } });
      call.print(`${done} user \`${accessKey}\` successfully.`, { accessKey });
    },
  };
}

function changeAttachments(change: string, done: string, preposition: string): McCommand {
  return {
    usage: "ALIAS POLICY...",
    flags: { user: { type: "string", short: "u" }, group: { type: "string", short: "g" } },
    async run(call) {
      const [user, group] = [call.valueOf("user"), call.valueOf("group")];
      if ((user === undefined) === (group === undefined))
        throw new McError("name either the user with --user, or the group with --group");
      const policies = call.operands.slice(1);
      await callAdmin(call, `idp/builtin/policy/${change}`, {
        method: "POST",
        sealed: { policies, user, group },
      }).catch(ignoring("XMinioAdminPolicyChangeAlreadyApplied"));
      const lines = [
        `${done} Policies: [${policies.join(" ")}]`,
        `${preposition} ${user === undefined ? `Group: ${group}` : `User: ${user}`}`,
      ];
      call.print(lines, { [`policies${done}`]: policies, user, group });
    },
  };
}

/** The older command, which detaches the other policies of the user or group. */
async function replacePolicies(call: Call): Promise<void> {
  const [, policyName = "", subject = ""] = call.operands;
  const [, kind, userOrGroup] = /^(user|group)=(.+)$/s.exec(subject) ?? [];
  if (userOrGroup === undefined) throw new McError(`${subject} is not supported: write user=USER or group=GROUP`);
  const isGroup = kind === "group";
  const query = { policyName, userOrGroup, isGroup: String(isGroup) };
  await callAdmin(call, "set-user-or-group-policy", { method: "PUT", query });
  call.print(`Policy \`${policyName}\` is set on ${kind} \`${userOrGroup}\``, {
    policy: policyName,
    isGroup,
    userOrGroup,
  });
}

function policyFields(policy: string): object {
  return { policy, isGroup: false };
}
