import { randomBytes, randomUUID } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import { unsignedPayload } from "../../node/door/s3/signature.ts";
import { signRequest } from "../../test/s3/support/sign-request.ts";
import { freePorts } from "../../test/support/free-ports.ts";
import type { Processes } from "./processes.ts";
import { answerOf, pageLimit, requestOf, type System } from "./system.ts";

export interface Started {
  readonly api: readonly string[];
  readonly s3: readonly string[];
  readonly clientId: string;
  readonly secret: string;
}

/** Starts three nodes of the deposito in a folder, with the settings that users get, and registers a client. */
export async function startNodes(checkout: string, processes: Processes, speaksS3: boolean): Promise<Started> {
  const ports = await freePorts(9);
  const address = (at: number) => ({ host: "127.0.0.1", port: ports[at] });
  const nodes = [0, 1, 2].map((at) => ({
    id: `n${at + 1}`,
    role: "voter",
    zone: `z${at + 1}`,
    dataDir: `n${at + 1}`,
    api: address(at),
    peer: address(3 + at),
    ...(speaksS3 ? { s3: address(6 + at) } : {}),
  }));
  const configFile = join(processes.folder, "cluster.json");
  const [secret, adminToken] = [randomBytes(32).toString("hex"), randomBytes(32).toString("hex")];
  writeFileSync(configFile, JSON.stringify({ cluster: "bench", secret, adminToken, defaultReplicas: 3, nodes }));
  for (const { id } of nodes)
    processes.start(process.execPath, [join(checkout, "node", "main.ts"), "serve"], { config: configFile, node: id });
  const [api, s3] = [0, 6].map((first) => nodes.map((_, at) => `http://127.0.0.1:${ports[first + at]}`));
  if (api === undefined || s3 === undefined) throw new Error("no nodes");
  for (const url of api) await answerOf(`${url}/readyz`);
  const client = JSON.parse(await answerOf(`${api[0]}/v1/clients`, { method: "POST" })) as Record<string, string>;
  return { api, s3, clientId: client["clientId"] ?? "", secret: client["secret"] ?? "" };
}

export async function startDeposito(name: string, checkout: string, processes: Processes): Promise<System> {
  return systemOf(name, await startNodes(checkout, processes, false), processes);
}

/** As the library asks, and with it the commands and the console: each change counts once. */
export function systemOf(name: string, { api, clientId, secret }: Started, processes: Processes): System {
  const authorization = `Basic ${Buffer.from(`${clientId}:${secret}`).toString("base64")}`;
  const changing = () => ({ authorization, "idempotency-key": `"${randomUUID()}"` });
  return {
    name,
    urls: api,
    pids: processes.pids,
    mostBytes: Number.POSITIVE_INFINITY,
    deposit: (file, bytes) => requestOf("PUT", `/v1/files/${file}`, changing(), bytes),
    retrieve: (file) => requestOf("GET", `/v1/files/${file}`, { authorization }),
    list: (folder, after) =>
      requestOf("GET", `/v1/records?prefix=${folder}/&after=${folder}/${after}&limit=${pageLimit}`, { authorization }),
    changeCount: (file, replicas) => {
      const fields = { ...changing(), "content-type": "application/json" };
      return requestOf("PATCH", `/v1/records/${file}`, fields, Buffer.from(JSON.stringify({ replicas })));
    },
  };
}

/** The same, asked as the SDKs for S3 ask: each folder is a bucket. */
export async function startDepositoS3(name: string, checkout: string, processes: Processes): Promise<System> {
  const { api, s3, clientId, secret } = await startNodes(checkout, processes, true);
  const signed = (method: string, url: string, body: Buffer = Buffer.alloc(0), ofBody: Record<string, string> = {}) => {
    const headers = {
      // As over HTTPS, clients do not hash what they send: they run on the machine that is measured.
      "x-amz-content-sha256": unsignedPayload,
      "amz-sdk-invocation-id": randomUUID(),
      "amz-sdk-request": "attempt=1; max=3",
      ...ofBody,
    };
    const fields = signRequest({ method, url, headers, body, port: 1, clientId, secret, nowMs: Date.now() });
    return requestOf(method, url, fields, body);
  };
  const authorization = `Basic ${Buffer.from(`${clientId}:${secret}`).toString("base64")}`;
  for (const bucket of ["new", "replaced", "small", "large"])
    await answerOf(`${api[0]}/v1/files/${bucket}/first`, { method: "PUT", headers: { authorization }, body: "" });
  return {
    name: `${name} by S3`,
    urls: s3,
    pids: processes.pids,
    mostBytes: Number.POSITIVE_INFINITY,
    deposit: (file, bytes) => signed("PUT", `/${file}`, bytes, checksumOf(bytes)),
    retrieve: (file) => signed("GET", `/${file}`),
    list: (folder, after) => signed("GET", `/${folder}?list-type=2&start-after=${after}&max-keys=${pageLimit}`),
    changeCount: undefined,
  };
}

function checksumOf(bytes: Buffer): Record<string, string> {
  const checksum = Buffer.alloc(4);
  checksum.writeUInt32BE(crc32(bytes));
  return { "x-amz-sdk-checksum-algorithm": "CRC32", "x-amz-checksum-crc32": checksum.toString("base64") };
}
