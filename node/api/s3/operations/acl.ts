/**
 * The S3 operations that read and set the ACL of a bucket or an object, and the parsing of ACL headers on writes. Only
 * two ACLs are supported: `private` and `public-read`.
 */

import type { IncomingHttpHeaders } from "node:http";
import { parseClientId } from "../../../base/ids.ts";
import { hasAcls, matchesPublicReads } from "../../../catalog/folders/public-access.ts";
import { prefixOf } from "../../../catalog/model/object-names.ts";
import type { FileRecord } from "../../../catalog/model/types.ts";
import { S3Error } from "../../../s3-format/errors.ts";
import { fileNameOf } from "../../../s3-format/object/key.ts";
import { documentShape, group, list, type Parsed, text } from "../../../s3-format/xml/shape.ts";
import { refusalOf, requireDeposit } from "../../../service/request/permissions.ts";
import { hasBody } from "../../transfer/unused-body.ts";
import { requireAddObject, requireChangeBucketOrRules, requirePublish } from "../auth/rights.ts";
import { requireBucket, type S3Exchange, type S3Options } from "../exchange.ts";
import { ownerOf } from "../object/info.ts";
import { editRequestedVersion, requestedRecord } from "../object/versions.ts";
import {
  changePublication,
  changePublicationIdempotently,
  publicationOf,
  requireUnblocked,
} from "../public/bucket-publication.ts";
import { readDocument } from "../request/read-document.ts";
import { sendEmpty, sendXml } from "../response/send.ts";
import { bucketSettingsOf } from "./bucket/settings.ts";

/** The owner always has full control. The ACL decides only whether everyone else may read. */
export type Acl = "private" | "public-read";

const allUsersUri = "http://acs.amazonaws.com/groups/global/AllUsers";
const aclLimitsMessage =
  "an ACL can only be private or public-read; to give someone else access, create a key for them";

/** S3's limit. */
const maxGrants = 100;
const ownerShape = { ID: text(), DisplayName: text() };
const aclDocument = documentShape("AccessControlPolicy", {
  Owner: group(ownerShape),
  AccessControlList: group({
    Grant: list(
      group({ Grantee: group({ ...ownerShape, URI: text(), EmailAddress: text() }), Permission: text() }),
      maxGrants,
    ),
  }),
});

interface AclGrant {
  /** A client id, or the URI of a group. */
  readonly grantee: string;
  readonly permission: string;
}

/** GetBucketAcl and GetObjectAcl */
export async function getAcl(options: S3Options, exchange: S3Exchange): Promise<void> {
  const isPublic = (await isTargetPublic(options, exchange)) && hasAcls(bucketSettingsOf(options, exchange));
  const owner = ownerOf(exchange.grant);
  const Grant = [
    ...(isPublic ? [{ [granteeElement("Group")]: { URI: allUsersUri }, Permission: "READ" }] : []),
    { [granteeElement("CanonicalUser")]: owner, Permission: "FULL_CONTROL" },
  ];
  sendXml(exchange, "AccessControlPolicy", { Owner: owner, AccessControlList: { Grant } });
}

/** S3 clients read the kind of grantee from the `xsi:type` attribute. */
function granteeElement(kind: "CanonicalUser" | "Group"): string {
  return `Grantee xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:type="${kind}"`;
}

async function isTargetPublic(options: S3Options, exchange: S3Exchange): Promise<boolean> {
  await requireBucket(options, exchange);
  if (exchange.key === "") return publicationOf(options, exchange)?.isListedByAcl === true;
  return options.service.publications.hasPublicAcl(await requestedRecord(options, exchange));
}

/** PutBucketAcl and PutObjectAcl. `public-read` lets everyone list the bucket or read the object, respectively. */
export async function putAcl(options: S3Options, exchange: S3Exchange): Promise<void> {
  const { request } = exchange;
  await requireBucket(options, exchange);
  const record = exchange.key === "" ? undefined : await requestedRecord(options, exchange, "add");
  refuseBlocked(options, exchange, request.headers);
  const acl = await readAcl(options, exchange);
  if (record === undefined) await changeBucketAcl(options, exchange, acl);
  else await changeObjectAcl(options, exchange, record, acl);
  sendEmpty(exchange, 200);
}

async function changeObjectAcl(options: S3Options, exchange: S3Exchange, record: FileRecord, acl: Acl): Promise<void> {
  const isPublic = acl === "public-read";
  if (isPublic) requirePublicAcls(options, exchange);
  if (isPublic && !allowsPublicAcls(options, exchange)) {
    if (isPublicAnyway(options, exchange)) return;
    throw notAllowedError(exchange);
  }
  if (isPublic && (await preparePublicRead(options, exchange)) === "ignore-acl") return;
  // After `unpublish`, a public ACL has no effect but is still stored. Setting either ACL must overwrite it.
  const isAlreadySet = isPublic
    ? options.service.publications.hasPublicAcl(record)
    : record.attributes?.isPublic !== true;
  if (!isAlreadySet) await editRequestedVersion(options, exchange, { isPublic });
}

async function changeBucketAcl(options: S3Options, exchange: S3Exchange, acl: Acl): Promise<void> {
  if (acl === "public-read") requirePublicAcls(options, exchange);
  if (acl === "public-read" && !allowsPublicAcls(options, exchange)) {
    requirePublish(exchange);
    throw notAllowedError(exchange);
  }
  await changePublicationIdempotently(options, exchange, { isListedByAcl: acl === "public-read" ? true : null });
}

type AclTarget = Pick<S3Exchange, "grant" | "bucket" | "key" | "response">;

/**
 * Many programs send `public-read` with every upload, and MinIO ignores it. So a bucket must ask for public ACLs: by the
 * ownership or the public access block, whose values then decide as at Amazon. A bucket that uses such ACLs keeps them.
 */
export function allowsPublicAcls(options: S3Options, target: Pick<AclTarget, "grant" | "bucket">): boolean {
  if (options.settings.publicAcls === true) return true;
  const { ownership, blocks } = bucketSettingsOf(options, target);
  const { readsMarked, isListedByAcl } = publicationOf(options, target) ?? {};
  return (ownership ?? blocks ?? readsMarked ?? isListedByAcl) !== undefined;
}

function notAllowedError({ bucket }: AclTarget): S3Error {
  return new S3Error(
    "AccessControlListNotSupported",
    `The bucket does not allow public ACLs. Publish it, or run: aws s3api put-bucket-ownership-controls --bucket ${bucket} --ownership-controls 'Rules=[{ObjectOwnership=ObjectWriter}]'`,
  );
}

/** Whether the object is public without an ACL of its own. */
function isPublicAnyway(options: S3Options, target: AclTarget): boolean {
  const publication = publicationOf(options, target);
  const folder = prefixOf(target.bucket);
  const access = publication && options.service.publications.access(target.grant, { ...publication, folder });
  return access !== undefined && matchesPublicReads(access, target.key);
}

/**
 * Checks the ACL headers before an object is written, and rewrites `headers` in place to the ACL that is to be stored:
 * `x-amz-acl: public-read`, or no ACL header. Returns a promise only for a public ACL, which may publish the bucket.
 * @throws as `parseAclHeaders` and `preparePublicRead`
 */
export function prepareObjectAcl(
  options: S3Options,
  target: AclTarget,
  headers: IncomingHttpHeaders,
): Promise<void> | undefined {
  if (bucketSettingsOf(options, target).blocks?.includes("IgnorePublicAcls") === true) {
    if (hasPublicCannedAcl(headers) || parseAclHeaders(headers, target.grant) === "public-read")
      requirePublicAcls(options, target);
    // Programs send `public-read` out of habit. If the ACL were stored, removing the block would publish their objects.
    removeAclHeaders(headers);
    return undefined;
  }
  refuseBlocked(options, target, headers);
  const acl = parseAclHeaders(headers, target.grant);
  removeAclHeaders(headers);
  if (acl !== "public-read" || !allowsPublicAcls(options, target)) return undefined;
  return preparePublicRead(options, target).then((verdict) => {
    if (verdict === "store-acl") headers["x-amz-acl"] = acl;
  });
}

const grantPrefix = "x-amz-grant-";

function removeAclHeaders(headers: IncomingHttpHeaders): void {
  for (const field in headers) if (field.startsWith(grantPrefix)) delete headers[field];
  delete headers["x-amz-acl"];
}

/**
 * Checks a request to give an object the ACL `public-read`, and says whether the caller must store that ACL. If so, the
 * bucket is published first, so that anonymous readers can address the object.
 * @throws {S3Error} as `requirePublicAcls`; {DepositoError} `forbidden`, `name-taken`
 */
async function preparePublicRead(options: S3Options, target: AclTarget): Promise<"store-acl" | "ignore-acl"> {
  const { grant } = target;
  // Validate first: publishing would create a missing bucket, and would persist if the object key is then rejected.
  await requireBucket(options, target);
  const name = fileNameOf(target);
  requirePublicAcls(options, target);
  const servesPublicAcls = publicationOf(options, target)?.readsMarked === true;
  // The first public ACL changes the publication of the whole bucket, so it needs the right on the whole bucket.
  const scope = servesPublicAcls ? name : prefixOf(target.bucket);
  if (!grant.may("configure", scope)) {
    // Some tools send `public-read` with every upload, even if their access key may not publish. If the owner has
    // published `site/*`, such an upload to `site/logo.png` succeeds. The ACL is ignored, so that the object stays
    // public only as long as the owner wants.
    if (isPublicAnyway(options, target)) return "ignore-acl";
    throw refusalOf(grant, "configure", scope, "not make files public: ask an administrator to publish the folder");
  }
  requireDeposit(grant, name);
  if (!servesPublicAcls) await changePublication(options, target, { readsMarked: true });
  return "store-acl";
}

/**
 * Checks the bucket's public access settings for every public canned ACL, including unsupported ones: tools send those
 * to test whether the block works.
 */
function refuseBlocked(
  options: S3Options,
  target: Parameters<typeof requireUnblocked>[1],
  headers: IncomingHttpHeaders,
): void {
  if (hasPublicCannedAcl(headers)) requirePublicAcls(options, target);
}

function hasPublicCannedAcl({ "x-amz-acl": canned }: IncomingHttpHeaders): boolean {
  return /^(?:public|authenticated)-/.test(String(canned));
}

/** @throws {S3Error} `AccessControlListNotSupported`, `AccessDenied` */
function requirePublicAcls(options: S3Options, target: Parameters<typeof requireUnblocked>[1]): void {
  if (!hasAcls(bucketSettingsOf(options, target)))
    throw new S3Error("AccessControlListNotSupported", "The bucket does not allow ACLs: it has BucketOwnerEnforced");
  requireUnblocked(options, target, "BlockPublicAcls");
}

/**
 * Returns the ACL that the headers request, or undefined if they request none.
 * @throws {S3Error} as `aclFromGrants`, `InvalidArgument`
 */
export function parseAclHeaders(headers: IncomingHttpHeaders, grant: S3Exchange["grant"]): Acl | undefined {
  const canned = headers["x-amz-acl"];
  const grants = Object.keys(headers)
    .filter((field) => field.startsWith(grantPrefix) && field !== grantPrefix)
    .flatMap((field) =>
      parseGrantHeader(field.slice(grantPrefix.length).replace("-", "_").toUpperCase(), String(headers[field])),
    );
  if (grants.length === 0) return canned === undefined ? undefined : parseCannedAcl(String(canned));
  if (canned !== undefined) throw conflictingAclError();
  return aclFromGrants(grants, grant);
}

function parseCannedAcl(canned: string): Acl {
  if (canned === "public-read") return canned;
  if (["private", "bucket-owner-full-control", "bucket-owner-read"].includes(canned)) return "private";
  if (!["public-read-write", "authenticated-read", "aws-exec-read", "log-delivery-write"].includes(canned))
    throw new S3Error("InvalidArgument", `unknown canned ACL: ${canned}`);
  throw new S3Error("NotImplemented", `the ACL ${canned} is not supported: ${aclLimitsMessage}`);
}

/** Parses an `x-amz-grant-*` header of the form `id="…", uri="…"`. */
function parseGrantHeader(permission: string, field: string): readonly AclGrant[] {
  return field.split(",").map((item) => {
    // Adjacent parts of the pattern must not both match spaces, or a long run of spaces would backtrack for minutes.
    const [, kind = "", grantee = ""] = /^(\w+)\s*=\s*"?([^"\s]*)"?$/.exec(item.trim()) ?? [];
    if (kind.toLowerCase() === "emailaddress") throw emailGranteeError();
    return { grantee, permission };
  });
}

/** Reads the requested ACL from the headers or from the XML body. */
async function readAcl(options: S3Options, exchange: S3Exchange): Promise<Acl> {
  const { request, grant, key } = exchange;
  const headerAcl = parseAclHeaders(request.headers, grant);
  if (headerAcl !== undefined && !hasBody(request)) return headerAcl;
  // The right to add objects is enough here: after an upload, s3cmd sends the object's unchanged ACL again.
  const document = await readDocument(
    options,
    exchange,
    aclDocument,
    key === "" ? requireChangeBucketOrRules : requireAddObject,
  );
  const grants = parseGrantElements(document);
  if (headerAcl !== undefined && grants.length > 0) throw conflictingAclError();
  if (headerAcl === undefined && grants.length === 0)
    throw new S3Error("NotImplemented", "an ACL without grants is not supported: the owner always has full control");
  const acl = headerAcl ?? aclFromGrants(grants, grant);
  if ((document.Owner?.ID || grant.clientId) !== grant.clientId)
    throw new S3Error("InvalidArgument", "the Owner must be the client that owns the bucket");
  return acl;
}

function parseGrantElements({ AccessControlList }: Parsed<typeof aclDocument>): readonly AclGrant[] {
  return (AccessControlList?.Grant ?? []).map(({ Grantee: { ID, URI, EmailAddress } = {}, Permission = "" }) => {
    if (EmailAddress) throw emailGranteeError();
    if (ID && parseClientId(ID) === undefined) throw new S3Error("InvalidArgument", "Invalid id");
    if (ID && URI) throw new S3Error("MalformedXML", "a Grantee has either an ID or a URI");
    return { grantee: ID || URI || "", permission: Permission };
  });
}

function conflictingAclError(): S3Error {
  return new S3Error("InvalidRequest", "give the ACL in one way only: x-amz-acl, x-amz-grant-* or a document");
}

/** @throws {S3Error} `NotImplemented` if the grants amount to neither `private` nor `public-read` */
function aclFromGrants(grants: readonly AclGrant[], { clientId, access }: S3Exchange["grant"]): Acl {
  for (const { grantee, permission } of grants) {
    if (grantee === allUsersUri && permission === "READ") continue;
    if (grantee !== clientId || permission !== "FULL_CONTROL") throw new S3Error("NotImplemented", aclLimitsMessage);
  }
  if (!grants.some(({ grantee }) => grantee === allUsersUri)) return "private";
  // These grants mean the same as `x-amz-acl: public-read`, so they must not evade a policy's condition on that header.
  access.describe({ acl: "public-read" });
  return "public-read";
}

function emailGranteeError(): S3Error {
  return new S3Error("UnresolvableGrantByEmailAddress", "grants by e-mail address are not supported");
}
