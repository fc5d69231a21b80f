/**
 * Checks whether a grant allows a deposit, edit or removal, in the same way for both APIs. Reads use `Grant.covers`
 * (`read-record.ts`) and listings use `scanScope`; a name outside the key's folder looks like a missing file.
 * If a key is removed while its request is in flight, the log refuses the change.
 */
import { DepositoError, hasCode } from "../../base/errors.ts";
import type { Command } from "../../catalog/commands/command-types.ts";
import { type FileName, isHidden } from "../../catalog/model/names.ts";
import type { CatalogView } from "../../catalog/model/types.ts";
import { readFile } from "../../catalog/tables/read-rows.ts";
import type { DepositRequest, EditRequest } from "./file-requests.ts";
import type { Grant } from "./grant.ts";
import { fileNotFound } from "./read-record.ts";
import type { ReadConsistency } from "./run-change.ts";

type Deposit = Pick<DepositRequest, "grant" | "name" | "preconditions" | "restoresLostBytes" | "keepsNoncurrent">;

export const addOnlyMessage = "a file with this name exists, and this key only adds new files";

/** @throws {DepositoError} `forbidden` */
export function requireDeposit(grant: Grant, name: FileName): void {
  if (!grant.may("add")) throw forbidden("only read");
  if (!grant.covers(name)) throw forbidden(`deposit only in ${grant.folders.join(", ")}`);
}

/**
 * Restricts a deposit to the key's rights. For an add-only key, it makes the log refuse the deposit if the file exists
 * or if noncurrent versions would have to be evicted.
 * @throws {DepositoError} `forbidden`
 */
function restrictDeposit<Request extends Deposit>(request: Request): Request {
  const { grant, name, preconditions, restoresLostBytes = false } = request;
  requireDeposit(grant, name);
  if (grant.may("write")) return request;
  const restricted = { ...request, keepsNoncurrent: true } as const;
  if (isHidden(name) || restoresLostBytes) return restricted;
  return { ...restricted, preconditions: { ...preconditions, ifNoneMatch: { type: "any" } } };
}

/** Runs a deposit with the restrictions of its key, and rewords the errors that those restrictions cause. */
export async function withDepositPermissions<Request extends Deposit, Value>(
  request: Request,
  deposit: (allowed: Request) => Promise<Value>,
): Promise<Value> {
  const allowed = restrictDeposit(request);
  try {
    return await deposit(allowed);
  } catch (error) {
    const hasClientCondition =
      request.preconditions.ifMatch !== undefined || request.preconditions.ifNoneMatch !== undefined;
    // A reused `Idempotency-Key` is refused with the same code, so check the message too.
    const nameExists = hasCode(error, "precondition-failed") && error.message.startsWith("If-None-Match");
    if (allowed === request || hasClientCondition || !nameExists) throw redactQuotaError(request.grant, error);
    throw new DepositoError("precondition-failed", addOnlyMessage, { cause: error });
  }
}

/** A quota error reveals the total size of the client's files. This hides it from a key that is limited to a folder. */
export function redactQuotaError({ client, coversAll }: Grant, error: unknown): unknown {
  if (coversAll || client.quotaBytes === undefined || !hasCode(error, "not-enough-space")) return error;
  return new DepositoError("not-enough-space", "not enough space on the nodes or in the client's quota");
}

/** @throws {DepositoError} `file-not-found`, `forbidden` */
export function requireWrite(grant: Grant, name: FileName): void {
  if (!grant.covers(name)) throw fileNotFound();
  // A key that may upload may also change the hidden files that the API keeps for its uploads.
  if (!grant.may(isHidden(name) ? "add" : "write"))
    throw forbidden(grant.may("add") ? "only add new files" : "only read");
}

/**
 * restic names each file by the SHA-256 of its bytes, and cannot finish a backup without deleting its lock. So an add-only
 * key may delete such a lock file, as in the append-only mode of restic's rest-server.
 */
const resticLock = /(?:^|\/)locks\/([0-9a-f]{64})$/;

/** Checks a removal by name only; `removalLimits` checks the rest. @throws as `requireWrite` */
export function requireRemoval(grant: Grant, name: FileName): void {
  if (!grant.may("add") || !grant.covers(name) || !resticLock.test(name)) requireWrite(grant, name);
}

/**
 * The fields that limit a `remove` command to what the key may delete. For an add-only key the log deletes only the
 * version whose bytes were checked here, and no noncurrent version with it.
 * @throws as `requireWrite`
 */
export async function removalLimits(
  catalog: CatalogView,
  grant: Grant,
  name: FileName,
  consistency: ReadConsistency,
): Promise<Pick<Extract<Command, { type: "remove" }>, "blobId" | "keepsNoncurrent">> {
  if (grant.may("write") || isHidden(name)) return {};
  await consistency.confirm();
  const file = readFile(catalog, grant.clientId, name);
  if (file === undefined) throw fileNotFound();
  if (file.blob.sha256 !== resticLock.exec(name)?.[1]) throw forbidden("only add new files");
  return { blobId: file.blob.blobId, keepsNoncurrent: true };
}

/** A key may not move a file into or out of its folders. An empty edit counts as a read. @throws as `requireWrite` */
export function requireEdit({ grant, name, newName, metadata, isNewVersion }: EditRequest): void {
  const hasChanges = [newName, isNewVersion, ...Object.values(metadata)].some((value) => value !== undefined);
  if (!hasChanges && grant.covers(name)) return;
  requireWrite(grant, name);
  if (newName !== undefined && !grant.covers(newName))
    throw forbidden(`move files only in ${grant.folders.join(", ")}`);
}

/** Refuses a restricted key. `action` names the attempted action in the message. @throws {DepositoError} `forbidden` */
export function requireFullAccess(grant: Grant, action: string): void {
  if (!grant.hasFullAccess) throw forbidden(`not ${action}: use the client's own secret`);
}

export function forbidden(action: string): DepositoError {
  return new DepositoError("forbidden", `this key may ${action}`);
}
