/** `mc admin group`. */

import { z } from "zod";
import { callAdmin, readAdmin } from "./admin-call.ts";
import type { Call, McCommand, McCommands } from "./command.ts";

const group = z.object({ status: z.string(), members: z.array(z.string()).nullable(), policy: z.string() });

export const groupCommands: McCommands = {
  "admin group add": {
    usage: "ALIAS GROUP USER...",
    async run(call) {
      const { groupName, members } = await updateMembers(call, { isRemove: false });
      call.print(`Added members \`${members.join(",")}\` to group \`${groupName}\` successfully.`, {
        groupName,
        members,
      });
    },
  },
  "admin group rm": {
    usage: "ALIAS GROUP [USER]...",
    async run(call) {
      const { groupName, members } = await updateMembers(call, { isRemove: true });
      if (members.length === 0) return call.print(`Removed group ${groupName} successfully.`, { groupName });
      call.print(`Removed members {${members.join(",")}} from group ${groupName} successfully.`, {
        groupName,
        members,
      });
    },
  },
  "admin group info": {
    usage: "ALIAS GROUP",
    async run(call) {
      const [, groupName = ""] = call.operands;
      const { status, members, policy } = await readGroup(call, groupName);
      const lines = [
        `Group: ${groupName}`,
        `Status: ${status}`,
        `Policy: ${policy}`,
        `Members: ${members?.join(",") ?? ""}`,
      ];
      call.print(lines, { groupName, members, groupStatus: status, groupPolicy: policy || undefined });
    },
  },
  "admin group ls": {
    usage: "ALIAS",
    async run(call) {
      const groups = (await readAdmin(call, "groups", {}, z.array(z.string()).nullable())) ?? [];
      call.print(groups, { groups });
    },
  },
  "admin group enable": setStatus("Enabled", "enabled"),
  "admin group disable": setStatus("Disabled", "disabled"),
};

export function readGroup(call: Call, name: string): Promise<z.infer<typeof group>> {
  return readAdmin(call, "group", { query: { group: name } }, group);
}

async function updateMembers(
  call: Call,
  { isRemove }: { readonly isRemove: boolean },
): Promise<{ readonly groupName: string; readonly members: readonly string[] }> {
  const [, groupName = "", ...members] = call.operands;
  const body = Buffer.from(JSON.stringify({ group: groupName, members, isRemove }));
  await callAdmin(call, "update-group-members", { method: "PUT", body });
  return { groupName, members };
}

function setStatus(done: string, status: string): McCommand {
  return {
    usage: "ALIAS GROUP",
    async run(call) {
      const [, groupName = ""] = call.operands;
      await callAdmin(call, "set-group-status", { method: "PUT", query: { group: groupName, status } });
      call.print(`${done} group \`${groupName}\` successfully.`, { groupName, groupStatus: status });
    },
  };
}
