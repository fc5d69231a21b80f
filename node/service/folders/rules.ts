import { refusalError } from "../../catalog/commands/refusal-error.ts";
import { bucketOf } from "../../catalog/folders/folder.ts";
import { allFolders, foldersIn, readFolder, rulesIn, rulesOf } from "../../catalog/folders/read-folders.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import { storingMembers } from "../../catalog/placement/members.ts";
import { type FolderRules, patchRules, type Rules, type RulesChange, rulesDigest } from "../../catalog/tables/rules.ts";
import { parseCount } from "../placement/replica-count.ts";
import type { Grant } from "../request/grant.ts";
import { requireFullAccess } from "../request/permissions.ts";
import { proposeOnce, proposeSetting, type SettingContext } from "../request/propose-once.ts";
import { ensureBucketMarker, isLegacyLevel, withBucketRules } from "./legacy-buckets.ts";
import { checkFolderLimit, checkRulesSize } from "./limits.ts";
import type { FolderOptions } from "./options.ts";
import { planRules, type RulesPlan } from "./rules-plan.ts";

type BucketRulesChange = (rules: readonly FolderRules[]) => readonly FolderRules[];

/** The rules of a client's folders. A key that may not do all that the client may is refused. */
export interface RuleOperations {
  /** In the order of the folders; with `bucket`, only those in it. @throws {DepositoError} `forbidden` */
  list(grant: Grant, bucket?: string): Promise<readonly FolderRules[]>;
  /** @throws likewise, `replicas-out-of-range`, `limit-reached` */
  set(grant: Grant, folder: string, change: RulesChange, context?: SettingContext): Promise<FolderRules>;
  /** @throws likewise, `upload-aborted` once the client has left */
  plan(
    grant: Grant,
    folder: string,
    change: RulesChange,
    context?: Pick<SettingContext, "isAborted">,
  ): Promise<RulesPlan>;
  /** Changes all folders of a bucket at once. `change` is called again where they were changed meanwhile. @throws as `set`, and what `change` throws */
  replace(grant: Grant, bucket: string, change: BucketRulesChange, context?: SettingContext): Promise<void>;
  /** What holds for a file, by what this node has applied. */
  of(file: Pick<FileRecord, "clientId" | "name">): Rules;
  /** The replica count that those rules set, as far as there are nodes for it. */
  replicasOf(file: Pick<FileRecord, "clientId" | "name">): number | undefined;
}

export function ruleOperations(options: FolderOptions): RuleOperations {
  return {
    list: async (grant, bucket) =>
      bucket === undefined ? await allRules(options, grant) : bucketRules(options, grant, bucket),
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
      return replicas && Math.min(replicas, storingMembers(options.replication.members()).length);
    },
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

/** @throws as `RuleOperations.set` */
async function checkChange(options: FolderOptions, grant: Grant, folder: string, change: RulesChange): Promise<void> {
  const members = options.replication.members();
  parseCount(change.replicas ?? undefined, members);
  parseCount(change.later?.replicas, members);
  await buildRulesCommand(options, grant, bucketOf(folder), (rules) => patchRules(rules, folder, change));
}

/** The command that changes the rules of a bucket, within the limits. */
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
    // This node has applied by now what it had not seen: other rules, or a higher level.
    if (outcome.code !== "precondition-failed" && !(isForLevel3 && !isLegacyLevel(options)))
      throw refusalError(outcome);
  }
}

/** As `RuleOperations.set`. */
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
  const time = isLegacyLevel(options) ? {} : { at: options.clock.wallMs() };
  await proposeSetting(replication, { type: "set-rules", clientId, folder, ...change, ...time }, context, grant);
  return { folder, ...readFolder(replication.catalog, clientId, folder)?.rules };
}
