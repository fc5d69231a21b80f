/**
 * Creates, deletes, copies and moves folders for WebDAV. A folder is a prefix of names, and an empty one is kept by its
 * *marker*: an empty file with the folder's own name. *The top folder* is `/dav/` itself, and each folder directly in
 * it is a bucket.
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

/**
 * Creates an empty file, such as a folder's marker.
 * @throws {DepositoError} `precondition-failed` if the name is in use; as any deposit
 */
export async function depositEmpty(call: DavCall, name: FileName): Promise<FileRecord> {
  const file = { name, bytes: new Uint8Array(), metadata: {}, preconditions: ifAbsent };
  const [result] = await call.options.service.depositBatch(contextOf(call), [file]);
  invariant(result !== undefined, () => "a batch of one file has no result");
  if ("refusal" in result) throw result.refusal;
  return result.value.record;
}

/**
 * Creates a folder's marker, or a bucket if the folder lies in the top folder. A new bucket gets a trash as in the
 * console, because no file manager keeps what it deletes on a server.
 */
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
 * Adds a marker to a folder that has just lost its last file. A folder that another protocol has filled has no marker,
 * and would vanish. A refusal is ignored, as when the key may not add files, because the request has already done what
 * it was asked.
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

/**
 * Checks that the folder may be deleted or moved away: the key has the rights, and no WebDAV lock forbids it. A bucket
 * must also have no settings and no unfinished uploads.
 * @throws {DepositoError} `forbidden`, `locked`, `bucket-not-empty`
 */
export async function requireRemovable(call: DavCall, folder: FileName): Promise<void> {
  const { grant, options } = call;
  requireThroughout(call, folder, ["list", "delete"]);
  await options.service.davLocks.requireRemovable(grant, folder);
  if (parentOf(folder) !== "") return;
  const details = { action: "s3:DeleteBucket" } as const;
  if (!grant.may("bucket", folder, details)) throw refusalOf(grant, "bucket", folder, undefined, details);
  // Refuse a bucket that has settings. A file manager asks its user about the files, but does not show that the
  // settings would be lost too.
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

/**
 * Deletes the folder's files, links and publications, and the bucket if the folder is one. Call `requireRemovable`
 * first.
 */
export async function removeFolder(call: DavCall, folder: FileName): Promise<void> {
  await changeEach(call, folder, "deleted", (name) => {
    // Refuse a name with `//`. No WebDAV listing shows such a file, and programs delete a folder that looks empty
    // without asking.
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

/**
 * Ends the links to a deleted folder, and its publication. Both belong to the name, so they would otherwise show the
 * next folder that gets this name.
 */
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
 * Refuses to replace `folder` if it has a file without a *successor*: a file with the same path in `source`. An earlier
 * attempt of the same move may have put that file there, and then it is the only copy. Without a `source`, the folder
 * must be empty.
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
  /** Whether the folder's contents are included. If false, a copy only creates the folder. */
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

/** Has the cluster move the folder, and waits for the end. The move goes on even if the client disconnects. */
export async function moveFolder(call: DavCall, { from, to, mayReplace }: FolderTransfer): Promise<void> {
  const { options, grant } = call;
  const { moves } = options.service;
  const context = contextOf(call);
  // `"all"` consents to every consequence, because the caller has already checked them.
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
    // `file-not-found` is no failure: another request has deleted that file since it was listed.
    const refusals = results.flatMap((each) =>
      "refusal" in each && each.refusal.code !== "file-not-found" ? each.refusal : [],
    );
    throwIfAny(refusals, done);
  }
}

/** Yields the names of the files under `prefix`, at any depth, in pages. */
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

/**
 * Fails the whole request with the first refusal, if there is one. RFC 4918 prescribes a 207 response instead, but
 * programs take that for success: after a partial copy, they would delete the source.
 */
function throwIfAny([first]: readonly DepositoError[], done: string): void {
  if (first !== undefined)
    throw new DepositoError(first.code, `not all files were ${done}: ${first.message}`, { cause: first });
}
