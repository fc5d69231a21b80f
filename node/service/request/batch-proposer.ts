/**
 * Collects the per-file commands of a batch request and proposes them as one log entry. Each file runs through the
 * ordinary single-file code, with a `BatchProposer` in place of `Replication`:
 *
 *   file ──► check, store bytes ──► propose ─┐
 *   file ──► …                  ──► propose ─┼─► wait for all files in flight ──► one entry ──► an outcome per file
 *   file ──► refused, or unchanged           ┘
 */

import { asExpectedError, DepositoError, hasCode } from "../../base/errors.ts";
import type { CommandId, LogIndex } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import type { FileCommand } from "../../catalog/commands/command-types.ts";
import { checkedCommandBytes } from "../../catalog/commands/proposal-codec.ts";
import { readBatchResponse } from "../../catalog/journal/batch-responses.ts";
import { indexOfCommand } from "../../catalog/journal/recent-commands.ts";
import { hasSameContent } from "../../catalog/model/seal.ts";
import type { CatalogView, Outcome } from "../../catalog/model/types.ts";
import { readFile } from "../../catalog/tables/read-rows.ts";
import type { ProposalRequest, ProposalResult, Replication } from "../../consensus/types.ts";
import type { SharedProposer } from "../types.ts";
import type { BatchIdempotency } from "./batch-idempotency.ts";

/** The command for one file, as the single-file code proposes it. */
type FileProposal = FileCommand & Pick<ProposalRequest, "requester">;

interface QueuedProposal extends PromiseWithResolvers<Outcome> {
  readonly proposal: FileProposal;
  readonly sizeBytes: number;
}

type BatchProposal = Extract<ProposalRequest, { readonly type: "batch" }>;

/** Each attempt times out after a few seconds, so all attempts together take about a minute. */
const maxAttempts = 12;
/** The limits for one entry, well below the limits for a proposal. */
const maxCommands = 256;
const maxBytes = 512 * 1024;

export class BatchProposer implements SharedProposer {
  readonly #replication: Pick<Replication, "catalog" | "propose">;
  readonly #idempotency: BatchIdempotency | undefined;
  #inFlight = 0;
  #queue: QueuedProposal[] = [];

  /** `idempotency` is set if the client may retry the request. */
  constructor(replication: Pick<Replication, "catalog" | "propose">, idempotency: BatchIdempotency | undefined) {
    this.#replication = replication;
    this.#idempotency = idempotency;
  }

  /** Runs the work for one file, which counts as in flight until then. The work may call `propose`. */
  async track<T>(work: () => Promise<T>): Promise<T> {
    this.#inFlight += 1;
    try {
      return await work();
    } finally {
      this.#inFlight -= 1;
      this.#sendIfAllWait();
    }
  }

  /** Like `Replication.propose`. */
  readonly propose = async (proposal: FileProposal): Promise<Outcome> => {
    const sizeBytes = checkedCommandBytes(proposal, maxBytes);
    const queued = { proposal, sizeBytes, ...Promise.withResolvers<Outcome>() };
    this.#queue.push(queued);
    this.#sendIfAllWait();
    return await queued.promise;
  };

  /** Like `Replication.proposeAll`. */
  readonly proposeAll = (proposals: readonly FileProposal[]): Promise<readonly ProposalResult[]> =>
    Promise.all(proposals.map((proposal) => this.propose(proposal).catch(asExpectedError)));

  #sendIfAllWait(): void {
    if (this.#queue.length === 0 || this.#queue.length < this.#inFlight) return;
    const queued = this.#queue;
    this.#queue = [];
    void this.#send(queued);
  }

  /** Proposes the entries one at a time, so that a retry finds their ids without gaps. */
  async #send(queued: readonly QueuedProposal[]): Promise<void> {
    for (let from = 0; from < queued.length;) {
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

  /** Proposes commands that fit into one entry, without waiting for other files. Returns an outcome for each. */
  async proposeBatch(proposals: readonly FileProposal[]): Promise<readonly Outcome[]> {
    // The batch's stored response covers all its files, so the individual commands store none.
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
   * Retries on `no-quorum`, so that a slow majority delays the client instead of failing its files. An outcome is
   * undefined if the batch's response was lost and that command was refused for an unknown reason.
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

/** @throws {DepositoError} `no-quorum`: a different batch was decided under this id */
function outcomesIn(outcome: Outcome, commands: readonly FileCommand[]): readonly Outcome[] {
  invariant(outcome.type === "batch", () => `a batch has the unexpected outcome ${outcome.type}`);
  const { results } = outcome;
  const matches = results.length === commands.length && results.every(({ name }, at) => name === commands[at]?.name);
  if (!matches)
    throw new DepositoError("no-quorum", "another node is processing the same request concurrently; retry the request");
  return results.map((result) => result.outcome);
}

/** The exclusive end index of the commands that fit into one entry, starting at `from`. */
function endOfBatch(queued: readonly QueuedProposal[], from: number): number {
  let bytes = 0;
  let end = from;
  for (; end < queued.length && end - from < maxCommands; end++) {
    bytes += (queued[end] as QueuedProposal).sizeBytes;
    if (end > from && bytes > maxBytes) break;
  }
  return end;
}

/** Rebuilds the outcomes of the batch decided at `index` from its stored response. Undefined for refused commands. */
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
    const isSame = command.type !== "deposit" || (record !== undefined && hasSameContent(record.blob, command));
    if (record === undefined || !isSame) {
      const detail = "this request changed the file, but another request has changed it since";
      return { type: "refused", code: "precondition-failed", detail };
    }
    if (effect === "edited" || effect === "done") return { type: "edited", record };
    return { type: "deposited", how: effect, record };
  });
}
