import { hkdfSync } from "node:crypto";
import { DepositoError } from "../../base/errors.ts";
import { parseClientId } from "../../base/ids.ts";
import { type RandomSource, systemRandom } from "../../base/random-source.ts";
import { parseStoredName } from "../../catalog/model/names.ts";
import type { FileCursor } from "../types.ts";
import { type ClusterSecrets, deriveKeys, seal, unseal } from "./sealing.ts";

export interface SealedCursorsOptions extends ClusterSecrets {
  /** Random, and shown to no client: without it, not even the right secret opens a place. */
  readonly clusterId: string;
  readonly adminToken: string;
  /** The level of the group. */
  readonly level: () => number;
  readonly random: Pick<RandomSource, "secret">;
}

/** The level of groups without nodes that seal with a fast hash of the operators' token. */
const derivedKeyLevel = 3;
const clientIdLength = 36;

/**
 * Encrypts the `next` of lists for operators, who do not see the names of files, and because addresses end up in logs.
 * Every node opens what another has sealed.
 */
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
    for (const key of [...(await this.#currentKeys()), ...this.#legacyKeys()]) {
      const text = unseal(key, bytes) ?? "";
      const clientId = parseClientId(text.slice(0, clientIdLength));
      if (clientId !== undefined) return { clientId, name: parseStoredName(text.slice(clientIdLength)) };
    }
    throw new DepositoError("invalid-query", "'after' is not the `next` of a page: begin anew without it");
  }

  #currentKeys(): Promise<readonly Buffer[]> {
    const { clusterId } = this.#options;
    return (this.#keys ??= deriveKeys(this.#options, `deposito: places in lists of files of ${clusterId}`));
  }

  /** A list may have begun at an older node; once there are none, this would only show whether a guess is the token. */
  #legacyKeys(): readonly Uint8Array[] {
    const { adminToken, level } = this.#options;
    if (level() >= derivedKeyLevel) return [];
    return [new Uint8Array(hkdfSync("sha256", adminToken, "", "places in lists of files", 32))];
  }
}

/** With a key that no other node has. */
export function localSealedCursors(): SealedCursors {
  const [secret = "", clusterId = ""] = [1, 2].map(() => systemRandom.secret(32).toString("base64url"));
  return new SealedCursors({ secret, clusterId, adminToken: "", level: () => derivedKeyLevel, random: systemRandom });
}
