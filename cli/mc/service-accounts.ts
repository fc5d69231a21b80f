/** `mc admin user svcacct`. */

import { z } from "zod";
import { readTime } from "../../client/display/typed-time.ts";
import { readTextFile } from "../../node/config/settings-file.ts";
import { s3Codecs } from "../../node/server/server.ts";
import { timeAdvice } from "../options/time.ts";
import { callAdmin, readAdmin } from "./admin-call.ts";
import { type Call, type McCommands, McError } from "./command.ts";

const text = { type: "string" } as const;
const expiration = z.string().transform((time) => time.replace(".000Z", "Z"));
/** The protocol's expiry of an account that does not expire. */
const never = "1970-01-01T00:00:00Z";
const created = z.object({ credentials: z.object({ accessKey: z.string(), secretKey: z.string(), expiration }) });
const listed = z.object({ accounts: z.array(z.object({ accessKey: z.string(), expiration })) });
const details = z.object({
  parentUser: z.string(),
  accountStatus: z.string(),
  impliedPolicy: z.boolean(),
  policy: z.string(),
  name: z.string().optional(),
  description: z.string().optional(),
  expiration: expiration.default(never),
});

const settingFlags = { "secret-key": text, policy: text, name: text, description: text, expiry: text };
const edit = { usage: "ALIAS ACCESS_KEY", flags: settingFlags, run: editAccount };

export const serviceAccountCommands: McCommands = {
  "admin user svcacct add": {
    usage: "ALIAS USER",
    flags: { "access-key": text, ...settingFlags },
    run: addAccount,
  },
  "admin user svcacct edit": edit,
  "admin user svcacct set": edit,
  "admin user svcacct enable": {
    usage: "ALIAS ACCESS_KEY",
    run: (call) => updateAccount(call, "Enabled", { newStatus: "on" }),
  },
  "admin user svcacct disable": {
    usage: "ALIAS ACCESS_KEY",
    run: (call) => updateAccount(call, "Disabled", { newStatus: "off" }),
  },
  "admin user svcacct info": { usage: "ALIAS ACCESS_KEY", run: showAccount },
  "admin user svcacct ls": {
    usage: "ALIAS USER",
    async run(call) {
      const request = { query: { user: call.operands[1] ?? "" }, isResponseSealed: true };
      const { accounts } = await readAdmin(call, "list-service-accounts", request, listed);
      call.print(accounts.length === 0 ? "No service accounts found" : "   Access Key        | Expiry");
      for (const { accessKey, expiration } of accounts)
        call.print(`${accessKey.padEnd(20)} | ${expiryText(expiration)}`, { accessKey, ...expiryField(expiration) });
    },
  },
  "admin user svcacct rm": {
    usage: "ALIAS ACCESS_KEY",
    async run(call) {
      const [, accessKey = ""] = call.operands;
      await callAdmin(call, "delete-service-account", { method: "DELETE", query: { accessKey } });
      call.print(`Removed service account \`${accessKey}\` successfully.`, { accessKey });
    },
  },
};

/** Reads `settingFlags`. */
async function readSettings(call: Call) {
  const [policyFile, expiry] = [call.valueOf("policy"), call.valueOf("expiry")];
  return {
    secretKey: call.valueOf("secret-key"),
    name: call.valueOf("name"),
    description: call.valueOf("description"),
    policy: policyFile === undefined ? undefined : await readPolicy(policyFile),
    expiration: expiry === undefined ? undefined : parseExpiry(expiry),
  };
}

/** As in MinIO's `mc`, a time without a zone is local, and an account ends when the given day starts. */
function parseExpiry(text: string): string {
  const span = readTime(text);
  if ("problem" in span)
    throw new McError(`--expiry ${text}: ${timeAdvice(span, "Use a time such as 2030-01-31T18:00.")}`);
  return span.start.toISOString();
}

async function editAccount(call: Call): Promise<void> {
  const { secretKey, name, description, policy, expiration } = await readSettings(call);
  await updateAccount(call, "Edited", {
    newSecretKey: secretKey,
    newName: name,
    newDescription: description,
    newPolicy: policy,
    newExpiration: expiration,
  });
}

async function updateAccount(call: Call, done: string, sealed: object): Promise<void> {
  const [, accessKey = ""] = call.operands;
  await callAdmin(call, "update-service-account", { method: "POST", query: { accessKey }, sealed });
  call.print(`${done} service account \`${accessKey}\` successfully.`, { accessKey });
}

async function addAccount(call: Call): Promise<void> {
  const sealed = { targetUser: call.operands[1], accessKey: call.valueOf("access-key"), ...(await readSettings(call)) };
  const request = { method: "PUT", sealed, isResponseSealed: true } as const;
  const { credentials } = await readAdmin(call, "add-service-account", request, created);
  const { accessKey, secretKey, expiration } = credentials;
  const lines = [`Access Key: ${accessKey}`, `Secret Key: ${secretKey}`, `Expiration: ${expiryText(expiration)}`];
  call.print(lines, { ...credentials, accountStatus: "enabled" });
}

/** An account without a policy has all the rights of its user, so a file that holds none is an error. */
async function readPolicy(file: string): Promise<object> {
  const refuse = (reason: string) => new McError(`${file} is not a policy: ${reason}`);
  const json = (await s3Codecs()).parseStrictJson(readTextFile(file), refuse);
  if (typeof json === "object" && json !== null) return json;
  throw refuse("it is not a JSON object");
}

async function showAccount(call: Call): Promise<void> {
  const [, accessKey = ""] = call.operands;
  const request = { query: { accessKey }, isResponseSealed: true };
  const { policy, impliedPolicy, expiration, ...account } = await readAdmin(
    call,
    "info-service-account",
    request,
    details,
  );
  const lines = [
    `AccessKey: ${accessKey}`,
    `ParentUser: ${account.parentUser}`,
    `Status: ${account.accountStatus}`,
    `Name: ${account.name ?? ""}`,
    `Description: ${account.description ?? ""}`,
    `Policy: ${impliedPolicy ? "implied" : "embedded"}`,
    `Expiration: ${expiryText(expiration)}`,
  ];
  const rights = impliedPolicy ? { impliedPolicy } : { policy: (await s3Codecs()).parseJson(policy) };
  call.print(lines, { accessKey, ...account, ...rights, ...expiryField(expiration) });
}

function expiryText(time: string): string {
  return time === never ? "no-expiry" : time.replace("T", " ").replace("Z", " +0000 UTC");
}

function expiryField(time: string): object {
  return time === never ? {} : { expiration: time };
}
