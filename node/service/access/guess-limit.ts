/**
 * Limits how fast anyone can guess a chosen secret through this node, in both protocols together. A request over the
 * limit is refused before its secret or signature is checked, so the refusal reveals nothing.
 *
 * Only wrong secrets use up a budget. Which budgets a request needs depends on what its sender has proved with this key:
 *
 *   sender                                          budgets
 *   a connection with only right secrets so far     none; its first wrong secret ends that
 *   a program that has sent the right secret        its own, and that of all such programs
 *   any other program                               its own, its address's, and that of all other programs
 *
 * A program is an address with a User-Agent. That is easy to forge, but forging gains no guesses beyond the shared
 * budgets. It keeps one misconfigured program from locking out the others behind the same NAT address.
 *
 * A load balancer, or a server with several disks, gives a program's next connection to any node. So each node tells
 * the others in its status which programs have sent it the right secret. The budgets stay each node's own.
 */

import { hash } from "node:crypto";
import type { Clock } from "../../base/clock.ts";
import { DepositoError } from "../../base/errors.ts";
import { isLinkId, parseKeyName } from "../../catalog/model/key-names.ts";
import type { AccessKey, KeyId } from "../../catalog/tables/access-keys.ts";
import type { GuessGate } from "./chosen-secrets.ts";

/** Who sent a request's credentials. */
export interface Sender {
  readonly address: string;
  readonly userAgent: string;
  /** Identifies the connection. */
  readonly connection: object;
  /** Set for a presigned URL or form. Its sender need not know the secret, so it earns no trust. */
  readonly isDelegated?: boolean;
}

export interface GuessLimitOptions {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly keyExists: (keyId: KeyId) => boolean;
  /** The `trustedPrograms` of each node of the cluster, as last heard. */
  readonly reportedPrograms: () => readonly (readonly string[])[];
  /** Called when a program sends this node the right secret for the first time. */
  readonly onNewProgram?: (() => void) | undefined;
}

/** Wrong secrets for one id. Each budget holds one minute's worth and refills evenly. */
export const guessesPerMinute = { program: 10, address: 30, shared: 60 } as const;
const minuteMs = 60_000;
const maxTrustedPrograms = 256;
/** The most programs that a node reports for all keys together, so that its status stays small. */
export const maxReportedPrograms = 256;
const maxUnknownIds = 100;

type Budget = readonly [name: string, perMinute: number];

/** The state of one id. */
class Guesses {
  /** The programs that have sent the right secret, the most recent last. */
  readonly trusted = new Set<string>();
  /** When each budget is full again. Only a counted guess adds entries, so the shared budgets bound their number. */
  #fullAtMs: Map<string, number> | undefined;

  /** How long until each of the budgets has a guess left; 0 or less if they all have one. */
  waitMs(budgets: readonly Budget[], nowMs: number): number {
    const availableAtMs = ([name, perMinute]: Budget) =>
      (this.#fullAtMs?.get(name) ?? nowMs) - minuteMs + minuteMs / perMinute;
    return Math.max(...budgets.map(availableAtMs)) - nowMs;
  }

  spend(budgets: readonly Budget[], nowMs: number): void {
    this.#fullAtMs ??= new Map();
    for (const [name, fullAtMs] of this.#fullAtMs) if (fullAtMs <= nowMs) this.#fullAtMs.delete(name);
    for (const [name, perMinute] of budgets)
      this.#fullAtMs.set(name, (this.#fullAtMs.get(name) ?? nowMs) + minuteMs / perMinute);
  }

  trust(program: string): void {
    this.trusted.delete(program);
    this.trusted.add(program);
    const [oldest] = this.trusted;
    if (oldest !== undefined && this.trusted.size > maxTrustedPrograms) this.trusted.delete(oldest);
  }
}

export class GuessLimit {
  readonly #options: GuessLimitOptions;
  /** An entry stays as long as its key exists, so no flood of requests can reset a key's budgets. */
  readonly #ofKeys = new Map<KeyId, Guesses>();
  #pruning: Iterator<KeyId, undefined> = this.#ofKeys.keys();
  /** Ids without a key have nothing to guess, so their entries may be dropped. */
  readonly #ofUnknownIds = new Map<string, Guesses>();
  /** The key that each connection last proved, and for which address: a proxy's connection carries several. */
  readonly #connections = new WeakMap<object, { readonly keyId: KeyId; readonly address: string } | "failed">();
  /** Cached, because a status is built many times a second. */
  #trustedPrograms: readonly string[] | undefined;

  constructor(options: GuessLimitOptions) {
    this.#options = options;
  }

  /**
   * Returns the gate for a request with this id. `key` is the key that has the id, if any. Returns undefined if the id
   * needs no limit, because its secret is or would be a generated one. The gate throws `too-many-requests`.
   */
  gate(id: string, key: AccessKey | undefined, sender: Sender): GuessGate | undefined {
    // The many guests of an ended link must learn that it has ended, and not be told to wait.
    if (key === undefined ? parseKeyName(id) === undefined || isLinkId(id) : key.isSecretChosen !== true)
      return undefined;
    return {
      require: () => {
        if (!this.#isProven(key, sender)) this.#requireGuess(this.#guessesOf(id, key), key, sender);
      },
      evaluate: (isRight) => this.#evaluate(id, key, sender, isRight),
    };
  }

  /**
   * The programs that have sent this node the right secret, as digests that include the key. The keys take turns, each
   * with its most recent program first, so that one key with many programs does not displace those of the others.
   */
  trustedPrograms(): readonly string[] {
    if (this.#trustedPrograms !== undefined) return this.#trustedPrograms;
    const programs: string[] = [];
    const trusting = this.#ofKeys.values().filter(({ trusted }) => trusted.size > 0);
    const turns = Array.from(trusting.take(maxReportedPrograms), ({ trusted }) => [...trusted]);
    for (const remaining of turns) {
      const program = remaining.pop();
      if (program === undefined) continue;
      if (programs.push(program) === maxReportedPrograms) break;
      turns.push(remaining);
    }
    return (this.#trustedPrograms = programs);
  }

  /** Synchronous from the check of the budgets to their use, so concurrent requests cannot overdraw them. */
  #evaluate(id: string, key: AccessKey | undefined, sender: Sender, isRight: () => boolean): boolean {
    const { connection, address, isDelegated = false } = sender;
    if (this.#isProven(key, sender)) {
      if (isRight()) return true;
      this.#connections.set(connection, "failed");
      return false;
    }
    const guesses = this.#guessesOf(id, key);
    const { program, budgets } = this.#requireGuess(guesses, key, sender);
    if (!isRight()) {
      guesses.spend(budgets, this.#nowMs());
      this.#connections.set(connection, "failed");
      return false;
    }
    if (key === undefined || isDelegated) return true;
    const isNew = !guesses.trusted.has(program);
    guesses.trust(program);
    if (isNew) {
      this.#trustedPrograms = undefined;
      this.#options.onNewProgram?.();
    }
    // A connection that has sent a wrong secret is never exempt again. A proxy may carry a guesser and an honest
    // program on one connection, and each honest request would otherwise give the guesser a free guess.
    if (this.#connections.get(connection) !== "failed")
      this.#connections.set(connection, { keyId: key.keyId, address });
    return true;
  }

  /** Whole milliseconds, because sums of fractions could round the last guess of a budget away. */
  #nowMs(): number {
    return Math.floor(this.#options.clock.monotonicMs());
  }

  #isProven(key: AccessKey | undefined, { connection, address }: Sender): boolean {
    const proof = this.#connections.get(connection);
    return typeof proof === "object" && proof.keyId === key?.keyId && proof.address === address;
  }

  #requireGuess(
    guesses: Guesses,
    key: AccessKey | undefined,
    sender: Sender,
  ): { readonly program: string; readonly budgets: readonly Budget[] } {
    const program = programOf(key, sender);
    const isTrusted =
      guesses.trusted.has(program) || this.#options.reportedPrograms().some((programs) => programs.includes(program));
    const shared: readonly Budget[] = isTrusted
      ? [["trusted", guessesPerMinute.shared]]
      : [
          [`address ${sender.address}`, guessesPerMinute.address],
          ["others", guessesPerMinute.shared],
        ];
    const budgets = [[program, guessesPerMinute.program] as const, ...shared];
    const waitMs = guesses.waitMs(budgets, this.#nowMs());
    if (waitMs <= 0) return { program, budgets };
    const retryAfterSeconds = Math.ceil(waitMs / 1000);
    throw new DepositoError(
      "too-many-requests",
      `too many wrong secrets were sent for this key id, so this one was not checked: retry in ${retryAfterSeconds} s`,
      { retryAfterSeconds },
    );
  }

  #guessesOf(id: string, key: AccessKey | undefined): Guesses {
    const existing = key === undefined ? this.#ofUnknownIds.get(id) : this.#ofKeys.get(key.keyId);
    if (existing !== undefined) return existing;
    this.#prune();
    const guesses = new Guesses();
    if (key === undefined) this.#ofUnknownIds.set(id, guesses);
    else this.#ofKeys.set(key.keyId, guesses);
    return guesses;
  }

  #prune(): void {
    const [oldest] = this.#ofUnknownIds.keys();
    if (oldest !== undefined && this.#ofUnknownIds.size >= maxUnknownIds) this.#ofUnknownIds.delete(oldest);
    // Two for each new entry, so that removed keys cannot pile up, and no request reads all keys.
    for (let count = 0; count < 2; count++) {
      const { value: keyId } = this.#pruning.next();
      if (keyId === undefined) this.#pruning = this.#ofKeys.keys();
      else if (!this.#options.keyExists(keyId)) this.#ofKeys.delete(keyId);
    }
  }
}

/** The parts of an AWS SDK's User-Agent that change from one operation to the next. */
const operationTokens = / (?:m|md|ft|cfg|api)\/\S+/g;

/**
 * A digest of 96 bits, so that a long header takes no more memory than a short one. Nodes compare these, so they must
 * all compute it in the same way.
 */
function programOf(key: AccessKey | undefined, { address, userAgent }: Sender): string {
  return hash("sha256", `${key?.keyId} ${address} ${userAgent.replaceAll(operationTokens, "")}`, "base64").slice(0, 16);
}
