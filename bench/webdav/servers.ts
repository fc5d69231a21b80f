/** Starts the servers that `webdav.ts` compares, each with one copy of a file, and builds their requests. */

import { randomUUID } from "node:crypto";
import { join } from "node:path";
import { DepositoClient } from "../../client/index.ts";
import { freePorts } from "../../test/support/free-ports.ts";
import { startServerProcess } from "../systems/deposito.ts";
import { isInstalled, type Processes } from "../systems/processes.ts";
import { fetchWhenReady, pageLimit, type Request, requestOf } from "../systems/system.ts";

/** One protocol of a running server. Names are relative to `bucket`. */
export interface Contender {
  readonly name: string;
  /** Whether it checks a password, and whether a write is on the disk when it responds. */
  readonly remark: string;
  readonly url: string;
  readonly pids: readonly number[];
  readonly makeFolder: (folder: string) => Promise<unknown>;
  readonly put: (name: string, bytes: Buffer) => Request;
  readonly get: (name: string) => Request;
  readonly move: (name: string, newName: string) => Request;
  readonly remove: (name: string) => Request;
  /** With all that the protocol says about each file. */
  readonly list: (folder: string) => Request;
}

export const bucket = "bench";
const checkout = join(import.meta.dirname, "..", "..");
const [user, password, rootPassword] = ["ana", randomUUID(), randomUUID()];
export const authorization = basic(user, password);

function basic(name: string, secret: string): string {
  return `Basic ${Buffer.from(`${name}:${secret}`).toString("base64")}`;
}

/** Both protocols are those of one process, and of a user who has rights on the bucket only. */
interface Protocols {
  readonly webdav: Contender;
  readonly httpApi: Contender;
}

export async function startDeposito(processes: Processes): Promise<Protocols & { readonly owner: DepositoClient }> {
  const { api, clientId, secret } = await startServerProcess(checkout, processes, { rootPassword });
  const headers = { authorization: basic(clientId, secret) };
  await fetchWhenReady(`${api}/dav/${bucket}`, { method: "MKCOL", headers });
  const rights = [{ prefix: `${bucket}/`, actions: ["get", "list", "put", "delete"] }];
  await fetchWhenReady(`${api}/v1/users`, {
    method: "POST",
    headers: { ...headers, "content-type": "application/json" },
    body: JSON.stringify({ name: user, password, rights }),
  });
  return { ...protocolsOf(api, processes), owner: new DepositoClient({ endpoints: [api], clientId, secret }) };
}

export async function restartDeposito(processes: Processes, memoryLimit: string): Promise<Protocols> {
  await processes.stop();
  const { api } = await startServerProcess(checkout, processes, { rootPassword, memoryLimit });
  return protocolsOf(api, processes);
}

function protocolsOf(api: string, { pids }: Processes): Protocols {
  const server = { remark: "checks a password, and syncs each write", url: api, pids: pids.slice(-1) };
  const webdav = overWebdav({ ...server, name: "WebDAV" }, `/dav/${bucket}/`);
  const [files, records] = [`/v1/files/${bucket}/`, `/v1/records/${bucket}/`];
  // No write has an idempotency key, because WebDAV has none to pay for.
  const httpApi: Contender = {
    ...webdav,
    name: "HTTP API",
    put: (name, bytes) => requestOf("PUT", files + name, { authorization }, bytes),
    get: (name) => requestOf("GET", files + name, { authorization }),
    move: (name, newName) => {
      const change = Buffer.from(JSON.stringify({ name: `${bucket}/${newName}` }));
      return requestOf("PATCH", records + name, { authorization, "content-type": "application/json" }, change);
    },
    remove: (name) => requestOf("DELETE", files + name, { authorization }),
    list: (folder) =>
      requestOf("GET", `/v1/records?prefix=${bucket}/${folder}/&delimiter=/&limit=${pageLimit}`, { authorization }),
  };
  return { webdav, httpApi };
}

export async function startOthers(newProcesses: () => Processes): Promise<readonly Contender[]> {
  return [
    ...(isInstalled("rclone") ? [await startRclone(newProcesses())] : []),
    ...(isInstalled("weed") ? [await startWeed(newProcesses())] : []),
  ];
}

async function startRclone(processes: Processes): Promise<Contender> {
  const [port] = await freePorts(1);
  const { folder } = processes;
  const flags = { addr: `127.0.0.1:${port}`, user, pass: password, config: join(folder, "rclone.conf") };
  processes.start("rclone", ["serve", "webdav", folder], flags);
  return await withBucket("rclone", "checks a password, and syncs no write", `http://${flags.addr}`, processes);
}

async function startWeed(processes: Processes): Promise<Contender> {
  const [port = 0, ...ports] = await freePorts(7);
  const { folder } = processes;
  const portFlags = ["master", "volume", "filer"].flatMap((part) => [`${part}.port`, `${part}.port.grpc`]);
  const serverFlags = {
    ...Object.fromEntries(portFlags.map((flag, at) => [flag, ports[at] ?? 0])),
    ip: "127.0.0.1",
    "ip.bind": "127.0.0.1",
    dir: folder,
    "filer.localSocket": join(folder, "filer.sock"),
    // By default, the master sends telemetry to the makers of SeaweedFS.
    "master.telemetry": "false",
  };
  const environment = { TMPDIR: folder }; // it leaves its logs there
  processes.start("weed", ["server", "-filer"], serverFlags, environment);
  await fetchWhenReady(`http://127.0.0.1:${ports[4]}/ready`, { method: "PUT", body: "ready" });
  const filer = `127.0.0.1:${ports[4]}.${ports[5]}`;
  processes.start("weed", ["webdav"], { "ip.bind": "127.0.0.1", port, filer, cacheDir: folder }, environment);
  return await withBucket("SeaweedFS", "has no sign-in, and syncs no write", `http://127.0.0.1:${port}`, processes);
}

async function withBucket(name: string, remark: string, url: string, { pids }: Processes): Promise<Contender> {
  await fetchWhenReady(`${url}/${bucket}`, { method: "MKCOL", headers: { authorization } });
  return overWebdav({ name, remark, url, pids }, `/${bucket}/`);
}

function overWebdav(server: Pick<Contender, "name" | "remark" | "url" | "pids">, root: string): Contender {
  // Servers compare the host of a destination with this one.
  const headers = { host: new URL(server.url).host, authorization };
  return {
    ...server,
    makeFolder: (folder) => fetchWhenReady(server.url + root + folder, { method: "MKCOL", headers: { authorization } }),
    put: (name, bytes) => requestOf("PUT", root + name, headers, bytes),
    get: (name) => requestOf("GET", root + name, headers),
    move: (name, newName) => requestOf("MOVE", root + name, { ...headers, destination: server.url + root + newName }),
    remove: (name) => requestOf("DELETE", root + name, headers),
    list: (folder) => requestOf("PROPFIND", `${root}${folder}/`, { ...headers, depth: "1" }),
  };
}
