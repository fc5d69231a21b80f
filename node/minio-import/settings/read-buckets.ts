/** Translates the settings of MinIO's buckets with the parsers of the S3 operations, and checks the limits on them. */

import { bucketNameRule, isBucketName } from "../../../client/base/bucket-names.ts";
import type { Subscription } from "../../catalog/events/subscriptions.ts";
import {
  entriesOf,
  maxListedPolicies,
  type PolicySubject,
  type SubjectEntries,
} from "../../catalog/folders/bucket-policies.ts";
import { currentLevel } from "../../catalog/model/level.ts";
import { prefixOf } from "../../catalog/model/object-names.ts";
import type { ServerSealKind } from "../../catalog/model/types.ts";
import type { DefaultRetention, S3Versions } from "../../catalog/tables/rules.ts";
import { quotaDocument } from "../../s3-format/admin/quota.ts";
import { encryptionDocument, parseDefaultEncryption } from "../../s3-format/bucket/encryption.ts";
import { lockDocument, parseDefaultRetention } from "../../s3-format/bucket/lock.ts";
import { parseVersioning, versioningDocument } from "../../s3-format/bucket/versioning.ts";
import { lifecycleDocument, type RuleElement } from "../../s3-format/lifecycle/document.ts";
import { parseLifecycleRules } from "../../s3-format/lifecycle/parse-rules.ts";
import { parseStrictJson } from "../../s3-format/strict-json.ts";
import { parseTagSet, type Tags, taggingDocument } from "../../s3-format/tagging.ts";
import { parseXml } from "../../s3-format/xml/reader.ts";
import type { LifecycleConfiguration } from "../../service/folders/lifecycle/configuration.ts";
import { withConfiguration } from "../../service/folders/lifecycle/folder-rules.ts";
import { checkRulesSize } from "../../service/folders/limits.ts";
import { indexRefusal, type PolicyChange } from "../../service/policy/policy-change.ts";
import type { Volume } from "../format/types.ts";
import type { ProblemKind, ReportProblem } from "../problems.ts";
import { type BucketMetadata, readBucketMetadata } from "./bucket-metadata.ts";
import { requireCountedByMinio } from "./lifecycle-differences.ts";
import { translateBucketPolicy } from "./read-bucket-policy.ts";
import { readSubscriptions } from "./read-subscriptions.ts";
import { attempt, Refusal } from "./system-files.ts";

export interface Bucket {
  readonly name: string;
  readonly createdAt: number | undefined;
  readonly s3Versions: S3Versions | undefined;
  readonly hasLocks: boolean;
  readonly retention: DefaultRetention | undefined;
  readonly encryption: ServerSealKind | undefined;
  readonly tags: Tags | undefined;
  readonly quotaBytes: number | undefined;
  readonly publication: PolicyChange | undefined;
  readonly lifecycle: LifecycleConfiguration | undefined;
  readonly subscriptions: readonly Subscription[] | undefined;
}

/** Whatever the bucket had, its versions and their locks can be stored with these settings. */
const unknownMetadata: BucketMetadata = { createdAt: undefined, hasLocks: true, documents: {} };
/** The documents that are read, and the targets of replication, which do nothing by themselves. */
const knownDocuments =
  /^(?:Policy|Lifecycle|ObjectLock|Encryption|Versioning|Tagging|Quota|Notification|BucketTargets)Config/;

/** The buckets to import, by name. */
export async function readBuckets(
  volume: Volume,
  report: ReportProblem,
  webhooks: readonly string[],
): Promise<readonly Bucket[]> {
  const buckets: Bucket[] = [];
  for (const name of (await volume.buckets()).toSorted())
    if (isBucketName(name)) buckets.push(await readBucket(volume, report, name, webhooks));
    else {
      const reason = `deposito cannot use this name: a bucket needs ${bucketNameRule}, and all-files is reserved`;
      report({ kind: "bucket", subject: `bucket ${name}`, reason });
    }
  return withinLimits(buckets, report);
}

async function readBucket(
  volume: Volume,
  report: ReportProblem,
  name: string,
  webhooks: readonly string[],
): Promise<Bucket> {
  const { createdAt, hasLocks, documents } =
    (await attempt(report, "bucket-file", `settings of bucket ${name}`, () => readBucketMetadata(volume, name))) ??
    unknownMetadata;
  for (const field of Object.keys(documents)) {
    if (knownDocuments.test(field)) continue;
    const kind = field === "ReplicationConfigXML" ? "replication" : "bucket-setting";
    const what = field.replace(/Config\w*$/, "").toLowerCase();
    report({ kind, subject: `${what} of bucket ${name}`, reason: "deposito's buckets have no such setting" });
  }
  const read = async <Value>(field: string, kind: ProblemKind, what: string, parse: (document: string) => Value) => {
    const document = documents[field];
    return document === undefined
      ? undefined
      : attempt(report, kind, `${what} of bucket ${name}`, () => parse(document));
  };
  const status = await read("VersioningConfigXML", "versioning", "versioning exceptions", (xml) =>
    parseVersioning(parseXml(xml, versioningDocument)),
  );
  return {
    name,
    createdAt,
    // MinIO allows excluded prefixes only while versioning is enabled. Without them, more is kept.
    s3Versions: hasLocks || (status === undefined && "VersioningConfigXML" in documents) ? "enabled" : status,
    hasLocks,
    retention: await read("ObjectLockConfigXML", "retention", "default retention", (xml) =>
      parseDefaultRetention(parseXml(xml, lockDocument)),
    ),
    encryption: await read("EncryptionConfigXML", "bucket-encryption", "encryption", (xml) =>
      parseEncryption(xml, volume),
    ),
    tags: await read("TaggingConfigXML", "bucket-tags", "tags", (xml) => {
      const { TagSet } = parseXml(xml, taggingDocument);
      return TagSet?.Tag && parseTagSet(TagSet, "bucket");
    }),
    quotaBytes: await read("QuotaConfigJSON", "quota", "quota", parseQuota),
    publication: await read("PolicyConfigJSON", "bucket-policy", "policy", (policy) =>
      translateBucketPolicy(policy, name, report),
    ),
    lifecycle: await read("LifecycleConfigXML", "lifecycle", "lifecycle", (xml) => parseLifecycle(xml, name, report)),
    subscriptions: await read("NotificationConfigXML", "notification", "notification", (xml) =>
      readSubscriptions(xml, name, webhooks, report),
    ),
  };
}

function parseEncryption(xml: string, { masterKey }: Volume): ServerSealKind {
  if (masterKey === undefined) throw new Refusal("it needs a key: set MINIO_KMS_SECRET_KEY as MinIO had it");
  return parseDefaultEncryption(parseXml(xml, encryptionDocument), () => masterKey.name);
}

function parseQuota(json: string): number | undefined {
  const refuse = (reason: string) => new Refusal(`deposito has only hard quotas on a bucket's size (${reason})`);
  const { data, error } = quotaDocument.safeParse(parseStrictJson(json, refuse));
  if (error !== undefined) throw refuse(error.issues.flatMap(({ path }) => path).join(", ") || "unknown field");
  return data;
}

/** The earliest of all matching rules acts, so leaving one out never makes anything expire earlier. */
async function parseLifecycle(xml: string, bucket: string, report: ReportProblem): Promise<Bucket["lifecycle"]> {
  const parse = (Rule: readonly RuleElement[]) =>
    parseLifecycleRules({ Rule }, prefixOf(bucket), { storageClasses: {} });
  const accepted: RuleElement[] = [];
  const stored = parseXml(xml, lifecycleDocument).Rule ?? [];
  for (const [index, rule] of stored.entries()) {
    const subject = `lifecycle rule ${rule.ID || index + 1} of bucket ${bucket}`;
    if (rule.Status === "Enabled" && rule.Transition !== undefined)
      report({
        kind: "transition",
        subject,
        reason: "its Transition names a tier of MinIO, and tiers are not imported",
      });
    else
      await attempt(report, "lifecycle", subject, () => {
        parse([rule]);
        requireCountedByMinio(rule, stored.slice(0, index));
        accepted.push(rule);
      });
  }
  if (accepted.length === 0) return undefined;
  const lifecycle = { rules: parse(accepted) };
  checkRulesSize(withConfiguration([], prefixOf(bucket), lifecycle), []);
  return lifecycle;
}

function withinLimits(buckets: readonly Bucket[], report: ReportProblem): readonly Bucket[] {
  let policies = 0;
  const index = new Map<PolicySubject, SubjectEntries>();
  return buckets.map((bucket) => {
    const { name, publication: change } = bucket;
    if (!change?.bucketPolicy || ++policies <= maxListedPolicies) return bucket;
    const reason = indexRefusal(currentLevel, `${name}/`, change, (subject) => index.get(subject) ?? new Map());
    if (reason === undefined) {
      for (const [subject, own] of entriesOf(`${name}/`, change.bucketPolicy, change.byPolicy === "writes"))
        index.set(subject, new Map([...(index.get(subject) ?? []), ...own]));
      return bucket;
    }
    report({ kind: "bucket-policy", subject: `policy of bucket ${bucket.name}`, reason });
    return { ...bucket, publication: undefined };
  });
}
