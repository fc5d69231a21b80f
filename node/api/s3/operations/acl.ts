import type { IncomingHttpHeaders } from "node:http";
import { parseClientId } from "../../../base/ids.ts";
import { matchesWildcard } from "../../../base/wildcard.ts";
import { hasAcls } from "../../../catalog/folders/public-access.ts";
import { forbidden } from "../../../service/request/permissions.ts";
import { requireAddObject, requireChangeBucket } from "../auth/rights.ts";
import { S3Error } from "../errors.ts";
import { fileNameOf, requireBucket, type S3Exchange, type S3Options } from "../exchange.ts";
import { ownerOf } from "../object/info.ts";
import { editRequestedVersion, requestedRecord } from "../object/versions.ts";
import {
  changePublication,
  changePublicationIdempotently,
  publicationOf,
  requireUnblocked,
} from "../public/bucket-publication.ts";
import { sendEmpty, sendXml } from "../response/send.ts";
import { hasBody, readDocument } from "../xml/read-document.ts";
import { documentShape, group, list, type Parsed, text } from "../xml/shape.ts";
import { bucketSettingsOf } from "./bucket/settings.ts";

/** The owner may do everything in any case; everyone may read, or nothing. */
export type Acl = "private" | "public-read";

const allUsersUri = "http://acs.amazonaws.com/groups/global/AllUsers";
const aclLimitsMessage =
  "an ACL lets everyone read (public-read), or nobody else than its client (private): give others a key of their own";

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

/** One line of an ACL. */
interface AclGrant {
  /** A client's id, or the address of a group. */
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

/** Clients read of which kind it is from the attribute. */
function granteeElement(kind: "CanonicalUser" | "Group"): string {
  return `Grantee xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:type="${kind}"`;
}

async function isTargetPublic(options: S3Options, exchange: S3Exchange): Promise<boolean> {
  await requireBucket(options, exchange);
  if (exchange.key === "") return publicationOf(options, exchange)?.isListedByAcl === true;
  return options.service.publications.hasPublicAcl(await requestedRecord(options, exchange));
}

/** PutBucketAcl, by which everyone may list the bucket, and PutObjectAcl, by which everyone may read the object. */
export async function putAcl(options: S3Options, exchange: S3Exchange): Promise<void> {
  const { request } = exchange;
  await requireBucket(options, exchange);
  const record = exchange.key === "" ? undefined : await requestedRecord(options, exchange);
  refuseBlocked(options, exchange, request.headers);
  const acl = await readAcl(options, exchange);
  if (record === undefined) await changeBucketAcl(options, exchange, acl);
  else {
    const headers = { "x-amz-acl": acl };
    await prepareObjectAcl(options, exchange, headers);
    const isPublic = headers["x-amz-acl"] === "public-read";
    // An ACL that `unpublish` has ended is still stored, and is replaced either way.
    const isSet = isPublic ? options.service.publications.hasPublicAcl(record) : record.attributes?.isPublic !== true;
    const changed = isSet ? undefined : await editRequestedVersion(options, exchange, { isPublic });
    // Level 3 keeps noncurrent versions private.
    if (changed !== undefined && (changed.attributes?.isPublic === true) !== isPublic)
      throw new S3Error("NotImplemented", "everyone reads only what an object is now: a former version stays private");
  }
  sendEmpty(exchange, 200);
}

async function changeBucketAcl(options: S3Options, exchange: S3Exchange, acl: Acl): Promise<void> {
  if (acl === "public-read") requirePublicAcls(options, exchange);
  await changePublicationIdempotently(options, exchange, { isListedByAcl: acl === "public-read" ? true : null });
}

/**
 * Before an object is written whose header fields make it public: the bucket gets a public name, so that it can be asked for. Leaves one plain field
 * of the ACL. @throws {S3Error} `AccessDenied`, `NotImplemented`; {DepositoError} `forbidden`, `name-taken`
 */
export async function prepareObjectAcl(
  options: S3Options,
  target: Pick<S3Exchange, "grant" | "bucket" | "key" | "response">,
  headers: IncomingHttpHeaders,
): Promise<void> {
  const { grant, key } = target;
  refuseBlocked(options, target, headers);
  const acl = parseAclHeaders(headers, grant);
  for (const field of Object.keys(headers)) if (field.startsWith("x-amz-grant-")) delete headers[field];
  delete headers["x-amz-acl"];
  if (acl !== "public-read") return;
  // A publication would create the bucket, and would outlast a request that is refused for its key.
  await requireBucket(options, target);
  fileNameOf(target);
  requirePublicAcls(options, target);
  const { readsMarked = false, reads = [] } = publicationOf(options, target) ?? {};
  // Programs say it of each object, also where their key may not publish, and need not.
  if (!grant.hasFullAccess && reads.some((pattern) => matchesWildcard(pattern, key))) return;
  if (!grant.hasFullAccess) throw forbidden("not make files public: publish the folder with the client's own secret");
  if (!readsMarked) await changePublication(options, target, { readsMarked: true });
  headers["x-amz-acl"] = acl;
}

/** Also an ACL that would be refused in any case: programs try so whether the block holds. */
function refuseBlocked(
  options: S3Options,
  target: Parameters<typeof requireUnblocked>[1],
  { "x-amz-acl": canned }: IncomingHttpHeaders,
): void {
  if (/^(?:public|authenticated)-/.test(String(canned))) requirePublicAcls(options, target);
}

/** @throws {S3Error} `AccessControlListNotSupported`, `AccessDenied` */
function requirePublicAcls(options: S3Options, target: Parameters<typeof requireUnblocked>[1]): void {
  if (!hasAcls(bucketSettingsOf(options, target)))
    throw new S3Error("AccessControlListNotSupported", "The bucket does not allow ACLs: it has BucketOwnerEnforced");
  requireUnblocked(options, target, "BlockPublicAcls");
}

/** What the header fields say; undefined: nothing. @throws {S3Error} as `aclFromGrants`, `InvalidArgument` */
export function parseAclHeaders(headers: IncomingHttpHeaders, grant: S3Exchange["grant"]): Acl | undefined {
  const canned = headers["x-amz-acl"];
  const grants = Object.entries(headers).flatMap(([field, value]) => {
    const [, permission] = /^x-amz-grant-(.+)$/.exec(field) ?? [];
    return permission === undefined ? [] : parseGrantHeader(permission.replace("-", "_").toUpperCase(), String(value));
  });
  if (grants.length === 0) return canned === undefined ? undefined : parseCannedAcl(String(canned));
  if (canned !== undefined) throw conflictingAclError();
  return aclFromGrants(grants, grant);
}

function parseCannedAcl(canned: string): Acl {
  if (canned === "public-read") return canned;
  if (["private", "bucket-owner-full-control", "bucket-owner-read"].includes(canned)) return "private";
  if (!["public-read-write", "authenticated-read", "aws-exec-read", "log-delivery-write"].includes(canned))
    throw new S3Error("InvalidArgument", `there is no ACL ${canned}`);
  throw new S3Error("NotImplemented", `the ACL ${canned} is not there: ${aclLimitsMessage}`);
}

/** `id="…", uri="…"` */
function parseGrantHeader(permission: string, field: string): readonly AclGrant[] {
  return field.split(",").map((item) => {
    // No two neighbouring parts of the pattern match spaces: a long run of them would backtrack for minutes.
    const [, kind = "", grantee = ""] = /^(\w+)\s*=\s*"?([^"\s]*)"?$/.exec(item.trim()) ?? [];
    if (kind.toLowerCase() === "emailaddress") throw emailGranteeError();
    return { grantee, permission };
  });
}

/** From the headers or from the document. */
async function readAcl(options: S3Options, exchange: S3Exchange): Promise<Acl> {
  const { request, grant, key } = exchange;
  const headerAcl = parseAclHeaders(request.headers, grant);
  if (headerAcl !== undefined && !hasBody(request)) return headerAcl;
  // s3cmd repeats the ACL of an object that it has just added, which changes nothing.
  const document = await readDocument(
    options,
    exchange,
    aclDocument,
    key === "" ? requireChangeBucket : requireAddObject,
  );
  const grants = parseGrantElements(document);
  if (headerAcl !== undefined && grants.length > 0) throw conflictingAclError();
  if (headerAcl === undefined && grants.length === 0)
    throw new S3Error("NotImplemented", "the owner of an object cannot be shut out");
  const acl = headerAcl ?? aclFromGrants(grants, grant);
  if ((document.Owner?.ID || grant.clientId) !== grant.clientId)
    throw new S3Error("InvalidArgument", "the Owner must be the client whose bucket it is");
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

/** @throws {S3Error} `NotImplemented`: it says more than there is */
function aclFromGrants(grants: readonly AclGrant[], { clientId }: S3Exchange["grant"]): Acl {
  for (const { grantee, permission } of grants) {
    if (grantee === allUsersUri && permission === "READ") continue;
    if (grantee !== clientId || permission !== "FULL_CONTROL") throw new S3Error("NotImplemented", aclLimitsMessage);
  }
  return grants.some(({ grantee }) => grantee === allUsersUri) ? "public-read" : "private";
}

function emailGranteeError(): S3Error {
  return new S3Error("UnresolvableGrantByEmailAddress", "clients have no e-mail addresses here");
}
