/**
 * How the log becomes the catalog.
 *
 *   entries ──► for each: known id? ──► nothing: its door has seen its outcome
 *                     └─► expired?  ──► refused, nothing changes
 *                     └─► decide ──► writes, remembered under its id
 *           ──► all changes merged, one write per row, and the meta row with applied index, digest and totals
 *
 * How entries are cut into batches makes no difference to the rows.
 */
import type { ClientId, CommandId, LogIndex } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import { decodeConfiguration } from "../../raft/configuration.ts";
import type { Configuration, Entry, LogPosition } from "../../raft/types.ts";
import { Journal } from "../journal/journal.ts";
import { refuseExpired } from "../journal/recent-commands.ts";
import { commandWindowEntries } from "../model/limits.ts";
import type { CatalogView, ClientTotals, MemberRecord, Outcome, TaskRow, Write } from "../model/types.ts";
import { DigestAccumulator } from "../tables/digest.ts";
import { Draft } from "../tables/draft.ts";
import { isFileKey, isMembersKey } from "../tables/keys.ts";
import { type CatalogMeta, metaWrite } from "../tables/meta.ts";
import type { ChangedRow } from "../tables/overlay.ts";
import { readClient, readMembers } from "../tables/read-rows.ts";
import { addFileTotals, addNodeTotals, addToClient, noncurrentAfter } from "../tables/totals.ts";
import { decideEncoded, decodeCommitted, type EncodedProposal } from "./decide-encoded.ts";

export { isRecentCommand } from "../journal/recent-commands.ts";
export { type CatalogMeta, readMeta } from "../tables/meta.ts";
export { foundingWrites, restoredWrites } from "./founding.ts";

/** The outcome of a command. */
export interface CommandResult {
  readonly index: LogIndex;
  readonly id: CommandId;
  readonly outcome: Outcome;
}

export interface AppliedEntries {
  /** To be written all or nothing; each key once, the meta row among them. */
  readonly writes: readonly Write[];
  readonly meta: CatalogMeta;
  /** One for each command, in log order; none for a duplicate of an earlier one. */
  readonly results: readonly CommandResult[];
  /** New tasks of nodes that are not done by the end of the batch. */
  readonly tasks: readonly TaskRow[];
  /** Changed rows of the file table. */
  readonly fileRows: readonly ChangedRow[];
  /** The members, when these entries changed them. */
  readonly members: readonly MemberRecord[] | undefined;
  /** Whether one of these entries is a configuration. */
  readonly configured: boolean;
}

/**
 * Applies the entries that follow `meta.applied` to the catalog in `view`. Pure: the caller writes `writes`, and passes
 * `meta` on. `windowEntries` is the same on every node, and never changes.
 * @throws {DepositoError} `catalog-damaged` when a row it needs does not decode.
 * @throws {InvariantError} on a gap, and on a command that does not decode: it was checked before it was appended.
 */
export function applyEntries(
  view: CatalogView,
  meta: CatalogMeta,
  entries: readonly Entry[],
  windowEntries = commandWindowEntries,
): AppliedEntries {
  const batch = new ApplyBatch(view, meta, windowEntries);
  for (const entry of entries) batch.apply(entry);
  return batch.finish();
}

class ApplyBatch {
  readonly #draft: Draft;
  readonly #journal: Journal;
  readonly #results: CommandResult[] = [];
  readonly #windowEntries: number;
  readonly #before: CatalogMeta;
  #applied: LogPosition;
  #configuration: Configuration;
  #configured = false;

  constructor(view: CatalogView, meta: CatalogMeta, windowEntries: number) {
    this.#windowEntries = windowEntries;
    this.#draft = new Draft(view);
    this.#journal = new Journal(view, this.#draft, windowEntries);
    this.#before = meta;
    this.#applied = meta.applied;
    this.#configuration = meta.configuration;
  }

  apply({ index, term, kind, data }: Entry): void {
    const applied = this.#applied;
    invariant(index === applied.index + 1, () => `entry ${index} after ${applied.index}`);
    invariant(term >= applied.term, () => `entry ${index} of term ${term} after term ${applied.term}`);
    if (kind === "configuration") {
      this.#configuration = decodeConfiguration(data);
      this.#configured = true;
    }
    if (kind === "command") {
      const proposal = decodeCommitted(index, data);
      if (!this.#journal.has(proposal.id))
        this.#results.push({ index, id: proposal.id, outcome: this.#outcomeOf(index, proposal) });
    }
    this.#applied = { index, term };
  }

  finish(): AppliedEntries {
    const draft = this.#draft;
    this.#journal.flush();
    const { files, noncurrent, nodes, clients } = draft.totalsDelta;
    for (const [clientId, change] of clients) updateClientTotals(draft, clientId, change);
    const changes = draft.changes();
    const { totals: before } = this.#before;
    const meta: CatalogMeta = {
      ...this.#before,
      applied: this.#applied,
      configuration: this.#configuration,
      totals: Object.assign(addFileTotals(before, files, 1), noncurrentAfter(before.noncurrent, noncurrent), {
        nodes: addNodeTotals(before.nodes, nodes),
      }),
      digest: digestAfter(this.#before, changes),
    };
    const writes = changes.map(writeOf);
    writes.push(metaWrite(meta));
    return {
      writes,
      meta,
      results: this.#results,
      tasks: draft.tasks,
      fileRows: changes.filter(({ key }) => isFileKey(key)),
      members: changes.some(({ key }) => isMembersKey(key)) ? readMembers(draft) : undefined,
      configured: this.#configured,
    };
  }

  #outcomeOf(index: LogIndex, proposal: EncodedProposal): Outcome {
    const expired = refuseExpired(proposal, index, this.#windowEntries);
    if (expired !== undefined) return expired;
    const { outcome, response } = decideEncoded(
      this.#draft,
      { index, configuration: this.#configuration },
      proposal.fields,
    );
    this.#journal.add({ index, id: proposal.id }, response);
    return outcome;
  }
}

function writeOf({ key, text, before, value }: ChangedRow & Write): Write {
  return { key, text, value, isNew: before === undefined };
}

function updateClientTotals(draft: Draft, clientId: ClientId, change: ClientTotals): void {
  const client = readClient(draft, clientId);
  invariant(client !== undefined, () => `files changed, but their client ${clientId} is unknown`);
  draft.putClient({ ...client, ...addToClient(client, change, 1) });
}

function digestAfter(meta: CatalogMeta, changes: readonly ChangedRow[]): CatalogMeta["digest"] {
  const digest = new DigestAccumulator(meta.digest);
  for (const { key, before, value } of changes) {
    if (before !== undefined) digest.remove(key, before);
    if (value !== undefined) digest.add(key, value);
  }
  return digest.value;
}
