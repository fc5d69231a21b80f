/**
 * Pins the command ids of requests that may be retried. An id hashes the JSON of the request's change, with its
 * property names in their order. If an upgrade changed the id, a retry would be refused or would take effect twice.
 */
import { test } from "node:test";
import type { TarEntry } from "../../client/tar/read.ts";
import { parsePreconditions } from "../../node/api/headers/entity-tags.ts";
import { parseArchiveEntry } from "../../node/api/http/batch/parse-archive-entry.ts";
import { systemClock } from "../../node/base/clock.ts";
import { linkIdOf } from "../../node/catalog/model/key-names.ts";
import { parseFileName } from "../../node/catalog/model/names.ts";
import { contextForFile } from "../../node/service/batch/items.ts";
import type { BatchContext } from "../../node/service/batch/types.ts";
import { BatchIdempotency } from "../../node/service/request/batch-idempotency.ts";
import { hashSecret } from "../../node/service/request/grant.ts";
import { type DepositUploadOptions, depositUpload } from "../../node/service/uploads/deposit-upload.ts";
import { uploadInfo as uploadInfoSchema } from "../../node/storage/uploads/upload-record.ts";
import { ann, bob } from "../catalog/support/fixture.ts";
import { fixedRandom } from "./support/fixed-crypto.ts";
import { lifecycleXml } from "./support/lifecycle-xml.ts";
import { Pins } from "./support/pins.ts";
import { change, grant, idLookedUpBy, idOfContext, startIdServer, useLevel } from "./support/request-ids.ts";
import { preconditions, uploadInfo } from "./support/values.ts";

const pins = new Pins("retries");
const send = await startIdServer();

/** The method and the URL, then a remark if another request has the same, the body, and further headers. */
type Request = readonly [line: string, body?: string, headers?: Readonly<Record<string, string>>];

async function pinAll(requests: readonly Request[]): Promise<void> {
  for (const request of requests) pins.text(request[0], await send(...request));
}

const rights = '"rights":[{"prefix":"b/","actions":["get"]}]';

test("Pins: the ids of a client's changes through the HTTP API", () =>
  pinAll([
    [
      "PATCH /v1/rules",
      `{"folder":"bucket/","replicas":2,"later":{"afterDays":1,"replicas":1},"deleteAfterDays":9,"keepVersionsDays":7,
        "endUploadsAfterDays":2,"encryption":"sse-kms","remote":"far","lock":{"retention":{"mode":"compliance","days":3}}}`,
    ],
    ["PATCH /v1/buckets/bucket", '{"minioKeys":true,"idleUploadsDays":2,"quotaBytes":9}'],
    ["DELETE /v1/buckets/bucket"],
    ["PUT /v1/public-folders/bucket/", '{"name":"site","list":true,"indexPage":"i.html","errorPage":"e.html"}'],
    ["DELETE /v1/public-folders/bucket/"],
    ["POST /v1/users", `{"name":"ana","password":"a long password",${rights},"policies":["p"]}`],
    ["PATCH /v1/users/ana", `{${rights},"policies":["p"],"disabled":true,"signOut":true}`],
    ["DELETE /v1/users/ana"],
    [`DELETE /v1/keys/${bob}`],
    ["POST /v1/groups", '{"name":"staff","members":["ana"],"policies":["p"]}'],
    [
      "PATCH /v1/groups/staff",
      '{"addMembers":["ana"],"removeMembers":["bruno"],"attach":["q"],"detach":["r"],"disabled":true}',
    ],
    ["DELETE /v1/groups/staff"],
    ["POST /v1/copies/d", '{"from":"c","fromIfMatch":"*","replicas":2,"contentType":"text/plain","description":"d"}'],
    ["PATCH /v1/records/c", '{"name":"d","overwrite":false}', { "if-match": '"t"' }],
    ["DELETE /v1/files/c", "", { "if-match": `"${"ab".repeat(32)}"` }],
    ["POST /v1/versions/c", '{"version":5,"from":"d"}'],
    ["DELETE /v1/versions/c?version=5"],
    ["DELETE /v1/versions/c?upTo=5"],
    ["POST /v1/reverts", '{"prefix":"b/","to":"2026-01-01T00:00:00Z","after":"b/c"}'],
    ["POST /v1/purges", '{"prefix":"b/","after":"b/c","upTo":5}'],
  ]));

const remote = `"address":"https://store.test/bucket/prefix","region":"r","addressing":"path",
  "credentials":{"accessKeyId":"id","secretAccessKey":"secret"},"maxBytesPerSecond":1000000,"scrubRequestsPerDay":2,
  "scrubBytesPerDay":3,"backupEverySeconds":3600,"keepBackups":5`;

test("Pins: the ids of an operator's changes", () =>
  pinAll([
    [`PATCH /v1/clients/${ann}`, '{"label":"Ana","quotaBytes":9,"disabled":true}'],
    ["PATCH /v1/cluster/settings", '{"idleUploadsDays":2,"encryption":"sse-s3"}'],
    ["POST /v1/cluster/remotes", `{"name":"far",${remote}}`],
    ["PATCH /v1/cluster/remotes/far", `{${remote},"rotateKey":true,"takeOver":true,"acceptDataLoss":true}`],
    ["DELETE /v1/cluster/remotes/far"],
    ["DELETE /v1/cluster/remotes/far/drain"],
    ["POST /v1/cluster/nodes", '{"id":"n2","peer":{"host":"node.test","port":4102}}'],
    ["PATCH /v1/cluster/nodes/n2", '{"role":"auto","zone":"a","machine":"m1"}'],
    ["POST /v1/cluster/nodes/n2/drain"],
    ["DELETE /v1/cluster/nodes/n2"],
    ["DELETE /v1/cluster/machines/m1"],
  ]));

/** `xml("A/B", "c")` is `<A><B>c</B></A>`. */
function xml(path: string, ...content: readonly string[]): string {
  return path.split("/").reduceRight((inner, name) => `<${name}>${inner}</${name}>`, content.join(""));
}

const tagging = xml("Tagging/TagSet/Tag", xml("Key", "k"), xml("Value", "v"));
const policy = (action: string) =>
  `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":"*","Action":"${action}","Resource":"arn:aws:s3:::bucket/*"}]}`;
const filterRule = (name: string) => xml("FilterRule", xml("Name", name), xml("Value", "x"));
const modifiedAt = "Thu, 01 Jan 1970 00:00:01 GMT";

test("Pins: the ids of S3's changes to buckets", () =>
  pinAll([
    [
      "PUT /bucket?lifecycle",
      lifecycleXml,
      { "x-amz-transition-default-minimum-object-size": "varies_by_storage_class" },
    ],
    ["PUT /bucket?versioning", xml("VersioningConfiguration/Status", "Enabled")],
    ["PUT /bucket?versioning suspended", xml("VersioningConfiguration/Status", "Suspended")],
    [
      "PUT /bucket?object-lock",
      xml(
        "ObjectLockConfiguration",
        xml("ObjectLockEnabled", "Enabled"),
        xml("Rule/DefaultRetention", xml("Mode", "GOVERNANCE"), xml("Days", "3")),
      ),
    ],
    [
      "PUT /bucket?encryption",
      xml("ServerSideEncryptionConfiguration/Rule/ApplyServerSideEncryptionByDefault/SSEAlgorithm", "AES256"),
    ],
    ["PUT /bucket?tagging", tagging],
    ["PUT /bucket?cors", xml("CORSConfiguration/CORSRule", xml("AllowedMethod", "GET"), xml("AllowedOrigin", "*"))],
    [
      "PUT /bucket?cors with every element",
      xml(
        "CORSConfiguration/CORSRule",
        xml("ID", "one"),
        xml("AllowedMethod", "GET"),
        xml("AllowedOrigin", "*"),
        xml("AllowedHeader", "a"),
        xml("ExposeHeader", "b"),
        xml("MaxAgeSeconds", "1"),
      ),
    ],
    ["PUT /bucket?publicAccessBlock", xml("PublicAccessBlockConfiguration/BlockPublicAcls", "true")],
    ["PUT /bucket?ownershipControls", xml("OwnershipControls/Rule/ObjectOwnership", "ObjectWriter")],
    [
      "PUT /bucket?notification",
      xml(
        "NotificationConfiguration/QueueConfiguration",
        xml("Id", "one"),
        xml("Queue", "arn:minio:sqs::hook:webhook"),
        xml("Event", "s3:ObjectCreated:*"),
        xml("Filter/S3Key", filterRule("prefix"), filterRule("suffix")),
      ),
    ],
    [
      "PUT /bucket?website",
      xml("WebsiteConfiguration", xml("IndexDocument/Suffix", "i.html"), xml("ErrorDocument/Key", "e.html")),
    ],
    ["DELETE /bucket?website"],
    ["PUT /bucket?acl", "", { "x-amz-acl": "private" }],
    ["PUT /bucket?policy reads", policy("s3:GetObject")],
    ["PUT /bucket?policy writes", policy("s3:PutObject")],
    ["DELETE /bucket?policy"],
    ["DELETE /bucket"],
  ]));

test("Pins: the ids of S3's changes to objects", () =>
  pinAll([
    ["PUT /bucket/c?tagging", tagging],
    ["PUT /bucket/c?acl", "", { "x-amz-acl": "private" }],
    ["PUT /bucket/c?legal-hold", xml("LegalHold/Status", "ON")],
    [
      "PUT /bucket/c?retention",
      xml("Retention", xml("Mode", "COMPLIANCE"), xml("RetainUntilDate", "2100-01-01T00:00:00Z")),
    ],
    ["DELETE /bucket/c", "", { "x-amz-if-match-size": "3", "x-amz-if-match-last-modified-time": modifiedAt }],
    [
      "POST /bucket?delete",
      xml("Delete/Object", xml("Key", "c"), xml("Size", "3"), xml("LastModifiedTime", modifiedAt)),
    ],
  ]));

test("Pins: the id of a large file in an archive", async () => {
  const batch = { grant, idempotency: new BatchIdempotency({ grant, key: "key" }) } as BatchContext;
  pins.text(
    "large file of an archive",
    await idOfContext(contextForFile(batch, { name: parseFileName("c"), preconditions })),
  );
});

const parsedConditions = parsePreconditions({ "if-match": '"t"', "if-none-match": "*" });

test("Pins: preconditions as the parsers build them, since ids hash them in that order", () => {
  pins.text("conditions of a request", JSON.stringify(parsedConditions));
  const entry = { name: "c", isUtf8: true, mode: 0, records: new Map() } as unknown as TarEntry;
  const file = parseArchiveEntry(entry, { prefix: "", metadata: {}, preconditions: parsedConditions });
  pins.text("conditions of an archive's entry", JSON.stringify(file.preconditions));
});

test("Pins: the id of a resumable upload's deposit, on the node that created it and on one that read its facts", async () => {
  const options = {
    clock: systemClock,
    random: fixedRandom,
    existingFile: () => undefined,
    fileOf: () => undefined,
    grantOf: async () => grant,
    deposit: change,
  } as unknown as DepositUploadOptions;
  const created = { ...uploadInfo, preconditions: parsedConditions };
  for (const facts of [created, uploadInfoSchema.parse(created)]) {
    const file = { record: { facts, blobIds: [] }, commit: async () => undefined };
    const lease = { hasNoClient: () => false, signal: new AbortController().signal };
    pins.text("resumable upload", await idLookedUpBy(depositUpload(options, file as never, Buffer.alloc(0), lease)));
  }
});

test("Pins: the ids of changes to policies, administrators and a bucket's configuration through the HTTP API", () => {
  const statement = { Effect: "Allow", Action: "s3:GetObject", Resource: "arn:aws:s3:::bucket/*" };
  const policy = (only: object) =>
    JSON.stringify({ document: JSON.stringify({ Version: "2012-10-17", Statement: [only] }) });
  return pinAll([
    ["PUT /v1/policies/p", policy(statement)],
    ["DELETE /v1/policies/p"],
    ["PUT /v1/bucket-policies/bucket", policy({ ...statement, Principal: "*" })],
    ["DELETE /v1/bucket-policies/bucket"],
    ["POST /v1/users (administrator)", `{"name":"ana","password":"a long password",${rights},"admin":true}`],
    ["PATCH /v1/users/ana (administrator)", `{${rights},"disabled":true,"signOut":true,"admin":true}`],
    ["PUT /v1/bucket-versioning/bucket", '{"status":"enabled"}'],
    [
      "PUT /v1/bucket-lifecycle/bucket",
      `{"revision":"ab","rules":[{"id":"r","enabled":true,"prefix":"p","tags":[{"key":"k","value":"v"}],
        "largerThanBytes":1,"smallerThanBytes":9,"deleteAfterDays":2,"deleteOnDate":"2030-01-01",
        "deleteVersionsAfterDays":3,"keepsNewest":4,"deleteLoneMarkers":true,"endUploadsAfterDays":5,
        "transition":{"afterDays":1,"storageClass":"far"},"readOnly":false}]}`,
    ],
    [
      "PUT /v1/bucket-subscriptions/bucket",
      `{"revision":"ab",
        "subscriptions":[{"id":"s","webhook":"hook","events":["s3:ObjectCreated:*"],"prefix":"p","suffix":"s"}]}`,
    ],
  ]);
});

test("Pins: the id of a multipart upload's completion", () =>
  pinAll([
    ["POST /bucket/c?uploadId=u", xml("CompleteMultipartUpload/Part", xml("PartNumber", "1"), xml("ETag", "t"))],
  ]));

test("Pins: the ids of adding the backup, limiting versions and deleting earlier versions", () =>
  pinAll([
    ["POST /v1/cluster/remotes (backup)", `{"name":"far",${remote},"backup":true}`],
    ["PUT /v1/bucket-versioning/bucket (days)", '{"status":"enabled","keep":{"days":2}}'],
    ["PUT /v1/bucket-versioning/bucket (newest)", '{"status":"enabled","keep":{"newest":3}}'],
    ["POST /v1/cleanups/versions", '{"prefix":"b/","skipSubfolders":true,"asOf":"5-1000","after":"b/c"}'],
  ]));

test("Pins: the ids of changes to a history and a standby, and of a revert to a recovery point", (t) => {
  useLevel(t, 9);
  return pinAll([
    ["POST /v1/cluster/remotes (history)", `{"name":"far",${remote},"backup":true,"historySeconds":86400}`],
    ["POST /v1/cluster/remotes (standby)", `{"name":"far",${remote},"standby":true,"historySeconds":86400}`],
    ["PATCH /v1/cluster/remotes/far (standby)", `{${remote},"historySeconds":86400,"standby":true}`],
    ["PATCH /v1/cluster/remotes/far (hand-over)", `{${remote},"historySeconds":86400,"handOver":true}`],
    [
      "POST /v1/points/reverts",
      `{"point":"${bob}","prefix":"b/","exact":true,"into":"d/","step":"restore","through":"b/z","after":"b/c",
        "confirmed":{"destroyedNames":["b/d"],"publishedNames":["b/e"],"upTo":5}}`,
    ],
  ]);
});

test("Pins: the ids of changes to mirrors and to a protection, and of ending a folder link", (t) => {
  useLevel(t, 10);
  const mirror = `"address":"https://store.test/bucket/mirror","region":"r","addressing":"path",
    "credentials":{"accessKeyId":"id","secretAccessKey":"secret"},"maxBytesPerSecond":1000000,"copyEverySeconds":600,
    "warnAfterSeconds":86400`;
  return pinAll([
    [
      "POST /v1/cluster/remotes (protected)",
      `{"name":"far",${remote},"standby":true,"protect":true,"historySeconds":604800}`,
    ],
    ["PATCH /v1/cluster/remotes/far (protected)", `{${remote},"historySeconds":604800,"standby":true,"protect":true}`],
    ["POST /v1/cluster/mirrors", `{"name":"near",${mirror}}`],
    ["PATCH /v1/cluster/mirrors/near", `{${mirror}}`],
    ["DELETE /v1/cluster/mirrors/near"],
    ["DELETE /v1/cluster/mirrors/near?deleteObjects=true"],
    ["POST /v1/cluster/mirrors/near/promote", '{"standby":true,"acceptDataLoss":false}'],
    ["POST /v1/cluster/mirrors/near/cancel"],
    ["DELETE /v1/folder-links/link-0123456789"],
  ]);
});

test("Pins: the id and the secret of a folder link, which a retry derives again", async () => {
  await pinAll([["POST /v1/folder-links", '{"kind":"view","folder":"b/"}']]);
  pins.text("public id of a link", linkIdOf(hashSecret(bob)));
});
