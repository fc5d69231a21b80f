/**
 * Keeps the large bodies that arrive for a link within the link's limit. Each reserves its declared size on the disks
 * until it ends, but the log counts a file only once it is stored. So a guest could otherwise reserve all free space
 * with a few stalled uploads.
 */

import { DepositoError } from "../../base/errors.ts";
import type { KeyId } from "../../catalog/tables/access-keys.ts";
import type { DepositRequest } from "../request/file-requests.ts";
import type { DepositResult } from "../types.ts";
import { maxBufferedBodyBytes } from "./body-reader.ts";

export class LinkBodies {
  readonly #arrivingBytes = new Map<KeyId, number>();

  /** @throws {DepositoError} `too-many-requests`, and the errors of `deposit` */
  run({ grant, declaredBytes = 0 }: DepositRequest, deposit: () => Promise<DepositResult>): Promise<DepositResult> {
    const limitBytes = grant.key?.link?.limitBytes;
    // A small body reserves nothing while it arrives, and one over the limit is refused before it starts.
    if (limitBytes === undefined || declaredBytes <= maxBufferedBodyBytes || declaredBytes > limitBytes)
      return deposit();
    const { keyId } = grant;
    // Not `not-enough-space`, because the other bodies may yet fail, and one may be an earlier attempt of this request.
    if ((this.#arrivingBytes.get(keyId) ?? 0) + declaredBytes > limitBytes)
      throw new DepositoError(
        "too-many-requests",
        "other uploads in progress take up the limit of the link: retry when they have ended",
      );
    this.#add(keyId, declaredBytes);
    return deposit().finally(() => this.#add(keyId, -declaredBytes));
  }

  #add(keyId: KeyId, bytes: number): void {
    const total = (this.#arrivingBytes.get(keyId) ?? 0) + bytes;
    if (total === 0) this.#arrivingBytes.delete(keyId);
    else this.#arrivingBytes.set(keyId, total);
  }
}
