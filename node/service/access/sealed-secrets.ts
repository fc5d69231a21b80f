/**
 * Encrypts (seals) and decrypts the client secrets that the catalog stores for verifying S3 signatures. The key is
 * derived from the cluster secret, so a catalog or a backup alone reveals no secret.
 */

import { hash } from "node:crypto";
import type { Sha256 } from "../../base/ids.ts";
import type { RandomSource } from "../../base/random-source.ts";
import { type ClusterSecrets, deriveKeys, seal, unseal } from "../../base/sealing.ts";
import type { ClientRecord } from "../../catalog/model/types.ts";
import type { AccessKey } from "../../catalog/tables/access-keys.ts";

export interface SealedSecretsOptions extends ClusterSecrets {
  readonly random: Pick<RandomSource, "secret">;
}

/** The secret fields of a client, or of an access key with the key's id as `clientId`. */
export type SealedRow = Pick<ClientRecord, "clientId" | "secretHash" | "sealedSecret"> &
  Pick<AccessKey, "isSecretChosen">;

const maxCachedSecrets = 1000;
/** An input to key derivation; it must never change. */
const purpose = "deposito: clients' secrets";

export class SealedSecrets {
  readonly #options: SealedSecretsOptions;
  #keys: Promise<readonly Buffer[]> | undefined;
  /** Recently decrypted secrets by hash, because every signed request needs one. */
  readonly #cache = new Map<Sha256, string>();

  constructor(options: SealedSecretsOptions) {
    this.#options = options;
  }

  /** Whether the cluster secret is being rotated. */
  get isRotating(): boolean {
    return this.#options.otherSecret !== undefined;
  }

  async seal({ clientId }: Pick<ClientRecord, "clientId">, secret: string): Promise<Uint8Array> {
    const [key = Buffer.alloc(0)] = await this.sealingKeys();
    return seal(key, secret, this.#options.random, clientId);
  }

  /**
   * Decrypts a secret. Returns undefined if it was never sealed or was sealed under a previous cluster secret; the
   * client must then send it once more.
   */
  async open(client: SealedRow): Promise<string | undefined> {
    const cached = client.sealedSecret && this.#cache.get(client.secretHash);
    if (cached !== undefined) return cached;
    const secret = (await this.#unseal(client))?.secret;
    if (this.#cache.size >= maxCachedSecrets) this.#cache.clear();
    if (secret !== undefined) this.#cache.set(client.secretHash, secret);
    return secret;
  }

  /**
   * Seals the client's secret under the current cluster secret. Returns undefined if that is already done, or if the
   * secret cannot be decrypted.
   */
  async reseal(client: SealedRow): Promise<Uint8Array | undefined> {
    const opened = await this.#unseal(client);
    return opened === undefined || opened.isCurrentKey ? undefined : await this.seal(client, opened.secret);
  }

  async #unseal({ clientId, secretHash, sealedSecret, isSecretChosen }: SealedRow) {
    if (sealedSecret === undefined) return undefined;
    for (const [at, key] of (await this.sealingKeys()).entries()) {
      const secret = unseal(key, sealedSecret, clientId);
      // The log replaces a hash and its seal together, and a seal is bound to its id, so a chosen secret needs no slow hash here.
      if (secret !== undefined && (isSecretChosen || hash("sha256", secret) === secretHash))
        return { secret, isCurrentKey: at === 0 };
    }
    return undefined;
  }

  /** Derives the keys on first use, because that takes about 100 ms and not every node needs them. */
  sealingKeys(): Promise<readonly Buffer[]> {
    return (this.#keys ??= deriveKeys(this.#options, purpose));
  }
}
