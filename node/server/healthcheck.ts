/**
 * `deposito healthcheck [DIR]`: asks a server on this machine whether it is ready, at the addresses that it really uses.
 * With `--wait-until-stoppable`, it waits until the cluster can do without that server.
 * Container engines run it every few seconds, so it loads neither the node nor any package, not even zod.
 */

import type { IncomingMessage } from "node:http";
import { setTimeout } from "node:timers/promises";
import { baseUrlOf } from "../base/addresses.ts";
import { asExpectedError } from "../base/errors.ts";
import { fieldsOf, parseJson } from "../base/json.ts";
import { environmentWith, readJsonFile } from "../config/settings-file.ts";
import { serverLayout } from "./directory/server-layout.ts";
import { bytesIfDamaged } from "./directory/spare-files.ts";
import type { OperatorAccess } from "./operator-connection.ts";
import { refusal } from "./refusal.ts";
import { findRunningNodes, type RunningNode } from "./running-nodes.ts";
import type { StopAnnouncer } from "./stop-announcer.ts";

/** Half the timeout of the image's HEALTHCHECK, so that the engine records the reason. */
const defaultTimeoutMs = 5000;
/** Far more than a probe's response; another program on the port may send any amount. */
const maxBodyLength = 65_536;
const pollIntervalMs = 500;

/** Where a server answers. */
interface Target {
  readonly apiUrl: string;
  readonly s3Url: string | undefined;
  /** The nodes that may answer there: one for each disk. */
  readonly nodeIds: readonly string[];
  /** Only a wait needs the secrets. */
  readonly readAccess: () => Promise<OperatorAccess>;
}

/**
 * Checks the server on `directory`, or without it every server that runs on this machine.
 * @returns a line for each server
 * @throws {DepositoError} with the reason, unless all are ready
 */
export async function healthcheck(
  directory: string | undefined,
  timeoutMs = defaultTimeoutMs,
): Promise<readonly string[]> {
  const nodes = nodesAt(directory);
  if (nodes.length === 0)
    throw refusal(
      "found no running server of this user: start one, or name its directory: deposito healthcheck DIR. One that still waits for its peers says why in its log",
    );
  const targets = await targetsOf(nodes);
  const deadline = { signal: AbortSignal.timeout(timeoutMs), timeoutMs };
  return await Promise.all(targets.map((target) => checkTarget(target, deadline)));
}

/**
 * Waits until the servers that `healthcheck` would check can stop without harm, or until waiting cannot help.
 * @returns a line for each server
 * @throws {DepositoError} with the reason, after `limitMs`
 */
export async function waitUntilStoppable(
  directory: string | undefined,
  limitMs: number,
  timeoutMs = defaultTimeoutMs,
): Promise<readonly string[]> {
  const limitAtMs = performance.now() + limitMs;
  const { findLastStart } = await import("./directory/server-directory.ts");
  const nodes = nodesAt(directory).filter(
    (node) => node.type === "file" || findLastStart(serverLayout(node.directory)) !== undefined,
  );
  if (nodes.length === 0) return ["not waiting: no server has started"];
  const announcing = await import("./stop-announcer.ts");
  const targets = await Promise.all(
    (await targetsOf(nodes)).map(async (target) => ({
      ...target,
      announcer: new announcing.StopAnnouncer(target.apiUrl, { ...(await target.readAccess()), isOnThisMachine: true }),
    })),
  );
  for (;;) {
    const deadline = { signal: AbortSignal.timeout(timeoutMs), timeoutMs };
    const answers = await Promise.all(targets.map((target) => askToStop(target, deadline)));
    const obstacle = answers.find(({ shouldWait }) => shouldWait);
    if (obstacle === undefined) return answers.map(({ text }) => text);
    const leftMs = limitAtMs - performance.now();
    if (leftMs <= 0) throw refusal(`not stoppable after ${limitMs / 1000} s: ${obstacle.text}`);
    await setTimeout(Math.min(pollIntervalMs, leftMs));
  }
}

function nodesAt(directory: string | undefined): readonly RunningNode[] {
  return directory === undefined ? findRunningNodes() : [{ type: "directory", directory }];
}

/** The disks of one server share its addresses, and it serves while some of them cannot be read. */
async function targetsOf(nodes: readonly RunningNode[]): Promise<readonly Target[]> {
  const results = await Promise.allSettled(nodes.map(targetOf));
  const found = results.flatMap((result) => (result.status === "fulfilled" ? [result.value] : []));
  if (found.length === 0) throw results.find((result) => result.status === "rejected")?.reason;
  return [...Map.groupBy(found, ({ apiUrl }) => apiUrl).values()].map((disks) => ({
    ...(disks[0] as Target),
    nodeIds: disks.flatMap(({ nodeIds }) => nodeIds),
  }));
}

async function targetOf(running: RunningNode): Promise<Target> {
  if (running.type === "directory") {
    try {
      return storedTarget(running.directory);
    } catch (error) {
      // The reader of the whole directory says what is wrong, and what to do about it.
      (await import("./directory/server-directory.ts")).readServerDirectory(running.directory);
      throw error;
    }
  }
  const { localAddress } = await import("../config/port-settings.ts");
  const { loadConfig } = await import("../config/config.ts");
  const { nodes, tls, adminToken } = loadConfig(running.config, environmentWith(running.secrets));
  const self = nodes.find(({ id }) => id === running.node);
  if (self === undefined) throw refusal(`${running.config} has no node ${running.node}, which is running`);
  const urlOf = (port: typeof self.api) => baseUrlOf(localAddress(port), { isSecure: tls !== undefined });
  const readAccess = () => Promise.resolve({ adminToken, certificate: tls?.certificate });
  return { apiUrl: urlOf(self.api), s3Url: self.s3 && urlOf(self.s3), nodeIds: [self.id], readAccess };
}

/** Reads only those fields of `ServerManifest` and `LastStart` that a probe needs. */
function storedTarget(directory: string): Target {
  const layout = serverLayout(directory);
  const read = (path: string) => fieldsOf(readJsonFile(path, undefined, bytesIfDamaged(path)));
  const { nodeId, disks = [] } = read(layout.manifest);
  const { api, s3, certificate } = read(layout.lastStart);
  const urlOf = (address: unknown): string => {
    const { host, port } = fieldsOf(address);
    if (typeof host !== "string" || typeof port !== "number") throw refusal(`${layout.lastStart} is damaged`);
    return baseUrlOf({ host, port }, { isSecure: certificate !== undefined });
  };
  const nodeIds = Array.isArray(disks) && [nodeId, ...disks.map((disk: unknown) => fieldsOf(disk)["nodeId"])];
  if (!isStrings(nodeIds)) throw refusal(`${layout.manifest} is damaged`);
  return { apiUrl: urlOf(api), s3Url: urlOf(s3), nodeIds, readAccess: () => storedAccess(directory) };
}

async function storedAccess(directory: string): Promise<OperatorAccess> {
  const { secrets, lastStart } = (await import("./directory/server-directory.ts")).readServerDirectory(directory);
  const adminToken = process.env["DEPOSITO_ADMIN_TOKEN"] || (secrets["DEPOSITO_ADMIN_TOKEN"] ?? "");
  return { adminToken, certificate: lastStart.certificate };
}

function isStrings(json: unknown): json is readonly string[] {
  return Array.isArray(json) && json.every((each) => typeof each === "string");
}

function reasonsOf(json: unknown): string | undefined {
  const { reasons } = fieldsOf(json);
  return isStrings(reasons) ? reasons.join("; ") : undefined;
}

interface Deadline {
  readonly signal: AbortSignal;
  readonly timeoutMs: number;
}

async function askToStop(
  target: Target & { readonly announcer: StopAnnouncer },
  deadline: Deadline,
): Promise<{ readonly shouldWait: boolean; readonly text: string }> {
  const { apiUrl } = target;
  try {
    await requireReady(target, deadline);
    const { status, json } = await probe(apiUrl, "/stopz", deadline);
    const { stoppable, waitingMayHelp } = fieldsOf(json);
    const reasons = reasonsOf(json);
    if (typeof stoppable !== "boolean" || typeof waitingMayHelp !== "boolean" || reasons === undefined)
      return { shouldWait: true, text: `${apiUrl}/stopz answers with status ${status}` };
    if (stoppable) return { shouldWait: false, text: `stoppable: ${apiUrl}` };
    if (!waitingMayHelp) return { shouldWait: false, text: `waiting cannot help: ${reasons}` };
    const failure = await target.announcer.renew(deadline.signal);
    const note = failure === undefined ? "" : `. The other servers were not told of this wait: ${failure}`;
    return { shouldWait: true, text: `${reasons}. See deposito status${note}` };
  } catch (error) {
    const { message } = asExpectedError(error);
    // A server that is slow to answer may still be needed.
    const shouldWait = deadline.signal.aborted;
    return { shouldWait, text: shouldWait ? message : `not waiting: ${message}` };
  }
}

async function requireReady({ apiUrl, nodeIds }: Target, deadline: Deadline): Promise<void> {
  // The server may have stopped, and another program may have taken its port.
  const { node } = fieldsOf((await probe(apiUrl, "/livez", deadline)).json);
  if (typeof node !== "string" || !nodeIds.includes(node))
    throw refusal(`another program answers at ${apiUrl}, not node ${nodeIds.join(" or ")}`);
  const { status, json } = await probe(apiUrl, "/readyz", deadline);
  if (status !== 200) throw refusal(`${apiUrl} is not ready: ${reasonsOf(json) ?? `status ${status}`}`);
}

async function checkTarget(target: Target, deadline: Deadline): Promise<string> {
  const { apiUrl, s3Url } = target;
  await requireReady(target, deadline);
  if (s3Url === undefined) return `ready: ${apiUrl}`;
  const s3 = await probe(s3Url, "/minio/health/ready", deadline);
  if (s3.status !== 200) throw refusal(`S3 at ${s3Url} is not ready: status ${s3.status}`);
  return `ready: ${apiUrl}, S3 at ${s3Url}`;
}

async function probe(
  baseUrl: string,
  path: string,
  { signal, timeoutMs }: Deadline,
): Promise<{ readonly status: number | undefined; readonly json: unknown }> {
  // An import of `node:http` would also load Node's WebSocket client, which costs more than all the rest.
  const { get } = baseUrl.startsWith("https:")
    ? process.getBuiltinModule("node:https")
    : process.getBuiltinModule("node:http");
  // The certificate is for the server's public name, not for a local address, and a probe carries no secret.
  const options = { signal, agent: false, rejectUnauthorized: false };
  try {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      get(baseUrl + path, options, resolve).on("error", reject);
    });
    let body = "";
    for await (const text of response.setEncoding("utf8")) {
      body += String(text);
      if (body.length > maxBodyLength) break;
    }
    return { status: response.statusCode, json: parseJson(body) };
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (signal.aborted) throw refusal(`${baseUrl} did not answer within ${timeoutMs / 1000} s: see the server's log`);
    if (code === "ECONNREFUSED") throw refusal(`nothing listens at ${baseUrl}: the server is starting or has stopped`);
    throw refusal(`cannot reach ${baseUrl}: ${message}`, error);
  }
}
