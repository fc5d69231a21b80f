/**
 * WebDAV in the reference model, from RFC 4918 and decision 85. It adds folders, locks and saves by renaming. Whatever
 * happens to a file is a step of the HTTP API, because the same rules must apply.
 */
import { ruleFor } from "./periods.ts";
import { rename } from "./rename.ts";
import {
  type Actor,
  bucketOf,
  type DavStep,
  type Folder,
  keyFolders,
  type Name,
  names,
  type PublicFolder,
  parentOf,
  type Step,
} from "./steps.ts";
import { canAccess, type DavLock, Refusal, refuseIf, type Store, type Version } from "./store.ts";

export interface DavHooks {
  /** Makes the change of a step of another protocol. */
  change(step: Step): void;
  /** Forgets the snapshots from this time on, because the history no longer tells them apart. */
  forgetSince(ms: number): void;
}

const maxLockSeconds = 3600;
const maxSaveMs = 60_000;
const maxDraftMs = 600_000;
const defaultTrashDays = 30;

const isBucket = (folder: string) => parentOf(folder) === "";
const isWithin = (path: string, outer: string) => (outer.endsWith("/") ? path.startsWith(outer) : path === outer);

const renamed = (name: Name, from: string, into: string) => (into + name.slice(from.length)) as Name;
const hasRules = ({ state }: Store, folder: Folder) =>
  Object.values(state.rules[folder]).some((rule) => rule !== null && rule !== undefined);

function filesIn(store: Store, folder: string): readonly Version[] {
  return names.filter((name) => name.startsWith(folder)).flatMap((name) => store.current(name) ?? []);
}

/** A key's own folders, and those around them, exist for it even if they are empty. */
function hasFolder(store: Store, by: Actor, folder: string): boolean {
  if (folder === "" || keyFolders[by]?.some((own) => own.startsWith(folder))) return true;
  if (!canAccess(by, folder)) return false;
  return isBucket(folder) ? store.exists(bucketOf(folder)) : filesIn(store, folder).length > 0;
}

function liveLocks(store: Store): readonly DavLock[] {
  return store.state.davLocks.filter(({ until }) => until > store.now);
}

function locksOver(store: Store, path: string): readonly DavLock[] {
  return liveLocks(store).filter(({ root, isDeep }) => root === path || (isDeep && isWithin(path, root)));
}

/** What a `PROPFIND` of the folder shows, as `name size locks`. */
export function davListing(store: Store, by: Actor, folder: string): readonly string[] {
  const subfolders = names.filter((name) => name.endsWith("/") && hasFolder(store, by, name));
  const files = filesIn(store, folder).filter(({ name }) => !name.endsWith("/"));
  const entries = [...subfolders.map((name) => ({ name, size: "folder" })), ...files];
  return [{ name: folder, size: "folder" }, ...entries.filter(({ name }) => parentOf(name) === folder)]
    .map(({ name, size }) => {
      const locks = canAccess(by, name) ? locksOver(store, name) : [];
      return [name, size, ...locks.map(({ token }) => token).toSorted()].join(" ");
    })
    .toSorted();
}

/**
 * A request on a folder stops at the first file that a quota or a retention refuses, and which files it has changed by
 * then is undefined. A lock on a missing folder would create a file whose name the model lacks. And the manual does not
 * list the settings that keep a bucket from being deleted.
 */
export function isDavUndefined(store: Store, step: DavStep): boolean {
  if ("path" in step) return step.path.endsWith("/") && !hasFolder(store, step.by ?? "owner", step.path);
  if ("from" in step) {
    const hasQuota = (store.bucket(step.into).quota ?? store.state.quota) < Infinity;
    return hasQuota || filesIn(store, step.from).some((file) => store.isLocked(file));
  }
  if (step.operation !== "davDeleteFolder" || !isBucket(step.folder)) return false;
  const { created: _, ...settings } = store.bucket(step.folder);
  const hasDefault = Boolean(store.state.rules[step.folder].encryption);
  return settings.versioned !== true && (hasDefault || Object.keys(settings).length > 0);
}

export class DavRequest {
  readonly #store: Store;
  readonly #hooks: DavHooks;
  readonly #step: DavStep;
  readonly #by: Actor;
  /** A token opens a lock only for the key that took it. */
  readonly #held: DavLock[];

  constructor(store: Store, step: DavStep, hooks: DavHooks) {
    this.#store = store;
    this.#hooks = hooks;
    this.#step = step;
    this.#by = step.by ?? "owner";
    this.#held = step.tokens ? liveLocks(store).filter(({ by }) => by === this.#by) : [];
  }

  /** `token` is that of the response to a `LOCK`. @throws {Refusal} */
  apply(token = ""): void {
    const step = this.#step;
    refuseIf(this.#by === "anonymous", "rights");
    switch (step.operation) {
      case "davGet":
        return refuseIf(this.#file(step.name).encryption === "sse-c", "customer's key");
      case "davList":
        refuseIf(step.folder !== "" && !canAccess(this.#by, step.folder), "rights");
        return this.#requireFolder(step.folder);
      case "davPut":
        this.#requireWritable(step.name);
        return this.#hooks.change({ ...step, operation: "put" });
      case "davDelete":
        return this.#delete(step.name);
      case "davCopy":
      case "davMove":
        return this.#transferFile(step);
      case "davMakeFolder":
        return this.#makeFolder(step.folder);
      case "davDeleteFolder":
        this.#requireFolder(step.folder);
        this.#deleteFolder(step.folder);
        return this.#leave(step.folder);
      case "davCopyFolder":
      case "davMoveFolder":
        return this.#transferFolder(step);
      case "davLock":
        return this.#lock(step, token);
      case "davRenew": {
        const lock = locksOver(this.#store, step.path).find((each) => each === this.#newestLock(step.path));
        if (lock?.by !== this.#by) throw new Refusal("no such lock");
        lock.until = this.#endOf(step);
        return;
      }
      case "davUnlock": {
        const lock = this.#newestLock(step.path);
        if (lock === undefined || lock.until <= this.#store.now) throw new Refusal("no such lock");
        refuseIf(lock.by !== this.#by && this.#by !== "owner", "rights");
        lock.until = 0;
      }
    }
  }

  #file(name: Name): Version {
    refuseIf(!canAccess(this.#by, name), "rights");
    const file = this.#store.current(name);
    if (file === undefined) throw new Refusal("no such file");
    return file;
  }

  #requireFolder(folder: string): void {
    refuseIf(!hasFolder(this.#store, this.#by, folder), "no such folder");
  }

  #isHeldBack(path: string): boolean {
    const locks = locksOver(this.#store, path);
    return locks.length > 0 && !locks.some((lock) => this.#held.includes(lock));
  }

  /** A lock on a folder also guards its list of names (§7.4). */
  #requireUnlocked(path: string, changesNames: boolean): void {
    refuseIf(this.#isHeldBack(path) || (changesNames && this.#isHeldBack(parentOf(path))), "WebDAV lock");
  }

  #requireWritable(name: Name): void {
    const isNew = this.#store.current(name) === undefined;
    refuseIf(!canAccess(this.#by, name), "rights");
    if (isNew) this.#requireFolder(parentOf(name));
    this.#requireUnlocked(name, isNew);
  }

  #requireRemovable(path: string): void {
    refuseIf(this.#by === "adder" || !canAccess(this.#by, path), "rights");
    this.#requireUnlocked(path, true);
    const inside = liveLocks(this.#store).filter(({ root }) => isWithin(root, path));
    for (const { root } of inside)
      refuseIf(!inside.some((lock) => lock.root === root && this.#held.includes(lock)), "WebDAV lock");
  }

  #addEmpty(name: Name): void {
    const store = this.#store;
    store.addVersion(name, { size: 0, html: "unset", encryption: store.defaultEncryption(name) }, this.#by === "adder");
    store.state.events.splice(-1, 1, { name, kind: "put" });
  }

  /** The folder stays, and the locks end with what they were taken on (§6.1). */
  #leave(path: string): void {
    const folder = parentOf(path) as Name;
    if (!hasFolder(this.#store, this.#by, folder) && !this.#isHeldBack(parentOf(folder))) this.#addEmpty(folder);
    for (const lock of liveLocks(this.#store)) if (isWithin(lock.root, path)) lock.until = 0;
  }

  #delete(name: Name): void {
    const file = this.#file(name);
    this.#requireRemovable(name);
    this.#remove(file);
    this.#leave(name);
  }

  /** Deleting what was just moved aside for a successor ends a save. It becomes the successor's earlier version. */
  #remove(file: Version): void {
    const store = this.#store;
    const move = store.state.entries.find(({ serial }) => serial === file.movedFrom?.serial);
    const saved = move && store.current(move.name);
    if (move?.kind !== "moved" || saved === undefined || !this.#isSave(file, move.name, Number(move.endedAt)))
      return store.remove(file.name);
    const { serial, name, since, author, number, movedFrom } = move;
    const old: Version = { ...file, serial, name, since, author, number, movedFrom, modifiedAt: since };
    Object.assign(old, { s3: undefined, endedAt: saved.since, ended: "replaced" });
    store.erase(file);
    saved.namedAt = move.namedAt;
    if (this.#isFromDraft(saved)) saved.movedFrom = undefined;
    store.state.entries = store.state.entries.map((entry) => (entry === move ? old : entry));
    if (old.isScratch) store.destroy(old);
    this.#hooks.forgetSince(Number(move.endedAt));
  }

  /** A file that had a temporary name for a short time counts as uploaded under its present one. */
  #isFromDraft({ movedFrom }: Version): boolean {
    const move = this.#store.state.entries.find(({ serial }) => serial === movedFrom?.serial);
    return move?.kind === "moved" && !move.movedFrom && Number(move.endedAt) - Number(move.namedAt) <= maxDraftMs;
  }

  #isSave({ name }: Version, original: Name, movedAt: number): boolean {
    const store = this.#store;
    return parentOf(name) === parentOf(original) && store.now - movedAt <= maxSaveMs && !store.bucket(name).versioned;
  }

  #transferFile({ operation, name, to, keeps }: Step<"davCopy" | "davMove">): void {
    this.#file(name);
    refuseIf(name === to, "onto itself");
    refuseIf(keeps && this.#store.current(to) !== undefined, "name in use");
    this.#requireWritable(to);
    if (operation === "davCopy") return this.#hooks.change({ operation: "copy", name, to });
    this.#requireRemovable(name);
    this.#hooks.change({ operation: "move", name, to });
    this.#leave(name);
  }

  #makeFolder(folder: Step<"davMakeFolder">["folder"]): void {
    refuseIf(hasFolder(this.#store, this.#by, folder), "name in use");
    if (!isBucket(folder)) {
      this.#requireWritable(folder);
      return this.#addEmpty(folder);
    }
    refuseIf(!canAccess(this.#by, folder), "rights");
    const bucket = bucketOf(folder);
    this.#hooks.change({ operation: "createBucket", bucket });
    if (this.#by === "owner" && ruleFor(this.#store.state, folder, "keepVersionsDays") === undefined)
      this.#hooks.change({ operation: "trash", bucket, days: defaultTrashDays });
  }

  #deleteFolder(folder: Step<"davDeleteFolder">["folder"]): void {
    const store = this.#store;
    const bucket = bucketOf(folder);
    this.#requireRemovable(folder);
    if (isBucket(folder)) {
      const hasUploads = store.unfinishedUploads().some(({ name }) => bucketOf(name) === bucket);
      const isPublished = store.state.published[`${bucket}/`] !== undefined;
      refuseIf(store.bucket(folder).versioned === true || isPublished || hasUploads, "bucket has settings");
    }
    for (const file of filesIn(store, folder)) this.#remove(file);
    if (folder === "alpha/d/") this.#unpublish(folder);
    if (isBucket(folder) && store.exists(bucket)) this.#hooks.change({ operation: "deleteBucket", bucket });
  }

  /** The publication would show the next folder of this name. */
  #unpublish(folder: PublicFolder): void {
    if (this.#by !== "owner" || this.#store.state.published[folder] === undefined) return;
    try {
      this.#hooks.change({ operation: "unpublish", folder });
    } catch (error) {
      // The whole bucket is public.
      if (!(error instanceof Refusal)) throw error;
    }
  }

  /** A folder is replaced only on request, and file by file. So the source must have all of its names. */
  #transferFolder({ operation, from, into, replaces }: Step<"davCopyFolder" | "davMoveFolder">): void {
    const store = this.#store;
    const isMove = operation === "davMoveFolder";
    refuseIf(!canAccess(this.#by, from) || !canAccess(this.#by, into), "rights");
    this.#requireFolder(from);
    if (isMove) this.#requireRemovable(from);
    if (hasFolder(store, this.#by, into)) {
      refuseIf(!replaces, "name in use");
      this.#requireRemovable(into);
      const lacksSuccessor = ({ name }: Version) => name !== into && !store.current(renamed(name, into, from));
      refuseIf(filesIn(store, into).some(lacksSuccessor), "would delete a file");
    } else this.#requireWritable(into);
    const moveRules = () => isMove && this.#by === "owner" && rename(store, { operation: "rename", from, into });
    const hadRules = hasRules(store, from);
    moveRules();
    refuseIf(isMove && hadRules && !hasRules(store, into), "rules would stay");
    for (const { name } of filesIn(store, from))
      this.#hooks.change({ operation: isMove ? "move" : "copy", name, to: renamed(name, from, into) });
    moveRules();
    if (!hasFolder(store, this.#by, into)) this.#addEmpty(into);
    if (isMove) this.#leave(from);
  }

  #newestLock(path: string): DavLock | undefined {
    return this.#store.state.davLocks.findLast(({ root }) => root === path);
  }

  #endOf({ seconds = maxLockSeconds }: Step<"davLock" | "davRenew">): number {
    return this.#store.now + 1000 * Math.min(seconds, maxLockSeconds);
  }

  /** Locking a free name creates an empty file (§7.3). */
  #lock(step: Step<"davLock">, token: string): void {
    const store = this.#store;
    const { path, shared, shallow } = step;
    refuseIf(this.#by === "adder" || !canAccess(this.#by, path), "rights");
    const inside = shallow ? [] : liveLocks(store).filter(({ root }) => isWithin(root, path));
    refuseIf(
      [...locksOver(store, path), ...inside].some(({ isShared }) => !(isShared && shared)),
      "WebDAV lock",
    );
    const lock = { token, root: path, by: this.#by, isShared: shared, isDeep: !shallow, until: this.#endOf(step) };
    store.state.davLocks.push(lock);
    this.#held.push(lock);
    if (path.endsWith("/") || store.current(path) !== undefined) return;
    this.#requireWritable(path);
    this.#addEmpty(path);
  }
}
