/**
 * Defines and generates the steps of a sequence. Steps are plain data, so a failing sequence can be pasted into a test.
 */
import * as fc from "fast-check";

export const buckets = ["alpha", "beta"] as const;
/** In the order of a listing. A name that ends with `/` is the marker that keeps an empty folder. */
export const names = [
  "alpha/",
  "alpha/a",
  "alpha/d/",
  "alpha/d/._a",
  "alpha/d/b",
  "alpha/d/c",
  "beta/",
  "beta/a",
  "beta/d/",
  "beta/d/._a",
  "beta/d/b",
  "beta/d/c",
] as const;
/** Sequences without WebDAV use only these. */
const plainNames = ["alpha/a", "alpha/d/b", "alpha/d/c", "beta/a"] as const;
export const folders = ["", "alpha/", "alpha/d/", "beta/", "beta/d/"] as const;
/** The renames after which every subfolder is one of `folders` again. */
const renames = [
  ["alpha/", "beta/"],
  ["beta/", "alpha/"],
  ["alpha/d/", "beta/"],
  ["alpha/d/", "beta/d/"],
  ["beta/d/", "alpha/d/"],
  ["alpha/d/", "alpha/"],
] as const;
/** The folders that can be published, and their public names. */
export const publicNames = { "alpha/": "alpha", "alpha/d/": "gamma", "beta/": "beta" } as const;
const patterns = ["*", "d/*", "*/b", "?", "?/*c*", "a"] as const;
/** The folders in which the keys `folder` and `several` may write. */
export const keyFolders: Partial<Record<Actor, readonly string[]>> = {
  // Further folders on both sides of its own must give the key nothing more.
  folder: ["alpha/c/", "alpha/d/", "alpha/e/"],
  several: ["alpha/d/", "beta/"],
};
export const blocks = ["BlockPublicAcls", "IgnorePublicAcls", "BlockPublicPolicy", "RestrictPublicBuckets"] as const;
/**
 * Sizes are multiples of this. The record of an unfinished upload counts towards the quota too, and the model does not
 * know its size, so a quota leaves room for `maxUploads` of them.
 */
export const sizeUnit = 1000;
export const maxUploads = 3;
export const dayMs = 86_400_000;
/** The store's period for idle uploads. No sum of waits ends within the minutes by which an expiry may be late. */
export const idleUploadsDays = 2;
export const nodeCount = 3;
export const remoteName = "far";
export const bytesOf = (size: number): string => "".padEnd(size, String(size / sizeUnit));

export type BucketName = (typeof buckets)[number];
export type Name = (typeof names)[number];
export type Folder = (typeof folders)[number];
export type PublicFolder = keyof typeof publicNames;
export type Actor = "owner" | "folder" | "several" | "adder" | "anonymous";
export type Block = (typeof blocks)[number];
export type ServerEncryption = "sse-s3" | "sse-kms";
/** All steps use the same customer's key, and send it wherever it is needed. */
export type Encryption = ServerEncryption | "sse-c";
export type Mode = "GOVERNANCE" | "COMPLIANCE";

export function bucketOf(path: string): BucketName {
  return path.split("/")[0] as BucketName;
}

/** `a/b/` for both `a/b/c` and `a/b/c/`. */
export const parentOf = (path: string): string => path.replace(/[^/]*\/?$/, "");
export const isCompanionName = (name: string): boolean => name.includes("/._");

export interface Period {
  readonly mode: Mode;
  readonly days: number;
}

export interface Ages {
  readonly deleteAfterDays?: number | null | undefined;
  readonly keepVersionsDays?: number | null | undefined;
  readonly endUploadsAfterDays?: number | null | undefined;
}

/** A lifecycle rule that is more than a folder's period. */
export interface Filtered {
  readonly folder: Folder;
  readonly deletes: "files" | "versions";
  readonly days?: number | undefined;
  /** Its date is this many days after the midnight that follows its step. */
  readonly inDays?: number | undefined;
  readonly keeps?: number | undefined;
  readonly tag?: string | undefined;
  readonly larger?: number | undefined;
  readonly smaller?: number | undefined;
}

export interface Rules extends Ages {
  readonly replicas?: number | null;
  readonly later?: { readonly afterDays: number; readonly replicas: number } | null;
  readonly remote?: typeof remoteName | "none" | null;
  readonly encryption?: ServerEncryption | null;
}

/** `version` counts back from the newest entry of the name, and wraps around. Without it, the current file is meant. */
interface Target {
  readonly name: Name;
  readonly version?: number;
}

/** Files of one size have the same bytes. */
interface Upload {
  readonly name: Name;
  readonly size: number;
  readonly html?: true;
  readonly replicas?: number;
}

type Attributes = {
  color?: string;
  tag?: string;
  public?: true;
  retain?: Period;
  hold?: true;
  encryption?: Encryption;
};

type Subfolder = "alpha/d/" | "beta/d/";

/** `tokens` sends the tokens of all locks so far. A lock's steps mean the newest that was taken on `path`. */
type DavOperations = {
  [K in keyof DavFields]: DavFields[K] & { tokens?: true };
};

interface DavFields {
  davGet: { name: Name };
  davList: { folder: Folder };
  davPut: { name: Name; size: number };
  davDelete: { name: Name };
  /** `keeps` forbids replacing a file, and `replaces` allows replacing a folder. */
  davCopy: { name: Name; to: Name; keeps?: true };
  davMove: DavFields["davCopy"];
  davMakeFolder: { folder: Exclude<Folder, ""> };
  davDeleteFolder: { folder: Exclude<Folder, ""> };
  davCopyFolder: { from: Subfolder; into: Subfolder; replaces?: true };
  davMoveFolder: DavFields["davCopyFolder"];
  davLock: { path: Name; seconds?: number; shared?: true; shallow?: true };
  davRenew: { path: Name; seconds?: number };
  davUnlock: { path: Name };
}

interface Operations extends DavOperations {
  s3Put: Upload & Attributes;
  /** `color` replaces the metadata, `replicas` sets the storage class, and `checksum` asks for one. */
  s3Copy: Target & {
    to: Name;
    color?: string;
    replicas?: number;
    checksum?: true;
    public?: true;
    encryption?: Encryption;
  };
  createUpload: Omit<Upload, "size"> & Attributes;
  /** These three mean the name's newest upload, even if it has ended. It has one part, because others need 5 MiB. */
  uploadPart: { name: Name; size: number };
  completeUpload: { name: Name };
  abortUpload: { name: Name };
  s3Delete: Target & { bypass?: true };
  tag: Target & { tag: string };
  acl: Target & { public?: true };
  retain: Target & Period & { bypass?: true };
  hold: Target & { on?: true };
  createBucket: { bucket: BucketName; lock?: true };
  deleteBucket: { bucket: BucketName };
  versioning: { bucket: BucketName; status: "Enabled" | "Suspended" };
  lockBucket: { bucket: BucketName; retain?: Period };
  /** Without `encryption`, the default is deleted. */
  bucketEncryption: { bucket: BucketName; encryption?: ServerEncryption };
  ownership: { bucket: BucketName; enforced?: true };
  /** While a bucket has MinIO's keys, the steps send its keys with leading slashes. */
  keyStyle: { bucket: BucketName; minio?: true };
  /** `pattern` follows the bucket's name and `/` in the resource. Without it the policy is deleted. */
  policy: { bucket: BucketName; pattern?: (typeof patterns)[number] };
  /** Without `blocks` or `rules`, the setting is deleted. */
  block: { bucket: BucketName; blocks?: readonly Block[] };
  lifecycle: {
    bucket: BucketName;
    rules?: readonly (Ages & { readonly folder: Folder })[];
    filtered?: readonly Filtered[];
  };
  /** Reads the lifecycle configuration, and puts it back. */
  lifecycleAgain: { bucket: BucketName };
  /** Creates a bucket with a trash, as the console does. */
  trash: { bucket: BucketName; days: number };
  /** Takes a folder's rules to a new name. Its files go there by `move`. */
  rename: { from: Folder; into: Folder };
  put: Upload;
  copy: { name: Name; to: Name };
  move: { name: Name; to: Name };
  delete: { name: Name };
  edit: { name: Name; replicas?: number | "auto"; html?: true };
  restore: { name: Name; version: number };
  /** Reverts to the state `back` changes ago. */
  revertFile: { name: Name; back: number };
  revertFolder: { folder: Folder; back: number };
  /** With `isBound`, the version is the newest to purge, instead of the only one. */
  purgeFile: Target & { isBound?: true };
  purgeFolder: { folder: Folder; upTo?: Required<Target> };
  /** The two cleanups of *Free space*. */
  purgeVersions: { folder: Folder };
  abortUploads: { folder: Folder };
  publish: { folder: PublicFolder; list?: true };
  unpublish: { folder: PublicFolder };
  /** `accept` allows the rule of an enclosing folder to take over and delete earlier. */
  rule: { folder: Folder; rules: Rules; accept?: true };
  /** Sets the lock through the rules of the HTTP API. */
  lockFolder: { folder: Folder; retain?: Period };
  quota: { bytes?: number };
  storeEncryption: { encryption?: ServerEncryption };
  bucketQuota: { bucket: BucketName; bytes?: number };
  wait: { hours: number };
}

export type Operation = keyof Operations;
export type Step<V extends Operation = Operation> = {
  [K in V]: Readonly<{ operation: K; by?: Actor } & Operations[K]>;
}[V];

export type DavStep = Step<keyof DavOperations>;
const isDav = (operation: Operation) => operation.startsWith("dav");
export const isDavStep = (step: Step): step is DavStep => isDav(step.operation);

/** Generates `value` in one of `times` cases, and undefined otherwise. */
function sometimes<T>(times: number, value: fc.Arbitrary<T>): fc.Arbitrary<T | undefined> {
  return fc.oneof({ arbitrary: fc.constant(undefined), weight: times - 1 }, { arbitrary: value, weight: 1 });
}

const one = fc.constantFrom;
const flag = (times: number) => sometimes(times, fc.constant(true));
const plainName = one(...plainNames, "alpha/a", "alpha/d/b");
const davName = fc.oneof({ arbitrary: plainName, weight: 3 }, one("alpha/d/._a", "alpha/d/._a", "beta/d/b"));
const bucket = one(...buckets, "alpha");
const folder = one("", "alpha/", "alpha/d/", "beta/", "alpha/");
const publicFolder = one("alpha/", "alpha/d/", "beta/");
const version = one(0, 0, 1, 1, 2, 3);
const word = one("red", "blue");
const periodFields = { mode: one("GOVERNANCE", "COMPLIANCE"), days: one(1, 3) };
const period = fc.record(periodFields);
const serverEncryption = one("sse-s3", "sse-s3", "sse-kms");
const back = one(0, 1, 1, 2, 2, 3, 4, 6, 9);
const ruleChoices = [
  { arbitrary: fc.record({ keepVersionsDays: one(null, null, 0, 1, 2, 30, 36_500) }), weight: 5 },
  { arbitrary: fc.record({ replicas: one(null, 1, 3) }), weight: 2 },
  { arbitrary: fc.record({ later: one(null, { afterDays: 1, replicas: 1 }) }), weight: 1 },
  { arbitrary: fc.record({ deleteAfterDays: one(null, 0, 1, 2) }), weight: 2 },
  { arbitrary: fc.record({ endUploadsAfterDays: one(null, 0, 1, 2) }), weight: 1 },
];
const lifecycleRule = (prefix: Folder) =>
  fc
    .record({
      folder: one(prefix),
      deleteAfterDays: sometimes(3, one(1, 2, 30)),
      keepVersionsDays: sometimes(2, one(1, 2, 30)),
      endUploadsAfterDays: sometimes(4, one(1, 2)),
    })
    .filter((rule) => (rule.deleteAfterDays ?? rule.keepVersionsDays ?? rule.endUploadsAfterDays) !== undefined);
const lifecycleRules = (...choices: readonly (readonly Folder[])[]) =>
  fc.oneof(one(undefined), ...choices.map((prefixes) => fc.tuple(...prefixes.map(lifecycleRule))));
const conditions = [{ tag: "red" }, { larger: 2000 }, { smaller: 3000 }, { tag: "red", larger: 1000 }];
const filteredRule = fc
  .tuple(
    fc.record({ folder: one("alpha/", "alpha/", "alpha/d/") }),
    fc.oneof(
      fc.tuple(fc.record({ deletes: one("files", "versions"), days: one(1, 2) }), one(...conditions)),
      fc.tuple(fc.record({ deletes: one("files"), inDays: one(0, 1) }), one({}, ...conditions)),
      {
        weight: 2,
        arbitrary: fc.tuple(
          fc.record({ deletes: one("versions"), keeps: one(1, 2), days: sometimes(3, one(1)) }),
          one({}, {}, {}, ...conditions),
        ),
      },
    ),
  )
  .map(([place, [action, condition]]) => ({ ...place, ...action, ...condition }));
const filteredLifecycle = {
  bucket: one("alpha"),
  rules: fc.array(lifecycleRule("alpha/d/"), { maxLength: 1 }),
  filtered: fc.array(filteredRule, { minLength: 1, maxLength: 3 }),
};
const remoteRuleChoices = [
  { arbitrary: fc.record({ remote: one(null, remoteName, remoteName, "none") }), weight: 6 },
  { arbitrary: fc.record({ remote: one(remoteName), later: one({ afterDays: 1, replicas: 1 }) }), weight: 2 },
];

/** Each sequence omits some topics, so that the steps of the remaining topics interact more often. */
const topics = [
  "versions",
  "locks",
  "public",
  "history",
  "rules",
  "quota",
  "buckets",
  "uploads",
  "encryption",
] as const;
type Topic = (typeof topics)[number] | "webdav";
type Fields = Record<string, fc.Arbitrary<unknown>>;
/** An operation's steps are drawn from each of its lists of fields equally often. */
type Kind = readonly [weight: number, topic: Topic | "files", fields: Fields, ...more: readonly Fields[]];
/** A body above 64 KiB is streamed. As a part or as ciphertext, it then has a CRC for its digest. */
const size = one(1000, 2000, 3000, 4000, 67_000);

const lockPath = one("alpha/d/b", "alpha/d/b", "alpha/a", "alpha/d/", "alpha/d/", "alpha/", "beta/d/");
/** Steps are a second apart. */
const seconds = one(undefined, 3, 8, 100_000);

function davKinds(): Record<keyof DavOperations, Kind> {
  const [name, tokens] = [davName, flag(2)];
  const transfer = { name, to: name, keeps: flag(4), tokens };
  const between = (from: Subfolder, into: Subfolder) => ({
    from: one(from),
    into: one(into),
    replaces: flag(2),
    tokens,
  });
  const folderTransfers = [between("alpha/d/", "beta/d/"), between("beta/d/", "alpha/d/")] as const;
  return {
    davGet: [2, "webdav", { name }],
    davList: [4, "webdav", { folder: one(...folders, "alpha/d/") }],
    davPut: [14, "webdav", { name, size: fc.oneof(size, size, one(0)), tokens }],
    davDelete: [6, "webdav", { name, tokens }],
    davCopy: [4, "webdav", transfer],
    davMove: [7, "webdav", transfer],
    davMakeFolder: [4, "webdav", { folder: one("alpha/d/", "alpha/d/", "beta/d/", "alpha/", "beta/"), tokens }],
    davDeleteFolder: [3, "webdav", { folder: one("alpha/d/", "alpha/d/", "beta/d/", "alpha/", "beta/"), tokens }],
    davCopyFolder: [4, "webdav", ...folderTransfers],
    davMoveFolder: [5, "webdav", ...folderTransfers],
    davLock: [7, "webdav", { path: lockPath, seconds, shared: flag(3), shallow: flag(3), tokens }],
    davRenew: [2, "webdav", { path: lockPath, seconds }],
    davUnlock: [3, "webdav", { path: lockPath }],
  };
}

function kinds(has: (topic: Topic) => boolean, hasRemote = false): Record<Operation, Kind> {
  const name = has("webdav") ? davName : plainName;
  const target = { name, version: sometimes(2, version) };
  const replicas = hasRemote ? one(1, 1, 2, 3, nodeCount + 1) : one(1, 2, 3);
  const upload = { name, html: flag(5), replicas: sometimes(hasRemote ? 3 : 5, replicas) };
  const encryptionRule = { arbitrary: fc.record({ encryption: fc.oneof(one(null), serverEncryption) }), weight: 3 };
  const rules = fc.oneof(
    ...ruleChoices,
    ...(hasRemote ? remoteRuleChoices : []),
    ...(has("encryption") ? [encryptionRule] : []),
  );
  const within = (topic: Topic, value: fc.Arbitrary<unknown>) => (has(topic) ? value : fc.constant(undefined));
  const encryption = within("encryption", sometimes(2, one("sse-s3", "sse-s3", "sse-kms", "sse-c")));
  const s3Upload = {
    ...upload,
    encryption,
    color: sometimes(3, word),
    tag: sometimes(5, word),
    public: within("public", flag(3)),
    retain: within("locks", sometimes(6, period)),
    hold: within("locks", flag(12)),
  };
  const copy = {
    color: sometimes(3, word),
    replicas: sometimes(3, replicas),
    checksum: flag(3),
    encryption,
    public: within("public", flag(5)),
  };
  const renamed = ([from, into]: readonly [Folder, Folder]) => ({ from: one(from), into: one(into) });
  const ontoItself = (each: Name) => ({ name: one(each), to: one(each), ...copy });
  return {
    s3Put: [12, "files", { ...s3Upload, size }],
    s3Copy: [6, "files", { ...target, to: name, ...copy }, ontoItself("alpha/a"), ontoItself("alpha/d/b")],
    createUpload: [4, "uploads", s3Upload],
    uploadPart: [1, "uploads", { name, size }],
    completeUpload: [1, "uploads", { name }],
    abortUpload: [1, "uploads", { name }],
    s3Delete: [7, "files", { ...target, bypass: within("locks", flag(3)) }],
    tag: [1, "files", { ...target, tag: word }],
    acl: [3, "public", { ...target, public: one(true, true, undefined) }],
    retain: [3, "locks", { ...target, ...periodFields, bypass: flag(3) }],
    hold: [2, "locks", { ...target, on: flag(2) }],
    createBucket: [3, "buckets", { bucket, lock: within("locks", flag(3)) }],
    deleteBucket: [5, "buckets", { bucket: one(...buckets) }],
    versioning: [4, "versions", { bucket, status: one("Enabled", "Suspended") }],
    lockBucket: [2, "locks", { bucket, retain: fc.option(period, { nil: undefined }) }],
    bucketEncryption: [
      3,
      "encryption",
      { bucket, encryption: fc.option(serverEncryption, { nil: undefined, freq: 3 }) },
    ],
    ownership: [1, "public", { bucket, enforced: flag(2) }],
    keyStyle: [2, "buckets", { bucket, minio: one(true, true, undefined) }],
    policy: [2, "public", { bucket, pattern: one(undefined, ...patterns) }],
    block: [
      3,
      "public",
      { bucket, blocks: fc.option(fc.subarray([...blocks], { maxLength: 2 }), { nil: undefined, freq: 3 }) },
    ],
    lifecycle: [
      4,
      "rules",
      { bucket: one("alpha"), rules: lifecycleRules(["alpha/"], ["alpha/d/"], ["alpha/", "alpha/d/"]) },
      { bucket: one("alpha"), rules: lifecycleRules(["alpha/"]) },
      { bucket: one("beta"), rules: lifecycleRules(["beta/"]) },
      filteredLifecycle,
    ],
    lifecycleAgain: [2, "rules", { bucket }],
    trash: [3, "history", { bucket, days: one(1, 2, 30) }],
    rename: [6, "rules", renamed(renames[0]), ...renames.map(renamed)],
    put: [8, "files", { ...upload, size }],
    copy: [2, "files", { name, to: name }],
    move: [6, "files", { name, to: name }],
    delete: [3, "files", { name }],
    edit: [2, "files", { name, replicas: sometimes(2, fc.oneof(replicas, one("auto" as const))), html: flag(2) }],
    restore: [4, "history", { name, version }],
    revertFile: [2, "history", { name, back }],
    revertFolder: [5, "history", { folder, back }],
    purgeFile: [2, "history", { ...target, isBound: flag(2) }],
    purgeFolder: [2, "buckets", { folder, upTo: sometimes(2, fc.record({ name, version })) }],
    purgeVersions: [1, "history", { folder }],
    abortUploads: [1, "uploads", { folder }],
    publish: [1, "public", { folder: publicFolder, list: flag(2) }],
    unpublish: [2, "public", { folder: publicFolder }],
    rule: [hasRemote ? 8 : 6, hasRemote ? "files" : "rules", { folder, rules, accept: flag(3) }],
    lockFolder: [1, "locks", { folder, retain: fc.option(period, { nil: undefined }) }],
    quota: [2, "quota", { bytes: one(undefined, 5900, 8900, 12_900) }],
    storeEncryption: [1, "encryption", { encryption: sometimes(2, serverEncryption) }],
    bucketQuota: [3, "quota", { bucket, bytes: one(undefined, 3000, 6000, 9000) }],
    wait: [3, "files", { hours: one(7, 25, 49) }],
    ...davKinds(),
  };
}

export const operations = Object.keys(kinds(() => true)) as readonly Operation[];
/** For servers that lack WebDAV. */
export const operationsWithoutDav = operations.filter((operation) => !isDav(operation));

/** How an upload goes on: after how many other steps it gets its part and its end, and how it ends. */
interface Sequel {
  readonly size: number;
  readonly partAfter: number;
  readonly endAfter: number;
  readonly ends: readonly ("completeUpload" | "abortUpload")[];
}

const sequel: fc.Arbitrary<Sequel> = fc.record({
  size,
  partAfter: one(0, 0, 1, 3),
  endAfter: one(0, 1, 2, 4, 8),
  ends: fc.array(one("completeUpload", "completeUpload", "completeUpload", "abortUpload"), {
    minLength: 1,
    maxLength: 2,
  }),
});

/** How an office program saves the file that the step has stored. */
function saveByRenaming({ name, by, tokens }: Step<"davPut">, newSize: number): readonly Step[] {
  const [temporary, backup] = ["alpha/a", "alpha/d/c"] as const;
  const steps = [
    { operation: "davPut", name: temporary, size: newSize },
    { operation: "davMove", name, to: backup },
    { operation: "davMove", name: temporary, to: name },
    { operation: "davDelete", name: backup },
  ] as const;
  return steps.map((step) => ({ ...step, ...(by && { by }), ...(tokens && { tokens }) }));
}

/** Spreads the further requests of each upload or save over the steps that follow it. By chance alone, few would be completed. */
function withSequels(steps: readonly Step[], sequels: readonly Sequel[]): readonly Step[] {
  const all = [...steps];
  for (const [at, step] of [...steps.entries()].toReversed()) {
    const { size: partSize, partAfter, endAfter, ends } = sequels[at] as Sequel;
    if (step.operation === "davPut" && step.name === "alpha/d/b" && ends.length > 1) {
      const [removal, ...renaming] = saveByRenaming(step, partSize).toReversed() as [Step, ...Step[]];
      all.splice(at + 1 + partAfter, 0, removal);
      all.splice(at + 1, 0, ...renaming.toReversed());
    }
    if (step.operation !== "createUpload") continue;
    const same = { name: step.name, ...(step.by && { by: step.by }) };
    all.splice(at + 1 + partAfter + endAfter, 0, ...ends.map((operation) => ({ operation, ...same })));
    all.splice(at + 1 + partAfter, 0, { operation: "uploadPart", size: partSize, ...same });
  }
  return all;
}

/** A folder that is exempt from the deletion of old files, and may lose that at once. By chance alone, that is too rare. */
const exemption = [
  { operation: one("rule"), folder: one(""), rules: one({ deleteAfterDays: 2 }) },
  { operation: one("rule"), folder: one("alpha/"), rules: one({ deleteAfterDays: 0 }) },
  {
    operation: one("rule"),
    folder: one("alpha/"),
    rules: fc.record({ deleteAfterDays: one(null, 0) }),
    accept: flag(3),
  },
];

/** WebDAV refuses a file without its folder, and most of its steps need a file. */
const stock = [
  { operation: one("davMakeFolder"), folder: one("alpha/d/", "alpha/d/", "beta/d/") },
  { operation: one("put", "s3Put"), name: one("alpha/d/b"), size },
  { operation: one("davPut"), name: one("alpha/a", "alpha/d/._a", "alpha/d/._a"), size },
];

/** Generates steps of the allowed operations. The first few create buckets, enable versioning and name the remote. */
export function sequence(
  length: number,
  allowed: readonly Operation[] = operations,
  hasRemote = false,
): fc.Arbitrary<readonly Step[]> {
  const by = sometimes(5, one("folder", "folder", "several", "several", "adder", "adder", "anonymous"));
  const offered: readonly Topic[] = allowed.some(isDav) ? [...topics, "webdav"] : topics;
  const isDrawn = (topic: Topic) => (topic === "webdav" ? one(true, false) : one(true, true, false));
  return fc.tuple(...offered.map(isDrawn)).chain((drawn) => {
    const has = (topic: Topic | "files") => topic === "files" || drawn[offered.indexOf(topic)] === true;
    const choices = Object.entries(kinds(has, hasRemote))
      .filter(([operation, [, topic]]) => has(topic) && allowed.includes(operation as Operation))
      .map(([operation, [weight, , ...variants]]) => ({
        arbitrary: fc.oneof(
          ...variants.map((fields) => fc.record({ operation: fc.constant(operation), ...fields, by })),
        ),
        weight,
      }));
    const opening = [
      {
        operation: one("rule"),
        folder: one(""),
        rules: fc.record({ keepVersionsDays: one(null, 0, 2, 30, 30, 36_500) }),
      },
      { operation: one("createBucket"), bucket: one("alpha"), lock: has("locks") ? flag(2) : one(undefined) },
      { operation: one("createBucket"), bucket: one("beta"), lock: has("locks") ? flag(2) : one(undefined) },
      ...(has("webdav") ? stock : []),
      ...(has("history") ? [{ operation: one("trash"), bucket: one(...buckets), days: one(1, 30) }] : []),
      ...(has("versions") ? [{ operation: one("versioning"), bucket, status: one("Enabled") }] : []),
      ...(has("quota") ? [{ operation: one("bucketQuota"), bucket, bytes: one(undefined, 6000, 9000) }] : []),
      ...(hasRemote ? [{ operation: one("rule"), folder, rules: one({ remote: remoteName }) }] : []),
      ...(has("rules") && !has("quota") ? exemption : []),
      ...(has("rules") && has("quota") ? [{ operation: one("lifecycle"), ...filteredLifecycle }] : []),
    ].map((fields) => fc.record<Record<string, unknown>>(fields));
    const rest = fc.array(fc.oneof(...choices), { minLength: length, maxLength: length });
    const sequels = fc.array(sequel, { minLength: length, maxLength: length });
    return fc.tuple(fc.tuple(...opening), rest, sequels).map(([first, others, drawnSequels]) => {
      // The round trip drops the fields that are undefined.
      const steps = JSON.parse(
        JSON.stringify([...first, ...withSequels(others as Step[], drawnSequels)]),
      ) as readonly Step[];
      return steps.filter(({ operation }) => allowed.includes(operation)).slice(0, length);
    });
  });
}
