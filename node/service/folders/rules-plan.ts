/**
 * The dry run of a change to a folder's rules. It scans the folder and counts what the leader's `LifecycleScanner` and
 * `VersionExpiry` would delete or re-replicate.
 */

import type { Throttle } from "../../base/flow/background-throttle.ts";
import type { ClientId } from "../../base/ids.ts";
import { defaultEncryption } from "../../catalog/folders/encryption.ts";
import { isUploadTooOld } from "../../catalog/folders/idle-uploads.ts";
import { readFolderRow } from "../../catalog/folders/read-folders.ts";
import { dueRuleAction, dueVersionCount } from "../../catalog/folders/rule-actions.ts";
import { isLowering } from "../../catalog/folders/version-counts.ts";
import { hasFeature } from "../../catalog/model/level.ts";
import { isLocked, lockedUntil } from "../../catalog/model/locks.ts";
import { uploadTargetName } from "../../catalog/model/multipart-names.ts";
import { type FileName, originalName } from "../../catalog/model/names.ts";
import { sizeOf } from "../../catalog/model/seal.ts";
import type { CatalogView, FileRecord, WallMs } from "../../catalog/model/types.ts";
import { maxReplicaCount } from "../../catalog/placement/replica-count.ts";
import { exemptLocked, type OptOutRequest, optOutAfter, remoteRuleOf } from "../../catalog/remotes/opt-outs.ts";
import { readRemote, remoteByRule, uploadTarget } from "../../catalog/remotes/read-remotes.ts";
import { maxKeptNewest } from "../../catalog/tables/filtered-rules.ts";
import type { KeyRange } from "../../catalog/tables/key-space.ts";
import { fileRange } from "../../catalog/tables/keys.ts";
import { listedFile } from "../../catalog/tables/listed-file.ts";
import { readFile, readLevel } from "../../catalog/tables/read-rows.ts";
import { type FileRules, type Rules, rulesContaining, rulesFor } from "../../catalog/tables/rules.ts";
import { expiresAt, type Periods, periodUnder } from "../../catalog/versions/expiry.ts";
import { NewerEntries, noncurrentEntries } from "../../catalog/versions/newer-entries.ts";
import { staysInHistory } from "../../catalog/versions/write-history.ts";
import { throttledScan } from "../../maintenance/holder/throttled-scan.ts";
import { countPlain, type PlainCount } from "../encryption/plain-files.ts";
import { uploadsTo } from "../multipart/find-uploads.ts";
import type { ServiceOptions } from "../options.ts";

/** The immediate effects of changing a folder's rules. */
export interface RulesPlan {
  /** The number of files in the folder. */
  readonly files: number;
  readonly removed: { readonly files: number; readonly bytes: number };
  /** Includes noncurrent versions. */
  readonly recounted: { readonly files: number; readonly bytesToCopy: number; readonly bytesToFree: number };
  /**
   * Files that keep a different replica count, because it was or may have been set explicitly, or because they are
   * locked.
   */
  readonly kept: number;
  /** The number and size of the noncurrent versions deleted immediately, and how many others would expire earlier. */
  readonly versions: { readonly deleted: number; readonly bytes: number; readonly shortened: number };
  /** Unfinished multipart uploads that are aborted. */
  readonly uploads: number;
  /** What is stored plain where the rules would encrypt it. */
  readonly plain: Readonly<PlainCount>;
  /** Undefined if the change has nothing to do with a remote. */
  readonly remote: RemotePlan | undefined;
}

export interface PlanRequest {
  readonly clientId: ClientId;
  readonly folder: string;
  /** The rules and kept periods that reach the folder, before and after the change. */
  readonly before: Periods;
  readonly after: Periods;
  readonly optOut?: Omit<OptOutRequest, "at">;
  readonly isAborted: (() => boolean) | undefined;
}

/** Called for each file or version that stays. `newCount` is set if the rules change its replica count. */
type NoteKept = (file: FileRecord, rules: FileRules, newCount: number | undefined) => void;

type Options = ServiceOptions & { readonly throttle: Throttle };

/** @throws {DepositoError} `upload-aborted` once the client has disconnected */
export async function planRules(options: Options, request: PlanRequest): Promise<RulesPlan> {
  const planner = new RemotePlanner(options.replication.catalog);
  const plain = { files: 0, versions: 0, bytes: 0 };
  const recounted = { files: 0, bytesToCopy: 0, bytesToFree: 0 };
  const noteKept: NoteKept = (file, rules, newCount) => {
    if (newCount !== undefined) {
      const more = newCount - file.replicas;
      recounted.files += 1;
      recounted[more > 0 ? "bytesToCopy" : "bytesToFree"] += Math.abs(more) * file.blob.sizeBytes;
    }
    planner.add(file, rules, newCount);
    const name = originalName(file.name) ?? file.name;
    if (file.blob.seal === undefined && defaultEncryption(options.replication.catalog, rules, name) !== undefined)
      countPlain(plain, file);
  };
  return {
    ...(await planFiles(options, request, noteKept)),
    versions: await planVersions(options, request, noteKept),
    recounted,
    plain,
    uploads: await planUploads(options, request),
    remote: planner.finish(rulesFor(request.after.rules, request.folder)),
  };
}

/** What `rulesOfVersion` returns after the change. */
function rulesAfter({ replication: { catalog }, clock }: Options, request: PlanRequest, file: FileRecord): FileRules {
  const { clientId, after, optOut } = request;
  return exemptLocked(catalog, file, rulesFor(after.rules, originalName(file.name) ?? file.name), () => {
    const rule = remoteRuleOf(after.rules, file);
    if (rule === undefined) return undefined;
    return optOutAfter(readFolderRow(catalog, clientId, rule.folder), rule.remote, { ...optOut, at: clock.wallMs() });
  });
}

async function planFiles(
  options: Options,
  request: PlanRequest,
  noteKept: NoteKept,
): Promise<Pick<RulesPlan, "files" | "removed" | "kept">> {
  const { replication } = options;
  const nowMs = options.clock.wallMs();
  const removed = { files: 0, bytes: 0 };
  let [files, kept] = [0, 0];
  for await (const file of recordsUnder(options, request, request.folder)) {
    const rules = rulesAfter(options, request, file);
    const maxReplicas = maxReplicaCount(replication.members(), remoteByRule(replication.catalog, rules));
    const work = dueRuleAction(rules, file, { nowMs, maxReplicas });
    files += 1;
    const isForbidden = work?.type === "recount" && work.replicas < file.replicas && isLocked(file, nowMs);
    if (work?.type !== "remove")
      noteKept(file, rules, work?.type === "recount" && !isForbidden ? work.replicas : undefined);
    if (work?.type === "keep" || isForbidden) kept += 1;
    if (work?.type === "remove") {
      removed.files += 1;
      removed.bytes += sizeOf(file);
    }
  }
  return { files, removed, kept };
}

async function planVersions(
  options: Options,
  request: PlanRequest,
  noteKept: NoteKept,
): Promise<RulesPlan["versions"]> {
  const nowMs = options.clock.wallMs();
  const versions = { deleted: 0, bytes: 0, shortened: 0 };
  const { clientId, folder, before, after, isAborted } = request;
  const pagesOf = (range: KeyRange) => throttledScan(options, { range, isAborted, read: (row) => row });
  const newer = new NewerEntries(options.replication.catalog, clientId, after.rules);
  for await (const entry of noncurrentEntries(pagesOf, clientId, folder)) {
    const { addedCount, displacesNull } = effectOfFileExpiry(options, request, entry.name, nowMs);
    if (entry.type === "marker") {
      if (!(displacesNull && entry.s3Version === "null")) newer.keep(entry);
      continue;
    }
    const isDisplaced = displacesNull && entry.record.s3Version === "null";
    // A listed record decodes lazily, and cannot be spread.
    const displaced = isDisplaced && readFile(options.replication.catalog, clientId, entry.record.name);
    const version: FileRecord = displaced ? { ...displaced, s3Version: "displaced" } : entry.record;
    const expiryMs = expiryOf(version, after, newer.of(entry).count + addedCount);
    if (expiryMs <= nowMs) {
      versions.deleted += 1;
      versions.bytes += sizeOf(version);
      continue;
    }
    if (!isDisplaced) newer.keep(entry);
    // Newer versions may arrive at any time.
    const isShortened = (count: number) => expiryOf(version, after, count) < expiryOf(entry.record, before, count);
    if (isShortened(0) || isShortened(maxKeptNewest)) versions.shortened += 1;
    const rules = rulesAfter(options, request, version);
    noteKept(
      version,
      rules,
      lowersCountOf(request, version) ? newVersionCount(options, rules, version, nowMs) : undefined,
    );
  }
  return versions;
}

/** Whether the request lowers the very count that applies to the version (`version-counts.ts`). */
function lowersCountOf({ folder, before, after }: PlanRequest, { name }: FileRecord): boolean {
  const applying = rulesContaining(after.rules, originalName(name) ?? name).findLast(({ replicas }) => replicas);
  return applying?.folder === folder && isLowering(rulesFor(before.rules, folder).replicas, applying.replicas);
}

function newVersionCount(
  { replication }: Options,
  rules: Rules,
  version: FileRecord,
  nowMs: WallMs,
): number | undefined {
  const { catalog } = replication;
  const count = dueVersionCount(rules, version, maxReplicaCount(replication.members(), remoteByRule(catalog, rules)));
  return count === undefined || isLocked(version, nowMs) || !hasFeature(readLevel(catalog), "versionCounts")
    ? undefined
    : count;
}

/**
 * What it does to a name's history if the rules delete its current file now. The file may become one more noncurrent
 * version. While versioning is suspended, the delete marker also moves the `null` entry to the trash.
 */
function effectOfFileExpiry({ replication }: Options, { clientId, after }: PlanRequest, name: FileName, nowMs: WallMs) {
  const rules = rulesFor(after.rules, name);
  const current = rules.s3Versions && readFile(replication.catalog, clientId, name);
  if (current === undefined || dueRuleAction(rules, current, { nowMs })?.type !== "remove")
    return { addedCount: 0, displacesNull: false };
  return {
    addedCount: staysInHistory(current, rules, { at: nowMs }) ? 1 : 0,
    displacesNull: rules.s3Versions === "suspended",
  };
}

function expiryOf(version: FileRecord, periods: Periods, newerCount: number): WallMs {
  return Math.max(lockedUntil(version), expiresAt(version.ended?.at ?? 0, periodUnder(periods, version, newerCount)));
}

async function planUploads(options: Options, request: PlanRequest): Promise<number> {
  const nowMs = options.clock.wallMs();
  let uploads = 0;
  for await (const upload of uploadsTo(options.replication.catalog, request.clientId, request.folder))
    if (isUploadTooOld(upload, rulesFor(request.after.rules, uploadTargetName(upload)).endUploadsMs, nowMs))
      uploads += 1;
  return uploads;
}

/** @throws {DepositoError} `upload-aborted` if the client disconnects */
export async function* recordsUnder(
  options: Options,
  { clientId, isAborted }: Pick<PlanRequest, "clientId" | "isAborted">,
  prefix: string,
): AsyncGenerator<FileRecord> {
  const range = fileRange(clientId, prefix, undefined);
  for await (const files of throttledScan(options, { range, isAborted, read: (row) => listedFile(clientId, row) }))
    yield* files;
}

type Tally = { files: number; bytes: number };

interface RemotePlan {
  readonly uploaded: Readonly<Tally>;
  readonly returned: Readonly<Tally>;
  /** Those that would lose their last replica on a node. */
  readonly onlyThere: Readonly<Tally>;
  /** The name of the folder's remote, if its rules give files a count of 1, now or later. */
  readonly coldOn: string | undefined;
}

/** The part of a rule's dry run that counts what would go to a remote, leave one, or lie only there. */
class RemotePlanner {
  readonly #catalog: CatalogView;
  readonly #counts = {
    uploaded: { files: 0, bytes: 0 },
    returned: { files: 0, bytes: 0 },
    onlyThere: { files: 0, bytes: 0 },
  };

  constructor(catalog: CatalogView) {
    this.#catalog = catalog;
  }

  add({ remote, blob, replicas, cappedFrom }: FileRecord, rules: Rules, newCount: number | undefined): void {
    const count = (tally: Tally) => {
      tally.files += 1;
      tally.bytes += blob.sizeBytes;
    };
    const wanted = uploadTarget(this.#catalog, rules);
    const isThere = remote?.state === "present" && remote.id === wanted?.id;
    if (remote?.state === "present" && !isThere) count(this.#counts.returned);
    if (wanted === undefined) return;
    if (remote?.id !== wanted.id) count(this.#counts.uploaded);
    if (wanted.isBackup) return;
    const isCold = isThere && replicas === 1;
    if ((newCount ?? cappedFrom ?? replicas) === 1 && !isCold) count(this.#counts.onlyThere);
  }

  /** `rules` are those of the changed folder. */
  finish(rules: Rules): RemotePlan | undefined {
    const id = rules.replicas === 1 || rules.later?.replicas === 1 ? remoteByRule(this.#catalog, rules) : undefined;
    const coldOn = id && readRemote(this.#catalog, id)?.name;
    const isAffected = coldOn !== undefined || Object.values(this.#counts).some(({ files }) => files > 0);
    return isAffected ? { ...this.#counts, coldOn } : undefined;
  }
}
