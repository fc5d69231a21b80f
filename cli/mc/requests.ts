/** Sends signed requests to the S3 port of an alias. The library cannot: it needs the port of the HTTP API. */

import { globSync, readFileSync } from "node:fs";
import type { Agent as HttpAgent, IncomingMessage } from "node:http";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { setTimeout } from "node:timers/promises";
import { urlToHttpOptions } from "node:url";
import { fieldsOf } from "../../node/base/json.ts";
import type { Target } from "./aliases.ts";
import { type Call, ignoring, McError } from "./command.ts";

export interface Request {
  readonly method?: "PUT" | "POST" | "DELETE";
  readonly query?: Readonly<Record<string, string>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Buffer | string;
}

const timeoutMs = 60_000;
/** Many jobs start together with the server, and rely on the few seconds for which MinIO's client retries. */
const retries = { count: 8, pauseMs: 500, codes: ["ECONNREFUSED", "ENOTFOUND", "EAI_AGAIN", "ServiceUnavailable"] };

// Health checks run `mc ready`, so a successful anonymous request loads no package and nothing of the server. An import
// of `node:http` would also load Node's WebSocket client.
const http = process.getBuiltinModule("node:http");
const s3Codecs = async () => await (await import("../../node/server/server.ts")).s3Codecs();

/** Returns the body of a successful response. @throws {McError} */
export async function callS3(call: Call, target: Target, request: Request = {}): Promise<Buffer> {
  for (let attempt = 0; attempt < retries.count; attempt++) {
    const body = await callOnce(call, target, request).catch(ignoring(...retries.codes));
    if (body !== undefined) return body;
    await setTimeout(retries.pauseMs);
  }
  return await callOnce(call, target, request);
}

/** Returns the root element of a response. */
export async function readXml(call: Call, target: Target, query: Readonly<Record<string, string>>) {
  const root = (await s3Codecs()).parseXml((await callS3(call, target, { query })).toString());
  if (root === undefined) throw notS3(target);
  return root;
}

export function notS3({ alias }: Target): McError {
  return new McError(`${alias.url} does not answer like deposito's S3 port, which is 9000 by default: check the alias`);
}

/** Like `callS3`, without retries. */
export async function callOnce(call: Call, target: Target, request: Request = {}): Promise<Buffer> {
  const { status, body } = await exchange(call, target, request).catch(({ code, message }: NodeJS.ErrnoException) => {
    const advice = /CERT|UNABLE_TO_/.test(code ?? "") ? `; put its authority into ${authorityFolder(call)}` : "";
    throw new McError(`cannot reach ${target.alias.url}: ${message || code}${advice}`, code);
  });
  if (status >= 200 && status < 300) return body;
  const { parseXml, parseJson, textOf } = await s3Codecs();
  const xml = parseXml(body.toString());
  const json = fieldsOf(parseJson(body.toString()));
  const [Code, Message] = ["Code", "Message"].map((name) => {
    const value = json[name];
    return typeof value === "string" ? value : textOf(xml, name);
  });
  throw new McError(
    Message ?? `${target.alias.url} answers with status ${status}: it is not ready, or is not an S3 port`,
    Code,
  );
}

async function exchange(call: Call, { alias, bucket, key }: Target, request: Request) {
  const { method = "GET", query = {}, headers, body = "" } = request;
  const url = new URL(alias.url);
  const names = key === "" ? [bucket] : [bucket, ...key.split("/")];
  const fields = Object.entries(query).map(([name, value]) => `${name}=${encodeURIComponent(value)}`);
  const path = `/${names.map(encodeURIComponent).join("/")}${fields.length === 0 ? "" : "?"}${fields.join("&")}`;
  const unsigned = { service: "s3", host: url.host, method, path, headers: { ...headers }, body };
  const credentials = { accessKeyId: alias.accessKey, secretAccessKey: alias.secretKey };
  const signed = alias.accessKey === "" ? unsigned : (await import("aws4")).default.sign(unsigned, credentials);
  const options = { ...urlToHttpOptions(url), method, path: signed.path, headers: signed.headers, timeout: timeoutMs };
  const agent = url.protocol === "https:" ? await secureAgent(call) : undefined;
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const sent = http.request({ ...options, agent }, resolve).on("error", reject);
    sent.on("timeout", () => sent.destroy(new Error(`no answer within ${timeoutMs / 1000} s`))).end(body);
  });
  return { status: response.statusCode ?? 0, body: await buffer(response) };
}

async function secureAgent(call: Call): Promise<HttpAgent> {
  const [{ Agent }, { getCACertificates }] = await Promise.all([import("node:https"), import("node:tls")]);
  if (call.isSet("insecure")) return new Agent({ rejectUnauthorized: false });
  const folder = authorityFolder(call);
  const own = globSync("*", { cwd: folder }).map((name) => readFileSync(join(folder, name), "utf8"));
  return new Agent({ ca: [...getCACertificates("default"), ...getCACertificates("system"), ...own] });
}

function authorityFolder({ configDir }: Call): string {
  return join(configDir, "certs", "CAs");
}
