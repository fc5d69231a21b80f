/**
 * Issues and opens session tokens, which stand in for a secret or the admin token until they expire (decision 13). A
 * token is encrypted (sealed) under the cluster's secret, so every node can open it and no node stores it.
 */

import { maxSecretLength, sessionTokenPrefix } from "../../../client/base/session-token.ts";
import { DepositoError } from "../../base/errors.ts";
import { type RandomSource, systemRandom } from "../../base/random-source.ts";
import { type ClusterSecrets, deriveKeys, seal, unseal } from "../../base/sealing.ts";

export interface SessionTokensOptions extends ClusterSecrets {
  /** Random and never shown to clients, so a token does not let them test guesses of the cluster's secret. */
  readonly clusterId: string;
  readonly random: Pick<RandomSource, "secret">;
}

/** Whose token it is: the id that is sent with it, or the operators'. */
export type SessionOwner = { readonly type: "client"; readonly id: string } | { readonly type: "operator" };

/** The content of a token. */
export interface Session {
  /** `Grant.sessionFingerprint`, or the hash of the admin token. The session ends when that changes. */
  readonly fingerprint: string;
  readonly expiresAtMs: number;
}

export class SessionTokens {
  readonly #options: SessionTokensOptions;
  #keys: Promise<readonly Buffer[]> | undefined;

  constructor(options: SessionTokensOptions) {
    this.#options = options;
  }

  async issue(owner: SessionOwner, { fingerprint, expiresAtMs }: Session): Promise<string> {
    const [key = Buffer.alloc(0)] = await this.#currentKeys();
    const text = `${expiresAtMs} ${fingerprint}`.padEnd(maxSecretLength);
    const sealed = seal(key, text, this.#options.random, associatedData(owner));
    return `${sessionTokenPrefix}${sealed.toString("base64url")}`;
  }

  /** @throws {DepositoError} `unauthenticated`: the token has expired, or this cluster did not issue it to `owner` */
  async open(owner: SessionOwner, token: string, nowMs: number): Promise<Session> {
    const sealed = Buffer.from(token.slice(sessionTokenPrefix.length), "base64url");
    for (const key of await this.#currentKeys()) {
      const [expiry, fingerprint] = unseal(key, sealed, associatedData(owner))?.split(" ") ?? [];
      if (fingerprint === undefined) continue;
      const expiresAtMs = Number(expiry);
      if (expiresAtMs > nowMs) return { fingerprint, expiresAtMs };
      throw new DepositoError("unauthenticated", "the session has expired: sign in again");
    }
    throw invalidSession();
  }

  #currentKeys(): Promise<readonly Buffer[]> {
    return (this.#keys ??= deriveKeys(this.#options, `deposito: sessions of ${this.#options.clusterId}`));
  }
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
  return owner.type === "client" ? `client ${owner.id}` : "operator";
}
