/** The operations of S3 in the access sequences. */
import { signPolicy } from "../../../node/api/s3/auth/signature-v4.ts";
import { iso, s3, xml } from "../requests.ts";
import type { Request } from "../server.ts";
import { dayMs } from "../steps.ts";
import { actions, users } from "./accounts.ts";
import { bucketOf } from "./markers.ts";
import {
  all,
  anyone,
  type Context,
  deletesBucket,
  enough,
  listingVersions,
  listsInFolder,
  type Operation,
  ofNamedVersion,
  onBucket,
  onName,
  onTarget,
  type Rule,
  verdictOf,
  writesTarget,
} from "./operation.ts";

type Headers = Readonly<Record<string, string>>;

/** A request for the current version of a file, and one for an old version. */
function onObject<Key extends string>(
  key: Key,
  method: string,
  subresource: string,
  rule: Rule,
  content: (context: Context) => { headers?: Headers; body?: string } = () => ({}),
): Record<Key | `${Key}OfVersion`, Operation> {
  const operation = (isOld: boolean): Operation => ({
    request(context) {
      const { headers, body } = content(context);
      const query = [subresource, isOld ? `versionId=${context.versionId}` : ""].filter((part) => part !== "");
      return s3(method, [context.path(context.name), query.join("&")].join(query.length > 0 ? "?" : ""), headers, body);
    },
    rule: isOld ? ofNamedVersion(rule) : rule,
    ...(subresource === "" && method !== "DELETE" && { refusedWith: () => 403 }),
  });
  return { [key]: operation(false), [`${key}OfVersion`]: operation(true) } as Record<
    Key | `${Key}OfVersion`,
    Operation
  >;
}

const tagging = (value: string) => xml("Tagging/TagSet/Tag", xml("Key", "note"), xml("Value", value));
const attributes = ({ marker }: Context) => ({
  "x-amz-meta-note": marker("metadata"),
  "x-amz-tagging": `note=${marker("tag")}`,
  "deposito-description": marker("description"),
});
const bypass = { "x-amz-bypass-governance-retention": "true" };
const hold = { "x-amz-object-lock-legal-hold": "ON" };
const publicRead = { "x-amz-acl": "public-read" };
const publicAcl = xml(
  "AccessControlPolicy/AccessControlList/Grant",
  xml("Grantee/URI", "http://acs.amazonaws.com/groups/global/AllUsers"),
  xml("Permission", "READ"),
);
/**
 * A public ACL changes nothing for a name that is published already, and a write drops it where public ACLs are ignored.
 * The first in a bucket claims its public name.
 */
const publishes =
  (field: "name" | "to"): Rule =>
  ({ may }, context) => {
    const { [field]: name, view } = context;
    if (may("configure", `${bucketOf(name)}/`)) return "allowed";
    const isPublished = [...view.facts.values()].some(({ id, path }) => id === "publication" && name.startsWith(path));
    const isDropped =
      field === "to" && view.all(["bucket setting"], `${bucketOf(name)}/`).some(({ id }) => id === "publicAccessBlock");
    return isPublished || isDropped || may("configure", name) ? "open" : "refused";
  };
const locksTarget: Rule = (abilities, context) => onTarget(abilities.locksUploads ? "add" : "lock")(abilities, context);
const readsLock: Rule = (abilities, context) =>
  abilities.may("lock", context.name) ? enough(onName("get"))(abilities, context) : onName("get")(abilities, context);

const put = (headers: Headers, rule: Rule): Operation => ({
  request: (context) =>
    s3("PUT", context.path(context.to), { ...attributes(context), ...headers }, context.marker("bytes")),
  rule: all(writesTarget, rule),
});
const copy = (query: (context: Context) => string, headers: Headers = {}, rule: Rule = anyone): Operation => ({
  request: (context) =>
    s3("PUT", context.path(context.to), {
      "x-amz-copy-source": `/${context.path(context.name)}${query(context)}`,
      ...headers,
    }),
  rule: all(onName("get"), writesTarget, rule),
});
const copyVersion = copy(({ versionId }) => `?versionId=${versionId}`);

const deleteMany = (version: (context: Context) => string): Operation => ({
  request(context) {
    const [bucket, ...key] = context.path(context.name).split("/");
    return s3("POST", `${bucket}?delete`, {}, xml("Delete/Object", xml("Key", key.join("/")), version(context)));
  },
  rule: onName("delete"),
  refusal: /<Error>/,
});

function form({ to, path, marker, credentials: { clientId, secret, token }, nowMs }: Context): Request {
  const [bucket = "", ...key] = path(to).split("/");
  const scope = { date: iso(nowMs).slice(0, 10).replaceAll("-", ""), region: "us-east-1" };
  const signed = {
    key: key.join("/"),
    "x-amz-algorithm": "AWS4-HMAC-SHA256",
    "x-amz-credential": `${clientId}/${scope.date}/${scope.region}/s3/aws4_request`,
    ...(token !== undefined && { "x-amz-security-token": token }),
  };
  const policy = btoa(JSON.stringify({ expiration: iso(nowMs + dayMs), conditions: [{ bucket }, signed] }));
  const fields = { ...signed, policy, "x-amz-signature": signPolicy(secret, scope, policy), file: marker("bytes") };
  const parts = Object.entries(fields).map(
    ([name, value]) =>
      `--next\r\nContent-Disposition: form-data; name="${name}"${name === "file" ? '; filename="file"' : ""}\r\n\r\n${value}\r\n`,
  );
  const headers = { "content-type": "multipart/form-data; boundary=next" };
  return { api: "s3", method: "POST", path: `/${bucket}`, headers, body: `${parts.join("")}--next--\r\n` };
}

export function sts(Action: string, parameters: Headers = {}): Request {
  const body = String(new URLSearchParams({ Action, Version: "2011-06-15", ...parameters }));
  return { ...s3("POST", "", { "content-type": "application/x-www-form-urlencoded" }, body), service: "sts" };
}

const objects = {
  ...onObject("s3Get", "GET", "", onName("get"), () => ({ headers: { "x-amz-tagging-directive": "ACCESS" } })),
  ...onObject("s3Head", "HEAD", "", onName("get")),
  ...onObject("attributes", "GET", "attributes", onName("get"), () => ({
    headers: { "x-amz-object-attributes": "ETag,ObjectSize" },
  })),
  ...onObject("tags", "GET", "tagging", onName("get")),
  ...onObject("acl", "GET", "acl", enough(onName("get"))),
  ...onObject("legalHold", "GET", "legal-hold", readsLock),
  ...onObject("setTags", "PUT", "tagging", onName("put"), ({ marker }) => ({ body: tagging(marker("tag")) })),
  ...onObject("removeTags", "DELETE", "tagging", onName("put")),
  ...onObject("makePublic", "PUT", "acl", all(publishes("name"), enough(onName("put"))), () => ({
    headers: publicRead,
  })),
  ...onObject("makePrivate", "PUT", "acl", enough(onName("put", "configure")), () => ({
    headers: { "x-amz-acl": "private" },
  })),
  ...onObject("retain", "PUT", "retention", onName("lock"), ({ nowMs }) => ({
    body: xml("Retention", xml("Mode", "GOVERNANCE"), xml("RetainUntilDate", iso(nowMs + 9 * dayMs))),
  })),
  ...onObject("retention", "GET", "retention", readsLock),
  ...onObject("endRetention", "PUT", "retention", onName("lock"), () => ({ headers: bypass, body: xml("Retention") })),
  ...onObject("hold", "PUT", "legal-hold", onName("lock"), () => ({ body: xml("LegalHold/Status", "ON") })),
  ...onObject("release", "PUT", "legal-hold", onName("lock"), () => ({ body: xml("LegalHold/Status", "OFF") })),
  ...onObject("s3Delete", "DELETE", "", onName("delete")),
  ...onObject("bypass", "DELETE", "", all(onName("delete"), enough(onName("lock"))), () => ({ headers: bypass })),
  grantToEveryone: {
    request: ({ path, name }) => s3("PUT", `${path(name)}?acl`, {}, publicAcl),
    rule: all(publishes("name"), enough(onName("put"))),
  },
  retagByCopy: {
    request: ({ path, name, marker }) =>
      s3("PUT", path(name), {
        "x-amz-copy-source": `/${path(name)}`,
        "x-amz-metadata-directive": "REPLACE",
        "x-amz-tagging-directive": "REPLACE",
        "x-amz-tagging": `note=${marker("tag")}`,
      }),
    rule: onName("get", "put"),
  },
  s3Put: put({}, anyone),
  putHeld: put(hold, locksTarget),
  putPublic: put(publicRead, publishes("to")),
  postForm: { request: form, rule: writesTarget, isSigned: true },
  s3Copy: copy(() => ""),
  copyVersion: { ...copyVersion, rule: ofNamedVersion(copyVersion.rule) },
  copyHeld: copy(() => "", hold, locksTarget),
  copyPublic: copy(() => "", publicRead, publishes("to")),
  deleteMany: deleteMany(() => ""),
  deleteManyVersions: deleteMany(({ versionId }) => xml("VersionId", versionId)),
} satisfies Record<string, Operation>;

const ownsUpload: Rule = (_, { upload }) => verdictOf(upload.isOwn);
/** Rights on folders cover only a key's own uploads. */
const reachesUpload: Rule = (abilities, context) => {
  if (context.upload.isOwn) return enough(onTarget("add"))(abilities, context);
  return abilities.hasPolicy && abilities.may("put", context.to) ? "open" : "refused";
};
/** Repeating a finished completion changes nothing, so any key that may add the file can get the first response again. */
const completesUpload: Rule = (abilities, context) => {
  const { view, to, upload } = context;
  const verdict = all(ownsUpload, writesTarget, enough(upload.startRule ?? anyone))(abilities, context);
  const isRepeat = view.get("upload", to, upload.id) === undefined && view.get("file", to) !== undefined;
  return verdict === "refused" && isRepeat && abilities.may("add", to) ? "open" : verdict;
};
const uploadPath = ({ to, path, upload }: Context) => `${path(to)}?uploadId=${upload.id}`;
const create = (headers: Headers, rule: Rule): Operation => ({
  request: (context) => s3("POST", `${context.path(context.to)}?uploads`, { ...attributes(context), ...headers }),
  rule: all(onTarget("add"), enough(writesTarget), rule),
  keeps: "upload",
});
const complete = (...after: readonly string[]): Operation => ({
  request: (context) =>
    s3(
      "POST",
      uploadPath(context),
      {},
      xml("CompleteMultipartUpload/Part", xml("PartNumber", 1), xml("ETag", context.upload.partTag)),
    ),
  rule: completesUpload,
  refusal: /<Error>/,
  after,
});

const uploads = {
  createUpload: create({}, anyone),
  createHeldUpload: create(hold, locksTarget),
  createPublicUpload: create(publicRead, publishes("to")),
  putPart: {
    request: (context) => s3("PUT", `${uploadPath(context)}&partNumber=1`, {}, context.marker("bytes")),
    rule: all(ownsUpload, onTarget("add"), enough(writesTarget)),
    after: ["createUpload"],
    keeps: "part",
  },
  copyPart: {
    request: (context) =>
      s3("PUT", `${uploadPath(context)}&partNumber=1`, { "x-amz-copy-source": `/${context.path(context.name)}` }),
    rule: all(ownsUpload, onName("get"), onTarget("add"), enough(writesTarget)),
    after: ["createUpload"],
    keeps: "part",
  },
  parts: {
    request: (context) => s3("GET", uploadPath(context)),
    rule: reachesUpload,
    after: ["createUpload"],
  },
  abortUpload: {
    request: (context) => s3("DELETE", uploadPath(context)),
    rule: reachesUpload,
    after: ["createUpload"],
  },
  completeUpload: complete("createUpload", "putPart"),
  completeCopy: complete("createUpload", "copyPart"),
  completeHeld: complete("createHeldUpload", "putPart"),
  completePublic: complete("createPublicUpload", "putPart"),
} satisfies Record<string, Operation>;

/** A listing is whole or refused, but that of all files may leave out whole buckets. */
const listsPrefix: Rule = (abilities, context) => {
  const verdict = listsInFolder(abilities, context);
  if (verdict !== "allowed" || abilities.may("list", context.folder)) return verdict;
  return abilities.hasDocument || context.folder === "" ? "open" : "refused";
};

const listing = (query: string): Operation => ({
  request({ folder, path }) {
    const [bucket, ...prefix] = (folder === "" ? "all-files/" : path(folder)).split("/");
    return s3("GET", `${bucket}?${query}prefix=${prefix.join("/")}`);
  },
  rule: listsPrefix,
  shows: ["list"],
  hasPrefix: true,
  refusedWith: () => 403,
});

/** As in MinIO, a key without any right is refused. An empty list would tell a program that the buckets are gone. */
const hasAnyRight: Rule = ({ mayWithin }) => verdictOf(actions.some((action) => mayWithin(action, "")));

const listings = {
  listBuckets: { request: () => s3("GET", ""), rule: enough(hasAnyRight) },
  listV1: listing(""),
  listV2: listing("list-type=2&metadata=true&"),
  listDelimited: listing("list-type=2&delimiter=/&"),
  listVersions: listingVersions(listing("versions&metadata=true&")),
  listUploads: { request: listing("uploads&").request, rule: enough(listsPrefix) },
} satisfies Record<string, Operation>;

const onSetting = (
  method: string,
  setting: string,
  rule: Rule,
  body: (context: Context) => string = () => "",
  headers: Headers = {},
): Operation => ({
  request: (context) =>
    s3(method, setting === "" ? context.bucket : `${context.bucket}?${setting}`, headers, body(context)),
  rule,
});
const configures = onBucket("configure");
/** These settings can make published files private, or the reverse. */
const guardsPublic = all(
  ({ maySetBucket }, { bucket }) => verdictOf(maySetBucket(`${bucket}/`)),
  enough(onBucket("bucket", "configure")),
);
const policy = ({ bucket }: Context) => {
  const Statement = [{ Effect: "Allow", Principal: "*", Action: "s3:GetObject", Resource: `arn:aws:s3:::${bucket}/*` }];
  return JSON.stringify({ Version: "2012-10-17", Statement });
};
const lifecycle = xml("Filter/Prefix") + xml("Status", "Enabled") + xml("Expiration/Days", 90);

/** The settings that can be put, with their rule and document. */
const documents: Readonly<Record<string, readonly [Rule, (context: Context) => string]>> = {
  tagging: [onBucket("bucket"), ({ nowMs }) => tagging(String(nowMs))],
  cors: [
    onBucket("bucket"),
    () => xml("CORSConfiguration/CORSRule", xml("AllowedMethod", "GET"), xml("AllowedOrigin", "*")),
  ],
  ownershipControls: [guardsPublic, () => xml("OwnershipControls/Rule/ObjectOwnership", "ObjectWriter")],
  publicAccessBlock: [guardsPublic, () => xml("PublicAccessBlockConfiguration/IgnorePublicAcls", "true")],
  lifecycle: [configures, () => xml("LifecycleConfiguration/Rule", lifecycle)],
  policy: [configures, policy],
  website: [configures, () => xml("WebsiteConfiguration/IndexDocument/Suffix", "index.html")],
  versioning: [configures, () => xml("VersioningConfiguration/Status", "Enabled")],
  "object-lock": [configures, () => xml("ObjectLockConfiguration/ObjectLockEnabled", "Enabled")],
  encryption: [
    configures,
    () => xml("ServerSideEncryptionConfiguration/Rule/ApplyServerSideEncryptionByDefault/SSEAlgorithm", "AES256"),
  ],
  accelerate: [enough(onBucket("bucket")), () => xml("AccelerateConfiguration/Status", "Suspended")],
  logging: [enough(onBucket("bucket")), () => xml("BucketLoggingStatus")],
  notification: [enough(onBucket("bucket")), () => xml("NotificationConfiguration")],
  requestPayment: [enough(onBucket("bucket")), () => xml("RequestPaymentConfiguration/Payer", "BucketOwner")],
};
const removable = ["tagging", "cors", "ownershipControls", "publicAccessBlock", "lifecycle", "policy", "website"];
const readable = [...Object.keys(documents), "acl", "location", "policyStatus", "replication"];

/** Removing a setting that is not there changes nothing, so it may succeed without the right. */
function removes(name: string): Rule {
  const rule = documents[name]?.[0] ?? onBucket("bucket");
  return (abilities, context) => {
    const isSet = context.view
      .all(["bucket setting", "configuration"], `${context.bucket}/`)
      .some(({ id }) => id === name);
    // A key that may configure one folder removes that folder's rules.
    const isPartial = name === "lifecycle" && abilities.mayWithin("configure", `${context.bucket}/`);
    return (isSet && !isPartial ? rule : enough(rule))(abilities, context);
  };
}

const settings: Readonly<Record<string, Operation>> = Object.fromEntries([
  ...Object.entries(documents).map(([name, [rule, body]]) => [`put ${name}`, onSetting("PUT", name, rule, body)]),
  ...readable.map((name) => [`get ${name}`, onSetting("GET", name, enough(onBucket("list", "bucket", "configure")))]),
  ...[...removable, "encryption", "replication"].map((name) => [
    `delete ${name}`,
    onSetting("DELETE", name, removes(name)),
  ]),
]);

const createsBucket: Rule = ({ may, hasDocument }, { bucket }) =>
  (may("add", `${bucket}/`) && !hasDocument) || may("bucket", `${bucket}/`) ? "allowed" : "open";

/** A key that may upload into only a part of a missing bucket cannot create it, and its program must not try. */
const findsBucket: Rule = (abilities, context) => {
  const folder = `${context.bucket}/`;
  if (context.view.get("bucket", folder) !== undefined) return enough(onBucket("list"))(abilities, context);
  return abilities.mayWithin("add", folder) && !abilities.may("add", folder) ? "open" : "refused";
};

const buckets = {
  headBucket: onSetting("HEAD", "", findsBucket),
  createBucket: onSetting("PUT", "", createsBucket),
  createLockedBucket: onSetting("PUT", "", enough(onBucket("bucket", "configure")), undefined, {
    "x-amz-bucket-object-lock-enabled": "true",
  }),
  createPublicBucket: onSetting("PUT", "", enough(onBucket("bucket", "configure")), undefined, publicRead),
  publicBucketAcl: onSetting("PUT", "acl", configures, undefined, publicRead),
  privateBucketAcl: onSetting("PUT", "acl", enough(configures), undefined, { "x-amz-acl": "private" }),
  suspendVersioning: onSetting("PUT", "versioning", enough(configures), () =>
    xml("VersioningConfiguration/Status", "Suspended"),
  ),
  deleteBucket: onSetting("DELETE", "", deletesBucket),
} satisfies Record<string, Operation>;

const identities = {
  callerIdentity: { request: () => sts("GetCallerIdentity"), rule: anyone },
  assumeRole: {
    request: () => sts("AssumeRole"),
    rule: (_, { credentials }) => verdictOf(users.some((user) => user === credentials.clientId)),
  },
} satisfies Record<string, Operation>;

export const s3Operations = { ...identities, ...objects, ...uploads, ...listings, ...settings, ...buckets };
