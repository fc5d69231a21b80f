/**
 * Encrypts (seals) the pagination cursors of file lists for operators. A cursor contains a file name, which operators
 * must not see and which would otherwise reach logs as part of a URL. Any node can decrypt a cursor from any other
 * node.
 */

import { DepositoError } from "../../base/errors.ts";
import { parseClientId } from "../../base/ids.ts";
import { type RandomSource, systemRandom } from "../../base/random-source.ts";
import { type ClusterSecrets, deriveKeys, seal, unseal } from "../../base/sealing.ts";
import { parseStoredName } from "../../catalog/model/names.ts";
import type { FileCursor } from "../types.ts";

export interface SealedCursorsOptions extends ClusterSecrets {
  /** Random and never shown to clients. Without it, even the correct secret cannot decrypt a cursor. */
  readonly clusterId: string;
  readonly random: Pick<RandomSource, "secret">;
}

const clientIdLength = 36;

export class SealedCursors {
  readonly #options: SealedCursorsOptions;
  #keys: Promise<readonly Buffer[]> | undefined;

  constructor(options: SealedCursorsOptions) {
    this.#options = options;
  }

  async seal({ clientId, name }: FileCursor): Promise<string> {
    const [key = Buffer.alloc(0)] = await this.#currentKeys();
    return seal(key, `${clientId}${name}`, this.#options.random).toString("base64url");
  }

  /** @throws {DepositoError} `invalid-query` */
  async open(sealed: string): Promise<FileCursor> {
    const bytes = Buffer.from(sealed, "base64url");
    for (const key of await this.#currentKeys()) {
      const text = unseal(key, bytes) ?? "";
      const clientId = parseClientId(text.slice(0, clientIdLength));
      if (clientId !== undefined) return { clientId, name: parseStoredName(text.slice(clientIdLength)) };
    }
    throw new DepositoError("invalid-query", "'after' is not the `next` value of a page: restart the list without it");
  }

  #currentKeys(): Promise<readonly Buffer[]> {
    const { clusterId } = this.#options;
    // This text is an input to key derivation and must never change.
    return (this.#keys ??= deriveKeys(this.#options, `deposito: places in lists of files of ${clusterId}`));
  }
}

/** Returns an instance with a random key that no other node has. */
export function localSealedCursors(): SealedCursors {
  const [secret = "", clusterId = ""] = [1, 2].map(() => systemRandom.secret(32).toString("base64url"));
  return new SealedCursors({ secret, clusterId, random: systemRandom });
}
