/**
 * Four checks that know nothing of rules or of the reference model, so they do not share its mistakes. They look only
 * at what a step names, and at the server before and after it:
 *
 * - Bytes disappear only if the step names them, a period that somebody set ends, or the undo history is evicted.
 * - S3 reports a rule for each of its versions that will expire.
 * - Something becomes public only in a step that asks for it.
 * - A dry run has named everything that then disappears.
 */
import type { CleanupStep } from "../../client/wire/bucket.ts";
import type { AllRules, RulesPlanJson } from "../../client/wire/rules.ts";
import type { FolderReverted, VersionPage } from "../../client/wire/versions.ts";
import type { ClientAccount, RecordPage } from "../../client/wire.ts";
import { Violation } from "./findings.ts";
import { s3Listing, text, uploadListing } from "./listings.ts";
import type { Request, Response, Server } from "./server.ts";
import { type Ages, buckets, dayMs, folders, idleUploadsDays, publicNames, type Step } from "./steps.ts";

/** Bytes under a name. Files of one size have the same bytes. */
interface Stored {
  readonly kind: "file" | "version" | "upload";
  readonly name: string;
  readonly size: number;
  readonly id: string;
  /** When it got this kind, or earlier. */
  readonly since: number;
  readonly keptUntil?: number;
  readonly isLocked?: boolean;
}

interface View {
  readonly stored: readonly Stored[];
  /** The noncurrent versions that S3 lists. */
  readonly s3Versions: readonly { readonly name: string; readonly size: number; readonly isNull: boolean }[];
  /** What an anonymous reader gets: a file, or the listing of a folder. */
  readonly exposed: readonly { readonly id: string; readonly name: string; readonly size?: number }[];
}

const foreverDays = 36_500;
const periodKinds = { file: "deleteAfterDays", version: "keepVersionsDays", upload: "endUploadsAfterDays" } as const;
const restores = ({ operation }: Step) => ["restore", "revertFile", "revertFolder"].includes(operation);
const moveOperations: readonly string[] = ["move", "davMove", "davMoveFolder"];
const moves = ({ operation }: Step) => moveOperations.includes(operation);
const without = <T extends { readonly id: string }>(all: readonly T[], others: readonly T[]) =>
  all.filter(({ id }) => others.every((other) => other.id !== id));

function requireNone(problem: string, { operation }: Step, found: readonly { readonly id: string }[]): void {
  if (found.length > 0) throw new Violation(`${operation} ${problem}`, found.map(({ id }) => id).join(", "));
}

/** Whether the step asks to put other bytes, or none, under this name. */
function writes(step: Step, name: string): boolean {
  if (step.operation === "revertFolder" || step.operation === "davDeleteFolder") return name.startsWith(step.folder);
  if (step.operation === "davCopyFolder" || step.operation === "davMoveFolder")
    return name.startsWith(step.into) || (moves(step) && name.startsWith(step.from));
  if (step.operation === "deleteBucket") return name === `${step.bucket}/`;
  if ("to" in step) return name === step.to || (moves(step) && name === step.name);
  const isWrite =
    restores(step) ||
    ["put", "s3Put", "davPut", "completeUpload", "delete", "s3Delete", "davDelete"].includes(step.operation);
  return isWrite && "name" in step && name === step.name;
}

const destinationOf = (step: Step) => ("to" in step ? step.to : "into" in step ? step.into : "");

/** The name that a move asks to give this one. */
function movedName(step: Step, name: string): string | undefined {
  if (step.operation === "davMoveFolder")
    return name.startsWith(step.from) ? step.into + name.slice(step.from.length) : undefined;
  return moves(step) && "to" in step && name === step.name ? step.to : undefined;
}

/** The periods that the step sets, by folder. */
function periodsSetBy(step: Step): readonly (Ages & { readonly folder: string })[] {
  if (step.operation === "rule") return [{ folder: step.folder, ...step.rules }];
  return step.operation === "lifecycle" ? (step.rules ?? []) : [];
}

export class SideEffects {
  readonly #server: Server;
  #view: View = { stored: [], s3Versions: [], exposed: [] };
  /** The owner's requests for a public ACL, less those that an unpublish has withdrawn. An upload has no size yet. */
  #consents: { readonly name: string; readonly size?: number }[] = [];

  constructor(server: Server) {
    this.#server = server;
  }

  /** Call this before a step. The returned function checks the step, once the leader has applied all rules. */
  async before(step: Step, request: Request | undefined): Promise<(isAccepted: boolean) => Promise<void>> {
    const hasDryRun =
      request !== undefined &&
      ["rule", "revertFile", "revertFolder", "purgeVersions", "abortUploads"].includes(step.operation);
    const dryRun = hasDryRun ? await this.#server.send({ ...request, path: `${request.path}?dryRun=true` }) : undefined;
    const readRules = async () => (await this.#json<AllRules>("rules")).folders;
    const ruled = step.operation === "wait" ? await readRules() : [];
    const beforeRename = step.operation === "rename" ? await readRules() : [];
    return async (isAccepted) => {
      const [before, after, now] = [this.#view, await this.#look(), this.#server.advance(0)];
      this.#view = after;
      // A refused request asks for nothing, except that a purge fails if it has to leave locked versions.
      const asked: Step = isAccepted || step.operation.startsWith("purge") ? step : { operation: "wait", hours: 0 };
      const gone = without(before.stored, after.stored).filter(({ keptUntil = Infinity }) => keptUntil > now);
      const change = { step, asked, before, after, gone, now, periods: [...ruled, ...periodsSetBy(asked)] };
      await this.#checkLosses(change);
      if (step.operation === "rename") checkRename(change, step, beforeRename, await readRules());
      await this.#checkReportedPeriods(change);
      await this.#checkExposure(change);
      if (dryRun !== undefined) checkDryRun(change, dryRun);
    };
  }

  async #json<T>(path: string): Promise<T> {
    return JSON.parse((await this.#server.send({ api: "http", method: "GET", path: `/v1/${path}` })).text) as T;
  }

  async #look(): Promise<View> {
    const server = this.#server;
    const { records } = await this.#json<RecordPage>("records");
    const stored: Stored[] = [
      ...records.map(({ name, size, createdAt }): Stored => {
        return { kind: "file", name, size, id: `${name} of ${size} bytes`, since: Date.parse(createdAt) };
      }),
      ...(await this.#json<VersionPage>("versions")).versions.map((each): Stored => {
        const [since, keptUntil] = [Date.parse(String(each.endedAt)), Date.parse(String(each.keptUntil))];
        const { name, size, version } = each;
        const isLocked = each.lockedUntil !== undefined;
        return { kind: "version", name, size, id: `version ${version} of ${name}`, since, keptUntil, isLocked };
      }),
      ...(await uploadListing(server)).map(({ name, id, since }): Stored => {
        return { kind: "upload", name, size: 0, id: `upload ${id} of ${name}`, since };
      }),
    ];
    const s3Versions = [];
    for (const bucket of buckets)
      for (const { name, what, id, isLatest } of (await s3Listing(server, bucket)) ?? [])
        if (typeof what === "number" && !isLatest) s3Versions.push({ name, size: what, isNull: id === "null" });
    const exposed = [];
    for (const [folder, publicName] of Object.entries(publicNames)) {
      const read = (path: string) => server.send({ api: "s3", method: "GET", path: `/${path}`, by: "anonymous" });
      const inside = records.filter(({ name, size }) => name.startsWith(folder) && size > 0);
      if ((await read(`${publicName}?list-type=2`)).status === 200)
        exposed.push({ id: `/${publicName}`, name: folder });
      for (const { name } of inside) {
        const path = `${publicName}/${name.slice(folder.length)}`;
        const { status, text: bytes } = await read(path);
        if (status === 200) exposed.push({ id: `/${path} of ${bytes.length} bytes`, name, size: bytes.length });
      }
    }
    return { stored, s3Versions, exposed };
  }

  async #checkLosses(change: Change): Promise<void> {
    const { step, asked, before, after, gone, now } = change;
    const { buckets: configured } = await this.#json<AllRules>("rules");
    const isDue = (item: Stored, at = now) =>
      isDueByFilter(configured, change, item, at) ||
      (item.kind !== "version" && asked.operation === "rule" && asked.accept === true) ||
      (item.kind === "upload" && step.operation === "wait" && item.since + idleUploadsDays * dayMs <= at) ||
      change.periods.some(({ folder, [periodKinds[item.kind]]: days }) => {
        const isSet = item.kind === "version" ? asked.operation !== "wait" : days !== 0;
        return isSet && item.name.startsWith(folder) && item.since + (days ?? Infinity) * dayMs <= at;
      });
    const unexplained = gone.filter((item) => !isDue(item));
    const displaced = unexplained.filter(({ kind, name }) => kind === "file" && !writes(asked, name));
    requireNone("removes files that it does not name", step, displaced);
    const shortened = shortenedBy(change).filter((item) => !isDue(item, item.keptUntil) && !replaces(change, item));
    requireNone("shortens periods that it does not name", step, shortened);
    // Bytes that turn up elsewhere were moved, restored or kept as a version. Those that may not go get the first pick.
    const arrived = without(after.stored, before.stored).filter(({ kind }) => kind !== "upload");
    const isDestroyed = ({ size }: Stored) => {
      const at = arrived.findIndex((each) => each.size === size);
      return at === -1 || arrived.splice(at, 1).length === 0;
    };
    const unnamed = unexplained.filter((item) => !names(change, item)).filter(isDestroyed);
    const lost = [];
    for (const item of unnamed) if (!(await this.#isEvicted(change, item))) lost.push(item);
    requireNone("destroys bytes that it does not name", step, lost);
    const namesOne = "version" in asked && !("isBound" in asked) && ["s3Delete", "purgeFile"].includes(asked.operation);
    if (!namesOne) return;
    const named = unexplained.filter((item) => names(change, item)).filter(isDestroyed);
    requireNone("destroys more than the one version that it names", step, named.slice(1));
  }

  async #checkReportedPeriods({ step, after }: Change): Promise<void> {
    const unreported = [];
    for (const { name, size } of after.s3Versions) {
      // The two listings share no id, so this takes the longest period of the name's versions with those bytes.
      const same = after.stored.filter((each) => each.kind === "version" && each.name === name && each.size === size);
      const days = Math.max(...same.map(({ since, keptUntil = 0 }) => (keptUntil - since) / dayMs));
      if (days >= foreverDays) continue;
      const [bucket] = name.split("/");
      const { text: rules } = await this.#server.send({ api: "s3", method: "GET", path: `/${bucket}?lifecycle` });
      const announces = (rule: string) =>
        name.startsWith(`${bucket}/${text(rule, "Prefix") ?? ""}`) &&
        Number(text(rule, "NoncurrentDays") ?? (rule.includes("<NewerNoncurrent") ? 0 : undefined)) <=
          Math.max(1, days);
      if (!rules.split("<Rule>").some(announces)) unreported.push({ id: `${name} after ${days} days` });
    }
    requireNone("lets S3 versions expire without a rule that S3 reports", step, unreported);
  }

  /** Only the owner's own need for space evicts, never a revert, and only versions that S3 does not list. */
  async #isEvicted({ asked, before, after }: Change, { kind, name, size }: Stored): Promise<boolean> {
    const listed = (view: View) => view.s3Versions.filter((each) => each.name === name && each.size === size).length;
    const mayEvict = asked.operation === "quota" || (asked.by === undefined && !restores(asked));
    if (kind !== "version" || !mayEvict || listed(after) < listed(before)) return false;
    const { quotaBytes } = await this.#json<ClientAccount>("clients/me");
    // Eviction goes by age, so it may take a small version before the large one that would have been enough.
    const evicted = without(before.stored, after.stored);
    // A file that is replaced by one of its own size keeps its id here, so its eviction does not show as a difference.
    const replaced = before.stored.filter(
      (each) => each.kind === "file" && writes(asked, each.name) && !evicted.includes(each),
    );
    const isReplacedKept = without(after.stored, before.stored).some((each) => each.kind === "version");
    return (
      [...after.stored, ...evicted, ...(isReplacedKept ? [] : replaced)].reduce((sum, each) => sum + each.size, 0) >
      (quotaBytes ?? Infinity)
    );
  }

  async #checkExposure({ step, asked, before, after }: Change): Promise<void> {
    this.#noteConsents(asked, after);
    const { operation } = asked;
    const isOwner = asked.by === undefined;
    const opened = "bucket" in asked ? `${asked.bucket}/` : "folder" in asked ? asked.folder : undefined;
    const unasked = [];
    for (const item of without(after.exposed, before.exposed)) {
      const { name, size } = item;
      const isOpened = isOwner && opened !== undefined && name.startsWith(opened);
      if (isOpened && (operation === "publish" || "pattern" in asked)) continue;
      const isUnblocked = isOpened && (operation === "block" || operation === "ownership");
      const isNamed = writes(asked, name) || (operation === "acl" && asked.name === name);
      const acl = size && (await this.#server.send({ api: "s3", method: "GET", path: `/${name}?acl` }));
      // A file without a public ACL is public by its place, which the step has named.
      const hasAcl = typeof acl === "object" && acl.text.includes("AllUsers");
      const hasConsent = this.#consents.some((each) => each.name === name && (each.size ?? size) === size);
      const carriesAcl = restores(asked) || [...moveOperations, "s3Delete", "completeUpload"].includes(operation);
      const isAclAsked = hasConsent && (isUnblocked || carriesAcl || (isOwner && "public" in asked));
      if (!(isUnblocked || isNamed) || (hasAcl && !isAclAsked && !(await this.#isPublicPlace(name))))
        unasked.push(item);
    }
    requireNone("publishes what it does not ask to", step, unasked);
  }

  /** Whether the bucket's policy or a published subfolder may make the name public without any ACL. */
  async #isPublicPlace(name: string): Promise<boolean> {
    const [bucket] = name.split("/");
    const { status } = await this.#server.send({ api: "s3", method: "GET", path: `/${bucket}?policy` });
    return (
      status === 200 || this.#view.exposed.some(({ id, name: each }) => each === name && !id.startsWith(`/${bucket}/`))
    );
  }

  #noteConsents(step: Step, { stored }: View): void {
    const closed =
      step.operation === "unpublish" ? step.folder : step.operation === "deleteBucket" && `${step.bucket}/`;
    if (closed !== false) this.#consents = this.#consents.filter(({ name }) => !name.startsWith(closed));
    if ("public" in step && step.by === undefined) {
      const name = "to" in step ? step.to : step.name;
      const meant = stored.filter((each) => each.name === name && (each.kind === "file" || "version" in step));
      this.#consents.push(...(step.operation === "createUpload" ? [{ name }] : meant));
    }
    if (!moves(step) && !restores(step)) return;
    const hasConsent = ({ size }: Stored) => this.#consents.some((each) => (each.size ?? size) === size);
    this.#consents.push(
      ...stored.filter((each) => each.kind === "file" && writes(step, each.name) && hasConsent(each)),
    );
  }
}

interface Change {
  readonly step: Step;
  /** The step, or a step that asks for nothing if it was refused. */
  readonly asked: Step;
  readonly before: View;
  readonly after: View;
  /** What is no longer where it was, except versions that the server had said would expire by now. */
  readonly gone: readonly Stored[];
  readonly now: number;
  /** The periods that the step sets or, for a wait, all that the server lists. */
  readonly periods: ReturnType<typeof periodsSetBy>;
}

/** Whether a filtered rule that the server reports explains the loss. These checks do not see tags. */
function isDueByFilter(configured: AllRules["folders"], { asked, now }: Change, item: Stored, at: number): boolean {
  const isPast = (day: string | undefined) => Date.parse(String(day)) <= now;
  const mayReachVersion = asked.operation === "lifecycle" || (asked.operation === "tag" && asked.name === item.name);
  return configured.some(({ folder, filtered = [] }) =>
    filtered.some(({ deletes, afterDays = 0, onDate, largerThanBytes = -1, smallerThanBytes = Infinity }) => {
      if (item.kind === "upload" || item.size <= largerThanBytes || item.size >= smallerThanBytes) return false;
      // What a step brings under a date that has passed is deleted at once.
      if (isPast(onDate) && (restores(asked) || (moves(asked) && destinationOf(asked).startsWith(folder)))) return true;
      const isOld = onDate === undefined ? item.since + afterDays * dayMs <= at : isPast(onDate);
      const isReached = deletes === "files" ? item.kind === "file" : item.kind === "version" && mayReachVersion;
      return isOld && isReached && item.name.startsWith(folder);
    }),
  );
}

/** As in S3, a write takes the place of its name's file and of its `null` version. A revert destroys neither. */
function replaces({ asked, before }: Change, { kind, name, size }: Stored): boolean {
  const isNull = before.s3Versions.some((each) => each.name === name && each.size === size && each.isNull);
  return writes(asked, name) && !restores(asked) && (kind === "file" || (kind === "version" && isNull));
}

/** A file's history reaches into its earlier names. Only the model knows those. */
function mayPurge(step: Step<"purgeFile">, name: string): boolean {
  return name === step.name || step.version === undefined || step.isBound === true;
}

/** Whether the step asks to destroy these bytes. */
function names(change: Change, item: Stored): boolean {
  const { asked } = change;
  const { kind, name } = item;
  if (asked.operation === "abortUploads") return kind === "upload" && name.startsWith(asked.folder);
  if (asked.operation === "purgeVersions") return kind === "version" && name.startsWith(asked.folder);
  // As in `mayPurge`, the histories reach beyond the folder.
  if (asked.operation === "purgeFolder") return kind === "version";
  // Apart from uploads, only the bucket's empty marker goes with it.
  if (asked.operation === "deleteBucket")
    return (kind === "upload" || item.size === 0) && name.startsWith(`${asked.bucket}/`);
  if (asked.operation === "purgeFile") return kind === "version" && mayPurge(asked, name);
  if (asked.operation === "s3Delete" && "version" in asked) return kind !== "upload" && name === asked.name;
  // A move onto a file with the same bytes leaves one of the two.
  const to = kind === "file" ? movedName(asked, name) : undefined;
  if (to !== undefined)
    return change.after.stored.some((each) => each.kind === kind && each.name === to && each.size === item.size);
  if (kind !== "upload") return replaces(change, item);
  return (asked.operation === "abortUpload" || asked.operation === "completeUpload") && name === asked.name;
}

/** A rename names no period. So nothing that stays, or moves to the new name, may expire earlier through it. */
function checkRename(
  { before: { stored } }: Change,
  step: Step<"rename">,
  before: AllRules["folders"],
  after: AllRules["folders"],
): void {
  for (const kind of ["file", "upload"] as const) {
    const daysOf = (rules: AllRules["folders"], path: string) =>
      rules.findLast((each) => path.startsWith(each.folder) && periodKinds[kind] in each)?.[periodKinds[kind]] ||
      Infinity;
    const staying = stored.filter((each) => each.kind === kind && daysOf(after, each.name) < daysOf(before, each.name));
    const moving = folders.filter((id) => {
      const to = step.into + id.slice(step.from.length);
      return id.startsWith(step.from) && daysOf(after, to) < Math.min(daysOf(before, id), daysOf(before, to));
    });
    requireNone(`expires each ${kind} earlier in`, step, [...staying, ...moving.map((id) => ({ id }))]);
  }
}

function shortenedBy({ before, after }: Change): readonly Stored[] {
  const keptUntil = new Map(before.stored.map((each) => [each.id, each.keptUntil]));
  return after.stored.filter((each) => Number(each.keptUntil) < Number(keptUntil.get(each.id)));
}

function checkDryRun(change: Change, dryRun: Response): void {
  const { step, asked, gone } = change;
  if (asked !== step) return;
  const of = (kind: Stored["kind"]) => gone.filter((each) => each.kind === kind);
  const problem = "destroys what its dry run did not name";
  const plan: unknown = dryRun.status === 200 ? JSON.parse(dryRun.text) : {};
  if (step.operation === "purgeVersions" || step.operation === "abortUploads")
    return requireNone(problem, step, gone.slice((plan as Partial<CleanupStep>).count));
  if (step.operation !== "rule") {
    const { revertedNames = [], deletedNames = [] } = plan as Partial<FolderReverted>;
    const unnamed = of("file").filter(({ name }) => ![...revertedNames, ...deletedNames].includes(name));
    return requireNone(problem, step, unnamed);
  }
  const { deleted, versions, uploads } = plan as Partial<RulesPlanJson>;
  requireNone(problem, step, [
    ...of("file").slice(deleted?.files),
    ...of("version").slice(versions?.deleted),
    ...of("upload").slice(uploads),
    // A lock may outlast both periods.
    ...shortenedBy(change)
      .filter(({ isLocked }) => isLocked !== true)
      .slice(versions?.shortened),
  ]);
}
