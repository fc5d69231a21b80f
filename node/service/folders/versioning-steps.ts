/**
 * Changes a bucket's versioning together with the limit on its S3 versions. That takes up to three commands:
 *
 *   lift     removes the old limits: the bucket's own period, and the lifecycle rules that only limit versions
 *   status   sets the status, and the new period
 *   count    adds the lifecycle rule for the new number of versions
 *
 * An old limit is never in force beside a new one. So wherever the change stops, it has deleted no more than its dry
 * run reported. The dry run passes the same steps through the same gate (`catalog/folders/periods.ts`).
 */

import { isDeepStrictEqual } from "node:util";
import { DepositoError } from "../../base/errors.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import { readKeptPeriods } from "../../catalog/folders/kept-periods.ts";
import { guardPeriods, requestOfChange, requestOfReplacement } from "../../catalog/folders/periods.ts";
import { foldersAround, rulesIn } from "../../catalog/folders/read-folders.ts";
import { refuseLockWithoutVersioning } from "../../catalog/model/stored-refusals.ts";
import {
  type FolderRules,
  ownS3VersionsMs,
  patchRules,
  type RulesChange,
  rulesFor,
  type S3Versions,
  trashPeriodMs,
  withOwnRules,
} from "../../catalog/tables/rules.ts";
import type { Periods } from "../../catalog/versions/expiry.ts";
import type { Grant } from "../request/grant.ts";
import { checkTrashPeriod } from "../request/implied-actions.ts";
import { missingRight } from "../request/missing-right.ts";
import { requireConfigure } from "../request/permissions.ts";
import type { SettingContext } from "../request/propose-once.ts";
import { configuredActions, dayMs } from "./lifecycle/folder-rules.ts";
import type { FolderOptions } from "./options.ts";
import { type BucketRulesChange, prepareChange, replaceRules, setRules } from "./rules.ts";
import { planRules, type RulesPlan } from "./rules-plan.ts";
import { type HistoryLimits, historyLimitsOf } from "./rules-summary.ts";

export interface VersioningRequest {
  readonly bucket: string;
  readonly status: S3Versions;
  /** Omitted if the limits stay as they are. */
  readonly limit?: VersionLimit | undefined;
}

interface VersionLimit {
  readonly periodMs: number | undefined;
  /** Removes the lifecycle rules that only limit versions. Returns its argument if there are none. */
  readonly withoutRules: BucketRulesChange;
  readonly withCountRule: BucketRulesChange | undefined;
}

type Step =
  | { readonly type: "lift" | "count"; readonly change: BucketRulesChange }
  | { readonly type: "status"; readonly change: RulesChange };

/** @throws the same errors as `RuleOperations.plan` */
export async function planVersioning(
  options: FolderOptions,
  grant: Grant,
  request: VersioningRequest,
  { isAborted }: Pick<SettingContext, "isAborted">,
): Promise<RulesPlan & { readonly history: HistoryLimits }> {
  const { bucket: folder } = request;
  if (!grant.may("list", folder)) throw missingRight(grant, "list", folder);
  const { before, after } = rehearse(options, grant, request);
  const plan = await planRules(options, { clientId: grant.clientId, folder, before, after, isAborted });
  return { ...plan, history: historyLimitsOf(rulesFor(after.rules, folder)) };
}

/** @throws the same errors as `RuleOperations.set` */
export async function limitVersions(
  options: FolderOptions,
  grant: Grant,
  request: VersioningRequest,
  contextFor: (step: string) => SettingContext,
): Promise<void> {
  const { bucket } = request;
  const isDone = (step: Step["type"]) =>
    (contextFor(step).idempotency?.storedResponse(options.replication.catalog)?.type ?? "refused") !== "refused";
  if (isDone(request.limit?.withCountRule ? "count" : "status")) return;
  for (const [index, step] of rehearse(options, grant, request).steps.entries()) {
    const context = contextFor(step.type);
    try {
      if (step.type === "status") await setRules(options, grant, bucket, step.change, context);
      else await replaceRules(options, grant, bucket, step.change, { ...context, isLifecycle: true });
    } catch (error) {
      if (index === 0 || !(error instanceof DepositoError)) throw error;
      const message = `${bucket} may keep its versions without a limit until you repeat this change: ${error.message}`;
      throw new DepositoError(error.code, message, { cause: error });
    }
  }
}

/** Takes all steps on a copy of the rules, so that a refusal comes before the first change. */
function rehearse(options: FolderOptions, grant: Grant, request: VersioningRequest) {
  const { catalog, applied: index } = options.replication;
  const { bucket, limit } = request;
  requireConfigure(grant, bucket, "change a bucket's versioning", "s3:PutBucketVersioning");
  if (limit !== undefined) requireConfigure(grant, bucket, "limit a bucket's versions", "s3:PutLifecycleConfiguration");
  const before: Periods = {
    rules: rulesIn(foldersAround(catalog, grant.clientId, bucket)),
    kept: readKeptPeriods(catalog, grant.clientId),
  };
  const steps = stepsOf(before.rules, request);
  let after = before;
  for (const step of steps) {
    const { rows, rules, named } = takeStep(options, after.rules, bucket, step);
    if (step.type === "status" && limit?.periodMs !== undefined)
      checkTrashPeriod(grant, bucket, rulesFor(rows, bucket), rulesFor(rules, bucket));
    const kept = guardPeriods({ index, before: rows, after: rules, kept: after.kept }, named);
    if ("type" in kept) throw refusalError(kept);
    after = { rules, kept };
  }
  return { steps, before, after };
}

/** `rows` are the rules that the step's command finds, and `rules` those that it leaves. */
function takeStep(options: FolderOptions, before: readonly FolderRules[], bucket: string, step: Step) {
  if (step.type !== "status")
    return { rows: before, rules: step.change(before), named: requestOfReplacement({ isLifecycle: true }) };
  const { rows, stored } = prepareChange(options, before, bucket, step.change);
  return { rows, rules: patchRules(rows, bucket, stored), named: requestOfChange(bucket, stored) };
}

function stepsOf(rules: readonly FolderRules[], { bucket, status, limit }: VersioningRequest): readonly Step[] {
  const { hasLocks, s3Versions } = rulesFor(rules, bucket);
  if (status === "suspended" && hasLocks) throw refusalError(refuseLockWithoutVersioning());
  if (status === "suspended" && s3Versions === undefined) return [];
  if (limit === undefined) return [{ type: "status", change: { s3Versions: status } }];
  const { periodMs, withoutRules, withCountRule } = limit;
  const withoutLimits: BucketRulesChange = (rows) => {
    const others = withoutRules(rows);
    requireNoOtherLimit(others, bucket);
    return others;
  };
  const remaining = withoutLimits(rules);
  const lift: BucketRulesChange = (rows) => withoutOwnPeriod(withoutLimits(rows), bucket);
  // A period replaces another one in a single command.
  const needsLift = !isDeepStrictEqual(periodMs === undefined ? lift(rules) : remaining, rules);
  const steps: Step[] = needsLift ? [{ type: "lift", change: lift }] : [];
  steps.push({ type: "status", change: { s3Versions: status, restorableMs: periodMs } });
  return withCountRule === undefined ? steps : [...steps, { type: "count", change: withCountRule }];
}

/** A lifecycle rule that stays and limits all versions would go on deleting what the request asks to keep. */
function requireNoOtherLimit(remaining: readonly FolderRules[], bucket: string): void {
  const periodMs = configuredActions(remaining, bucket).get(bucket)?.s3VersionsMs;
  const { keepsNewest } = historyLimitsOf({ ...rulesFor(remaining, bucket), s3Versions: "enabled" });
  if (periodMs === undefined && keepsNewest === undefined) return;
  const limit = periodMs === undefined ? `except for the newest ${keepsNewest}` : `after ${periodMs / dayMs} days`;
  throw new DepositoError(
    "precondition-failed",
    `a lifecycle rule that also does other things deletes these versions ${limit}: change that rule instead`,
  );
}

/** The trash keeps its period, also if it shared that with the S3 versions. */
function withoutOwnPeriod(rules: readonly FolderRules[], bucket: string): readonly FolderRules[] {
  const row = rules.find(({ folder }) => folder === bucket);
  if (row?.s3Versions === undefined || ownS3VersionsMs(row) === undefined) return rules;
  const trashMs = trashPeriodMs(row) ?? null;
  return patchRules(rules, bucket, { ...withOwnRules(row, { s3VersionsMs: null }, row), trashMs });
}
