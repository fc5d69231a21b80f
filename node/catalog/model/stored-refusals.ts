/**
 * Every refusal that the catalog may store as a command's response (`journal/stored-responses.ts`).
 *
 * Never change a released text, or which of these functions a released rule calls. The text is stored, so it enters the
 * catalog's digest: a node with other words would differ from its peers, and discard its catalog. To improve a message,
 * recognize the refusal and reword it outside the catalog, or choose the words by the cluster's level.
 *
 * Parameters are names and numbers, never phrases, so that `test/pins/refusals.test.ts` sees every word.
 */

import { type DepositoError, hasCode } from "../../base/errors.ts";
import { hasFeature } from "./level.ts";
import type { Refusal, RefusalCode, StoredRefusalCode } from "./types.ts";

/** These are stored, by position, because they depend on the request and not on the state of the cluster. */
export const storedRefusalCodes: readonly RefusalCode[] = [
  "precondition-failed",
  "file-not-found",
] satisfies StoredRefusalCode[];

function failed(detail: string): Refusal {
  return { type: "refused", code: "precondition-failed", detail };
}

function notFound(detail: string): Refusal {
  return { type: "refused", code: "file-not-found", detail };
}

// Preconditions

const conditionHeaders = ["If-Match", "If-None-Match"] as const;
export type ConditionHeader = (typeof conditionHeaders)[number];

/** `tag` is undefined if the file does not exist. */
export function refuseCondition(header: ConditionHeader, tag: string | undefined, isMasked: boolean): Refusal {
  const found = isMasked ? "an encrypted file has this name" : `what stands there has the tag ${tag}`;
  return failed(conditionDetail(header, tag === undefined ? "nothing stands there" : found));
}

/** The header that a refusal is about. A stored refusal has no field for it, but its detail has a fixed form. */
export function failedConditionOf({ code, detail }: Refusal): ConditionHeader | undefined {
  if (code !== "precondition-failed") return undefined;
  return conditionHeaders.find((header) => detail.startsWith(conditionDetail(header, "")));
}

function conditionDetail(header: ConditionHeader, currentState: string): string {
  return `${header} does not hold: ${currentState}`;
}

// Files and versions

export function refuseMissingFile(): Refusal {
  return notFound("there is no file of this name");
}

export function refuseOtherVersion(): Refusal {
  return failed("the name has another version now");
}

export function refuseRenewedFile(): Refusal {
  return failed("the file was deposited again meanwhile, or its rule was changed");
}

export function refuseUnexpiredVersion(): Refusal {
  return failed("this version has not expired");
}

export function refuseMissingEntry(): Refusal {
  return notFound("the history has no such entry");
}

export function refuseChangedHistory(): Refusal {
  return failed("the history has changed meanwhile");
}

export function refuseRevertWithoutVersions(name: string): Refusal {
  return failed(`no versions of ${name} are kept, so its current bytes would be lost: set a rule first`);
}

export function refuseDiscardedVersion(): Refusal {
  return notFound("this version is not kept any more");
}

export function refuseMovedVersion(): Refusal {
  return failed("this version was moved meanwhile");
}

export function refuseS3Version(): Refusal {
  return failed("this has become a version of S3 meanwhile");
}

export function refuseChangedFile(): Refusal {
  return failed("the file was changed meanwhile");
}

export function refuseLostSource(): Refusal {
  return failed("no node has the bytes of this file any more, so it replaces no other");
}

export function refuseTakenFileName(newName: string): Refusal {
  return failed(`a file of the new name is there already: ${newName}`);
}

export function refuseTakenVersionId(): Refusal {
  return failed("the name has an entry with this version id already");
}

export function refuseEarlyUploadExpiry(): Refusal {
  return failed("this upload has not expired");
}

export function refuseFinishedUpload(): Refusal {
  return notFound("the upload was completed or aborted meanwhile");
}

// Encryption

export function refuseNeedlessEncryption(): Refusal {
  return notFound("the version is gone, or need not be encrypted any more");
}

export function refuseEditedVersion(): Refusal {
  return failed("the version was edited meanwhile");
}

export function refuseLosingKey(): Refusal {
  return failed("the change would lose an encryption key");
}

// Folders and buckets

export function refuseChangedRules(): Refusal {
  return failed("the rules were changed meanwhile: read them again");
}

export function refuseTooManyKeptPeriods(): Refusal {
  return failed(
    "too many folders still keep versions under rules that were removed: set this folder's period to 0 first, which deletes its versions, or delete older versions for good",
  );
}

export function refuseLifecycleTakeOver(prefix: string, ruleId: string): Refusal {
  return takeOver(`the lifecycle rule ${ruleId} would start to delete files in ${prefix}`);
}

export function refuseRuleTakeOver(prefix: string, expiring: "files" | "uploads", afterMs: number): Refusal {
  const effect = expiring === "files" ? "delete the files" : "abort the unfinished uploads";
  const days = Math.round(afterMs / 864_000) / 100;
  return takeOver(
    `another rule, of an enclosing folder or behind a lifecycle configuration, would take over and ${effect} in ${prefix} earlier, after ${days} ${days === 1 ? "day" : "days"}`,
  );
}

function takeOver(problem: string): Refusal {
  return failed(
    `${problem}: set the period that you want for this folder, or accept that with deposito rule remove --force (acceptEarlierExpiry in the HTTP API)`,
  );
}

/** `name` is undefined if the remote does not exist. */
export function refuseRemoteInRule(name: string | undefined): Refusal {
  const problem = name === undefined ? "the remote does not exist" : `the remote ${name} is being removed`;
  return failed(`${problem}: name another one`);
}

export function refuseVersioningWithZeroPeriod(prefix: string): Refusal {
  return failed(
    `${prefix} cannot have both S3 versioning and a rule that keeps versions for 0 days: set a longer period with deposito rule set, or leave versioning suspended`,
  );
}

export function refuseLockWithoutVersioning(): Refusal {
  return failed("object lock needs versioning to be enabled, and to stay so");
}

export function isLockWithoutVersioning(error: unknown): boolean {
  return hasCode(error, "precondition-failed") && error.message === refuseLockWithoutVersioning().detail;
}

export function refuseUncountedQuota(): Refusal {
  return failed(
    "the buckets are still being counted after the upgrade, so a quota could not be enforced: set it once `deposito ls` shows their sizes",
  );
}

export function refuseNonEmptyBucket(): Refusal {
  return failed("the bucket is not empty: something has arrived in it meanwhile");
}

export function refuseTakenPublicName(name: string): Refusal {
  return failed(`the public name ${name} is taken`);
}

/** Also recognizes `refuseLegacyPublicNameInUse`. */
export function isPublicNameTaken(error: unknown): error is DepositoError {
  return hasCode(error, "precondition-failed") && error.message.startsWith("the public name");
}

// Clients, keys, users, groups and policies

export function refuseClientWithFiles(files: number): Refusal {
  return failed(`the client has ${files} files: remove them first`);
}

export function refuseClientWithBuckets(): Refusal {
  return failed("the client has buckets: remove them first");
}

export function refuseTakenKeyName(name: string): Refusal {
  return failed(`another key has the id ${name}: remove that key, or choose another id`);
}

export function refuseTakenSecret(): Refusal {
  return failed("this secret cannot be used: choose another");
}

export function refuseMissingServiceAccount(): Refusal {
  return notFound("the service account has been removed");
}

export function refuseMissingUser(): Refusal {
  return notFound("the user has been removed");
}

export function refuseChangedUser(): Refusal {
  return failed(
    "the user's rights or policies were changed meanwhile, so nothing was saved: look at them again, and repeat the change",
  );
}

export function refusePersonWithoutPolicy(): Refusal {
  return failed("the provider names no policy for this person: have them sign in with one first");
}

export function refuseTooManyUserPolicies(limit: number): Refusal {
  return failed(`a user can have at most ${limit} policies: detach some first`);
}

export function refuseUnknownPolicy(name: string): Refusal {
  return notFound(`there is no policy ${name}: create it first`);
}

export function refusePolicyInUse(name: string, level: number): Refusal {
  const holders = hasFeature(level, "accounts") ? "users and groups" : "users";
  return failed(`the policy ${name} is in use: detach it from its ${holders} first`);
}

export function refuseMissingGroup(name: string): Refusal {
  return notFound(`there is no group ${name}`);
}

export function refuseTakenGroupName(name: string): Refusal {
  return failed(`the group ${name} exists: change it, or choose another name`);
}

export function refuseTooManyGroupPolicies(limit: number): Refusal {
  return failed(`a group can have at most ${limit} policies: detach some first`);
}

export function refuseTooManyGroups(user: string, limit: number): Refusal {
  return failed(`${user} is in ${limit} groups, the limit: remove the user from one first`);
}

export function refuseGroupWithMembers(name: string): Refusal {
  return failed(`the group ${name} has members: remove them first`);
}

// Remotes

export function refuseRemovedRemote(): Refusal {
  return failed("the remote has been removed");
}

export function refuseTakenRemoteName(name: string): Refusal {
  return failed(`a remote or a node is named ${name} already: choose another name`);
}

export function refuseTooManyRemotes(limit: number): Refusal {
  return failed(`a cluster can have ${limit} remotes: remove one first`);
}

export function refuseChangedRemote(name: string): Refusal {
  return failed(`the remote ${name} was changed meanwhile: try again`);
}

export function refuseLostRemote(name: string): Refusal {
  return failed(`the remote ${name} has been given up`);
}

export function refuseTakenRemotePrefix(name: string): Refusal {
  return failed(`the remote ${name} uses this bucket and prefix: choose another prefix`);
}

export function refuseRemoteInUse(name: string, files: number, objects: number, rules: number): Refusal {
  return failed(
    `the remote ${name} has ${files} files and ${objects} objects, and ${rules} rules name it: drain it first`,
  );
}

export function refuseInactiveRemote(name: string): Refusal {
  return failed(`the remote ${name} is being removed`);
}

export function refuseProtection(): Refusal {
  return failed("only the backup can be protected: see deposito remote add --backup");
}

export function refuseProtected(name: string): Refusal {
  return failed(
    `${name} is protected, so no request deletes recovery points: run deposito remote set ${name} --no-protect, and wait seven days`,
  );
}

export function refuseStillProtected(name: string): Refusal {
  return failed(`${name} is still protected, so no request deletes recovery points: deposito status shows until when`);
}

export function refuseExpiredBackup(): Refusal {
  return failed("the backup expired before it was finished");
}

export function refuseOvertakenBackup(): Refusal {
  return failed("later backups have overtaken this one: see deposito remote ls");
}

export function refuseTooManyBackups(limit: number): Refusal {
  return failed(`a remote can keep ${limit} backups: keep fewer`);
}

export function refuseUnorderedEntries(): Refusal {
  return failed("an object's entries must be distinct blobs, in the order of their offsets");
}

export function refuseFinishedObject(): Refusal {
  return failed("the object's upload has been finished or given up");
}

export function refuseNeededObject(objectId: string): Refusal {
  return failed(`a file or a retained backup needs the object ${objectId}`);
}

// Events

export function refuseChangedSubscriptions(): Refusal {
  return failed("the subscriptions were changed meanwhile: read them again");
}

export function refuseMissingWebhook(name: string): Refusal {
  return failed(`no webhook is named ${name}: \`deposito webhook ls\` lists them`);
}

export function refuseTooManyWebhooks(limit: number): Refusal {
  return failed(`a store has at most ${limit} webhooks: remove one with \`deposito webhook rm\``);
}

export function refuseChangedWebhookToken(name: string): Refusal {
  return failed(`the token of the webhook ${name} has changed`);
}

export function refuseWebhookWithBacklog(name: string, count: number): Refusal {
  return failed(`the webhook ${name} has a backlog of ${count}: let it catch up, or discard the backlog`);
}

// Only below level 4

export function refuseLegacyOtherVersion(): Refusal {
  return failed("another version stands there now");
}

export function refuseLegacyLaterVersion(): Refusal {
  return failed("another version has followed meanwhile");
}

export function refuseLegacyCurrentVersion(): Refusal {
  return failed("this version is the file again");
}

export function refuseLegacyPublicNameInUse(name: string, folder: string): Refusal {
  return failed(`the public name ${name} shows ${folder}`);
}

export function refuseLegacyChangedRules(): Refusal {
  return failed("the rules were changed meanwhile: look at them again");
}
