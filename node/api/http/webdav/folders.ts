/**
 * Creates, deletes, copies and moves folders for WebDAV. A folder is a prefix of names, and an empty one is kept by its
 * *marker*: an empty file with the folder's own name. A top folder is a bucket.
 */

import { defaultTrashDays, isBucketName } from "../../../../client/base/bucket-names.ts";
import { asExpectedError, DepositoError } from "../../../base/errors.ts";
import { invariant } from "../../../base/invariant.ts";
import { type FileName, parseFileName } from "../../../catalog/model/names.ts";
import type { FileRecord } from "../../../catalog/model/types.ts";
import { parentOf } from "../../../catalog/webdav/dav-locks.ts";
import type { BatchContext, FileChange } from "../../../service/batch/types.ts";
import { dayMs } from "../../../service/folders/lifecycle/folder-rules.ts";
import { refusalOf } from "../../../service/request/permissions.ts";
import { continueAsLong } from "../../admission/request-queue.ts";
import { connectionStateOf } from "../../request-context.ts";
import { parseBucketName, refuseUnfinishedUploads } from "../routes/files/buckets.ts";
import { describeCopy } from "../routes/files/copy.ts";
import type { DavCall } from "./resources.ts";

export const unconditional = { ifMatch: undefined, ifNoneMatch: undefined } as const;
export const ifAbsent = { ifMatch: undefined, ifNoneMatch: { type: "any" } } as const;
const filesPerBatch = 1000;

function contextOf({ exchange, grant }: DavCall): BatchContext {
  return { ...connectionStateOf(exchange.response), grant };
}

/** @throws {DepositoError} `precondition-failed` if the name is in use; as any deposit */
export async function depositEmpty(call: DavCall, name: FileName): Promise<FileRecord> {
  const file = { name, bytes: new Uint8Array(), metadata: {}, preconditions: ifAbsent };
  const [result] = await call.options.service.depositBatch(contextOf(call), [file]);
  invariant(result !== undefined, () => "a batch of one file has no result");
  if ("refusal" in result) throw result.refusal;
  return result.value.record;
}

/** A new bucket gets a trash as in the console, because no file manager keeps what it deletes on a server. */
export async function makeFolder(call: DavCall, folder: FileName): Promise<void> {
  const { grant, options } = call;
  if (parentOf(folder) !== "") return void (await depositEmpty(call, folder));
  const { buckets, rules } = options.service;
  parseBucketName(folder.slice(0, -1));
  grant.access.declare(["s3:CreateBucket", "s3:PutLifecycleConfiguration"]);
  await buckets.create(grant, folder, {});
  if (rules.of({ clientId: grant.clientId, name: folder }).trashMs === undefined && grant.mayAlso("configure", folder))
    await rules.lengthenTrash(grant, folder, defaultTrashDays * dayMs, {});
}

/**
 * A folder that another protocol has filled has no marker, and would vanish with its last file. The request has already
 * done what it was asked, so it succeeds even if the key may not add a marker.
 */
export async function keepFolder(call: DavCall, folder: string): Promise<void> {
  if (await call.options.service.hasFolder(call.grant, folder)) return;
  await depositEmpty(call, folder as FileName).catch(asExpectedError);
}

/** Refuses before anything is changed, if the key lacks a right anywhere in the folder. @throws {DepositoError} `forbidden` */
export function requireThroughout(
  { grant }: DavCall,
  folder: string,
  rights: readonly ("list" | "get" | "add" | "delete")[],
): void {
  if (folder === "")
    throw new DepositoError("forbidden", "the top folder cannot be deleted, moved, copied or replaced");
  const details = { isPrefix: true };
  for (const right of rights)
    if (!grant.may(right, folder, details)) throw refusalOf(grant, right, folder, undefined, details);
}

/** @throws {DepositoError} `forbidden`, `locked`, `bucket-not-empty` */
export async function requireRemovable(call: DavCall, folder: FileName): Promise<void> {
  const { grant, options } = call;
  requireThroughout(call, folder, ["list", "delete"]);
  await options.service.davLocks.requireRemovable(grant, folder);
  if (parentOf(folder) !== "") return;
  const details = { action: "s3:DeleteBucket" } as const;
  if (!grant.may("bucket", folder, details)) throw refusalOf(grant, "bucket", folder, undefined, details);
  // A file manager asks its user about the files, and shows nothing of what else would go.
  const { settings = {}, policy, publication, rules } = options.service.buckets.row(grant, folder) ?? {};
  if (
    Object.keys(settings).length > 0 ||
    (policy ?? publication ?? rules?.s3Versions ?? rules?.lifecycle) !== undefined
  )
    throw new DepositoError(
      "forbidden",
      "this bucket has settings: delete or rename it in the console, or with deposito",
    );
  options.service.buckets.requireDeletionRights(grant, folder);
  await refuseUnfinishedUploads(options.service, grant.ofClient(), folder);
}

/** Call `requireRemovable` first. */
export async function removeFolder(call: DavCall, folder: FileName): Promise<void> {
  await changeEach(call, folder, "deleted", (name) => {
    // No listing shows such a file, and programs delete a folder that looks empty without asking.
    if (name.includes("//"))
      throw new DepositoError(
        "forbidden",
        `WebDAV cannot show ${name}, which has two slashes in a row: delete the folder with deposito, or through S3`,
      );
    return { type: "remove", name, preconditions: unconditional };
  });
  await endSharing(call, folder);
  await removeBucket(call, folder);
}

/** Links and publications belong to the name, so they would show the next folder that gets it. */
export async function endSharing({ grant, options: { service } }: DavCall, deletedFolder: FileName): Promise<void> {
  await service.folderLinks.endWithFolder(grant, deletedFolder);
  await service.publications.endWithFolder(grant, deletedFolder);
}

async function removeBucket({ grant, options: { service } }: DavCall, folder: FileName): Promise<void> {
  if (parentOf(folder) !== "") return;
  grant.access.declare(["s3:DeleteBucket"]);
  if (!(await service.buckets.remove(grant, folder)))
    throw new DepositoError("bucket-not-empty", "somebody has stored a file in the bucket meanwhile");
}

/**
 * Refuses to replace a folder that has a file which `source` lacks. An earlier attempt of the same move may have put it
 * there, and then it is the only copy.
 * @throws {DepositoError} `precondition-failed`
 */
export async function requireSuccessors(call: DavCall, folder: FileName, source: FileName | undefined): Promise<void> {
  const { service } = call.options;
  for await (const names of namesIn(call, folder))
    for (const name of names.filter((each) => each !== folder)) {
      await call.grant.pacer?.next();
      const successor = source && ((source + name.slice(folder.length)) as FileName);
      if (successor && service.findFile(call.grant, successor)) continue;
      if (successor?.endsWith("/") && (await service.hasFolder(call.grant, successor))) continue;
      throw new DepositoError(
        "precondition-failed",
        `replacing the folder would delete ${name}: choose another name, or put the files into it one by one`,
      );
    }
}

export interface FolderTransfer {
  readonly from: FileName;
  readonly to: FileName;
  /** Otherwise a copy only creates the folder. */
  readonly isDeep: boolean;
  readonly mayReplace: boolean;
}

export async function copyFolder(call: DavCall, { from, to, isDeep, mayReplace }: FolderTransfer): Promise<void> {
  const { options, exchange, grant } = call;
  const preconditions = mayReplace ? unconditional : ifAbsent;
  const copy = (source: FileName): FileChange => {
    const name = parseFileName(to + source.slice(from.length));
    const describe = () => describeCopy(options.service, exchange, { grant, name }, { from: source });
    return { type: "copy", name, from: source, preconditions, describe };
  };
  if (parentOf(to) === "") await makeFolder(call, to);
  if (isDeep) await changeEach(call, from, "copied", copy);
  if (!(await options.service.hasFolder(grant, to))) await makeFolder(call, to);
}

/** Has the cluster move the folder, and waits for the end. The move goes on if this request does not. */
export async function moveFolder(call: DavCall, { from, to, mayReplace }: FolderTransfer): Promise<void> {
  const { options, grant } = call;
  const { moves } = options.service;
  const context = contextOf(call);
  // The caller has checked the consequences.
  await moves.start(grant, { from, to, mayReplace, isAborted: () => call.exchange.response.destroyed }, "all");
  const refusals: DepositoError[] = [];
  for (let isDone = false; !isDone;) {
    const { files, end } = await moves.step(context, { from, to });
    for (const file of files) if ("refusal" in file) refusals.push(refusals[0] ?? file.refusal);
    if (end?.hasFilesLeft && refusals.length === 0)
      throw new DepositoError("precondition-failed", "some files arrived during the move, and keep the old name");
    isDone = end !== undefined;
    if (!isDone) await continueAsLong(call.exchange.response);
  }
  throwIfAny(refusals, "moved");
  const isNewBucket = parentOf(to) === "" && isBucketName(to.slice(0, -1));
  if (isNewBucket || !(await options.service.hasFolder(grant, to))) await makeFolder(call, to);
  await removeBucket(call, from);
}

async function changeEach(
  call: DavCall,
  prefix: FileName,
  done: string,
  changeOf: (name: FileName) => FileChange,
): Promise<void> {
  const { service } = call.options;
  const context = contextOf(call);
  for await (const names of namesIn(call, prefix)) {
    const results = await service.changeBatch(context, names.map(changeOf));
    // Another request has deleted such a file meanwhile.
    const refusals = results.flatMap((each) =>
      "refusal" in each && each.refusal.code !== "file-not-found" ? each.refusal : [],
    );
    throwIfAny(refusals, done);
  }
}

/** The files at any depth, in pages. */
async function* namesIn(call: DavCall, prefix: FileName): AsyncGenerator<readonly FileName[], void> {
  const request = { ...contextOf(call), prefix, delimiter: undefined, limit: filesPerBatch };
  let after: string | undefined;
  do {
    const page = await call.options.service.list({ ...request, after });
    yield page.records.map(({ name }) => name);
    after = page.next;
    if (after !== undefined) await continueAsLong(call.exchange.response);
  } while (after !== undefined);
}

/** Not the 207 of RFC 4918, which programs take for success. After a copy, they would delete the source. */
function throwIfAny([first]: readonly DepositoError[], done: string): void {
  if (first !== undefined)
    throw new DepositoError(first.code, `not all files were ${done}: ${first.message}`, { cause: first });
}
