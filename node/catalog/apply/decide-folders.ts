/**
 * Decides the commands that create and delete buckets and that change the rules, publication or bucket settings of a
 * folder. Applies from cluster level 4 on; `legacy/` has the rules of earlier levels.
 */

import type { LogIndex } from "../../base/ids.ts";
import type { CommandOf, FolderCommand } from "../commands/command-types.ts";
import { subscriptionsDigest } from "../events/subscriptions.ts";
import { forgetBucket, readDeletedBucket, rememberBucket, withUnbrokenHistory } from "../folders/deleted-buckets.ts";
import { applyPatch, bucketOf, type Folder } from "../folders/folder.ts";
import { withHistorySince } from "../folders/history-completeness.ts";
import { type KeptPeriod, readKeptPeriods } from "../folders/kept-periods.ts";
import { guardPeriods, type PeriodRequest, requestOfChange, requestOfReplacement } from "../folders/periods.ts";
import { exposes, withSubfolderEpoch } from "../folders/public-access.ts";
import {
  foldersAround,
  foldersIn,
  readFolder,
  readFolderRow,
  readPrefixes,
  rulesIn,
  rulesOf,
} from "../folders/read-folders.ts";
import { isLowering } from "../folders/version-counts.ts";
import { cancelBucketDeletion, putFolders, putKeptPeriods } from "../folders/write-folders.ts";
import { hasFeature } from "../model/level.ts";
import type { FileName } from "../model/names.ts";
import { refuse } from "../model/preconditions.ts";
import { sizeOf } from "../model/seal.ts";
import {
  refuseChangedRules,
  refuseChangedSubscriptions,
  refuseLockWithoutVersioning,
  refuseNonEmptyBucket,
  refuseRemoteInRule,
  refuseTakenPublicName,
  refuseUncountedQuota,
} from "../model/stored-refusals.ts";
import type { Outcome } from "../model/types.ts";
import { refuseByCount } from "../placement/replica-count.ts";
import { optOutAfter } from "../remotes/opt-outs.ts";
import { readRemote, remoteByRule } from "../remotes/read-remotes.ts";
import { areBucketsCounted } from "../tables/bucket-totals.ts";
import type { Draft } from "../tables/draft.ts";
import { type PublicationChange, type PublicationSettings, readPublicNameOwner } from "../tables/publications.ts";
import { readClient, readFile, readMembers } from "../tables/read-rows.ts";
import {
  type FolderRules,
  type RowPatch,
  type Rules,
  type RulesChange,
  rulesDigest,
  storedChange,
  withVersionsKept,
} from "../tables/rules.ts";
import { refuseByClient } from "./access/decide-client.ts";
import { refuseDestruction } from "./destruction-guards.ts";
import { migrateBucket } from "./migrate.ts";

const noEpochs = { aclEpoch: undefined, subfolderEpochs: undefined } as const;

/** The folder rows to write, or a refusal. */
type Decision = readonly Folder[] | Outcome;

export function decideFolders(draft: Draft, index: LogIndex, command: FolderCommand): Outcome {
  const { clientId, folder } = command;
  const decision = refuseByClient(readClient(draft, clientId), command) ?? decisionOf(draft, index, command);
  if ("type" in decision) return decision;
  const before = foldersAround(draft, clientId, bucketOf(folder));
  const kept = keptPeriodsAfter(draft, index, command, { before, changed: decision });
  if (kept !== undefined && "type" in kept) return kept;
  const isDated = command.type !== "set-publication" && command.at !== undefined;
  const dated = isDated ? withHistorySince(before, decision, command.at) : decision;
  const isReturning = command.type === "create-bucket" && command.rules !== undefined;
  const rows = isReturning ? withUnbrokenHistory(dated, readDeletedBucket(draft, clientId, folder)) : dated;
  if (kept !== undefined)
    putKeptPeriods(
      draft,
      clientId,
      isRemembered(draft, command) ? rememberBucket(draft, { ...command, index }, before, kept) : kept,
    );
  migrateBucket(draft, index, clientId, bucketOf(folder));
  putFolders(draft, index, clientId, withOptOuts(draft, command, rows));
  // A command that leaves a deleted bucket without any row, such as the removal of a rule, has not created it again.
  if (readPrefixes(draft, clientId, bucketOf(folder)).length > 0) {
    forgetBucket(draft, clientId, bucketOf(folder));
    if (command.type !== "delete-bucket") cancelBucketDeletion(draft, index, clientId, folder);
  }
  // Earlier releases represented a bucket by an empty marker file, which is deleted with the bucket.
  const marker = command.type === "delete-bucket" && command.emptyAt !== undefined && markerFile(draft, command);
  if (marker) draft.changeFile(marker, undefined);
  return { type: "done" };
}

function isRemembered(draft: Draft, command: FolderCommand): boolean {
  const isDeletion = command.type === "delete-bucket" && command.emptyAt !== undefined;
  return isDeletion && hasFeature(draft.cluster.level, "deletedBuckets");
}

function withOptOuts(draft: Draft, command: FolderCommand, rows: readonly Folder[]): readonly Folder[] {
  if (command.type !== "set-rules" && command.type !== "set-bucket-rules") return rows;
  if (!hasFeature(draft.cluster.level, "optOuts")) return rows;
  const { clientId, folder, at = 0, confirmsOptOut } = command;
  const request = { at, confirmsOptOut, named: command.type === "set-rules" ? folder : undefined };
  return rows.map((row) => ({
    ...row,
    optOut: optOutAfter(readFolderRow(draft, clientId, row.prefix), row.rules?.remote, request),
  }));
}

export function decideForgetPeriods(draft: Draft, { clientId, periods }: CommandOf<"forget-periods">): Outcome {
  const idOf = ({ part, upTo, prefix }: KeptPeriod) => `${part} ${upTo} ${prefix}`;
  const unused = new Set(periods.map(idOf));
  const kept = readKeptPeriods(draft, clientId).filter((period) => !unused.has(idOf(period)));
  putKeptPeriods(draft, clientId, kept);
  const used = new Set(kept.map(({ prefix }) => prefix));
  for (const { prefix } of periods) if (!used.has(prefix)) forgetBucket(draft, clientId, prefix);
  return { type: "done" };
}

/** Passes the command through the gate for periods. Returns undefined below the level that has it. */
function keptPeriodsAfter(
  draft: Draft,
  index: LogIndex,
  command: FolderCommand,
  { before, changed }: { readonly before: readonly Folder[]; readonly changed: readonly Folder[] },
): readonly KeptPeriod[] | Outcome | undefined {
  if (!hasFeature(draft.cluster.level, "guardedPeriods")) return undefined;
  const after = [...new Map([...before, ...changed].map((row) => [row.prefix, row])).values()];
  const kept = readKeptPeriods(draft, command.clientId);
  return guardPeriods({ index, before: rulesIn(before), after: rulesIn(after), kept }, periodRequestOf(draft, command));
}

function periodRequestOf(draft: Draft, command: FolderCommand): PeriodRequest {
  if (command.type === "set-rules")
    return requestOfChange(command.folder, changeOf(draft, command), command.acceptsEarlierExpiry);
  if (command.type === "set-bucket-rules") return requestOfReplacement(command);
  // A bucket is deleted only when it has no files that could expire.
  return requestOfReplacement({ acceptsEarlierExpiry: command.type === "delete-bucket" || undefined });
}

function decisionOf(draft: Draft, index: LogIndex, command: FolderCommand): Decision {
  const before = readFolder(draft, command.clientId, command.folder) ?? { prefix: command.folder };
  switch (command.type) {
    case "set-rules":
      return setRules(draft, before, command);
    case "set-bucket-rules":
      return setBucketRules(draft, command);
    case "set-publication": {
      const { type: _, clientId: __, folder: ___, provenBy: ____, storesResponse: _____, ...fields } = command;
      const { blocks: ______, hasNoAcls: _______, bucketPolicy: policy = before.policy, ...change } = fields;
      if (change.name === null) return unpublish(draft, index, command);
      // New `reads` count as they are, unless they come with a policy that they bound.
      const { byPolicy = change.reads === undefined ? undefined : null } = change;
      return publish(draft, index, { ...before, policy: policy ?? undefined }, { ...change, byPolicy });
    }
    case "set-bucket": {
      const { seenSubscriptions } = command;
      if (seenSubscriptions !== undefined && seenSubscriptions !== subscriptionsDigest(before.settings?.subscriptions))
        return refuseChangedSubscriptions();
      if (typeof command.change.quotaBytes === "number" && !areBucketsCounted(draft)) return refuseUncountedQuota();
      const { createdAt = command.at } = before;
      return [{ ...before, createdAt, settings: applyPatch(before.settings, command.change) }];
    }
    case "create-bucket":
      return createBucket(draft, index, command);
    case "delete-bucket":
      return deleteBucket(draft, index, before, command);
  }
}

/** What the command stores in its folder's row. */
function changeOf(draft: Draft, command: CommandOf<"set-rules">): RowPatch {
  const { type: _, clientId, folder, provenBy: __, storesResponse: ___, ...fields } = command;
  const { at: ____, acceptsEarlierExpiry: _____, confirmsOptOut: ______, ...change } = fields;
  const [before, bucket] = [folder, bucketOf(folder)].map((prefix) => readFolder(draft, clientId, prefix)?.rules);
  return storedChange(draft.cluster.level, before, change, bucket);
}

function setRules(draft: Draft, before: Folder, command: CommandOf<"set-rules">): Decision {
  const change = changeOf(draft, command);
  const members = readMembers(draft);
  const rules = applyPatch<Rules>(before.rules, change);
  const remote = remoteByRule(draft, { remote: rules?.remote ?? inheritedRemote(draft, command) });
  const startsVersioning = before.rules?.s3Versions === undefined && rules?.s3Versions !== undefined;
  const dated = startsVersioning && hasFeature(draft.cluster.level, "separatePeriods") && { versionedAt: command.at };
  const lowers =
    hasFeature(draft.cluster.level, "versionCounts") &&
    isLowering(
      rulesOf(draft, { clientId: command.clientId, name: command.folder as FileName }).replicas,
      change.replicas ?? undefined,
    );
  const row = { ...before, ...dated, ...(lowers && { countsVersions: lowers }) };
  return (
    refuseByRemote(draft, change.remote ?? undefined) ??
    refuseByCount(change.replicas ?? undefined, members, remote) ??
    refuseByCount(change.later?.replicas, members, remote) ??
    refuseByVersioning(rules, change) ?? [{ ...row, rules: rules && withVersionsKept(rules) }]
  );
}

/** The remote that the enclosing folders name. They are the proper prefixes of the folder's name. */
function inheritedRemote(draft: Draft, { clientId, folder }: CommandOf<"set-rules">): Rules["remote"] {
  return folder === "" ? undefined : rulesOf(draft, { clientId, name: folder.slice(0, -1) as FileName }).remote;
}

function refuseByRemote(draft: Draft, id: Rules["remote"]): Outcome | undefined {
  if (id === undefined || id === "none") return undefined;
  const remote = readRemote(draft, id);
  if (remote?.isBackup) return refuse("forbidden", `${remote.name} is the backup, which needs no rule`);
  return remote?.state === "active" ? undefined : refuseRemoteInRule(remote?.name);
}

/**
 * Refuses a change that would leave object lock on without versioning enabled. `after` is the folder's rules with the
 * change applied.
 */
export function refuseByVersioning(after: Rules | undefined, change: RulesChange): Outcome | undefined {
  if (after?.hasLocks !== true || after.s3Versions === "enabled") return undefined;
  if (change.hasLocks === undefined && change.s3Versions === undefined) return undefined;
  return refuseLockWithoutVersioning();
}

/**
 * Replaces the rules of all folders in a bucket atomically, because an S3 lifecycle configuration spans several
 * folders.
 */
function setBucketRules(draft: Draft, { clientId, folder, seen, rules }: CommandOf<"set-bucket-rules">): Decision {
  const before = foldersIn(draft, clientId, folder);
  if (rulesDigest(rulesIn(before)) !== seen) return refuseChangedRules();
  return withBucketRules(draft, { clientId, folder }, before, rules);
}

function withBucketRules(
  draft: Draft,
  { clientId, folder }: Pick<FolderCommand, "clientId" | "folder">,
  before: readonly Folder[],
  rules: readonly FolderRules[],
): Decision {
  const after = new Map<string, Folder>(before.map((row) => [row.prefix, { ...row, rules: undefined }]));
  for (const { folder: prefix, ...folderFields } of rules) {
    if (bucketOf(prefix) !== folder) return refuse("forbidden", `${prefix} is not in the bucket ${folder}`);
    const isKept =
      folderFields.remote === undefined || folderFields.remote === readFolder(draft, clientId, prefix)?.rules?.remote;
    const refusal = isKept ? undefined : refuseByRemote(draft, folderFields.remote);
    if (refusal !== undefined) return refusal;
    after.set(prefix, { ...after.get(prefix), prefix, rules: folderFields });
  }
  return [...after.values()];
}

/** Changes a folder's publication. A public name belongs to the first client that requests it. */
function publish(draft: Draft, index: LogIndex, before: Folder, change: PublicationChange): Decision {
  const { name } = change;
  if (typeof name === "string" && name !== before.publication?.name && readPublicNameOwner(draft, name) !== undefined)
    return refuseTakenPublicName(name);
  const { name: publicName, ...access }: Partial<PublicationSettings> =
    applyPatch<PublicationSettings>(before.publication, change) ?? {};
  // A publication that grants no access is removed, which releases its public name.
  const publication =
    publicName === undefined || Object.keys(access).length === 0 ? undefined : { name: publicName, ...access };
  if (publication?.readsMarked !== true) return [{ ...before, publication, ...noEpochs }];
  return [{ ...before, publication, aclEpoch: before.publication?.readsMarked === true ? before.aclEpoch : index }];
}

/** Makes everything in the folder private, which also removes the publications of its subfolders. */
function unpublish(draft: Draft, index: LogIndex, command: CommandOf<"set-publication">): Decision {
  const { clientId, folder: prefix, hasNoAcls } = command;
  const published = foldersIn(draft, clientId, bucketOf(prefix)).filter(({ publication }) => publication !== undefined);
  const above = published.find((row) => !row.prefix.startsWith(prefix) && exposes(row, prefix));
  if (above !== undefined)
    return refuse(
      "forbidden",
      `${prefix} is wholly or partly public because ${above.prefix} is published: unpublish that folder, narrow its policy, or move the files out`,
    );
  const inside = published
    .filter((row) => row.prefix.startsWith(prefix))
    .map((row) => ({ ...row, publication: undefined, ...noEpochs }));
  const bucket = published.find((row) => row.prefix === bucketOf(prefix) && row.prefix !== prefix);
  if (bucket?.publication?.readsMarked !== true || !hasFeature(draft.cluster.level, "datedAcls")) return inside;
  const subfolderEpochs = withSubfolderEpoch(bucket, prefix, index);
  if (subfolderEpochs !== undefined) return [...inside, { ...bucket, subfolderEpochs }];
  return hasNoAcls
    ? inside
    : refuse("forbidden", `other folders of ${bucket.prefix} were unpublished meanwhile: try again`);
}

/** Creates the bucket's row. A bucket that already has settings is left unchanged. */
function createBucket(draft: Draft, index: LogIndex, command: CommandOf<"create-bucket">): Decision {
  const { clientId, folder: prefix, at, settings, hasLocks, listedAs, policy } = command;
  if (foldersIn(draft, clientId, prefix).length > 0) return [];
  const rules = hasLocks && withVersionsKept({ s3Versions: "enabled", hasLocks });
  const bucket: Folder = { prefix, createdAt: at, settings, rules, policy };
  if (command.rules !== undefined) return withBucketRules(draft, command, [bucket], command.rules);
  return listedAs === undefined ? [bucket] : publish(draft, index, bucket, { name: listedAs, isListedByAcl: true });
}

/**
 * Deletes a bucket in two steps, because `decide` cannot scan it and the proposer has to. The first command, without
 * `emptyAt`, only marks the bucket; any new file or changed setting clears the mark. The proposer then scans the bucket
 * and sends the second command. If the mark from before the scan is still set, the bucket is still empty.
 */
function deleteBucket(draft: Draft, index: LogIndex, bucket: Folder, command: CommandOf<"delete-bucket">): Decision {
  const { clientId, folder, emptyAt } = command;
  const rows = foldersIn(draft, clientId, folder);
  // Another request has deleted it. A mark would count as a new bucket, and the old settings would be forgotten.
  if (rows.length === 0 && readDeletedBucket(draft, clientId, folder).length > 0) return [];
  if (emptyAt === undefined) return [{ ...bucket, unchangedSince: bucket.unchangedSince ?? index }];
  const marker = markerFile(draft, command);
  if (rows.length === 0 && marker === undefined) return [];
  if ((bucket.unchangedSince ?? Number.POSITIVE_INFINITY) > emptyAt) return refuseNonEmptyBucket();
  return (marker && refuseDestruction(marker, command)) ?? rows.map(({ prefix }) => ({ prefix }));
}

function markerFile(draft: Draft, { clientId, folder }: CommandOf<"delete-bucket">) {
  const file = folder === "" ? undefined : readFile(draft, clientId, folder as FileName);
  return file !== undefined && sizeOf(file) === 0 ? file : undefined;
}
