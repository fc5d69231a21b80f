/**
 * What a grant allows, for every door alike. Reads ask `Grant.covers` (`read-record.ts`), lists `Grant.within`; a name that is
 * not open to a key looks like one without a file. Changes of a key that was removed meanwhile are refused by the log.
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

type Deposit = Pick<DepositRequest, "grant" | "name" | "preconditions" | "restoresLostBytes" | "sparesFormer">;

export const addOnlyMessage = "there is a file of this name, and this key only adds new ones";

/** @throws {DepositoError} `forbidden` */
export function requireDeposit(grant: Grant, name: FileName): void {
  if (!grant.may("add")) throw forbidden("only read");
  if (!grant.covers(name)) throw forbidden(`deposit only in ${grant.folder}`);
}

/**
 * The deposit as it may be carried out: of a key that only adds, the log refuses it where a file stands, or former versions would have to go.
 * @throws {DepositoError} `forbidden`
 */
function restrictDeposit<Request extends Deposit>(request: Request): Request {
  const { grant, name, preconditions, restoresLostBytes = false } = request;
  requireDeposit(grant, name);
  if (grant.may("write")) return request;
  const restricted = { ...request, sparesFormer: true } as const;
  if (isHidden(name) || restoresLostBytes) return restricted;
  return { ...restricted, preconditions: { ...preconditions, ifNoneMatch: { type: "any" } } };
}

/** Carries out a deposit as far as it is allowed. */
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
    // An `Idempotency-Key` that came with another request is refused by the same code.
    const nameExists = hasCode(error, "precondition-failed") && error.message.startsWith("If-None-Match");
    if (allowed === request || hasClientCondition || !nameExists) throw redactQuotaError(request.grant, error);
    throw new DepositoError("precondition-failed", addOnlyMessage, { cause: error });
  }
}

/** The refusal by a quota says how much all files of the client take, which a key for a folder does not hear. */
export function redactQuotaError({ client, folder }: Grant, error: unknown): unknown {
  if (folder === "" || client.quotaBytes === undefined || !hasCode(error, "not-enough-space")) return error;
  return new DepositoError("not-enough-space", "the nodes, or the client's quota, have no room for it");
}

/** @throws {DepositoError} `file-not-found`, `forbidden` */
export function requireWrite(grant: Grant, name: FileName): void {
  if (!grant.covers(name)) throw fileNotFound();
  // What a door keeps for an upload of this key goes with the upload.
  if (!grant.may(isHidden(name) ? "add" : "write"))
    throw forbidden(grant.may("add") ? "only add new files" : "only read");
}

/**
 * restic names each file by the SHA-256 of its bytes, and cannot finish a backup without deleting its lock. So an add-only
 * key may delete such a lock file, as in the append-only mode of restic's rest-server.
 */
const resticLock = /(?:^|\/)locks\/([0-9a-f]{64})$/;

/** Checks a deletion by its name; `removalLimits` checks the rest. @throws likewise */
export function requireRemoval(grant: Grant, name: FileName): void {
  if (!grant.may("add") || !grant.covers(name) || !resticLock.test(name)) requireWrite(grant, name);
}

/**
 * The fields that limit a `remove` command to what the key may delete. For an add-only key the log deletes only the
 * version whose bytes were checked here, and no noncurrent version with it.
 * @throws likewise
 */
export async function removalLimits(
  catalog: CatalogView,
  grant: Grant,
  name: FileName,
  consistency: ReadConsistency,
): Promise<Pick<Extract<Command, { type: "remove" }>, "blobId" | "sparesFormer">> {
  if (grant.may("write") || isHidden(name)) return {};
  await consistency.confirm();
  const file = readFile(catalog, grant.clientId, name);
  if (file === undefined) throw fileNotFound();
  if (file.blob.sha256 !== resticLock.exec(name)?.[1]) throw forbidden("only add new files");
  return { blobId: file.blob.blobId, sparesFormer: true };
}

/** A file leaves no folder of a key, and comes into none. An edit that says nothing only reads. @throws likewise */
export function requireEdit({ grant, name, newName, metadata, isNewVersion }: EditRequest): void {
  const hasChanges = [newName, isNewVersion, ...Object.values(metadata)].some((value) => value !== undefined);
  if (!hasChanges && grant.covers(name)) return;
  requireWrite(grant, name);
  if (newName !== undefined && !grant.covers(newName)) throw forbidden(`move files only in ${grant.folder}`);
}

/** What a limited key may not do, as it is told. @throws {DepositoError} `forbidden` */
export function requireFullAccess(grant: Grant, action: string): void {
  if (!grant.hasFullAccess) throw forbidden(`not ${action}: use the client's own secret`);
}

export function forbidden(action: string): DepositoError {
  return new DepositoError("forbidden", `this key may ${action}`);
}
