import { hash } from "node:crypto";
import type { Sha256 } from "../../base/ids.ts";
import type { RandomSource } from "../../base/random-source.ts";
import type { ClientRecord } from "../../catalog/model/types.ts";
import { type ClusterSecrets, deriveKeys, seal, unseal } from "./sealing.ts";

export interface SealedSecretsOptions extends ClusterSecrets {
  readonly random: Pick<RandomSource, "secret">;
}

/** Of a client, or of a further key under its own id. */
export type SealedRow = Pick<ClientRecord, "clientId" | "secretHash" | "sealedSecret">;

const maxCachedSecrets = 1000;
const purpose = "deposito: clients' secrets";

/**
 * Clients' secrets as the catalog keeps them, so that signatures can be checked: sealed under a key made of the cluster's
 * secret. A catalog or a backup alone opens nothing.
 */
export class SealedSecrets {
  readonly #options: SealedSecretsOptions;
  #keys: Promise<readonly Buffer[]> | undefined;
  /** Recently opened secrets by their hashes, because each signed request needs one. */
  readonly #cache = new Map<Sha256, string>();

  constructor(options: SealedSecretsOptions) {
    this.#options = options;
  }

  /** The cluster's secret is being changed. */
  get isRotating(): boolean {
    return this.#options.otherSecret !== undefined;
  }

  async seal({ clientId }: Pick<ClientRecord, "clientId">, secret: string): Promise<Uint8Array> {
    const [key = Buffer.alloc(0)] = await this.#allKeys();
    return seal(key, secret, this.#options.random, clientId);
  }

  /** Undefined if it was never sealed, or under a former secret of the cluster: then the client must send it once more. */
  async open(client: SealedRow): Promise<string | undefined> {
    const cached = client.sealedSecret && this.#cache.get(client.secretHash);
    if (cached !== undefined) return cached;
    const secret = (await this.#unseal(client))?.secret;
    if (this.#cache.size >= maxCachedSecrets) this.#cache.clear();
    if (secret !== undefined) this.#cache.set(client.secretHash, secret);
    return secret;
  }

  /** The client's secret, sealed under the present secret; undefined if it already is, or cannot be opened. */
  async reseal(client: SealedRow): Promise<Uint8Array | undefined> {
    const opened = await this.#unseal(client);
    return opened === undefined || opened.isCurrentKey ? undefined : await this.seal(client, opened.secret);
  }

  async #unseal({ clientId, secretHash, sealedSecret }: SealedRow) {
    if (sealedSecret === undefined) return undefined;
    for (const [at, key] of (await this.#allKeys()).entries()) {
      const secret = unseal(key, sealedSecret, clientId);
      if (secret !== undefined && hash("sha256", secret) === secretHash) return { secret, isCurrentKey: at === 0 };
    }
    return undefined;
  }

  /** Derived at first use: that takes a tenth of a second, and not every node needs the keys. */
  #allKeys(): Promise<readonly Buffer[]> {
    return (this.#keys ??= deriveKeys(this.#options, purpose));
  }
}
