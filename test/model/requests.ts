/** Translates each step into an S3 or HTTP API request. */
import { createHash } from "node:crypto";
import { type DatedRule, withDate } from "./filtered-rules.ts";
import { ageKinds } from "./periods.ts";
import type { Request } from "./server.ts";
import { bytesOf, type DavStep, dayMs, type Encryption, type Name, publicNames, type Step } from "./steps.ts";
import type { Content, Entry } from "./store.ts";

type KnownEntry = Pick<Entry, "kind" | "s3" | "id" | "number"> & Encrypted;
type Encrypted = { readonly encryption?: Encryption | undefined };
export type KnownUpload = { readonly id: string; etag?: string | undefined; readonly content: Encrypted };

/** What a request needs to know of the store. The model knows it, and so does whoever reads a server's listings. */
export interface Known {
  readonly now: number;
  pick(api: "s3" | "http", name: Name, version: number): KnownEntry | undefined;
  current(name: Name): KnownEntry | undefined;
  upload(name: Name): KnownUpload | undefined;
  snapshot(back: number): { readonly at: number };
}

export const typeOf = (html: Content["html"] | undefined): string =>
  html === "unset" ? "application/octet-stream" : html === true ? "text/html" : "text/plain";
export const iso = (ms: number): string => new Date(ms).toISOString();
export const idOf = (entry: KnownEntry | undefined): string => (entry?.s3 === "id" ? String(entry.id) : "null");

export const adminPath = "/minio/admin/v3/";

export const lifecycleElements = {
  deleteAfterDays: "Expiration/Days",
  keepVersionsDays: "NoncurrentVersionExpiration/NoncurrentDays",
  endUploadsAfterDays: "AbortIncompleteMultipartUpload/DaysAfterInitiation",
} as const;

type Fields = Readonly<Record<string, string | number | boolean | undefined>>;

function present(fields: Fields): Record<string, string> {
  return Object.fromEntries(
    Object.entries(fields).flatMap(([key, value]) => (value === undefined ? [] : [[key, String(value)]])),
  );
}

export function s3(method: string, path: string, headers: Fields = {}, body = ""): Request {
  const md5 = body === "" ? undefined : createHash("md5").update(body).digest("base64");
  return { api: "s3", method, path: `/${path}`, headers: present({ ...headers, "content-md5": md5 }), body };
}

export function http(method: string, path: string, json?: object): Request {
  const body = json && { headers: { "content-type": "application/json" }, body: JSON.stringify(json) };
  return { api: "http", method, path: `/v1/${path}`, ...body };
}

/** `xml("A/B", "c")` is `<A><B>c</B></A>`. */
export function xml(path: string, ...content: readonly (string | number)[]): string {
  return path.split("/").reduceRight((inner, tag) => `<${tag}>${inner}</${tag}>`, content.join(""));
}

export const algorithms = { "sse-s3": "AES256", "sse-kms": "aws:kms" } as const;
/** The name of the server's key. */
export const keyName = "test-key";
const customerKey = Buffer.alloc(32, 7);

/** The headers that give the customer's key, if a file or an upload needs it. */
export function keyHeaders(encryption: Encryption | undefined, prefix = "x-amz-"): Record<string, string> {
  if (encryption !== "sse-c") return {};
  return {
    "x-forwarded-proto": "https",
    [`${prefix}server-side-encryption-customer-algorithm`]: "AES256",
    [`${prefix}server-side-encryption-customer-key`]: customerKey.toString("base64"),
    [`${prefix}server-side-encryption-customer-key-md5`]: createHash("md5").update(customerKey).digest("base64"),
  };
}

function encryptionHeaders(encryption: Encryption | undefined): Fields {
  return encryption === "sse-c"
    ? keyHeaders(encryption)
    : { "x-amz-server-side-encryption": encryption && algorithms[encryption] };
}

function filteredRuleXml({ folder, deletes, days, date, keeps, tag, larger, smaller }: DatedRule): string {
  const elements = (fields: Fields) => Object.entries(present(fields)).map(([name, value]) => xml(name, value));
  const filter = elements({
    Prefix: folder.replace(/^.*?\//, ""),
    Tag: tag && xml("Key", "tag") + xml("Value", tag),
    ObjectSizeGreaterThan: larger,
    ObjectSizeLessThan: smaller,
  });
  const action =
    deletes === "files"
      ? xml("Expiration", ...elements({ Days: days, Date: date && iso(date) }))
      : xml("NoncurrentVersionExpiration", ...elements({ NoncurrentDays: days, NewerNoncurrentVersions: keeps }));
  return xml("Rule", xml("Filter/And", ...filter), xml("Status", "Enabled"), action);
}

/** `lifecycle` is the configuration that `lifecycleAgain` has read. */
export function requestFor(
  step: Exclude<Step, DavStep | { operation: "wait" }>,
  model: Known,
  clientId: string,
  lifecycle = "",
): Request {
  const object = ({ name, version }: { name: Name; version?: number }, resource?: string) => {
    const id = version === undefined ? undefined : `versionId=${idOf(model.pick("s3", name, version))}`;
    const query = [resource, id].filter((part) => part !== undefined).join("&");
    return query === "" ? name : `${name}?${query}`;
  };
  const numberOf = (name: Name, version: number) => model.pick("http", name, version)?.number ?? 1;
  const upload = (name: Name) => `${name}?uploadId=${model.upload(name)?.id ?? "x".repeat(22)}`;
  const uploadKey = (name: Name) => keyHeaders(model.upload(name)?.content.encryption);
  const until = (days: number) => iso(model.now + days * dayMs);
  const bypass = { "x-amz-bypass-governance-retention": "bypass" in step ? step.bypass : undefined };
  switch (step.operation) {
    case "s3Put":
    case "createUpload": {
      const headers = {
        "content-type": typeOf(step.html),
        "deposito-replicas": step.replicas,
        "x-amz-meta-color": step.color,
        "x-amz-tagging": step.tag && `tag=${step.tag}`,
        "x-amz-acl": step.public && "public-read",
        "x-amz-object-lock-mode": step.retain?.mode,
        "x-amz-object-lock-retain-until-date": step.retain && until(step.retain.days),
        "x-amz-object-lock-legal-hold": step.hold && "ON",
        ...encryptionHeaders(step.encryption),
      };
      if (step.operation === "createUpload") return s3("POST", `${step.name}?uploads`, headers);
      return s3("PUT", step.name, headers, bytesOf(step.size));
    }
    case "uploadPart": {
      // A part whose SHA-256 is signed never gets a CRC digest.
      const headers = { ...uploadKey(step.name), "x-amz-content-sha256": "UNSIGNED-PAYLOAD" };
      return s3("PUT", `${upload(step.name)}&partNumber=1`, headers, bytesOf(step.size));
    }
    case "completeUpload": {
      const etag = model.upload(step.name)?.etag ?? "0".repeat(32);
      return s3(
        "POST",
        upload(step.name),
        uploadKey(step.name),
        xml("CompleteMultipartUpload/Part", xml("PartNumber", 1), xml("ETag", etag)),
      );
    }
    case "abortUpload":
      return s3("DELETE", upload(step.name));
    case "s3Copy": {
      const metadata = {
        "x-amz-metadata-directive": "REPLACE",
        "x-amz-meta-color": step.color,
        "content-type": typeOf(false),
      };
      const source = step.version === undefined ? model.current(step.name) : model.pick("s3", step.name, step.version);
      return s3("PUT", step.to, {
        ...(source?.kind === "version" && keyHeaders(source.encryption, "x-amz-copy-source-")),
        ...encryptionHeaders(step.encryption),
        "x-amz-copy-source": `/${object(step)}`,
        "x-amz-storage-class": step.replicas && `REPLICAS_${step.replicas}`,
        "x-amz-checksum-algorithm": step.checksum && "CRC32",
        "x-amz-acl": step.public && "public-read",
        ...(step.color !== undefined && metadata),
      });
    }
    case "s3Delete":
      return s3("DELETE", object(step), bypass);
    case "tag":
      return s3(
        "PUT",
        object(step, "tagging"),
        {},
        xml("Tagging/TagSet/Tag", xml("Key", "tag"), xml("Value", step.tag)),
      );
    case "acl":
      return s3("PUT", object(step, "acl"), { "x-amz-acl": step.public ? "public-read" : "private" });
    case "retain": {
      const body = xml("Retention", xml("Mode", step.mode), xml("RetainUntilDate", until(step.days)));
      return s3("PUT", object(step, "retention"), bypass, body);
    }
    case "hold":
      return s3("PUT", object(step, "legal-hold"), {}, xml("LegalHold/Status", step.on ? "ON" : "OFF"));
    case "createBucket":
      return s3("PUT", step.bucket, { "x-amz-bucket-object-lock-enabled": step.lock });
    case "deleteBucket":
      return s3("DELETE", step.bucket);
    case "versioning":
      return s3("PUT", `${step.bucket}?versioning`, {}, xml("VersioningConfiguration/Status", step.status));
    case "lockBucket": {
      const { retain } = step;
      const rule = retain ? xml("Rule/DefaultRetention", xml("Mode", retain.mode), xml("Days", retain.days)) : "";
      const body = xml("ObjectLockConfiguration", xml("ObjectLockEnabled", "Enabled"), rule);
      return s3("PUT", `${step.bucket}?object-lock`, {}, body);
    }
    case "bucketEncryption": {
      if (step.encryption === undefined) return s3("DELETE", `${step.bucket}?encryption`);
      const path = "ServerSideEncryptionConfiguration/Rule/ApplyServerSideEncryptionByDefault";
      const keyId = step.encryption === "sse-kms" ? xml("KMSMasterKeyID", keyName) : "";
      return s3(
        "PUT",
        `${step.bucket}?encryption`,
        {},
        xml(path, xml("SSEAlgorithm", algorithms[step.encryption]), keyId),
      );
    }
    case "ownership": {
      const body = xml(
        "OwnershipControls/Rule/ObjectOwnership",
        step.enforced ? "BucketOwnerEnforced" : "ObjectWriter",
      );
      return s3("PUT", `${step.bucket}?ownershipControls`, {}, body);
    }
    case "keyStyle":
      return http("PATCH", `buckets/${step.bucket}`, { minioKeys: step.minio === true });
    case "policy": {
      if (step.pattern === undefined) return s3("DELETE", `${step.bucket}?policy`);
      const Resource = `arn:aws:s3:::${step.bucket}/${step.pattern}`;
      const Statement = [{ Effect: "Allow", Principal: "*", Action: "s3:GetObject", Resource }];
      return s3("PUT", `${step.bucket}?policy`, {}, JSON.stringify({ Version: "2012-10-17", Statement }));
    }
    case "block": {
      const path = `${step.bucket}?publicAccessBlock`;
      if (step.blocks === undefined) return s3("DELETE", path);
      return s3(
        "PUT",
        path,
        {},
        xml("PublicAccessBlockConfiguration", ...step.blocks.map((block) => xml(block, "true"))),
      );
    }
    case "lifecycle": {
      if (step.rules === undefined) return s3("DELETE", `${step.bucket}?lifecycle`);
      const rules = step.rules.map((rule) => {
        const actions = ageKinds.flatMap((kind) =>
          kind in rule ? xml(lifecycleElements[kind], Number(rule[kind])) : [],
        );
        const prefix = rule.folder.slice(step.bucket.length + 1);
        return xml("Rule", xml("Filter/Prefix", prefix), xml("Status", "Enabled"), ...actions);
      });
      const filtered = (step.filtered ?? []).map((rule) => filteredRuleXml(withDate(rule, model.now)));
      return s3("PUT", `${step.bucket}?lifecycle`, {}, xml("LifecycleConfiguration", ...rules, ...filtered));
    }
    case "lifecycleAgain":
      return s3("PUT", `${step.bucket}?lifecycle`, {}, lifecycle);
    case "trash":
      return http("PUT", `buckets/${step.bucket}`, { trashDays: step.days });
    case "rename":
      return http("POST", "rule-moves", { from: step.from, to: step.into });
    case "put": {
      const headers = present({ "content-type": typeOf(step.html), "deposito-replicas": step.replicas });
      return { ...http("PUT", `files/${step.name}`), headers, body: bytesOf(step.size) };
    }
    case "copy":
      return http("POST", `copies/${step.to}`, { from: step.name });
    case "move":
      return http("PATCH", `records/${step.name}`, { name: step.to });
    case "delete":
      return http("DELETE", `files/${step.name}`);
    case "edit":
      return http("PATCH", `records/${step.name}`, { replicas: step.replicas, contentType: step.html && typeOf(true) });
    case "restore":
      return http("POST", `versions/${step.name}`, { version: numberOf(step.name, step.version) });
    case "revertFile":
      return http("POST", "reverts", { prefix: step.name, exact: true, to: iso(model.snapshot(step.back).at) });
    case "revertFolder":
      return http("POST", "reverts", { ...scopeOf(step.folder), to: iso(model.snapshot(step.back).at) });
    case "purgeFile": {
      const parameter = step.isBound ? "upTo" : "version";
      const query = step.version === undefined ? "" : `?${parameter}=${numberOf(step.name, step.version)}`;
      return http("DELETE", `versions/${step.name}${query}`);
    }
    case "purgeFolder":
      return http("POST", "purges", {
        ...scopeOf(step.folder),
        upTo: step.upTo && numberOf(step.upTo.name, step.upTo.version),
      });
    case "purgeVersions":
      return http("POST", "cleanups/versions", scopeOf(step.folder));
    case "abortUploads":
      return http("POST", "cleanups/uploads", scopeOf(step.folder));
    case "publish":
      return http("PUT", `public-folders/${step.folder}`, { name: publicNames[step.folder], list: step.list });
    case "unpublish":
      return http("DELETE", `public-folders/${step.folder}`);
    case "rule":
      return http("PATCH", "rules", { folder: step.folder, ...step.rules, acceptEarlierExpiry: step.accept });
    case "lockFolder": {
      const retention = step.retain && { mode: step.retain.mode.toLowerCase(), days: step.retain.days };
      return http("PATCH", "rules", { folder: step.folder, lock: { retention } });
    }
    case "bucketQuota":
      return http("PATCH", `buckets/${step.bucket}`, { quotaBytes: step.bytes ?? null });
    case "storeEncryption":
      return { ...http("PATCH", "cluster/settings", { encryption: step.encryption ?? null }), by: "operator" };
    case "quota":
      return { ...http("PATCH", `clients/${clientId}`, { quotaBytes: step.bytes ?? null }), by: "operator" };
  }
}

export function scopeOf(prefix: string): object {
  return prefix === "" ? { prefix, all: true } : { prefix };
}
