import { asExpectedError, DepositoError, hasCode } from "../../base/errors.ts";
import type { CommandId, LogIndex } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import type { FileCommand } from "../../catalog/commands/command-types.ts";
import { checkedCommandBytes } from "../../catalog/commands/proposal-codec.ts";
import { readBatchResponse } from "../../catalog/journal/batch-responses.ts";
import { indexOfCommand } from "../../catalog/journal/recent-commands.ts";
import type { CatalogView, Outcome } from "../../catalog/model/types.ts";
import { readFile } from "../../catalog/tables/read-rows.ts";
import type { ProposalRequest, ProposalResult, Replication } from "../../consensus/types.ts";
import type { SharedProposer } from "../types.ts";
import type { BatchIdempotency } from "./batch-idempotency.ts";

/** A command of one file, as its request orders it. */
type FileProposal = FileCommand & Pick<ProposalRequest, "requester">;

interface QueuedProposal extends PromiseWithResolvers<Outcome> {
  readonly proposal: FileProposal;
  readonly sizeBytes: number;
}

type BatchProposal = Extract<ProposalRequest, { readonly type: "batch" }>;

/** Each lasts until a proposal is given up, some seconds: together a minute. */
const maxAttempts = 12;
/** What one entry may have, well below what a proposal may. */
const maxCommands = 256;
const maxBytes = 512 * 1024;

/**
 * Orders what requests for single files would order each by itself, together:
 *
 *   file ──► looks, stores its bytes ──► order ─┐
 *   file ──► …                       ──► order ─┼─► all that are still under way wait here ──► one entry ──► an outcome for each
 *   file ──► refused, or unchanged              ┘
 */
export class BatchProposer implements SharedProposer {
  readonly #replication: Pick<Replication, "catalog" | "propose">;
  readonly #idempotency: BatchIdempotency | undefined;
  #inFlight = 0;
  #queue: QueuedProposal[] = [];

  /** `commands`: where the request may be repeated. */
  constructor(replication: Pick<Replication, "catalog" | "propose">, idempotency: BatchIdempotency | undefined) {
    this.#replication = replication;
    this.#idempotency = idempotency;
  }

  /** Does the work for one file, which may order commands meanwhile. */
  async track<T>(work: () => Promise<T>): Promise<T> {
    this.#inFlight += 1;
    try {
      return await work();
    } finally {
      this.#inFlight -= 1;
      this.#sendIfAllWait();
    }
  }

  /** As `Replication.propose`. */
  readonly propose = async (proposal: FileProposal): Promise<Outcome> => {
    const sizeBytes = checkedCommandBytes(proposal, maxBytes);
    const queued = { proposal, sizeBytes, ...Promise.withResolvers<Outcome>() };
    this.#queue.push(queued);
    this.#sendIfAllWait();
    return await queued.promise;
  };

  /** As `Replication.proposeAll`. */
  readonly proposeAll = (proposals: readonly FileProposal[]): Promise<readonly ProposalResult[]> =>
    Promise.all(proposals.map((proposal) => this.propose(proposal).catch(asExpectedError)));

  #sendIfAllWait(): void {
    if (this.#queue.length === 0 || this.#queue.length < this.#inFlight) return;
    const queued = this.#queue;
    this.#queue = [];
    void this.#send(queued);
  }

  /** One entry after the other, so that those of a repeated request are found without gaps. */
  async #send(queued: readonly QueuedProposal[]): Promise<void> {
    for (let from = 0; from < queued.length; ) {
      const chunk = queued.slice(from, endOfBatch(queued, from));
      from += chunk.length;
      try {
        const outcomes = await this.proposeBatch(chunk.map(({ proposal }) => proposal));
        for (const [at, { resolve }] of chunk.entries()) resolve(outcomes[at] as Outcome);
      } catch (error) {
        for (const { reject } of chunk) reject(error);
      }
    }
  }

  /** What fits into one entry, and waits for no other: an outcome for each. */
  async proposeBatch(proposals: readonly FileProposal[]): Promise<readonly Outcome[]> {
    // Whether a file was changed before is told by its batch.
    const commands = proposals.map(({ requester: _, storesResponse: __, ...command }) => command as FileCommand);
    const isAborted = () => proposals.every(({ requester }) => requester?.isAborted?.() === true);
    const batch = { type: "batch", commands } as const;
    if (this.#idempotency === undefined)
      return outcomesIn(await this.#replication.propose({ ...batch, requester: { isAborted } }), commands);
    const outcomes = await this.#idempotency.proposeNext((id) =>
      this.#proposeUntilDecided({ ...batch, storesResponse: true, requester: { isAborted, id } }, id),
    );
    const undecided = proposals.filter((_, at) => outcomes[at] === undefined);
    const others = undecided.length === 0 ? [] : await this.proposeBatch(undecided);
    const next = others.values();
    return outcomes.flatMap((outcome) => outcome ?? next.next().value ?? []);
  }

  /**
   * A slow majority holds the client up, and refuses none of its files. Undefined: the answer to the batch was lost, and this command was
   * refused in it, for a reason that is not known.
   */
  async #proposeUntilDecided(batch: BatchProposal, id: CommandId): Promise<readonly (Outcome | undefined)[]> {
    const { catalog } = this.#replication;
    for (let attempt = 1; ; attempt++) {
      try {
        return outcomesIn(await this.#replication.propose(batch), batch.commands);
      } catch (error) {
        if (!hasCode(error, "no-quorum")) throw error;
        const index = indexOfCommand(catalog, id);
        if (index !== undefined) return storedOutcomes(catalog, index, batch.commands);
        if (attempt === maxAttempts || batch.requester?.isAborted?.() === true) throw error;
      }
    }
  }
}

/** @throws {DepositoError} `no-quorum`: the batch of this id was another one */
function outcomesIn(outcome: Outcome, commands: readonly FileCommand[]): readonly Outcome[] {
  invariant(outcome.type === "batch", () => `a batch was answered with ${outcome.type}`);
  const { results } = outcome;
  const matches = results.length === commands.length && results.every(({ name }, at) => name === commands[at]?.name);
  if (!matches) throw new DepositoError("no-quorum", "another node carries the same request out: ask again");
  return results.map((result) => result.outcome);
}

/** Where the commands end that fit into an entry with the one at `from`. */
function endOfBatch(queued: readonly QueuedProposal[], from: number): number {
  let bytes = 0;
  let end = from;
  for (; end < queued.length && end - from < maxCommands; end++) {
    bytes += (queued[end] as QueuedProposal).sizeBytes;
    if (end > from && bytes > maxBytes) break;
  }
  return end;
}

/** The outcomes of a batch that was decided at `index`, out of the answers that were kept; undefined for what was refused. */
function storedOutcomes(
  catalog: CatalogView,
  index: LogIndex,
  commands: readonly FileCommand[],
): readonly (Outcome | undefined)[] {
  const responses = readBatchResponse(catalog, index);
  return commands.map((command) => {
    const effect = responses?.get(command.name);
    if (effect === undefined) return undefined;
    if (command.type === "remove" || command.type === "remove-entry") return { type: "done" };
    const name = command.type === "edit" ? (command.newName ?? command.name) : command.name;
    const record = readFile(catalog, command.clientId, name);
    const isSame = command.type !== "deposit" || record?.blob.sha256 === command.sha256;
    if (record === undefined || !isSame) {
      const detail = "this request has changed the file, and another one has since";
      return { type: "refused", code: "precondition-failed", detail };
    }
    if (effect === "edited" || effect === "done") return { type: "edited", record };
    return { type: "deposited", how: effect, record };
  });
}
