/**
 * The state of the reference model: buckets, and a version history for each name. It is based on Amazon's manual and on
 * docs/, and imports no product code.
 */

import { type DatedRule, matching } from "./filtered-rules.ts";
import { type Aging, keepMs, ruleFor } from "./periods.ts";
import type { Period, PublicFolder, Rules } from "./steps.ts";
import {
  type Actor,
  type Ages,
  type Block,
  type BucketName,
  bucketOf,
  buckets,
  dayMs,
  type Encryption,
  type Folder,
  folders,
  idleUploadsDays,
  isCompanionName,
  keyFolders,
  type Mode,
  type Name,
  names,
  nodeCount,
  remoteName,
  type ServerEncryption,
  type Step,
} from "./steps.ts";

const defaultReplicas = 2;

/** The fields that a copy or a move carries over. */
export interface Content {
  size: number;
  /** `unset` for an empty file that WebDAV has created without a content type. */
  html: boolean | "unset";
  color?: string | undefined;
  tag?: string | undefined;
  /** When a file that has moved was last modified before its first move. */
  sourceModifiedAt?: number | undefined;
  /** What the ETag is made of, if the content was uploaded via S3. */
  etag?: "md5" | "parts" | undefined;
  /** S3 can read it by part number. */
  hasParts?: true | undefined;
  checksum?: true | undefined;
  encryption?: Encryption | undefined;
  /** The explicitly requested replica count. */
  requestedReplicas?: number | undefined;
  /** It was given a public ACL, and its folder has not been unpublished since. */
  isPublic?: true | undefined;
  retention?: { mode: Mode; until: number } | undefined;
  hold?: boolean | undefined;
}

interface EntryBase extends Pick<Aging, "kept"> {
  readonly serial: number;
  readonly name: Name;
  readonly since: number;
  /** Who made the version or the marker. Undefined if a rule did. */
  readonly author?: Actor | undefined;
  /** How S3 lists the entry. Undefined for the undo history. */
  s3: "id" | "null" | undefined;
  endedAt?: number | undefined;
  /** S3's id and the HTTP API's number are opaque. They are learned when the entry is first listed, and must never change. */
  id?: string | undefined;
  number?: number | undefined;
  /** Since when the name has had a file without a break. */
  namedAt?: number | undefined;
  /** The entry of another name that a move or a revert took this version from. */
  movedFrom?: Pick<EntryBase, "name" | "serial"> | undefined;
}

export interface Version extends EntryBase, Content {
  readonly kind: "version";
  replicas: number;
  modifiedAt: number;
  depositedAt: number;
  ended?: "replaced" | "deleted" | undefined;
  deletedBy?: Actor | undefined;
  /** An empty file or a companion that WebDAV has stored. The trash keeps it only if it is empty, and was deleted. */
  isScratch?: boolean | undefined;
}

export interface DavLock {
  /** Learned from the response that created it. */
  readonly token: string;
  readonly root: Name;
  readonly by: Actor;
  readonly isShared: true | undefined;
  readonly isDeep: boolean;
  until: number;
}

type ReplicaCounts = Pick<Version, "replicas" | "requestedReplicas">;

export type Entry =
  | Version
  | (EntryBase &
      (
        | { readonly kind: "marker"; readonly move?: "copied" | "moved" | undefined }
        | { readonly kind: "moved"; readonly isOfS3: boolean; readonly by: Actor | undefined; to: number; toName: Name }
      ));

export interface Bucket {
  created?: boolean;
  status?: "Enabled" | "Suspended";
  /** Versioning was enabled at some time. */
  versioned?: boolean;
  lock?: boolean;
  retain?: Period | undefined;
  quota?: number | undefined;
  ownership?: "BucketOwnerEnforced" | "ObjectWriter";
  hasMinioKeys?: true | undefined;
  /** Set from the first public ACL until the bucket is unpublished. */
  hasAcls?: true | undefined;
  blocks?: readonly Block[] | undefined;
  /** The lifecycle configuration as it was put, or `changed` once a folder's rule has replaced one of its actions. */
  lifecycle?: Step<"lifecycle">["rules"] | "changed";
  filtered?: readonly DatedRule[] | undefined;
}

interface DeletedBucket {
  readonly settings: Bucket;
  readonly folders: readonly { readonly folder: Folder; readonly rules: Rules; readonly s3Days: number | undefined }[];
}

export interface MultipartUpload {
  readonly name: Name;
  readonly by: Actor;
  readonly since: number;
  readonly content: Omit<Content, "size">;
  /** Learned from the response that created it. */
  readonly id: string;
  /** The size of its only part. */
  size?: number;
  /** The part's, learned from its response. */
  etag?: string | undefined;
  outcome?: "completed" | "aborted";
}

const isSet = (settings: object) => Object.values(settings).some((value) => value !== undefined && value !== null);

export class Refusal extends Error {}

export function refuseIf(condition: boolean | undefined, reason: string): void {
  if (condition === true) throw new Refusal(reason);
}

/** Whether readers get the same bytes and header fields. */
export function hasSameContent(one: Content | undefined, other: Content | undefined): boolean {
  return (["size", "html", "color", "etag", "hasParts", "checksum", "encryption"] as const).every(
    (field) => one?.[field] === other?.[field],
  );
}

/** Whether a deposit of one over the other stores nothing new. */
export function hasSameBytes(file: Version | undefined, { size, encryption }: Content): file is Version {
  return file?.size === size && file.encryption === encryption;
}

export const canBeScratch = (name: Name, size: number): boolean => size === 0 || isCompanionName(name);
export const isCompanion = (file: Version | undefined): boolean =>
  file?.isScratch === true && isCompanionName(file.name);

export function canAccess(by: Actor, path: string): boolean {
  return keyFolders[by]?.some((folder) => path.startsWith(folder)) ?? true;
}

export class Store {
  now = 0;
  /** Who makes the present changes. Undefined during maintenance. */
  protected actor: Actor | undefined;
  /** Whether the present changes come through WebDAV. */
  protected isWebdav = false;
  #serial = 0;
  /** When each upload last had a part or a completion in flight, by its id. Even a refused one counts. */
  readonly uploadsActiveAt = new Map<string, number>();
  state = {
    /** The entries of all names, the newest first. */
    entries: [] as Entry[],
    buckets: { alpha: {}, beta: {} } as Record<BucketName, Bucket>,
    rules: { "": {}, "alpha/": {}, "alpha/d/": {}, "beta/": {}, "beta/d/": {} } as Record<Folder, Rules>,
    /** What returns with the first file that is restored to a deleted bucket, unless the bucket is created before. */
    deleted: {} as Partial<Record<BucketName, DeletedBucket | undefined>>,
    s3Days: {} as Partial<Record<Folder, number | undefined>>,
    lifecycle: {} as Partial<Record<Folder, Ages>>,
    /** Also those that have ended, the newest first. */
    uploads: [] as MultipartUpload[],
    /** Anyone may read the names in the folder that start with `prefix`. */
    published: {} as Partial<Record<PublicFolder, { pattern: string; list: boolean } | undefined>>,
    quota: Number.POSITIVE_INFINITY,
    encryption: undefined as ServerEncryption | undefined,
    /** Names that have permanently lost a delete marker, so it is unknown when they had no file. */
    forgotten: new Set<Name>(),
    /** The deletions that only the undo history shows. They have no entries here, but they separate a name's files. */
    deletions: [] as Pick<Entry, "name" | "serial">[],
    /** The events that have not been compared yet, the oldest first. */
    events: [] as { readonly name: Name; readonly kind: "written" | "put" | "deleted" | "marked" }[],
    /** Also those that have ended, the oldest first. */
    davLocks: [] as DavLock[],
  };

  next(): number {
    return ++this.#serial;
  }

  bucket(path: string): Bucket {
    return this.state.buckets[bucketOf(path)];
  }

  /** The current version, which may be an undeleted older one, and then the newest entry first. */
  history(name: Name): Entry[] {
    const entries = this.state.entries.filter((entry) => entry.name === name);
    return entries.sort((a, b) => Number(b.endedAt === undefined) - Number(a.endedAt === undefined));
  }

  s3Entries(name: Name): Entry[] {
    return this.history(name).filter(({ s3 }) => s3 !== undefined);
  }

  versions(): Version[] {
    return this.state.entries.filter((entry) => entry.kind === "version");
  }

  current(name: Name): Version | undefined {
    return this.versions().find((version) => version.name === name && version.endedAt === undefined);
  }

  /** The entry that a step's `version` refers to, in S3's listing or in the HTTP API's history. */
  pick(api: "s3" | "http", name: Name, version: number): Entry | undefined {
    const list = api === "s3" ? this.s3Entries(name) : this.history(name).filter(({ kind }) => kind !== "marker");
    return list[version % list.length];
  }

  /** Follows moves to the version that currently has the entry's bytes. */
  follow(serial: number | undefined): Version | undefined {
    const entry = this.state.entries.find((each) => each.serial === serial);
    if (entry?.kind === "moved") return this.follow(entry.to);
    return entry?.kind === "version" ? entry : undefined;
  }

  exists(bucket: BucketName): boolean {
    return (
      this.isConfigured(bucket) || names.some((name) => bucketOf(name) === bucket && this.current(name) !== undefined)
    );
  }

  isConfigured(bucket: BucketName): boolean {
    const { published, buckets } = this.state;
    return (
      isSet(buckets[bucket]) ||
      this.hasRules(bucket) ||
      folders.some((folder) => bucketOf(folder) === bucket && published[folder as PublicFolder] !== undefined)
    );
  }

  hasRules(bucket: BucketName): boolean {
    const { rules, buckets } = this.state;
    return (
      buckets[bucket].lifecycle !== undefined ||
      folders.some((folder) => bucketOf(folder) === bucket && isSet(rules[folder]))
    );
  }

  /** The name's newest upload, even if it has ended. */
  upload(name: Name): MultipartUpload | undefined {
    return this.state.uploads.find((upload) => upload.name === name);
  }

  unfinishedUploads(): MultipartUpload[] {
    return this.state.uploads.filter(({ outcome }) => outcome === undefined);
  }

  partBytes(): number {
    return this.unfinishedUploads().reduce((sum, { size = 0 }) => sum + size, 0);
  }

  isBlocked(path: string, block: Block): boolean {
    return this.bucket(path).blocks?.includes(block) === true;
  }

  /** The rule of the innermost folder that has one. */
  rule<K extends keyof Rules>(name: Name, kind: K): NonNullable<Rules[K]> | undefined {
    return ruleFor(this.state, name, kind);
  }

  /** How a new file is encrypted if its request does not say. */
  defaultEncryption(name: Name): ServerEncryption | undefined {
    return this.rule(name, "encryption") ?? this.state.encryption;
  }

  hasRemote(name: Name): boolean {
    return this.rule(name, "remote") === remoteName;
  }

  /** Whether only the remote has the version. */
  isCold({ name, replicas }: Version): boolean {
    return replicas === 1 && this.hasRemote(name);
  }

  /** The highest count that a request may give a file of this name. */
  maxReplicas(name: Name): number {
    return nodeCount + Number(this.hasRemote(name));
  }

  /** The count that a copy of the version requests: its own, as far as the new name allows it. */
  countOfCopy({ requestedReplicas }: Version, to: Name): number | undefined {
    const count = requestedReplicas && Math.min(requestedReplicas, this.maxReplicas(to));
    return this.isBelowFloor(count, to) ? undefined : count;
  }

  /** Only the owner may change rules, and so only the owner may choose a lower count than they give. */
  isBelowFloor(count: number | undefined, name: Name): boolean {
    return this.actor !== "owner" && count !== undefined && count < this.#highestCount(name);
  }

  #highestCount(name: Name): number {
    return Math.max(this.rule(name, "replicas") ?? 0, this.rule(name, "later")?.replicas ?? 0);
  }

  /** The count of a current file that has no explicit one. */
  countAfterReset(file: Version): number {
    return Math.min(this.#countByRule(file) ?? defaultReplicas, this.maxReplicas(file.name));
  }

  #countByRule({ name, depositedAt, modifiedAt }: Version): number | undefined {
    const later = this.rule(name, "later");
    const isAged = later !== undefined && this.#isOlder(Math.max(depositedAt, modifiedAt), later.afterDays);
    return isAged ? later.replicas : this.rule(name, "replicas");
  }

  keepMs(entry: Aging, newer = 0): number {
    return keepMs(this.state, entry, newer);
  }

  keepsUndo(name: Name): boolean {
    return this.keepMs({ name, s3: undefined }) > 0;
  }

  isLocked({ hold, retention }: Content, bypass = false): boolean {
    if (hold === true) return true;
    return retention !== undefined && retention.until > this.now && !(bypass && retention.mode === "GOVERNANCE");
  }

  defaultRetention(name: Name): Content["retention"] {
    const { retain } = this.bucket(name);
    return retain && { mode: retain.mode, until: this.now + retain.days * dayMs };
  }

  hasAclsOn(path: string): boolean {
    const { hasAcls, ownership } = this.bucket(path);
    return hasAcls === true && ownership !== "BucketOwnerEnforced";
  }

  hasPublicAcl({ name, isPublic }: Version): boolean {
    return isPublic === true && this.hasAclsOn(name);
  }

  /** Whether the version takes its public ACL along when it is moved or restored to this name. */
  staysPublic(version: Version, to: Name): true | undefined {
    const isIgnored = [version.name, to].some((name) => this.isBlocked(name, "IgnorePublicAcls"));
    return (this.hasPublicAcl(version) && this.takesPublicAcls(to) && !isIgnored) || undefined;
  }

  takesPublicAcls(name: Name): boolean {
    return this.hasAclsOn(name) && !this.isBlocked(name, "BlockPublicAcls");
  }

  /** Whether a revert has nothing to do. It does not make a file public only for the sake of its ACL, nor plain again. */
  isAsItWas(past: Version | undefined, file: Version | undefined): boolean {
    const gained = file?.encryption === "sse-c" ? undefined : file?.encryption;
    const encrypted = past && { ...past, encryption: past.encryption ?? gained };
    return hasSameContent(encrypted, file) && (file?.isPublic !== true || past?.isPublic === true);
  }

  /** Whether anyone may read the file under the public name of `folder`. */
  isPubliclyReadable(folder: PublicFolder, name: Name): boolean {
    const file = this.current(name);
    return (
      file !== undefined &&
      (this.isPublished(folder, name) ||
        (folder === `${bucketOf(name)}/` && this.hasPublicAcl(file) && !this.isBlocked(name, "IgnorePublicAcls")))
    );
  }

  /** The folder's publication, unless a block overrides it. */
  publication(folder: PublicFolder): Store["state"]["published"][PublicFolder] {
    return this.isBlocked(folder, "RestrictPublicBuckets") ? undefined : this.state.published[folder];
  }

  isPublished(folder: PublicFolder, name: Name): boolean {
    const publication = this.publication(folder);
    const expression = publication?.pattern.replaceAll("?", ".").replaceAll("*", ".*");
    return expression !== undefined && new RegExp(`^${folder}${expression}$`).test(name);
  }

  /** The size of the versions. Parts count towards the quota too, but cause no eviction. */
  usedBytes(withUndo: boolean): number {
    return this.versions().reduce((sum, { size, s3 }) => sum + (withUndo || s3 !== undefined ? size : 0), 0);
  }

  /** What counts towards a bucket's quota: the versions that S3 lists. */
  bucketBytes(bucket: BucketName): number {
    const listed = this.versions().filter(({ name, s3 }) => bucketOf(name) === bucket && s3 !== undefined);
    return listed.reduce((sum, { size }) => sum + size, 0);
  }

  /** Makes a change, and refuses it if it takes a bucket over its quota, or further over it. */
  withinBucketQuotas(change: () => void): void {
    const before = buckets.map((bucket) => [bucket, this.bucketBytes(bucket)] as const);
    change();
    for (const [bucket, bytes] of before)
      refuseIf(this.bucketBytes(bucket) > Math.max(bytes, this.bucket(bucket).quota ?? Infinity), "bucket quota");
  }

  destroy(entry: Entry): void {
    this.state.entries = this.state.entries.filter((each) => each !== entry);
  }

  /** Destroys an entry because a request or a period says so, and not because another takes its place. */
  erase(entry: Entry): void {
    this.destroy(entry);
    if (entry.s3 !== undefined) this.state.events.push({ name: entry.name, kind: "deleted" });
  }

  /** A replica count that was not explicitly requested is reset when the rules that set it stop applying. */
  countAfterMove({ name, requestedReplicas, replicas }: Version, to: Name): ReplicaCounts {
    if (this.isBelowFloor(requestedReplicas, to)) return { requestedReplicas: undefined, replicas: defaultReplicas };
    const isSame = this.rule(name, "replicas") === this.rule(to, "replicas") && this.rule(name, "later") === undefined;
    return { requestedReplicas, replicas: isSame ? replicas : defaultReplicas };
  }

  /** The replica count for a deposit that requests none. A count set by a `later` rule is not kept. */
  #defaultCount(name: Name, before: ReplicaCounts | undefined): number {
    const kept = this.rule(name, "later") === undefined ? before?.replicas : undefined;
    return this.rule(name, "replicas") ?? kept ?? defaultReplicas;
  }

  /**
   * Adds a version. If `preservesBytes` is set, no bytes may be destroyed. The version keeps the replica count of
   * `counted` unless a rule sets one.
   */
  addVersion(
    name: Name,
    content: Content,
    preservesBytes = false,
    counted: ReplicaCounts | undefined = this.current(name),
  ): Version {
    const { size, html, color, tag, etag, hasParts, checksum, encryption, isPublic, hold } = content;
    const { now } = this;
    const requestedReplicas = content.requestedReplicas ?? counted?.requestedReplicas;
    const replicas = requestedReplicas ?? this.#defaultCount(name, counted);
    const retention = content.retention ?? this.defaultRetention(name);
    const fields = {
      size,
      html,
      color,
      tag,
      sourceModifiedAt: content.sourceModifiedAt,
      etag,
      hasParts,
      checksum,
      encryption,
      isPublic,
      hold,
      requestedReplicas,
      replicas,
      retention,
    };
    const version: Version = {
      kind: "version",
      namedAt: this.current(name)?.namedAt ?? now,
      ...this.#endCurrent(name, "replaced", preservesBytes),
      ...fields,
      modifiedAt: now,
      depositedAt: now,
      isScratch: this.isWebdav && canBeScratch(name, size),
    };
    this.state.entries.unshift(version);
    this.state.events.push({ name, kind: "written" });
    return version;
  }

  /** A deletion without a version id. */
  remove(name: Name, preservesBytes = false, move?: "copied" | "moved"): void {
    if (this.bucket(name).versioned) this.state.events.push({ name, kind: "marked" });
    else if (this.current(name) !== undefined) this.state.events.push({ name, kind: "deleted" });
    const leavesTrace = preservesBytes || !isCompanion(this.current(name));
    const marker = this.#endCurrent(name, "deleted", preservesBytes);
    if (this.bucket(name).versioned) this.state.entries.unshift({ kind: "marker", ...marker, move, endedAt: this.now });
    else if (move === undefined && leavesTrace && this.keepsUndo(name))
      this.state.deletions.push({ name, serial: marker.serial });
  }

  /** Takes a version out of its history, which keeps a pointer to the entry `to`. */
  moveOut(version: Version, toName: Name): { to: number } {
    const { serial, name, since, author, number, movedFrom, endedAt = this.now } = version;
    if (version.endedAt === undefined && !this.bucket(name).versioned)
      this.state.events.push({ name, kind: "deleted" });
    // Without an undo history, the pointer lasts as long as the delete marker that the move leaves.
    const { status, versioned } = this.bucket(name);
    const isOfS3 = status === "Enabled" || (versioned === true && !this.keepsUndo(name));
    const moved = {
      kind: "moved" as const,
      serial,
      name,
      since,
      author,
      by: this.actor,
      number,
      endedAt,
      s3: undefined,
      isOfS3,
      to: 0,
      toName,
      movedFrom,
      namedAt: version.namedAt,
    };
    this.state.entries = this.state.entries.map((entry) => (entry === version ? moved : entry));
    return moved;
  }

  /**
   * Makes the current version noncurrent before a new entry. Unless versioning is enabled, the new entry replaces the
   * `null` entry.
   */
  #endCurrent(name: Name, how: "replaced" | "deleted", preservesBytes: boolean): EntryBase {
    const { status, versioned } = this.bucket(name);
    const before = this.current(name);
    const deletedBy = how === "deleted" ? this.actor : undefined;
    if (before !== undefined) Object.assign(before, { endedAt: this.now, ended: how, deletedBy });
    const s3 = status === "Enabled" ? "id" : "null";
    const replaced = s3 === "null" ? this.history(name).find((entry) => entry.s3 === "null") : undefined;
    if (replaced?.kind === "marker") {
      this.destroy(replaced);
      if (!this.keepsUndo(name)) this.state.forgotten.add(name);
      else if (replaced.move === undefined) this.state.deletions.push({ name, serial: replaced.serial });
    } else if (replaced !== undefined) {
      // A noncurrent version has the period of S3 versions, which the undo history might shorten.
      const staysListed = preservesBytes && versioned && (replaced !== before || !this.keepsUndo(name));
      if (staysListed) Object.assign(replaced, { s3: "id", id: undefined });
      else if (this.keepsUndo(name)) replaced.s3 = undefined;
      else this.destroy(replaced);
    }
    // A rule of 0 days keeps nothing, so the quota is free at once.
    if (before !== undefined && this.keepMs(before) === 0 && !this.isLocked(before)) this.destroy(before);
    if (!preservesBytes && !versioned) this.#dropScratch(before);
    return { serial: this.next(), name, since: this.now, author: this.actor, s3 };
  }

  #dropScratch(file: Version | undefined): void {
    if (file?.isScratch && (file.ended === "replaced" || isCompanion(file))) this.destroy(file);
  }

  /**
   * Models the leader's maintenance. Versions that became noncurrent at the same time may be evicted in any order, so
   * `isKept` reports which ones the server kept.
   */
  maintain(isKept: (version: Version) => boolean): void {
    this.actor = undefined;
    for (const name of names) this.#applyRules(name);
    for (const version of this.versions()) this.#lowerCount(version);
    for (const upload of this.unfinishedUploads()) {
      const days = this.rule(upload.name, "endUploadsAfterDays") ?? 0;
      if (days > 0 && upload.since + days * dayMs <= this.now) upload.outcome = "aborted";
      const activeAt = this.uploadsActiveAt.get(upload.id) ?? upload.since;
      if (activeAt + idleUploadsDays * dayMs <= this.now) upload.outcome = "aborted";
    }
    const newer = new Map(names.flatMap((name) => this.#countNewer(name)));
    for (const entry of this.state.entries.toReversed()) {
      if (!this.#isExpired(entry, newer.get(entry))) continue;
      if (entry.kind !== "marker" || this.s3Entries(entry.name).at(-1) === entry) this.erase(entry);
    }
    for (const name of names) this.#expireLoneMarker(name);
    const undo = this.versions().filter(({ s3 }) => s3 === undefined);
    undo.sort((a, b) => Number(a.endedAt) - Number(b.endedAt) || +isKept(a) - +isKept(b) || a.size - b.size);
    for (const version of undo) if (this.usedBytes(true) > this.state.quota) this.destroy(version);
  }

  #isExpired(entry: Entry, newer: number | undefined): boolean {
    if (entry.kind === "version" && this.isLocked(entry)) return false;
    return entry.endedAt !== undefined && entry.endedAt + this.keepMs(entry, newer) <= this.now;
  }

  /** How many newer noncurrent entries each has. As at MinIO, delete markers count, and versions that expire do not. */
  #countNewer(name: Name): (readonly [Entry, number])[] {
    let listed = 0;
    return this.s3Entries(name).map((entry) => {
      const newer = Math.max(0, listed - 1);
      if (entry.kind === "marker" || !this.#isExpired(entry, newer)) listed += 1;
      return [entry, newer];
    });
  }

  /** As at Amazon, a rule that deletes files by age also deletes a marker that is the only entry of its name. */
  #expireLoneMarker(name: Name): void {
    const days = this.rule(name, "deleteAfterDays") ?? 0;
    const [only, other] = this.s3Entries(name);
    if (days > 0 && only?.kind === "marker" && other === undefined && this.#isOlder(only.since, days)) this.erase(only);
  }

  #isOlder(since: number, days: number): boolean {
    return Math.ceil(since / dayMs + days) * dayMs <= this.now;
  }

  /** An earlier version follows a lowered count, but not a raised one. */
  #lowerCount(version: Version): void {
    const { name, endedAt, requestedReplicas } = version;
    if (endedAt === undefined || requestedReplicas !== undefined || this.isLocked(version)) return;
    if (this.rule(name, "replicas") !== undefined)
      version.replicas = Math.min(version.replicas, this.#highestCount(name));
  }

  #applyRules(name: Name): void {
    const file = this.current(name);
    if (file === undefined) return;
    const isOlder = (days: number) => this.#isOlder(Math.max(file.depositedAt, file.modifiedAt), days);
    const days = this.rule(name, "deleteAfterDays") ?? 0;
    const isDue = (rule: DatedRule) => (rule.date === undefined ? isOlder(Number(rule.days)) : rule.date <= this.now);
    if ((days > 0 && isOlder(days)) || matching(this.state, "files", file).some(isDue)) return this.remove(name);
    const wanted = this.#countByRule(file);
    if (wanted === undefined || file.requestedReplicas !== undefined) return;
    if (wanted > file.replicas || !this.isLocked(file)) file.replicas = wanted;
  }
}
