import type { Server } from "node:http";
import express from "express";
import { DepositoError } from "../../base/errors.ts";
import type { Grant } from "../../depot/grant.ts";
import { AttemptLimit } from "../attempt-limit.ts";
import { ClientAccess } from "../client-access.ts";
import { type DoorShares, newDoorShares } from "../context.ts";
import type { Exchange, Reply } from "../exchange.ts";
import { varyBy } from "../reply.ts";
import type { Protocol } from "../request.ts";
import { createDoorServer } from "../server.ts";
import { parseQuery } from "../target.ts";
import { longAnswerBytes } from "../waiting-line.ts";
import { sendNothing } from "./answer.ts";
import { fieldsFrom } from "./attributes.ts";
import { describeToPages, isPreflight, preflightHeaders } from "./cors.ts";
import { S3Error } from "./errors.ts";
import { prefixOf, requireOwner, type S3Exchange, type S3Options } from "./exchange.ts";
import { answerFailure, describeRefusal } from "./failures.ts";
import { isForm, postObject } from "./form/post-object.ts";
import { answerProbe, explainAdmin, isProbe, refuseWatch } from "./minio.ts";
import { applyRules } from "./operations/bucket-cors.ts";
import { chooseOperation } from "./operations.ts";
import { PublicDoor } from "./public/public-door.ts";
import { isUnsigned } from "./public/public-query.ts";
import { readSignature, type SignedRequest, verify } from "./signature.ts";
import { readPlainSignature, verifyPlain } from "./signature-v2.ts";
import { isStsCall, refuseStsCall } from "./sts.ts";
import { addressIn, unsignedAddress } from "./target.ts";

/**
 * Header fields that SDKs move into the query when they make a link. Checksums among them are of the empty body that the SDK had then, and the
 * rest belongs to the signature.
 */
const fieldsOfLinks =
  /^x-amz-(?!(?:algorithm|credential|date|expires|signedheaders|signature|security-token|content-sha256|checksum-(?:crc|md5|sha|xxhash).*|sdk-.*)$)/i;

/**
 * The door for programs that speak S3, over the same depot as the other one: it keeps nothing itself.
 *
 *   Requests ─► signature ─► a place of its client ─► operation ─► Depot
 *
 * The server does not listen yet.
 */
export function createS3Door(options: S3Options): Server {
  const shares = options.shares ?? newDoorShares(options);
  const protocol = new S3Protocol(options, shares);
  return createDoorServer({ ...options, app: express(), protocol, shares });
}

class S3Protocol implements Protocol {
  readonly describeRefusal = describeRefusal;
  readonly refusesExpectations = false;
  readonly describeToPages = describeToPages;
  readonly #options: S3Options;
  readonly #shares: DoorShares;
  readonly #access: ClientAccess;
  readonly #everyone: PublicDoor;
  /** Of signatures that are wrong. Whoever has the right secret gets in, however many of them came from the same address. */
  readonly #failures: AttemptLimit;

  constructor(options: S3Options, shares: DoorShares) {
    this.#options = options;
    this.#shares = shares;
    this.#access = new ClientAccess({ ...options, shares });
    this.#everyone = new PublicDoor(options, shares, this.#access);
    const perMinute = options.limits.failedAuthenticationsPerMinute;
    this.#failures = new AttemptLimit({ what: "wrong signatures", perMinute, clock: options.clock });
  }

  refusalOf(): undefined {
    return undefined;
  }

  isHealthCheck(exchange: Exchange): boolean {
    return isProbe(exchange) && !exchange.target.path.includes("/cluster");
  }

  exceedShare(): Promise<never> {
    return Promise.reject(new S3Error("SlowDown", "Please reduce your request rate."));
  }

  serve(exchange: Exchange): void {
    this.#serve(exchange)
      .catch((error: unknown) => this.#noted(error, exchange))
      .catch((error: unknown) => this.refuse(error, exchange));
  }

  refuse(error: unknown, exchange: Exchange): void {
    answerFailure(this.#options, exchange, explainAdmin(exchange, error));
  }

  /** Counts a wrong signature, of a form too, against the address that it came from. @throws `error`, or that there are too many */
  async #noted(error: unknown, { request, response }: Exchange): Promise<never> {
    const isWrong = error instanceof S3Error && /^(?:InvalidAccessKeyId|SignatureDoesNotMatch)$/.test(error.code);
    if (isWrong) await this.#failures.count(request, response);
    throw error;
  }

  async #serve(exchange: Exchange): Promise<void> {
    const { request, response, target } = exchange;
    if (isPreflight(request)) return await this.#answerPreflight(exchange);
    if (isProbe(exchange)) {
      response.locals.route = "s3 GET /minio/health";
      return answerProbe(this.#options, exchange);
    }
    refuseWatch(exchange);
    const isRead = /^(?:GET|HEAD)$/.test(request.method);
    const isPublic = isRead && isUnsigned(exchange);
    const { domains } = this.#options.settings;
    const address = isPublic ? unsignedAddress(exchange, domains) : addressIn(target, request.headers, domains);
    const { bucket, key } = address;
    if (bucket === "" && isStsCall(exchange)) {
      response.locals.route = "s3 STS";
      return refuseStsCall(exchange);
    }
    if (bucket !== "") response.locals.files = () => [{ name: prefixOf(bucket) + key }];
    // The same address names another bucket for each client, and another for everyone.
    if (isRead) varyBy(response, "Authorization");
    if (isPublic) return await this.#everyone.serve(exchange, address);
    const query = parseQuery(target.query);
    if (isForm(request, key)) {
      response.locals.route = "s3 POST /{bucket}";
      return postObject(this.#options, exchange, bucket, (grant) => this.#letIn(grant, response));
    }
    const operation = chooseOperation({ request, query, bucket, key });
    response.locals.route = operation.route;
    const { grant, signing, payload } = await this.#authenticate({ request, target, query, ...address });
    await this.#access.barrierPassed();
    this.#letIn(grant, response);
    Object.assign(request.headers, fieldsFrom(query, fieldsOfLinks));
    requireOwner(request, grant);
    if (key === "" && request.method === "GET") {
      await this.#shares.long.enter(grant.clientId, response, longAnswerBytes);
      await this.#shares.transfers.next();
    }
    const whole = { ...exchange, grant, query, bucket, key, signing, payload, long: this.#shares.long };
    if (request.headers.origin !== undefined) applyRules(this.#options, whole);
    await operation.run(this.#options, whole);
  }

  async #answerPreflight(exchange: Exchange): Promise<void> {
    const address = unsignedAddress(exchange, this.#options.settings.domains);
    const byRules = await this.#everyone.preflight(exchange, address);
    sendNothing(exchange, 200, byRules ?? preflightHeaders(exchange.request));
  }

  #letIn(grant: Grant, response: Reply): void {
    this.#access.letIn(grant, response, async () => {
      const now = await this.#options.depot.signer(grant.keyId);
      if (now?.grant.provenBy !== grant.provenBy)
        throw new DepositoError("unauthenticated", "the secret was replaced meanwhile");
    });
  }

  /** Passes the read barrier: what was acknowledged before is seen, and a secret that was replaced opens nothing. */
  async #authenticate(signed: SignedRequest): Promise<Pick<S3Exchange, "grant" | "signing" | "payload">> {
    const nowMs = this.#options.clock.wallMs();
    const plain = readPlainSignature(signed, nowMs);
    const stated = plain ?? readSignature(signed, nowMs);
    if (stated === undefined) throw new S3Error("AccessDenied", "Access Denied: the request is not signed");
    const { accessKey, payload } = stated;
    const known = await this.#options.depot.signer(accessKey);
    if (known === undefined)
      throw new S3Error("InvalidAccessKeyId", "The AWS Access Key Id you provided does not exist in our records.", {
        AWSAccessKeyId: accessKey,
      });
    const { grant, secret } = known;
    if ("scope" in stated) return { grant, signing: verify(stated, signed, secret), payload };
    verifyPlain(stated, signed, secret);
    return { grant, signing: undefined, payload };
  }
}
