/** Starts SeaweedFS for the benchmark to compare with, and builds the requests for its filer. */

import { spawnSync } from "node:child_process";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { freePorts } from "../../test/support/free-ports.ts";
import type { Processes } from "./processes.ts";
import { fetchWhenReady, pageLimit, requestOf, type System } from "./system.ts";

/** Starts a master, three volume servers and a filer. Each file gets three copies, synced before the response. */
export async function startSeaweedfs(processes: Processes, { forFilerCopy = false } = {}): Promise<System> {
  const ports = await freePorts(10);
  const addressFlags = (at: number) => ({
    ip: "127.0.0.1",
    "ip.bind": "127.0.0.1",
    port: ports[2 * at] ?? 0,
    "port.grpc": ports[2 * at + 1] ?? 0,
  });
  const master = `127.0.0.1:${ports[0]}.${ports[1]}`;
  const { folder } = processes;
  // By default, the master sends telemetry to the makers of SeaweedFS.
  processes.start("weed", ["master"], {
    ...addressFlags(0),
    mdir: folder,
    telemetry: "false",
    defaultReplication: "002",
  });
  for (const at of [1, 2, 3]) {
    const dir = join(folder, `volumes-${at}`);
    mkdirSync(dir);
    processes.start("weed", ["volume"], { ...addressFlags(at), master, dir });
  }
  const filer = ports[8] ?? 0;
  // `filer.copy` expects the gRPC port at this offset, where the connections of an earlier load may hold it.
  const grpc = forFilerCopy ? filer + 10_000 : (ports[9] ?? 0);
  processes.start("weed", ["filer"], { ...addressFlags(4), "port.grpc": grpc, master, defaultStoreDir: folder });
  const url = `http://127.0.0.1:${filer}`;
  await fetchWhenReady(`${url}/ready?fsync=true`, { method: "PUT", body: "ready" });
  // Programs that write directly to the volume servers, such as `filer.copy`, sync only if this rule is set.
  const input = "fs.configure -locationPrefix=/ -fsync -apply\n";
  const { status } = spawnSync("weed", ["shell", `-master=${master}`, `-filer=127.0.0.1:${filer}.${grpc}`], { input });
  if (status !== 0) throw new Error("weed shell could not enable fsync for all files");
  const json = { accept: "application/json" };
  return {
    name: "SeaweedFS",
    urls: [url],
    pids: processes.pids,
    maxBytes: Number.POSITIVE_INFINITY,
    deposit: (file, bytes) => requestOf("PUT", `/${file}?fsync=true`, {}, bytes),
    retrieve: (file) => requestOf("GET", `/${file}`, {}),
    list: (at, after) => requestOf("GET", `/${at}/?limit=${pageLimit}&lastFileName=${after}`, json),
  };
}
