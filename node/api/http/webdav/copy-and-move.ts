/**
 * WebDAV's `COPY` and `MOVE`. RFC 4918 deletes the destination first. Here an existing file is removed only when its
 * replacement is stored, so a request that fails or is repeated loses nothing.
 */

import { DepositoError, hasCode } from "../../../base/errors.ts";
import { parseFileName } from "../../../catalog/model/names.ts";
import { parentOf } from "../../../catalog/webdav/dav-locks.ts";
import { covers, requireConsent } from "../../../service/request/consent.ts";
import type { EditRequest } from "../../../service/request/file-requests.ts";
import { requireAction, requireDeposit } from "../../../service/request/permissions.ts";
import { parsePreconditions } from "../../headers/entity-tags.ts";
import { connectionStateOf } from "../../request-context.ts";
import { sendEmpty } from "../../response.ts";
import { consentOf } from "../consent.ts";
import { parseBucketName } from "../routes/files/buckets.ts";
import { describeCopy } from "../routes/files/copy.ts";
import { checkConditions, depthOf } from "./conditions.ts";
import { leaveName } from "./files.ts";
import {
  copyFolder,
  endSharing,
  type FolderTransfer,
  ifAbsent,
  moveFolder,
  requireRemovable,
  requireSuccessors,
  requireThroughout,
  unconditional,
} from "./folders.ts";
import {
  type DavCall,
  pathOf,
  pathOfUrl,
  type Resource,
  requireExisting,
  requireParent,
  resolve,
} from "./resources.ts";

interface Transfer extends FolderTransfer {
  readonly isFolder: boolean;
  /** What has the destination's name now. */
  readonly existing: Resource;
}

export async function copy(call: DavCall): Promise<void> {
  const { options, exchange, grant } = call;
  const { service } = options;
  const transfer = await checkedTransfer(call, "copy");
  const { from, to: name } = transfer;
  if (transfer.isFolder) await copyFolder(call, transfer);
  else {
    const context = { ...connectionStateOf(exchange.response), grant, name };
    const fields = await describeCopy(service, exchange, context, {
      from,
      fromIfMatch: exchange.request.headers["if-match"],
    });
    await service.deposit({ ...context, ...fields, preconditions: transfer.mayReplace ? unconditional : ifAbsent });
  }
  await removeOtherKind(call, transfer);
  sendOutcome(call, transfer);
}

export async function move(call: DavCall): Promise<void> {
  const transfer = await checkedTransfer(call, "move");
  await (transfer.isFolder ? moveWholeFolder(call, transfer) : moveFile(call, transfer));
  await removeOtherKind(call, transfer);
  await leaveName(call, transfer.from);
  sendOutcome(call, transfer);
}

async function moveFile(call: DavCall, transfer: Transfer): Promise<void> {
  const { options, exchange, grant } = call;
  const { service } = options;
  const { from, to } = transfer;
  const request: EditRequest = {
    ...connectionStateOf(exchange.response),
    grant,
    name: from,
    newName: to,
    noOverwrite: transfer.mayReplace ? undefined : true,
    metadata: {},
    preconditions: parsePreconditions(exchange.request.headers),
  };
  service.davLocks.require(grant, from, true);
  const consent = consentOf(exchange.request);
  const consequences = await service.moves.openings(grant, [{ from, to }]);
  // The dry run throws if the move would be refused, so that the caller does not learn the consequences of such a move.
  if (!covers(consent, consequences)) await service.planEdit(request);
  requireConsent(consent, consequences);
  await service.edit(request);
}

async function moveWholeFolder(call: DavCall, transfer: Transfer): Promise<void> {
  const { options, exchange, grant } = call;
  const { from, to } = transfer;
  // `mayReplace: false` keeps replaced files out of the consequences, because `Overwrite` already is the consent to
  // those.
  const request = { from, to, mayReplace: false, isAborted: () => exchange.response.destroyed };
  requireConsent(consentOf(exchange.request), await options.service.moves.consequences(grant, request));
  // Refuse the move if the folder's rules would stay behind. The files would lose their trash or their encryption, and
  // a file manager shows no warning.
  if ((await options.service.rules.move(grant, { ...request, isDryRun: true })).outcome === "stayed")
    throw new DepositoError(
      "forbidden",
      "this folder's rules would stay behind: move it in the console, or with deposito",
    );
  await moveFolder(call, transfer);
}

async function checkedTransfer(call: DavCall, method: "copy" | "move"): Promise<Transfer> {
  const { options, exchange, grant } = call;
  const source = await resolve(call, pathOf(exchange));
  requireExisting(call, source);
  const destination = await resolve(call, destinationOf(call));
  const isFolder = source.kind === "folder";
  const [from, stem] = [source.name, destination.name.replace(/\/$/, "")];
  const isWithin = (inner: string, outer: string) => outer === "" || `${inner}/`.startsWith(`${outer}/`);
  if (isWithin(from, stem) || isWithin(stem, from.replace(/\/$/, "")))
    throw new DepositoError("forbidden", "the destination must not be the source, lie in it or contain it");
  const to = parseFileName(isFolder ? `${stem}/` : stem);
  exchange.response.locals.files = () => [{ name: from }, { name: to }];
  await checkConditions(call, source, destination);
  if (isFolder) requireThroughout(call, to, ["add"]);
  else requireDeposit(grant, to);
  const isDeep = isFolder && depthOf(call, method === "copy" ? ["0", "infinity"] : ["infinity"]) === "infinity";
  // A proxy or a program may repeat a move whose response it has lost. The destination then counts as missing, because
  // the files there come from the same move.
  const isRepeated = method === "move" && isFolder && options.service.moves.isUnderWay(grant, { from, to });
  const existing = isRepeated ? ({ ...destination, kind: "missing" } as const) : destination;
  const mayReplace = mayReplaceOf(call, existing) && (!isFolder || existing.kind === "folder");
  if (existing.kind !== (isFolder ? "folder" : "file")) await requireParent(call, to);
  if (isFolder && parentOf(to) === "") parseBucketName(stem);
  options.service.davLocks.require(grant, to, existing.kind !== source.kind);
  const transfer = { isFolder, isDeep, from, to, existing, mayReplace };
  if (method === "move") await requireMovable(call, transfer);
  else if (isDeep) requireThroughout(call, from, ["list", "get"]);
  await requireReplaceable(call, transfer);
  return transfer;
}

async function requireMovable(call: DavCall, { isFolder, from }: Transfer): Promise<void> {
  if (!isFolder) return requireAction(call.grant, "delete", from);
  requireThroughout(call, from, ["get"]);
  await requireRemovable(call, from);
}

async function requireReplaceable(call: DavCall, { isFolder, isDeep, from, existing }: Transfer): Promise<void> {
  if (existing.kind === "file" && isFolder) requireAction(call.grant, "delete", existing.name);
  if (existing.kind !== "folder") return;
  await requireRemovable(call, existing.name);
  await requireSuccessors(call, existing.name, isDeep ? from : undefined);
}

function destinationOf({ exchange }: DavCall): string {
  const path = pathOfUrl(String(exchange.request.headers.destination));
  if (path === undefined)
    throw new DepositoError("invalid-header", "Destination must be a URL below /dav/, without a query");
  return path;
}

/**
 * Whether the `Overwrite` header allows replacing the destination. RFC 4918 §10.6 takes a missing header for `T`. Here
 * that holds for a file, but a whole folder is replaced only with an explicit `T`.
 * @throws {DepositoError} `invalid-header`; `precondition-failed` if the destination exists and may not be replaced
 */
function mayReplaceOf({ exchange }: DavCall, { kind }: Resource): boolean {
  const overwrite = String(exchange.request.headers.overwrite ?? (kind === "folder" ? "F" : "T")).toUpperCase();
  if (overwrite !== "T" && overwrite !== "F") throw new DepositoError("invalid-header", "Overwrite must be T or F");
  if (overwrite === "F" && kind !== "missing")
    throw new DepositoError(
      "precondition-failed",
      `a ${kind} has the destination's name: send Overwrite: T to replace it`,
    );
  return overwrite === "T";
}

/** Deletes the file that a folder has replaced, or the marker of the empty folder that a file has replaced. */
async function removeOtherKind(call: DavCall, { isFolder, existing: { kind, name } }: Transfer): Promise<void> {
  const { options, exchange, grant } = call;
  if (kind !== (isFolder ? "file" : "folder")) return;
  try {
    await options.service.remove(name, { ...unconditional, ...connectionStateOf(exchange.response), grant });
  } catch (error) {
    if (!hasCode(error, "file-not-found")) throw error;
  }
  if (kind === "folder") await endSharing(call, name);
}

function sendOutcome({ exchange }: DavCall, { existing }: Transfer): void {
  if (existing.kind === "missing") sendEmpty(exchange, 201, { "Content-Length": 0 });
  else sendEmpty(exchange, 204);
}
