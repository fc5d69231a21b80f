/** The operations of the reference model: what each step changes, or why it is refused. */

import { forgetRecreatedBuckets, rememberBucket } from "./deleted-buckets.ts";
import { fileHistory, isPartOfHistory } from "./file-history.ts";
import { withDate } from "./filtered-rules.ts";
import { actionsOf, ageKinds, isEnabled, keepPeriods, refusalOfPeriods } from "./periods.ts";
import { rename } from "./rename.ts";
import { type RevertResponse, restore, revert, type Snapshot, snapshotOf } from "./revert.ts";
import { authorize, seesBucket } from "./rights.ts";
import {
  type Actor,
  type Ages,
  type BucketName,
  bucketOf,
  type DavStep,
  dayMs,
  type Folder,
  folders,
  isCompanionName,
  isDavStep,
  maxUploads,
  type Name,
  names,
  type PublicFolder,
  type Step,
} from "./steps.ts";
import {
  type Content,
  canAccess,
  canBeScratch,
  type Entry,
  hasSameBytes,
  hasSameContent,
  type MultipartUpload,
  Refusal,
  refuseIf,
  Store,
  type Version,
} from "./store.ts";
import { DavRequest, isDavUndefined } from "./webdav.ts";

/** What the model learns from the response to a step. */
export type Learned = RevertResponse & {
  readonly uploadId?: string | undefined;
  readonly etag?: string;
  readonly lockToken?: string;
};

export class Model extends Store {
  /** The files after each step that changed one, the newest first. */
  readonly #snapshots: Snapshot[] = [];
  /** `idle` means that there is nothing to do, and the manuals do not specify whether that is an error. */
  #outcome: "ok" | "idle" | "partly locked" = "ok";

  snapshot(back: number): Snapshot {
    return this.#snapshots[Math.min(back, this.#snapshots.length - 1)] as Snapshot;
  }

  /**
   * A folder revert stops at the first file that exceeds the quota. Which files it has reverted by then is undefined.
   * So is the room that more than `maxUploads` uploads take, and whether a restricted key may ask for a trash that exists.
   */
  isUndefined(step: Step): boolean {
    if (isDavStep(step)) return isDavUndefined(this, step);
    if (step.operation === "createUpload") return this.unfinishedUploads().length === maxUploads;
    if (step.operation === "trash") return step.by !== undefined && this.#trashMs(step.bucket) >= step.days * dayMs;
    if (this.#mayReturnOverQuota(step)) return true;
    if (step.operation !== "revertFolder") return false;
    const { files } = this.snapshot(step.back);
    const changed = names.filter(
      (name) => name.startsWith(step.folder) && files[name]?.serial !== this.current(name)?.serial,
    );
    const maxBytes = changed.reduce(
      (sum, name) => sum + (files[name]?.size ?? 0),
      this.usedBytes(true) + this.partBytes(),
    );
    const quotas = changed.map((name) => this.bucket(name).quota ?? Infinity);
    return changed.length > 1 && maxBytes > Math.min(this.state.quota, ...quotas);
  }

  /** A deleted bucket returns before its first file, and stays if a quota then refuses that file. */
  #mayReturnOverQuota({ operation }: Step): boolean {
    const { deleted, quota } = this.state;
    if (!["restore", "revertFile", "revertFolder"].includes(operation)) return false;
    return Object.values(deleted).some((each) => each !== undefined && (each.settings.quota ?? quota) < Infinity);
  }

  takeSnapshot(): void {
    // A companion that the trash has not kept counts as never having existed.
    this.#forget(({ files }) =>
      Object.entries(files).some(([name, { serial }]) => isCompanionName(name) && this.follow(serial) === undefined),
    );
    const snapshot = snapshotOf(this);
    const isSame = JSON.stringify(snapshot.files) === JSON.stringify(this.#snapshots[0]?.files);
    if (!isSame) this.#snapshots.unshift(snapshot);
  }

  #forget(isGone: (snapshot: Snapshot) => boolean): void {
    this.#snapshots.splice(0, Infinity, ...this.#snapshots.filter((each) => !isGone(each)));
  }

  /**
   * Returns `ok`, `idle`, or the reason for a refusal. A refused step changes nothing, except that a purge still
   * removes unlocked entries, and see `#reserveName`.
   */
  apply(step: Step, response?: Learned): string {
    const by = step.operation === "quota" || step.operation === "storeEncryption" ? "owner" : (step.by ?? "owner");
    const before = structuredClone(this.state);
    const mayEvict = by === "owner" && !["restore", "revertFile", "revertFolder"].includes(step.operation);
    // The file that parts become can cause an eviction, so a key that may not evict needs room for it.
    const endangersUndo = step.operation === "completeUpload" && this.usedBytes(!mayEvict) > this.usedBytes(false);
    const usedBytes =
      this.usedBytes(!mayEvict) + this.partBytes() - (endangersUndo ? (this.upload(step.name)?.size ?? 0) : 0);
    this.#outcome = "ok";
    this.actor = by;
    this.isWebdav = isDavStep(step);
    try {
      this.#authorize(step, by);
      this.#checkCount(step);
      this.withinBucketQuotas(() => this.#dispatch(step, by, response));
      this.#noteEdits(before.entries);
      forgetRecreatedBuckets(this);
      const refusal = refusalOfPeriods(step, before, this.state);
      if (refusal !== undefined) throw new Refusal(refusal);
      keepPeriods(
        step,
        before,
        this.state,
        this.state.entries.filter(({ endedAt }) => endedAt !== undefined),
      );
      const writesNoFile = ["createUpload", "uploadPart", "abortUpload", "davGet"].includes(step.operation);
      if (by === "adder" && "name" in step && !writesNoFile) this.#refuseChange(before.entries);
      refuseIf(this.usedBytes(!mayEvict) + this.partBytes() > Math.max(usedBytes, this.state.quota), "quota");
      const erases =
        step.operation.startsWith("purge") || (step.operation === "s3Delete" && step.version !== undefined);
      // A permanent deletion also erases history, which invalidates the snapshots.
      const erasesTraces = step.operation.startsWith("purge") && this.#hasLostContent();
      if (erasesTraces || (erases && this.state.entries.length < before.entries.length)) this.#snapshots.length = 0;
      return this.#outcome;
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      this.state = before;
      if (by === "owner") this.#reserveName(step);
      return error.message;
    }
  }

  /** A version that changes in place has an event, unless only its replica count or its ACL changes. */
  #noteEdits(before: readonly Entry[]): void {
    const others = ({ tag, retention, hold, modifiedAt, sourceModifiedAt }: Version) =>
      JSON.stringify([tag, retention, hold === true, modifiedAt, sourceModifiedAt]);
    for (const version of this.versions()) {
      const old = before.find(({ serial }) => serial === version.serial);
      if (old?.kind === "version" && (!hasSameContent(old, version) || others(old) !== others(version)))
        this.state.events.push({ name: version.name, kind: "written" });
    }
  }

  /** Whether a snapshot names content that is gone. The node keeps a trace of such content, which has no entry here. */
  #hasLostContent(): boolean {
    const past = this.#snapshots.flatMap(({ files }) => Object.values(files));
    return past.some((file) => file !== undefined && this.follow(file.serial) === undefined);
  }

  /** An upload that asks for a public ACL claims the bucket's public name before it starts, and keeps it if it fails. */
  #reserveName(step: Step): void {
    if (!("public" in step) || step.operation === "acl") return;
    const name = "to" in step ? step.to : step.name;
    const bucket = this.bucket(name);
    const lacksLock = ("retain" in step || "hold" in step) && !bucket.lock;
    const isOff = bucket.ownership === "BucketOwnerEnforced" || this.isBlocked(name, "BlockPublicAcls");
    if (this.exists(bucketOf(name)) && !lacksLock && !isOff && !this.isBlocked(name, "IgnorePublicAcls"))
      bucket.hasAcls = true;
  }

  /** An add-only key may not change a file. A request that would change nothing may be accepted. */
  #refuseChange(before: readonly Entry[]): void {
    const fingerprint = (entry: Entry | undefined) =>
      JSON.stringify({
        ...entry,
        modifiedAt: 0,
        depositedAt: 0,
        requestedReplicas: 0,
        hold: entry?.kind === "version" && entry.hold === true,
      });
    const files = before.filter((entry) => entry.kind === "version" && entry.endedAt === undefined);
    refuseIf(
      files.some((file) => fingerprint(file) !== fingerprint(this.current(file.name))),
      "rights",
    );
    refuseIf(this.state.entries[0]?.serial === before[0]?.serial, "idle");
  }

  /** `webdav.ts` checks each path that its steps touch. */
  #authorize(step: Step, by: Actor): void {
    if (!isDavStep(step)) authorize(this, step, by);
  }

  #dispatch(step: Step, by: Actor, response: Learned | undefined): void {
    if (!isDavStep(step)) return this.#change(step, by, response);
    new DavRequest(this, step, {
      change: (each) => this.#dispatch(each, by, undefined),
      forgetSince: (ms) => this.#forget(({ at }) => at >= ms),
    }).apply(response?.lockToken);
  }

  #change(step: Exclude<Step, DavStep>, by: Actor, response: Learned | undefined): void {
    const { state } = this;
    switch (step.operation) {
      case "s3Put":
        return this.#upload(step.name, { ...this.#requested(step, by), size: step.size, etag: "md5" }, by);
      case "s3Copy":
        return this.#s3Copy(step, by);
      case "createUpload": {
        const { name } = step;
        const content = this.#requested(step, by);
        refuseIf(by === "adder" && this.current(name) !== undefined, "rights");
        refuseIf(this.usedBytes(by !== "owner") + this.partBytes() > state.quota, "quota");
        state.uploads.unshift({ name, by, since: this.now, content, id: response?.uploadId ?? "" });
        return;
      }
      case "uploadPart": {
        const upload = this.#unfinished(step.name, by);
        this.#requirePossibleCount(upload);
        // The same bytes again store nothing.
        const isRepeat = upload.size === step.size;
        [upload.size, upload.etag] = [step.size, response?.etag];
        if (!isRepeat) this.#requireRoomForParts(step.name, by);
        this.uploadsActiveAt.set(upload.id, this.now);
        return;
      }
      case "completeUpload":
        return this.#complete(step.name, by);
      case "abortUpload":
        this.#unfinished(step.name, by).outcome = "aborted";
        return;
      case "s3Delete":
        return this.#s3Delete(step, by);
      case "tag":
        this.#addressed(step).tag = step.tag;
        return;
      case "acl":
        return this.#setAcl(this.#addressed(step), step.public, by);
      case "retain": {
        refuseIf(!this.bucket(step.name).lock, "no object lock");
        const [version, until] = [this.#addressed(step), this.now + step.days * dayMs];
        const { retention } = version;
        const isWeaker = retention !== undefined && (until < retention.until || step.mode !== retention.mode);
        refuseIf(isWeaker && this.isLocked({ ...version, hold: false }, step.bypass), "locked");
        version.retention = { mode: step.mode, until };
        return;
      }
      case "hold":
        refuseIf(!this.bucket(step.name).lock, "no object lock");
        this.#addressed(step).hold = step.on === true;
        return;
      case "createBucket":
        if (this.exists(step.bucket)) return refuseIf(step.lock && !this.bucket(step.bucket).lock, "bucket exists");
        state.buckets[step.bucket] = {
          created: true,
          ...(step.lock && { lock: true, status: "Enabled", versioned: true }),
        };
        return;
      case "deleteBucket":
        return this.#deleteBucket(step.bucket, by);
      case "versioning": {
        const bucket = this.#existing(step.bucket, by);
        refuseIf(bucket.lock && step.status === "Suspended", "object lock needs versioning");
        bucket.status = step.status;
        if (step.status === "Enabled") bucket.versioned = true;
        return;
      }
      case "lockBucket":
        refuseIf(this.#existing(step.bucket).status !== "Enabled", "object lock needs versioning");
        Object.assign(this.bucket(step.bucket), { lock: true, retain: step.retain });
        return;
      case "bucketEncryption":
        this.#existing(step.bucket, by);
        state.rules[`${step.bucket}/`] = { ...state.rules[`${step.bucket}/`], encryption: step.encryption ?? null };
        return;
      case "storeEncryption":
        state.encryption = step.encryption;
        return;
      case "ownership":
        this.#existing(step.bucket, by).ownership = step.enforced ? "BucketOwnerEnforced" : "ObjectWriter";
        return;
      case "keyStyle":
        Object.assign(this.#existing(step.bucket), { created: true, hasMinioKeys: step.minio });
        return;
      case "policy": {
        const { bucket, pattern } = step;
        this.#existing(bucket);
        refuseIf(pattern !== undefined && this.isBlocked(bucket, "BlockPublicPolicy"), "blocked");
        state.published[`${bucket}/`] = pattern === undefined ? undefined : { pattern, list: false };
        return;
      }
      case "block":
        this.#existing(step.bucket, by).blocks = step.blocks;
        return;
      case "lifecycle":
        this.#existing(step.bucket).lifecycle = step.rules;
        this.bucket(step.bucket).filtered = step.filtered?.map((rule) => withDate(rule, this.now));
        for (const folder of folders)
          if (bucketOf(folder) === step.bucket) state.lifecycle[folder] = actionsOf(step.rules ?? [], folder);
        return;
      case "lifecycleAgain":
        return this.#forgetOverridden(step.bucket);
      case "trash":
        return this.#giveTrash(step);
      case "rename":
        return rename(this, step);
      case "put":
        return this.#deposit(
          step.name,
          {
            size: step.size,
            html: step.html === true,
            requestedReplicas: step.replicas,
            encryption: this.defaultEncryption(step.name),
          },
          by,
          { isStreamed: step.size > 64 * 1024 },
        );
      case "copy": {
        const file = this.#file(step.name);
        const { size, html, color, tag, sourceModifiedAt, etag, hasParts, checksum } = file;
        const requestedReplicas = this.countOfCopy(file, step.to);
        const content = {
          size,
          html,
          color,
          tag,
          sourceModifiedAt,
          requestedReplicas,
          encryption: file.encryption ?? this.defaultEncryption(step.to),
          ...(etag && { etag }),
          ...(hasParts && { hasParts }),
          ...(checksum && { checksum }),
        };
        return this.#deposit(step.to, content, by, { isOntoItself: step.to === step.name });
      }
      case "move":
        return this.#move(this.#file(step.name), step.to);
      case "delete":
        return this.remove(this.#file(step.name).name);
      case "edit":
        return this.#editRecord(step);
      case "restore":
        return restore(this, step, by);
      case "revertFile":
      case "revertFolder":
        return revert(this, step, this.snapshot(step.back), response);
      case "purgeFile": {
        const { name, version, isBound } = step;
        if (version === undefined || isBound) {
          this.#outcome = this.#purgeFile(
            name,
            this.#numberOf(version === undefined ? undefined : { name, version }),
            by,
          );
          return;
        }
        const entry = this.pick("http", name, version);
        refuseIf(entry?.kind !== "version" || entry.endedAt === undefined, "no such version");
        refuseIf(entry?.kind === "version" && this.isLocked(entry), "locked");
        return entry && this.erase(entry);
      }
      case "purgeFolder":
        return this.#purgeFolder(step.folder, this.#numberOf(step.upTo), by);
      case "purgeVersions":
        for (const name of names) if (name.startsWith(step.folder)) this.#purge(name, Number.POSITIVE_INFINITY);
        return;
      case "abortUploads":
        for (const upload of this.unfinishedUploads())
          if (upload.name.startsWith(step.folder)) upload.outcome = "aborted";
        return;
      case "publish":
        refuseIf(
          this.isBlocked(step.folder, "BlockPublicPolicy") || this.isBlocked(step.folder, "RestrictPublicBuckets"),
          "blocked",
        );
        state.published[step.folder] = { pattern: "*", list: step.list === true };
        return;
      case "unpublish":
        return this.#unpublish(step.folder);
      case "rule":
        return this.#setRules(step);
      case "lockFolder":
        refuseIf(step.folder !== `${bucketOf(step.folder)}/`, "not a bucket");
        Object.assign(this.bucket(step.folder), {
          status: "Enabled",
          versioned: true,
          lock: true,
          retain: step.retain,
        });
        return;
      case "bucketQuota":
        Object.assign(this.#existing(step.bucket), { created: true, quota: step.bytes });
        return;
      case "quota":
        state.quota = step.bytes ?? Number.POSITIVE_INFINITY;
        return;
      case "wait":
        return;
    }
  }

  /** Returns the bucket, which must exist. */
  #existing(path: string, by: Actor = "owner") {
    refuseIf(!seesBucket(this, by, bucketOf(path)), "no such bucket");
    return this.bucket(path);
  }

  #file(name: Name): Version {
    const file = this.current(name);
    if (file === undefined) throw new Refusal("no such file");
    return file;
  }

  #addressed({ name, version }: { name: Name; version?: number }): Version {
    const entry = version === undefined ? this.#file(name) : this.pick("s3", name, version);
    if (entry?.kind !== "version") throw new Refusal("no such version");
    return entry;
  }

  /** Earlier versions are only for those who may write. */
  #readable(step: { name: Name; version?: number }, by: Actor): Version {
    const version = this.#addressed(step);
    refuseIf(by === "adder" && version !== this.current(step.name), "rights");
    return version;
  }

  /** What an S3 upload asks for, apart from its bytes. */
  #requested(step: Step<"s3Put" | "createUpload">, by: Actor): Omit<Content, "size"> {
    const { name, html = false, color, tag, replicas: requestedReplicas, retain, hold } = step;
    const { lock } = this.#existing(name, by);
    refuseIf((retain ?? hold) !== undefined && !lock, "no object lock");
    const retention = retain && { mode: retain.mode, until: this.now + retain.days * dayMs };
    return {
      html,
      color,
      tag,
      requestedReplicas,
      retention,
      hold,
      encryption: step.encryption ?? this.defaultEncryption(name),
      isPublic: step.public && this.#uploadConsent(name, by),
    };
  }

  /** A restricted key sees only its own uploads. */
  #unfinished(name: Name, by: Actor): MultipartUpload {
    const upload = this.upload(name);
    if (upload === undefined || (by !== "owner" && by !== upload.by)) throw new Refusal("no such upload");
    refuseIf(upload.outcome !== undefined, `upload ${upload.outcome}`);
    return upload;
  }

  /** The folder may have lost its remote since the upload began. */
  #requirePossibleCount({ name, content }: MultipartUpload): void {
    refuseIf(Number(content.requestedReplicas) > this.maxReplicas(name), "too many replicas");
    refuseIf(this.isBelowFloor(content.requestedReplicas, name), "too few replicas");
  }

  /** The bucket must have room for an object of this name that is made of all the parts in the bucket. */
  #requireRoomForParts(name: Name, by: Actor): void {
    const uploads = this.unfinishedUploads().filter((upload) => bucketOf(upload.name) === bucketOf(name));
    const size = uploads.reduce((sum, upload) => sum + (upload.size ?? 0), 0);
    const { state } = this;
    const { content } = this.#unfinished(name, by);
    this.state = structuredClone(state);
    this.withinBucketQuotas(() => this.addVersion(name, { ...content, size }, by === "adder"));
    this.state = state;
  }

  #complete(name: Name, by: Actor): void {
    // A repeated completion may succeed, and changes nothing.
    refuseIf(this.upload(name)?.outcome === "completed", "idle");
    const upload = this.#unfinished(name, by);
    const { size, content } = upload;
    if (size === undefined) throw new Refusal("no such part");
    this.uploadsActiveAt.set(upload.id, this.now);
    this.#requirePossibleCount(upload);
    upload.outcome = "completed";
    const isPublic = (content.isPublic && this.takesPublicAcls(name)) || undefined;
    // A default that was turned on during the upload applies too.
    const { encryption = this.defaultEncryption(name) } = content;
    this.#upload(name, { ...content, size, isPublic, encryption, etag: "parts", hasParts: true }, by);
  }

  #s3Copy(step: Step<"s3Copy">, by: Actor): void {
    // As at Amazon, a copy does not get the storage class of its source.
    const { to, replicas: requestedReplicas } = step;
    const source = this.#readable(step, by);
    const { size, tag, checksum = step.checksum } = source;
    this.#existing(to, by);
    const isOntoItself = to === step.name && step.version === undefined;
    const consent = step.public && this.#uploadConsent(to, by);
    const change = step.color ?? requestedReplicas ?? step.checksum ?? step.encryption ?? consent;
    // A copy under its source's name is not decrypted, unless that has a customer's key.
    const kept = to === step.name && source.encryption !== "sse-c" ? source.encryption : undefined;
    const encryption = step.encryption ?? this.defaultEncryption(to) ?? kept;
    const isAlike = encryption === source.encryption;
    const etag = isAlike ? source.etag : "md5";
    refuseIf(isOntoItself && isAlike && change === undefined, "copy onto itself");
    const metadata =
      step.color === undefined
        ? { html: source.html, color: source.color, sourceModifiedAt: source.sourceModifiedAt }
        : { html: false, color: step.color, sourceModifiedAt: undefined };
    // Only an object that is copied onto itself with its metadata keeps its ACL, and only without a customer's key.
    const keepsAcl = isOntoItself && step.color === undefined && source.encryption !== "sse-c";
    const isPublic = consent ?? (keepsAcl ? source.isPublic : undefined);
    if (isOntoItself && step.checksum === undefined && isAlike && !this.#isS3Version(source)) {
      this.#edit(source, { ...metadata, requestedReplicas, isPublic });
      if (step.color !== undefined) source.modifiedAt = this.now;
      return;
    }
    const content = { size, tag, etag, checksum, encryption, requestedReplicas, ...metadata };
    this.#upload(to, { ...content, isPublic: (isPublic && this.takesPublicAcls(to)) || undefined }, by);
  }

  /** A rule that is set or removed later takes the place of the lifecycle configuration's action of its kind. */
  #setRules({ folder, rules }: Step<"rule">): void {
    const { state } = this;
    const { keepVersionsDays: days, ...others } = rules;
    // A period is that of S3 versions while versioning is enabled, and otherwise the trash's. Removing it removes both.
    const isOfS3 = days === null || (days !== undefined && isEnabled(state, folder));
    state.rules[folder] = { ...state.rules[folder], ...(isOfS3 && days !== null ? others : rules) };
    if (isOfS3) state.s3Days[folder] = days ?? undefined;
    this.#override(folder, isOfS3 ? rules : others);
  }

  #override(folder: Folder, rules: Ages): void {
    const { state } = this;
    for (const kind of ageKinds) {
      const days = state.lifecycle[folder]?.[kind];
      if (days === undefined || !(kind in rules) || rules[kind] === days) continue;
      state.lifecycle[folder] = { ...state.lifecycle[folder], [kind]: undefined };
      this.bucket(folder).lifecycle = "changed";
    }
  }

  /** A configuration that is read no longer lists the actions that were overridden. */
  #forgetOverridden(bucket: BucketName): void {
    const { lifecycle } = this.state;
    const inside = folders.filter((folder) => bucketOf(folder) === bucket);
    for (const folder of inside)
      lifecycle[folder] = Object.fromEntries(Object.entries(lifecycle[folder] ?? {}).filter(([, days]) => days));
    if (
      this.bucket(bucket).filtered === undefined &&
      inside.every((folder) => Object.keys(lifecycle[folder] ?? {}).length === 0)
    )
      this.bucket(bucket).lifecycle = undefined;
  }

  /** How long a file that is deleted now can be restored. */
  #trashMs(bucket: BucketName): number {
    return this.keepMs({ name: `${bucket}/`, s3: this.bucket(bucket).status === "Enabled" ? "id" : undefined });
  }

  /** A trash only lengthens periods. With versioning enabled, deleted files are S3 versions, so it lengthens theirs. */
  #giveTrash({ bucket, days }: Step<"trash">): void {
    const [{ state }, folder] = [this, `${bucket}/` as const];
    if (!this.isConfigured(bucket)) this.bucket(bucket).created = true;
    if (this.#trashMs(bucket) >= days * dayMs) return;
    const keepVersionsDays = Math.max(days, this.keepMs({ name: folder, s3: undefined }) / dayMs);
    state.rules[folder] = { ...state.rules[folder], keepVersionsDays };
    if (this.bucket(bucket).status !== "Enabled") return;
    state.s3Days[folder] = days;
    this.#override(folder, { keepVersionsDays: days });
  }

  #setAcl(version: Version, isPublic: true | undefined, by: Actor): void {
    version.isPublic = isPublic && (this.#consent(version.name, by) ?? version.isPublic);
  }

  /** Whether a request for a public ACL sets one. The first makes ACLs active in its bucket. */
  #consent(name: Name, by: Actor, isDropped = false): true | undefined {
    const bucket = this.bucket(name);
    refuseIf(bucket.ownership === "BucketOwnerEnforced", "ACLs are off");
    refuseIf(this.isBlocked(name, "BlockPublicAcls"), "blocked");
    if (by !== "owner" || isDropped) return undefined;
    bucket.hasAcls = true;
    return true;
  }

  /** An upload's public ACL is dropped where such ACLs are ignored. */
  #uploadConsent(name: Name, by: Actor): true | undefined {
    return this.#consent(name, by, this.isBlocked(name, "IgnorePublicAcls"));
  }

  #checkCount(step: Step): void {
    if (!("replicas" in step) || step.replicas === "auto") return;
    const name = "to" in step ? step.to : step.name;
    refuseIf(Number(step.replicas) > this.maxReplicas(name), "too many replicas");
    refuseIf(this.isBelowFloor(step.replicas, name), "too few replicas");
  }

  #editRecord(step: Step<"edit">): void {
    const file = this.#file(step.name);
    const html = step.html ?? file.html;
    const replicas = step.replicas === "auto" ? this.countAfterReset(file) : step.replicas;
    refuseIf(this.isLocked(file) && (html !== file.html || (replicas ?? file.replicas) < file.replicas), "locked");
    this.#edit(file, { html, requestedReplicas: replicas });
    if (step.replicas === "auto") file.requestedReplicas = undefined;
  }

  #edit(file: Version, { requestedReplicas, ...fields }: Partial<Content>): void {
    if (!hasSameContent({ ...file, ...fields }, file)) file.modifiedAt = this.now;
    Object.assign(file, fields, requestedReplicas !== undefined && { requestedReplicas, replicas: requestedReplicas });
  }

  #isS3Version(file: Version): boolean {
    return file.s3 === "id" || this.bucket(file.name).status === "Enabled";
  }

  /** An S3 upload creates a new object. Identical bytes add nothing to the undo history. */
  #upload(name: Name, content: Content, by: Actor): void {
    const file = this.current(name);
    // A private version stays as it is, so that a revert can bring it back.
    if (!hasSameBytes(file, content) || this.#isS3Version(file) || (content.isPublic && !file.isPublic))
      return void this.addVersion(name, content, by === "adder");
    const cleared = { isPublic: undefined, hasParts: undefined, checksum: undefined, sourceModifiedAt: undefined };
    this.#renew(file, { ...cleared, ...content });
    file.modifiedAt = this.now;
    file.isScratch = false;
  }

  /**
   * A deposit via the HTTP API. Identical bytes edit the current version, unless that would change an S3 version or
   * weaken a locked one.
   */
  #deposit(name: Name, content: Content, by: Actor, { isOntoItself = false, isStreamed = false } = {}): void {
    const file = this.current(name);
    if (!hasSameBytes(file, content)) return void this.addVersion(name, content, by === "adder");
    const edited = { ...file, ...content, isPublic: undefined, retention: undefined, hold: undefined };
    const isWeaker = this.isLocked(file) && (content.requestedReplicas ?? file.replicas) < file.replicas;
    if (isWeaker || this.#hasOtherLock(file) || (!hasSameContent(edited, file) && this.#isS3Version(file)))
      return void this.addVersion(name, edited);
    // A deposit does not rely on a remote, so it stores the bytes of a cold file again. A streamed body is stored
    // before its digest is known. An S3 version cannot change its bytes.
    if ((this.isCold(file) || isStreamed) && this.#isS3Version(file) && by !== "adder" && !isOntoItself)
      return void this.addVersion(name, { ...file, retention: this.#strongerThanDefault(file), ...content });
    this.#renew(file, content);
  }

  /** The version's retention, unless the bucket's default for a new version gives at least as much. */
  #strongerThanDefault({ name, retention }: Version): Version["retention"] {
    const { retain } = this.bucket(name);
    if (retain === undefined || retention === undefined) return retention;
    if (retention.until <= this.now) return undefined;
    const isStricter = retention.mode === "COMPLIANCE" && retain.mode === "GOVERNANCE";
    return isStricter || retention.until > this.now + retain.days * dayMs ? retention : undefined;
  }

  /** Whether the version's retention and the bucket's default are each stronger in one respect. */
  #hasOtherLock(file: Version): boolean {
    const [own, usual] = [this.#strongerThanDefault(file), this.defaultRetention(file.name)];
    if (own === undefined || usual === undefined) return false;
    return own.until < usual.until || (own.mode === "GOVERNANCE" && usual.mode === "COMPLIANCE");
  }

  #renew(file: Version, content: Content): void {
    this.#edit(file, content);
    file.depositedAt = this.now;
    file.retention = content.retention ?? this.#strongerThanDefault(file) ?? this.defaultRetention(file.name);
  }

  #move(file: Version, to: Name): void {
    if (file.name === to) return;
    refuseIf(this.isLocked(file), "locked");
    const isPublic = this.staysPublic(file, to);
    // As with a move via S3, an S3 version stays under a delete marker, and the new name gets a copy.
    const pointer = this.#isS3Version(file) ? undefined : this.moveOut(file, to);
    this.remove(file.name, false, pointer === undefined ? "copied" : "moved");
    const content = { ...file, isPublic, retention: undefined, hold: undefined };
    const version = this.addVersion(to, content, false, this.countAfterMove(file, to));
    version.movedFrom = { name: file.name, serial: file.serial };
    version.sourceModifiedAt ??= file.modifiedAt;
    version.isScratch = file.isScratch && canBeScratch(to, file.size);
    if (pointer !== undefined) pointer.to = version.serial;
  }

  #s3Delete({ name, version, bypass }: Step<"s3Delete">, by: Actor): void {
    const { versioned } = this.#existing(name, by);
    if (version === undefined || !versioned) return this.remove(name);
    const entry = this.pick("s3", name, version);
    if (entry === undefined) return;
    refuseIf(entry.kind === "version" && this.isLocked(entry, bypass), "locked");
    const wasLatest = this.s3Entries(name)[0] === entry;
    this.erase(entry);
    const [latest] = this.s3Entries(name);
    if (wasLatest && latest?.kind === "version")
      Object.assign(latest, { endedAt: undefined, ended: undefined, deletedBy: undefined, kept: undefined });
  }

  #numberOf(target: { readonly name: Name; readonly version: number } | undefined): number | undefined {
    return target && (this.pick("http", target.name, target.version)?.number ?? 1);
  }

  #historyOf(name: Name, upTo: number | undefined, by: Actor): ReadonlySet<Entry> {
    return fileHistory(this, name, ({ number = 0, movedFrom }) => {
      return movedFrom !== undefined && number <= (upTo ?? number) && canAccess(by, movedFrom.name);
    });
  }

  /** Purges each file of the folder, and then the traces under its names that belong to no history. */
  #purgeFolder(folder: string, upTo: number | undefined, by: Actor): void {
    const inside = names.filter((name) => name.startsWith(folder) && canAccess(by, name));
    const files = inside.map((name) => ({ name, own: this.#historyOf(name, upTo, by) }));
    for (const { name, own } of files) for (const each of names) if (each !== name) this.#purge(each, upTo, own);
    for (const { name, own } of files) this.#purge(name, upTo, own);
    const noncurrent = inside.map((name) => this.history(name).filter(({ endedAt }) => endedAt !== undefined));
    const traces = noncurrent.filter((entries) => !entries.some((entry) => isPartOfHistory(this, entry)));
    for (const entry of traces.flat()) this.erase(entry);
  }

  #purgeFile(name: Name, upTo: number | undefined, by: Actor): "ok" | "idle" | "partly locked" {
    const own = this.#historyOf(name, upTo, by);
    const outcomes = names
      .filter((each) => own.values().some((entry) => entry.name === each))
      .map((each) => this.#purge(each, upTo, own));
    return (["partly locked", "ok"] as const).find((outcome) => outcomes.includes(outcome)) ?? "idle";
  }

  /** With `own`, the entries of other files stay. */
  #purge(name: Name, upTo: number | undefined, own?: ReadonlySet<Entry>): "ok" | "idle" | "partly locked" {
    const all = this.history(name).filter(({ endedAt }) => endedAt !== undefined);
    const noncurrent = all.filter((entry) => own?.has(entry) !== false);
    const hidden = all.filter(
      (entry) => own?.has(entry) === false && entry.kind === "version" && entry.s3 !== undefined,
    );
    const versions = noncurrent.filter((entry) => entry.kind === "version");
    const unseen = versions.filter(({ number = 0 }) => upTo !== undefined && number > upTo);
    const locked = versions.filter((entry) => !unseen.includes(entry) && this.isLocked(entry));
    const kept: readonly Entry[] = [...unseen, ...locked, ...hidden];
    // Without its delete markers, a version that stays would become current again.
    const staysWithVersions = ({ kind }: Entry) => kind === "marker" || (kind === "moved" && upTo !== undefined);
    const purged = noncurrent.filter((entry) => (staysWithVersions(entry) ? kept.length === 0 : !kept.includes(entry)));
    for (const entry of purged) this.erase(entry);
    if (locked.length > 0) return "partly locked";
    return purged.length > 0 ? "ok" : "idle";
  }

  #deleteBucket(bucket: BucketName, by: Actor): void {
    this.#existing(bucket, by);
    const marker = `${bucket}/` as const;
    const listed = this.state.entries.filter(({ name, s3 }) => bucketOf(name) === bucket && s3 !== undefined);
    refuseIf(
      listed.some(({ name }) => name !== marker),
      "bucket not empty",
    );
    const markerFile = this.current(marker);
    if (markerFile !== undefined) this.destroy(markerFile);
    rememberBucket(this, bucket);
    this.#unpublish(`${bucket}/`);
    this.state.buckets[bucket] = {};
    for (const folder of folders.filter((each) => bucketOf(each) === bucket))
      [this.state.rules[folder], this.state.lifecycle[folder], this.state.s3Days[folder]] = [{}, {}, undefined];
    for (const upload of this.unfinishedUploads()) if (bucketOf(upload.name) === bucket) upload.outcome = "aborted";
  }

  #unpublish(folder: PublicFolder): void {
    const { published } = this.state;
    const top = `${bucketOf(folder)}/` as const;
    // Of the patterns that steps use, only these cannot match a name in a subfolder.
    if (folder !== top) refuseIf(!["?", "a", undefined].includes(published[top]?.pattern), "public through the bucket");
    else this.bucket(folder).hasAcls = undefined;
    for (const version of this.versions()) if (version.name.startsWith(folder)) version.isPublic = undefined;
    for (const { name, content } of this.state.uploads) if (name.startsWith(folder)) content.isPublic = undefined;
    for (const each of Object.keys(published) as PublicFolder[])
      if (each.startsWith(folder)) published[each] = undefined;
  }
}
