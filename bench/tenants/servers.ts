/** The two servers of the benchmark of tenants, and the few calls in which they differ. */

import { createCipheriv, pbkdf2Sync, randomBytes } from "node:crypto";
import { join } from "node:path";
import { basic } from "../../client/base/headers.ts";
import { Connection } from "../load/connection.ts";
import { startServerProcess } from "../systems/deposito.ts";
import { startMinioNodes } from "../systems/minio.ts";
import type { Processes } from "../systems/processes.ts";
import { partOf, type S3Access, send, signedGet } from "../systems/s3.ts";
import type { ServerSettings } from "../systems/system.ts";

export interface Server {
  readonly root: S3Access;
  readonly addUser: (user: S3Access) => Promise<unknown>;
  /** Adds a key that has the rights of the user. */
  readonly addKey: (user: S3Access) => Promise<unknown>;
  /** Each function reads a whole list. */
  readonly lists: Readonly<Record<string, () => Promise<unknown>>>;
  /** A URL that the main thread answers without other work. MinIO has no main thread. */
  readonly probeUrl?: string;
}

export const adminPath = "/minio/admin/v3";

export async function startOurs(processes: Processes, settings: ServerSettings): Promise<Server> {
  const { api, ...root } = await startServerProcess(join(import.meta.dirname, "..", ".."), processes, settings);
  const call = async ({ clientId, secret }: S3Access, path: string, json?: object) => {
    const headers = { authorization: basic(clientId, secret), "content-type": "application/json" };
    const response = await fetch(`${api}/v1/${path}`, {
      headers,
      ...(json && { method: "POST", body: JSON.stringify(json) }),
    });
    if (!response.ok) throw new Error(`/v1/${path}: ${response.status} ${await response.text()}`);
    return (await response.json()) as { readonly next?: string | null };
  };
  const readPages = async (list: string): Promise<void> => {
    let { next } = await call(root, list);
    while (typeof next === "string") ({ next } = await call(root, `${list}?after=${encodeURIComponent(next)}`));
  };
  const names = ["users", "keys", "policies", "groups", "buckets", "rules"];
  return {
    root,
    // The admin calls for these two would spend most of the set-up's time on Argon2.
    addUser: ({ clientId, secret }) => call(root, "users", { name: clientId, password: secret }),
    addKey: (user) => call(user, "keys", { can: "write" }),
    lists: {
      ...Object.fromEntries(names.map((name) => [`GET /v1/${name}`, () => readPages(name)])),
      ...sharedLists(root),
    },
    probeUrl: `${api}/livez`,
  };
}

export async function startTheirs(processes: Processes, settings: ServerSettings): Promise<Server> {
  const root = await startMinioNodes(1, processes, settings);
  const put = (caller: S3Access, call: string, json: object) =>
    send(caller, 0, "PUT", `${adminPath}/${call}`, partOf(sealCheaply(JSON.stringify(json), caller.secret)));
  return {
    root,
    addUser: ({ clientId, secret }) =>
      put(root, `add-user?accessKey=${clientId}`, { secretKey: secret, status: "enabled" }),
    addKey: (user) => put(user, "add-service-account", {}),
    lists: sharedLists(root),
  };
}

function sharedLists(root: S3Access): Server["lists"] {
  const read = (url: string) => async () => {
    const connection = await Connection.open(root.s3[0] ?? "");
    const status = await connection.exchange(signedGet(root, url)).finally(() => connection.close());
    if (status !== 200) throw new Error(`${url}: status ${status}`);
  };
  return {
    "admin list of users": read(`${adminPath}/list-users`),
    "admin list of keys": read(`${adminPath}/list-access-keys-bulk?all=true&listType=all`),
    "admin list of policies": read(`${adminPath}/list-canned-policies`),
    "admin list of groups": read(`${adminPath}/groups`),
    ListBuckets: read("/"),
  };
}

/** An envelope of one chunk (see `node/s3-format/admin/envelope.ts`) with MinIO's cipher 2: PBKDF2 instead of Argon2. */
function sealCheaply(text: string, secret: string): Buffer {
  const [salt, nonce] = [randomBytes(32), randomBytes(8)];
  const key = pbkdf2Sync(secret, salt, 8192, 32, "sha256");
  const sealChunk = (number: number, plain: string, additional: Buffer): Buffer => {
    const cipher = createCipheriv("aes-256-gcm", key, Buffer.concat([nonce, Buffer.of(number, 0, 0, 0)]));
    return Buffer.concat([cipher.setAAD(additional).update(plain), cipher.final(), cipher.getAuthTag()]);
  };
  const lastChunkMark = Buffer.concat([Buffer.of(0x80), sealChunk(0, "", Buffer.alloc(0))]);
  return Buffer.concat([salt, Buffer.of(2), nonce, sealChunk(1, text, lastChunkMark)]);
}
