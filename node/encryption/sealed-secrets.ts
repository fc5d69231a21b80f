/**
 * Encrypts (seals) and decrypts the client secrets that the catalog stores for verifying S3 signatures. The key is
 * derived from the encryption key or the cluster secret, so a catalog or a backup alone reveals no secret.
 */

import { hash } from "node:crypto";
import { BoundedCache } from "../base/bounded-cache.ts";
import type { Sha256 } from "../base/ids.ts";
import { memoryBudgets } from "../base/memory-budgets.ts";
import type { RandomSource } from "../base/random-source.ts";
import { type ClusterSecrets, deriveKeys, type EncryptionKeys, Sealer, seal } from "../base/sealing.ts";
import type { ClientRecord } from "../catalog/model/types.ts";
import type { AccessKey } from "../catalog/tables/access-keys.ts";

export interface SealedSecretsOptions extends ClusterSecrets {
  readonly random: Pick<RandomSource, "secret">;
  readonly encryptionKeys?: EncryptionKeys | undefined;
}

/** The secret fields of a client, or of an access key with the key's id as `clientId`. */
export type SealedRow = Pick<ClientRecord, "clientId" | "secretHash" | "sealedSecret"> &
  Pick<AccessKey, "isSecretChosen">;

/** An input to key derivation; it must never change. */
const purpose = "deposito: clients' secrets";

export class SealedSecrets {
  readonly #options: SealedSecretsOptions;
  #keys: Promise<readonly Buffer[]> | undefined;
  /** Recently decrypted secrets by hash, because every signed request needs one. */
  readonly #cache = new BoundedCache<Sha256, string>(() => memoryBudgets().cachedSecrets);

  constructor(options: SealedSecretsOptions) {
    this.#options = options;
  }

  /** @throws {DepositoError} `encryption-key-missing` */
  async seal({ clientId }: Pick<ClientRecord, "clientId">, secret: string): Promise<Uint8Array> {
    return seal((await this.#sealer()).currentKey, secret, this.#options.random, clientId);
  }

  /**
   * Decrypts a secret. Returns undefined if it was never sealed or was sealed under a previous cluster secret; the
   * client must then send it once more.
   * @throws {DepositoError} `encryption-key-missing` instead, on a node where sending it would not help
   */
  async open({ clientId, secretHash, sealedSecret, isSecretChosen }: SealedRow): Promise<string | undefined> {
    if (sealedSecret === undefined) return void this.#encryptionKeys();
    const cached = this.#cache.get(secretHash);
    if (cached !== undefined) return cached;
    const secret = (await this.#sealer()).open(sealedSecret, clientId);
    // A chosen secret is not compared with its hash, which would be slow. That is safe because the catalog replaces the
    // hash and the sealed secret together, and a sealed secret opens only under its own key's id.
    if (secret === undefined || !(isSecretChosen || hash("sha256", secret) === secretHash)) return undefined;
    return this.#cache.set(secretHash, secret);
  }

  /**
   * Seals the client's secret under the current key. Returns undefined if that is already done, or if the secret
   * cannot be decrypted.
   * @throws {DepositoError} `encryption-key-missing`
   */
  async reseal(client: SealedRow): Promise<Uint8Array | undefined> {
    const { sealedSecret, clientId } = client;
    if (sealedSecret === undefined || (await this.#sealer()).isCurrent(sealedSecret, clientId)) return undefined;
    const secret = await this.open(client);
    return secret === undefined ? undefined : await this.seal(client, secret);
  }

  async #sealer(): Promise<Sealer> {
    return new Sealer(await this.sealingKeys(), () => this.#encryptionKeys());
  }

  #encryptionKeys(): readonly Uint8Array[] {
    return this.#options.encryptionKeys?.(purpose) ?? [];
  }

  /** Derives the cluster secrets' keys on first use, because that takes about 100 ms and not every node needs them. */
  sealingKeys(): Promise<readonly Buffer[]> {
    return (this.#keys ??= deriveKeys(this.#options, purpose));
  }
}
