/**
 * Supplies the secrets needed to verify S3 request signatures. A signing client never sends its secret, so the catalog
 * stores an encrypted (sealed) copy. This file seals new secrets, backfills missing copies, and looks secrets up by
 * access key id.
 */

import type { Clock } from "../../base/clock.ts";
import { DepositoError, hasCode } from "../../base/errors.ts";
import type { ClientId, Sha256 } from "../../base/ids.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import type { AccessKey } from "../../catalog/tables/access-keys.ts";
import type { Replication } from "../../consensus/types.ts";
import type { SealedSecrets } from "../../encryption/sealed-secrets.ts";
import type { ServiceOptions } from "../options.ts";
import { Grant, readSecretRow } from "../request/grant.ts";
import type { SharedBarrier } from "../request/shared-barrier.ts";
import type { Signer } from "../types.ts";

export interface SignersOptions extends Pick<ServiceOptions, "openid"> {
  readonly replication: Pick<Replication, "catalog" | "propose">;
  readonly barrier: SharedBarrier;
  readonly clock: Clock;
  /** Undefined if no configured node serves S3. No sealed secrets are stored in that case. */
  readonly sealedSecrets: SealedSecrets | undefined;
  readonly logger: Logger;
}

export class Signers {
  readonly #options: SignersOptions;
  /** Clients and keys whose secret could not be decrypted because it was sealed under a previous cluster secret. */
  readonly #unopened = new Set<ClientId>();
  readonly #sealing = new Set<ClientId>();

  constructor(options: SignersOptions) {
    this.#options = options;
  }

  /** Returns the `sealedSecret` field for the command that sets a new secret. @throws {DepositoError} `encryption-key-missing` */
  async seal(clientId: ClientId, secret: string): Promise<{ readonly sealedSecret?: Uint8Array }> {
    const { sealedSecrets } = this.#options;
    if (sealedSecrets === undefined) return {};
    return { sealedSecret: await sealedSecrets.seal({ clientId }, secret) };
  }

  /** Seals and stores the secret that a client has just authenticated with, if the catalog has no usable copy. */
  sealIfMissing({ client, key, keyId: clientId }: Grant, secret: string): void {
    const { secretHash, sealedSecret } = key ?? client;
    if (this.#options.sealedSecrets === undefined || key?.link !== undefined || this.#sealing.has(clientId)) return;
    if (sealedSecret !== undefined && !this.#unopened.has(clientId)) return;
    this.#sealing.add(clientId);
    this.#storeSealed(clientId, secretHash, secret)
      .catch((error: unknown) =>
        this.#options.logger.debug({ err: error }, "could not seal a secret; will retry on its next use"),
      )
      .finally(() => this.#sealing.delete(clientId));
  }

  /** Like `sealIfMissing`, but also tries the stored copy, and resolves when S3 can use the key. @throws like `seal` */
  async ensureSealed(key: AccessKey, secret: string): Promise<void> {
    const opened = await this.#options.sealedSecrets?.open({ ...key, clientId: key.keyId });
    if (opened === undefined) await this.#storeSealed(key.keyId, key.secretHash, secret);
  }

  async #storeSealed(clientId: ClientId, secretHash: Sha256, secret: string): Promise<void> {
    const { sealedSecret } = await this.seal(clientId, secret);
    if (sealedSecret === undefined) return;
    await this.#options.replication.propose({ type: "seal-secret", clientId, secretHash, sealedSecret });
    this.#unopened.delete(clientId);
  }

  /** Implements `Service.signer`. */
  signer(accessKey: string): Promise<Signer | undefined> {
    return this.#readAfter(this.#options.barrier.pass(), accessKey);
  }

  /** Implements `Monitoring.signer`. */
  observer(accessKey: string): Promise<Signer | undefined> {
    const barrier = this.#options.barrier.pass().catch((error: unknown) => {
      if (!hasCode(error, "no-quorum")) throw error;
    });
    return this.#readAfter(barrier, accessKey);
  }

  async #readAfter(barrier: Promise<void>, accessKey: string): Promise<Signer | undefined> {
    await barrier;
    const { replication, sealedSecrets, clock, openid } = this.#options;
    const row = readSecretRow(replication.catalog, accessKey, clock.wallMs(), openid);
    if (row === undefined || row.key?.person !== undefined || row.key?.link !== undefined) return undefined;
    const clientId = row.key?.keyId ?? row.client.clientId;
    const { secretHash, sealedSecret } = row;
    const secret = await sealedSecrets?.open({
      clientId,
      secretHash,
      sealedSecret,
      isSecretChosen: row.key?.isSecretChosen,
    });
    if (secret !== undefined) return { grant: Grant.ofVerified(row), secret };
    this.#unopened.add(clientId);
    throw new DepositoError(
      "unauthenticated",
      "this client's secret is not known to S3 yet: use it once with the HTTP API, for example with `deposito ls`, then retry the request",
    );
  }
}
