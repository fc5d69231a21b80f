/**
 * Decides the `deposit` command, which stores a file under a name: it creates a new version, or updates the current one
 * if the bytes are identical. Applies from cluster level 4 on; `legacy/decide-deposit.ts` has the rules of earlier
 * levels.
 */

import type { LogIndex } from "../../base/ids.ts";
import { defaultEncryption } from "../folders/encryption.ts";
import { hasPublicAcl, isConsentValid } from "../folders/public-access.ts";
import { isSameForReaders, withAttributes } from "../model/attributes.ts";
import { mergeMetadata, pickMetadata, pickReplicaCount, type StoredMetadata } from "../model/file-metadata.ts";
import { hasFeature } from "../model/level.ts";
import { expiryTime, isLocked } from "../model/locks.ts";
import { originalName } from "../model/names.ts";
import { refuse, refuseByFile, refuseReplacing } from "../model/preconditions.ts";
import { originOf, updateRecord } from "../model/record-updates.ts";
import { contentOf } from "../model/seal.ts";
import type { FileContext, FileRecord, Outcome } from "../model/types.ts";
import { isRetrievable } from "../placement/holders.ts";
import { hasReplica } from "../placement/remote-replica.ts";
import { recountHolders, refuseByCount } from "../placement/replica-count.ts";
import { followLock, followRemoteRule } from "../remotes/follow-rule.ts";
import { exemptLocked } from "../remotes/opt-outs.ts";
import { remoteByRule } from "../remotes/read-remotes.ts";
import type { Draft } from "../tables/draft.ts";
import { readFile, readVersionByBlob } from "../tables/read-rows.ts";
import { refuseImport } from "../versions/imported-entries.ts";
import { refuseByClient } from "./access/decide-client.ts";
import { withAclEpoch } from "./decide-edit.ts";
import {
  blobInfoOf,
  type Deposit,
  type DepositWithBytes,
  defaultContentType,
  deleteUnusedCopies,
  depositOutcomeOf,
  hasSameBytes,
  isWithBytes,
  markUploadCompleted,
  placeCopies,
  refuseByUpload,
  replacesCopies,
  withRenewedAge,
} from "./deposit-copies.ts";
import { refuseWeakening } from "./destruction-guards.ts";
import { refuseLeadingSlash } from "./leading-slashes.ts";
import {
  initialReplicaCount,
  makeCurrent,
  refuseLossyRevert,
  type WriteTarget,
  withDefaultRetention,
  writeTargetOf,
} from "./make-current.ts";
import { refuseOverQuota } from "./quota.ts";
import { datesToRestore, finishRestore } from "./restored-files.ts";

/**
 * Decides a deposit. Refusals that do not depend on the existing file come before the preconditions (RFC 9110 §13.2.1).
 * Bytes identical to the current version's create no new version, unless S3 or a lock requires one. Instead the current
 * version is edited, and keeps its replicas unless the deposit brings fresher copies.
 */
export function decideDeposit(draft: Draft, context: FileContext, deposit: Deposit): Outcome {
  const dates = datesToRestore(draft, deposit);
  const outcome = decideFile(draft, context, withValidConsent(draft, context.index, deposit));
  if (outcome.type !== "deposited") return outcome;
  markUploadCompleted(draft, context.index, deposit);
  const record = finishRestore(draft, context.index, deposit, dates, outcome.record);
  return record === outcome.record ? outcome : { ...outcome, record };
}

function decideFile(draft: Draft, context: FileContext, deposit: Deposit): Outcome {
  const target = writeTargetOf(draft, context, deposit, deposit.name);
  const { current, client } = target;
  const { cluster } = draft;
  const refusal =
    refuseByClient(client, deposit) ??
    refuseByUpload(draft, deposit) ??
    refuseImport(draft, target) ??
    refuseLeadingSlash(draft, target) ??
    refusePlain(draft, target, deposit) ??
    refuseByCount(deposit.replicas, cluster.members, remoteByRule(draft, target.rules)) ??
    refuseByFile(deposit.preconditions, current, cluster.level) ??
    (deposit.isAddOnly && current && refuseReplacing());
  if (refusal !== undefined) return refusal;
  const isSame =
    current !== undefined &&
    hasSameBytes(current, deposit) &&
    !makesVersion(target, deposit, current) &&
    !makesPublic(draft, deposit, current) &&
    !needsSecondLock(draft, target, deposit, current);
  if (isSame) {
    if (isRetrievable(current, cluster.members) && !replacesCopies(deposit, current, cluster))
      return keepBytes(draft, target, deposit, current);
    if (!isWithBytes(deposit)) return { type: "bytes-needed" };
    // An S3 version's id is its blob id, so fresher copies create a new version. Lost bytes are restored in any case.
    if (!isProtected(target, current) || (deposit.isNewVersion !== true && !hasReplica(current)))
      return replaceCopies(draft, target, deposit, current);
  }
  const incoming = { sizeBytes: contentOf(deposit).sizeBytes, completes: deposit.completes };
  const refused =
    (deposit.isRevert && refuseLossyRevert(target)) ?? refuseOverQuota(draft, target, incoming, draft.totalsDelta);
  if (refused !== undefined) return refused;
  return isWithBytes(deposit) ? storeVersion(draft, target, deposit, isSame) : { type: "bytes-needed" };
}

/**
 * Drops a public ACL that was asked for before the name's folder was last unpublished, that is blocked now, or that a
 * copy's source has lost meanwhile.
 */
function withValidConsent(draft: Draft, index: LogIndex, deposit: Deposit): Deposit {
  const { clientId, name, attributes, completes, aclOf, aclAsOf = index } = deposit;
  if (attributes?.isPublic !== true || !hasFeature(draft.cluster.level, "datedAcls")) return deposit;
  const upload = completes && readFile(draft, clientId, completes.name);
  const found = aclOf && readVersionByBlob(draft, aclOf);
  // Only a revert asks for a version that has been replaced or deleted.
  const source = found?.ended === undefined || deposit.isRevert === true ? found : undefined;
  const isWithdrawn =
    aclOf !== undefined && !(source && hasPublicAcl(draft, clientId, originalName(source.name) ?? source.name, source));
  const asOf = upload === undefined ? aclAsOf : originOf(upload).version;
  if (!isWithdrawn && isConsentValid(draft, clientId, name, asOf)) return deposit;
  return { ...deposit, attributes: { ...attributes, isPublic: false } };
}

function refusePlain(draft: Draft, { rules, name }: WriteTarget, { seal }: Deposit): Outcome | undefined {
  if (seal !== undefined || defaultEncryption(draft, rules, name) === undefined) return undefined;
  return refuse("must-encrypt", "encryption was turned on during this request");
}

/** The private version is not edited, so that a revert can bring it back. */
function makesPublic(draft: Draft, { clientId, name, attributes }: Deposit, current: FileRecord): boolean {
  if (attributes?.isPublic !== true || !hasFeature(draft.cluster.level, "redepositProtections")) return false;
  return !hasPublicAcl(draft, clientId, name, current);
}

/** The version's lock and the default retention are each stronger in one respect, so no single lock can be both. */
function needsSecondLock(
  { cluster: { level } }: Draft,
  { rules }: WriteTarget,
  deposit: Deposit,
  current: FileRecord,
): boolean {
  if (deposit.attributes?.retention !== undefined || !hasFeature(level, "redepositProtections")) return false;
  const wanted = withDefaultRetention(undefined, rules, deposit, level)?.retention;
  const merged = withDefaultRetention(current.attributes, rules, deposit, level)?.retention;
  if (wanted === undefined || merged === undefined) return false;
  return merged.until < wanted.until || (wanted.mode === "compliance" && merged.mode === "governance");
}

/** Whether the current version must be preserved unchanged when another version replaces it. */
function isProtected({ rules, time }: WriteTarget, current: FileRecord): boolean {
  return rules.s3Versions === "enabled" || current.s3Version === "own" || isLocked(current, expiryTime(time));
}

function makesVersion(target: WriteTarget, deposit: Deposit, current: FileRecord): boolean {
  if (deposit.isRevert === true || deposit.imported !== undefined) return true;
  if (!isProtected(target, current)) return false;
  const metadata = metadataForSameBytes(deposit, current);
  const isUnchangedForReaders =
    metadata.contentType === current.contentType && isSameForReaders(metadata.attributes, current.attributes);
  return (
    deposit.isNewVersion === true || !isUnchangedForReaders || refuseWeakening(current, metadata, deposit) !== undefined
  );
}

/**
 * An S3 request replaces all attributes of an object. Any other deposit keeps the attributes that it does not specify.
 */
function metadataForSameBytes(deposit: Deposit, current: FileRecord): StoredMetadata {
  const replacesAttributes = deposit.isNewVersion === true && deposit.attributes !== undefined;
  return mergeMetadata(
    { ...pickMetadata(current), ...pickReplicaCount(current), ...(replacesAttributes && { attributes: undefined }) },
    deposit,
  );
}

function redeposited(draft: Draft, { index, rules }: WriteTarget, deposit: Deposit, current: FileRecord): FileRecord {
  const { at, isNewVersion = false } = deposit;
  const change = { index, at, level: draft.cluster.level, isNewVersion };
  const metadata = metadataForSameBytes(deposit, current);
  const getsDefault = deposit.attributes?.retention === undefined && hasFeature(change.level, "redepositProtections");
  const attributes = getsDefault
    ? withDefaultRetention(metadata.attributes, rules, deposit, change.level)
    : metadata.attributes;
  const updated = updateRecord(
    current,
    attributes === metadata.attributes ? metadata : { ...metadata, attributes },
    change,
  );
  return withRenewedAge(rules, at, withAclEpoch(draft, index, updated, deposit.attributes));
}

function keepBytes(draft: Draft, target: WriteTarget, deposit: Deposit, current: FileRecord): Outcome {
  if (isWithBytes(deposit)) deleteUnusedCopies(draft, deposit, []);
  const updated = redeposited(draft, target, deposit, current);
  if (updated === current) return { type: "deposited", how: "unchanged", record: current };
  const holders = recountHolders(current, updated.replicas, deposit.ranking, draft.cluster);
  const record = followLock(draft, current, { ...updated, holders });
  draft.changeFile(current, record);
  return { type: "deposited", how: depositOutcomeOf(current, record), record };
}

/** Keeps the current version, but replaces its blob with the newly deposited copies. */
function replaceCopies(draft: Draft, target: WriteTarget, deposit: DepositWithBytes, current: FileRecord): Outcome {
  // A replica on a remote is sealed with its blob's id, so the new blob is uploaded again.
  const { remote: _, ...updated } = redeposited(draft, target, deposit, current);
  const holders = placeCopies(deposit, updated.replicas, draft.cluster.members);
  if ("type" in holders) return holders;
  const rules = exemptLocked(draft, { ...current, attributes: updated.attributes }, target.rules);
  const record = followRemoteRule(draft, { ...updated, blob: blobInfoOf(deposit), holders }, rules);
  const wasLost = !isRetrievable(current, draft.cluster.members);
  draft.changeFile(current, record);
  deleteUnusedCopies(draft, deposit, holders);
  return { type: "deposited", how: wasLost ? "replaced" : depositOutcomeOf(current, record), record };
}

function storeVersion(draft: Draft, target: WriteTarget, deposit: DepositWithBytes, isSame: boolean): Outcome {
  const { current, clientId, name } = target;
  const { members } = draft.cluster;
  const keepsAttributes = current !== undefined && hasSameBytes(current, deposit) && deposit.isNewVersion !== true;
  // A lock and an ACL belong to one version. A new version inherits them only if it differs in nothing but its copies.
  const versionAttributes =
    isSame && current !== undefined
      ? { isPublic: hasPublicAcl(draft, clientId, name, current) }
      : { retention: undefined, isHeld: undefined, isPublic: undefined };
  const { replicas, hasDefaultCount, cappedFrom } = initialReplicaCount(
    target,
    current,
    deposit.defaultReplicas,
    members,
  );
  const before: StoredMetadata = {
    replicas,
    hasDefaultCount,
    cappedFrom,
    contentType: current?.contentType ?? defaultContentType,
    attributes: keepsAttributes ? withAttributes(current.attributes, versionAttributes) : undefined,
  };
  const metadata = mergeMetadata(before, deposit);
  const holders = placeCopies(deposit, metadata.replicas, members);
  if ("type" in holders) return holders;
  const record = makeCurrent(
    draft,
    target,
    {
      blob: blobInfoOf(deposit),
      holders,
      replicas: metadata.replicas,
      hasDefaultCount: metadata.hasDefaultCount,
      cappedFrom: metadata.cappedFrom,
      contentType: metadata.contentType,
      attributes: metadata.attributes,
    },
    { requested: deposit.attributes },
  );
  deleteUnusedCopies(draft, deposit, holders);
  return { type: "deposited", how: current === undefined ? "created" : "replaced", record };
}
