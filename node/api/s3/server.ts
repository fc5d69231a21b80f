/**
 * The entry point of the S3 API: authenticates each request, applies admission limits and runs its operation. It stores
 * nothing itself, and calls the same service as the HTTP API.
 *
 *   request ─► signature check ─► per-client admission ─► operation ─► Service
 */

import type { Server } from "node:http";
import express from "express";
import { DepositoError } from "../../base/errors.ts";
import type { Grant } from "../../service/request/grant.ts";
import { AttemptLimit } from "../admission/attempt-limit.ts";
import { ClientAccess } from "../admission/client-access.ts";
import type { Protocol } from "../admission/request-pipeline.ts";
import { largeResponseBytes } from "../admission/request-queue.ts";
import type { ApiResponse, Exchange } from "../exchange.ts";
import { isPageRequest } from "../headers/browser-display.ts";
import { FailedSignIns } from "../observability/failed-sign-ins.ts";
import { type AdmissionControl, createAdmissionControl } from "../options.ts";
import { parseQuery } from "../request-target.ts";
import { varyBy } from "../response.ts";
import { createApiServer } from "../server/server.ts";
import { parseSignatureV2, verifySignatureV2 } from "./auth/signature-v2.ts";
import { parseSignatureV4, type SignedRequest, verifySignatureV4 } from "./auth/signature-v4.ts";
import { verifySigner } from "./auth/verify-signer.ts";
import { redirectToConsole } from "./console-redirect.ts";
import { S3Error } from "./errors.ts";
import { prefixOf, requireOwner, type S3Exchange, type S3Options } from "./exchange.ts";
import { isFormUpload, postObject } from "./form/post-object.ts";
import { handleHealthProbe, isHealthProbe, mapAdminApiError, refuseWatch } from "./minio-compat.ts";
import { toHeaders } from "./object/attributes.ts";
import { applyCorsRules } from "./operations/bucket/cors.ts";
import { PublicHandler } from "./public/public-handler.ts";
import { parseAddress, parseUnsignedAddress } from "./request/address.ts";
import { isUnsigned } from "./request/unsigned.ts";
import { isPreflight, preflightHeaders, setCorsHeaders } from "./response/default-cors.ts";
import { sendEmpty } from "./response/send.ts";
import { formatS3ParserError, sendError } from "./response/send-error.ts";
import { routeRequest } from "./router.ts";
import { isStsCall, refuseStsCall } from "./sts.ts";

/**
 * The headers that SDKs move into the query of a presigned URL. Excludes the parameters of the signature itself, and
 * checksums, which the SDK computed over an empty body when it signed the URL.
 */
const presignedHeaderPattern =
  /^x-amz-(?!(?:algorithm|credential|date|expires|signedheaders|signature|security-token|content-sha256|checksum-(?:crc|md5|sha|xxhash).*|sdk-.*)$)/i;

/** Creates the S3 server. The caller makes it listen. */
export function createS3Server(options: S3Options): Server {
  const admission = options.admission ?? createAdmissionControl(options);
  const protocol = new S3Protocol(options, admission);
  const server = createApiServer({ ...options, app: express(), protocol, admission });
  options.shareLinks?.attach(server);
  return server;
}

class S3Protocol implements Protocol {
  readonly formatRawError = formatS3ParserError;
  readonly refusesExpectations = false;
  readonly #options: S3Options;
  readonly #admission: AdmissionControl;
  readonly #access: ClientAccess;
  readonly #publicHandler: PublicHandler;
  /**
   * Rate-limits wrong signatures per address. This limit never refuses a correctly signed request; the one for
   * chosen secrets (`verifySigner`) does.
   */
  readonly #authFailures: AttemptLimit;
  readonly #failedSignIns: FailedSignIns;

  constructor(options: S3Options, admission: AdmissionControl) {
    this.#options = options;
    this.#admission = admission;
    this.#access = new ClientAccess({ ...options, admission });
    this.#publicHandler = new PublicHandler(options, admission, this.#access);
    const perMinute = options.limits.failedAuthenticationsPerMinute;
    this.#authFailures = new AttemptLimit({ description: "wrong signatures", perMinute, clock: options.clock });
    this.#failedSignIns = new FailedSignIns("s3", options);
  }

  setCorsHeaders(request: Exchange["request"], response: ApiResponse): void {
    setCorsHeaders(request, response, this.#options.settings.corsOrigins);
  }

  checkHeaders(): undefined {
    return undefined;
  }

  isHealthCheck(exchange: Exchange): boolean {
    return isHealthProbe(exchange) && !exchange.target.path.includes("/cluster");
  }

  admitOverLimit(): Promise<never> {
    return Promise.reject(new S3Error("SlowDown", "Please reduce your request rate."));
  }

  serve(exchange: Exchange): void {
    this.#serve(exchange)
      .catch((error: unknown) => this.#countAuthFailure(error, exchange))
      .catch((error: unknown) => this.refuse(error, exchange));
  }

  refuse(error: unknown, exchange: Exchange): void {
    sendError(this.#options, exchange, mapAdminApiError(exchange, error));
  }

  /**
   * Logs a wrong signature, including that of a form upload, and counts it against the client's address.
   * @throws `error`, or a rate-limit error if the address has too many failures
   */
  async #countAuthFailure(error: unknown, { request, response }: Exchange): Promise<never> {
    const isAuthFailure = error instanceof S3Error && /^(?:InvalidAccessKeyId|SignatureDoesNotMatch)$/.test(error.code);
    if (!isAuthFailure) throw error;
    this.#failedSignIns.log(request, error.details["AWSAccessKeyId"], error.code);
    await this.#authFailures.count(request, response);
    throw error;
  }

  async #serve(exchange: Exchange): Promise<void> {
    const { request, response, target } = exchange;
    if (isPreflight(request)) return await this.#handlePreflight(exchange);
    if (request.method === "OPTIONS")
      throw new S3Error("BadRequest", "a preflight request needs the headers Origin and Access-Control-Request-Method");
    if (isHealthProbe(exchange)) {
      response.locals.route = "s3 GET /minio/health";
      return handleHealthProbe(this.#options, exchange);
    }
    refuseWatch(exchange);
    const isRead = /^(?:GET|HEAD)$/.test(request.method);
    const isPublic = isRead && isUnsigned(exchange);
    const { domains } = this.#options.settings;
    const address = isPublic ? parseUnsignedAddress(exchange, domains) : parseAddress(target, request.headers, domains);
    const { bucket, key } = address;
    if (bucket === "" && isStsCall(exchange)) {
      response.locals.route = "s3 STS";
      return refuseStsCall(exchange);
    }
    if (bucket === "" && key === "" && isPublic && isPageRequest(request)) {
      response.locals.route = "s3 public GET /";
      return redirectToConsole(this.#options, exchange);
    }
    if (bucket !== "") response.locals.files = () => [{ name: prefixOf(bucket) + key }];
    // The same URL names a different bucket for each client, and yet another for anonymous readers.
    if (isRead) varyBy(response, "Authorization");
    if (isPublic) return await this.#publicHandler.serve(exchange, address);
    const query = parseQuery(target.query);
    if (isFormUpload(request, key)) {
      response.locals.route = "s3 POST /{bucket}";
      return postObject(this.#options, exchange, bucket, (grant) => this.#admit(grant, response));
    }
    const operation = routeRequest({ request, query, bucket, key });
    response.locals.route = operation.route;
    const { grant, signing, payload } = await this.#authenticate({ request, target, query, ...address });
    await this.#access.throttleAfterBarrier();
    this.#admit(grant, response);
    Object.assign(request.headers, toHeaders(query, presignedHeaderPattern));
    requireOwner(request, grant);
    if (key === "" && request.method === "GET") {
      await this.#admission.largeRequests.acquire(grant.clientId, response, largeResponseBytes);
      await this.#admission.transfers.next();
    }
    const s3Exchange = {
      ...exchange,
      grant,
      query,
      bucket,
      key,
      signing,
      payload,
      largeRequests: this.#admission.largeRequests,
    };
    if (request.headers.origin !== undefined) applyCorsRules(this.#options, s3Exchange);
    await operation.run(this.#options, s3Exchange);
  }

  async #handlePreflight(exchange: Exchange): Promise<void> {
    const address = parseUnsignedAddress(exchange, this.#options.settings.domains);
    const ruleHeaders = await this.#publicHandler.preflight(exchange, address);
    sendEmpty(exchange, 200, ruleHeaders ?? preflightHeaders(exchange.request));
  }

  #admit(grant: Grant, response: ApiResponse): void {
    this.#access.admit(grant, response, async () => {
      const current = await this.#options.service.signer(grant.publicId);
      if (current?.grant.provenBy !== grant.provenBy)
        throw new DepositoError("unauthenticated", "the secret was replaced during the request");
    });
  }

  /**
   * Verifies the signature. Looking up the signer passes the read barrier, so the request sees all earlier acknowledged
   * writes, and a replaced secret is rejected.
   */
  async #authenticate(
    signed: SignedRequest & Pick<Exchange, "request">,
  ): Promise<Pick<S3Exchange, "grant" | "signing" | "payload">> {
    const nowMs = this.#options.clock.wallMs();
    const v2 = parseSignatureV2(signed, nowMs);
    const parsed = v2 ?? parseSignatureV4(signed, nowMs);
    if (parsed === undefined) throw new S3Error("AccessDenied", "Access Denied: the request is not signed");
    const { accessKey, payload } = parsed;
    const { grant, result } = await verifySigner(this.#options.service, signed.request, accessKey, (secret) => {
      if ("scope" in parsed) return verifySignatureV4(parsed, signed, secret);
      verifySignatureV2(parsed, signed, secret);
      return undefined;
    });
    return { grant, signing: result, payload };
  }
}
