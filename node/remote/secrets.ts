/** Seals a remote's credentials and master keys for the catalog, under a key derived from the cluster secret. */

import { DepositoError } from "../base/errors.ts";
import type { RandomSource } from "../base/random-source.ts";
import { seal, unseal } from "../base/sealing.ts";
import { decodeKeyring, encodeKeyring, type Keyring } from "./format/keyring.ts";
import type { RemoteCredentials } from "./types.ts";

/** The purpose to pass to `deriveKeys`; it must never change. */
export const remoteSecretsPurpose = "deposito: remotes' secrets";

export interface SealedRemoteSecrets {
  readonly sealedCredentials: Uint8Array;
  readonly sealedKeys: Uint8Array;
}

export class RemoteSecrets {
  /** Derived from the cluster secrets, the current one first. */
  readonly sealingKeys: readonly Uint8Array[];
  readonly #random: Pick<RandomSource, "secret">;

  constructor(sealingKeys: readonly Uint8Array[], random: Pick<RandomSource, "secret">) {
    this.sealingKeys = sealingKeys;
    this.#random = random;
  }

  sealCredentials({ accessKeyId, secretAccessKey, sessionToken }: RemoteCredentials): Uint8Array {
    return this.#seal(JSON.stringify({ accessKeyId, secretAccessKey, sessionToken }), "credentials");
  }

  sealKeys(keys: Keyring): Uint8Array {
    return this.#seal(encodeKeyring(keys), "keys");
  }

  /** @throws {DepositoError} `remote-refused` if they were sealed under another cluster secret. */
  openCredentials(sealed: Uint8Array): RemoteCredentials {
    return JSON.parse(this.#open(sealed, "credentials")) as RemoteCredentials;
  }

  /** @throws {DepositoError} like `openCredentials`. */
  openKeys(sealed: Uint8Array): Keyring {
    return decodeKeyring(this.#open(sealed, "keys"));
  }

  /**
   * Seals both under the current cluster secret. Returns undefined if they already are.
   * @throws {DepositoError} like `openCredentials`.
   */
  reseal({ sealedCredentials, sealedKeys }: SealedRemoteSecrets): SealedRemoteSecrets | undefined {
    const isCurrent = (sealed: Uint8Array, kind: Kind) => unseal(this.#currentKey, sealed, kind) !== undefined;
    if (isCurrent(sealedCredentials, "credentials") && isCurrent(sealedKeys, "keys")) return undefined;
    return {
      sealedCredentials: this.sealCredentials(this.openCredentials(sealedCredentials)),
      sealedKeys: this.sealKeys(this.openKeys(sealedKeys)),
    };
  }

  get #currentKey(): Uint8Array {
    return this.sealingKeys[0] ?? Buffer.alloc(0);
  }

  #seal(text: string, kind: Kind): Uint8Array {
    return seal(this.#currentKey, text, this.#random, kind);
  }

  #open(sealed: Uint8Array, kind: Kind): string {
    for (const key of this.sealingKeys) {
      const text = unseal(key, sealed, kind);
      if (text !== undefined) return text;
    }
    throw new DepositoError(
      "remote-refused",
      `the remote's ${kind} are sealed under another cluster secret: start the nodes with that secret as DEPOSITO_OTHER_SECRET`,
    );
  }
}

type Kind = "credentials" | "keys";
