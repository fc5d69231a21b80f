/**
 * Answers whether this cluster may write and delete on a store, from the catalog and the store's owner and marks.
 *
 * The newest mark is enough to write. But a copy that starts beside a quiet original gets the newest mark, so deleting
 * needs a proof too. It holds for one Raft term, because a copy starts with an election. The proof is either
 *
 *   - an operator's word: `remote add` or `remote set --take-over` has run in this term, or
 *   - that the leader has been the owner for `objectionMs`, in which any running copy checks the marks and objects.
 *
 * After an objection, what was stored until then, or until the last proof, stays: the other cluster may need it.
 */

import { DepositoError } from "../base/errors.ts";
import { unlessAborted } from "../base/flow/abort.ts";
import type { RemoteId, RemoteRecord } from "../catalog/model/remote-types.ts";
import { readMirror, readStore, readStores } from "../catalog/remotes/mirrors.ts";
import { isStandby } from "../catalog/remotes/standby.ts";
import { readLineage } from "../catalog/tables/lineage.ts";
import { eraOf, type MarkCause, type MarkLog } from "../remote/marks.ts";
import type { OpenRemote } from "../remote/open-remote.ts";
import type { Owner } from "../remote/owner.ts";
import type { MaintenanceOptions } from "./options.ts";

type Options = Pick<MaintenanceOptions, "replication" | "remotes">;

/**
 * Opens a remote for writing and deleting. A check that began less than `maxAgeMs` ago is not repeated.
 * @throws {DepositoError} `remote-foreign`; the errors of `RemoteStore` and of `propose`
 */
export async function openOwned(
  options: Options,
  id: RemoteId,
  signal: AbortSignal,
  maxAgeMs = 0,
): Promise<OpenRemote> {
  const record = requireRemote(options, id);
  const remote = await options.remotes.open(record);
  await remote.requireOwner(markLogOf(options, record, signal), signal, maxAgeMs);
  return remote;
}

/**
 * Opens a remote for writing under new names, after a new check. That check is cheaper once the term has its proof: a
 * copy starts without one, so it always confirms its first marks.
 * @throws {DepositoError} like `openOwned`
 */
export async function openProbed(options: Options, id: RemoteId, signal: AbortSignal): Promise<OpenRemote> {
  if (lacksProof(options, id)) return await openOwned(options, id, signal);
  const record = requireRemote(options, id);
  const remote = await options.remotes.open(record);
  await remote.probeOwner(markLogOf(options, record, signal), signal);
  return remote;
}

/** Makes this cluster the owner, at an operator's request. A new remote is a plain `change`. @throws {DepositoError} like `openOwned` */
export async function takeOwnership(
  options: Options,
  id: RemoteId,
  signal: AbortSignal,
  cause?: MarkCause,
): Promise<void> {
  const record = requireRemote(options, id);
  const remote = await options.remotes.open(record);
  const log = markLogOf(options, record, signal);
  const mirror = log.mirror && (() => ({ mirrorId: id, accepts: () => true }));
  await remote.takeOver({ ...log, mirror }, signal, cause);
}

/** @throws {DepositoError} `precondition-failed` if the remote has been removed */
export function requireRemote({ replication }: Pick<Options, "replication">, id: RemoteId): RemoteRecord {
  const record = readStore(replication.catalog, id);
  if (record === undefined) throw new DepositoError("precondition-failed", "the remote has been removed");
  return record;
}

export function lacksProof(options: Pick<Options, "replication">, id: RemoteId): boolean {
  return requireRemote(options, id).provenInTerm !== options.replication.raft().term;
}

/** @throws {DepositoError} the errors of `propose` */
export async function noteProof(
  options: Pick<Options, "replication">,
  remoteId: RemoteId,
  provenInTerm: number,
  signal: AbortSignal,
): Promise<void> {
  const command = { type: "note-owner", remoteId, isForeign: false, provenInTerm } as const;
  if (lacksProof(options, remoteId)) await unlessAborted(signal, options.replication.propose(command));
}

/**
 * The log entry up to which a copy may need the remote's objects and backups, or undefined if none does. Every deletion
 * asks this, right after `openOwned`.
 */
export function sharedUpTo(options: Pick<Options, "replication">, id: RemoteId): number | undefined {
  return lacksProof(options, id) ? Number.POSITIVE_INFINITY : contestedStore(options, id)?.contestedAt;
}

/** A copy that contests the backup needs its mirrors too. */
function contestedStore(options: Pick<Options, "replication">, id: RemoteId): RemoteRecord | undefined {
  const stores = [requireRemote(options, id), readMirror(options.replication.catalog, id)?.backup];
  return stores.find((each) => each?.contestedAt !== undefined);
}

/** @throws {DepositoError} `precondition-failed` if a copy may need anything on the remote */
export function requireUnshared(options: Pick<Options, "replication">, id: RemoteId): void {
  if (sharedUpTo(options, id) === undefined) return;
  const { name, contestedAt } = contestedStore(options, id) ?? requireRemote(options, id);
  throw new DepositoError(
    "precondition-failed",
    contestedAt === undefined
      ? `after a start or an election, deposito first makes sure that no copy of this cluster uses ${name}: try again in three minutes`
      : `a copy or the original of this cluster uses ${name} too: if that one is gone for good, run deposito remote set ${name} --take-over`,
  );
}

/** A store is known by the id in its `owner`. A former backup has none yet. */
function isOwnMirror({ replication: { catalog } }: Options, id: RemoteId, owner: Owner): boolean {
  const isUnclaimed = readMirror(catalog, id)?.mirror.unclaimedAt !== undefined;
  const isSameStore = owner.mirrorId === id || (isUnclaimed && owner.mirrorId === undefined);
  return isSameStore && readLineage(catalog).some(({ clusterId }) => clusterId === owner.clusterId);
}

function markLogOf(options: Options, { id: remoteId, name }: RemoteRecord, signal: AbortSignal): MarkLog {
  const { replication } = options;
  const record = () => {
    const current = requireRemote(options, remoteId);
    // The store that was opened is a mirror now. With a new mark or `owner`, it would pass for somebody's backup.
    if (current.name !== name) throw new DepositoError("node-busy", "a mirror has just become the backup: try again");
    return current;
  };
  const found = readMirror(replication.catalog, remoteId);
  return {
    ...(found && {
      mirror: () => ({ mirrorId: remoteId, accepts: (owner) => isOwnMirror(options, remoteId, owner) }),
      // A copy starts with an election, and so has no proof.
      isOriginal: () => !lacksProof(options, remoteId) && record().isForeign === undefined,
    }),
    isReadOnly: () => record().isReadOnly === true,
    wasForeign: () => record().isForeign === true,
    isStandby: () => isStandby(found?.backup ?? record()),
    async noteForeign(isForeign) {
      if (isForeign !== (record().isForeign === true))
        await unlessAborted(signal, replication.propose({ type: "note-owner", remoteId, isForeign }));
    },
    async noteObjection(own) {
      const { contestedAt, mark } = record();
      const command = { type: "note-owner", remoteId, isForeign: false, isContested: true } as const;
      // A take-over since the listing has overruled it.
      if (contestedAt === undefined && eraOf(mark?.name) === eraOf(own?.name))
        await unlessAborted(signal, replication.propose(command));
    },
    noteProof: () => noteProof(options, remoteId, replication.raft().term, signal),
    current: () => record().mark,
    hasChanged() {
      // The marks of other remotes are no change, or two remotes would keep each other busy.
      const since = record().markedAt ?? 0;
      const later = readStores(replication.catalog).filter(({ markedAt = 0 }) => markedAt > since);
      return replication.applied - since > later.length;
    },
    barrier: () => unlessAborted(signal, replication.barrier()),
    async record(mark, after, cause) {
      const command = { type: "mark-remote", remoteId, mark, after: after?.name, cause } as const;
      await unlessAborted(signal, replication.propose(command));
    },
  };
}
