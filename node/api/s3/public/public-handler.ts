/**
 * Serves unsigned reads of published folders on the S3 port: files, listings, and the index and error pages of
 * websites, and the writes that a bucket policy allows to everyone. A browser gets a listing as a page. A private file is indistinguishable from a missing one.
 *
 *   /<public name>/<name in the folder>
 *   <public name>.<domain>/<name in the folder>     (gives the folder its own origin)
 */

import type { OutgoingHttpHeaders } from "node:http";
import { hasCode } from "../../../base/errors.ts";
import { filterPaced, Pacer } from "../../../base/flow/pacer.ts";
import { mayRead, type PublicAccess } from "../../../catalog/folders/public-access.ts";
import { parseFileName } from "../../../catalog/model/names.ts";
import { sizeOf } from "../../../catalog/model/seal.ts";
import type { FileRecord } from "../../../catalog/model/types.ts";
import { parsePublicName } from "../../../catalog/tables/publications.ts";
import { S3Error } from "../../../s3-format/errors.ts";
import type { Grant } from "../../../service/request/grant.ts";
import { forbiddenAction } from "../../../service/request/missing-right.ts";
import type { Retrieval } from "../../../service/types.ts";
import { AttemptLimit } from "../../admission/attempt-limit.ts";
import type { ClientAccess } from "../../admission/client-access.ts";
import { largeResponseBytes } from "../../admission/request-queue.ts";
import type { Exchange } from "../../exchange.ts";
import { isPageRequest, linkSecurityPolicyOf } from "../../headers/browser-display.ts";
import { storedHeadersOf } from "../../headers/file-headers.ts";
import type { AdmissionControl } from "../../options.ts";
import { sendPlainPage } from "../../pages/plain-page.ts";
import { parseQuery } from "../../request-target.ts";
import { sendFile } from "../../transfer/send-file.ts";
import { admitAction } from "../auth/admit-action.ts";
import { unsignedPayload } from "../auth/signature-v4.ts";
import { enforceCors } from "../cors/apply.ts";
import { type Operation, requireOwner, type S3Exchange, type S3Options } from "../exchange.ts";
import { getLocation, headBucket } from "../operations/bucket/buckets.ts";
import type { ObjectBytes } from "../operations/object/get-object.ts";
import {
  flattenHeaders,
  isResponseOverride,
  openObject,
  selectBytes,
  sendIfNotModified,
  validatorHeaders,
} from "../operations/object/get-object.ts";
import { listObjects, listObjectsV2, listPage } from "../operations/object/list-objects.ts";
import { type Address, parseAddress } from "../request/address.ts";
import { presignedHeaders } from "../request/presigned-headers.ts";
import { resolveKey } from "../request/resolve-key.ts";
import { isSubresource } from "../request/subresource.ts";
import { requestIdHeader, sendEmpty } from "../response/send.ts";
import { routeRequest } from "../router.ts";
import { entriesPerPage, renderFolderPage } from "./folder-page.ts";

/** The bucket operations that are open to anonymous users, keyed by method and subresource. */
const bucketOperations: Readonly<Record<string, Operation>> = {
  "GET ": listObjects,
  "GET list-type": listObjectsV2,
  "GET location": getLocation,
  "HEAD ": headBucket,
};

export class PublicHandler {
  readonly #options: S3Options;
  readonly #admission: AdmissionControl;
  readonly #access: ClientAccess;
  /** Shared by all readers, because matching one name against a large policy takes milliseconds. */
  readonly #pacer: Pacer;
  readonly #rateLimit: AttemptLimit;

  constructor(options: S3Options, admission: AdmissionControl, access: ClientAccess) {
    this.#options = options;
    this.#admission = admission;
    this.#access = access;
    this.#pacer = new Pacer(options.clock);
    const perMinute = options.limits.publicReadsPerMinute;
    this.#rateLimit = new AttemptLimit({
      description: "requests without a signature",
      perMinute,
      clock: options.clock,
    });
  }

  async serve(exchange: Exchange, address: Address): Promise<void> {
    const { request, response, target } = exchange;
    const query = parseS3Parameters(target.query);
    const { key } = address;
    const subresource = [...query.keys()].find(isSubresource) ?? "";
    response.locals.route = `s3 public ${request.method} ${key === "" ? "/{bucket}" : "/{bucket}/{key}"}`;
    await this.#rateLimit.count(request, response);
    const grant = await this.#admit(address.bucket, exchange);
    const { anonymous: access } = grant;
    if (access === undefined) throw notPublic();
    requireOwner(request, grant);
    const s3Exchange = this.#toS3Exchange(exchange, { grant, access, query, key });
    await enforceCors(this.#options, exchange, s3Exchange);
    const isList = wantsList(query, mayList(grant, query.get("prefix") ?? ""));
    const isPage =
      (access.indexPage !== undefined || showsListing(request, grant, "")) && subresource === "" && !isList;
    if (access.followsPolicy !== undefined && subresource === "location") {
      admitAction(s3Exchange, { actions: ["s3:GetBucketLocation"] }, {});
      return await getLocation(this.#options, s3Exchange);
    }
    if (key === "" && !isPage)
      return await this.#list(s3Exchange, bucketOperations[`${request.method} ${subresource}`]);
    if (subresource !== "" || (query.get("versionId") ?? "null") !== "null") throw notPublic();
    refuseOverrides(query);
    // A shared cache may store the page, so only a trusted proxy may override the host with X-Forwarded-Host.
    const { bucketOfHost } = parseAddress(target, { host: request.hostname }, this.#options.settings.domains);
    await this.#serveFile(s3Exchange, access, bucketOfHost !== undefined);
  }

  /** Serves an unsigned request that is no read of a file or a listing, where a bucket policy lets everyone write. */
  async serveChange(exchange: Exchange, { bucket, key }: Address): Promise<void> {
    const { request, response, target } = exchange;
    const query = parseQuery(target.query);
    const operation = routeRequest({ request, query, bucket, key });
    response.locals.route = operation.route;
    const { grant, access } = await this.admitWriter(bucket, exchange);
    Object.assign(request.headers, presignedHeaders(query));
    const payload = String(request.headers["x-amz-content-sha256"] ?? unsignedPayload);
    const s3Exchange = { ...this.#toS3Exchange(exchange, { grant, access, query, key }), payload };
    await enforceCors(this.#options, exchange, s3Exchange);
    if (key === "" && request.method === "GET") await this.#admitListing(s3Exchange);
    await operation.run(this.#options, s3Exchange);
  }

  /** @throws {S3Error} `AccessDenied` unless the policy of the bucket with this public name lets everyone write */
  async admitWriter(
    name: string,
    exchange: Exchange,
  ): Promise<{ readonly grant: Grant; readonly access: PublicAccess }> {
    await this.#rateLimit.count(exchange.request, exchange.response);
    const grant = await this.#admit(name, exchange);
    const { anonymous: access } = grant;
    if (access?.followsPolicy?.allowsWrites !== true) throw notPublic();
    requireOwner(exchange.request, grant);
    return { grant, access };
  }

  /** Counts an unsigned request, and returns the grant of anonymous callers if the name is public. */
  async findPublic(name: string, { request, response }: Exchange): Promise<Grant | undefined> {
    const publicName = parsePublicName(name);
    if (publicName === undefined) return undefined;
    await this.#rateLimit.count(request, response);
    return await this.#options.service.publications.anonymousGrant(publicName);
  }

  #toS3Exchange(
    exchange: Exchange,
    { access, ...rest }: Pick<S3Exchange, "grant" | "query" | "key"> & { readonly access: PublicAccess },
  ): S3Exchange {
    const bucket = access.folder.slice(0, -1);
    const { largeRequests } = this.#admission;
    const key = resolveKey(this.#options, { ...rest, bucket });
    if (key !== rest.key) exchange.response.locals.files = () => [{ name: `${access.name}/${key}` }];
    return { ...exchange, ...rest, bucket, key, signing: undefined, payload: unsignedPayload, largeRequests };
  }

  async #admit(name: string, { response }: Exchange): Promise<Grant> {
    const publicName = parsePublicName(name);
    const find = async () => {
      const grant = publicName && (await this.#options.service.publications.anonymousGrant(publicName));
      if (grant === undefined) throw notPublic();
      return grant;
    };
    const grant = await find();
    await this.#access.throttleAfterBarrier();
    await this.#access.admit(grant, response, find);
    return grant;
  }

  async #list(exchange: S3Exchange, operation: Operation | undefined): Promise<void> {
    const { grant, query } = exchange;
    grant.access.describe({ listing: query });
    if (operation === undefined || !mayList(grant, query.get("prefix") ?? "")) throw notPublic();
    await this.#admitListing(exchange);
    await operation(this.#options, exchange);
  }

  async #admitListing({ response, grant }: S3Exchange): Promise<void> {
    await this.#admission.largeRequests.acquire(grant.share, response, largeResponseBytes);
    await this.#admission.transfers.next();
  }

  /** Sends a folder's listing as a page. Returns false, and sends nothing, if the folder does not exist. */
  async #serveListing(exchange: S3Exchange, access: PublicAccess, folder: string): Promise<boolean> {
    await this.#admitListing(exchange);
    const after = new URLSearchParams(exchange.target.query).get("after") || undefined;
    const scope = { prefix: folder, delimiter: "/", maxKeys: entriesPerPage };
    const page = await listPage(this.#options, exchange, scope, after && folder + after);
    const isFirst = after === undefined;
    if (folder !== "" && isFirst && page.records.length + page.prefixes.length === 0) return false;
    if (exchange.target.path.endsWith("/")) {
      const readable = new Set(await filterPaced(this.#pacer, page.records, (file) => mayRead(access, file)));
      // `no-store` keeps a shared cache from serving the page to an S3 client, which expects XML at the same URL.
      const html = renderFolderPage({ access, folder, page, readable, isFirst });
      sendPlainPage(exchange, 200, html, "no-store", requestIdHeader(exchange));
    } else {
      redirectToFolder(exchange, { "Cache-Control": "no-store" });
    }
    return true;
  }

  /** Serves a file. For a folder, serves its index page if it has one, and otherwise its listing to a browser. */
  async #serveFile(exchange: S3Exchange, access: PublicAccess, hasOwnOrigin: boolean): Promise<void> {
    const { key, target, request } = exchange;
    const { indexPage, errorPage } = access;
    const startMs = this.#options.clock.monotonicMs();
    const send = (retrieval: Retrieval, isErrorPage = false) =>
      sendPublicFile(this.#options, exchange, { retrieval, hasOwnOrigin, isErrorPage, startMs });
    const file = key === "" ? undefined : await this.#find(exchange, key);
    if (file !== undefined && !key.endsWith("/")) return await send(file);
    const folder = key === "" || key.endsWith("/") ? key : `${key}/`;
    const page = indexPage === undefined ? undefined : await this.#find(exchange, folder + indexPage);
    if (page !== undefined) {
      return target.path.endsWith("/") || request.method === "HEAD" ? await send(page) : redirectToFolder(exchange);
    }
    // A file with the folder's name is only a marker, unless it has content.
    const hasContent = file !== undefined && sizeOf(file.record) > 0;
    const isListed = !hasContent && showsListing(request, exchange.grant, folder);
    if (isListed && (await this.#serveListing(exchange, access, folder))) return;
    if (file !== undefined) return await send(file);
    const missing = errorPage === undefined ? undefined : await this.#find(exchange, errorPage);
    if (missing !== undefined) return await send(missing, true);
    await this.#pacer.next();
    // Report NoSuchKey only if the reader could have read or listed this name, so that the error reveals nothing new.
    const { allows, statement } = exchange.grant.access.decide("get", access.folder + key, { isPrefix: false });
    const mayRevealMissing =
      allows === "all" ||
      (statement?.effect !== "Deny" && mayList(exchange.grant, key) && !(await this.#exists(exchange)));
    if (!mayRevealMissing && statement?.effect === "Deny")
      throw Object.assign(notPublic(), {
        cause: forbiddenAction(exchange.grant, "s3:GetObject", access.folder + key, { allows, statement }),
      });
    throw mayRevealMissing ? new S3Error("NoSuchKey", "The specified key does not exist.", { Key: key }) : notPublic();
  }

  /** Whether the file exists, even if it is private. */
  async #exists({ grant, key }: S3Exchange): Promise<boolean> {
    return (await this.#find({ grant: grant.ofClient() }, folderOf(grant) + key)) !== undefined;
  }

  /** Returns undefined if the file does not exist or the grant may not read it. */
  async #find({ grant }: Pick<S3Exchange, "grant">, key: string): Promise<Retrieval | undefined> {
    await this.#pacer.next();
    try {
      return await this.#options.service.retrieve(grant, parseFileName(folderOf(grant) + key));
    } catch (error) {
      if (hasCode(error, "file-not-found") || hasCode(error, "invalid-name") || hasCode(error, "forbidden"))
        return undefined;
      throw error;
    }
  }
}

function showsListing(request: Exchange["request"], grant: Grant, folder: string): boolean {
  return isPageRequest(request) && mayList(grant, folder);
}

function mayList(grant: Grant, prefix: string): boolean {
  return grant.may("list", folderOf(grant) + prefix, { isPrefix: true });
}

/** Adds the trailing slash, so that relative links in the folder's page resolve against the folder. */
function redirectToFolder(exchange: Exchange, headers: OutgoingHttpHeaders = {}): void {
  const { path, query } = exchange.target;
  const location = `./${path.slice(path.lastIndexOf("/") + 1)}/`;
  sendEmpty(exchange, 302, { ...headers, Location: query === "" ? location : `${location}?${query}` });
}

function notPublic(): S3Error {
  return new S3Error("AccessDenied", "Access Denied: the request is not signed, and the resource is not public");
}

function refuseOverrides(query: ReadonlyMap<string, string>): void {
  if ([...query.keys()].some(isResponseOverride))
    throw new S3Error("InvalidRequest", "Request specific response headers cannot be used for anonymous GET requests.");
}

// Extracts the S3 parameters from the query of an unsigned request. The query of a public web page may contain
// anything (`?location=Lisbon`, repeated names, a bare `%`), so only what an S3 client would send is parsed.

/** Listing parameters that a web page is unlikely to use. */
const listOnlyParameters = ["list-type", "delimiter", "max-keys", "encoding-type", "continuation-token", "start-after"];
/** Listing parameters that are also everyday words, which a web page might use. */
const ambiguousParameters = ["prefix", "marker"];
const valueParameters: ReadonlySet<string> = new Set([
  ...listOnlyParameters,
  ...ambiguousParameters,
  "versionId",
  "partNumber",
  "uploadId",
]);

/**
 * Returns only the S3 parameters of a query.
 * @throws {DepositoError} `invalid-query` if one of them is repeated or malformed
 */
function parseS3Parameters(query: string): ReadonlyMap<string, string> {
  const pairs = query.split("&").filter((pair) => [...new URLSearchParams(pair)].some(isS3Parameter));
  return parseQuery(pairs.join("&"));
}

function isS3Parameter([name, value]: readonly [string, string]): boolean {
  if (name === "list-type") return value === "2";
  return valueParameters.has(name) || isResponseOverride(name) || (value === "" && name !== "" && isSubresource(name));
}

/**
 * Whether a request for the root of a website is a listing. If listing is forbidden, an S3 client must get an error,
 * because it could mistake the index page for an empty list.
 */
function wantsList(query: ReadonlyMap<string, string>, isListable: boolean): boolean {
  const has = (name: string): boolean => query.has(name);
  return listOnlyParameters.some(has) || (isListable && ambiguousParameters.some(has));
}

// Sends a published file to an anonymous reader, with headers that are safe for browsers. `PublicHandler` calls it once
// it has found the file.

interface PublicFile {
  readonly retrieval: Retrieval;
  /** Whether the file is served from an origin that no other client's pages share. */
  readonly hasOwnOrigin: boolean;
  /** Whether the file is the error page, sent in place of a missing file. */
  readonly isErrorPage?: boolean;
  /** When serving started, on the monotonic clock. */
  readonly startMs: number;
}

/** Responds to a GET or HEAD of a public file. @throws {S3Error} `PreconditionFailed`, `InvalidRange` */
async function sendPublicFile(options: S3Options, exchange: S3Exchange, file: PublicFile): Promise<void> {
  const { isErrorPage = false, startMs } = file;
  const { retrieval, attributes } = openObject(options, exchange, file.retrieval);
  const { record } = retrieval;
  if (!isErrorPage && sendIfNotModified(options, exchange, record)) return;
  const bytes: ObjectBytes = isErrorPage
    ? { status: 404, start: 0, end: sizeOf(record), checksum: undefined }
    : selectBytes(options, exchange, record, attributes);
  const parts = { "x-amz-mp-parts-count": bytes.partsCount };
  const headers = flattenHeaders(publicHeaders(options, record, file), parts, requestIdHeader(exchange));
  await sendFile(options, exchange, { retrieval, bytes, headers, startMs });
}

/** The headers for anonymous readers. User metadata, tags and the replica count are shown only to the owner. */
function publicHeaders(options: S3Options, record: FileRecord, { hasOwnOrigin }: PublicFile) {
  const { contentType } = record;
  return {
    ...storedHeadersOf(record),
    ...validatorHeaders(options, record),
    "Accept-Ranges": "bytes",
    "Content-Type": contentType,
    "X-Content-Type-Options": "nosniff",
    "Cross-Origin-Resource-Policy": "cross-origin",
    "Content-Security-Policy": hasOwnOrigin ? undefined : linkSecurityPolicyOf(contentType),
  };
}

/** The published folder that an anonymous grant reads. */
function folderOf({ anonymous }: Grant): string {
  return anonymous?.folder ?? "";
}
