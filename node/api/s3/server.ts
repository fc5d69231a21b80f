/**
 * The entry point of the S3 API: authenticates each request, applies admission limits and runs its operation. It stores
 * nothing itself, and calls the same service as the HTTP API.
 *
 *   request ─► signature check ─► per-client admission ─► operation ─► Service
 *
 * That is the path of a signed operation, the last of these kinds of request. The first kind that fits takes a request:
 *
 *   method           kind                   recognised by
 *   #serve           CORS preflight         OPTIONS
 *                    health probe           a path such as /minio/health/live
 *                    scrape of metrics      one of MinIO's paths for metrics
 *                    admin call             a signature, and a path of MinIO's admin API
 *   #serveAddressed  anonymous listener     no signature, and `events=` in the query; it is refused
 *                    STS call               no bucket, and a form or `Action=` in the query
 *                    browser at the root    no signature, no bucket, and a request for a page
 *   #serveFiles      public read            no signature, and GET or HEAD
 *                    form upload            POST of a multipart form to a bucket
 *                    anonymous change       no signature, and a bucket
 *                    signed operation       all others; `router.ts` finds the operation
 */

import type { Server } from "node:http";
import express from "express";
import { baseUrlOf, isLoopback, isWildcardAddress } from "../../base/addresses.ts";
import { DepositoError } from "../../base/errors.ts";
import { formatSpace, spaceHeader } from "../../base/space-header.ts";
import { allFilesBucket, prefixOf } from "../../catalog/model/object-names.ts";
import { S3Error } from "../../s3-format/errors.ts";
import type { Grant } from "../../service/request/grant.ts";
import { AttemptLimit } from "../admission/attempt-limit.ts";
import { ClientAccess } from "../admission/client-access.ts";
import type { Protocol } from "../admission/request-pipeline.ts";
import { largeResponseBytes } from "../admission/request-queue.ts";
import type { ApiResponse, Exchange } from "../exchange.ts";
import { isPageRequest } from "../headers/browser-display.ts";
import { privateCaching } from "../headers/link-caching.ts";
import { FailedSignIns } from "../observability/failed-sign-ins.ts";
import { type AdmissionControl, type ApiOptions, createAdmissionControl } from "../options.ts";
import { sendPlainPage, standalonePage } from "../pages/plain-page.ts";
import { namesPort } from "../proxy-signs.ts";
import { parseQuery } from "../request-target.ts";
import { varyBy } from "../response.ts";
import { createApiServer } from "../server/server.ts";
import { EventStreams } from "../transfer/event-streams.ts";
import { AdminApi } from "./admin/admin-api.ts";
import { sendAdminError } from "./admin/errors.ts";
import { AlteredRequest, signInFailureOf } from "./auth/signature-mismatch.ts";
import { parseSignatureV2, verifySignatureV2 } from "./auth/signature-v2.ts";
import { parseSignatureV4, type SignedRequest, verifySignatureV4 } from "./auth/signature-v4.ts";
import { type Verified, verifyAnySigner } from "./auth/verify-signer.ts";
import { enforceCors, setDefaultCors } from "./cors/apply.ts";
import { isPreflight, servePreflight, setCorsOfEarlyError } from "./cors/unauthenticated.ts";
import { requireOwner, type S3Exchange, type S3Options } from "./exchange.ts";
import { isFormUpload, postObject } from "./form/post-object.ts";
import { handleHealthProbe, isHealthProbe } from "./minio-compat.ts";
import { unsignedListener } from "./operations/bucket/listen.ts";
import { PublicHandler } from "./public/public-handler.ts";
import { type Address, parseAddress, parseUnsignedAddress } from "./request/address.ts";
import { claimedIdOf, operationOf } from "./request/describe.ts";
import { headerValue } from "./request/header-value.ts";
import { presignedHeaders } from "./request/presigned-headers.ts";
import { resolveKey } from "./request/resolve-key.ts";
import { isUnsigned } from "./request/unsigned.ts";
import { sendEmpty } from "./response/send.ts";
import { formatS3ParserError, sendError } from "./response/send-error.ts";
import { routeRequest } from "./router.ts";
import { ScrapeApi } from "./scrape/scrape-api.ts";
import { sendStsError } from "./sts/errors.ts";
import { isStsCall, serveSts } from "./sts/sts-api.ts";

const adminRoute = "s3 admin";
const stsRoute = "s3 STS";

/** Creates the S3 server. The caller makes it listen, and closes `streams` before the server. */
export function createS3Server(options: S3Options, streams = new EventStreams(options.limits.eventStreams)): Server {
  const admission = options.admission ?? createAdmissionControl(options);
  const protocol = new S3Protocol(options, admission, streams);
  const server = createApiServer({ ...options, app: express(), protocol, admission });
  options.shareLinks?.attach(server);
  return server;
}

class S3Protocol implements Protocol {
  readonly api = "s3";
  readonly operationOf = operationOf;
  readonly claimedIdOf = claimedIdOf;
  readonly formatRawError = formatS3ParserError;
  readonly refusesExpectations = false;
  readonly #options: S3Options;
  readonly #admission: AdmissionControl;
  readonly #streams: EventStreams;
  readonly #access: ClientAccess;
  readonly #publicHandler: PublicHandler;
  readonly #adminApi: AdminApi;
  readonly #scrapeApi: ScrapeApi;
  /**
   * Rate-limits wrong signatures per address. This limit never refuses a correctly signed request; the one for
   * chosen secrets (`verifySigner`) does.
   */
  readonly #authFailures: AttemptLimit;
  readonly #failedSignIns: FailedSignIns;

  constructor(options: S3Options, admission: AdmissionControl, streams: EventStreams) {
    this.#options = options;
    this.#admission = admission;
    this.#streams = streams;
    this.#access = new ClientAccess({ ...options, admission });
    this.#publicHandler = new PublicHandler(options, admission, this.#access);
    this.#adminApi = new AdminApi(options, streams);
    this.#scrapeApi = new ScrapeApi(options, (grant, response) => this.#admit(grant, response));
    const perMinute = options.limits.failedAuthenticationsPerMinute;
    this.#authFailures = new AttemptLimit({ description: "wrong signatures", perMinute, clock: options.clock });
    this.#failedSignIns = new FailedSignIns("s3", options);
  }

  setCorsHeaders(request: Exchange["request"], response: ApiResponse): void {
    setDefaultCors(this.#options, { request, response });
  }

  checkHeaders(): undefined {
    return undefined;
  }

  isHealthCheck(exchange: Exchange): boolean {
    return isHealthProbe(exchange) && !exchange.target.path.includes("/cluster");
  }

  serve(exchange: Exchange): void {
    const onFailure = (failure: unknown): void =>
      void this.#countAuthFailure(failure, exchange)
        .catch(async (error: unknown) => {
          await setCorsOfEarlyError(this.#options, exchange);
          throw error;
        })
        .catch((error: unknown) => this.refuse(error, exchange));
    // The methods that only choose a kind of request are not `async`, which would cost every request two promises.
    try {
      this.#serve(exchange)?.catch(onFailure);
    } catch (failure) {
      onFailure(failure);
    }
  }

  refuse(error: unknown, exchange: Exchange): void {
    if (exchange.response.locals.route === adminRoute && sendAdminError(exchange, error)) return;
    if (exchange.response.locals.route.startsWith(stsRoute) && sendStsError(exchange, error)) return;
    sendError(this.#options, exchange, this.#scrapeApi.explain(error, exchange));
  }

  /**
   * Logs a wrong signature, including that of a form upload, and counts it against the client's address.
   * @throws `error`, or a rate-limit error if the address has too many failures
   */
  async #countAuthFailure(error: unknown, { request, response }: Exchange): Promise<never> {
    const isAuthFailure =
      error instanceof S3Error && /^(?:InvalidAccessKeyId|InvalidToken|SignatureDoesNotMatch)$/.test(error.code);
    if (!isAuthFailure) throw error;
    this.#failedSignIns.log(request, error.details["AWSAccessKeyId"], signInFailureOf(error, request));
    if (!(error instanceof AlteredRequest)) await this.#authFailures.count(request, response);
    throw error;
  }

  /** Takes the requests whose path is not parsed as a bucket and a key. */
  #serve(exchange: Exchange): Promise<void> | undefined {
    const { request, response } = exchange;
    if (isPreflight(request))
      return servePreflight(this.#options, exchange, (name) => this.#publicHandler.findPublic(name, exchange));
    if (request.method === "OPTIONS")
      throw new S3Error("BadRequest", "a preflight request needs the headers Origin and Access-Control-Request-Method");
    if (isHealthProbe(exchange)) {
      response.locals.route = "s3 GET /minio/health";
      return handleHealthProbe(this.#options, exchange);
    }
    if (this.#scrapeApi.isScrape(exchange)) return this.#scrapeApi.serve(exchange);
    if (this.#adminApi.isCall(exchange))
      return this.#serveAdminCall(exchange).then((isCall) => (isCall ? undefined : this.#serveAddressed(exchange)));
    return this.#serveAddressed(exchange);
  }

  /** Parses the bucket and the key, and takes the requests that are about no file. */
  #serveAddressed(exchange: Exchange): Promise<void> | undefined {
    const { request, response, target } = exchange;
    // A public page's query may hold anything, so a listener would otherwise get a page or a listing.
    if (/(?:^|&)events=s3(?::|%3A)/i.test(target.query) && isUnsigned(exchange)) throw unsignedListener();
    const isPublic = isRead(request) && isUnsigned(exchange);
    const { domains } = this.#options.settings;
    const isPathStyle = this.#options.shareLinks?.hasPassed(request) === true;
    const address = isPublic
      ? parseUnsignedAddress(exchange, domains)
      : parseAddress(target, request.headers, domains, { isPathStyle });
    const { bucket, key } = address;
    if (bucket === "" && isStsCall(exchange)) return this.#serveStsCall(exchange, address);
    if (bucket === "" && key === "" && isPublic && isPageRequest(request)) {
      response.locals.route = "s3 public GET /";
      return void redirectToConsole(this.#options, exchange);
    }
    return this.#serveFiles(exchange, address, isPublic);
  }

  /** Takes the requests about buckets and objects. `isPublic` is true for a GET or HEAD without a signature. */
  #serveFiles(exchange: Exchange, address: Address, isPublic: boolean): Promise<void> {
    const { request, response, target } = exchange;
    const { bucket, key } = address;
    if (bucket !== "") response.locals.files = () => [{ name: prefixOf(bucket) + key }];
    if (isRead(request)) limitCaching(exchange, bucket, isPublic);
    // ListParts and ListMultipartUploads belong to an upload, and count as changes. The query of a public page may hold
    // anything, so only their exact form is recognised.
    if (isPublic && !/(?:^|&)(?:uploadId=|uploads=?(?:&|$))/.test(target.query))
      return this.#publicHandler.serve(exchange, address);
    const query = parseQuery(target.query, "events");
    if (isFormUpload(request, key)) return this.#serveFormUpload(exchange, bucket);
    if (bucket !== "" && isUnsigned(exchange)) return this.#publicHandler.serveChange(exchange, address);
    return this.#serveOperation(exchange, address, query);
  }

  async #serveStsCall(exchange: Exchange, address: Address): Promise<void> {
    const { request, response, target } = exchange;
    response.locals.route = stsRoute;
    await enforceCors(this.#options, exchange);
    await serveSts(this.#options, exchange, async (stsBodySha256) => {
      const query = parseQuery(target.query);
      const { grant } = await this.#authenticate({ request, response, target, query, ...address, stsBodySha256 });
      await this.#access.throttleAfterBarrier();
      await this.#admit(grant, response);
      return grant;
    });
  }

  #serveFormUpload(exchange: Exchange, bucket: string): Promise<void> {
    const { response } = exchange;
    response.locals.route = "s3 POST /{bucket}";
    return postObject(this.#options, exchange, bucket, {
      signed: (grant) => this.#admit(grant, response),
      anonymous: async () => (await this.#publicHandler.admitWriter(bucket, exchange)).grant,
    });
  }

  async #serveOperation(exchange: Exchange, address: Address, query: S3Exchange["query"]): Promise<void> {
    const { request, response, target } = exchange;
    const { bucket, key, hosts, bucketOfHost } = address;
    const operation = routeRequest({ request, query, bucket, key });
    response.locals.route = operation.route;
    const { grant, result } = await this.#authenticate({ request, response, target, query, hosts, bucketOfHost });
    await this.#access.throttleAfterBarrier();
    await this.#admit(grant, response);
    if ("origin" in request.headers) await enforceCors(this.#options, exchange, { grant, bucket });
    Object.assign(request.headers, presignedHeaders(query));
    requireOwner(request, grant);
    const space = this.#options.isLent ? this.#options.service.space.lent(grant, prefixOf(bucket)) : undefined;
    if (space !== undefined) response.setHeader(spaceHeader, formatSpace(space));
    const resolved = resolveKey(this.#options, { grant, bucket, key });
    if (resolved !== key) response.locals.files = () => [{ name: prefixOf(bucket) + resolved }];
    const mayBeListing = key === "" && request.method === "GET" && !operation.route.endsWith("?events");
    if (mayBeListing) {
      await this.#admission.largeRequests.acquire(grant.share, response, largeResponseBytes);
      await this.#admission.transfers.next();
    }
    const s3Exchange = {
      ...exchange,
      grant,
      query,
      bucket,
      key: resolved,
      signing: result.signing,
      payload: result.payload,
      largeRequests: this.#admission.largeRequests,
      streams: this.#streams,
    };
    await operation.run(this.#options, s3Exchange);
  }

  /** Returns false if the request is for an object instead. */
  async #serveAdminCall(exchange: Exchange): Promise<boolean> {
    const { request, response, target } = exchange;
    const { route } = response.locals;
    if (isUnsigned(exchange)) return false;
    response.locals.route = adminRoute;
    const address = parseAddress(target, request.headers, this.#options.settings.domains);
    const query = this.#adminApi.queryOf(exchange);
    const { grant, result } = await this.#authenticate({ request, response, target, query, ...address });
    if (await this.#adminApi.meansObject(exchange, grant)) {
      response.locals.route = route;
      return false;
    }
    await this.#access.throttleAfterBarrier();
    await this.#admit(grant, response);
    await enforceCors(this.#options, exchange);
    await this.#adminApi.serve({ ...exchange, ...result, grant, query });
    return true;
  }

  #admit(grant: Grant, response: ApiResponse): Promise<void> {
    return this.#access.admit(grant, response, async () => {
      const { temporaryKey, publicId: clientId, sessionLimits: limits } = grant;
      if (temporaryKey !== undefined) {
        await this.#options.service.authenticate({ clientId, fingerprint: grant.fingerprintFor(limits), limits });
        return;
      }
      const current = await this.#options.service.signer(grant.publicId);
      if (current?.grant.provenBy !== grant.provenBy)
        throw new DepositoError("unauthenticated", "the secret was replaced during the request");
    });
  }

  /**
   * Verifies the signature. Looking up the signer passes the read barrier, so the request sees all earlier acknowledged
   * writes, and a replaced secret is rejected.
   */
  #authenticate(
    signed: SignedRequest & Pick<Exchange, "request" | "response">,
  ): Promise<Verified<Pick<S3Exchange, "signing" | "payload"> & { readonly secret: string }>> {
    const nowMs = this.#options.clock.wallMs();
    const v2 = parseSignatureV2(signed, nowMs);
    // Version 2 signs neither the body nor the query, so a link could be turned into a call.
    if (v2 !== undefined && signed.stsBodySha256 !== undefined)
      throw new S3Error("AccessDenied", "STS calls need a signature of version 4");
    const parsed = v2 ?? parseSignatureV4(signed, nowMs);
    if (parsed === undefined) throw new S3Error("AccessDenied", "Access Denied: the request is not signed");
    const { accessKey, payload } = parsed;
    const { request, query } = signed;
    // Version 2 puts the header into a link under its name in lower case.
    const token =
      headerValue(request.headers["x-amz-security-token"]) ??
      query.get("X-Amz-Security-Token") ??
      query.get("x-amz-security-token");
    return verifyAnySigner(this.#options, signed, { accessKey, token }, (secret) => {
      if ("scope" in parsed) return { secret, payload, signing: verifySignatureV4(parsed, signed, secret) };
      verifySignatureV2(parsed, signed, secret);
      return { secret, payload, signing: undefined };
    });
  }
}

function isRead({ method }: Exchange["request"]): boolean {
  return method === "GET" || method === "HEAD";
}

/** Keeps shared caches from giving the answer to a read to someone who has no right to it. */
function limitCaching({ request, response }: Exchange, bucket: string, isPublic: boolean): void {
  // The same URL names a different bucket for each client, and yet another for anonymous readers.
  varyBy(response, "Authorization");
  if (isPublic || request.headers.authorization !== undefined) return;
  if (bucket === allFilesBucket) response.locals.isShareLink = true;
  // Any other presigned URL is private only by default. The object's own header or `response-cache-control` replaces
  // this one, as at Amazon.
  else response.setHeader("Cache-Control", privateCaching);
}

// Sends a browser that opens the root of the S3 port to the console, as MinIO does.

type Options = Pick<ApiOptions, "config" | "self" | "endpoints" | "s3">;

/** Redirects to the console. If its address is unknown, says what this port is for, and refuses as S3 does. */
function redirectToConsole(options: Options, exchange: Exchange): void {
  const Location = consoleUrlOf(options, exchange.request.host);
  if (Location !== undefined) return sendEmpty(exchange, 307, { Location, "Cache-Control": "no-store" });
  const title = "This is an S3 endpoint";
  const hint =
    options.config.console === false
      ? ""
      : " The console has its own port, which is 9001 by default for <code>deposito server</code>.";
  const advice = `Use this address in an S3 program, or add the name of a public folder to it.${hint}`;
  const page = standalonePage(title, `<main class="words"><h1>${title}</h1><p>${advice}</p></main>`);
  sendPlainPage(exchange, 403, page, "no-store");
}

/**
 * Returns the console's URL for a browser that reached S3 at `host`. Unless it is configured, it is unknown behind a
 * proxy or a port mapping (the port is not this node's own), because the console's port may lead to another server.
 */
export function consoleUrlOf({ config, self, endpoints, s3 }: Options, host: string | undefined): string | undefined {
  if (config.console !== false && config.consoleUrl !== undefined) return `${config.consoleUrl}/console`;
  const local = endpoints?.().find(({ id }) => id === self);
  if (config.console === false || local === undefined || s3 === undefined) return undefined;
  const { api, isSecure } = local;
  if (!namesPort(host, s3.port, isSecure)) return undefined;
  const name = new URL(`http://${host}`).hostname.replace(/^\[|\]$/g, "");
  const sharesHost = api.host === s3.host || isWildcardAddress(api.host);
  if (!sharesHost && isLoopback(api.host) && !isLoopback(name)) return undefined;
  return `${baseUrlOf({ host: sharesHost ? name : api.host, port: api.port }, { isSecure })}/console`;
}
