import { bucketOf } from "../catalog/folders/folder.ts";
import { allFolders, foldersIn, readFolder, rulesIn, rulesOf } from "../catalog/folders/lookup.ts";
import { storingMembers } from "../catalog/members.ts";
import { refusalError } from "../catalog/refusal-error.ts";
import { changedRules, type FolderRules, markOfRules, type Rules, type RulesChange } from "../catalog/rules.ts";
import type { FileRecord } from "../catalog/types.ts";
import { requireWhole } from "./allowed.ts";
import { requireFewFolders, requireSmallRules } from "./folders/limits.ts";
import type { FolderOptions } from "./folders/options.ts";
import type { Grant } from "./grant.ts";
import { type AskedSetting, orderOnce, orderSetting } from "./order-once.ts";
import { isReleased, keepBucket, withBucketRules } from "./released/buckets.ts";
import { parseCount } from "./replica-count.ts";
import { planRules, type RulesPlan } from "./rules-plan.ts";

type BucketRulesChange = (rules: readonly FolderRules[]) => readonly FolderRules[];

/** The rules of a client's folders. A key that may not do all that the client may is refused. */
export interface RuleVerbs {
  /** In the order of the folders; with `bucket`, only those in it. @throws {DepositoError} `forbidden` */
  list(grant: Grant, bucket?: string): Promise<readonly FolderRules[]>;
  /** @throws likewise, `replicas-out-of-range`, `limit-reached` */
  set(grant: Grant, folder: string, change: RulesChange, asked?: AskedSetting): Promise<FolderRules>;
  /** @throws likewise, `upload-aborted` once the client has left */
  plan(grant: Grant, folder: string, change: RulesChange, asked?: Pick<AskedSetting, "hasLeft">): Promise<RulesPlan>;
  /** Changes all folders of a bucket at once. `change` is called again where they were changed meanwhile. @throws as `set`, and what `change` throws */
  replace(grant: Grant, bucket: string, change: BucketRulesChange, asked?: AskedSetting): Promise<void>;
  /** What holds for a file, by what this node has applied. */
  of(file: Pick<FileRecord, "clientId" | "name">): Rules;
  /** The replica count that those rules set, as far as there are nodes for it. */
  replicasOf(file: Pick<FileRecord, "clientId" | "name">): number | undefined;
}

export function ruleVerbs(options: FolderOptions): RuleVerbs {
  return {
    list: async (grant, bucket) =>
      bucket === undefined ? await allRules(options, grant) : bucketRules(options, grant, bucket),
    set: (grant, folder, change, asked = {}) => setRules(options, grant, folder, change, asked),
    async plan(grant, folder, change, { hasLeft } = {}) {
      await checkChange(options, grant, folder, change);
      const before = await allRules(options, grant);
      const after = changedRules(before, folder, change);
      return await planRules(options, { clientId: grant.clientId, folder, before, after, hasLeft });
    },
    replace: (grant, bucket, change, asked = {}) => replaceRules(options, grant, bucket, change, asked),
    of: (file) => rulesOf(options.replication.catalog, file),
    replicasOf(file) {
      const { replicas } = rulesOf(options.replication.catalog, file);
      return replicas && Math.min(replicas, storingMembers(options.replication.members()).length);
    },
  };
}

const seeOrChange = "see or change the rules of folders";

async function allRules({ replication }: FolderOptions, grant: Grant): Promise<readonly FolderRules[]> {
  requireWhole(grant, seeOrChange);
  return rulesIn(await allFolders(replication.catalog, grant.clientId));
}

function bucketRules({ replication }: FolderOptions, grant: Grant, bucket: string): readonly FolderRules[] {
  requireWhole(grant, seeOrChange);
  return rulesIn(foldersIn(replication.catalog, grant.clientId, bucket));
}

/** @throws as `RuleVerbs.set` */
async function checkChange(options: FolderOptions, grant: Grant, folder: string, change: RulesChange): Promise<void> {
  const members = options.replication.members();
  parseCount(change.replicas ?? undefined, members);
  parseCount(change.later?.replicas, members);
  await replacement(options, grant, bucketOf(folder), (rules) => changedRules(rules, folder, change));
}

/** The command that changes the rules of a bucket, within the limits. */
async function replacement(options: FolderOptions, grant: Grant, bucket: string, change: BucketRulesChange) {
  const { clientId } = grant;
  const before = bucketRules(options, grant, bucket);
  const rules = change(before);
  const command = isReleased(options)
    ? withBucketRules(options, grant, bucket, rules)
    : ({
        type: "set-bucket-rules",
        clientId,
        folder: bucket,
        at: options.clock.wallMs(),
        seen: markOfRules(before),
        rules,
      } as const);
  requireSmallRules(rules, before, "the bucket");
  await requireFewFolders(options.replication.catalog, clientId, "rules", rules.length - before.length);
  return command;
}

async function replaceRules(
  options: FolderOptions,
  grant: Grant,
  bucket: string,
  change: BucketRulesChange,
  asked: AskedSetting,
): Promise<void> {
  for (;;) {
    const command = await replacement(options, grant, bucket, change);
    const isForLevel3 = command.type === "replace-rules";
    const hasLifecycle = command.rules.some(({ folder, lifecycle }) => folder === bucket && lifecycle !== undefined);
    if (isForLevel3 && hasLifecycle) await keepBucket(options, grant, bucket);
    const outcome = await orderOnce(options.replication, command, asked, grant);
    if (outcome.type !== "refused") return;
    // This node has applied by now what it had not seen: other rules, or a higher level.
    if (outcome.code !== "precondition-failed" && !(isForLevel3 && !isReleased(options))) throw refusalError(outcome);
  }
}

/** As `RuleVerbs.set`. */
export async function setRules(
  options: FolderOptions,
  grant: Grant,
  folder: string,
  change: RulesChange,
  asked: AskedSetting,
): Promise<FolderRules> {
  const { replication } = options;
  const { clientId } = grant;
  await checkChange(options, grant, folder, change);
  const time = isReleased(options) ? {} : { at: options.clock.wallMs() };
  await orderSetting(replication, { type: "set-rules", clientId, folder, ...change, ...time }, asked, grant);
  return { folder, ...readFolder(replication.catalog, clientId, folder)?.rules };
}
