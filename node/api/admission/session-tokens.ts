/**
 * Issues and opens session tokens, which stand in for a secret or the admin token until they expire (decision 13), and
 * the tokens of S3's temporary keys (decision 56). A token is encrypted (sealed) under the cluster's secret, so
 * every node can open it and no node stores it.
 */

import { maxSecretLength, sessionTokenPrefix } from "../../../client/base/session-token.ts";
import { DepositoError } from "../../base/errors.ts";
import { type RandomSource, systemRandom } from "../../base/random-source.ts";
import { type ClusterSecrets, deriveKeys, seal, unseal } from "../../base/sealing.ts";
import type { SessionLimits } from "../../service/policy/session-limits.ts";

export interface SessionTokensOptions extends ClusterSecrets {
  /** Random and never shown to clients, so a token does not let them test guesses of the cluster's secret. */
  readonly clusterId: string;
  readonly random: Pick<RandomSource, "secret">;
}

/** Whose token it is: the id that is sent with it, the operators', or a browser's that is away at the provider. */
export type SessionOwner = { readonly type: "client"; readonly id: string } | { readonly type: "operator" | "sign-in" };

export interface Session {
  /** `Grant.sessionFingerprint`, or the hash of the admin token. The session ends when that changes. */
  readonly fingerprint: string;
  readonly expiresAtMs: number;
  readonly limits?: SessionLimits | undefined;
}

/** A session for S3. `id` is the parent's, as in its credentials. */
export interface KeySession extends Session {
  readonly id: string;
}

export interface TemporaryKey {
  readonly accessKeyId: string;
  readonly secret: string;
  /** Useless without the secret, so a presigned link may show it. */
  readonly token: string;
}

/** The content of a temporary key's token. */
export interface OpenedKey extends KeySession {
  readonly secret: string;
}

const keyTokenPrefix = "deposito-key.";
/** As at Amazon, where programs tell a temporary key by it. */
const keyIdPrefix = "ASIA";
const keyIdPattern = /^ASIA[0-9A-F]{20}$/;
const maxOpenedTokens = 1000;

export class SessionTokens {
  readonly #options: SessionTokensOptions;
  /** By token. Returning the same `limits` object each time also keeps the principal that was built from it. */
  readonly #opened = new Map<string, { readonly boundTo: string; readonly session: Session }>();
  #keys: Promise<readonly Buffer[]> | undefined;

  constructor(options: SessionTokensOptions) {
    this.#options = options;
  }

  async issue(owner: SessionOwner, { fingerprint, expiresAtMs, limits }: Session): Promise<string> {
    const text =
      limits === undefined ? `${expiresAtMs} ${fingerprint}` : JSON.stringify({ fingerprint, expiresAtMs, limits });
    return await this.#seal(sessionTokenPrefix, text.padEnd(maxSecretLength), associatedData(owner));
  }

  /** @throws {DepositoError} `unauthenticated`: the token has expired, or this cluster did not issue it to `owner` */
  async open(owner: SessionOwner, token: string, nowMs: number): Promise<Session> {
    const session = await this.#unseal(sessionTokenPrefix, token, associatedData(owner));
    if (session === undefined) throw invalidSession();
    if (session.expiresAtMs > nowMs) return session;
    throw new DepositoError("unauthenticated", "the session has expired: sign in again");
  }

  async issueKey({ id, fingerprint, expiresAtMs, limits }: KeySession): Promise<TemporaryKey> {
    const { random } = this.#options;
    const accessKeyId = keyIdPrefix + random.secret(10).toString("hex").toUpperCase();
    const secret = random.secret(20).toString("hex");
    const text = JSON.stringify({ id, fingerprint, expiresAtMs, limits, secret } satisfies OpenedKey);
    return { accessKeyId, secret, token: await this.#seal(keyTokenPrefix, text, `key ${accessKeyId}`) };
  }

  /** Undefined if this cluster did not issue the token with this id. The caller checks the expiry. */
  openKey(accessKeyId: string, token: string): Promise<OpenedKey | undefined> {
    return this.#unseal(keyTokenPrefix, token, `key ${accessKeyId}`) as Promise<OpenedKey | undefined>;
  }

  async #seal(prefix: string, text: string, boundTo: string): Promise<string> {
    const [key = Buffer.alloc(0)] = await this.#currentKeys();
    return prefix + seal(key, text, this.#options.random, boundTo).toString("base64url");
  }

  async #unseal(prefix: string, token: string, boundTo: string): Promise<Session | undefined> {
    const known = this.#opened.get(token);
    if (known?.boundTo === boundTo) return known.session;
    const sealed = Buffer.from(token.slice(prefix.length), "base64url");
    // Decoding skips stray characters and bits.
    if (prefix + sealed.toString("base64url") !== token) return undefined;
    for (const key of await this.#currentKeys()) {
      const text = unseal(key, sealed, boundTo);
      if (text === undefined) continue;
      const session = parseSession(text);
      if (this.#opened.size >= maxOpenedTokens) this.#opened.delete(this.#opened.keys().next().value ?? "");
      this.#opened.set(token, { boundTo, session });
      return session;
    }
    return undefined;
  }

  #currentKeys(): Promise<readonly Buffer[]> {
    return (this.#keys ??= deriveKeys(this.#options, `deposito: sessions of ${this.#options.clusterId}`));
  }
}

function parseSession(text: string): Session {
  if (text.startsWith("{")) return JSON.parse(text) as Session;
  const [expiry, fingerprint = ""] = text.split(" ");
  return { fingerprint, expiresAtMs: Number(expiry) };
}

/**
 * Whether a signature that comes with a token is meant as a temporary key's. A permanent key may come with another
 * service's token, which a program has found in its environment.
 */
export function isTemporaryKey(accessKeyId: string, token: string): boolean {
  return token.startsWith(keyTokenPrefix) || keyIdPattern.test(accessKeyId);
}

export function invalidSession(): DepositoError {
  return new DepositoError("unauthenticated", "the session token is not valid: sign in again");
}

/** Returns an instance with a random key that no other node has. */
export function localSessionTokens(): SessionTokens {
  const [secret = "", clusterId = ""] = [1, 2].map(() => systemRandom.secret(32).toString("base64url"));
  return new SessionTokens({ secret, clusterId, random: systemRandom });
}

function associatedData(owner: SessionOwner): string {
  return owner.type === "client" ? `client ${owner.id}` : owner.type;
}
