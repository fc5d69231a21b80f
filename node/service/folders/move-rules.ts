/**
 * Takes the rules of a renamed folder and its subfolders to the new name. Whoever moves the files, as `folder-moves.ts`
 * does, asks before and after:
 *
 *   copy the rules ──► the files move ──► remove the rules from the source, if it is empty
 *
 * Each call does as much as is safe at that moment and remembers nothing, so an interrupted rename can be repeated.
 */

import { isDeepStrictEqual } from "node:util";
import { hasCode } from "../../base/errors.ts";
import { bucketOf } from "../../catalog/folders/folder.ts";
import { earlierExpiries } from "../../catalog/folders/periods.ts";
import { uploadOutcomeOf, uploadTargetName } from "../../catalog/model/multipart-names.ts";
import { compareNames, parseFileName } from "../../catalog/model/names.ts";
import type { CatalogView } from "../../catalog/model/types.ts";
import { remoteByRule } from "../../catalog/remotes/read-remotes.ts";
import { fileRange, rangeFrom } from "../../catalog/tables/keys.ts";
import {
  type FolderRules,
  keepsVersionsForever,
  ownS3VersionsMs,
  patchRules,
  type Rules,
  restorablePeriodMs,
  rulesFor,
  trashPeriodMs,
} from "../../catalog/tables/rules.ts";
import { leavesPolicy, refuseUnguardedRename } from "../access/lasting-denials.ts";
import { uploadsTo } from "../multipart/find-uploads.ts";
import type { Grant } from "../request/grant.ts";
import { separateLifecycle } from "./lifecycle/folder-rules.ts";
import type { FolderOptions } from "./options.ts";

export interface RulesMoveRequest {
  /** Both end with `/`, and `to` does not lie in `from`. */
  readonly from: string;
  readonly to: string;
  readonly isDryRun: boolean;
  readonly isAborted: () => boolean;
}

/** `reason` says why the source still has rules. */
export type RulesMoveResult =
  | { readonly outcome: "none" | "moved" }
  | {
      readonly outcome: "copied";
      readonly reason: "source-has-files" | "source-has-versions" | "s3-settings";
    }
  | {
      readonly outcome: "stayed";
      readonly reason:
        | "destination-has-files"
        | "destination-has-rules"
        | "restricted-key"
        | "s3-settings"
        | "too-many-rules";
    };

/** The rules in and above both buckets, as far as the key may see and change them. */
export interface RulesAccess {
  read(): Promise<readonly FolderRules[]>;
  /** Whether `read` omits rules under the prefix because their folder is closed to the key. */
  hasClosedRules(prefix: string): Promise<boolean>;
  /** Changes one bucket's rules atomically, and accepts that files in it expire earlier. */
  replace(bucket: string, change: (rules: readonly FolderRules[]) => readonly FolderRules[]): Promise<void>;
}

/**
 * @throws {DepositoError} `invalid-name` if a subfolder's new name is too long; `precondition-failed` if a bucket's files
 * would lose a `Deny`; the errors of `RulesAccess.replace`
 */
export async function moveRules(
  options: FolderOptions,
  grant: Grant,
  access: RulesAccess,
  request: RulesMoveRequest,
): Promise<RulesMoveResult> {
  const { catalog } = options.replication;
  const hasPolicy = leavesPolicy(catalog, grant, request.from);
  if (hasPolicy) await refuseUnguardedRename(catalog, grant, request);
  const result = await moveRows(options, grant, access, request);
  if (!hasPolicy || "reason" in result) return result;
  return { outcome: result.outcome === "moved" ? "copied" : "stayed", reason: "s3-settings" };
}

async function moveRows(
  options: FolderOptions,
  grant: Grant,
  access: RulesAccess,
  request: RulesMoveRequest,
): Promise<RulesMoveResult> {
  const { from, to, isDryRun } = request;
  const { catalog } = options.replication;
  const all = await access.read();
  const source = all.filter(({ folder }) => folder.startsWith(from));
  if (source.length === 0) return { outcome: "none" };
  if (grant.isClosed(to) || (await access.hasClosedRules(from)) || (await access.hasClosedRules(to)))
    return { outcome: "stayed", reason: "restricted-key" };
  // The rules of a bucket are replaced as a whole.
  const encrypts = source.some(({ encryption }) => encryption !== undefined);
  const mayChange = (folder: string) =>
    grant.may("configure", bucketOf(folder)) &&
    (!encrypts || grant.may("configure", folder, { action: "s3:PutEncryptionConfiguration", isPrefix: true }));
  if (!mayChange(from) || !mayChange(to)) return { outcome: "stayed", reason: "restricted-key" };
  const { own, configured } = separateLifecycle(all, [bucketOf(from), bucketOf(to)]);
  const moving = rulesAtNewName(catalog, { all, own }, request);
  if (moving.length === 0) return { outcome: "stayed", reason: "s3-settings" };
  // Such a key may be refused a count that changes with age, which a dry run could not find out.
  if (!grant.hasFullAccess && moving.some(({ later }) => later !== undefined))
    return { outcome: "stayed", reason: "restricted-key" };
  for (const { folder } of moving) if (folder.endsWith("/")) parseFileName(folder);
  const isAtDestination = (folder: string) => folder.startsWith(to) && !folder.startsWith(from);
  const atDestination = (rules: readonly FolderRules[]) =>
    portableRules(catalog, rules, isVersioned(all, to)).filter(({ folder }) => isAtDestination(folder));
  if (configured.values().some(isAtDestination)) return { outcome: "stayed", reason: "destination-has-rules" };

  if (!isDeepStrictEqual(atDestination(all), moving)) {
    const isTaken = atDestination(all).length > 0 || moving.some((row) => conflicts(all, row, request));
    if (isTaken) return { outcome: "stayed", reason: "destination-has-rules" };
    const folders = moving.map(({ folder }) => folder);
    if (await hasFiles(options, grant, { folders, except: from }))
      return { outcome: "stayed", reason: "destination-has-files" };
    if (!isDryRun) {
      try {
        await access.replace(bucketOf(to), (rules) =>
          atDestination(rules).length > 0 ? rules : withRows(rules, moving),
        );
      } catch (error) {
        if (hasCode(error, "limit-reached")) return { outcome: "stayed", reason: "too-many-rules" };
        if (hasCode(error, "forbidden") && !grant.hasFullAccess) return { outcome: "stayed", reason: "restricted-key" };
        throw error;
      }
      if (!isDeepStrictEqual(atDestination(await access.read()), moving))
        return { outcome: "stayed", reason: "destination-has-rules" };
    }
  }

  const others = source.filter((row) => !isSetByS3(row) && !configured.has(row.folder));
  // S3 versions stay under the old name and need quota. Without the rule, the bucket would keep them for good.
  const leaving = others.filter((row) => row.s3VersionsMs === undefined || !rulesFor(all, row.folder).s3Versions);
  if (leaving.length > 0 && (await hasFiles(options, grant, { folders: [from] })))
    return { outcome: "copied", reason: "source-has-files" };
  // A rule that was changed meanwhile has not been copied, and stays.
  if (leaving.length > 0 && !isDryRun)
    await access.replace(bucketOf(from), (rules) => {
      const copied = new Map(leaving.map((row) => [row.folder, row]));
      return rules.filter((row) => !isDeepStrictEqual(row, copied.get(row.folder)));
    });
  if (leaving.length === source.length) return { outcome: "moved" };
  return { outcome: "copied", reason: others.length < source.length ? "s3-settings" : "source-has-versions" };
}

function isVersioned(all: readonly FolderRules[], folder: string): boolean {
  return rulesFor(all, bucketOf(folder)).s3Versions !== undefined;
}

/**
 * A lifecycle configuration stays behind, so a rule that it overrides would take over at the new name. Where the gate
 * finds that something would expire earlier that way, the new name gets the period that is in force instead. `own` is
 * the rules as they would be without the configuration.
 */
function rulesAtNewName(
  view: CatalogView,
  { all, own }: { readonly all: readonly FolderRules[]; readonly own: readonly FolderRules[] },
  { from, to }: RulesMoveRequest,
): readonly FolderRules[] {
  const renamed = (rules: readonly FolderRules[]) =>
    rules.flatMap((row) => (row.folder.startsWith(from) ? { ...row, folder: to + row.folder.slice(from.length) } : []));
  const inForce = new Map(renamed(all).map((row) => [row.folder, row]));
  const areVersioned = isVersioned(all, from) && isVersioned(all, to);
  // The trash then takes the place of the S3 versions, and keeps files for as long as they could be restored.
  const withTrash = (row: FolderRules): FolderRules => {
    const old = inForce.get(row.folder) ?? row;
    if ((trashPeriodMs(row) ?? ownS3VersionsMs(row)) === undefined) return row;
    const oldMs = restorablePeriodMs(old, rulesFor(all, from + row.folder.slice(to.length)));
    const isDefault = keepsVersionsForever(old) && ownS3VersionsMs(old) === undefined;
    const periods = [trashPeriodMs(row), isDefault ? undefined : oldMs].filter((ms) => ms !== undefined);
    return periods.length === 0 ? row : { ...row, trashMs: Math.max(...periods) };
  };
  const moving = portableRules(view, areVersioned ? renamed(own) : renamed(own).map(withTrash), areVersioned);
  // The period of all files does not reach S3 versions.
  const enclosing = all
    .filter(({ folder }) => to.startsWith(folder) && folder !== to)
    .map((row) => (row.folder === "" && areVersioned ? { ...row, s3VersionsMs: undefined } : row));
  const transition = { before: [...enclosing, ...inForce.values()], after: [...enclosing, ...moving] };
  return earlierExpiries(transition).reduce((rules, { folder, kind }) => {
    const old = inForce.get(folder);
    if (old?.[kind] === undefined) return rules;
    if (kind !== "s3VersionsMs") return patchRules(rules, folder, { [kind]: old[kind] });
    if (!areVersioned || keepsVersionsForever(old)) return rules;
    const trashMs = rules.find((row) => row.folder === folder)?.trashMs ?? "inherited";
    return portableRules(view, patchRules(rules, folder, { s3VersionsMs: old.s3VersionsMs, trashMs }), true);
  }, moving);
}

/**
 * The rules that any folder can have, which excludes a bucket's versioning and lock. A period for S3 versions goes only
 * from one versioned bucket to another.
 */
function portableRules(view: CatalogView, rows: readonly FolderRules[], hasVersions: boolean): readonly FolderRules[] {
  return rows.flatMap((row) => {
    const { folder, replicas, later, removeAfterMs, endUploadsMs, encryption } = row;
    const s3VersionsMs = hasVersions ? ownS3VersionsMs(row) : undefined;
    const trashMs: Rules["trashMs"] = trashPeriodMs(row) ?? (s3VersionsMs === undefined ? undefined : "inherited");
    // No new rule may name a remote that is being removed.
    const remote: Rules["remote"] = row.remote === "none" ? "none" : remoteByRule(view, row);
    const rules = { replicas, later, removeAfterMs, s3VersionsMs, trashMs, endUploadsMs, remote, encryption };
    return patchRules([], folder, rules);
  });
}

/** Whether the row would land in the source folder, or override the S3 versioning of the destination's bucket. */
function conflicts(all: readonly FolderRules[], row: FolderRules, { from, to }: RulesMoveRequest): boolean {
  if (row.folder.startsWith(from)) return true;
  if (row.s3VersionsMs === undefined || rulesFor(all, to).s3Versions === undefined) return false;
  return row.s3VersionsMs === 0 || row.folder === bucketOf(to);
}

function withRows(rules: readonly FolderRules[], rows: readonly FolderRules[]): readonly FolderRules[] {
  // Each row is patched alone, because patching the whole list for each takes quadratic time.
  const byFolder = Map.groupBy(rules, ({ folder }) => folder);
  for (const { folder, ...row } of rows) byFolder.set(folder, [...patchRules(byFolder.get(folder) ?? [], folder, row)]);
  return [...byFolder.values()].flat().sort((one, other) => compareNames(one.folder, other.folder));
}

/** Whether the row holds a part of its bucket's versioning, lock, lifecycle configuration or default encryption. */
function isSetByS3({ folder, s3Versions, lifecycle, expiresLoneMarkers, encryption }: FolderRules): boolean {
  if (encryption !== undefined && folder === bucketOf(folder)) return true;
  return (s3Versions ?? lifecycle ?? expiresLoneMarkers) !== undefined;
}

interface FileSearch {
  readonly folders: readonly string[];
  /** A folder whose files do not count. */
  readonly except?: string;
  readonly countsVersions?: boolean;
}

/** Whether any of the folders has a file or an unfinished S3 upload. */
async function hasFiles(
  options: FolderOptions,
  { clientId }: Grant,
  { folders, except }: FileSearch,
): Promise<boolean> {
  const { catalog } = options.replication;
  for (const folder of folders) {
    const range = fileRange(clientId, folder, undefined);
    const gap = except?.startsWith(folder) === true ? fileRange(clientId, except, undefined) : undefined;
    for (const part of gap === undefined ? [range] : [{ ...range, before: gap.from }, rangeFrom(range, gap.before)])
      if ((await catalog.range({ ...part, limit: 1 })).length > 0) return true;
  }
  for await (const upload of uploadsTo(catalog, clientId, ...folders)) {
    const isExcepted = except !== undefined && uploadTargetName(upload).startsWith(except);
    if (uploadOutcomeOf(upload) === undefined && !isExcepted) return true;
  }
  return false;
}
