import { hash } from "node:crypto";
import { DepositoError } from "../../base/errors.ts";
import type { CommandId, LogIndex, Sha256 } from "../../base/ids.ts";
import { uuidFrom, uuidSizeBytes } from "../../catalog/codec/uuid-bytes.ts";
import { findCommandByPrefix, indexOfCommand } from "../../catalog/journal/recent-commands.ts";
import { type FinalOutcome, readStoredResponse } from "../../catalog/journal/stored-responses.ts";
import { hasFeature } from "../../catalog/model/level.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { CatalogView, FileRecord } from "../../catalog/model/types.ts";
import { readLevel } from "../../catalog/tables/read-rows.ts";
import type { Grant } from "./grant.ts";

/** Identifies a request that a client may repeat at any node. */
export interface RequestIdentity {
  readonly grant: Grant;
  /** Of the file or the folder; the id of a key that is removed. */
  readonly name: FileName;
  /** Requests with different verbs are different ones. */
  readonly operation: "deposit" | "edit" | "remove" | "remove-key" | "set";
  /** `Idempotency-Key`, as the client chose it. */
  readonly key: string;
  /** A refused request is decided anew when it is repeated. */
  readonly retriesRefusals?: true;
  /** The key never comes with other bytes, because it is of one upload alone. */
  readonly impliesSameBytes?: true;
  /** The key may come with other bytes, which make another request of it. */
  readonly isIdentifiedByBytes?: true;
  /** What else it says, such as its conditions. With another text the key came with another request. */
  readonly fingerprint?: string | undefined;
  /**
   * Where programs may share a key by accident, and say whether they repeat a request: a first attempt is never the
   * repetition of another one. Left out: the key proves it.
   */
  readonly attempt?: "first" | "later";
}

/** The first bytes of an id tell the key; the others may tell what else the request says. */
const keyPrefixBytes = 12;
/** So many equal requests with one key are told apart; those beyond them are carried out, and cannot be repeated. */
const maxOccurrences = 64;

/** `first`: the record as the first answer had it, where the bytes were lost since, and stored again. */
export type StoredResponse = FinalOutcome & { readonly first?: FileRecord };

/**
 * The ids of the commands that one request orders, the same at every node. Most requests order one. The next is ordered
 * only if the former has changed nothing, so the last one that the catalog remembers has the result of the request.
 */
export class RequestIdempotency {
  readonly #request: RequestIdentity;
  readonly #ids: CommandId[] = [];
  #count = 0;
  #sha256: Sha256 | undefined;
  /** Which of the equal requests with this key it is, from 0; a repeated one is the last. Undefined: not known yet. */
  #occurrence: number | undefined;
  /** Whether the ids tell what else the request says. */
  #idsHaveFingerprint = false;

  constructor(request: RequestIdentity) {
    this.#request = request;
  }

  /** Whether a deposit that was carried out before is known to have brought the same bytes. */
  get impliesSameBytes(): boolean {
    return this.#request.impliesSameBytes === true || this.#sha256 !== undefined;
  }

  /** Whether only its bytes tell which request it is. */
  get needsDigest(): boolean {
    return this.#request.isIdentifiedByBytes === true && this.#sha256 === undefined;
  }

  get isFirstAttempt(): boolean {
    return this.#request.attempt === "first";
  }

  /** The digest of the bytes, as soon as it is known. */
  setDigest(sha256: Sha256): void {
    if (this.needsDigest) this.#sha256 = sha256;
  }

  /** Undefined: there are too many of its kind. */
  next(): CommandId | undefined {
    return this.#occurrence === maxOccurrences ? undefined : this.#idAt(this.#count++);
  }

  /**
   * The former answer to the request; undefined if it was not carried out, or if that does not show yet. Call it behind
   * the read barrier; `next` continues from there.
   * @throws {DepositoError} `precondition-failed`: the key came with something else before
   */
  storedResponse(catalog: CatalogView): StoredResponse | undefined {
    if (this.needsDigest) return undefined;
    if (this.#request.attempt !== undefined) this.#occurrence ??= this.#findOccurrence(catalog);
    if (this.#occurrence === maxOccurrences) return undefined;
    this.#checkLevel(catalog);
    let response: StoredResponse | undefined;
    for (this.#count = 0; ; this.#count++) {
      const index = this.#indexOf(catalog, this.#count);
      if (index === undefined)
        return response?.type === "refused" && this.#request.retriesRefusals === true ? undefined : response;
      const next = readStoredResponse(catalog, index, {
        clientId: this.#request.grant.clientId,
        name: this.#request.name,
      });
      // A deposit is ordered again where its bytes were lost, and stays what it was to its client, also if another one has followed.
      if (response?.type !== "deposited") response = next;
      else if (next?.type === "deposited")
        response = { ...next, how: response.how, first: response.first ?? response.record };
    }
  }

  /** Nodes of a former release would not find ids that tell more than the key. */
  #checkLevel(catalog: CatalogView): void {
    if (this.#idsHaveFingerprint || this.#request.fingerprint === undefined) return;
    this.#idsHaveFingerprint = hasFeature(readLevel(catalog), "requestFingerprints");
    if (this.#idsHaveFingerprint) this.#ids.length = 0;
  }

  #indexOf(catalog: CatalogView, at: number): LogIndex | undefined {
    const id = this.#idAt(at);
    if (!this.#idsHaveFingerprint) return indexOfCommand(catalog, id);
    const found = findCommandByPrefix(catalog, id, keyPrefixBytes);
    // Those that were ordered before the group had that level tell only the key.
    if (found === undefined || found.id === id || found.id === this.#makeId(at, this.#occurrence, undefined))
      return found?.index;
    throw idempotencyKeyReused("another request, with other conditions, was made with it");
  }

  #findOccurrence(catalog: CatalogView): number {
    let occurrence = 0;
    while (occurrence < maxOccurrences && indexOfCommand(catalog, this.#makeId(0, occurrence)) !== undefined)
      occurrence++;
    return this.isFirstAttempt ? occurrence : Math.max(0, occurrence - 1);
  }

  #idAt(at: number): CommandId {
    this.#ids[at] ??= this.#makeId(
      at,
      this.#occurrence,
      this.#idsHaveFingerprint ? this.#request.fingerprint : undefined,
    );
    return this.#ids[at];
  }

  /** Includes who asks, so that no client, and no key of one, can name or guess a command of another. */
  #makeId(at: number, occurrence: number | undefined, fingerprint?: string): CommandId {
    const { grant, name, operation, key } = this.#request;
    const suffix = occurrence === undefined ? [] : [occurrence, this.#sha256];
    const digest = hash("sha256", JSON.stringify([grant.keyId, operation, name, key, at, ...suffix]), "buffer");
    if (fingerprint !== undefined)
      digestOf(fingerprint).copy(digest, keyPrefixBytes, 0, uuidSizeBytes - keyPrefixBytes);
    return uuidFrom(digest) as CommandId;
  }
}

/** Most requests have the same conditions as the one before. */
let lastDigest: { readonly text: string; readonly digest: Buffer } | undefined;

function digestOf(text: string): Buffer {
  if (lastDigest?.text !== text) lastDigest = { text, digest: hash("sha256", text, "buffer") };
  return lastDigest.digest;
}

/** The error for a key that came with another request before. */
export function idempotencyKeyReused(what: string): DepositoError {
  return new DepositoError("precondition-failed", `Idempotency-Key: ${what}; make a new key for this one`);
}
