/**
 * Says which actions each change needs, in the same way for both APIs; `Grant.may` says whether the key has them. Reads
 * use `read-record.ts` and listings use `scanScope`. A name for which the key has no action looks like a missing file.
 * If a key is removed while its request is in flight, the log refuses the change.
 */

import { DepositoError, hasCode } from "../../base/errors.ts";
import type { CommandOf, Preconditions } from "../../catalog/commands/command-types.ts";
import { BucketQuotaError, ConditionError } from "../../catalog/commands/refusal-error.ts";
import { rulesOf } from "../../catalog/folders/read-folders.ts";
import { type FileName, isHidden } from "../../catalog/model/names.ts";
import type { Action } from "../../catalog/model/rights.ts";
import type { CatalogView, FileAttributes } from "../../catalog/model/types.ts";
import { readFile } from "../../catalog/tables/read-rows.ts";
import { shownSha256 } from "../../encryption/digests.ts";
import type { ClusterKeys } from "../../encryption/types.ts";
import type { ServiceOptions } from "../options.ts";
import type { Details } from "../policy/access.ts";
import type { S3Action } from "../policy/actions.ts";
import type { DepositResult } from "../types.ts";
import type { DepositLimits, DepositRequest, EditRequest } from "./file-requests.ts";
import type { Grant } from "./grant.ts";
import { checkNewBucket, risksDeniedBucket } from "./implied-actions.ts";
import { requireGuestDeposit } from "./link-deposits.ts";
import { closedFolder, lackOf, missingRight } from "./missing-right.ts";
import { fileNotFound } from "./read-record.ts";
import type { ReadConsistency } from "./run-change.ts";

/** @throws {DepositoError} `forbidden` */
export function requireDeposit(grant: Grant, name: FileName): void {
  if (grant.may("add", name)) return;
  const folders = grant.folders.join(", ");
  throw refusalOf(grant, "add", name, grant.mayAnywhere("add") ? `deposit only in ${folders}` : grant.limit);
}

/**
 * Returns the fields with which the log limits a deposit to the key's rights. A key with `add` but without `put` may
 * create a file but not replace one (`isAddOnly`). Sending a file's lost bytes again does not count as replacing it.
 * @throws {DepositoError} `forbidden`
 */
export function depositLimits(
  grant: Grant,
  { name, preconditions, restoresLostBytes }: Pick<DepositRequest, "name" | "preconditions" | "restoresLostBytes">,
): DepositLimits {
  requireDeposit(grant, name);
  if (restoresLostBytes !== true) requireConditions(grant, name, preconditions);
  if (grant.may("put", name)) return grant.actorFor(name).mayOnlyAdd ? { keepsNoncurrent: true } : {};
  return restoresLostBytes === true ? { keepsNoncurrent: true } : { keepsNoncurrent: true, isAddOnly: true };
}

/**
 * Whether a deposit must create a new version from the request alone. Normally, a deposit of the bytes that a file
 * already has keeps the stored version. That would give two kinds of key more than their rights:
 *
 * - A key that may not read the file would learn that it has guessed the bytes, and would inherit the attributes.
 * - A key that sends tags would retag the stored version, which a lifecycle rule could then delete (`retagging.ts`). So
 *   that key must be allowed to delete versions, and must not be denied `s3:PutObjectTagging`.
 */
export function mustCreateVersion({
  grant,
  name,
  metadata,
  restoresLostBytes,
}: Pick<DepositRequest, "grant" | "name" | "metadata" | "restoresLostBytes">): boolean {
  const { tags = {} } = metadata.attributes ?? {};
  const mayRetag = () =>
    grant.may("delete", name, { isVersion: true }) &&
    grant.access.denial("s3:PutObjectTagging", name, { attributes: { tags } }) === undefined;
  const mayKeepVersion = () => grant.may("get", name) && (Object.keys(tags).length === 0 || mayRetag());
  return restoresLostBytes !== true && !grant.access.peek(mayKeepVersion);
}

/**
 * Checks the key's rights, runs `deposit` within them, and hides from the result what the key may not know. The key can
 * lose an optional right such as `get` while the body arrives, so `PendingDeposit.command` asks `mustCreateVersion`
 * again.
 * @throws {DepositoError} `forbidden`, and the errors of `deposit`
 */
export async function depositAsAllowed(
  options: Pick<ServiceOptions, "replication">,
  request: DepositRequest,
  deposit: (allowed: DepositRequest) => Promise<DepositResult>,
): Promise<DepositResult> {
  const { grant, name, metadata, version } = request;
  requireGuestDeposit(request);
  const limited = { ...request, ...depositLimits(grant, request) };
  requireAttributes(grant, "add", name, metadata.attributes, version?.aclOf !== undefined);
  if (risksDeniedBucket(options, grant, name)) await checkNewBucket(options, grant, name);
  const redact = (error: unknown): never => {
    throw redactDepositError(grant, name, error);
  };
  const { attributes } = metadata;
  const allowed: DepositRequest = mustCreateVersion(request)
    ? {
        ...limited,
        metadata: { ...metadata, attributes: { ...attributes, tags: attributes?.tags ?? {} } },
        version: { ...version, isNew: true },
      }
    : limited;
  const result = await deposit(allowed).catch(redact);
  // Any other outcome than "replaced" would tell the key that the file already had these bytes.
  const hidesOutcome = result.outcome !== "created" && (allowed !== limited || mustCreateVersion(request));
  return hidesOutcome ? { outcome: "replaced", record: result.record } : result;
}

/**
 * Checks the attributes that a write would store. They must meet the conditions under which policies allow `right`. In
 * addition, a retention or a legal hold needs the right to lock, and a public ACL needs `configure`, unless the write
 * only inherits that ACL from an existing version.
 * @throws {DepositoError} `forbidden`
 */
export function requireAttributes(
  grant: Grant,
  right: Action,
  name: FileName,
  attributes: FileAttributes = {},
  inheritsAcl = false,
): void {
  const { retention, isHeld, isPublic } = attributes;
  const requireLock = (action: S3Action) => {
    const details = { action, attributes };
    if (!grant.may("lock", name, details) && !grant.may("lock-uploads", name, details))
      throw refusalOf(grant, "lock", name, undefined, details);
  };
  requireStorable(grant, name, attributes, right);
  if (retention !== undefined) requireLock("s3:PutObjectRetention");
  if (isHeld !== undefined) requireLock("s3:PutObjectLegalHold");
  if (isPublic === true && !inheritsAcl && !isHidden(name) && !grant.may("configure", name, { attributes }))
    throw missingRight(grant, "configure", name);
}

/**
 * Checks the attributes that a write, a move or a revert would store against the conditions of policies. For example, a
 * policy may allow uploads only with the tag `team=web`.
 * @throws as `requireDeposit`
 */
export function requireStorable(
  grant: Grant,
  name: FileName,
  attributes: FileAttributes = {},
  right: Action = "add",
): void {
  if (!grant.may(right, name, { attributes })) throw refusalOf(grant, right, name, undefined, { attributes });
}

/** Whether the key may override a retention in `governance` mode. */
export function mayBypassGovernance(grant: Grant, name: FileName): boolean {
  return grant.may("lock", name, { action: "s3:BypassGovernanceRetention" });
}

/** Whether the key may learn a file's entity tags, size and time. Listings show them too. */
function maySee(grant: Grant, name: FileName): boolean {
  return grant.access.relyOn(() => grant.may("get", name) || grant.may("list", name));
}

/**
 * Checks that the key may send a precondition about the file's entity tag, size or time. The answer to `If-Match:
 * "<digest>"` would otherwise let an upload-only key test a guess of the file's content.
 * @throws {DepositoError} `forbidden`
 */
export function requireMaySee(grant: Grant, name: FileName): void {
  if (!maySee(grant, name)) throw missingRight(grant, "get", name);
}

/** @throws as `requireMaySee` */
export function requireConditions(grant: Grant, name: FileName, { ifMatch, ifNoneMatch }: Preconditions): void {
  if (ifMatch?.type === "tags" || ifNoneMatch?.type === "tags") requireMaySee(grant, name);
}

/** The log's refusal of `If-None-Match: *` quotes the file's entity tag. This hides it from a key that may not see it. */
export function redactEntityTag(grant: Grant, name: FileName, error: unknown): unknown {
  if (!(error instanceof ConditionError) || error.condition !== "If-None-Match" || maySee(grant, name)) return error;
  return new ConditionError("If-None-Match", "If-None-Match does not hold: a file with this name exists");
}

/** Hides what the refusal of a deposit would reveal beyond the key's rights. */
export function redactDepositError(grant: Grant, name: FileName, error: unknown): unknown {
  return redactEntityTag(grant, name, redactQuotaError(grant, error));
}

/**
 * The client's quota error states the total size of all files. This hides the total from a key that may not list them
 * all.
 */
export function redactQuotaError({ client, coversAll }: Grant, error: unknown): unknown {
  if (error instanceof BucketQuotaError) return error;
  if (coversAll || client.quotaBytes === undefined || !hasCode(error, "not-enough-space")) return error;
  return new DepositoError("not-enough-space", "not enough space on the nodes or in the client's quota", {
    cause: error,
  });
}

/**
 * Requires an action on one file. A key without any right to the name is told that the file does not exist.
 * @throws {DepositoError} `file-not-found`, `forbidden`
 */
export function requireAction(grant: Grant, action: Action, name: FileName, details?: Details): void {
  if (grant.may(action, name, details)) return;
  throw grant.covers(name)
    ? refusalOf(grant, action, name, undefined, details)
    : fileNotFound(lackOf(grant, action, name, details));
}

/** Refuses a request about many files at once if it can succeed for none. @throws {DepositoError} `forbidden` */
export function requireAnywhere(grant: Grant, action: Action): void {
  if (!grant.mayAnywhere(action)) throw refusalOf(grant, action, "any file");
}

/**
 * Requires the actions in every folder under `prefix` in which the key has any right. For example, a key that may
 * delete in `a/x/` but only read in `a/y/` is refused `delete` on `a/`, because the request would silently skip `a/y/`.
 * @throws {DepositoError} `forbidden`
 */
export function requireThroughout(grant: Grant, needed: readonly Action[], prefix: string): void {
  const details = { isPrefix: true };
  for (const action of needed) {
    const denied = grant.narrowPrefix(prefix, "any").find((each) => !grant.may(action, each, details));
    if (denied !== undefined) throw refusalOf(grant, action, denied, undefined, details);
    requireAnywhere(grant, action);
  }
}

/**
 * restic names each file by the SHA-256 of its bytes, and cannot finish a backup without deleting its lock. So an add-only
 * key may delete such a lock file, as in the append-only mode of restic's rest-server.
 */
const resticLock = /(?:^|\/)locks\/([0-9a-f]{64})$/;

/** Checks a removal by name only; `removalLimits` checks the rest. @throws as `requireAction` */
export function requireRemoval(grant: Grant, name: FileName): void {
  if (!resticLock.test(name) || !grant.may("remove-restic-locks", name)) requireAction(grant, "delete", name);
}

/**
 * Returns the fields that limit a `remove` command to what the key may delete. Call it after `requireRemoval`: a key
 * without `delete` then gets here only for a restic lock, whose name must be the digest of its bytes. The log deletes
 * only the blob that was checked here, and no noncurrent version.
 * @throws as `requireAction`
 */
export async function removalLimits(
  catalog: CatalogView,
  keys: ClusterKeys,
  grant: Grant,
  name: FileName,
  consistency: ReadConsistency,
): Promise<Pick<CommandOf<"remove">, "blobId" | "keepsNoncurrent">> {
  if (grant.may("delete", name)) return {};
  await consistency.confirm();
  const file = readFile(catalog, grant.clientId, name);
  if (file === undefined) throw fileNotFound();
  if (shownSha256(keys, file.blob) !== resticLock.exec(name)?.[1]) throw forbidden("only add new files");
  return { blobId: file.blob.blobId, keepsNoncurrent: true };
}

/**
 * Restricts an edit to the key's rights:
 *
 * - An edit without changes only returns the record, and needs `get`.
 * - An edit in place needs `put`, and also `get` unless the response hides the record.
 * - A move needs `delete` and `get` at the old name, and `add` at the new name. Without `put` at the new name, the move
 *   does not overwrite a file.
 * @throws as `requireAction`
 */
export function restrictEdit(catalog: CatalogView, request: EditRequest): EditRequest {
  const { grant, name, newName, metadata, isNewVersion } = request;
  const isMove = newName !== undefined && newName !== name;
  const hasChanges = [newName, isNewVersion, request.resetsCount, ...Object.values(metadata)].some(
    (value) => value !== undefined,
  );
  if (hasChanges) requireAction(grant, isMove ? "delete" : "put", name);
  if (isMove || !hasChanges || request.hidesRecord !== true) requireAction(grant, "get", name);
  requireConditions(grant, name, request.preconditions);
  requireContentTypeChange(catalog, request);
  if (!isMove) {
    if (hasChanges) requireAttributes(grant, "put", name, metadata.attributes);
    return request;
  }
  if (!grant.may("add", newName))
    throw refusalOf(grant, "add", newName, `move files only in ${grant.folders.join(", ")}`);
  requireAttributes(grant, "add", newName, metadata.attributes);
  requireStorable(grant, newName, { ...readFile(catalog, grant.clientId, name)?.attributes, ...metadata.attributes });
  return grant.may("put", newName) ? request : { ...request, noOverwrite: true, overwritesUpTo: undefined };
}

/** An edit overwrites the content type of an S3 version for good, so it needs the right to delete that version. */
function requireContentTypeChange(catalog: CatalogView, { grant, name, metadata: { contentType } }: EditRequest): void {
  if (contentType === undefined || grant.may("delete", name, { isVersion: true })) return;
  const file = readFile(catalog, grant.clientId, name);
  if (file !== undefined && file.contentType !== contentType && rulesOf(catalog, file).s3Versions === "enabled")
    throw forbidden(
      `not change the content type of ${name} in place, which keeps no earlier version: upload the file again`,
    );
}

/**
 * Requires the right to change the rules or the publication of `folder`, or of at least one folder if `folder` is
 * undefined. `attempt` names the change in the message.
 * @throws {DepositoError} `forbidden`
 */
export function requireConfigure(grant: Grant, folder: string | undefined, attempt: string, action?: S3Action): void {
  if (folder !== undefined) requireOpen(grant, "configure", folder);
  if (
    folder === undefined ? grant.mayAnywhere("configure") : grant.may("configure", folder, { action, isPrefix: true })
  )
    return;
  throw refusalOf(grant, "configure", folder ?? "any folder", `not ${attempt}: ask an administrator`);
}

/** Refuses an action on a bucket that is aimed at a closed folder in it. @throws {DepositoError} `forbidden` */
export function requireOpen(grant: Grant, action: Action, folder: string): void {
  if (grant.isClosed(folder)) throw closedFolder(grant, action, folder);
}

/**
 * Builds the error for a refused action. The message names the `Deny` that applies, or else the right to ask the owner
 * for. A key with a fixed preset cannot be given more rights, so its message states its limit instead, such as "this
 * key may only read". `limit` replaces the words after "may".
 */
export function refusalOf(
  grant: Grant,
  action: Action,
  name: string,
  limit?: string,
  details?: Details,
): DepositoError {
  const isDenied = grant.access.decide(action, name, details).statement?.effect === "Deny";
  return isDenied || grant.limit === undefined ? lackOf(grant, action, name, details) : forbidden(limit ?? grant.limit);
}

/** Refuses a restricted key. `action` names the attempted action in the message. @throws {DepositoError} `forbidden` */
export function requireFullAccess(grant: Grant, action: string): void {
  if (!grant.hasFullAccess) throw forbidden(`not ${action}: ask an administrator`);
}

/**
 * Refuses a person's session if a later sign-in may have given that person more rights. A new access key acts
 * with the rights of the latest sign-in, so an older session could otherwise gain those rights through it.
 * @throws {DepositoError} `forbidden`
 */
export function requireLatestPolicies(grant: Grant): void {
  if (!grant.access.isOutdated()) return;
  throw new DepositoError(
    "forbidden",
    "a later sign-in has given you other rights than this session has: sign in again, and then retry",
  );
}

export function forbidden(action: string): DepositoError {
  return new DepositoError("forbidden", `this key may ${action}`);
}
