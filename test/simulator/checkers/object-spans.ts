/**
 * Derives each remote object's span of log indexes from the committed commands and the files. The catalog has spans
 * too, but a check that read those would excuse whatever a wrong span keeps.
 */

import type { Command } from "../../../node/catalog/commands/command-types.ts";
import type { RemoteId, RemoteRecord } from "../../../node/catalog/model/remote-types.ts";
import { dataKey } from "../../../node/remote/layout.ts";

interface Span {
  readonly remoteId: RemoteId;
  from: number;
  before: number;
}

/** An object may stay while its span contains a kept backup (decision 67). */
export class ObjectSpans {
  /** The objects of blobs, and the runs, by key. */
  readonly #blobs = new Map<string, Span>();
  readonly #runs = new Map<string, Span>();
  /** The log entry at which each backup began, by its id. */
  readonly #begins = new Map<string, number>();

  /** The files are seen only at `batchEnd`. Until then, one may have pointed into a new object. */
  onCommitted(command: Command, index: number, batchEnd: number): void {
    if (command.type === "finish-object" && !this.#blobs.has(dataKey(command.objectId)))
      this.#blobs.set(dataKey(command.objectId), { remoteId: command.remoteId, from: index, before: batchEnd });
    // A revert may bring a dead object back to life.
    if (command.type === "deposit" && command.savedCopy !== undefined)
      this.noteUsed(dataKey(command.savedCopy.objectId), Math.max(index, batchEnd - 1));
    if (command.type !== "note-backup") return;
    const { remoteId, begin, plan, late } = command;
    if (begin !== undefined && !this.#begins.has(begin.id)) {
      this.#begins.set(begin.id, index);
      for (const key of plan?.created.map(dataKey) ?? [])
        if (!this.#runs.has(key)) this.#runs.set(key, { remoteId, from: index, before: index + 1 });
      for (const key of plan?.reused.map(dataKey) ?? []) widen(this.#runs.get(key), index);
    }
    const awaitedAt = late && this.#begins.get(late.backupId);
    if (late === undefined || awaitedAt === undefined) return;
    for (const { objectId } of late.objects) widen(this.#blobs.get(dataKey(objectId)), awaitedAt);
  }

  /** Records that a file may have pointed into the object at this entry. */
  noteUsed(key: string, index: number): void {
    widen(this.#blobs.get(key), index);
  }

  /** Whether it is an object of blobs whose span has an entry from the backup's begin to its snapshot. */
  keepsBlobs(key: string, backupId: string, snapshotIndex: number): boolean {
    return this.#contains(this.#blobs.get(key), backupId, snapshotIndex);
  }

  /** Whether it is a run whose span contains a backup that its remote lists. */
  keepsRun(key: string, records: readonly RemoteRecord[]): boolean {
    const span = this.#runs.get(key);
    const { backups = [] } = records.find(({ id }) => id === span?.remoteId) ?? {};
    return backups.some(({ id, finishedAtIndex = Number.POSITIVE_INFINITY }) =>
      this.#contains(span, id, finishedAtIndex - 1),
    );
  }

  #contains(span: Span | undefined, backupId: string, lastIndex: number): boolean {
    const begin = this.#begins.get(backupId);
    if (span === undefined || begin === undefined) return false;
    return Math.max(span.from, begin) <= Math.min(span.before - 1, lastIndex);
  }
}

function widen(span: Span | undefined, index: number): void {
  if (span === undefined) return;
  span.from = Math.min(span.from, index);
  span.before = Math.max(span.before, index + 1);
}
