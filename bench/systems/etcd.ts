/** Starts an etcd cluster for the benchmark to compare with, and builds the requests for its HTTP gateway. */

import { join } from "node:path";
import { freePorts } from "../../test/support/free-ports.ts";
import type { Processes } from "./processes.ts";
import { fetchWhenReady, pageLimit, type Request, requestOf, type System } from "./system.ts";

const quotaBytes = 8 * 1024 ** 3;
/** etcd limits requests to 1.5 MiB, and the gateway needs values in base64. */
const maxBytes = 1 << 20;

/** Starts three etcd nodes with their defaults: synced writes and linearizable reads. */
export async function startEtcd(processes: Processes): Promise<System> {
  const ports = await freePorts(6);
  const nodes = [0, 1, 2].map((at) => ({
    name: `e${at}`,
    client: `http://127.0.0.1:${ports[at]}`,
    peer: `http://127.0.0.1:${ports[3 + at]}`,
  }));
  for (const { name, client, peer } of nodes)
    processes.start("etcd", [], {
      name,
      "data-dir": join(processes.folder, name),
      "listen-client-urls": client,
      "advertise-client-urls": client,
      "listen-peer-urls": peer,
      "initial-advertise-peer-urls": peer,
      "initial-cluster": nodes.map((node) => `${node.name}=${node.peer}`).join(","),
      "quota-backend-bytes": quotaBytes,
    });
  for (const { client } of nodes) await fetchWhenReady(`${client}/health`);
  return {
    name: "etcd",
    urls: nodes.map(({ client }) => client),
    pids: processes.pids,
    maxBytes,
    deposit: (file, bytes) => kvRequest("put", { key: encoded(file), value: bytes.toString("base64") }),
    retrieve: (file) => kvRequest("range", { key: encoded(file) }),
    list: (folder, after) => {
      const page = { limit: pageLimit, keys_only: true };
      return kvRequest("range", { key: encoded(`${folder}/${after}`), range_end: encoded(`${folder}0`), ...page });
    },
  };
}

function encoded(text: string): string {
  return Buffer.from(text).toString("base64");
}

function kvRequest(operation: "put" | "range", body: object): Request {
  const fields = { "content-type": "application/json" };
  return requestOf("POST", `/v3/kv/${operation}`, fields, Buffer.from(JSON.stringify(body)));
}
