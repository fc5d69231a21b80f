/**
 * Tells whether a new backup would differ from an earlier one in anything that a restore needs. The catalog's digest
 * cannot: it changes with every log entry, including those that record a backup or a scrub.
 */

import { createHash } from "node:crypto";
import { readRemotes } from "../../catalog/remotes/read-remotes.ts";
import { table } from "../../catalog/tables/key-space.ts";
import type { Row } from "../../catalog/tables/read-rows.ts";
import { isRemotesKey } from "../../catalog/tables/remote-keys.ts";

/** Tables that the cluster keeps about itself, or that follow from the files' records. */
const bookkeeping: ReadonlySet<number | undefined> = new Set([
  table.members,
  table.recount,
  table.lastReport,
  table.remoteScan,
  table.remoteTotals,
  table.bucketTotals,
  table.folderEntries,
  table.subfolder,
  table.task,
  table.blob,
  table.remoteTask,
  table.remoteObject,
  table.objectEntry,
  table.backupContents,
  table.backlog,
  table.outbox,
  table.command,
  table.commandJournal,
  table.response,
  table.responseJournal,
  table.meta,
]);

export class Fingerprint {
  readonly #hash = createHash("sha256");

  /** Takes all rows of a catalog, in key order. */
  add(rows: readonly Row[]): void {
    for (const { key, value } of rows) {
      if (bookkeeping.has(key[0])) continue;
      if (isRemotesKey(key))
        this.#hash.update(
          readRemotes({ get: () => value })
            .map(({ changedBy }) => changedBy)
            .join(),
        );
      else this.#hash.update(`${key.length} ${value.length} `).update(key).update(value);
    }
  }

  finish(): string {
    return this.#hash.digest("hex").slice(0, 32);
  }
}
