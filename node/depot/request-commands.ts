import { hash } from "node:crypto";
import type { CommandId, LogIndex, Sha256 } from "../base/ids.ts";
import { type Answer, readAnswer } from "../catalog/answers.ts";
import { holdsAt } from "../catalog/level.ts";
import type { FileName } from "../catalog/names.ts";
import { commandLike, indexOfCommand } from "../catalog/recent-commands.ts";
import { readLevel } from "../catalog/tables.ts";
import type { CatalogView, FileRecord } from "../catalog/types.ts";
import { uuidFrom, uuidSizeBytes } from "../catalog/uuid-bytes.ts";
import { otherRequest } from "./change.ts";
import type { Grant } from "./grant.ts";

/** Identifies a request that a client may repeat at any node. */
export interface RepeatedRequest {
  readonly grant: Grant;
  /** Of the file or the folder; the id of a key that is removed. */
  readonly name: FileName;
  /** Requests with different verbs are different ones. */
  readonly verb: "deposit" | "edit" | "remove" | "remove-key" | "set";
  /** `Idempotency-Key`, as the client chose it. */
  readonly key: string;
  /** A refused request is decided anew when it is repeated. */
  readonly retriesRefusals?: true;
  /** The key never comes with other bytes, because it is of one upload alone. */
  readonly meansSameBytes?: true;
  /** The key may come with other bytes, which make another request of it. */
  readonly isOfItsBytes?: true;
  /** What else it says, such as its conditions. With another text the key came with another request. */
  readonly said?: string | undefined;
  /**
   * Where programs may share a key by accident, and say whether they repeat a request: a first attempt is never the
   * repetition of another one. Left out: the key proves it.
   */
  readonly attempt?: "first" | "later";
}

/** The first bytes of an id tell the key; the others may tell what else the request says. */
const bytesOfKey = 12;
/** So many equal requests with one key are told apart; those beyond them are carried out, and cannot be repeated. */
const mostTurns = 64;

/** `first`: the record as the first answer had it, where the bytes were lost since, and stored again. */
export type FormerAnswer = Answer & { readonly first?: FileRecord };

/**
 * The ids of the commands that one request orders, the same at every node. Most requests order one. The next is ordered
 * only if the former has changed nothing, so the last one that the catalog remembers has the result of the request.
 */
export class RequestCommands {
  readonly #request: RepeatedRequest;
  readonly #ids: CommandId[] = [];
  #count = 0;
  #bytes: Sha256 | undefined;
  /** Which of the equal requests with this key it is, from 0; a repeated one is the last. Undefined: not known yet. */
  #turn: number | undefined;
  /** Whether the ids tell what else the request says. */
  #tellsSaid = false;

  constructor(request: RepeatedRequest) {
    this.#request = request;
  }

  /** Whether a deposit that was carried out before is known to have brought the same bytes. */
  get meansSameBytes(): boolean {
    return this.#request.meansSameBytes === true || this.#bytes !== undefined;
  }

  /** Whether only its bytes tell which request it is. */
  get awaitsBytes(): boolean {
    return this.#request.isOfItsBytes === true && this.#bytes === undefined;
  }

  get isFirstAttempt(): boolean {
    return this.#request.attempt === "first";
  }

  /** The digest of the bytes, as soon as it is known. */
  bring(bytes: Sha256): void {
    if (this.awaitsBytes) this.#bytes = bytes;
  }

  /** Undefined: there are too many of its kind. */
  next(): CommandId | undefined {
    return this.#turn === mostTurns ? undefined : this.#idAt(this.#count++);
  }

  /**
   * The former answer to the request; undefined if it was not carried out, or if that does not show yet. Call it behind
   * the read barrier; `next` continues from there.
   * @throws {DepositoError} `precondition-failed`: the key came with something else before
   */
  former(catalog: CatalogView): FormerAnswer | undefined {
    if (this.awaitsBytes) return undefined;
    if (this.#request.attempt !== undefined) this.#turn ??= this.#findTurn(catalog);
    if (this.#turn === mostTurns) return undefined;
    this.#learnLevel(catalog);
    let answer: FormerAnswer | undefined;
    for (this.#count = 0; ; this.#count++) {
      const index = this.#indexOf(catalog, this.#count);
      if (index === undefined)
        return answer?.type === "refused" && this.#request.retriesRefusals === true ? undefined : answer;
      const next = readAnswer(catalog, index, { clientId: this.#request.grant.clientId, name: this.#request.name });
      // A deposit is ordered again where its bytes were lost, and stays what it was to its client, also if another one has followed.
      if (answer?.type !== "deposited") answer = next;
      else if (next?.type === "deposited") answer = { ...next, how: answer.how, first: answer.first ?? answer.record };
    }
  }

  /** Nodes of a former release would not find ids that tell more than the key. */
  #learnLevel(catalog: CatalogView): void {
    if (this.#tellsSaid || this.#request.said === undefined) return;
    this.#tellsSaid = holdsAt(readLevel(catalog), "ids tell terms apart");
    if (this.#tellsSaid) this.#ids.length = 0;
  }

  #indexOf(catalog: CatalogView, at: number): LogIndex | undefined {
    const id = this.#idAt(at);
    if (!this.#tellsSaid) return indexOfCommand(catalog, id);
    const found = commandLike(catalog, id, bytesOfKey);
    // Those that were ordered before the group had that level tell only the key.
    if (found === undefined || found.id === id || found.id === this.#makeId(at, this.#turn, undefined))
      return found?.index;
    throw otherRequest("another request, with other conditions, was made with it");
  }

  #findTurn(catalog: CatalogView): number {
    let turn = 0;
    while (turn < mostTurns && indexOfCommand(catalog, this.#makeId(0, turn)) !== undefined) turn++;
    return this.isFirstAttempt ? turn : Math.max(0, turn - 1);
  }

  #idAt(at: number): CommandId {
    this.#ids[at] ??= this.#makeId(at, this.#turn, this.#tellsSaid ? this.#request.said : undefined);
    return this.#ids[at];
  }

  /** Includes who asks, so that no client, and no key of one, can name or guess a command of another. */
  #makeId(at: number, turn: number | undefined, said?: string): CommandId {
    const { grant, name, verb, key } = this.#request;
    const told = turn === undefined ? [] : [turn, this.#bytes];
    const digest = hash("sha256", JSON.stringify([grant.keyId, verb, name, key, at, ...told]), "buffer");
    if (said !== undefined) digestOf(said).copy(digest, bytesOfKey, 0, uuidSizeBytes - bytesOfKey);
    return uuidFrom(digest) as CommandId;
  }
}

/** Most requests have the same conditions as the one before. */
let last: { readonly text: string; readonly digest: Buffer } | undefined;

function digestOf(text: string): Buffer {
  if (last?.text !== text) last = { text, digest: hash("sha256", text, "buffer") };
  return last.digest;
}
