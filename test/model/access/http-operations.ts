/** The operations of the HTTP API in the access sequences. */

import { createHash } from "node:crypto";
import { paddingOf } from "../../../client/tar/format.ts";
import { tarEnd, tarHead } from "../../../client/tar/write.ts";
import { http, scopeOf } from "../requests.ts";
import type { Request } from "../server.ts";
import { actions } from "./accounts.ts";
import { wordOf } from "./markers.ts";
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
  ofVersions,
  onBucket,
  onFolder,
  onName,
  onTarget,
  open,
  ownerOnly,
  publishes,
  type Rule,
  seesRecord,
  verdictOf,
  writesTarget,
} from "./operation.ts";
import { davOperations } from "./webdav-operations.ts";

/** Consent must give no right, so the model checks these requests like any other. */
const consenting = (request: Request): Request => ({
  ...request,
  headers: { ...request.headers, "deposito-consent": "*" },
});

const refusal = /"outcome":"refused"/;
const get = (path: (context: Context) => string, rule: Rule = anyone): Operation => ({
  request: (context) => http("GET", path(context)),
  rule,
});
const showsConfig = (part: string) =>
  get(({ bucket }) => `bucket-${part}/${bucket}`, enough(onBucket("list", "bucket", "configure")));
const replacesConfig =
  (part: string, body: object): Operation["request"] =>
  async ({ bucket, askOwner }) => {
    const path = `bucket-${part}/${bucket}`;
    const { text } = await askOwner(http("GET", path));
    const { revision = "of a missing bucket" } = JSON.parse(text) as { revision?: string };
    return http("PUT", path, { ...body, revision });
  };
/** Only users may make links, which the abilities do not tell. `FolderLinks` checks what a link gives. */
const folderLink = (kind: string, action: "get" | "add"): Operation => ({
  request({ folder }) {
    const request = http("POST", "folder-links", { folder, kind, expiresInSeconds: 600_000 });
    return consenting(request);
  },
  rule: ({ mayWithin }, { folder }) => (mayWithin(action, folder) ? "open" : "refused"),
  keeps: "folder link",
});

const listing = (path: (context: Context) => string): Operation => ({
  ...get(path, listsInFolder),
  shows: ["list"],
  refusedWith: () => 403,
});
const change = (body: (context: Context) => object, rule: Rule): Operation => ({
  request: (context) => consenting(http("POST", "changes", { changes: [{ name: context.name, ...body(context) }] })),
  rule,
  refusal,
});

/** The response has the record, so the node may ask for `get` too. */
const editsRecord = all(onName("put"), enough(onName("get")));
/** A move onto the same name changes nothing. */
const moves: Rule = (abilities, context) =>
  context.name === context.to ? "open" : all(onName("get", "delete"), writesTarget)(abilities, context);

function archiveOf({ to, marker }: Context): Request {
  const bytes = marker("bytes");
  const head = tarHead({ name: to, sizeBytes: bytes.length, modifiedMs: 0, mode: 0o644, records: new Map() });
  const body = Buffer.concat([head, Buffer.from(bytes), Buffer.alloc(paddingOf(bytes.length)), tarEnd]).toString();
  return { ...http("POST", "archive"), headers: { "content-type": "application/x-tar" }, body };
}

function depositByDigest({ name, view, marker }: Context): object {
  const [bytes = ""] = view.get("file", name)?.value.split(" ") ?? [];
  const sha256 = createHash("sha256").update(bytes).digest("hex");
  return { deposit: { sha256, size: bytes.length, description: marker("description") } };
}

const tus = { "tus-resumable": "1.0.0" };
/** The part comes in a later step than the length, so both use a fixed one. */
const resumableBytes = 40;
const ownsResumable: Rule = (_, { resumable }) => verdictOf(resumable.isOwn);
const resumable = (method: string, headers = {}): Operation => ({
  request: ({ resumable: { id } }) => ({ ...http(method, `uploads/${id}`), headers: { ...tus, ...headers } }),
  rule: all(ownsResumable, enough(onTarget("add"))),
  after: ["createResumable"],
});
const resumablePart = (method: string, headers = {}): Operation => ({
  request: ({ resumable: { id }, marker }) => ({
    ...http(method, `uploads/${id}`),
    headers: { ...tus, ...headers, "content-type": "application/offset+octet-stream", "upload-offset": "0" },
    body: marker("bytes").padEnd(resumableBytes, "."),
  }),
  rule: all(ownsResumable, writesTarget),
  after: ["createResumable"],
});

const files = {
  get: {
    ...get(({ name }) => `files/${name}`, onName("get")),
    // A policy may name the file without allowing any of the eight actions.
    refusedWith: ({ may, hasDocument }, { name }) =>
      actions.some((action) => may(action, name)) ? 403 : hasDocument ? undefined : 404,
  },
  getVersion: get(({ name, version }) => `files/${name}?version=${version}`, ofNamedVersion(onName("get"))),
  head: { request: ({ name }) => http("HEAD", `files/${name}`), rule: onName("get") },
  record: get(({ name }) => `records/${name}`, seesRecord),
  verify: get(({ name }) => `records/${name}?verify=true`, all(seesRecord, enough(onName("get")))),
  put: {
    request: ({ to, marker }) => ({
      ...http("PUT", `files/${to}`),
      headers: { "deposito-description": marker("description") },
      body: marker("bytes"),
    }),
    rule: writesTarget,
  },
  describe: {
    request: ({ name, marker }) => http("PATCH", `records/${name}`, { description: marker("description") }),
    rule: editsRecord,
  },
  setReplicas: {
    request: ({ name, view }) =>
      http("PATCH", `records/${name}`, { replicas: view.get("file", name)?.value.endsWith(" 3") ? 2 : 3 }),
    rule: editsRecord,
  },
  planEdit: {
    request: ({ name }) => http("PATCH", `records/${name}?dryRun=true`, { replicas: 1 }),
    rule: enough(editsRecord),
  },
  emptyEdit: { request: ({ name }) => http("PATCH", `records/${name}`, {}), rule: enough(onName("get", "put")) },
  copy: {
    request: ({ name, to }) => http("POST", `copies/${to}`, { from: name }),
    rule: all(onName("get"), writesTarget),
  },
  move: { request: ({ name, to }) => consenting(http("PATCH", `records/${name}`, { name: to })), rule: moves },
  delete: { request: ({ name }) => http("DELETE", `files/${name}`), rule: onName("delete") },
  link: {
    request: ({ name }) => http("POST", `links/${name}`, { expiresInSeconds: 600_000 }),
    rule: onName("get"),
    keeps: "link",
  },
  viewLink: folderLink("view", "get"),
  uploadLink: folderLink("upload", "add"),
  folderLinks: get(() => "folder-links", open),
  endFolderLink: { request: () => http("DELETE", "folder-links/nosuchlink00"), rule: ownerOnly, isForOwner: true },
  endLinksOfFolder: {
    request: ({ folder }) => http("DELETE", `folder-links?folder=${folder || "cherries/"}`),
    rule: ({ mayWithin }, { folder }) => (mayWithin("delete", folder || "cherries/") ? "open" : "refused"),
  },
  ownLink: { ...get(() => "link", ownerOnly), isForOwner: true },
  list: listing(({ folder }) => `records?prefix=${folder}`),
  listFolder: listing(({ folder }) => `records?prefix=${folder}&delimiter=/`),
  search: listing(({ folder }) => `records?prefix=${folder}&search=a`),
  find: listing(({ folder }) => `records?prefix=${folder}&name=*&minSize=0&lacksReplicas=false`),
  filteredUsage: get(({ folder }) => `usage?prefix=${folder}&lacksReplicas=false`, listsInFolder),
  usage: get(({ folder }) => `usage?prefix=${folder}`, listsInFolder),
  unsafeFiles: {
    ...listing(() => "cluster/unsafe-files"),
    rule: enough(listsInFolder),
    // Only an administrator gets the earlier versions too.
    commonPart: (text) =>
      JSON.stringify((JSON.parse(text) as { files: { earlier?: true }[] }).files.filter(({ earlier }) => !earlier)),
  },
} satisfies Record<string, Operation>;

const batches = {
  tar: { ...get(({ folder }) => `archive?prefix=${folder}`, enough(onFolder("list", "get"))), shows: ["list", "get"] },
  zip: {
    ...get(({ folder }) => `archive?prefix=${folder}&format=zip`, enough(onFolder("list", "get"))),
    shows: ["list", "get"],
  },
  selection: { request: ({ name }) => http("POST", "archive/selection", { names: [name] }), rule: onName("get") },
  checkedSelection: {
    request: ({ name }) => http("POST", "archive/selection?checked=true", { names: [name] }),
    rule: enough(onName("get")),
  },
  putArchive: { request: archiveOf, rule: writesTarget, refusal },
  batchDescribe: change(({ marker }) => ({ edit: { description: marker("description") } }), editsRecord),
  batchDeposit: { ...change(depositByDigest, editsRecord), refusal: /"outcome":"(?:refused|bytes-needed)"/ },
  batchCopy: change(({ name, to }) => ({ name: to, copy: { from: name } }), all(onName("get"), writesTarget)),
  batchMove: change(({ to }) => ({ edit: { name: to } }), moves),
  batchDelete: change(() => ({ remove: true }), onName("delete")),
  createResumable: {
    request: ({ to }) => ({
      ...http("POST", "uploads"),
      headers: { ...tus, "upload-length": String(resumableBytes), "upload-metadata": `name ${btoa(to)}` },
    }),
    rule: all(onTarget("add"), enough(writesTarget)),
    keeps: "resumable",
  },
  resumableOffset: resumable("HEAD"),
  endResumable: resumable("DELETE"),
  finishResumable: resumablePart("PATCH"),
  finishResumableByPost: resumablePart("POST", { "x-http-method-override": "PATCH" }),
} satisfies Record<string, Operation>;

const restoresName: Rule = (abilities, context) => writesTarget(abilities, { ...context, to: context.name });
const revert = (query: string): Operation => ({
  request: ({ folder, past }) => http("POST", `reverts${query}`, { ...scopeOf(folder), to: past }),
  rule: enough(ofVersions(onFolder("list", "get", "put", "delete"))),
});

const history = {
  versions: listingVersions(listing(({ folder }) => `versions?prefix=${folder}`)),
  trash: listingVersions(listing(({ folder }) => `versions?prefix=${folder}&deleted=true`)),
  history: {
    ...get(({ name }) => `versions/${name}?origins=true`, ofVersions(onName("list"))),
    refusal: /"versions":\[\](?!,"events":\[\{)/,
  },
  past: get(({ folder, past }) => `past?prefix=${folder}&at=${past}`, ofVersions(listsInFolder)),
  pastChanges: get(({ folder, past }) => `past?prefix=${folder}&at=${past}&changed=true`, ofVersions(listsInFolder)),
  restore: {
    request: ({ name, version }) => http("POST", `versions/${name}`, { version }),
    rule: all(restoresName, enough(ofVersions(onName("get", "put")))),
  },
  restoreFrom: {
    request: ({ name, to, version }) => http("POST", `versions/${to}`, { version, from: name }),
    rule: all(writesTarget, enough(ofVersions(onName("get", "put", "delete")), onTarget("get", "put"))),
  },
  planRevert: revert("?dryRun=true"),
  revert: revert(""),
  purgeVersion: {
    request: ({ name, version }) => http("DELETE", `versions/${name}?version=${version}`),
    rule: onName("delete"),
  },
  purgeFile: { request: ({ name }) => http("DELETE", `versions/${name}`), rule: onName("delete") },
  space: get(() => "space", open),
  cleanUpVersions: {
    request: ({ folder }) => http("POST", "cleanups/versions", scopeOf(folder)),
    rule: ofVersions(onFolder("list", "delete")),
  },
  cleanUpUploads: {
    request: ({ folder }) => http("POST", "cleanups/uploads", scopeOf(folder)),
    // Only a policy reaches the uploads of other keys.
    rule: all(onFolder("add"), open),
  },
  purgeFolder: {
    request: ({ folder }) => http("POST", "purges", scopeOf(folder)),
    rule: enough(onFolder("list", "delete")),
  },
} satisfies Record<string, Operation>;

const rule = (query: string): Operation => ({
  request: ({ folder, nowMs }) =>
    http("PATCH", `rules${query}`, {
      folder,
      deleteAfterDays: 100 + (Math.floor(nowMs / 1000) % 900),
      acceptEarlierExpiry: true,
    }),
  rule: onFolder("configure"),
});

const settings = {
  rules: get(() => "rules"),
  planRule: { ...rule("?dryRun=true"), rule: all(onFolder("configure"), enough(onFolder("list"))) },
  setRule: rule(""),
  keepHistory: {
    setsTrash: true,
    request: ({ folder }) => http("PATCH", "rules", { folder, keepVersionsDays: 30, acceptEarlierExpiry: true }),
    rule: onFolder("configure"),
  },
  moveRules: {
    request: ({ folder }) => http("POST", "rule-moves", { from: folder || "apricots/", to: "cherries/" }),
    rule: enough(({ may }) => verdictOf(may("configure", ""))),
  },
  planFolderMove: {
    request: ({ folder }) => http("POST", "moves?dryRun=true", { from: folder || "apricots/", to: "cherries/" }),
    rule: open,
  },
  continueFolderMove: {
    request: ({ folder }) => http("POST", "moves/steps", { from: folder || "apricots/", to: "cherries/" }),
    rule: open,
  },
  publications: get(() => "public-folders", enough(onFolder("configure"))),
  publish: {
    request: ({ folder }) => consenting(http("PUT", `public-folders/${folder}`, { name: wordOf(folder), list: true })),
    rule: publishes,
  },
  unpublish: { request: ({ folder }) => http("DELETE", `public-folders/${folder}`), rule: onFolder("configure") },
  buckets: get(() => "buckets"),
  makeBucket: { request: ({ bucket }) => http("PUT", `buckets/${bucket}`, {}), rule: enough(onBucket("bucket")) },
  makeBucketWithTrash: {
    request: ({ bucket }) => http("PUT", `buckets/${bucket}`, { trashDays: 60 }),
    rule: enough(onBucket("bucket", "configure")),
  },
  showBucket: get(({ bucket }) => `buckets/${bucket}`, enough(onBucket("list"))),
  editBucket: {
    request: ({ bucket }) => http("PATCH", `buckets/${bucket}`, { minioKeys: true, idleUploadsDays: 30 }),
    rule: onBucket("configure"),
  },
  planBucketEdit: {
    request: ({ bucket }) => http("POST", `bucket-plans/${bucket}`, { idleUploadsDays: 30 }),
    rule: all(onBucket("configure"), enough(onBucket("list"))),
  },
  ruleSummary: get(({ bucket }) => `rule-summary?folder=${bucket}/`, enough(onBucket("list"))),
  showVersioning: showsConfig("versioning"),
  showLifecycle: showsConfig("lifecycle"),
  showSubscriptions: showsConfig("subscriptions"),
  setVersioning: {
    request: ({ bucket }) => http("PUT", `bucket-versioning/${bucket}`, { status: "enabled" }),
    rule: onBucket("configure"),
  },
  planVersioning: {
    request: ({ bucket }) => http("POST", `bucket-versioning-plans/${bucket}`, { status: "enabled" }),
    rule: all(onBucket("configure"), enough(onBucket("list"))),
  },
  setLifecycle: { request: replacesConfig("lifecycle", { rules: [] }), rule: onBucket("configure") },
  setSubscriptions: { request: replacesConfig("subscriptions", { subscriptions: [] }), rule: onBucket("bucket") },
  limitBucket: {
    request: ({ bucket }) => http("PATCH", `buckets/${bucket}`, { quotaBytes: 1e9 }),
    rule: ownerOnly,
    isForOwner: true,
  },
  removeBucket: {
    request: ({ bucket }) => http("DELETE", `buckets/${bucket}`),
    rule: deletesBucket,
  },
} satisfies Record<string, Operation>;

const everything = [{ prefix: "/", actions: ["list", "get", "put", "delete"] }];
const refused = (request: Operation["request"]): Operation => ({ request, rule: ownerOnly, isForOwner: true });

const somePoint = "00000000-0000-4000-8000-000000000000";

const accounts = {
  account: get(() => "clients/me"),
  cluster: get(() => "cluster"),
  traffic: get(() => "cluster/traffic"),
  recentFailures: refused(() => http("GET", "requests/failures")),
  liveRequests: refused(() => http("GET", "requests/live")),
  requestActivity: refused(() => http("GET", "requests/activity")),
  whatIf: get(() => "cluster/what-if?nodes=n1", open),
  remotes: get(() => "remotes"),
  points: refused(() => http("GET", "points")),
  searchPoints: refused(({ folder }) => http("GET", `points/files?prefix=${encodeURIComponent(folder)}`)),
  revertToPoint: refused(({ folder }) => http("POST", "points/reverts", { ...scopeOf(folder), point: somePoint })),
  users: get(() => "users", open),
  otherUser: refused(({ otherUser }) => http("GET", `users/${otherUser}`)),
  otherUserCan: refused(({ otherUser }) => http("POST", `users/${otherUser}/can`, { action: "get", path: "/" })),
  keys: get(() => "keys", open),
  newKey: refused(() => http("POST", "keys", { can: "write", admin: true })),
  groups: refused(() => http("GET", "groups")),
  group: refused(() => http("GET", "groups/team")),
  newGroup: refused(({ credentials }) =>
    http("POST", "groups", { name: "own", members: [credentials.clientId], policies: ["readwrite"] }),
  ),
  joinGroup: refused(({ credentials }) => http("PATCH", "groups/team", { addMembers: [credentials.clientId] })),
  dropGroup: refused(() => http("DELETE", "groups/team")),
  policies: refused(() => http("GET", "policies")),
  namedPolicy: refused(() => http("GET", "policies/readonly")),
  widenPolicy: refused(() => http("PUT", "policies/readonly", { folders: { rights: everything, denied: [] } })),
  dropNamedPolicy: refused(() => http("DELETE", "policies/team")),
  previewPolicy: refused(() => http("POST", "policy-preview", { name: "readonly" })),
  bucketPolicies: refused(() => http("GET", "bucket-policies")),
  policyOfBucket: refused(() => http("GET", "bucket-policies/photos")),
  setPolicyOfBucket: refused(() => http("PUT", "bucket-policies/photos", { document: "{}" })),
  dropPolicyOfBucket: refused(() => http("DELETE", "bucket-policies/photos")),
  dropKey: refused(() => http("DELETE", "keys/key")),
  newSecret: refused(() => http("POST", "clients/me/secret")),
  guessPassword: refused(() => http("PUT", "password", { current: "a wrong guess", password: "a password" })),
  newUser: refused(() => http("POST", "users", { name: "eve", password: "a password", rights: everything })),
  raiseOwnRights: refused(({ credentials }) => http("PATCH", `users/${credentials.clientId}`, { rights: everything })),
  takeOverUser: refused(({ otherUser }) => http("PATCH", `users/${otherUser}`, { password: "a password" })),
  dropUser: refused(({ otherUser }) => http("DELETE", `users/${otherUser}`)),
} satisfies Record<string, Operation>;

/** All that use the HTTP API's port and sign-in. */
export const httpOperations = { ...files, ...davOperations, ...batches, ...history, ...settings, ...accounts };
