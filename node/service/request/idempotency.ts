/**
 * Makes a request for one file or setting idempotent. It derives the request's command ids from its idempotency key, so
 * a retry on any node produces the same ids and finds the stored response in the catalog.
 */

import { hash } from "node:crypto";
import { DepositoError } from "../../base/errors.ts";
import type { CommandId, LogIndex, Sha256 } from "../../base/ids.ts";
import { uuidFrom, uuidSizeBytes } from "../../catalog/codec/uuid-bytes.ts";
import { findCommandByPrefix, indexOfCommand } from "../../catalog/journal/recent-commands.ts";
import { type FinalOutcome, readStoredResponse } from "../../catalog/journal/stored-responses.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { CatalogView, FileRecord } from "../../catalog/model/types.ts";
import type { Grant } from "./grant.ts";

/** Identifies a request that a client may retry on any node. */
export interface RequestIdentity {
  readonly grant: Grant;
  /** The name of the file or folder, or the id of the access key to remove. */
  readonly name: FileName;
  /** Requests with different operations are distinct, even if they share a key. */
  readonly operation: "deposit" | "edit" | "remove" | "remove-key" | "set";
  /** `Idempotency-Key`, as the client chose it. */
  readonly key: string;
  /** A retry of a refused request is decided again instead of getting the stored refusal. */
  readonly retriesRefusals?: true;
  /** The key belongs to a single upload, so it always comes with the same bytes. */
  readonly impliesSameBytes?: true;
  /** The key may be reused with different bytes, and then identifies a different request. */
  readonly isIdentifiedByBytes?: true;
  /** The request's other parameters, such as its preconditions. A different value means that the key was reused. */
  readonly fingerprint?: string | undefined;
  /**
   * Set for clients that may share a key by accident but mark their retries. A first attempt is never treated as a
   * retry. If omitted, the key alone identifies a retry.
   */
  readonly attempt?: "first" | "later";
}

/** The first bytes of a command id are derived from the key. The rest may be derived from the fingerprint. */
const keyPrefixBytes = 12;
/** How many identical requests with one key can be told apart. Further ones are executed, but are not idempotent. */
const maxOccurrences = 64;
const hexDigest = /[0-9a-f]{32}/;

/** `first` is the record in the first response. It is set if the bytes were later lost and stored again. */
export type StoredResponse = FinalOutcome & { readonly first?: FileRecord };

/**
 * The sequence of command ids for one request. Most requests propose one command. A further command is proposed only if
 * the previous one changed nothing, so the last command that the catalog remembers holds the request's result.
 */
export class RequestIdempotency {
  readonly #request: RequestIdentity;
  readonly #ids: CommandId[] = [];
  #count = 0;
  #sha256: Sha256 | undefined;
  /** This request's index among identical requests with the same key; a retry takes the last. Undefined until known. */
  #occurrence: number | undefined;
  /** The fingerprint as the ids include it; undefined if they do not. */
  #fingerprint: string | undefined;

  constructor(request: RequestIdentity) {
    this.#request = request;
  }

  /** Whether an earlier deposit with these ids is known to have had the same bytes. */
  get impliesSameBytes(): boolean {
    return this.#request.impliesSameBytes === true || this.#sha256 !== undefined;
  }

  /** Whether the request cannot be identified until the digest of its body is known. */
  get needsDigest(): boolean {
    return this.#request.isIdentifiedByBytes === true && this.#sha256 === undefined;
  }

  get isFirstAttempt(): boolean {
    return this.#request.attempt === "first";
  }

  /** Call this as soon as the body's digest is known. */
  setDigest(sha256: Sha256): void {
    if (this.needsDigest) this.#sha256 = sha256;
  }

  /** The id for the next command. Undefined if there are too many identical requests. */
  next(): CommandId | undefined {
    return this.#occurrence === maxOccurrences ? undefined : this.#idAt(this.#count++);
  }

  /**
   * The stored response to this request. Undefined if the request has not been executed, or cannot be identified yet.
   * Call it after the read barrier. `next` then continues after the last id found.
   * @throws {DepositoError} `precondition-failed`: the key was used for a different request
   */
  storedResponse(catalog: CatalogView): StoredResponse | undefined {
    if (this.needsDigest) return undefined;
    if (this.#request.attempt !== undefined) this.#occurrence ??= this.#findOccurrence(catalog);
    if (this.#occurrence === maxOccurrences) return undefined;
    this.#chooseFingerprint();
    let response: StoredResponse | undefined;
    for (this.#count = 0; ; this.#count++) {
      const index = this.#indexOf(catalog, this.#count);
      if (index === undefined)
        return response?.type === "refused" && this.#request.retriesRefusals === true ? undefined : response;
      const next = readStoredResponse(catalog, index, {
        clientId: this.#request.grant.clientId,
        name: this.#request.name,
      });
      // A deposit is proposed again if its bytes were lost. Its client still gets the original outcome, even if another
      // deposit has followed.
      if (response?.type !== "deposited") response = next;
      else if (next?.type === "deposited")
        response = { ...next, how: response.how, first: response.first ?? response.record };
    }
  }

  /** A fingerprint with a digest is salted with the key, or the stored id would confirm a guess of an encrypted file. */
  #chooseFingerprint(): void {
    const { fingerprint, key } = this.#request;
    if (fingerprint === undefined) return;
    const wanted = hexDigest.test(fingerprint) ? key + fingerprint : fingerprint;
    if (wanted !== this.#fingerprint) this.#ids.length = 0;
    this.#fingerprint = wanted;
  }

  #indexOf(catalog: CatalogView, at: number): LogIndex | undefined {
    const id = this.#idAt(at);
    if (this.#fingerprint === undefined) return indexOfCommand(catalog, id);
    const found = findCommandByPrefix(catalog, id, keyPrefixBytes);
    if (found === undefined || found.id === id) return found?.index;
    // Commands proposed at earlier levels have ids without the fingerprint, or without its salt.
    const earlier = [undefined, this.#request.fingerprint];
    if (earlier.some((each) => found.id === this.#makeId(at, this.#occurrence, each))) return found.index;
    throw idempotencyKeyReused("already used for a request with different conditions");
  }

  #findOccurrence(catalog: CatalogView): number {
    let occurrence = 0;
    for (; occurrence < maxOccurrences; occurrence++) {
      const id = this.#makeId(0, occurrence);
      if (indexOfCommand(catalog, id) !== undefined) continue;
      if (this.isFirstAttempt) this.#ids[0] ??= id; // saves `#idAt` the same hash
      break;
    }
    return this.isFirstAttempt ? occurrence : Math.max(0, occurrence - 1);
  }

  #idAt(at: number): CommandId {
    this.#ids[at] ??= this.#makeId(at, this.#occurrence, this.#fingerprint);
    return this.#ids[at];
  }

  /** The id includes the requester's key id, so no client or access key can produce or guess another's command id. */
  #makeId(at: number, occurrence: number | undefined, fingerprint?: string): CommandId {
    const { grant, name, operation, key } = this.#request;
    const suffix = occurrence === undefined ? [] : [occurrence, this.#sha256];
    const digest = hash("sha256", JSON.stringify([grant.keyId, operation, name, key, at, ...suffix]), "buffer");
    if (fingerprint !== undefined)
      digestOf(fingerprint).copy(digest, keyPrefixBytes, 0, uuidSizeBytes - keyPrefixBytes);
    return uuidFrom(digest) as CommandId;
  }
}

/** A one-entry cache: most requests have the same fingerprint as the previous one. */
let lastDigest: { readonly text: string; readonly digest: Buffer } | undefined;

function digestOf(text: string): Buffer {
  if (lastDigest?.text !== text) lastDigest = { text, digest: hash("sha256", text, "buffer") };
  return lastDigest.digest;
}

/** The error for an idempotency key that was already used for a different request. */
export function idempotencyKeyReused(what: string): DepositoError {
  return new DepositoError("precondition-failed", `Idempotency-Key: ${what}; use a new key for this request`);
}
