/** Valid S3 requests for the bucket operations: lists, configurations, creation and deletion. */

import { type Account, content, objectKey } from "../support/account.ts";
import { type Json, json, type Xml } from "../support/bodies.ts";
import { allOptional, optional } from "../support/fields.ts";
import type { Scenario } from "../support/scenario.ts";
import { allowedOrigin } from "../support/watched-node.ts";
import { fileTag, headersLike, past } from "./headers.ts";
import { acl, createUpload, enableVersions, operation, put, putVersion, s3Request, tagging, withXml } from "./s3.ts";

const token = Buffer.from("folder/a").toString("base64url");
const names = { prefix: "folder/", delimiter: "/", "encoding-type": "url" };
const list = { ...names, "max-keys": "10", metadata: "true", "allow-unordered": "true" };
const listV1 = { query: allOptional({ ...list, marker: "folder/a" }) };
const pageV2 = { "continuation-token": token, "start-after": "folder/a", "fetch-owner": "true" };
const listV2 = { query: { "list-type": "2", ...allOptional({ ...list, ...pageV2 }) } };
const anonymous = { key: "anonymous", name: "anonymous" } as const;

const lists = [
  operation("GET /", () => ({
    query: allOptional({ prefix: "b", "max-buckets": "10", "continuation-token": token, "bucket-region": "us-east-1" }),
  })),
  operation("GET /{bucket}", () => listV1),
  operation("GET /{bucket}", () => listV1, anonymous),
  operation("GET /{bucket}?list-type", () => listV2),
  operation("GET /{bucket}?list-type", () => listV2, anonymous),
  operation("GET /{bucket}?versions", async (account) => {
    await enableVersions(account);
    const id = await putVersion(account);
    return { query: { ...allOptional(list), "key-marker": objectKey, "version-id-marker": optional(id) } };
  }),
  operation(
    "GET /{bucket}?versions",
    ({ version }) => ({ query: { "key-marker": objectKey, "version-id-marker": `${version}-1` } }),
    { name: "next page" },
  ),
  ...["GET /?events", "GET /{bucket}?events"].map((call) =>
    operation(call, () => ({
      query: { events: "s3:ObjectCreated:*", ...allOptional({ prefix: "folder/", suffix: ".txt", ping: "10" }) },
    })),
  ),
  operation("GET /{bucket}?uploads", async (account) => {
    const page = { "key-marker": objectKey, "upload-id-marker": await createUpload(account), "max-uploads": "10" };
    return { query: allOptional({ ...names, ...page }) };
  }),
];

const cors = {
  CORSConfiguration: {
    CORSRule: {
      ID: optional("uniq"),
      AllowedMethod: "GET",
      AllowedOrigin: allowedOrigin,
      AllowedHeader: "*",
      ExposeHeader: "ETag",
      MaxAgeSeconds: "60",
    },
  },
};

const sizes = { ObjectSizeGreaterThan: optional("1"), ObjectSizeLessThan: optional("100") };
const date = optional("2120-03-01T00:00:00Z");
const tag = optional({ Key: "uniq", Value: "a value" });
const no = optional("false");
const actions = {
  Expiration: { Days: "90", Date: date, ExpiredObjectDeleteMarker: no, ExpiredObjectAllVersions: no },
  Transition: optional({ Days: "30", Date: date, StorageClass: "REPLICAS_1" }),
  NoncurrentVersionExpiration: optional({ NoncurrentDays: "7", NewerNoncurrentVersions: optional("1") }),
  NoncurrentVersionTransition: optional({ NoncurrentDays: "7", StorageClass: "REPLICAS_1" }),
  AbortIncompleteMultipartUpload: optional({ DaysAfterInitiation: "7" }),
  DelMarkerExpiration: optional({ Days: "7" }),
  AllVersionsExpiration: optional({ Days: "7", DeleteMarker: "true" }),
};

function lifecycle(rule: Xml): Xml {
  return { LifecycleConfiguration: { Rule: { ID: "uniq", Status: "Enabled", ...rule } } };
}

function lock(period: Xml): Xml {
  const Rule = { DefaultRetention: { Mode: "GOVERNANCE", ...period, DefaultEventHold: optional({ Days: "1" }) } };
  return { ObjectLockConfiguration: { ObjectLockEnabled: "Enabled", Rule } };
}

const publicBlocks = ["BlockPublicAcls", "IgnorePublicAcls", "BlockPublicPolicy", "RestrictPublicBuckets"];

/** A document for each subresource that supports PUT, GET and DELETE. */
const settings: Readonly<Record<string, Xml>> = {
  tagging,
  cors,
  lifecycle: lifecycle({ Filter: { Prefix: "folder/", Tag: tag, ...sizes }, ...actions }),
  website: {
    WebsiteConfiguration: {
      IndexDocument: { Suffix: "index.html" },
      ErrorDocument: { Key: "missing.html" },
      RedirectAllRequestsTo: optional({ HostName: "app.test" }),
      RoutingRules: optional({ RoutingRule: { Redirect: { HostName: "app.test" } } }),
    },
  },
  publicAccessBlock: {
    PublicAccessBlockConfiguration: Object.fromEntries(publicBlocks.map((block) => [block, "false"])),
  },
  encryption: {
    ServerSideEncryptionConfiguration: {
      Rule: {
        ApplyServerSideEncryptionByDefault: { SSEAlgorithm: "aws:kms", KMSMasterKeyID: optional("test-key") },
        BucketKeyEnabled: no,
        BlockedEncryptionTypes: optional({ EncryptionType: "NONE" }),
      },
    },
  },
  ownershipControls: { OwnershipControls: { Rule: { ObjectOwnership: "ObjectWriter" } } },
};

/** A document for each subresource that supports only PUT and GET. */
const switches: Readonly<Record<string, Xml>> = {
  versioning: {
    VersioningConfiguration: {
      Status: "Enabled",
      MfaDelete: optional("Disabled"),
      ExcludedPrefixes: optional({ Prefix: "folder/" }),
      ExcludeFolders: no,
      PurgeOnDelete: no,
      MFADelete: optional("Disabled"),
    },
  },
  accelerate: { AccelerateConfiguration: { Status: "Suspended" } },
  logging: { BucketLoggingStatus: { LoggingEnabled: optional({ TargetBucket: "logs" }) } },
  notification: { NotificationConfiguration: { TopicConfiguration: optional({ Topic: "a topic" }) } },
  requestPayment: { RequestPaymentConfiguration: { Payer: "BucketOwner" } },
};

function after(subresource: string, document: Xml): (account: Account) => Promise<Record<string, never>> {
  return async (account) => {
    if (subresource === "object-lock") await enableVersions(account);
    await put(account, `/{bucket}?${subresource}`, document);
    return {};
  };
}

function putLock(name: string, period: Xml): Scenario {
  const prepare = (account: Account) => enableVersions(account).then(() => withXml(lock(period)));
  return operation("PUT /{bucket}?object-lock", prepare, { name });
}

function putPolicy(name: string, statement: (arn: string) => Readonly<Record<string, Json>>): Scenario {
  return operation(
    "PUT /{bucket}?policy",
    ({ bucket }) =>
      (fields) => {
        const Statement = [{ Sid: optional("uniq"), Effect: "Allow", ...statement(`arn:aws:s3:::${bucket}`) }];
        return { body: json(fields, { Version: "2012-10-17", Id: optional("an id"), Statement }) };
      },
    { name },
  );
}

/** The webhook is the node itself, and no later request makes the subscription's event. */
async function subscribe(account: Account) {
  const body = JSON.stringify({ url: `http://127.0.0.1:${account.node.ports.http}/`, clientId: account.clientId });
  const webhook = { params: { webhook: "own" }, headers: { "content-type": "application/json" }, body };
  await account.setUp({ route: "PUT /v1/cluster/webhooks/{webhook}", ...webhook }, "operator");
  const QueueConfiguration = {
    Id: optional("uniq"),
    Queue: "arn:minio:sqs::own:webhook",
    Event: "s3:ObjectCreated:PutLegalHold",
    Filter: { S3Key: { FilterRule: { Name: "suffix", Value: ".uniq" } } },
  };
  return withXml({ NotificationConfiguration: { QueueConfiguration } });
}

const configurations = [
  operation("PUT /{bucket}?notification", subscribe, { name: "webhook" }),
  ...Object.entries({ ...settings, ...switches }).flatMap(([subresource, document]) => [
    operation(`PUT /{bucket}?${subresource}`, () => withXml(document)),
    operation(`GET /{bucket}?${subresource}`, after(subresource, document)),
  ]),
  ...Object.entries(settings).map(([name, document]) => operation(`DELETE /{bucket}?${name}`, after(name, document))),
  ...Object.entries({
    "prefix of a rule": lifecycle({ Prefix: "folder/uniq", Expiration: { Days: "90" } }),
    "several conditions": lifecycle({ Filter: { And: { Prefix: "uniq", Tag: tag } }, Expiration: { Days: "90" } }),
    disabled: lifecycle({ Status: "Disabled", Filter: { And: { Tag: tag, ...sizes } }, ...actions }),
  }).map(([name, document]) => operation("PUT /{bucket}?lifecycle", () => withXml(document), { name })),
  putLock("days", { Days: "1" }),
  putLock("years", { Years: "1" }),
  operation("GET /{bucket}?object-lock", after("object-lock", lock({ Days: "1" }))),
  putPolicy("read", (arn) => ({ Principal: "*", Action: "s3:GetObject", Resource: `${arn}/*uniq` })),
  putPolicy("list", (arn) => ({
    Principal: { AWS: ["*"] },
    Action: ["s3:ListBucket"],
    Resource: [arn],
    Condition: { StringLike: { "s3:prefix": ["uniq/*"] } },
  })),
  operation("PUT /{bucket}?acl", (account) => withXml(acl(account), { headers: headersLike(/^x-amz-grant-/) })),
  operation("GET /{bucket}?policyStatus", () => ({ query: allOptional({ "x-deposito-prefix": "folder/" }) })),
  ...["acl", "policy", "location"].map((subresource) => operation(`GET /{bucket}?${subresource}`)),
  ...["policy", "replication"].map((subresource) => operation(`DELETE /{bucket}?${subresource}`)),
  operation("GET /{bucket}?replication", undefined, { refusal: "ConfigurationNotFoundError" }),
  operation(
    "OPTIONS /{bucket}/{key}",
    async (account) => {
      await put(account, "/{bucket}?cors", cors);
      return { headers: { origin: allowedOrigin, "access-control-request-method": "GET" } };
    },
    anonymous,
  ),
];

const other = ({ bucket }: Account) => ({ params: { bucket: `${bucket}-b` } });
const conditions = allOptional({ ETag: fileTag, Size: String(content.length), LastModifiedTime: past });
const deletion = (object: Xml) =>
  withXml({ Delete: { Quiet: optional("true"), Object: { ...object, ...conditions } } });

const buckets = [
  operation("PUT /{bucket}", (account) =>
    withXml(
      {
        CreateBucketConfiguration: {
          LocationConstraint: "eu-west-1",
          ...allOptional({ Location: "", Bucket: "" }),
          Tags: optional(tagging.Tagging.TagSet),
        },
      },
      { ...other(account), headers: headersLike(/^x-amz-grant-/) },
    ),
  ),
  operation("HEAD /{bucket}"),
  operation("HEAD /{bucket}", undefined, anonymous),
  operation("DELETE /{bucket}", async (account) => {
    await account.setUp(s3Request(account, "PUT /{bucket}", other(account)));
    return other(account);
  }),
  operation("POST /{bucket}?delete", () => deletion({ Key: objectKey })),
  operation("POST /{bucket}?delete", () => deletion({ Key: "folder/uniq" }), { name: "missing object" }),
  operation(
    "POST /{bucket}?delete",
    async (account) => {
      await enableVersions(account);
      return deletion({ Key: objectKey, VersionId: await putVersion(account) });
    },
    { name: "version" },
  ),
  operation("GET /minio/health/{check}", () => ({ params: { check: "cluster" } }), anonymous),
];

export const bucketScenarios: readonly Scenario[] = [lists, configurations, buckets].flat();
