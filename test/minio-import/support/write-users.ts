/** Creates users, groups, policies and service accounts in MinIO. */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { pick, type Random } from "../../support/seeded-random.ts";
import type { RealMinio } from "./real-minio.ts";
import { type Credentials, root } from "./s3-port.ts";

const allow = (Action: readonly string[], resource: string, more: object = {}) => ({
  Effect: "Allow",
  Action,
  Resource: [`arn:aws:s3:::${resource}`],
  ...more,
});

const policies = {
  "read-plain": [allow(["s3:ListBucket"], "plain"), allow(["s3:GetObject"], "plain/*")],
  "write-docs": [
    allow(["s3:ListBucket"], "plain", { Condition: { StringLike: { "s3:prefix": ["docs/*"] } } }),
    allow(["s3:GetObject", "s3:PutObject", "s3:DeleteObject"], "plain/docs/*"),
  ],
  "add-public": [allow(["s3:PutObject"], "public/*")],
};

export interface Users {
  readonly keys: readonly Credentials[];
  readonly revokedKeys: readonly Credentials[];
}

/** The policies' files go to `folder`. */
export async function writeUsers(minio: RealMinio, folder: string, random: Random): Promise<Users> {
  const admin = (...args: readonly string[]) => minio.mc("admin", ...args);
  const keyOf = (clientId: string) => ({ clientId, secret: `secret/of+${clientId}` });
  const names = Object.keys(policies);
  for (const [name, Statement] of Object.entries(policies)) {
    writeFileSync(join(folder, name), JSON.stringify({ Version: "2012-10-17", Statement }));
    await admin("policy", "create", "minio", name, join(folder, name));
  }

  const users = {
    anna: ["readwrite"],
    "ben@example.org": [pick(names, random), pick(["readonly", "writeonly"], random)],
    member: ["add-public"],
    "former-member": [],
    disabled: ["readwrite"],
    removed: ["readwrite"],
  };
  for (const [name, attached] of Object.entries(users)) {
    await admin("user", "add", "minio", name, keyOf(name).secret);
    if (attached.length > 0) await admin("policy", "attach", "minio", ...attached, "--user", name);
  }
  await admin("group", "add", "minio", "staff", "member", "former-member");
  await admin("policy", "attach", "minio", pick(["read-plain", "write-docs"], random), "--group", "staff");

  const accounts = {
    "of-root": [root.clientId],
    "of-member": ["member"],
    "of-disabled": ["disabled"],
    narrowed: ["anna", "--policy", join(folder, pick(names, random))],
    "wider-than-parent": ["member", "--policy", join(folder, "write-docs")],
  };
  for (const [name, args] of Object.entries(accounts))
    await admin("user", "svcacct", "add", "minio", ...args, "--access-key", name, "--secret-key", keyOf(name).secret);

  await admin("group", "remove", "minio", "staff", "former-member");
  await admin("user", "disable", "minio", "disabled");
  await admin("user", "remove", "minio", "removed");
  const revoked = ["disabled", "of-disabled", "removed"];
  const valid = Object.keys({ ...users, ...accounts }).filter((name) => !revoked.includes(name));
  return { keys: valid.map(keyOf), revokedKeys: revoked.map(keyOf) };
}
