/**
 * The catalog's state machine: turns committed Raft log entries into row writes. Every node runs it on the same entries
 * and gets the same rows.
 *
 *   entries ──► for each: known id? ──► skipped: a duplicate, whose coordinator has seen the first outcome
 *                     └─► expired?  ──► refused, nothing changes
 *                     └─► decide ──► writes; the command's id is recorded
 *           ──► all changes merged, one write per row, and the meta row with applied index, digest and totals
 *
 * The resulting rows do not depend on how the entries are split into batches.
 */

import type { ClientId, CommandId, LogIndex } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import { decodeConfiguration } from "../../raft/configuration.ts";
import type { Configuration, Entry, LogPosition } from "../../raft/types.ts";
import type { DecidedChange } from "../events/file-events.ts";
import { Journal } from "../journal/journal.ts";
import { refuseExpired } from "../journal/recent-commands.ts";
import { hasFeature } from "../model/level.ts";
import { commandWindowEntries } from "../model/limits.ts";
import type { CatalogView, ClientTotals, MemberRecord, Outcome, TaskRow, Write } from "../model/types.ts";
import {
  addBucketTotals,
  type BucketTotals,
  encodeBucketTotals,
  isZero,
  readBucketTotals,
} from "../tables/bucket-totals.ts";
import { DigestAccumulator } from "../tables/digest.ts";
import { Draft } from "../tables/draft.ts";
import { table } from "../tables/key-space.ts";
import { bucketTotalsKey, isFileKey, isMembersKey, isRulesKey } from "../tables/keys.ts";
import { type CatalogMeta, metaWrite } from "../tables/meta.ts";
import type { ChangedRow } from "../tables/overlay.ts";
import { readClient, readMembers } from "../tables/read-rows.ts";
import { isRemotesKey } from "../tables/remote-keys.ts";
import { addFileTotals, addNodeTotals, addToClient, cappedAfter, noncurrentAfter } from "../tables/totals.ts";
import { decideEncoded, decodeCommitted, type EncodedProposal } from "./decide-encoded.ts";
import { recordAutomaticRoles } from "./decide-members.ts";

export { isRecentCommand } from "../journal/recent-commands.ts";
export { type CatalogMeta, readMeta } from "../tables/meta.ts";
export { addLateObject } from "./decide-objects.ts";
export { foundingWrites, restoredWrites } from "./founding.ts";

/** The outcome of a command. */
export interface CommandResult {
  readonly index: LogIndex;
  readonly id: CommandId;
  readonly outcome: Outcome;
}

export interface AppliedEntries {
  /** The caller must write these atomically. Each key occurs once, and the meta row is included. */
  readonly writes: readonly Write[];
  readonly meta: CatalogMeta;
  /** One result for each command, in log order. A duplicate of an earlier command has none. */
  readonly results: readonly CommandResult[];
  /** The replica tasks that this batch created and that are still open at its end. */
  readonly tasks: readonly TaskRow[];
  /** Changed rows of the file table. */
  readonly fileRows: readonly ChangedRow[];
  /** Changed rows of the tables that hold folder rules. */
  readonly ruleRows: readonly ChangedRow[];
  /** What each file command changed, from which `eventsOf` derives its events. */
  readonly decided: readonly DecidedChange[];
  /** The new member list, if these entries changed it. */
  readonly members: readonly MemberRecord[] | undefined;
  /** Whether the entries include a Raft configuration entry. */
  readonly configured: boolean;
  /** Whether something changed that starts jobs: a remote, a webhook, the cluster's keys, or the request to encrypt files. */
  readonly jobsChanged: boolean;
  /** The last of the entries that gave an existing version another blob. */
  readonly rewrittenAt: LogIndex | undefined;
  /** The last of the entries that changed anything that a restore needs. */
  readonly changedAt: LogIndex | undefined;
}

/**
 * Applies the entries that follow `meta.applied` to the catalog in `view`. The function is pure: the caller stores the
 * returned `writes` and passes the returned `meta` to the next call. `windowEntries` must be the same on every node and
 * must never change.
 * @throws {DepositoError} `catalog-damaged` when a required row does not decode.
 * @throws {InvariantError} on a gap in the entries, or on a command that does not decode (commands are validated before
 * they are appended).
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

/** Like `applyEntries`, for a change that is in no log. A salvage and a recovery point make such changes. */
export function applyChange(view: CatalogView, meta: CatalogMeta, change: (draft: Draft) => void): AppliedEntries {
  const batch = new ApplyBatch(view, meta, commandWindowEntries);
  batch.edit(change);
  return batch.finish();
}

const jobTables: readonly (number | undefined)[] = [table.clusterKeys, table.encryptionRun, table.webhooks];

class ApplyBatch {
  readonly #draft: Draft;
  readonly #journal: Journal;
  readonly #results: CommandResult[] = [];
  readonly #windowEntries: number;
  readonly #before: CatalogMeta;
  #applied: LogPosition;
  #configuration: Configuration;
  #configured = false;
  #changeCount = 0;
  #rewrittenAt: LogIndex | undefined;
  #changedAt: LogIndex | undefined;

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
    invariant(
      index === applied.index + 1,
      () => `entry ${index} does not directly follow the applied entry ${applied.index}`,
    );
    invariant(
      term >= applied.term,
      () => `entry ${index} has term ${term}, lower than the applied term ${applied.term}`,
    );
    if (kind === "configuration") {
      this.#configuration = decodeConfiguration(data);
      this.#configured = true;
      recordAutomaticRoles(this.#draft, this.#configuration);
    }
    if (kind === "command") {
      const proposal = decodeCommitted(index, data);
      if (!this.#journal.has(proposal.id))
        this.#results.push({ index, id: proposal.id, outcome: this.#outcomeOf(index, proposal) });
    }
    this.#applied = { index, term };
  }

  edit(change: (draft: Draft) => void): void {
    this.#draft.index = this.#applied.index;
    change(this.#draft);
  }

  finish(): AppliedEntries {
    const draft = this.#draft;
    this.#journal.flush();
    const { files, noncurrent, nodes, clients, buckets, folders } = draft.totalsDelta;
    clients.forEach((change, clientId) => updateClientTotals(draft, clientId, change));
    buckets.forEach((ofClient, clientId) =>
      ofClient.forEach((change, bucket) => updateBucketTotals(draft, clientId, bucket, change)),
    );
    folders.forEach((change, clientId) => change.write(draft, clientId));
    const changes = draft.changes();
    const { totals: before } = this.#before;
    const changedAt = this.#changedAt;
    const meta: CatalogMeta = {
      ...this.#before,
      applied: this.#applied,
      configuration: this.#configuration,
      totals: Object.assign(addFileTotals(before, files, 1), noncurrentAfter(before.noncurrent, noncurrent), {
        ...cappedAfter(before.capped, draft.totalsDelta.capped),
        nodes: addNodeTotals(before.nodes, nodes),
      }),
      digest: digestAfter(this.#before, changes),
      ...(this.#changeCount > 0 && { changes: (this.#before.changes ?? 0) + this.#changeCount }),
      ...(changedAt !== undefined && hasFeature(draft.cluster.level, "recoveryPoints") && { changedAt }),
    };
    const writes = changes.map(writeOf);
    writes.push(metaWrite(meta));
    return {
      writes,
      meta,
      results: this.#results,
      tasks: draft.tasks,
      fileRows: changes.filter(({ key }) => isFileKey(key)),
      ruleRows: changes.filter(({ key }) => isRulesKey(key)),
      decided: draft.decided,
      members: changes.some(({ key }) => isMembersKey(key)) ? readMembers(draft) : undefined,
      configured: this.#configured,
      rewrittenAt: this.#rewrittenAt,
      changedAt,
      jobsChanged: changes.some(({ key }) => isRemotesKey(key) || jobTables.includes(key[0])),
    };
  }

  #outcomeOf(index: LogIndex, proposal: EncodedProposal): Outcome {
    const expired = refuseExpired(proposal, index, this.#windowEntries);
    if (expired !== undefined) return expired;
    const { outcome, response, changeCount, isRewrite, needsBackup } = decideEncoded(
      this.#draft,
      { index, configuration: this.#configuration },
      proposal.fields,
    );
    this.#journal.add({ index, id: proposal.id }, response);
    this.#changeCount += changeCount;
    if (isRewrite) this.#rewrittenAt = index;
    if (needsBackup) this.#changedAt = index;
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

function updateBucketTotals(draft: Draft, clientId: ClientId, bucket: string, change: BucketTotals): void {
  if (isZero(change)) return;
  const totals = addBucketTotals(readBucketTotals(draft, clientId, bucket), change);
  draft.write(bucketTotalsKey(clientId, bucket), encodeBucketTotals(totals));
}

function digestAfter(meta: CatalogMeta, changes: readonly ChangedRow[]): CatalogMeta["digest"] {
  const digest = new DigestAccumulator(meta.digest);
  for (const { key, before, value } of changes) {
    if (before !== undefined) digest.remove(key, before);
    if (value !== undefined) digest.add(key, value);
  }
  return digest.value;
}
