/** `COPY` and `MOVE`. Every check comes before the first change, because replacing a folder deletes it first. */

import { DepositoError } from "../../../base/errors.ts";
import { type FileName, parseFileName } from "../../../catalog/model/names.ts";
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
  ifAbsent,
  moveFolder,
  removeFolder,
  requireRemovable,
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

interface Transfer {
  readonly isFolder: boolean;
  readonly from: FileName;
  readonly to: FileName;
  /** What has the destination's name now. */
  readonly existing: Resource;
  readonly mayReplace: boolean;
}

export async function copy(call: DavCall): Promise<void> {
  const { options, exchange, grant } = call;
  const { service } = options;
  const transfer = await checkedTransfer(call);
  const { from, to: name } = transfer;
  if (transfer.isFolder) {
    const isDeep = depthOf(call, ["0", "infinity"]) === "infinity";
    if (isDeep) requireThroughout(call, from, ["list", "get"]);
    await clearDestination(call, transfer);
    await copyFolder(call, from, name, isDeep);
  } else {
    const context = { ...connectionStateOf(exchange.response), grant, name };
    const fields = await describeCopy(service, exchange, context, {
      from,
      fromIfMatch: exchange.request.headers["if-match"],
    });
    await clearDestination(call, transfer);
    await service.deposit({ ...context, ...fields, preconditions: transfer.mayReplace ? unconditional : ifAbsent });
  }
  sendOutcome(call, transfer);
}

export async function move(call: DavCall): Promise<void> {
  const transfer = await checkedTransfer(call);
  await (transfer.isFolder ? moveWholeFolder(call, transfer) : moveFile(call, transfer));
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
  // Nobody learns the consequences of a move that would be refused, and no folder is deleted for one.
  if (transfer.existing.kind === "folder" || !covers(consent, consequences)) await service.planEdit(request);
  requireConsent(consent, consequences);
  await clearDestination(call, transfer);
  await service.edit(request);
}

async function moveWholeFolder(call: DavCall, transfer: Transfer): Promise<void> {
  const { options, exchange, grant } = call;
  const { from, to } = transfer;
  depthOf(call, ["infinity"]);
  requireThroughout(call, from, ["get"]);
  await requireRemovable(call, from);
  const request = { from, to, mayReplace: false, isAborted: () => exchange.response.destroyed };
  requireConsent(consentOf(exchange.request), await options.service.moves.consequences(grant, request));
  await clearDestination(call, transfer);
  await moveFolder(call, from, to);
}

async function checkedTransfer(call: DavCall): Promise<Transfer> {
  const { options, exchange, grant } = call;
  const source = await resolve(call, pathOf(exchange));
  requireExisting(call, source);
  const existing = await resolve(call, destinationOf(call));
  const isFolder = source.kind === "folder";
  const [from, stem] = [source.name, existing.name.replace(/\/$/, "")];
  const isWithin = (inner: string, outer: string) => outer === "" || `${inner}/`.startsWith(`${outer}/`);
  if (isWithin(from, stem) || isWithin(stem, from.replace(/\/$/, "")))
    throw new DepositoError("forbidden", "the destination must not be the source, lie in it or contain it");
  const to = parseFileName(isFolder ? `${stem}/` : stem);
  exchange.response.locals.files = () => [{ name: from }, { name: to }];
  await checkConditions(call, source, existing);
  if (isFolder) requireThroughout(call, to, ["add"]);
  else requireDeposit(grant, to);
  const mayReplace = mayReplaceOf(call, existing);
  if (existing.kind !== (isFolder ? "folder" : "file")) await requireParent(call, to);
  if (isFolder && parentOf(to) === "") parseBucketName(stem);
  options.service.davLocks.require(grant, to, existing.kind !== source.kind);
  if (existing.kind === "folder") await requireRemovable(call, existing.name);
  if (existing.kind === "file" && isFolder) requireAction(grant, "delete", existing.name);
  return { isFolder, from, to, existing, mayReplace };
}

function destinationOf({ exchange }: DavCall): string {
  const path = pathOfUrl(String(exchange.request.headers.destination));
  if (path === undefined) throw new DepositoError("invalid-header", "Destination must be a URL below /dav/");
  return path;
}

/** RFC 4918 §10.6 takes a missing `Overwrite` for `T`. That holds for a file, but a whole folder goes only on request. */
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

/** A file replaces a file in one step, and continues its history. Anything else has to go first. */
async function clearDestination(call: DavCall, { isFolder, existing: { kind, name } }: Transfer): Promise<void> {
  const { options, exchange, grant } = call;
  if (kind === "folder") await removeFolder(call, name);
  if (kind === "file" && isFolder)
    await options.service.remove(name, { ...unconditional, ...connectionStateOf(exchange.response), grant });
}

function sendOutcome({ exchange }: DavCall, { existing }: Transfer): void {
  if (existing.kind === "missing") sendEmpty(exchange, 201, { "Content-Length": 0 });
  else sendEmpty(exchange, 204);
}
