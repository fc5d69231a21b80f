/** The operator's view of the files that are still plain although encryption is on, and the request to encrypt them. */

import { dueEncryption } from "../../catalog/folders/encryption.ts";
import type { CatalogView, FileRecord } from "../../catalog/model/types.ts";
import { type EncryptionRun, readEncryptionRun } from "../../catalog/tables/encryption-run.ts";
import { allFilesRange, fileKey, parseFileKey } from "../../catalog/tables/keys.ts";
import { listedFile } from "../../catalog/tables/listed-file.ts";
import { type Row } from "../../catalog/tables/read-rows.ts";
import { throttledScan } from "../../maintenance/holder/throttled-scan.ts";
import type { ServiceOptions } from "../options.ts";
import { type Consent, consequence, requireConsent } from "../request/consent.ts";
import type { FileCursor } from "../types.ts";

export interface PlainCount {
  /** Current files, and noncurrent versions. */
  files: number;
  versions: number;
  bytes: number;
}

export interface PlainFilesPage extends Readonly<PlainCount> {
  readonly run: EncryptionRun | undefined;
  readonly next: FileCursor | undefined;
}

/** As for the usage: a few tenths of a second of work. */
const maxRows = 100_000;

export function plainFileOfRow(view: CatalogView, row: Row): FileRecord | undefined {
  const file = listedFile(parseFileKey(row.key).clientId, row);
  return dueEncryption(view, file) && file;
}

export function countPlain(count: PlainCount, { ended, blob }: FileRecord): void {
  count[ended === undefined ? "files" : "versions"] += 1;
  count.bytes += blob.sizeBytes;
}

/** Counts one page of all clients' files. The caller adds up the pages. @throws {DepositoError} `no-quorum` */
export async function countPlainFiles(
  { replication, clients }: ServiceOptions,
  after: FileCursor | undefined,
): Promise<PlainFilesPage> {
  await replication.barrier();
  const count = { files: 0, versions: 0, bytes: 0 };
  // Read first, so that a run that has ended is never shown beside files that it has encrypted since.
  const run = readEncryptionRun(replication.catalog);
  const range = allFilesRange(after && fileKey(after.clientId, after.name));
  const scan = { range, read: (row: Row) => row };
  let seen = 0;
  for await (const rows of throttledScan({ replication, throttle: clients.urgentThrottle }, scan))
    for (const row of rows) {
      const file = plainFileOfRow(replication.catalog, row);
      if (file !== undefined) countPlain(count, file);
      if (++seen === maxRows) return { ...count, run, next: parseFileKey(row.key) };
    }
  return { ...count, run, next: undefined };
}

/** A backup file names the plain blobs, which the job deletes. A remote keeps those that its points need. */
async function outdatesBackup(options: ServiceOptions): Promise<boolean> {
  const { replication, gossip } = options;
  if (!replication.members().some(({ id }) => gossip.of(id)?.status.coverage?.backedUpAt)) return false;
  const { files, versions, next } = await countPlainFiles(options, undefined);
  return files + versions > 0 || next !== undefined;
}

/**
 * Starts the leader's job anew, or stops it.
 * @throws {DepositoError} `consent-required`; `no-quorum`; as `ClusterKeys.current` does
 */
export async function requestEncryption(options: ServiceOptions, isRunning: boolean, consent?: Consent): Promise<void> {
  const { replication, clusterKeys } = options;
  await replication.barrier();
  if (isRunning) clusterKeys.current();
  if (isRunning && (await outdatesBackup(options)))
    requireConsent(consent, [consequence("backups-outdated", "cluster")]);
  await replication.propose({ type: "request-encryption", isRunning });
}
