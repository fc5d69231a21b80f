import { hasCode } from "../../../base/errors.ts";
import { parseFileName } from "../../../catalog/names.ts";
import { parsePublicName } from "../../../catalog/publications.ts";
import { isReadable, mayList, type PublicAccess } from "../../../catalog/visibility.ts";
import type { Grant } from "../../../depot/grant.ts";
import type { Retrieval } from "../../../depot/types.ts";
import { AttemptLimit } from "../../attempt-limit.ts";
import type { ClientAccess } from "../../client-access.ts";
import type { DoorShares } from "../../context.ts";
import type { Exchange } from "../../exchange.ts";
import { longAnswerBytes } from "../../waiting-line.ts";
import { sendNothing } from "../answer.ts";
import { S3Error } from "../errors.ts";
import { type Operation, requireOwner, type S3Exchange, type S3Options } from "../exchange.ts";
import { applyRules, preflightByRules } from "../operations/bucket-cors.ts";
import { getLocation, headBucket } from "../operations/buckets.ts";
import { isOverride } from "../operations/get-object.ts";
import { listObjects, listObjectsV2 } from "../operations/list-objects.ts";
import { isSubresource } from "../operations.ts";
import { unsignedPayload } from "../signature.ts";
import { type Address, addressIn } from "../target.ts";
import { isUnsigned, s3ParametersIn, wantsList } from "./public-query.ts";
import { showFile } from "./show-file.ts";

/** What everyone may ask of a bucket, by method and subresource. */
const lists: Readonly<Record<string, Operation>> = {
  "GET ": listObjects,
  "GET list-type": listObjectsV2,
  "GET location": getLocation,
  "HEAD ": headBucket,
};

/**
 * Shows the files that clients have published to those who sign nothing. What is not public looks like what is not there.
 *
 *   /<public name>/<name in the folder>     or <public name>.<domain>/<name in the folder>, an origin of its own
 */
export class PublicDoor {
  readonly #options: S3Options;
  readonly #shares: DoorShares;
  readonly #access: ClientAccess;
  readonly #requests: AttemptLimit;

  constructor(options: S3Options, shares: DoorShares, access: ClientAccess) {
    this.#options = options;
    this.#shares = shares;
    this.#access = access;
    const perMinute = options.limits.publicReadsPerMinute;
    this.#requests = new AttemptLimit({ what: "requests without a signature", perMinute, clock: options.clock });
  }

  async serve(exchange: Exchange, address: Address): Promise<void> {
    const { request, response, target } = exchange;
    const query = s3ParametersIn(target.query);
    const { key } = address;
    const subresource = [...query.keys()].find(isSubresource) ?? "";
    response.locals.route = `s3 public ${request.method} ${key === "" ? "/{bucket}" : "/{bucket}/{key}"}`;
    await this.#requests.count(request, response);
    const grant = await this.#enter(address.bucket, exchange);
    const { everyone: access } = grant;
    if (access === undefined) throw notPublic();
    requireOwner(request, grant);
    const whole = this.#whole(exchange, { grant, access, query, key });
    if (request.headers.origin !== undefined) applyRules(this.#options, whole);
    const isList = wantsList(query, mayList(access, query.get("prefix") ?? ""));
    const isPage = access.indexPage !== undefined && subresource === "" && !isList;
    if (key === "" && !isPage) return await this.#list(whole, access, lists[`${request.method} ${subresource}`]);
    if (subresource !== "" || (query.get("versionId") ?? "null") !== "null") throw notPublic();
    refuseOverrides(query);
    // A cache may keep the page for others, so only a proxy that is trusted may name the host in another field.
    const { bucketOfHost } = addressIn(target, { host: request.hostname }, this.#options.settings.domains);
    await this.#show(whole, access, bucketOfHost !== undefined);
  }

  /**
   * The answer to what a browser asks before an unsigned read; undefined: no rules are known for it, or it is to be signed, and may be for
   * another client's bucket of this name.
   */
  async preflight(exchange: Exchange, address: Address): Promise<Readonly<Record<string, string>> | undefined> {
    const { request, response } = exchange;
    const { "access-control-request-method": method, "access-control-request-headers": fields = "" } = request.headers;
    const isRead = /^(?:GET|HEAD)$/.test(String(method)) && !/\bauthorization\b/i.test(fields);
    const publicName = parsePublicName(address.bucket);
    if (!isRead || !isUnsigned(exchange) || publicName === undefined) return undefined;
    await this.#requests.count(request, response);
    const grant = await this.#options.depot.publications.everyone(publicName);
    if (grant?.everyone === undefined) return undefined;
    const { everyone: access } = grant;
    const query = s3ParametersIn(exchange.target.query);
    return preflightByRules(this.#options, this.#whole(exchange, { grant, access, query, key: address.key }));
  }

  #whole(
    exchange: Exchange,
    { access, ...of }: Pick<S3Exchange, "grant" | "query" | "key"> & { readonly access: PublicAccess },
  ): S3Exchange {
    const bucket = access.folder.slice(0, -1);
    const { long } = this.#shares;
    return { ...exchange, ...of, bucket, signing: undefined, payload: unsignedPayload, long };
  }

  async #enter(name: string, { response }: Exchange): Promise<Grant> {
    const publicName = parsePublicName(name);
    const find = async () => {
      const grant = publicName && (await this.#options.depot.publications.everyone(publicName));
      if (grant === undefined) throw notPublic();
      return grant;
    };
    const grant = await find();
    await this.#access.barrierPassed();
    this.#access.letIn(grant, response, find);
    return grant;
  }

  async #list(exchange: S3Exchange, access: PublicAccess, operation: Operation | undefined): Promise<void> {
    if (operation === undefined || !mayList(access, exchange.query.get("prefix") ?? "")) throw notPublic();
    await this.#shares.long.enter(access.name, exchange.response, longAnswerBytes);
    await this.#shares.transfers.next();
    await operation(this.#options, exchange);
  }

  /** A file; of a folder its index page, where there is one. */
  async #show(exchange: S3Exchange, access: PublicAccess, hasOwnOrigin: boolean): Promise<void> {
    const { key, target, request } = exchange;
    const { indexPage, errorPage } = access;
    const beganMs = this.#options.clock.monotonicMs();
    const show = (retrieval: Retrieval, isErrorPage = false) =>
      showFile(this.#options, exchange, { retrieval, hasOwnOrigin, isErrorPage, beganMs });
    const file = key === "" ? undefined : await this.#find(exchange, key);
    if (file !== undefined && !key.endsWith("/")) return await show(file);
    const folder = key === "" || key.endsWith("/") ? key : `${key}/`;
    const page = indexPage === undefined ? undefined : await this.#find(exchange, folder + indexPage);
    if (page !== undefined) {
      if (target.path.endsWith("/") || request.method === "HEAD") return await show(page);
      // The links in the page begin at its folder.
      const location = `./${target.path.slice(target.path.lastIndexOf("/") + 1)}/`;
      return sendNothing(exchange, 302, { Location: target.query === "" ? location : `${location}?${target.query}` });
    }
    if (file !== undefined) return await show(file);
    const missing = errorPage === undefined ? undefined : await this.#find(exchange, errorPage);
    if (missing !== undefined) return await show(missing, true);
    // Who may read or list all names learns nothing by that.
    const mayKnow = isReadable(access, key) || (mayList(access, key) && !(await this.#isThere(exchange)));
    throw mayKnow ? new S3Error("NoSuchKey", "The specified key does not exist.", { Key: key }) : notPublic();
  }

  /** Also a file that only its client may read. */
  async #isThere({ grant, key }: S3Exchange): Promise<boolean> {
    return (await this.#find({ grant: grant.ofClient() }, grant.folder + key)) !== undefined;
  }

  /** Undefined: there is none, or not everyone may read it. */
  async #find({ grant }: Pick<S3Exchange, "grant">, key: string): Promise<Retrieval | undefined> {
    try {
      return await this.#options.depot.retrieve(grant, parseFileName(grant.folder + key));
    } catch (error) {
      if (hasCode(error, "file-not-found") || hasCode(error, "invalid-name")) return undefined;
      throw error;
    }
  }
}

function notPublic(): S3Error {
  return new S3Error("AccessDenied", "Access Denied: the request is not signed, and this is not public");
}

function refuseOverrides(query: ReadonlyMap<string, string>): void {
  if ([...query.keys()].some(isOverride))
    throw new S3Error("InvalidRequest", "Request specific response headers cannot be used for anonymous GET requests.");
}
