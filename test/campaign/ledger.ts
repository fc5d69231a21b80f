/** A campaign's ledger of acknowledged changes, and the writers that produce those changes. */

import { randomBytes } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import { wasNotSent } from "../linearizability/recorder.ts";
import type { ApiClient, Reply } from "../support/api-client.ts";
import { between, pick, type Random, type Range } from "../support/seeded-random.ts";
import { sha256Of } from "../support/sha256.ts";

/** The client operations that the writers use. */
export type LedgerClient = Pick<ApiClient, "deposit" | "edit" | "remove">;

/** One possible state of a name. */
export type LedgerState =
  { readonly type: "present"; readonly sha256: string; readonly replicas: number } | { readonly type: "absent" };

/** One name in the ledger. A single writer changes it, one request at a time. */
export interface LedgerEntry {
  readonly name: string;
  /** One state if the last change was acknowledged. Several if a response was lost; any of them may be the real one. */
  possible: readonly LedgerState[];
  /** Whether a change was attempted after the deposit. */
  isEdited: boolean;
  /** Whether the file may no longer be changed or removed. */
  isSpared: boolean;
  /** Whether a response was lost. That request may still take effect, even after any later request. */
  isPending: boolean;
}

export interface LedgerTotals {
  acknowledged: number;
  unknown: number;
}

/** File sizes with cumulative shares: most fit in one block, some span several, and a few exceed one chunk. */
const sizes: readonly { readonly share: number; readonly bytes: Range }[] = [
  { share: 0.85, bytes: { from: 0, to: 6000 } },
  { share: 0.98, bytes: { from: 60_000, to: 140_000 } },
  { share: 1, bytes: { from: 1_000_000, to: 1_100_000 } },
];
const pauseMs: Range = { from: 100, to: 400 };
const timeoutMs = 4000;
const replicaCounts = [1, 2, 3];

const absent: LedgerState = { type: "absent" };

/**
 * Every change that one cluster has ever acknowledged: new names with 1 to 3 replicas, some of which later get another
 * replica count or are removed, plus the names added by `adopt`. The audits compare every node with it.
 */
export class Ledger {
  readonly entries = new Map<string, LedgerEntry>();
  readonly totals: LedgerTotals = { acknowledged: 0, unknown: 0 };
  /** Descriptions of responses that the API contract does not allow. */
  readonly unexpectedResponses: string[] = [];
  #writers = 0;

  /** Files with two or more replicas that were never changed, so none of their replicas is due for deletion. */
  unchangedFiles(): readonly { readonly name: string; readonly sha256: string }[] {
    return [...this.entries.values()].flatMap((entry) => {
      const fileState = knownState(entry);
      if (entry.isEdited || fileState?.type !== "present" || fileState.replicas < 2) return [];
      return [{ name: entry.name, sha256: fileState.sha256 }];
    });
  }

  /** Stops the writers from changing or removing this name. Returns false if a change was already attempted. */
  spare(name: string): boolean {
    const entry = this.entries.get(name);
    if (entry === undefined || entry.isEdited) return false;
    entry.isSpared = true;
    return true;
  }

  /** Adds a name that other clients wrote and have stopped writing. */
  adopt(name: string, fileState: LedgerState): void {
    this.entries.set(name, { name, possible: [fileState], isEdited: true, isSpared: true, isPending: false });
  }

  /** Runs writers that deposit, change replica counts and remove through random nodes, until `end`. */
  async runWriters(options: {
    readonly client: LedgerClient;
    readonly writers: number;
    readonly nodes: () => readonly string[];
    readonly random: Random;
    readonly end: AbortSignal;
  }): Promise<void> {
    const writerLoops = Array.from({ length: options.writers }, async () => {
      const writer = this.#writers++;
      const ownEntries: LedgerEntry[] = [];
      for (let sequence = 0; !options.end.aborted; sequence++) {
        const change = this.#chooseChange(`kept/${writer}/${sequence}`, ownEntries, options.random);
        await this.#applyChange(change, options);
        await delay(between(pauseMs, options.random));
      }
    });
    await Promise.all(writerLoops);
  }

  #chooseChange(name: string, ownEntries: LedgerEntry[], random: Random): Change {
    const roll = random();
    const changeable = ownEntries.filter(
      (entry) => !entry.isSpared && !entry.isPending && knownState(entry)?.type === "present",
    );
    if (roll < 0.25 && changeable.length > 0) {
      const entry = pick(changeable, random);
      entry.isEdited = true;
      const fileState = knownState(entry);
      if (roll < 0.1) return { entry, after: absent, bytes: undefined };
      if (fileState?.type === "present") {
        const replicas = pick(
          replicaCounts.filter((count) => count !== fileState.replicas),
          random,
        );
        return { entry, after: { ...fileState, replicas }, bytes: undefined };
      }
    }
    const bytes = randomBytes(randomSize(random));
    const entry: LedgerEntry = { name, possible: [absent], isEdited: false, isSpared: false, isPending: false };
    this.entries.set(name, entry);
    ownEntries.push(entry);
    return { entry, after: { type: "present", sha256: sha256Of(bytes), replicas: pick(replicaCounts, random) }, bytes };
  }

  /** Sends one change, retries half of the time after a lost response, and records the possible states. */
  async #applyChange(
    change: Change,
    { client, nodes, random }: { client: LedgerClient; nodes: () => readonly string[]; random: Random },
  ): Promise<void> {
    const { entry, after, bytes } = change;
    const before = entry.possible;
    // While the request is in flight, either state is possible.
    entry.possible = [...before, after];
    let mayHaveHappened = false;
    for (let attempt = 0; attempt < 3; attempt++) {
      const effect = await this.#attempt(client, pick(nodes(), random), change, mayHaveHappened);
      entry.isPending ||= effect === "unknown";
      if (effect === "done") {
        entry.possible = [after];
        this.totals.acknowledged++;
        return;
      }
      mayHaveHappened ||= effect === "unknown";
      if (random() < 0.5) break;
    }
    if (mayHaveHappened) this.totals.unknown++;
    else if (bytes === undefined) entry.possible = before;
    else this.entries.delete(entry.name);
  }

  async #attempt(client: LedgerClient, node: string, change: Change, isRetry: boolean): Promise<Effect> {
    let reply: Reply;
    try {
      reply = await send(client, node, change);
    } catch (error) {
      return wasNotSent(error) ? "none" : "unknown";
    }
    const effect = effectOf(reply, change, isRetry);
    if (effect !== undefined) return effect;
    this.unexpectedResponses.push(
      `${change.bytes === undefined ? change.after.type : "deposit"} of ${change.entry.name} through ${node}: ` +
        `${reply.status} ${reply.bytes.toString("utf8", 0, 300)}`,
    );
    return "unknown";
  }
}

interface Change {
  readonly entry: LedgerEntry;
  readonly after: LedgerState;
  /** Undefined for a removal or a change of the replica count. */
  readonly bytes: Buffer | undefined;
}

type Effect = "done" | "none" | "unknown";

/** The entry's state, or undefined while more than one is possible. */
export function knownState(entry: LedgerEntry): LedgerState | undefined {
  return entry.possible.length === 1 ? entry.possible[0] : undefined;
}

function send(client: LedgerClient, node: string, { entry, after, bytes }: Change): Promise<Reply> {
  if (after.type === "absent") return client.remove(node, entry.name, { timeoutMs });
  if (bytes === undefined) return client.edit(node, entry.name, { replicas: after.replicas }, { timeoutMs });
  return client.deposit(node, entry.name, bytes, { replicas: after.replicas, digest: true, timeoutMs });
}

/** The effect that a response implies, or undefined if the API contract does not allow that response here. */
function effectOf(reply: Reply, { after, bytes }: Change, isRetry: boolean): Effect | undefined {
  const { status } = reply;
  if (status === 429 || status === 507) return "none";
  if (status === 503) return reply.slug === "not-enough-nodes" ? "none" : "unknown";
  if (status === 408) return "unknown";
  // An earlier attempt whose response was lost may have removed the file.
  if (after.type === "absent") return status === 204 || (status === 404 && isRetry) ? "done" : undefined;
  if (status !== 200 && status !== 201) return undefined;
  const { record } = reply;
  if (record.sha256 !== after.sha256 || record.replicas !== after.replicas) return undefined;
  if (bytes === undefined) return "done";
  // A node that has been paused since then still has its replica.
  const storedReplicas = record.placement.filter(({ state }) => state === "present" || state === "away").length;
  const isDurable = storedReplicas >= Math.floor(after.replicas / 2) + 1 || isRetry;
  return isDurable && (record.outcome === "created" || isRetry) ? "done" : undefined;
}

function randomSize(random: Random): number {
  const roll = random();
  const { bytes } = sizes.find(({ share }) => roll < share) ?? { bytes: { from: 0, to: 0 } };
  return Math.round(between(bytes, random));
}
