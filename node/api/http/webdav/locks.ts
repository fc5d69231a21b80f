/** `LOCK` and `UNLOCK`, and the XML that describes a lock. `service/webdav/dav-locks.ts` keeps the locks. */

import { DepositoError } from "../../../base/errors.ts";
import { maxAttributeLength } from "../../../catalog/model/limits.ts";
import type { RootedLock } from "../../../catalog/webdav/dav-locks.ts";
import type { LockRequest } from "../../../service/webdav/dav-locks.ts";
import { send, sendEmpty } from "../../response.ts";
import { checkConditions, depthOf, tokenOfUrl, tokenUrl } from "./conditions.ts";
import { depositEmpty } from "./folders.ts";
import { type DavCall, hrefOf, pathOf, type Resource, requireParent, resolve } from "./resources.ts";
import { childOf, readXml, serialize, startOfDocument, type XmlElement, xmlHeaders } from "./xml.ts";

const kindOf = (isExclusive: boolean): string =>
  `<D:lockscope><D:${isExclusive ? "exclusive" : "shared"}/></D:lockscope><D:locktype><D:write/></D:locktype>`;

export const supportedLocks = [true, false].map((each) => `<D:lockentry>${kindOf(each)}</D:lockentry>`).join("");

export function activeLocks(locks: readonly RootedLock[], nowMs: number): string {
  const xmlOf = ({ token, isExclusive, isDeep, owner, expiresAt, root }: RootedLock) =>
    `<D:activelock>${kindOf(isExclusive)}<D:depth>${isDeep ? "infinity" : 0}</D:depth>${owner}` +
    `<D:timeout>Second-${Math.max(0, Math.ceil((expiresAt - nowMs) / 1000))}</D:timeout>` +
    `<D:locktoken><D:href>${tokenUrl(token)}</D:href></D:locktoken>` +
    `<D:lockroot><D:href>${hrefOf(root)}</D:href></D:lockroot></D:activelock>`;
  return locks.map(xmlOf).join("");
}

/** Handles `LOCK`. A request with a body takes a new lock, and one without a body renews a lock. */
export async function lock(call: DavCall): Promise<void> {
  const { options, exchange, grant } = call;
  const { davLocks } = options.service;
  const body = await readXml(call, "lockinfo");
  const target = await resolve(call, pathOf(exchange));
  await checkConditions(call, target);
  // Programs list the periods that they would accept, such as `Infinite, Second-4100000000`. Only the first is read.
  const seconds = /^\s*Second-([1-9]\d*)/i.exec(String(exchange.request.headers.timeout))?.[1];
  const forMs = 1000 * Number(seconds ?? Number.POSITIVE_INFINITY);
  const held = await (body === undefined
    ? davLocks.renew(grant, target.name, forMs)
    : take(call, target, { ...lockRequestOf(call, body), forMs }));
  const discovery = `<D:lockdiscovery>${activeLocks([held], davLocks.now())}</D:lockdiscovery>`;
  send(exchange, {
    status: body !== undefined && target.kind === "missing" ? 201 : 200,
    headers: { ...xmlHeaders, ...(body && { "Lock-Token": `<${tokenUrl(held.token)}>` }) },
    body: `${startOfDocument("prop")}${discovery}</D:prop>\n`,
  });
}

function lockRequestOf(call: DavCall, body: XmlElement): Omit<LockRequest, "forMs"> {
  const scope = childOf(body, "lockscope");
  const isExclusive = childOf(scope, "exclusive") !== undefined;
  if (childOf(childOf(body, "locktype"), "write") === undefined || !(isExclusive || childOf(scope, "shared")))
    throw new DepositoError("invalid-body", "lockinfo must ask for an exclusive or a shared write lock");
  const owner = serialize(childOf(body, "owner") ?? "");
  if (owner.length > maxAttributeLength)
    throw new DepositoError("invalid-body", `owner may have at most ${maxAttributeLength} characters`);
  return { isExclusive, owner, isDeep: depthOf(call, ["0", "infinity"]) === "infinity" };
}

/**
 * Takes a lock. Locking a free name also creates an empty file (RFC 4918 §7.3). The lock is taken first, so that a
 * request which does not get it creates nothing.
 */
async function take(call: DavCall, { kind, name }: Resource, request: LockRequest): Promise<RootedLock> {
  const { options, grant } = call;
  const { davLocks } = options.service;
  if (name === "") throw new DepositoError("forbidden", "the top folder cannot be locked");
  if (kind !== "missing") return await davLocks.take(grant, name, request);
  await requireParent(call, name);
  const held = await davLocks.take(grant, name, request);
  davLocks.respect(grant, [...(grant.lockTokens ?? []), held.token]);
  try {
    await depositEmpty(call, name);
  } catch (error) {
    await davLocks.release(grant, name, held.token);
    throw error;
  }
  return held;
}

export async function unlock(call: DavCall): Promise<void> {
  const { options, exchange, grant } = call;
  const header = exchange.request.headers["lock-token"];
  if (typeof header !== "string") throw new DepositoError("invalid-header", "UNLOCK needs the header Lock-Token");
  const target = await resolve(call, pathOf(exchange));
  await checkConditions(call, target);
  // Windows sometimes omits the angle brackets.
  await options.service.davLocks.release(grant, target.name, tokenOfUrl(header.replace(/^<|>$/g, "")) ?? "");
  sendEmpty(exchange, 204);
}
