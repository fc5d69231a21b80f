import { DepositoError, hasCode } from "../../base/errors.ts";
import type { CommandId } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import { checkedCommandBytes } from "../../catalog/codec.ts";
import { indexOfCommand } from "../../catalog/recent-commands.ts";
import type { FileCommand, Outcome } from "../../catalog/types.ts";
import type { Order, Replication, Settled } from "../../consensus/types.ts";
import { expected } from "../propose.ts";
import { formerOutcomes } from "./former-outcomes.ts";
import type { ManyCommands } from "./many-commands.ts";
import type { Together } from "./types.ts";

/** A command of one file, as its request orders it. */
type FileOrder = FileCommand & Pick<Order, "asker">;

interface Waiting extends PromiseWithResolvers<Outcome> {
  readonly order: FileOrder;
  readonly sizeBytes: number;
}

type Batch = Extract<Order, { readonly type: "batch" }>;

/** Each lasts until a proposal is given up, some seconds: together a minute. */
const mostAttempts = 12;
/** What one entry may have, well below what a proposal may. */
const mostCommands = 256;
const mostBytes = 512 * 1024;

/**
 * Orders what requests for single files would order each by itself, together:
 *
 *   file ──► looks, stores its bytes ──► order ─┐
 *   file ──► …                       ──► order ─┼─► all that are still under way wait here ──► one entry ──► an outcome for each
 *   file ──► refused, or unchanged              ┘
 */
export class BatchOrders implements Together {
  readonly #replication: Pick<Replication, "catalog" | "propose">;
  readonly #commands: ManyCommands | undefined;
  #underWay = 0;
  #waiting: Waiting[] = [];

  /** `commands`: where the request may be repeated. */
  constructor(replication: Pick<Replication, "catalog" | "propose">, commands: ManyCommands | undefined) {
    this.#replication = replication;
    this.#commands = commands;
  }

  /** Does the work for one file, which may order commands meanwhile. */
  async during<T>(act: () => Promise<T>): Promise<T> {
    this.#underWay += 1;
    try {
      return await act();
    } finally {
      this.#underWay -= 1;
      this.#sendIfAllWait();
    }
  }

  /** As `Replication.propose`. */
  readonly propose = async (order: FileOrder): Promise<Outcome> => {
    const sizeBytes = checkedCommandBytes(order, mostBytes);
    const waiting = { order, sizeBytes, ...Promise.withResolvers<Outcome>() };
    this.#waiting.push(waiting);
    this.#sendIfAllWait();
    return await waiting.promise;
  };

  /** As `Replication.proposeAll`. */
  readonly proposeAll = (orders: readonly FileOrder[]): Promise<readonly Settled[]> =>
    Promise.all(orders.map((order) => this.propose(order).catch(expected)));

  #sendIfAllWait(): void {
    if (this.#waiting.length === 0 || this.#waiting.length < this.#underWay) return;
    const waiting = this.#waiting;
    this.#waiting = [];
    void this.#send(waiting);
  }

  /** One entry after the other, so that those of a repeated request are found without gaps. */
  async #send(waiting: readonly Waiting[]): Promise<void> {
    for (let from = 0; from < waiting.length; ) {
      const some = waiting.slice(from, endOfBatch(waiting, from));
      from += some.length;
      try {
        const outcomes = await this.all(some.map(({ order }) => order));
        for (const [at, { resolve }] of some.entries()) resolve(outcomes[at] as Outcome);
      } catch (error) {
        for (const { reject } of some) reject(error);
      }
    }
  }

  /** What fits into one entry, and waits for no other: an outcome for each. */
  async all(orders: readonly FileOrder[]): Promise<readonly Outcome[]> {
    // Whether a file was changed before is told by its batch.
    const commands = orders.map(({ asker: _, keepsAnswer: __, ...command }) => command as FileCommand);
    const hasLeft = () => orders.every(({ asker }) => asker?.hasLeft?.() === true);
    const batch = { type: "batch", commands } as const;
    if (this.#commands === undefined)
      return outcomesIn(await this.#replication.propose({ ...batch, asker: { hasLeft } }), commands);
    const outcomes = await this.#commands.next((id) =>
      this.#untilDecided({ ...batch, keepsAnswer: true, asker: { hasLeft, id } }, id),
    );
    const left = orders.filter((_, at) => outcomes[at] === undefined);
    const others = left.length === 0 ? [] : await this.all(left);
    const next = others.values();
    return outcomes.flatMap((outcome) => outcome ?? next.next().value ?? []);
  }

  /**
   * A slow majority holds the client up, and refuses none of its files. Undefined: the answer to the batch was lost, and this command was
   * refused in it, for a reason that is not known.
   */
  async #untilDecided(batch: Batch, id: CommandId): Promise<readonly (Outcome | undefined)[]> {
    const { catalog } = this.#replication;
    for (let attempt = 1; ; attempt++) {
      try {
        return outcomesIn(await this.#replication.propose(batch), batch.commands);
      } catch (error) {
        if (!hasCode(error, "no-quorum")) throw error;
        const index = indexOfCommand(catalog, id);
        if (index !== undefined) return formerOutcomes(catalog, index, batch.commands);
        if (attempt === mostAttempts || batch.asker?.hasLeft?.() === true) throw error;
      }
    }
  }
}

/** @throws {DepositoError} `no-quorum`: the batch of this id was another one */
function outcomesIn(outcome: Outcome, commands: readonly FileCommand[]): readonly Outcome[] {
  invariant(outcome.type === "batch", () => `a batch was answered with ${outcome.type}`);
  const { results } = outcome;
  const isOwn = results.length === commands.length && results.every(({ name }, at) => name === commands[at]?.name);
  if (!isOwn) throw new DepositoError("no-quorum", "another node carries the same request out: ask again");
  return results.map((result) => result.outcome);
}

/** Where the commands end that fit into an entry with the one at `from`. */
function endOfBatch(waiting: readonly Waiting[], from: number): number {
  let bytes = 0;
  let end = from;
  for (; end < waiting.length && end - from < mostCommands; end++) {
    bytes += (waiting[end] as Waiting).sizeBytes;
    if (end > from && bytes > mostBytes) break;
  }
  return end;
}
