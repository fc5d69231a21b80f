// A valid request for each operation of the OpenAPI document. Query parameters and headers are added from the document.
import { gzipSync, zstdCompressSync } from "node:zlib";
import { type Account, content, digestOfContent, password } from "../support/account.ts";
import { type Json, json, maxBytes, tar } from "../support/bodies.ts";
import { allOptional, base64Of, bytesOf, Fields, optional } from "../support/fields.ts";
import type { Describe, Scenario } from "../support/scenario.ts";
import type { RequestSpec } from "../support/write-request.ts";
import { fileTag, future, headerSamples, headersLike, past } from "./headers.ts";

type Rest = Omit<RequestSpec, "route">;
type Prepare = (account: Account) => Rest | ((fields: Fields) => Rest) | Promise<Rest | ((fields: Fields) => Rest)>;

function route(route: string, prepare: Prepare = () => ({}), more: Partial<Scenario> = {}): Scenario {
  return {
    ...more,
    name: more.name === undefined ? route : `${route} (${more.name})`,
    async prepare(account): Promise<Describe> {
      const rest = await prepare(account);
      return (fields) => ({ route, ...(typeof rest === "function" ? rest(fields) : rest) });
    },
  };
}

function withJson(body: Json, rest: Rest = {}, size?: number): (fields: Fields) => Rest {
  return (fields) => ({ ...rest, headers: { "content-type": "application/json" }, body: json(fields, body, size) });
}

const requestFilter = allOptional({ errors: "true", bucket: "b", caller: "c", requestId: "r", minDurationMs: "0" });
const operator = { key: "operator" } as const;
const fileParams = ({ fileName }: Account) => ({ params: { name: fileName } });
const clientParams = ({ clientId }: Account) => ({ params: { id: clientId } });
const nodeParams = () => ({ params: { id: "n1" } });
const folderParams = ({ bucket }: Account) => ({ params: { name: `${bucket}/` } });
const page = ({ bucket }: Account) => ({ query: allOptional({ prefix: `${bucket}/`, after: `${bucket}/a` }) });
const fileConditions = {
  name: "*.txt",
  minSize: "0",
  maxSize: "1000000",
  changedSince: "2020-01-01T00:00:00Z",
  changedBefore: "2100-01-01T00:00:00Z",
  replicas: "2",
  presentReplicas: "2",
  lacksReplicas: "false",
  state: "safe,short",
};
const filteredPage = (account: Account) => ({ query: { ...page(account).query, ...allOptional(fileConditions) } });
const userRights = (bucket: string) => ({
  rights: [{ prefix: `${bucket}/`, actions: ["list", "get"] }],
  policies: ["readonly"],
});
const userParams = async (account: Account) => {
  await account.credentials("user");
  return { params: { name: account.userName } };
};
const groupParams = async (account: Account) => {
  const name = `group-of-${account.bucket}`;
  await account.setUpJson("POST /v1/groups", { name });
  return { params: { name } };
};
const policyFolders = { rights: [{ prefix: "photos/", actions: ["get"] }], denied: ["photos/private/"] };
const policyOf = (bucket: string) =>
  JSON.stringify({
    Statement: { Effect: "Deny", Principal: "*", Action: "s3:GetObject", Resource: `arn:aws:s3:::${bucket}/no/*` },
  });
const newName = ({ bucket }: Account) => `${bucket}/folder/uniq.txt`;
const sha256 = digestOfContent("sha256", "hex");

const metadata = {
  replicas: optional(1),
  contentType: optional("text/plain; charset=utf-8"),
  description: optional("a description"),
  sourceModifiedAt: optional(past),
  sourceMode: optional("0644"),
};
const edit = (account: Account) => ({ ...metadata, name: optional(newName(account)), overwrite: optional(true) });

/** Replaces the account's file, which makes its first version noncurrent. */
async function replaceFile(account: Account): Promise<void> {
  await account.setUp({ route: "PUT /v1/files/{name}", ...fileParams(account), body: "other content" });
}

const inHttpChunks = { headers: { "transfer-encoding": "chunked" }, body: "2\r\nab\r\n0\r\n\r\n" };

const files = [
  route("GET /v1/files/{name}", (account) => ({
    ...fileParams(account),
    query: { version: optional(account.version) },
  })),
  route("HEAD /v1/files/{name}", fileParams),
  route("PUT /v1/files/{name}", (account) => ({ params: { name: newName(account) }, body: content }), { name: "new" }),
  route("PUT /v1/files/{name}", (account) => ({ ...fileParams(account), body: content }), { name: "existing" }),
  route("PUT /v1/files/{name}", (account) => ({ ...fileParams(account), ...inHttpChunks }), { name: "unknown length" }),
  route("DELETE /v1/files/{name}", fileParams),
  route("GET /v1/records/{name}", fileParams),
  route("PATCH /v1/records/{name}", (account) =>
    withJson({ ...edit(account), description: "new" }, fileParams(account)),
  ),
  route("POST /v1/copies/{name}", (account) =>
    withJson(
      { ...metadata, from: account.fileName, fromIfMatch: optional(fileTag) },
      { params: { name: newName(account) } },
    ),
  ),
  route("GET /v1/records", filteredPage),
  route("GET /v1/usage", filteredPage),
];

function change(name: string, action: (account: Account) => Readonly<Record<string, Json>>): Scenario {
  const conditions = { ifMatch: optional(`${fileTag}, "uniq"`), ifNoneMatch: optional("*") };
  const body = (account: Account) => ({ changes: [{ name: account.fileName, ...conditions, ...action(account) }] });
  return route("POST /v1/changes", (account) => withJson(body(account), {}, maxBytes.longJson), { name });
}

const records = {
  mtime: "1700000000.5",
  ...allOptional({
    path: "uniq.txt",
    size: String(content.length),
    uniq: "an unknown record",
    "GNU.sparse.major": "1",
    "DEPOSITO.sha256": sha256,
    "DEPOSITO.Content-Type": "text/plain",
    "DEPOSITO.Deposito-Replicas": "1",
    "DEPOSITO.Deposito-Description": "a description",
    "DEPOSITO.Deposito-Source-Modified-At": past,
    "DEPOSITO.Deposito-Source-Mode": "0644",
    "DEPOSITO.If-Match": fileTag,
    "DEPOSITO.If-None-Match": '"uniq"',
    "DEPOSITO.If-Unmodified-Since": headerSamples["if-unmodified-since"] ?? "",
  }),
};

function archive(name: string, type: "x" | "g"): Scenario {
  const prepare: Prepare = (account) => (fields) => ({
    query: { prefix: `${account.bucket}/folder/` },
    headers: { "content-type": "application/x-tar" },
    body: tar(fields, content, records, type),
  });
  return route("POST /v1/archive", prepare, { name });
}

function compressedArchive(name: string, compress: (bytes: Buffer) => Buffer): Scenario {
  const compressed = (bytes: string) => compress(Buffer.from(bytes, "latin1")).toString("latin1");
  const prepare: Prepare = (account) => (fields) => {
    const plain = tar(new Fields(), content, {}, "x");
    const valid = compressed(plain);
    const body = fields.choose("compressed archive", valid, () => ({
      "its first half": () => valid.slice(0, valid.length / 2),
      "with a wrong byte": () => `${valid.slice(0, 20)}\xff${valid.slice(21)}`,
      "with bytes after it": () => `${valid}more`,
      "compressed twice": () => compressed(valid),
      "64 MiB of zeros after its end": () => valid + compressed("\0".repeat(2 ** 20)).repeat(64),
      "many empty parts before it": () => compressed("").repeat(20_000) + valid,
    }));
    const headers = { "content-type": "application/x-tar", "content-encoding": optional(name) };
    return { query: { prefix: `${account.bucket}/folder/` }, headers, body };
  };
  return route("POST /v1/archive", prepare, { name });
}

const batches = [
  change("remove", () => ({ remove: true })),
  change("edit", (account) => ({ edit: { ...edit(account), description: "new" } })),
  change("copy", (account) => ({
    name: newName(account),
    copy: { ...metadata, from: account.fileName, fromIfMatch: optional(fileTag) },
  })),
  change("deposit", () => ({ deposit: { ...metadata, description: "new", sha256, size: content.length } })),
  archive("records of a file", "x"),
  archive("global records", "g"),
  compressedArchive("gzip", gzipSync),
  compressedArchive("zstd", zstdCompressSync),
  route("GET /v1/archive", ({ bucket }) => ({ query: { prefix: `${bucket}/` } }), { name: "tar" }),
  route("GET /v1/archive", ({ bucket }) => ({ query: { prefix: `${bucket}/`, format: "zip" } }), { name: "zip" }),
  route("POST /v1/archive/selection", ({ fileName, bucket }) =>
    withJson({ names: [fileName], folder: optional(`${bucket}/`) }, {}, maxBytes.longJson),
  ),
];

const tus = { ...headersLike(/^upload-/), "tus-resumable": "1.0.0" };
const part = { ...tus, "content-type": "application/offset+octet-stream" };

function uploadMetadata(fields: Fields, name: string): string {
  const others = allOptional({
    filename: "file.txt",
    relativePath: "/folder/file.txt",
    filetype: "text/plain",
    type: "text/plain",
    contentType: "text/plain",
    replicas: "1",
    sha256,
    ifMatch: fileTag,
    ifNoneMatch: '"uniq"',
    idempotencyKey: "a key",
    "Deposito-Description": "a description",
    "Deposito-Source-Modified-At": past,
    "Deposito-Source-Mode": "0644",
    uniq: "an unknown key",
  });
  const write = (key: string, text: string) => `${key} ${base64Of(bytesOf(text))}`;
  return fields.pairs("Upload-Metadata ", { name, ...others }, 10_000, write).join(",");
}

const length = { "upload-length": String(content.length) };

function withUpload(rest: Rest): Prepare {
  return async (account) => {
    const headers = { ...tus, ...length, "upload-metadata": `name ${base64Of(newName(account))}` };
    const location = await account.setUpFor("location", { route: "POST /v1/uploads", headers });
    return { ...rest, params: { id: location.slice("/v1/uploads/".length) } };
  };
}

const uploads = [
  route("OPTIONS /v1/uploads"),
  route("POST /v1/uploads", (account) => (fields) => ({
    headers: { ...part, ...length, "upload-metadata": uploadMetadata(fields, newName(account)) },
    body: content,
  })),
  route("PATCH /v1/uploads/{id}", withUpload({ headers: { ...part, "upload-offset": "0" }, body: content })),
  route("HEAD /v1/uploads/{id}", withUpload({ headers: tus })),
  route("DELETE /v1/uploads/{id}", withUpload({ headers: tus })),
  route(
    "POST /v1/uploads/{id}",
    withUpload({ headers: { ...part, "upload-offset": "0", "x-http-method-override": "PATCH" }, body: content }),
  ),
];

const versionPage = ({ version, fileName }: Account) => ({ after: optional(`${version}/${fileName}`) });

// The address is no URL, and no bad value makes it one, so the node connects to nothing.
const placeFields = {
  address: "nowhere",
  region: optional("us-east-1"),
  addressing: optional("path"),
  caCertificate: optional(""),
  credentials: { accessKeyId: "id", secretAccessKey: "secret" },
  maxBytesPerSecond: optional(1000),
};
const mirrorFields = { ...placeFields, copyEverySeconds: optional(300), warnAfterSeconds: optional(86_400) };
const mirrorParams = () => ({ params: { mirror: "offsite" } });
const remoteFields = {
  ...placeFields,
  scrubRequestsPerDay: optional(10),
  scrubBytesPerDay: optional(1000),
  backupEverySeconds: optional(900),
  keepBackups: optional(3),
  historySeconds: optional(86_400),
  standby: optional(true),
  protect: optional(true),
};
const remoteParams = () => ({ params: { remote: "offsite" } });
const noAddress = { ...operator, refusal: "'address'" };
const noPoint = "00000000-0000-4000-8000-000000000000";
const noRemote = { ...operator, refusal: "remote-unknown" };
const remotes = [
  route("GET /v1/remotes"),
  route("GET /v1/cluster/remotes", undefined, operator),
  route(
    "POST /v1/cluster/remotes",
    () => withJson({ name: "offsite", ...remoteFields, backup: optional(true) }),
    noAddress,
  ),
  route(
    "PATCH /v1/cluster/remotes/{remote}",
    () =>
      withJson(
        {
          ...mirrorFields,
          ...remoteFields,
          rotateKey: optional(true),
          takeOver: optional(true),
          acceptDataLoss: optional(true),
          handOver: optional(true),
          acknowledgeLoss: optional(true),
        },
        remoteParams(),
      ),
    noAddress,
  ),
  route("DELETE /v1/cluster/remotes/{remote}", remoteParams, noRemote),
  route("DELETE /v1/cluster/remotes/{remote}/drain", remoteParams, noRemote),
  route("POST /v1/cluster/remotes/{remote}/verify", remoteParams, noRemote),
  route("POST /v1/cluster/remotes/{remote}/prune", remoteParams, noRemote),
  route("GET /v1/cluster/remotes/{remote}/backups", remoteParams, noRemote),
  route(
    "POST /v1/cluster/remotes/{remote}/forget",
    () => withJson({ ids: ["one"], before: optional("2026-01-01T00:00:00Z") }, remoteParams()),
    noRemote,
  ),
  route("POST /v1/cluster/remotes/{remote}/backups", remoteParams, noRemote),
  route("GET /v1/cluster/mirrors", undefined, operator),
  route("POST /v1/cluster/mirrors", () => withJson({ name: "offsite", ...mirrorFields }), noAddress),
  route(
    "PATCH /v1/cluster/mirrors/{mirror}",
    () => withJson({ ...mirrorFields, takeOver: optional(true) }, mirrorParams()),
    noAddress,
  ),
  route("DELETE /v1/cluster/mirrors/{mirror}", mirrorParams, noRemote),
  route(
    "POST /v1/cluster/mirrors/{mirror}/promote",
    () => withJson({ standby: optional(true), acceptDataLoss: optional(true) }, mirrorParams()),
    noRemote,
  ),
  route("POST /v1/cluster/mirrors/{mirror}/cancel", mirrorParams, noRemote),
];

// The client is unknown, and other routes use another name, so that the node never connects to a bad address.
const targetParams = () => ({ params: { target: "missing" } });
const badTarget = { ...operator, refusal: "invalid-request" };
const notifications = [
  route("GET /v1/cluster/notifications", undefined, operator),
  // Without a recipient, so that the node stores no altered address to which it would then send.
  route("POST /v1/cluster/notifications", () => withJson({ url: "smtp://127.0.0.1:1" }), badTarget),
  route("DELETE /v1/cluster/notifications/{target}", targetParams, badTarget),
  route("POST /v1/cluster/notifications/{target}/test", targetParams, badTarget),
  route("POST /v1/cluster/heartbeat/resume", undefined, operator),
];

const webhook = {
  url: "http://127.0.0.1:1/",
  token: optional("word"),
  limit: optional(10),
  clientId: "00000000-0000-4000-8000-000000000000",
};
const webhookParams = () => ({ params: { webhook: "missing" } });
const webhooks = [
  route("GET /v1/cluster/webhooks", undefined, operator),
  route("PUT /v1/cluster/webhooks/{webhook}", () => withJson(webhook, { params: { webhook: "thumbs" } }), {
    ...operator,
    refusal: "client-not-found",
  }),
  route("DELETE /v1/cluster/webhooks/{webhook}", webhookParams, { ...operator, refusal: "webhook-unknown" }),
  ...["pause", "resume", "test"].map((verb) =>
    route(`POST /v1/cluster/webhooks/{webhook}/${verb}`, webhookParams, { ...operator, refusal: "webhook-unknown" }),
  ),
];

async function bucketToConfigure(account: Account, part: string) {
  const params = { name: `set-${account.bucket}` };
  await account.setUpJson("PUT /v1/buckets/{name}", {}, params);
  const { body } = await account.setUp({ route: `GET /v1/bucket-${part}/{name}`, params });
  return { params, revision: (JSON.parse(body) as { revision?: string }).revision ?? "" };
}

const lifecycleRules = [
  {
    id: "filtered",
    enabled: true,
    prefix: "logs/",
    tags: [{ key: "kind", value: "tmp" }],
    largerThanBytes: 1,
    smallerThanBytes: 1000,
    deleteOnDate: "2099-01-01",
    deleteVersionsAfterDays: 7,
    keepsNewest: 3,
  },
  {
    id: "plain",
    enabled: true,
    deleteAfterDays: 90,
    deleteLoneMarkers: false,
    endUploadsAfterDays: 7,
    transition: { afterDays: 30, storageClass: "REPLICAS_1" },
    readOnly: false,
  },
];

const settings = [
  route("GET /v1/buckets", () => ({ query: { after: optional("aaa") } })),
  route("PUT /v1/buckets/{name}", ({ bucket }) => withJson({ trashDays: 30 }, { params: { name: `new-${bucket}` } })),
  route("GET /v1/buckets/{name}", ({ bucket }) => ({ params: { name: bucket } })),
  route("PATCH /v1/buckets/{name}", async (account) => {
    const params = { name: `set-${account.bucket}` };
    await account.setUpJson("PUT /v1/buckets/{name}", {}, params);
    return withJson({ minioKeys: true, idleUploadsDays: 7, quotaBytes: 1_000_000 }, { params });
  }),
  route("DELETE /v1/buckets/{name}", async (account) => {
    const params = { name: `empty-${account.bucket}` };
    await account.setUpJson("PUT /v1/buckets/{name}", {}, params);
    return { params };
  }),
  route("POST /v1/bucket-plans/{name}", ({ bucket }) =>
    withJson({ minioKeys: true, idleUploadsDays: 7, quotaBytes: 1_000_000 }, { params: { name: bucket } }),
  ),
  ...["versioning", "lifecycle", "subscriptions"].map((part) =>
    route(`GET /v1/bucket-${part}/{name}`, ({ bucket }) => ({ params: { name: bucket } })),
  ),
  route("PUT /v1/bucket-versioning/{name}", async (account) => {
    const { params } = await bucketToConfigure(account, "versioning");
    return withJson({ status: "enabled" }, { params });
  }),
  ...["PUT /v1/bucket-versioning/{name}", "POST /v1/bucket-versioning-plans/{name}"].flatMap((line) =>
    [{ days: 30 }, { newest: 3 }].map((keep) =>
      route(
        line,
        async (account) => {
          const { params } = await bucketToConfigure(account, "versioning");
          return withJson({ status: "enabled", keep }, { params });
        },
        { name: `keep ${Object.keys(keep).join()}` },
      ),
    ),
  ),
  ...lifecycleRules.map((rule) =>
    route(
      "PUT /v1/bucket-lifecycle/{name}",
      async (account) => {
        const { params, revision } = await bucketToConfigure(account, "lifecycle");
        return withJson({ rules: [rule], revision }, { params, query: { dryRun: optional("false") } });
      },
      { name: rule.id },
    ),
  ),
  route(
    "PUT /v1/bucket-subscriptions/{name}",
    async (account) => {
      const { params, revision } = await bucketToConfigure(account, "subscriptions");
      const subscription = { id: "one", webhook: "missing", events: ["s3:ObjectCreated:*"], prefix: "a", suffix: "b" };
      return withJson({ subscriptions: [subscription], revision }, { params });
    },
    { refusal: "invalid-body" },
  ),
  route("GET /v1/rule-summary", ({ bucket }) => ({ query: { folder: `${bucket}/` } })),
  route("GET /v1/rules"),
  ...["false", "true"].map((dryRun) =>
    route(
      "PATCH /v1/rules",
      ({ bucket }) =>
        withJson(
          {
            folder: `${bucket}/`,
            replicas: optional(1),
            later: optional({ afterDays: 30, replicas: 1 }),
            remote: optional("none"),
            encryption: optional("sse-s3"),
            deleteAfterDays: 90,
            keepVersionsDays: optional(7),
            endUploadsAfterDays: optional(7),
            acceptEarlierExpiry: optional(true),
            // A real lock could not be taken off the sample's bucket again.
            ...(dryRun === "true" && { lock: optional({ retention: optional({ mode: "governance", days: 1 }) }) }),
          },
          { query: { dryRun } },
        ),
      { name: `dryRun=${dryRun}` },
    ),
  ),
  route("POST /v1/rule-moves", ({ bucket }) =>
    withJson({ from: `${bucket}/`, to: `${bucket}-renamed/` }, { query: { dryRun: optional("false") } }),
  ),
  route("POST /v1/moves", ({ bucket }) =>
    withJson(
      { from: `${bucket}/moving/`, to: `${bucket}/moved/`, overwrite: optional(false) },
      { query: { dryRun: optional("false") } },
    ),
  ),
  route("POST /v1/moves/steps", ({ bucket }) => withJson({ from: `${bucket}/moving/`, to: `${bucket}/moved/` })),
  route("GET /v1/versions", async (account) => {
    await replaceFile(account);
    return { query: { ...page(account).query, ...versionPage(account) } };
  }),
  route("GET /v1/versions/{name}", async (account) => {
    await replaceFile(account);
    return { ...fileParams(account), query: { ...versionPage(account), origins: optional("true") } };
  }),
  route("POST /v1/versions/{name}", async (account) => {
    await replaceFile(account);
    return withJson(
      { version: Number(account.version), from: optional(fileParams(account).params.name), overwrite: optional(true) },
      fileParams(account),
    );
  }),
  route("DELETE /v1/versions/{name}", async (account) => {
    await replaceFile(account);
    return { ...fileParams(account), query: { version: optional(account.version) } };
  }),
  route(
    "DELETE /v1/versions/{name}",
    async (account) => {
      await replaceFile(account);
      return { ...fileParams(account), query: { upTo: optional(account.version) } };
    },
    { name: "up to a version" },
  ),
  route("GET /v1/past", async (account) => {
    const at = new Date().toISOString();
    await replaceFile(account);
    const filters = { prefix: optional(`${account.bucket}/`), delimiter: optional("/"), changed: optional("true") };
    return { query: { at, ...filters, after: optional(`${account.bucket}/a`), limit: optional("10") } };
  }),
  route("POST /v1/reverts", async (account) => {
    const to = new Date().toISOString();
    await replaceFile(account);
    return withJson({
      prefix: `${account.bucket}/`,
      all: optional(false),
      exact: optional(false),
      to,
      after: optional(`${account.bucket}/a`),
    });
  }),
  route("GET /v1/points"),
  route("GET /v1/points/files"),
  route("GET /v1/past", () => ({ query: { at: "2026-01-01T00:00:00Z", point: noPoint } }), {
    name: "a point",
    refusal: "no recovery point",
  }),
  route(
    "POST /v1/points/reverts",
    ({ bucket }) =>
      withJson({
        point: noPoint,
        prefix: `${bucket}/`,
        all: optional(false),
        exact: optional(false),
        into: optional("back/"),
        step: optional("restore"),
        through: optional(`${bucket}/z`),
        confirmed: { destroyedNames: ["back/b"], publishedNames: ["back/b"], upTo: 1 },
        after: optional(`${bucket}/a`),
      }),
    { refusal: "no recovery point" },
  ),
  route("GET /v1/space", () => ({ query: { after: optional("a/"), limit: optional("10") } })),
  ...(["versions", "uploads"] as const).map((kind) =>
    route(`POST /v1/cleanups/${kind}`, ({ bucket }) =>
      withJson(
        {
          prefix: `${bucket}/`,
          all: optional(false),
          skipSubfolders: optional(true),
          asOf: optional("1-1"),
          after: optional(`${bucket}/a`),
        },
        { query: { dryRun: optional("false") } },
      ),
    ),
  ),
  route("POST /v1/purges", async (account) => {
    await replaceFile(account);
    const upTo = optional(Number(account.version));
    return withJson(
      {
        prefix: `${account.bucket}/`,
        after: optional(`${account.bucket}/a`),
        upTo,
        all: optional(false),
      },
      { query: { dryRun: optional("false") } },
    );
  }),
  route("GET /v1/public-folders"),
  route("PUT /v1/public-folders/{name}", (account) =>
    withJson(
      { name: optional(`${account.bucket}-b`), list: true, indexPage: "index.html", errorPage: "missing.html" },
      folderParams(account),
    ),
  ),
  route("DELETE /v1/public-folders/{name}", folderParams),
];

const clients = [
  route("POST /v1/clients", () => withJson({ label: "a label" }), operator),
  route("GET /v1/clients", ({ clientId }) => ({ query: { after: optional(clientId) } }), operator),
  route("GET /v1/clients/{id}", clientParams, operator),
  route(
    "PATCH /v1/clients/{id}",
    (account) => withJson({ label: "a label", quotaBytes: 1_000_000, disabled: false }, clientParams(account)),
    operator,
  ),
  route("DELETE /v1/clients/{id}", clientParams, operator),
  route("POST /v1/clients/{id}/secret", clientParams, operator),
  route("GET /v1/clients/me"),
  route("POST /v1/clients/me/secret"),
  route("GET /v1/users"),
  route("POST /v1/users", ({ bucket }) => withJson({ name: `new-${bucket}`, password, ...userRights(bucket) })),
  route("GET /v1/users/{name}", userParams),
  route("PATCH /v1/users/{name}", async (account) =>
    withJson({ password, disabled: true, signOut: true, ...userRights(account.bucket) }, await userParams(account)),
  ),
  // Newer fields have their own requests, so that the ones above can still be compared with earlier releases.
  route("POST /v1/users", ({ bucket }) => withJson({ name: `admin-${bucket}`, password, admin: true }), {
    name: "administrator",
  }),
  route(
    "PATCH /v1/users/{name}",
    async (account) =>
      withJson({ admin: false, attach: ["readonly"], detach: ["writeonly"] }, await userParams(account)),
    { name: "attachments" },
  ),
  route(
    "PATCH /v1/users/{name}",
    async (account) => {
      const { rights, policies } = userRights(account.bucket);
      const name = `seen-${account.bucket}`;
      await account.setUpJson("POST /v1/users", { name, password, rights, policies });
      return withJson({ rights, ifRights: rights, ifPolicies: policies }, { params: { name } });
    },
    { name: "conditional" },
  ),
  route("PATCH /v1/users/{name}", async (account) => withJson({ removeKeys: true }, await userParams(account)), {
    name: "keys",
  }),
  route("POST /v1/users/{name}/can", async (account) =>
    withJson({ action: "s3:GetObject", path: `${account.bucket}/file` }, await userParams(account)),
  ),
  route("DELETE /v1/users/{name}", userParams),
  route("GET /v1/groups"),
  route("POST /v1/groups", async (account) =>
    withJson({ name: "staff", members: [(await userParams(account)).params.name], policies: ["readonly"] }),
  ),
  route("GET /v1/groups/{name}", groupParams),
  route("PATCH /v1/groups/{name}", async (account) => {
    const members = { addMembers: [(await userParams(account)).params.name], removeMembers: [`old-${account.bucket}`] };
    await account.setUpJson("POST /v1/users", { name: `old-${account.bucket}`, password });
    const policies = { attach: ["readonly"], detach: ["writeonly"] };
    return withJson({ ...members, ...policies, disabled: true }, await groupParams(account));
  }),
  route("DELETE /v1/groups/{name}", groupParams),
  route("GET /v1/policies"),
  route("GET /v1/policies/{name}", () => ({ params: { name: "readwrite" } })),
  route("PUT /v1/policies/{name}", () => withJson({ folders: policyFolders }, { params: { name: "family" } })),
  route(
    "PUT /v1/policies/{name}",
    ({ bucket }) => withJson({ document: policyOf(bucket) }, { params: { name: "family" } }),
    { name: "document" },
  ),
  route("DELETE /v1/policies/{name}", () => ({ params: { name: "family" } })),
  route("GET /v1/bucket-policies"),
  route("GET /v1/bucket-policies/{name}", ({ bucket }) => ({ params: { name: bucket } })),
  route("PUT /v1/bucket-policies/{name}", ({ bucket }) =>
    withJson({ document: policyOf(bucket) }, { params: { name: bucket } }),
  ),
  route("DELETE /v1/bucket-policies/{name}", ({ bucket }) => ({ params: { name: bucket } })),
  route("POST /v1/policy-preview", () => withJson({ name: "family", folders: policyFolders }), { name: "folders" }),
  route("POST /v1/policy-preview", ({ bucket }) => withJson({ bucket, document: policyOf(bucket) })),
  route("PUT /v1/password", () => withJson({ current: password, password: "another password" }), { key: "user" }),
  route("DELETE /v1/sessions"),
  route("DELETE /v1/links"),
  route("POST /v1/sessions", () => withJson({ expiresInSeconds: 60 })),
  route("POST /v1/links/{name}", (account) =>
    withJson(
      { expiresInSeconds: 60, contentType: "application/pdf", throughProxy: true, atPublicAddress: true },
      fileParams(account),
    ),
  ),
  route("POST /v1/folder-links", ({ bucket }) =>
    withJson({ folder: `${bucket}-inbox/`, kind: "upload", expiresInSeconds: 60, limitBytes: 5000 }),
  ),
  route("GET /v1/folder-links"),
  route("DELETE /v1/folder-links/{id}", async (account) => {
    const { id = "" } = await account.setUpJson("POST /v1/folder-links", {
      folder: `${account.bucket}/`,
      kind: "view",
    });
    return { params: { id } };
  }),
  route("DELETE /v1/folder-links", ({ bucket }) => ({ query: { folder: `${bucket}/gone/` } })),
  route("GET /v1/link", undefined, { refusal: "not a link's" }),
  route("GET /v1/sign-in"),
  route("POST /v1/sign-in/start", () => withJson({ baseUrl: "http://127.0.0.1" }), { refusal: "no OpenID provider" }),
  route("POST /v1/sign-in/finish", () => withJson({ query: "code=a&state=b" }), {
    refusal: "has not started a sign-in",
  }),
  route("GET /oauth_callback"),
  route("GET /v1/keys"),
  route("POST /v1/keys", ({ bucket }) =>
    withJson({ label: "a label", can: "read", folder: `${bucket}/`, endsAt: future, admin: false }),
  ),
  route(
    "POST /v1/keys",
    ({ bucket }) =>
      withJson({ can: "read", folders: [`${bucket}/`], keyId: `key-${bucket}`, secret: "a chosen secret" }),
    { name: "chosen" },
  ),
  route(
    "POST /v1/keys",
    ({ bucket }) =>
      withJson({ can: "custom", rights: [{ prefix: `${bucket}/`, actions: ["get"] }], denied: [`${bucket}/closed/`] }),
    { name: "by folder" },
  ),
  route("DELETE /v1/keys/{id}", async (account) => {
    const { keyId = "" } = await account.setUpJson("POST /v1/keys", { can: "read" });
    return { params: { id: keyId } };
  }),
];

// In a cluster of one node, membership changes are refused by their last check.
const cluster = [
  route("GET /v1/cluster"),
  route("GET /v1/cluster/events", () => ({ query: { changes: optional("folder/") } })),
  route("GET /v1/cluster/traffic", () => ({ query: { after: optional(past) } })),
  route("GET /v1/requests/failures", () => ({ query: requestFilter })),
  route("GET /v1/requests/live", () => ({ query: { ...requestFilter, cursor: optional("n1.1.1") } })),
  route("GET /v1/requests/activity"),
  route("GET /v1/cluster/unsafe-files"),
  route("GET /v1/cluster/what-if", () => ({ query: { nodes: "n1" } })),
  route("POST /v1/cluster/nodes", () => withJson({ id: "n2", peer: { host: "127.0.0.1", port: 4102 } }), {
    ...operator,
    refusal: "node-unreachable",
  }),
  route(
    "PATCH /v1/cluster/nodes/{id}",
    () => withJson({ role: "voter", zone: "a", machine: "m" }, nodeParams()),
    operator,
  ),
  route("DELETE /v1/cluster/nodes/{id}", nodeParams, { ...operator, refusal: "last-voter" }),
  // The PATCH above has named the machine.
  route("DELETE /v1/cluster/machines/{machine}", () => ({ params: { machine: "m" } }), {
    ...operator,
    refusal: "last-voter",
  }),
  route("POST /v1/cluster/nodes/{id}/drain", nodeParams, { ...operator, refusal: "node-busy" }),
  route("DELETE /v1/cluster/nodes/{id}/drain", nodeParams, operator),
  route("GET /v1/cluster/nodes/{id}/drain", nodeParams, operator),
  route(
    "POST /v1/cluster/nodes/{id}/prune",
    () => ({ ...nodeParams(), query: { dryRun: optional("true") } }),
    operator,
  ),
  ...remotes,
  ...webhooks,
  ...notifications,
  route("GET /v1/cluster/jobs", () => ({}), operator),
  route("GET /v1/cluster/plain-files", () => ({}), operator),
  route("PUT /v1/cluster/plain-files/job", () => withJson({ encrypting: false }), operator),
  route("POST /v1/cluster/leader", () => withJson({ to: "n1" }), operator),
  route("POST /v1/cluster/invitations", () => withJson({ expiresInSeconds: 60 }), operator),
  route("PATCH /v1/cluster/settings", () => withJson({ idleUploadsDays: 7, encryption: optional("sse-s3") }), operator),
  route(
    "POST /v1/cluster/opt-outs/confirm",
    () => withJson({ client: "00000000-0000-4000-8000-000000000000", folder: "photos/" }),
    { ...operator, refusal: "no remote rule" },
  ),
  route("GET /v1/cluster/encryption-keys", () => ({}), operator),
  route("POST /v1/cluster/encryption-keys/rotate", undefined, operator),
  route("POST /v1/cluster/encryption-keys/start-over", undefined, { ...operator, refusal: "the key is not lost" }),
  route("POST /v1/cluster/level", undefined, operator),
  route("POST /v1/cluster/planned-stop", undefined, operator),
  route("GET /v1/cluster/backup", undefined, operator),
  route("POST /v1/cluster/backup/confirm", () => withJson({ index: 0 }), operator),
];

const pages = [
  ...["/livez", "/readyz", "/metrics", "/problems", "/openapi.json", "/docs", "/", "/console/"].map((path) =>
    route(`GET ${path}`),
  ),
  // The only node can never stop without harm.
  route("GET /stopz", undefined, { refusal: '"stoppable":false' }),
  route("GET /problems/{code}", () => ({ params: { code: "file-not-found" } })),
  // /console returns a page whether or not the console is built, and main.js never exists.
  route("GET /console", undefined, { refusal: "" }),
  route("GET /console/{file}", () => ({ params: { file: "main.js" } }), { refusal: "no such file" }),
];

export const httpScenarios: readonly Scenario[] = [files, batches, uploads, settings, clients, cluster, pages].flat();
