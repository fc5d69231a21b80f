/** WebDAV's `GET`, `PUT`, `DELETE` and `MKCOL` (make a folder). Files are read and stored by the HTTP API's code. */

import { asExpectedError, DepositoError } from "../../../base/errors.ts";
import { parseFileName } from "../../../catalog/model/names.ts";
import { parentOf } from "../../../catalog/webdav/dav-locks.ts";
import { requireDeposit } from "../../../service/request/permissions.ts";
import type { OptimisticGrant } from "../../../service/types.ts";
import { parsePreconditions, shownFileTag } from "../../headers/entity-tags.ts";
import { connectionStateOf } from "../../request-context.ts";
import { send, sendEmpty } from "../../response.ts";
import { hasBody } from "../../transfer/unused-body.ts";
import { depositBody } from "../routes/files/deposit.ts";
import { sendRetrieval } from "../routes/files/retrieve.ts";
import { checkConditions, depthOf } from "./conditions.ts";
import { keepFolder, makeFolder, removeFolder, requireRemovable } from "./folders.ts";
import {
  type DavCall,
  mayRespell,
  pathOf,
  type Resource,
  requireExisting,
  requireParent,
  resolve,
} from "./resources.ts";

type OptimisticCall = DavCall & Pick<OptimisticGrant, "confirm">;

const folderPage = "This is a WebDAV folder. Open its address in a file manager, and not in a browser.\n";

export async function get(call: DavCall): Promise<void> {
  const { options, exchange, grant } = call;
  const target = await resolve(call, pathOf(exchange));
  requireExisting(call, target);
  if (exchange.request.headers.if !== undefined) await checkConditions(call, target);
  if (target.kind === "file") return await sendRetrieval(options, exchange, grant, target.name);
  const headers = { "Cache-Control": "no-store", "Content-Type": "text/plain; charset=utf-8" };
  send(exchange, { status: 200, headers, body: folderPage });
}

/**
 * Finds and checks the target of a write. An ordinary write skips the read barrier (`call.confirm`), because the log
 * checks it again. These cases pass the barrier, because they need the latest catalog:
 *
 * - The local catalog would refuse the request, or says that the target is a folder.
 * - The request has an `If` or `If-Unmodified-Since` header.
 * - `resolve` may have to find out which Unicode spelling of the name exists.
 */
async function checkedTarget(
  call: OptimisticCall,
  check: (target: Resource) => Promise<void> | void,
): Promise<Resource> {
  const path = pathOf(call.exchange);
  const find = async () => {
    const target = await resolve(call, path);
    await checkConditions(call, target);
    await check(target);
    return target;
  };
  const { headers } = call.exchange.request;
  if (!mayRespell(call, path) && (headers.if ?? headers["if-unmodified-since"]) === undefined) {
    const found = await find().catch(asExpectedError);
    if (!(found instanceof DepositoError) && found.kind !== "folder") return found;
  }
  await call.confirm();
  return await find();
}

export async function put(call: OptimisticCall): Promise<void> {
  const { options, exchange, grant } = call;
  const target = await checkedTarget(call, async ({ kind, name, hasSlash }) => {
    if (kind === "folder" || hasSlash) throw wrongMethod(call, "this is a folder's name, which cannot take a file");
    requireDeposit(grant, name);
    if (kind === "missing") await requireParent(call, name);
    options.service.davLocks.require(grant, name, kind === "missing");
  });
  // New content keeps the file's properties (RFC 4918 §9.7.1).
  const davProperties = target.kind === "file" ? target.record.attributes?.davProperties : undefined;
  const { outcome, record } = await depositBody(options, exchange, call, target.name, {
    expectedBytes: expectedLength(call),
    attributes: davProperties && grant.mayAlso("get", target.name) ? { davProperties } : undefined,
  });
  const ETag = shownFileTag(options.service.clusterKeys, record);
  sendEmpty(
    exchange,
    outcome === "created" ? 201 : 204,
    outcome === "created" ? { ETag, "Content-Length": 0 } : { ETag },
  );
}

/**
 * Returns the size that Finder declares in a header, because it sends a file in chunks. Some proxies drop a chunked
 * body, and without a size to check, such a request would empty the file.
 */
function expectedLength({ exchange }: DavCall): number | undefined {
  const header = exchange.request.headers["x-expected-entity-length"];
  if (header === undefined) return undefined;
  if (/^\d{1,15}$/.test(String(header))) return Number(header);
  throw new DepositoError("invalid-header", "X-Expected-Entity-Length must be a number of bytes");
}

export async function remove(call: OptimisticCall): Promise<void> {
  const { options, exchange, grant, confirm } = call;
  const { kind, name } = await checkedTarget(call, (target) => requireExisting(call, target));
  if (kind === "folder") {
    depthOf(call, ["infinity"]);
    await requireRemovable(call, name);
    await removeFolder(call, name);
  } else {
    const preconditions = parsePreconditions(exchange.request.headers);
    await options.service.remove(name, { ...preconditions, ...connectionStateOf(exchange.response), grant, confirm });
  }
  await leaveName(call, name);
  sendEmpty(exchange, 204);
}

/**
 * Tidies up after a file or folder was deleted or moved away: keeps its parent folder from vanishing if that is now
 * empty, and releases the request's own WebDAV locks on the name and below it.
 */
export async function leaveName(call: DavCall, name: string): Promise<void> {
  await keepFolder(call, parentOf(name));
  await call.options.service.davLocks.releaseWithin(call.grant, name);
}

export async function mkcol(call: DavCall): Promise<void> {
  const { exchange } = call;
  if (hasBody(exchange.request)) throw new DepositoError("unsupported-media-type", "MKCOL takes no body");
  const target = await resolve(call, pathOf(exchange));
  await checkConditions(call, target);
  if (target.kind !== "missing") throw wrongMethod(call, `a ${target.kind} has this name already`);
  const folder = parseFileName(`${target.name}/`);
  await requireParent(call, folder);
  await makeFolder(call, folder);
  sendEmpty(exchange, 201, { "Content-Length": 0 });
}

function wrongMethod({ exchange }: DavCall, reason: string): DepositoError {
  exchange.response.setHeader("Allow", "OPTIONS, GET, HEAD, DELETE, PROPFIND, PROPPATCH, COPY, MOVE, LOCK, UNLOCK");
  return new DepositoError("method-not-allowed", reason);
}
