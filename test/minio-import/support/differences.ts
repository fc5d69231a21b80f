/** Compares recorded responses, and lists how deposito's may differ from MinIO's. docs/reference/from-minio.md has the main ones. */

import { decryptedSize } from "../../../node/minio-import/format/dare.ts";
import { minioRelease } from "./real-minio.ts";
import type { Fields, Responses } from "./record-responses.ts";
import { root } from "./s3-port.ts";
import { innerKey, outerKey } from "./write-history.ts";

/** One field of one response. */
interface Difference {
  readonly request: string;
  readonly field: string;
  readonly minio: string | undefined;
  readonly deposito: string | undefined;
  readonly ofMinio: Fields;
  readonly ofDeposito: Fields;
  readonly allOfMinio: Responses;
}

type Allowed = Readonly<Record<string, (difference: Difference) => boolean>>;

/** These differ even between two responses of one MinIO. */
export const betweenRuns: Allowed = {
  "the time and the id of the request": ({ field }) =>
    /^(date|x-amz-request-id|x-amz-id-2|x-ratelimit-\w+|\/RequestId|\/HostId)$/.test(field),
};

const entriesOf = (order = ""): readonly string[] => order.match(/\[[^\]]*\]/g) ?? [];

/** The folders in MinIO's listing that have no current object. */
function deletedFolders({ request, ofMinio, allOfMinio }: Difference): readonly string[] {
  const keys = entriesOf(allOfMinio.get(request.replace(/\?.*/, ""))?.["/order of keys"]);
  const folders = request.includes("versions=") ? [] : entriesOf(ofMinio["/order of prefixes"]);
  return folders.filter((folder) => !keys.some((key) => key.startsWith(folder.slice(0, -1))));
}

/** The ETags, by URL, of the versions that MinIO takes for encrypted, although it has no key for them. */
function refusedCopies(allOfMinio: Responses): ReadonlyMap<string, string | undefined> {
  const urls = [...allOfMinio]
    .filter(([, fields]) => fields["/Code"] === "XMinioObjectTampered")
    .map(([request]) => request.replace("GET ", ""));
  return new Map(urls.map((url) => [url, allOfMinio.get(`HEAD ${url} x-amz-checksum-mode: ENABLED`)?.["etag"]]));
}

/** The bytes must match MinIO's ETag. MinIO subtracts the overhead of encryption from their size. */
function servesRefusedCopy({ request, field, minio, deposito, ofMinio, ofDeposito, allOfMinio }: Difference): boolean {
  if (field !== "status" && field !== "content-length" && !field.endsWith("]/Size")) return false;
  const copies = refusedCopies(allOfMinio);
  const url = request.split(" ")[1] ?? "";
  if (field !== "status") {
    const etag = ofMinio[field === "content-length" ? "etag" : field.replace(/Size$/, "ETag")];
    return (
      etag !== undefined && [...copies.values()].includes(etag) && Number(minio) === decryptedSize(Number(deposito))
    );
  }
  // These requests follow only a GET that has succeeded.
  if (minio === undefined) return copies.has(url.replace(/[?&][\w-]+=$/, ""));
  return (
    ofMinio["/Code"] === "XMinioObjectTampered" && deposito === "200" && `"${ofDeposito["body"]}"` === copies.get(url)
  );
}

/** Each title says what deposito does. Only the first six concern the import; the others hold for any object. */
export const afterImport: Allowed = {
  ...betweenRuns,

  "numbers the parts without gaps, so the last one can be read": (d) =>
    (/^\/ObjectParts\/(Part\[|order|Next|IsTruncated)/.test(d.field) &&
      d.ofMinio["/ObjectParts/order of parts"] === "[2][5][10000]" &&
      d.ofDeposito["/ObjectParts/order of parts"] === "[1][2][3]") ||
    (d.request.endsWith("partNumber=3") && d.minio === "416" && d.deposito === "206"),

  "gives a compressed part's size as it was uploaded": (d) =>
    /^\/ObjectParts\/.*\/Size$/.test(d.field) &&
    d.deposito ===
      d.allOfMinio.get(d.request.replace(/attributes=.*/, `partNumber=${/\d+/.exec(d.field)?.[0]}`))?.[
        "content-length"
      ],

  "treats a legal hold that is off like none": (d) =>
    (d.field === "x-amz-object-lock-legal-hold" && d.minio === "OFF" && d.deposito === undefined) ||
    (d.field === "status" &&
      d.ofMinio["/Code"] === "NoSuchObjectLockConfiguration" &&
      d.ofDeposito["/Status"] === "OFF"),

  "keeps no context of SSE-KMS": (d) => d.field === "x-amz-server-side-encryption-context" && d.deposito === undefined,

  "serves the plain copy of an SSE-KMS object with a context, which MinIO cannot read": servesRefusedCopy,

  "shows one ETag for an empty encrypted object, which MinIO leaves sealed in some responses": (d) =>
    (/etag$/i.test(d.field) && /^"?\w{96}"?$/.test(d.minio ?? "") && /^"?\w{32}"?$/.test(d.deposito ?? "")) ||
    (d.deposito === "304" && d.ofMinio["content-length"] === "0" && "x-amz-server-side-encryption" in d.ofMinio),

  "names the encryption in a 304 too": (d) =>
    d.ofMinio["status"] === "304" && d.field.startsWith("x-amz-server-side-encryption") && d.minio === undefined,

  "lists an object although its folder's name is an object too": (d) =>
    /^GET \/nested(\?|$)/.test(d.request) &&
    ((d.minio === undefined && (d.field.includes(`[${innerKey}`) || d.field.includes(`[${outerKey}/]`))) ||
      (d.field === "/KeyCount" && d.minio === "1" && d.deposito === "2") ||
      (d.field === "/order of keys" && d.deposito === `${d.minio}${d.minio?.replace(outerKey, innerKey)}`) ||
      (d.field === "/order of prefixes" && d.deposito === `[${outerKey}/]`)),

  "lists no folder whose objects are all deleted, as in Amazon S3": (d) =>
    (d.deposito === undefined && deletedFolders(d).some((folder) => d.field === `/CommonPrefixes${folder}/Prefix`)) ||
    (d.field === "/KeyCount" && Number(d.deposito) === Number(d.minio) - deletedFolders(d).length) ||
    (d.field === "/order of prefixes" &&
      (d.deposito ?? "") === deletedFolders(d).reduce((order, folder) => order.replace(folder, ""), d.minio ?? "")),

  "lists times in whole seconds, as in Amazon S3, and the client as the owner": (d) =>
    (d.field.endsWith("]/LastModified") && d.deposito === d.minio?.replace(/\.\d+Z$/, ".000Z")) ||
    (/\/Owner\/(ID|DisplayName)$/.test(d.field) && d.minio !== undefined && d.deposito !== undefined),

  "sends its own headers about the server, the connection and browsers": (d) =>
    /^(server|connection|keep-alive|vary|x-request-id|x-minio-(compressed|error-desc)|deposito-\w+)$/.test(d.field) ||
    /^(strict-transport-security|x-xss-protection|x-content-type-options|[\w-]+-policy)$/.test(d.field) ||
    (/^(accept-ranges|content-type|content-length)$/.test(d.field) && d.deposito === undefined && !isObject(d.ofMinio)),

  "adds a digest, checksum types, the region, version ids and a size of 0": (d) =>
    d.minio === undefined &&
    (/^(repr-digest|allow|x-amz-(bucket-region|checksum-type|version-id))$|\/Checksum(Algorithm|Type)$/.test(d.field) ||
      (d.field === "/ObjectSize" && d.deposito === "0")),

  "leaves out empty markers, a delete marker's size, a 304's version id and a noncurrent version's expiry": (d) =>
    d.deposito === undefined &&
    ((d.field.endsWith("Marker") && d.minio === "") ||
      /^\/DeleteMarker\[.*\]\/(ETag|Size|StorageClass)$/.test(d.field) ||
      (d.field === "x-amz-version-id" && d.ofMinio["status"] === "304") ||
      (d.field === "x-amz-expiration" && /^\w+ \/versioned\/.*versionId=/.test(d.request))),

  "words errors differently, and gives a missing retention the status 404": (d) =>
    d.ofMinio["root"] === "Error" &&
    d.ofMinio["/Code"] === d.ofDeposito["/Code"] &&
    (/^\/(Message|Resource|BucketName|Key)$/.test(d.field) ||
      (d.request.endsWith("retention=") && d.deposito === "404")),

  "gives GetObjectAttributes parts only for a multipart upload, whose checksum ends in their count": (d) =>
    d.request.includes("attributes=") &&
    ((d.field === "root" && d.minio?.toLowerCase() === d.deposito?.toLowerCase()) ||
      (d.field.startsWith("/ObjectParts/") && d.deposito === undefined && !d.ofMinio["/ETag"]?.includes("-")) ||
      (d.field.startsWith("/Checksum/") && d.deposito === `${d.minio}-${d.ofMinio["/ObjectParts/PartsCount"]}`)),

  "lists 1,000 parts or uploads in a page": (d) =>
    /\/Max(Parts|Uploads)$/.test(d.field) && d.minio === "10000" && d.deposito === "1000",

  "sends an object's only part with the status 200": (d) =>
    d.request.endsWith("partNumber=1") && d.deposito === "200" && d.ofMinio["body"] === d.ofDeposito["body"],

  "shows a user exactly the buckets and folders that lead to its rights, and says that others do not exist": (d) =>
    / as (?!anonymous)/.test(d.request) &&
    ((d.minio === "403" && /^NoSuch(Bucket|Key)$/.test(d.ofDeposito["/Code"] ?? "")) ||
      (d.request.startsWith("GET / ") && d.ofDeposito["status"] === "200" && leadsToRights(d)) ||
      (d.minio === "403" &&
        d.request.startsWith("GET /plain ") &&
        d.ofDeposito["/order of keys"] ===
          d.allOfMinio.get(d.request.replace(" as", "?prefix=docs%2F as"))?.["/order of keys"] &&
        d.deposito === "200")),

  "refuses a disabled user's service account as unknown": (d) =>
    d.request.endsWith(" as of-disabled") && d.minio === "AccessDenied" && d.deposito === "InvalidAccessKeyId",

  "sends what older releases of MinIO lack: a 304's cache headers, and some checksums": (d) =>
    minioRelease() < "2024-12" &&
    ((d.minio === undefined && /^(cache-control|expires)$/.test(d.field) && d.ofMinio["status"] === "304") ||
      (d.minio === undefined && d.field.startsWith("x-amz-checksum-") && /-\d+$/.test(d.deposito ?? "")) ||
      (d.field.startsWith("/Checksum") && d.ofMinio["/Checksum"] === "")),
};

const mayDoAll = [root.clientId, "of-root", "anna"];

/** For the requests that go on after the import. */
export const goingOn: Allowed = {
  "refuses DeleteObjects whole if the caller may delete nothing in the bucket": (d) =>
    d.request.includes("?delete=") && d.ofMinio["/Error/Code"] === "AccessDenied" && d.deposito === "403",

  "needs ListBucketVersions to list versions, as Amazon S3 does": (d) =>
    d.request.includes("?versions=") &&
    !mayDoAll.some((id) => d.request.endsWith(` as ${id}`)) &&
    d.minio === "200" &&
    d.deposito === "403",

  "has the ETag of a copy or a completed upload only in the body, as Amazon S3 does": (d) =>
    d.field === "etag" && d.deposito === undefined && d.ofDeposito["/ETag"] !== undefined,

  "gives the copy of a multipart upload that upload's ETag": (d) =>
    /etag$/i.test(d.field) && /^"\w+"$/.test(d.minio ?? "") && /-\d+"$/.test(d.deposito ?? ""),

  "refuses a copy onto itself that changes nothing, also if the object is encrypted": (d) => {
    const [, target, source] = /PUT (\S+) .*x-amz-copy-source: (\S+)/.exec(d.request.replaceAll(/\/+/g, "/")) ?? [];
    return source !== undefined && source === target && d.minio === "200" && d.ofDeposito["/Code"] === "InvalidRequest";
  },

  "keeps the null version that an add-only key replaces while versioning is suspended": (d) => {
    const kept = keptFromAddOnlyKey(d);
    if (d.field === "/order of keys")
      return d.minio === kept.reduce((order, entry) => order.replace(entry, ""), d.deposito ?? "");
    return d.minio === undefined && kept.some((entry) => d.field.startsWith(`/Version${entry}/`));
  },

  "says that a deletion has added a marker, also while versioning is suspended": (d) =>
    d.request.includes("DELETE /suspended/") && d.field === "x-amz-delete-marker" && d.minio === undefined,

  "shows anonymous readers no user metadata": (d) =>
    d.request.endsWith(" as anonymous") && d.field.startsWith("x-amz-meta-") && d.deposito === undefined,

  "leaves out a delete marker's empty ETag": (d) => d.field.startsWith("/DeleteMarker[") && d.minio === "",
};

/** The listed noncurrent versions with a new id, of the objects that the user with `writeonly` has written. */
function keptFromAddOnlyKey({ request, ofDeposito, allOfMinio }: Difference): readonly string[] {
  if (!request.includes("GET /suspended?versions=")) return [];
  const written = [...allOfMinio]
    .filter(([other, { status }]) => other.endsWith(" as ben@example.org") && status === "200")
    .flatMap(([other]) => /(?:PUT|POST) \/suspended\/+([^ ?]+)(?:\?uploadId=)? /.exec(other)?.[1] ?? [])
    .map((key) => `[${decodeURIComponent(key)} new-`);
  return entriesOf(ofDeposito["/order of keys"]).filter(
    (entry) => written.some((start) => entry.startsWith(start)) && ofDeposito[`/Version${entry}/IsLatest`] === "false",
  );
}

function isObject(fields: Fields): boolean {
  return fields["etag"] !== undefined && fields["status"] !== "304";
}

/** Whether deposito lists the buckets in which MinIO has let this key do something. */
function leadsToRights({ request, ofDeposito, allOfMinio }: Difference): boolean {
  const as = request.slice("GET /".length);
  const listed = ofDeposito["/Buckets/order of buckets"] ?? "";
  // Only the policies for all buckets allow this request.
  if (allOfMinio.get(`PUT /plain/new${as}`)?.["status"] === "200")
    return listed === allOfMinio.get("GET /")?.["/Buckets/order of buckets"];
  const used = [...allOfMinio]
    .filter(([other, { status }]) => other.endsWith(as) && other !== request && Number(status) < 300)
    .map(([other]) => `[${/\/(\w+)/.exec(other)?.[1]}]`);
  return listed === [...new Set(used)].toSorted().join("");
}

/** Describes each difference that is not allowed. */
export function unexplained(before: Responses, after: Responses, allowed: Allowed): readonly string[] {
  return [...new Set([...before.keys(), ...after.keys()])].flatMap((request) => {
    const [ofMinio = {}, ofDeposito = {}] = [before.get(request), after.get(request)];
    const fields = new Set([...Object.keys(ofMinio), ...Object.keys(ofDeposito)]);
    // Responses with different statuses have nothing else in common.
    return [...(ofMinio["status"] === ofDeposito["status"] ? fields : ["status"])]
      .map((field) => ({
        request,
        field,
        minio: ofMinio[field],
        deposito: ofDeposito[field],
        ofMinio,
        ofDeposito,
        allOfMinio: before,
      }))
      .filter((each) => each.minio !== each.deposito && !Object.values(allowed).some((allows) => allows(each)))
      .map(({ field, minio, deposito }) => `${request}: ${field} was ${minio}, and is ${deposito}`);
  });
}
