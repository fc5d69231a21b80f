/**
 * Service operations on folder rules, which set the default replica count, lifecycle and version retention of the files
 * in a folder. Lists, changes and previews rules, and resolves the rules that apply to a file.
 */

import { DepositoError } from "../../base/errors.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import { bucketOf } from "../../catalog/folders/folder.ts";
import { allFolders, foldersIn, readFolder, rulesIn, rulesOf } from "../../catalog/folders/read-folders.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import { maxDefaultCount, maxReplicaCount } from "../../catalog/placement/replica-count.ts";
import { remoteByRule } from "../../catalog/remotes/read-remotes.ts";
import {
  type FolderRules,
  patchRules,
  type Rules,
  type RulesChange,
  rulesDigest,
  rulesFor,
} from "../../catalog/tables/rules.ts";
import { parseCount } from "../placement/replica-count.ts";
import type { Grant } from "../request/grant.ts";
import { requireFullAccess } from "../request/permissions.ts";
import { proposeOnce, proposeSetting, type SettingContext } from "../request/propose-once.ts";
import { ensureBucketMarker, isLegacyLevel, tryLegacyWrite, withBucketRules } from "./legacy-buckets.ts";
import { checkFolderLimit, checkRulesSize } from "./limits.ts";
import type { FolderOptions } from "./options.ts";
import { planRules, type RulesPlan } from "./rules-plan.ts";

type BucketRulesChange = (rules: readonly FolderRules[]) => readonly FolderRules[];

/** `list` and all changes require a key with full access. */
export interface RuleOperations {
  /**
   * Lists the client's rules in folder order; with `bucket`, only that bucket's.
   * @throws {DepositoError} `forbidden`
   */
  list(grant: Grant, bucket?: string): Promise<readonly FolderRules[]>;
  /** Lists, in folder order, the rules that apply to some name that the key covers. */
  visibleTo(grant: Grant): Promise<readonly FolderRules[]>;
  /** The replica count of a new file to which neither a request nor a rule gives one. */
  defaultReplicas(): number;
  /** @throws {DepositoError} `forbidden`, `replicas-out-of-range`, `limit-reached` */
  set(grant: Grant, folder: string, change: RulesChange, context?: SettingContext): Promise<FolderRules>;
  /** A dry run of `set`. @throws the same errors as `set`; `upload-aborted` if the client disconnects */
  plan(
    grant: Grant,
    folder: string,
    change: RulesChange,
    context?: Pick<SettingContext, "isAborted">,
  ): Promise<RulesPlan>;
  /**
   * Replaces the rules of all folders in a bucket atomically. `change` is called again if the rules changed
   * concurrently.
   * @throws the same errors as `set`, and any error from `change`
   */
  replace(grant: Grant, bucket: string, change: BucketRulesChange, context?: SettingContext): Promise<void>;
  /** Returns the rules that apply to a file, according to the local catalog. */
  of(file: Pick<FileRecord, "clientId" | "name">): Rules;
  /** Returns the replica count that the file's rules set, capped at the number of nodes and remotes for it. */
  replicasOf(file: Pick<FileRecord, "clientId" | "name">): number | undefined;
  /** Returns the highest count that a file of this name may be given, and how many of those replicas nodes can hold. */
  maxReplicasOf(file: Pick<FileRecord, "clientId" | "name">): { readonly total: number; readonly onNodes: number };
}

export function ruleOperations(options: FolderOptions): RuleOperations {
  const maxReplicasOf: RuleOperations["maxReplicasOf"] = (file) => {
    const { catalog } = options.replication;
    const members = options.replication.members();
    const remote = remoteByRule(catalog, rulesOf(catalog, file));
    return { total: maxReplicaCount(members, remote), onNodes: maxReplicaCount(members, undefined) };
  };
  return {
    list: async (grant, bucket) =>
      bucket === undefined ? await allRules(options, grant) : bucketRules(options, grant, bucket),
    visibleTo: async (grant) =>
      rulesIn(await allFolders(options.replication.catalog, grant.clientId)).filter(({ folder }) =>
        grant.folders.some((own) => own.startsWith(folder) || folder.startsWith(own)),
      ),
    defaultReplicas: () => Math.min(options.defaultReplicas, maxDefaultCount(options.replication.members())),
    set: (grant, folder, change, context = {}) => setRules(options, grant, folder, change, context),
    async plan(grant, folder, change, { isAborted } = {}) {
      await checkChange(options, grant, folder, change);
      const before = await allRules(options, grant);
      const after = patchRules(before, folder, change);
      return await planRules(options, { clientId: grant.clientId, folder, before, after, isAborted });
    },
    replace: (grant, bucket, change, context = {}) => replaceRules(options, grant, bucket, change, context),
    of: (file) => rulesOf(options.replication.catalog, file),
    replicasOf(file) {
      const { replicas } = rulesOf(options.replication.catalog, file);
      return replicas && Math.min(replicas, maxReplicasOf(file).total);
    },
    maxReplicasOf,
  };
}

const rulesAction = "see or change the rules of folders";

async function allRules({ replication }: FolderOptions, grant: Grant): Promise<readonly FolderRules[]> {
  requireFullAccess(grant, rulesAction);
  return rulesIn(await allFolders(replication.catalog, grant.clientId));
}

function bucketRules({ replication }: FolderOptions, grant: Grant, bucket: string): readonly FolderRules[] {
  requireFullAccess(grant, rulesAction);
  return rulesIn(foldersIn(replication.catalog, grant.clientId, bucket));
}

/** @throws the same errors as `RuleOperations.set` */
async function checkChange(options: FolderOptions, grant: Grant, folder: string, change: RulesChange): Promise<void> {
  const { catalog } = options.replication;
  const members = options.replication.members();
  const bucket = bucketOf(folder);
  const enclosing = [...new Set(["", bucket])].flatMap((each) => bucketRules(options, grant, each));
  const remote = remoteByRule(catalog, rulesFor(patchRules(enclosing, folder, change), folder));
  if (typeof change.remote === "number" && remote === undefined)
    throw new DepositoError("precondition-failed", "the remote is being removed: name another one");
  if (change.remote === "none" && isLegacyLevel(options))
    throw new DepositoError(
      "remote-unknown",
      "remotes need cluster level 4: an operator must finish the upgrade first",
    );
  parseCount(change.replicas ?? undefined, members, remote);
  parseCount(change.later?.replicas, members, remote);
  await buildRulesCommand(options, grant, bucket, (rules) => patchRules(rules, folder, change));
}

/** Builds the command that changes a bucket's rules, and checks the limits. */
async function buildRulesCommand(options: FolderOptions, grant: Grant, bucket: string, change: BucketRulesChange) {
  const { clientId } = grant;
  const before = bucketRules(options, grant, bucket);
  const rules = change(before);
  const command = isLegacyLevel(options)
    ? withBucketRules(options, grant, bucket, rules)
    : ({
        type: "set-bucket-rules",
        clientId,
        folder: bucket,
        at: options.clock.wallMs(),
        seen: rulesDigest(before),
        rules,
      } as const);
  checkRulesSize(rules, before, "the bucket");
  await checkFolderLimit(options.replication.catalog, clientId, "rules", rules.length - before.length);
  return command;
}

async function replaceRules(
  options: FolderOptions,
  grant: Grant,
  bucket: string,
  change: BucketRulesChange,
  context: SettingContext,
): Promise<void> {
  for (;;) {
    const command = await buildRulesCommand(options, grant, bucket, change);
    const isForLevel3 = command.type === "replace-rules";
    const hasLifecycle = command.rules.some(({ folder, lifecycle }) => folder === bucket && lifecycle !== undefined);
    if (isForLevel3 && hasLifecycle) await ensureBucketMarker(options, grant, bucket);
    const outcome = await proposeOnce(options.replication, command, context, grant);
    if (outcome.type !== "refused") return;
    // Retry after a concurrent change of the rules or the level; this node has applied that change by now.
    const isStale =
      command.type === "set-bucket-rules" && command.seen !== rulesDigest(bucketRules(options, grant, bucket));
    if (!(isForLevel3 ? outcome.code === "precondition-failed" || !isLegacyLevel(options) : isStale))
      throw refusalError(outcome);
  }
}

/** Implements `RuleOperations.set`. */
export async function setRules(
  options: FolderOptions,
  grant: Grant,
  folder: string,
  change: RulesChange,
  context: SettingContext,
): Promise<FolderRules> {
  const { replication } = options;
  const { clientId } = grant;
  await checkChange(options, grant, folder, change);
  if (change.hasLocks === true) await tryLegacyWrite(options, () => ensureBucketMarker(options, grant, folder));
  const time = isLegacyLevel(options) ? {} : { at: options.clock.wallMs() };
  // Below level 4 no folder has a remote to remove, and the log cannot carry the field.
  const remote = isLegacyLevel(options) ? undefined : change.remote;
  await proposeSetting(
    replication,
    { type: "set-rules", clientId, folder, ...change, remote, ...time },
    context,
    grant,
  );
  return { folder, ...readFolder(replication.catalog, clientId, folder)?.rules };
}
