/**
 * Hashes and checks the secrets that users choose. Such a secret may be weak, so the catalog stores a slow, salted hash
 * of it. A node computes that hash once for each key, and then compares with what it keeps in memory. A node that can
 * decrypt the key's sealed secret skips the slow hash. Hashes wait in one queue, so wrong guesses at one key would
 * otherwise delay the sign-in with other keys.
 */

import { hash, scrypt, timingSafeEqual } from "node:crypto";
import { promisify } from "node:util";
import { BoundedCache } from "../../base/bounded-cache.ts";
import type { Clock } from "../../base/clock.ts";
import { Semaphore } from "../../base/flow/semaphore.ts";
import type { Sha256 } from "../../base/ids.ts";
import { memoryBudgets } from "../../base/memory-budgets.ts";
import { unlessKeyMissing } from "../../base/sealing.ts";
import type { AccessKey, KeyId } from "../../catalog/tables/access-keys.ts";
import type { SealedSecrets } from "../../encryption/sealed-secrets.ts";

/** Stored hashes depend on these parameters, so they must never change. */
const cost = { N: 2 ** 15, r: 8, p: 1, maxmem: 64 * 1024 * 1024 };
const hashBytes = 32;
const minSecretBytes = 8;
/** The sealed secret must fit into `maxSealedSecretBytes`. */
const maxSecretBytes = 200;

/** What `isValidSecret` accepts, for error messages. */
export const secretRule = `must have ${minSecretBytes} to ${maxSecretBytes} bytes, no control characters, and no space at either end`;

/**
 * Whether the text can be a chosen secret. The length is counted in bytes, as MinIO does. The command line and the
 * console trim a secret, so they could not sign in with one that has outer spaces.
 */
export function isValidSecret(secret: string): boolean {
  const sizeBytes = Buffer.byteLength(secret);
  return sizeBytes >= minSecretBytes && sizeBytes <= maxSecretBytes && !/[\p{Cc}\p{Cs}]|^\s|\s$/u.test(secret);
}

type StoredKey = Pick<AccessKey, "keyId" | "clientId" | "secretHash" | "sealedSecret">;

/** Limits the guesses at one key for one request; see `GuessLimit`. */
export interface GuessGate {
  /** @throws if no guess is left */
  require(): void;
  /** Calls `isRight` if a guess is left, and counts a wrong one. If `isRight` throws, nothing is counted or trusted. */
  evaluate(isRight: () => boolean): boolean;
}

const openGate: GuessGate = { require: () => undefined, evaluate: (isRight) => isRight() };

export class ChosenSecrets {
  /** One hash at a time: each takes 32 MiB, and one of the threads that also serve the disk. */
  readonly #hashing: Semaphore;
  /** Maps the stored hash of each recently verified secret to its SHA-256, which never leaves this process. */
  readonly #verified = new BoundedCache<Sha256, Buffer>(() => memoryBudgets().verifiedSecrets);

  readonly #sealedSecrets: SealedSecrets | undefined;

  constructor(clock: Clock, sealedSecrets?: SealedSecrets) {
    this.#sealedSecrets = sealedSecrets;
    this.#hashing = new Semaphore(1, clock);
  }

  /** Returns the hash to store for a new key. */
  async hash(key: Omit<StoredKey, "secretHash">, secret: string): Promise<Sha256> {
    const release = await this.#hashing.acquire(key.clientId);
    const secretHash = await slowHash(key.keyId, secret).finally(release);
    this.#remember(secretHash, secret);
    return secretHash;
  }

  /** Whether `secret` is the key's secret. @throws what `gate` throws */
  async matches(key: StoredKey, secret: string, gate = openGate): Promise<boolean> {
    if (this.#verified.get(key.secretHash) === undefined && key.sealedSecret !== undefined) {
      const known = await this.#sealedSecrets
        ?.open({ ...key, clientId: key.keyId, isSecretChosen: true })
        .catch(unlessKeyMissing);
      if (known !== undefined) this.#remember(key.secretHash, known);
    }
    const cached = this.#compareCached(key, secret, gate);
    if (cached !== undefined) return cached;
    gate.require();
    const release = await this.#hashing.acquire(key.clientId);
    try {
      // The requests that were ahead in the queue may have found the secret, or used up the guesses.
      return this.#compareCached(key, secret, gate) ?? (await this.#compareSlowly(key, secret, gate));
    } finally {
      release();
    }
  }

  #compareCached({ secretHash }: StoredKey, secret: string, gate: GuessGate): boolean | undefined {
    const known = this.#verified.get(secretHash);
    return known && gate.evaluate(() => timingSafeEqual(known, hash("sha256", secret, "buffer")));
  }

  async #compareSlowly({ keyId, secretHash }: StoredKey, secret: string, gate: GuessGate): Promise<boolean> {
    gate.require();
    // scrypt ignores trailing NUL bytes, so an invalid text could match and then be cached in place of the secret.
    const given = isValidSecret(secret) ? await slowHash(keyId, secret) : undefined;
    const isRight = gate.evaluate(
      () => given !== undefined && timingSafeEqual(Buffer.from(given), Buffer.from(secretHash)),
    );
    if (isRight) this.#remember(secretHash, secret);
    return isRight;
  }

  #remember(secretHash: Sha256, secret: string): void {
    this.#verified.set(secretHash, hash("sha256", secret, "buffer"));
  }
}

/** The key's generated id is the salt, so two keys with the same secret have different hashes and fingerprints. */
export async function slowHash(keyId: KeyId, secret: string): Promise<Sha256> {
  const derive = promisify<string, string, number, typeof cost, Buffer>(scrypt);
  return (await derive(secret, `deposito: key ${keyId}`, hashBytes, cost)).toString("hex") as Sha256;
}
