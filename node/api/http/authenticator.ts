/**
 * Authenticates HTTP API requests: clients with HTTP Basic (RFC 7617), and operators with a Bearer token (RFC 6750) or
 * as root or an administrator in Basic. A session token can take the place of the secret or of the Bearer token.
 */

import { createHash, timingSafeEqual } from "node:crypto";
import type { Socket } from "node:net";
import type { Request, Response } from "express";
import { isSessionToken } from "../../../client/base/session-token.ts";
import { DepositoError, hasCode } from "../../base/errors.ts";
import { invariant } from "../../base/invariant.ts";
import { deriveRotatedCredentials } from "../../service/access/derived-credentials.ts";
import type { Sender } from "../../service/access/guess-limit.ts";
import type { Credentials, Grant, Proof } from "../../service/request/grant.ts";
import type { Service } from "../../service/service.ts";
import type { OptimisticGrant } from "../../service/types.ts";
import { AttemptLimit } from "../admission/attempt-limit.ts";
import { hasDuplicateHeader } from "../admission/request-pipeline.ts";
import { senderOf } from "../admission/sender.ts";
import {
  invalidSession,
  localSessionTokens,
  type Session,
  type SessionOwner,
  type SessionTokens,
} from "../admission/session-tokens.ts";
import { idempotencyKeyOf } from "../headers/idempotency-key.ts";
import { FailedSignIns, hasCredentials } from "../observability/failed-sign-ins.ts";
import type { ApiOptions } from "../options.ts";
import { isForgeable } from "./cors-policy.ts";
import type { AuthRule } from "./route.ts";

/** The sender of a request. It is identified only if the route's `AuthRule` requires that. */
export type Caller =
  | { readonly type: "anyone" }
  | { readonly type: "client"; readonly grant: Grant }
  /** `grant` is set if the operator signed in as root or as an administrator. */
  | { readonly type: "operator"; readonly grant?: Grant };

type Authorization = ({ readonly type: "basic" } & Credentials) | { readonly type: "bearer"; readonly token: string };

const basicChallenge = 'Basic realm="deposito", charset="UTF-8"';
/**
 * The challenge for requests from page scripts. Its scheme is unknown to browsers, so they do not show their own login
 * dialog over the page.
 */
const scriptChallenge = `X-${basicChallenge}`;
const bearerChallenge = 'Bearer realm="deposito"';
const challenges: Readonly<Record<AuthRule, readonly string[]>> = {
  none: [],
  client: [basicChallenge],
  // Basic is not offered, so that no browser asks for the root key here and then stores it.
  operator: [bearerChallenge],
  either: [basicChallenge, bearerChallenge],
};

/**
 * Only failed attempts count towards an address's rate limit, which never refuses valid credentials. Chosen secrets have
 * a stricter limit in the service (`guess-limit.ts`).
 */
export class Authenticator {
  readonly #service: Pick<Service, "authenticate" | "authenticateOptimistically">;
  readonly #adminTokenHashes: readonly Buffer[];
  readonly #failures: AttemptLimit;
  readonly #failedSignIns: FailedSignIns;
  readonly #sessions: SessionTokens;
  readonly #clock: ApiOptions["clock"];
  /** A long request is authenticated more than once. */
  readonly #resumed = new WeakMap<Response, Session>();
  /** Caches the parsed credentials of each connection, since most connections send the same ones with every request. */
  readonly #lastByConnection = new WeakMap<Socket, { readonly field: string; readonly authorization: Authorization }>();

  constructor({
    service,
    config: { adminToken, otherAdminToken = adminToken },
    limits: { failedAuthenticationsPerMinute: perMinute },
    clock,
    logger,
    sessions = localSessionTokens(),
  }: Pick<ApiOptions, "config" | "limits" | "clock" | "logger" | "sessions"> & {
    readonly service: Pick<Service, "authenticate" | "authenticateOptimistically" | "isKnownId">;
  }) {
    this.#service = service;
    this.#sessions = sessions;
    this.#clock = clock;
    this.#adminTokenHashes = [adminToken, otherAdminToken].map(sha256);
    this.#failures = new AttemptLimit({ description: "failed authentications", perMinute, clock });
    this.#failedSignIns = new FailedSignIns("api", { service, clock, logger });
  }

  /**
   * Authenticates a request according to `rule`. With `replacesSecret`, the previous secret is also accepted together
   * with the `Idempotency-Key` that replaced it, because the response with the new secret may have been lost.
   * @throws {DepositoError} `unauthenticated`, with `WWW-Authenticate`; `forbidden`: valid credentials of the wrong
   * kind; `too-many-requests`: wrong credentials from an address that is over its limit; `no-quorum`.
   */
  async authenticate(request: Request, response: Response, rule: AuthRule, replacesSecret = false): Promise<Caller> {
    if (rule === "none") return { type: "anyone" };
    try {
      const authorization = this.#authorizationOf(request);
      const caller = await this.#identify({ request, response }, authorization, rule, replacesSecret);
      if (rule !== "either" && caller.type !== rule) throw wrongCallerType(rule, caller);
      return caller;
    } catch (error) {
      throw await this.#handleFailure(error, request, response, rule);
    }
  }

  /**
   * Authenticates against this node's catalog, without the read barrier. For routes with `handleOptimistically` (`route.ts`).
   * @throws {DepositoError} the same errors as `authenticate`; `confirm` throws them too.
   */
  async authenticateOptimistically(request: Request, response: Response): Promise<OptimisticGrant> {
    try {
      const authorization = this.#authorizationOf(request);
      if (authorization.type === "bearer") {
        await this.#verifyOperator(authorization.token, response);
        throw wrongCallerType("client", { type: "operator" });
      }
      const proof = await this.#proofOf(authorization, response);
      const { grant, confirm } = await this.#service.authenticateOptimistically(proof, senderOf(request));
      // The log checks the secret behind a session, but not whether the session has been ended through another node.
      if ("fingerprint" in proof) await confirm();
      const handleFailure = async (error: unknown) => {
        throw await this.#handleFailure(error, request, response, "client");
      };
      return { grant, confirm: () => confirm().catch(handleFailure) };
    } catch (error) {
      throw await this.#handleFailure(error, request, response, "client");
    }
  }

  /**
   * Returns a session token for the sender of an authenticated request. `grant` is undefined for the admin token.
   * @throws {DepositoError} `forbidden`: the request has a session token, which could otherwise be renewed for ever.
   */
  async openSession(request: Request, grant: Grant | undefined, expiresAtMs: number): Promise<string> {
    const authorization = this.#authorizationOf(request);
    const secret = authorization.type === "basic" ? authorization.secret : authorization.token;
    if (isSessionToken(secret))
      throw new DepositoError("forbidden", "a session cannot open another: send the secret or the admin token");
    if (authorization.type === "bearer")
      return await this.#sessions.issue(
        { type: "operator" },
        { fingerprint: sha256(secret).toString("hex"), expiresAtMs },
      );
    invariant(grant !== undefined, () => "a client was authenticated without a grant");
    const fingerprint = grant.sessionFingerprint;
    return await this.#sessions.issue({ type: "client", id: authorization.clientId }, { fingerprint, expiresAtMs });
  }

  async #identify(
    { request, response }: { readonly request: Request; readonly response: Response },
    authorization: Authorization,
    rule: AuthRule,
    replacesSecret: boolean,
  ): Promise<Caller> {
    if (authorization.type === "bearer") {
      await this.#verifyOperator(authorization.token, response);
      return { type: "operator" };
    }
    const proof = await this.#proofOf(authorization, response);
    const sender = senderOf(request);
    const grant =
      rule === "either"
        ? await this.#authenticateObserver(proof, sender)
        : await this.#authenticateClient(proof, sender, replacesSecret ? idempotencyKeyOf(request) : undefined);
    if (rule === "client" || !grant.isOperator) return { type: "client", grant };
    // `corsOrigins` trusts a page with files, which is no reason to let it use a stored root key for the cluster.
    if (isForgeable(request))
      throw new DepositoError("forbidden", "a page from another origin must send X-Requested-With to act as operator");
    return { type: "operator", grant };
  }

  /**
   * For the routes that only report on the cluster. Operators need those most when there is no quorum, so the root key
   * is then checked against this node's catalog alone.
   */
  async #authenticateObserver(proof: Proof, sender: Sender): Promise<Grant> {
    const { grant, confirm } = await this.#service.authenticateOptimistically(proof, sender);
    try {
      await confirm();
    } catch (error) {
      if (!grant.isRoot || !hasCode(error, "no-quorum")) throw error;
    }
    return grant;
  }

  /** `key` is the idempotency key of a request whose earlier attempt may already have replaced the secret. */
  async #authenticateClient(proof: Proof, sender: Sender, key: string | undefined): Promise<Grant> {
    try {
      return await this.#service.authenticate(proof, sender);
    } catch (error) {
      const mayBeRetry = hasCode(error, "unauthenticated") && "secret" in proof;
      const next = mayBeRetry ? deriveRotatedCredentials(key, proof) : undefined;
      if (next === undefined) throw error;
      return await this.#service.authenticate(next, sender);
    }
  }

  /** Logs a failure, counts it against its address, sets `WWW-Authenticate`, and returns the error to throw. */
  async #handleFailure(error: unknown, request: Request, response: Response, rule: AuthRule): Promise<unknown> {
    if (!hasCode(error, "unauthenticated")) return error;
    if (hasCredentials(request)) {
      this.#failedSignIns.log(request, claimedIdOf(request), error.message);
      await this.#failures.count(request, response);
    }
    const isScript = "x-requested-with" in request.headers;
    response.setHeader(
      "WWW-Authenticate",
      challenges[rule].map((challenge) => (isScript && challenge === basicChallenge ? scriptChallenge : challenge)),
    );
    return error;
  }

  /** @throws {DepositoError} `unauthenticated`: the field is missing, repeated or malformed. */
  #authorizationOf({ headers, rawHeaders, socket }: Request): Authorization {
    const field = headers.authorization;
    if (field === undefined) throw new DepositoError("unauthenticated", "no credentials were sent");
    // `node:http` keeps the first of two fields, which may not be the one that was meant.
    if (hasDuplicateHeader(rawHeaders, "authorization")) {
      throw new DepositoError("unauthenticated", "the Authorization field was sent more than once");
    }
    const last = this.#lastByConnection.get(socket);
    if (last?.field === field) return last.authorization;
    const authorization = parseAuthorization(field);
    this.#lastByConnection.set(socket, { field, authorization });
    return authorization;
  }

  async #verifyOperator(token: string, response: Response): Promise<void> {
    const isAdminToken = (hash: Buffer) => this.#adminTokenHashes.some((known) => timingSafeEqual(hash, known));
    if (isAdminToken(sha256(token))) return;
    if (!isSessionToken(token)) throw new DepositoError("unauthenticated", "the Bearer token is not the admin token");
    const { fingerprint } = await this.#resumeSession({ type: "operator" }, token, response);
    if (!isAdminToken(Buffer.from(fingerprint, "hex"))) throw invalidSession();
  }

  async #proofOf(credentials: Credentials, response: Response): Promise<Proof> {
    const { clientId, secret } = credentials;
    if (!isSessionToken(secret)) return credentials;
    const { fingerprint, limits } = await this.#resumeSession({ type: "client", id: clientId }, secret, response);
    return { clientId, fingerprint, limits };
  }

  /** Opens a token. Its expiry limits the start of a request, so the check after a long body accepts it again. */
  async #resumeSession(owner: SessionOwner, token: string, response: Response): Promise<Session> {
    const session = this.#resumed.get(response) ?? (await this.#sessions.open(owner, token, this.#clock.wallMs()));
    this.#resumed.set(response, session);
    response.locals.expiresAtMs = session.expiresAtMs;
    return session;
  }
}

/**
 * Returns the client's id and secret from an already authenticated request.
 * @throws {DepositoError} `forbidden`: the request has a session token instead.
 */
export function credentialsOf({ headers }: Request): Credentials {
  const authorization = parseAuthorization(headers.authorization ?? "");
  invariant(authorization.type === "basic", () => "a client was authenticated with a token");
  if (isSessionToken(authorization.secret))
    throw new DepositoError("forbidden", "a session token is not enough for this request: send the secret itself");
  return authorization;
}

/** Whether an already authenticated request has the admin token, or a session that the token has opened. */
export function hasAdminToken({ headers }: Request): boolean {
  return bearer.test(headers.authorization ?? "");
}

/** The id in the request's credentials, if they have one. It has not been verified. */
export function claimedIdOf({ headers }: Request): string | undefined {
  return parseBasic(headers.authorization ?? "")?.clientId;
}

const basic = /^basic +([A-Za-z0-9+/]+={0,2})$/i;
// RFC 6750 forbids spaces in a token, but the configuration allows any passphrase.
const bearer = /^bearer +([\x21-\x7e][\x20-\x7e]*)$/i;

/** @throws {DepositoError} `unauthenticated`: malformed. */
function parseAuthorization(field: string): Authorization {
  const token = bearer.exec(field)?.[1];
  if (token !== undefined) return { type: "bearer", token };
  const credentials = parseBasic(field);
  if (credentials === undefined)
    throw new DepositoError("unauthenticated", "the Authorization field must be Basic (clientId:secret) or Bearer");
  return { type: "basic", ...credentials };
}

function parseBasic(field: string): Credentials | undefined {
  const pair = Buffer.from(basic.exec(field)?.[1] ?? "", "base64").toString("utf8");
  const colon = pair.indexOf(":");
  return colon === -1 ? undefined : { clientId: pair.slice(0, colon), secret: pair.slice(colon + 1) };
}

function wrongCallerType(rule: AuthRule, caller: Caller): DepositoError {
  const owner = caller.type === "operator" ? "an operator" : "a client";
  return new DepositoError("forbidden", `this route is for ${rule}s; the credentials are ${owner}'s`);
}

function sha256(text: string): Buffer {
  return createHash("sha256").update(text).digest();
}
