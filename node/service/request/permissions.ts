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
import { lackOf, missingRight } from "./missing-right.ts";
import { fileNotFound } from "./read-record.ts";
import type { ReadConsistency } from "./run-change.ts";

/** @throws {DepositoError} `forbidden` */
export function requireDeposit(grant: Grant, name: FileName): void {
  if (grant.may("add", name)) return;
  const folders = grant.folders.join(", ");
  throw refusalOf(grant, "add", name, grant.mayAnywhere("add") ? `deposit only in ${folders}` : grant.limit);
}

/** The fields that limit a deposit to the key's rights. @throws {DepositoError} `forbidden` */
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
 * A key that may not read the name must not learn whether the file had the same bytes, or inherit its attributes, so its
 * deposit always makes a new version from the request alone. So does one with tags from a key that may not retag or
 * delete versions: the same bytes would give the stored version these tags (`retagging.ts`).
 */
export function mustStartAnew({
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
 * Runs a deposit whose body is at hand. Rights that it can do without may be lost while the body arrives, so
 * `PendingDeposit.command` asks for those again.
 * @throws {DepositoError} `forbidden`, and the errors of `deposit`
 */
export async function depositAsAllowed(
  options: Pick<ServiceOptions, "replication">,
  request: DepositRequest,
  deposit: (allowed: DepositRequest) => Promise<DepositResult>,
): Promise<DepositResult> {
  const { grant, name, metadata, version } = request;
  requireDeposit(grant, name);
  requireAttributes(grant, "add", name, metadata.attributes, version?.aclOf !== undefined);
  const limited = { ...request, ...depositLimits(grant, request) };
  if (risksDeniedBucket(options, grant, name)) await checkNewBucket(options, grant, name);
  const redact = (error: unknown): never => {
    throw redactDepositError(grant, name, error);
  };
  const { attributes } = metadata;
  const allowed: DepositRequest = mustStartAnew(request)
    ? {
        ...limited,
        metadata: { ...metadata, attributes: { ...attributes, tags: attributes?.tags ?? {} } },
        version: { ...version, isNew: true },
      }
    : limited;
  const result = await deposit(allowed).catch(redact);
  const isAnew = result.outcome !== "created" && (allowed !== limited || mustStartAnew(request));
  return isAnew ? { outcome: "replaced", record: result.record } : result;
}

/**
 * Checks the attributes of a write that has `right`: against the conditions of policies, and for those that need a
 * right of their own. An inherited ACL needs none.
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
    throw missingRight("configure", name);
}

/** Checks what a write, a move or a restore would store against the conditions of policies. @throws as `requireDeposit` */
export function requireStorable(
  grant: Grant,
  name: FileName,
  attributes: FileAttributes = {},
  right: Action = "add",
): void {
  if (!grant.may(right, name, { attributes })) throw refusalOf(grant, right, name, undefined, { attributes });
}

/** Whether a request to pass over a retention in `governance` mode counts. */
export function mayBypassGovernance(grant: Grant, name: FileName): boolean {
  return grant.may("lock", name, { action: "s3:BypassGovernanceRetention" });
}

/** Whether the key may learn a file's entity tags, size and time. Listings show them too. */
function maySee(grant: Grant, name: FileName): boolean {
  return grant.access.relyOn(() => grant.may("get", name) || grant.may("list", name));
}

/** For a condition, which would confirm a guess about the file. @throws {DepositoError} `forbidden` */
export function requireSight(grant: Grant, name: FileName): void {
  if (!maySee(grant, name)) throw missingRight("get", name);
}

/** @throws as `requireSight` */
export function requireConditions(grant: Grant, name: FileName, { ifMatch, ifNoneMatch }: Preconditions): void {
  if (ifMatch?.type === "tags" || ifNoneMatch?.type === "tags") requireSight(grant, name);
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

/** An error of the client's quota reveals the total size of its files. This hides it from a key that is limited to a folder. */
export function redactQuotaError({ client, coversAll }: Grant, error: unknown): unknown {
  if (error instanceof BucketQuotaError) return error;
  if (coversAll || client.quotaBytes === undefined || !hasCode(error, "not-enough-space")) return error;
  return new DepositoError("not-enough-space", "not enough space on the nodes or in the client's quota");
}

/** For an action on a file that may exist. @throws {DepositoError} `file-not-found`, `forbidden` */
export function requireAction(grant: Grant, action: Action, name: FileName, details?: Details): void {
  if (grant.may(action, name, details)) return;
  throw grant.covers(name) ? refusalOf(grant, action, name, undefined, details) : fileNotFound();
}

/** Refuses a request about many files at once if it can succeed for none. @throws {DepositoError} `forbidden` */
export function requireAnywhere(grant: Grant, action: Action): void {
  if (!grant.mayAnywhere(action)) throw refusalOf(grant, action, "any file");
}

/**
 * For a request that acts on all that the key covers under a prefix. It is refused unless the key has the actions on
 * all of that, because it would otherwise leave out files without saying so.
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
 * The fields that limit a `remove` command to what the key may delete. For an add-only key the log deletes only the
 * version whose bytes were checked here, and no noncurrent version with it.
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
 * Restricts an edit to the key's rights. An empty edit counts as a read. A move takes the file from one name and adds
 * it under another, where it replaces a file only if the key may.
 * @throws as `requireAction`
 */
export function restrictEdit(catalog: CatalogView, request: EditRequest): EditRequest {
  const { grant, name, newName, metadata, isNewVersion } = request;
  const isMove = newName !== undefined && newName !== name;
  const hasChanges = [newName, isNewVersion, ...Object.values(metadata)].some((value) => value !== undefined);
  if (hasChanges) requireAction(grant, isMove ? "delete" : "put", name);
  if (isMove || !hasChanges || request.hidesRecord !== true) requireAction(grant, "get", name);
  requireConditions(grant, name, request.preconditions);
  requireRetyping(catalog, request);
  if (!isMove) {
    if (hasChanges) requireAttributes(grant, "put", name, metadata.attributes);
    return request;
  }
  if (!grant.may("add", newName))
    throw refusalOf(grant, "add", newName, `move files only in ${grant.folders.join(", ")}`);
  requireAttributes(grant, "add", newName, metadata.attributes);
  requireStorable(grant, newName, { ...readFile(catalog, grant.clientId, name)?.attributes, ...metadata.attributes });
  return grant.may("put", newName) ? request : { ...request, noOverwrite: true };
}

/** An edit overwrites the content type of an S3 version for good, so it needs the right to delete that version. */
function requireRetyping(catalog: CatalogView, { grant, name, metadata: { contentType } }: EditRequest): void {
  if (contentType === undefined || grant.may("delete", name, { isVersion: true })) return;
  const file = readFile(catalog, grant.clientId, name);
  if (file !== undefined && file.contentType !== contentType && rulesOf(catalog, file).s3Versions === "enabled")
    throw forbidden(
      `not change the content type of ${name} in place, which keeps no earlier version: upload the file again`,
    );
}

/**
 * For a change to the rules or the publication of a folder. Without a folder, the key must be able to change some.
 * `attempt` names the change in the message.
 * @throws {DepositoError} `forbidden`
 */
export function requireConfigure(grant: Grant, folder: string | undefined, attempt: string, action?: S3Action): void {
  if (
    folder === undefined ? grant.mayAnywhere("configure") : grant.may("configure", folder, { action, isPrefix: true })
  )
    return;
  throw refusalOf(grant, "configure", folder ?? "any folder", `not ${attempt}: use the client's own secret`);
}

/** Names the `Deny`, or the missing right. A key that cannot be given one is told what it may do: `limit`. */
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
  if (!grant.hasFullAccess) throw forbidden(`not ${action}: use the client's own secret`);
}

/**
 * For what will act with the rights of a person's newest token, which the caller's session may lack: a new key, or the
 * deposit that ends a resumable upload.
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
