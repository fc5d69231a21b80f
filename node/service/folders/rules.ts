/**
 * Service operations on folder rules, which set the default replica count, lifecycle and version retention of the files
 * in a folder. Lists, changes and previews rules, and resolves the rules that apply to a file.
 */

import { isDeepStrictEqual } from "node:util";
import { DepositoError, hasCode } from "../../base/errors.ts";
import { filterPaced } from "../../base/flow/pacer.ts";
import { type ClientId } from "../../base/ids.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import { bucketOf } from "../../catalog/folders/folder.ts";
import { type KeptPeriod, readKeptPeriods } from "../../catalog/folders/kept-periods.ts";
import {
  guardPeriods,
  type PeriodRequest,
  requestOfChange,
  requestOfReplacement,
} from "../../catalog/folders/periods.ts";
import {
  foldersAlong,
  foldersAround,
  foldersIn,
  readFolder,
  rulesIn,
  rulesOf,
} from "../../catalog/folders/read-folders.ts";
import { compareNames, type FileName } from "../../catalog/model/names.ts";
import type { ServerSealKind } from "../../catalog/model/types.ts";
import { maxDefaultCount, maxReplicaCount } from "../../catalog/placement/replica-count.ts";
import { readBackupRemote, remoteByRule } from "../../catalog/remotes/read-remotes.ts";
import { readLevel } from "../../catalog/tables/read-rows.ts";
import {
  type FolderRules,
  patchRules,
  type Rules,
  type RulesChange,
  restorableMsOf,
  rulesDigest,
  rulesFor,
  storedChange,
} from "../../catalog/tables/rules.ts";
import { readStoreSettings } from "../../catalog/tables/store-settings.ts";
import { reserveRefusal } from "../../maintenance/disk/capacity.ts";
import { parseCount } from "../placement/replica-count.ts";
import { roomFor } from "../placement/undo-reserve.ts";
import { type FoldersQuery, listFolders } from "../read/folder-list.ts";
import type { Grant } from "../request/grant.ts";
import { checkNewBucket, checkTrashPeriod } from "../request/implied-actions.ts";
import { missingRight } from "../request/missing-right.ts";
import { requireConfigure } from "../request/permissions.ts";
import { proposeOnce, proposeSetting, type SettingContext } from "../request/propose-once.ts";
import type { NamedFile } from "../versions/s3-find.ts";
import { guardLifecycle, throwWithoutClosed } from "./closed-folders.ts";
import { checkFolderLimit, checkRulesSize } from "./limits.ts";
import { moveRules, type RulesAccess, type RulesMoveRequest, type RulesMoveResult } from "./move-rules.ts";
import { confirmationBy, confirmOptOut, hasUnconfirmedOptOut } from "./opt-outs.ts";
import type { FolderOptions } from "./options.ts";
import { planRules, type RulesPlan } from "./rules-plan.ts";
import { summarizeRules } from "./rules-summary.ts";
import { withSeparateTrash, withTrash } from "./trash.ts";

export interface RulesContext extends SettingContext {
  /** Another rule may take over and delete files or unfinished uploads earlier. */
  readonly acceptsEarlierExpiry?: true | undefined;
}
export interface ReplacementContext extends RulesContext {
  /** The change puts or deletes the bucket's lifecycle configuration. */
  readonly isLifecycle?: true | undefined;
  /** The change copies an opt-out that nobody has confirmed, and must not confirm it in passing. */
  readonly copiesOptOut?: boolean;
}
export interface ChangePlan extends RulesPlan {
  /** The change is refused without `acceptsEarlierExpiry`. */
  readonly expiresEarlier: boolean;
}
export type BucketRulesChange = (rules: readonly FolderRules[]) => readonly FolderRules[];

/** `list` and all changes require the action `configure` on the folder or bucket. */
export type RuleOperations = ReturnType<typeof ruleOperations>;

export function ruleOperations(options: FolderOptions) {
  const maxReplicasOf = (file: NamedFile) => {
    const { catalog } = options.replication;
    const members = options.replication.members();
    const remote = remoteByRule(catalog, rulesOf(catalog, file));
    return { total: maxReplicaCount(members, remote), onNodes: maxReplicaCount(members, undefined) };
  };
  const visibleTo = <Entry>(grant: Grant, query: FoldersQuery, entryOf: (rules: FolderRules) => Entry | undefined) =>
    listFolders(options.replication.catalog, grant, query, ({ prefix: folder, rules }) =>
      rules !== undefined && grant.hasRightIn(folder) ? entryOf({ folder, ...rules }) : undefined,
    );
  return {
    /**
     * Lists all rules of a bucket in folder order, also those of closed folders, which the caller must not show.
     * @throws {DepositoError} `forbidden`
     */
    list(grant: Grant, bucket: string): readonly FolderRules[] {
      requireConfigure(grant, bucket, rulesAction);
      return bucketRules(options, grant, bucket);
    },
    /** Lists the rules in and above the folder's bucket that the key may change. @throws {DepositoError} `forbidden` */
    async changeable(grant: Grant, within = ""): Promise<readonly FolderRules[]> {
      requireConfigure(grant, undefined, rulesAction);
      const mayChange = ({ folder }: FolderRules) => grant.may("configure", folder) && !grant.isClosed(folder);
      return await filterPaced(grant.pacer, await rulesAlong(options, grant, within), mayChange);
    },
    /** Lists, in folder order, the rules that apply to some name that the key covers. See `listFolders`. */
    visibleTo,
    /** @throws {DepositoError} `forbidden` */
    summary: (grant: Grant, folder: string) => summarizeRules(options, grant, folder),
    /** The replica count of a new file to which neither a request nor a rule gives one. */
    defaultReplicas: () => defaultCount(options),
    /** How the store encrypts a new file to which no rule applies. */
    defaultEncryption: (): ServerSealKind | undefined => readStoreSettings(options.replication.catalog).encryption,
    /**
     * @throws {DepositoError} `forbidden`, `replicas-out-of-range`, `limit-reached`; `precondition-failed` from the gate
     * in `catalog/folders/periods.ts`; those of `ClusterKeys.current`
     */
    set: (grant: Grant, folder: string, change: RulesChange, context: RulesContext = {}) =>
      setRules(options, grant, folder, change, context),
    /**
     * A dry run of `set`. It accepts an earlier expiry, in order to report it.
     * @throws the same errors as `set`; `upload-aborted` if the client disconnects
     */
    async plan(
      grant: Grant,
      folder: string,
      change: RulesChange,
      { isAborted }: Pick<SettingContext, "isAborted"> = {},
    ): Promise<ChangePlan> {
      const { clientId } = grant;
      const kept = await checkChange(options, grant, folder, change, { acceptsEarlierExpiry: true });
      // The plan counts the files and their bytes.
      if (!grant.may("list", folder)) throw missingRight(grant, "list", folder);
      const expiresEarlier = await checkChange(options, grant, folder, change, {}).then(
        () => false,
        (error: unknown) => hasCode(error, "precondition-failed") || Promise.reject(error),
      );
      const rules = await rulesAlong(options, grant, folder);
      const before = { rules, kept: readKeptPeriods(options.replication.catalog, clientId) };
      const after = { rules: withChange(options, rules, folder, change), kept };
      const optOut = { ...(change.remote && confirmationBy(options, grant)), named: folder };
      return { ...(await planRules(options, { clientId, folder, before, after, optOut, isAborted })), expiresEarlier };
    },
    confirmOptOut: (clientId: ClientId, folder: string) => confirmOptOut(options, clientId, folder),
    /**
     * Replaces the rules of all folders in a bucket atomically. `change` is called again if the rules changed
     * concurrently.
     * @throws the same errors as `set`, and any error from `change`
     */
    replace: (grant: Grant, bucket: string, change: BucketRulesChange, context: ReplacementContext = {}) =>
      replaceRules(options, grant, bucket, change, context),
    /** A dry run of `replace`. @throws the same errors; `upload-aborted` if the client disconnects */
    planReplacement: (grant: Grant, bucket: string, change: BucketRulesChange, context: ReplacementContext) =>
      planReplacement(options, grant, bucket, change, context),
    /**
     * Makes the bucket keep replaced and deleted files for at least `atLeastMs`. It never shortens a period.
     * @throws the same errors as `set`
     */
    async lengthenTrash(grant: Grant, bucket: FileName, atLeastMs: number, context: SettingContext): Promise<void> {
      const { catalog } = options.replication;
      const inForce = () => rulesOf(catalog, { clientId: grant.clientId, name: bucket });
      const change: BucketRulesChange = (rules) => withTrash(rules, bucket, { inForce: inForce(), atLeastMs });
      if (restorableMsOf(inForce()) < atLeastMs) await replaceRules(options, grant, bucket, change, context);
    },
    /**
     * Takes a renamed folder's rules along; see `move-rules.ts`. A restricted key is told that they stay.
     * @throws the same errors as `set`
     */
    move(grant: Grant, request: RulesMoveRequest): Promise<RulesMoveResult> {
      const copiesOptOut = hasUnconfirmedOptOut(options, grant, request.from);
      const context = { isAborted: request.isAborted, acceptsEarlierExpiry: true, copiesOptOut } as const;
      const access: RulesAccess = {
        async read() {
          const rules = await rulesAlong(options, grant, request.from, request.to);
          return await filterPaced(grant.pacer, rules, ({ folder }) => grant.hasRightIn(folder));
        },
        async hasClosedRules(prefix) {
          const inside = bucketRules(options, grant, bucketOf(prefix)).filter(({ folder }) =>
            folder.startsWith(prefix),
          );
          return (await filterPaced(grant.pacer, inside, ({ folder }) => grant.isClosed(folder))).length > 0;
        },
        replace: (bucket, change) => replaceRules(options, grant, bucket, change, context),
      };
      return moveRules(options, grant, access, request);
    },
    /** The rules in and above the bucket, from which `lifecycle/own-rules.ts` picks those that S3 programs see. */
    reportableToS3(grant: Grant, bucket: string): readonly FolderRules[] {
      return rulesIn(foldersAround(options.replication.catalog, grant.clientId, bucket));
    },
    /** Returns the rules that apply to a file, according to the local catalog. */
    of: (file: NamedFile) => rulesOf(options.replication.catalog, file),
    /** Returns the replica count that the file's rules set, capped at the number of nodes and remotes for it. */
    replicasOf(file: NamedFile): number | undefined {
      const { replicas } = rulesOf(options.replication.catalog, file);
      return replicas && Math.min(replicas, maxReplicasOf(file).total);
    },
    /** Returns the highest count that a file of this name may be given, and how many of those replicas nodes can hold. */
    maxReplicasOf,
  };
}

const rulesAction = "see or change the rules of folders";

function defaultCount({ defaultReplicas, replication }: FolderOptions): number {
  return Math.min(defaultReplicas, maxDefaultCount(replication.members()));
}

/** The rules in and above the buckets of these folders. A prefix without a `/` may reach many buckets. */
async function rulesAlong(
  { replication }: FolderOptions,
  { clientId }: Grant,
  ...folders: readonly string[]
): Promise<readonly FolderRules[]> {
  const prefixes = folders.map((folder) => bucketOf(folder) || folder);
  return rulesIn(await foldersAlong(replication.catalog, clientId, prefixes));
}

function bucketRules({ replication }: FolderOptions, grant: Grant, bucket: string): readonly FolderRules[] {
  return rulesIn(foldersIn(replication.catalog, grant.clientId, bucket));
}

/** The rules as `setRules` leaves them. */
function withChange(
  options: FolderOptions,
  rules: readonly FolderRules[],
  folder: string,
  change: RulesChange,
): readonly FolderRules[] {
  const { rows, stored } = prepareChange(options, rules, folder, change);
  return patchRules(rows, folder, stored);
}

/** The rules that `decide` finds, and what it stores in the folder's row. */
export function prepareChange(
  options: FolderOptions,
  rules: readonly FolderRules[],
  folder: string,
  change: RulesChange,
) {
  const level = readLevel(options.replication.catalog);
  const rows = change.s3Versions === undefined ? rules : withSeparateTrash(rules, folder);
  const [before, bucket] = [folder, bucketOf(folder)].map((prefix) => rows.find((row) => row.folder === prefix));
  return { rows, stored: storedChange(level, before, change, bucket) };
}

/**
 * Returns the kept periods that the change would leave.
 * @throws the same errors as `RuleOperations.set`
 */
async function checkChange(
  options: FolderOptions,
  grant: Grant,
  folder: string,
  change: RulesChange,
  { acceptsEarlierExpiry }: RulesContext,
): Promise<readonly KeptPeriod[]> {
  requireConfigure(grant, folder, rulesAction);
  if (change.hasLocks !== undefined)
    requireConfigure(grant, folder, rulesAction, "s3:PutBucketObjectLockConfiguration");
  else if (change.s3Versions !== undefined) requireConfigure(grant, folder, rulesAction, "s3:PutBucketVersioning");
  if (change.encryption !== undefined) requireConfigure(grant, folder, rulesAction, "s3:PutEncryptionConfiguration");
  // Throws if no encryption key is at hand. Without one, the rule would refuse every deposit in the folder.
  if (change.encryption) options.clusterKeys.current();
  await checkNewBucket(options, grant, folder);
  const { catalog } = options.replication;
  const retention = readFolder(catalog, grant.clientId, folder)?.rules?.retention ?? null;
  const changesRetention = change.retention !== undefined && !isDeepStrictEqual(change.retention, retention);
  if (changesRetention && !grant.may("lock", folder, { action: "s3:PutBucketObjectLockConfiguration", isPrefix: true }))
    throw missingRight(grant, "lock", folder);
  const members = options.replication.members();
  const bucket = bucketOf(folder);
  const enclosing = [...new Set(["", bucket])].flatMap((each) => bucketRules(options, grant, each));
  const remote = remoteByRule(catalog, rulesFor(patchRules(enclosing, folder, { remote: change.remote }), folder));
  if (typeof change.remote === "number" && remote === undefined)
    throw new DepositoError("precondition-failed", "the remote is being removed: name another one");
  if (remote !== undefined && remote === readBackupRemote(catalog)?.id)
    throw new DepositoError(
      "precondition-failed",
      "this remote is the backup, which covers every folder that has no remote rule: remove that rule instead",
    );
  parseCount(change.replicas ?? undefined, members, remote);
  parseCount(change.later?.replicas, members, remote);
  const request = requestOfChange(
    folder,
    prepareChange(options, enclosing, folder, change).stored,
    acceptsEarlierExpiry,
  );
  const patch: BucketRulesChange = (rules) => withChange(options, rules, folder, change);
  if (change.restorableMs !== undefined)
    checkTrashPeriod(grant, folder, rulesFor(enclosing, folder), rulesFor(patch(enclosing), folder));
  return (await buildRulesCommand(options, grant, bucket, patch, request)).kept;
}

/** Builds the command that changes a bucket's rules, and checks the limits and the periods. */
async function buildRulesCommand(
  options: FolderOptions,
  grant: Grant,
  bucket: string,
  change: BucketRulesChange,
  request: PeriodRequest,
) {
  const { clientId } = grant;
  const { catalog, applied: index } = options.replication;
  const before = bucketRules(options, grant, bucket);
  const after = change(before);
  const outer = bucket === "" ? [] : bucketRules(options, grant, "");
  const kept = guardPeriods(
    { index, before: [...outer, ...before], after: [...outer, ...after], kept: readKeptPeriods(catalog, clientId) },
    request,
  );
  if ("type" in kept) return await throwWithoutClosed(grant, before, refusalError(kept));
  checkRulesSize(after, before);
  checkFolderLimit(catalog, { clientId, folder: bucket }, "rules", after.length - before.length);
  const at = options.clock.wallMs();
  const command = {
    type: "set-bucket-rules",
    clientId,
    folder: bucket,
    at,
    seen: rulesDigest(before),
    rules: after,
  } as const;
  return { command, kept };
}

/**
 * A higher replica count fills the disks, and so do the files that return from a remote. The leader then evicts the undo
 * history of other folders. A restricted key must not cause that. Nobody knows how much space there will be later, so
 * it cannot make counts rise with age at all. `change` gets the rules of the folder's bucket.
 * @throws {DepositoError} `not-enough-space`, `forbidden`
 */
async function requireRoom(
  options: FolderOptions,
  grant: Grant,
  folder: string,
  change: BucketRulesChange,
  { isAborted }: SettingContext,
): Promise<void> {
  if (grant.hasFullAccess) return;
  const [bucket, { clientId }] = [bucketOf(folder), grant];
  const inBucket = bucketRules(options, grant, bucket);
  const changed = change(inBucket);
  const placementIn = (rows: readonly FolderRules[]) =>
    rows.flatMap((row) =>
      (row.replicas ?? row.later ?? row.remote) ? [[row.folder, row.replicas, row.later, row.remote]] : [],
    );
  if (isDeepStrictEqual(placementIn(inBucket), placementIn(changed))) return;
  const before = await rulesAlong(options, grant, bucket);
  const after = withRulesOfBucket(before, bucket, changed);
  const riseOf = ({ later, replicas }: Rules) =>
    Math.max(0, (later?.replicas ?? 0) - (replicas ?? defaultCount(options)));
  const affected = [...before, ...changed].map((row) => row.folder).filter((each) => each.startsWith(folder));
  if (affected.some((each) => riseOf(rulesFor(after, each)) > riseOf(rulesFor(before, each)))) throw riseRefusal();

  const kept = readKeptPeriods(options.replication.catalog, clientId);
  const bytesToCopy = async (rules: readonly FolderRules[]) => {
    const periods = { before: { rules: before, kept }, after: { rules, kept } };
    const { recounted, remote } = await planRules(options, { clientId, folder, ...periods, isAborted });
    return recounted.bytesToCopy + (remote?.returned.bytes ?? 0);
  };
  // Without a count for new files, older ones keep what an earlier rule gave them, which may be below the default.
  const aged = after.map((row) => {
    const isNew = !isDeepStrictEqual(row.later, before.find((old) => old.folder === row.folder)?.later);
    return row.later !== undefined && isNew ? { ...row, later: { ...row.later, afterMs: 0 } } : row;
  });
  const hasNewAge = !isDeepStrictEqual(aged, after);
  const roomBytes = roomFor(options, grant);
  if (roomBytes === undefined && !hasNewAge) return;
  const bytesNow = await bytesToCopy(after);
  if (roomBytes !== undefined && bytesNow > roomBytes) throw reserveRefusal();
  if (hasNewAge && (await bytesToCopy(aged)) > bytesNow) throw riseRefusal();
}

function riseRefusal(): DepositoError {
  return new DepositoError(
    "forbidden",
    "this key may not make replica counts rise with age, because that could evict files from the trash later: ask the owner, who can set this rule with a key that has full access",
  );
}

function withRulesOfBucket(all: readonly FolderRules[], bucket: string, inBucket: readonly FolderRules[]) {
  const others = all.filter((row) => bucketOf(row.folder) !== bucket);
  return [...others, ...inBucket].sort((one, other) => compareNames(one.folder, other.folder));
}

async function planReplacement(
  options: FolderOptions,
  grant: Grant,
  bucket: string,
  change: BucketRulesChange,
  context: ReplacementContext,
): Promise<ChangePlan> {
  const { clientId } = grant;
  requireConfigure(grant, bucket, rulesAction);
  if (!grant.may("list", bucket)) throw missingRight(grant, "list", bucket);
  if (context.isLifecycle) await guardLifecycleChange(options, grant, bucket, change);
  const { kept } = await buildRulesCommand(options, grant, bucket, change, requestOfReplacement(context));
  const rules = await rulesAlong(options, grant, bucket);
  const before = { rules, kept: readKeptPeriods(options.replication.catalog, clientId) };
  const after = { rules: withRulesOfBucket(rules, bucket, change(bucketRules(options, grant, bucket))), kept };
  const optOut = confirmationBy(options, grant);
  const plan = await planRules(options, {
    clientId,
    folder: bucket,
    before,
    after,
    optOut,
    isAborted: context.isAborted,
  });
  return { ...plan, expiresEarlier: false };
}

/** The new configuration counts too: it would delete files in the closed folder, and could not be read back. */
async function guardLifecycleChange(
  options: FolderOptions,
  grant: Grant,
  bucket: string,
  change: BucketRulesChange,
): Promise<void> {
  if (grant.knowsAllIn(bucket)) return;
  const rows = bucketRules(options, grant, bucket);
  await guardLifecycle(grant, bucket, rows);
  try {
    await guardLifecycle(grant, bucket, change(rows));
  } catch (error) {
    await throwWithoutClosed(grant, rows, error);
  }
}

/** Implements `RuleOperations.replace`. */
export async function replaceRules(
  options: FolderOptions,
  grant: Grant,
  bucket: string,
  change: BucketRulesChange,
  context: ReplacementContext,
): Promise<void> {
  requireConfigure(grant, bucket, rulesAction);
  await checkNewBucket(options, grant, bucket);
  const { isLifecycle, acceptsEarlierExpiry } = context;
  if (isLifecycle) await guardLifecycleChange(options, grant, bucket, change);
  await requireRoom(options, grant, bucket, change, context);
  for (;;) {
    const { command } = await buildRulesCommand(options, grant, bucket, change, requestOfReplacement(context));
    const flags = { isLifecycle, acceptsEarlierExpiry, ...(!context.copiesOptOut && confirmationBy(options, grant)) };
    const outcome = await proposeOnce(options.replication, { ...command, ...flags }, context, grant);
    if (outcome.type !== "refused") return;
    // Retry after a concurrent change of the rules; this node has applied that change by now.
    if (command.seen === rulesDigest(bucketRules(options, grant, bucket))) throw refusalError(outcome);
    if (isLifecycle) await guardLifecycleChange(options, grant, bucket, change);
  }
}

/** Changes no period that is in force, so it may be done although the request that needs it then fails. */
async function separateTrash(options: FolderOptions, grant: Grant, bucket: string): Promise<void> {
  const change: BucketRulesChange = (rules) => withSeparateTrash(rules, bucket);
  const before = bucketRules(options, grant, bucket);
  if (!isDeepStrictEqual(change(before), before)) await replaceRules(options, grant, bucket, change, {});
}

/** Implements `RuleOperations.set`. */
export async function setRules(
  options: FolderOptions,
  grant: Grant,
  folder: string,
  change: RulesChange,
  context: RulesContext,
): Promise<FolderRules> {
  const { replication } = options;
  const { clientId } = grant;
  await checkChange(options, grant, folder, change, context);
  await requireRoom(options, grant, folder, (rules) => withChange(options, rules, folder, change), context);
  if (change.s3Versions !== undefined) await separateTrash(options, grant, folder);
  const { acceptsEarlierExpiry } = context;
  const command = {
    type: "set-rules",
    clientId,
    folder,
    ...change,
    at: options.clock.wallMs(),
    acceptsEarlierExpiry,
  } as const;
  await proposeSetting(
    replication,
    { ...command, ...(change.remote && confirmationBy(options, grant)) },
    context,
    grant,
  );
  return { folder, ...readFolder(replication.catalog, clientId, folder)?.rules };
}
