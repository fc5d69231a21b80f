import assert from "node:assert/strict";
import { test } from "node:test";
import type { PublicName } from "../../../node/catalog/model/names.ts";
import { withoutMinimumSizes } from "../../../node/minio-import/settings/lifecycle-differences.ts";
import { dayMs } from "../../../node/service/folders/lifecycle/folder-rules.ts";
import { masterKey } from "../support/encrypted-files.ts";
import { root } from "../support/s3-port.ts";
import { account, bucket, createdAt, documentOf, importSettings, read, volumeOf } from "./system-volume.ts";

const versioning = (status: string, more = "") => ({
  VersioningConfigXML: `<VersioningConfiguration><Status>${status}</Status>${more}</VersioningConfiguration>`,
});
const lifecycle = (...rules: readonly string[]) => ({
  LifecycleConfigXML: `<LifecycleConfiguration>${rules.map((rule, at) => `<Rule><ID>r${at}</ID><Status>Enabled</Status>${rule}</Rule>`).join("")}</LifecycleConfiguration>`,
});
const expiry = (days: number) => `<Expiration><Days>${days}</Days></Expiration>`;
const published = (resource: string, fields: object = {}) => ({
  PolicyConfigJSON: JSON.stringify({ ID: "x", ...documentOf(resource, { Principal: { AWS: ["*"] }, ...fields }) }),
});

test("Import: a bucket keeps its creation time, versioning, periods and policy, also if the import runs twice", async (t) => {
  const noncurrent = "<NoncurrentVersionExpiration><NoncurrentDays>2</NoncurrentDays></NoncurrentVersionExpiration>";
  const { service, grant, reported } = await importSettings(
    t,
    volumeOf(
      bucket("kept", { ...versioning("Enabled"), ...lifecycle(noncurrent), ...published("kept/a/*") }),
      bucket("paused", { ...versioning("Suspended"), QuotaConfigJSON: '{"quota":9,"size":0,"quotatype":"hard"}' }),
    ),
  );
  const kept = service.buckets.row(grant, "kept/");
  assert.deepEqual(reported, []);
  assert.equal(service.buckets.settings(grant, "paused/").quotaBytes, 9);
  assert.deepEqual([kept?.createdAt, kept?.rules?.s3VersionsMs], [createdAt, 2 * dayMs]);
  assert.deepEqual([kept?.publication?.reads, kept?.publication?.lists], [["a/*"], []]);
  assert.equal(service.versions.s3.versioning(grant, "paused/"), "suspended");
});

test("Import: a refused lifecycle rule is left out alone, and a rule with an odd filter keeps its prefix", async () => {
  const rules = lifecycle(
    "<DelMarkerExpiration><Days>1</Days></DelMarkerExpiration>",
    `<Filter></Filter><Prefix>tmp/</Prefix>${expiry(2)}`,
    `<Transition><Days>1</Days><StorageClass>REPLICAS_1</StorageClass></Transition>`,
    expiry(9),
  );
  const { settings, reported } = await read(volumeOf(bucket("logs", rules)));
  assert.deepEqual(reported, [
    "lifecycle: lifecycle rule r0 of bucket logs",
    "transition: lifecycle rule r2 of bucket logs",
  ]);
  assert.deepEqual(
    settings.buckets[0]?.lifecycle?.rules.map(({ effect }) => effect),
    [
      { folder: "logs/tmp/", removeAfterMs: 2 * dayMs },
      { folder: "logs/", removeAfterMs: 9 * dayMs },
    ],
  );
});

test("Import: a rule that counts versions is left out if some release of MinIO would not have applied it", async () => {
  const counting = (filter: string, count: number) =>
    `<Filter>${filter}</Filter><NoncurrentVersionExpiration><NewerNoncurrentVersions>${count}</NewerNoncurrentVersions></NoncurrentVersionExpiration>`;
  const rules = lifecycle(
    counting("<Tag><Key>a</Key><Value>b</Value></Tag>", 9),
    counting("<Prefix>a/</Prefix>", 3),
    counting("<Prefix>a/b/</Prefix>", 2),
    counting("<Prefix>c/</Prefix>", 1),
    counting("", 3),
  );
  const { reported } = await read(volumeOf(bucket("logs", rules)));
  assert.deepEqual(reported, [
    "lifecycle: lifecycle rule r0 of bucket logs",
    "lifecycle: lifecycle rule r2 of bucket logs",
  ]);
});

test("Import: a bucket with compressed objects loses its rules with a minimum size, and no others", async () => {
  const sized = (name: string) => `<Filter><${name}>9</${name}></Filter>${expiry(1)}`;
  const rules = lifecycle(sized("ObjectSizeGreaterThan"), sized("ObjectSizeLessThan"));
  const { settings } = await read(volumeOf(bucket("logs", rules)));
  const reported: string[] = [];
  const left = withoutMinimumSizes(settings.buckets[0]?.lifecycle, "logs", ({ subject }) => reported.push(subject));
  assert.deepEqual(
    [reported, left?.rules.map(({ s3Rule }) => s3Rule.ID)],
    [["lifecycle rule r0 of bucket logs"], ["r1"]],
  );
});

test("Import: a bucket policy gives anonymous callers and keys the rights that they had in MinIO", async (t) => {
  const statement = (Effect: string, Action: readonly string[], key: string, name = "*") => {
    return { Effect, Principal: { AWS: [name] }, Action, Resource: [`arn:aws:s3:::web/${key}`] };
  };
  const Statement = [
    statement("Allow", ["s3:GetObject", "s3:PutObject"], "*"),
    statement("Deny", ["s3:*"], "private/*"),
    statement("Allow", ["s3:DeleteObject"], "*", "ana"),
    { ...statement("Allow", ["s3:GetObject"], "*"), Principal: { AWS: ["*", "ana"] } },
  ];
  const PolicyConfigJSON = JSON.stringify({ Version: "2012-10-17", Statement });
  const { service, reported } = await importSettings(t, volumeOf(bucket("web", { PolicyConfigJSON })));
  const everyone = await service.publications.anonymousGrant("web" as PublicName);
  const owner = await service.authenticate(root);
  assert.deepEqual(
    reported,
    [3, 4].map((number) => `principal: statement ${number} of the policy of bucket web`),
  );
  assert.deepEqual(
    [everyone?.may("add", "web/a"), everyone?.may("get", "web/private/a"), owner.may("get", "web/private/a")],
    [true, false, true],
  );
});

test("Import: a bucket stays private if its policy is refused in part, or would publish more", async () => {
  for (const document of [
    published("web/*", { Action: ["s3:GetObject", "s3:PutObjectRetention"] }),
    published("web/*", { Condition: { StringEquals: { "aws:SourceVpc": ["a"] } } }),
    published("web/?.txt"),
    published("web/*", { Sid: "x".repeat(30_000) }),
  ]) {
    const { settings, reported } = await read(volumeOf(bucket("web", document)));
    assert.deepEqual(
      [reported, settings.buckets[0]?.publication],
      [["bucket-policy: policy of bucket web"], undefined],
    );
  }
});

test("Import: a bucket whose settings are damaged can still take versions and locks", async () => {
  const [[path, whole] = []] = Object.entries(bucket("vault", published("vault/*"))) as [string, Buffer][];
  for (let length = 0; length < (whole?.length ?? 0); length += 1) {
    const { settings, reported } = await read(volumeOf({ [String(path)]: whole?.subarray(0, length) ?? null }));
    const { s3Versions, hasLocks, publication } = settings.buckets[0] ?? {};
    assert.deepEqual(reported, ["bucket-file: settings of bucket vault"]);
    assert.deepEqual([s3Versions, hasLocks, publication], ["enabled", true, undefined]);
  }
});

test("Import: names and bucket settings that deposito does not have are reported, unless they are switched off", async () => {
  const { settings, reported } = await read(
    volumeOf(
      bucket("all-files"),
      bucket("off", { QuotaConfigJSON: '{"quota":0}', NotificationConfigXML: "<NotificationConfiguration/>" }),
      bucket("used", {
        EncryptionConfigXML: "<ServerSideEncryptionConfiguration/>",
        QuotaConfigJSON: '{"quota":9,"quotatype":"fifo"}',
        ReplicationConfigXML: "<ReplicationConfiguration/>",
        ...versioning("Enabled", "<ExcludeFolders>true</ExcludeFolders>"),
      }),
    ),
  );
  assert.deepEqual(reported, [
    "bucket: bucket all-files",
    "replication: replication of bucket used",
    "versioning: versioning exceptions of bucket used",
    "bucket-encryption: encryption of bucket used",
    "quota: quota of bucket used",
  ]);
  assert.deepEqual(
    settings.buckets.map(({ s3Versions }) => s3Versions),
    [undefined, "enabled"],
  );
});

test("Import: a bucket keeps its subscriptions to defined webhooks, and the others and read events are reported", async (t) => {
  const queue = (target: string, ...events: readonly string[]) =>
    `<QueueConfiguration><Id></Id><Queue>arn:minio:sqs::${target}</Queue>${events.map((event) => `<Event>s3:${event}</Event>`).join("")}</QueueConfiguration>`;
  const queues = [
    queue("hook:webhook", "ObjectCreated:*", "ObjectAccessed:*"),
    queue("hook:webhook", "ObjectAccessed:Get"),
    queue("other:webhook", "ObjectCreated:*"),
    queue("hook:kafka", "ObjectCreated:*"),
  ];
  const NotificationConfigXML = `<NotificationConfiguration>${queues.join("")}</NotificationConfiguration>`;
  const { service, grant, problems } = await importSettings(t, volumeOf(bucket("photos", { NotificationConfigXML })));
  const { subscriptions } = service.buckets.settings(grant, "photos/");
  assert.deepEqual(
    subscriptions?.map(({ webhook, events }) => [webhook, ...events]),
    [["hook", "s3:ObjectCreated:*"]],
  );
  assert.match(
    problems.map(({ kind, reason }) => `${kind}: ${reason}`).join("\n"),
    /^warning: it is kept without s3:ObjectAccessed:\*: reads are not sent.*\nnotification: s3:ObjectAccessed:Get is not.*\n.*no webhook other.*\n.*kafka.*bridge.*$/,
  );
});

test("Import: a bucket keeps its default encryption, unless that names another key", async () => {
  const withDefault = (name: string, algorithm: string, key = "") =>
    bucket(name, {
      EncryptionConfigXML: `<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>${algorithm}</SSEAlgorithm><KMSMasterKeyID>${key}</KMSMasterKeyID></ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>`,
    });
  const volume = volumeOf(
    withDefault("aes", "AES256"),
    withDefault("kes", "aws:kms", "other"),
    withDefault("kms", "aws:kms", "my-key"),
  );
  const { settings, reported } = await read({ ...volume, masterKey });
  assert.deepEqual(
    settings.buckets.map(({ encryption }) => encryption),
    ["s3", undefined, "kms"],
  );
  assert.deepEqual(reported, ["bucket-encryption: encryption of bucket kes"]);
});

test("Import: what exceeds a bucket's limit is reported beforehand, and all buckets together have none", async (t) => {
  const prefixes = (count: number) => Array.from({ length: count }, (_, at) => `<Prefix>${at}/</Prefix>${expiry(1)}`);
  const names = Array.from({ length: 101 }, (_, at) => `web-${100 + at}`);
  const { reported } = await importSettings(
    t,
    volumeOf(
      ...[1, 2, 3, 4].map((at) => bucket(`logs-${at}`, lifecycle(...prefixes(250)))),
      bucket("long", lifecycle(...prefixes(900))),
      ...names.map((name) => bucket(name, published(`${name}/*`))),
      bucket("zoo", versioning("Enabled")),
    ),
  );
  assert.deepEqual(reported, ["lifecycle: lifecycle of bucket long"]);
});

test("Import: a server setting that asks for protection is reported without its value", async () => {
  const entries = (fields: object) => Object.entries(fields).map(([key, value]) => ({ key, value }));
  const config = {
    api: { _: entries({ root_access: "off", cors_allow_origin: "*" }) },
    audit_webhook: { _: entries({ enable: "off", endpoint: "a" }), log: entries({ enable: "on", endpoint: "hidden" }) },
    heal: { _: null },
  };
  const { reported, problems } = await read(volumeOf({ "config/config.json": config }));
  assert.deepEqual(reported, [
    "root-access: server setting api root_access",
    "audit: server setting audit_webhook:log endpoint",
  ]);
  assert.doesNotMatch(JSON.stringify(problems), /hidden/);
});

test("Import: site replication and an unfinished batch job are reported, unless they have ended", async () => {
  const sites = (peers: object | null) => ({ "config/site-replication/state.json": { srState: { peers } } });
  assert.deepEqual((await read(volumeOf(sites(null), { "batch-jobs/reports/a/batch-expire.bin": {} }))).reported, []);
  const { reported, settings } = await read(
    volumeOf(sites({ id: {} }), account("site-replicator-0", root.clientId), { "batch-jobs/b": {} }),
  );
  assert.deepEqual(reported, ["site-replication: site replication", "batch-job: .minio.sys/batch-jobs/b"]);
  assert.deepEqual(settings.serviceAccounts, []);
});
