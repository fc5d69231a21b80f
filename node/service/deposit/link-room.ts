/**
 * Shares out what is left of a link's limit among the uploads that arrive at this node. The log counts a file only once
 * it is stored, so a guest could otherwise take up all free space with unfinished uploads.
 *
 * Only stored files use up the limit (`leftBytesOf`). An unfinished upload has a claim, and can only make later ones
 * wait. No claim waits for a later one, so two uploads never block each other.
 */

import type { Clock } from "../../base/clock.ts";
import { DepositoError } from "../../base/errors.ts";
import type { UploadId } from "../../base/ids.ts";
import { countedBytesOf, leftBytesOf, refuseOverLinkLimit } from "../../catalog/apply/prechecks.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import { type KeyId, readAccessKey } from "../../catalog/tables/access-keys.ts";
import type { ServiceOptions } from "../options.ts";
import type { DepositRequest } from "../request/file-requests.ts";
import type { DepositResult } from "../types.ts";
import { maxBufferedBodyBytes } from "./body-reader.ts";

/**
 * How long a resumable upload keeps its claim without a request. This is longer than the client library's pauses
 * between retries, so a live upload keeps its turn. It is shorter than the time for which the library keeps retrying,
 * so a waiting upload outlasts a dead one.
 */
const claimGraceMs = 10_000;

/** A resumable upload, or a request with the whole body. */
type Claimant = UploadId | DepositRequest;

interface Claim {
  readonly bytes: number;
  /** On the monotonic clock. */
  readonly untilMs: number;
}

type LinkRoomOptions = Pick<ServiceOptions, "replication"> & { readonly clock: Pick<Clock, "monotonicMs"> };

export class LinkRoom {
  readonly #options: LinkRoomOptions;
  /** For each link, oldest first. */
  readonly #claims = new Map<KeyId, Map<Claimant, Claim>>();

  constructor(options: LinkRoomOptions) {
    this.#options = options;
  }

  /**
   * Runs `deposit`. If a guest sends the whole body in this request, checks for room first, and claims it meanwhile.
   * @throws {DepositoError} `too-many-requests`, and the errors of `deposit`
   */
  run(request: DepositRequest, deposit: () => Promise<DepositResult>): Promise<DepositResult> {
    const { grant, declaredBytes = 0, reusable } = request;
    // A resumable upload has its claim already.
    if (!grant.isGuest || reusable?.spool !== undefined) return deposit();
    const { keyId } = grant;
    // A file over the limit is not refused here, because an earlier attempt may have stored it. The deposit decides.
    if (countedBytesOf(declaredBytes) > this.#leftBytes(keyId)) return deposit();
    this.require(keyId, request, declaredBytes);
    // A small body needs no claim, because it takes no disk space while it arrives.
    if (declaredBytes <= maxBufferedBodyBytes) return deposit();
    this.hold(keyId, request, declaredBytes);
    return deposit().finally(() => this.release(keyId, request));
  }

  /**
   * Checks that the file fits into the link's limit together with the earlier claims, and returns the bytes left over.
   * The result is infinite for a key that has no such limit.
   * @throws {DepositoError} `not-enough-space` if the file can never fit; `too-many-requests` if it must wait
   */
  require(keyId: KeyId, claimant: Claimant, sizeBytes: number): number {
    const refusal = refuseOverLinkLimit(readAccessKey(this.#options.replication.catalog, keyId), sizeBytes);
    if (refusal?.type === "refused") throw refusalError(refusal);
    let spareBytes = this.#leftBytes(keyId) - countedBytesOf(sizeBytes);
    for (const bytes of this.claimsBefore(keyId, claimant).values()) spareBytes -= bytes;
    if (spareBytes < 0) throw linkIsBusy();
    return spareBytes;
  }

  /** The claims that go before this one, with their bytes. */
  claimsBefore(keyId: KeyId, claimant: Claimant): ReadonlyMap<Claimant, number> {
    const leftBytes = this.#leftBytes(keyId);
    const earlier = new Map<Claimant, number>();
    for (const [other, { bytes }] of this.#claims.get(keyId) ?? []) {
      if (other === claimant) break;
      // A file that no longer fits will be refused, so nothing waits for it.
      if (bytes <= leftBytes && this.isLive(keyId, other)) earlier.set(other, bytes);
    }
    return earlier;
  }

  /**
   * Claims room until `pause` or `release`. A claim that had lapsed goes to the end of the queue. Does nothing for a
   * key that has no limit in bytes.
   */
  hold(keyId: KeyId, claimant: Claimant, sizeBytes: number): void {
    if (!Number.isFinite(this.#leftBytes(keyId))) return;
    const claims = this.#claims.getOrInsertComputed(keyId, () => new Map());
    if (!this.isLive(keyId, claimant)) claims.delete(claimant);
    claims.set(claimant, { bytes: countedBytesOf(sizeBytes), untilMs: Number.POSITIVE_INFINITY });
  }

  /** Lets the claim lapse, unless it is held again within `claimGraceMs`. */
  pause(keyId: KeyId, claimant: Claimant): void {
    const claims = this.#claims.get(keyId);
    const claim = claims?.get(claimant);
    if (claim !== undefined)
      claims?.set(claimant, { ...claim, untilMs: this.#options.clock.monotonicMs() + claimGraceMs });
  }

  release(keyId: KeyId, claimant: Claimant): void {
    const claims = this.#claims.get(keyId);
    claims?.delete(claimant);
    if (claims?.size === 0) this.#claims.delete(keyId);
  }

  isLive(keyId: KeyId, claimant: Claimant): boolean {
    const claim = this.#claims.get(keyId)?.get(claimant);
    return claim !== undefined && claim.untilMs > this.#options.clock.monotonicMs();
  }

  #leftBytes(keyId: KeyId): number {
    return leftBytesOf(readAccessKey(this.#options.replication.catalog, keyId));
  }
}

/**
 * The error for an upload that must wait. It is not `not-enough-space`, because the other uploads may yet fail, and one
 * of them may be an earlier attempt of this request.
 */
export function linkIsBusy(): DepositoError {
  return new DepositoError(
    "too-many-requests",
    "other uploads in progress take up the limit of the link: retry when they have ended",
  );
}
