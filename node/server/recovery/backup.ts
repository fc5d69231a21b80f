/**
 * `deposito backup`: saves the cluster's metadata to a file, either through the API of a running node or from the data
 * directory of a stopped one. The file is read back and verified before it is renamed into place.
 */

import { mkdir } from "node:fs/promises";
import { dirname } from "node:path";
import { request } from "undici";
import { isTlsError, networkError } from "../../../client/connection/classify-error.ts";
import { type BackupHeader } from "../../backup/format.ts";
import { withLogTail } from "../../backup/log-tail.ts";
import { readBackup } from "../../backup/read.ts";
import { BackupSurvey } from "../../backup/survey.ts";
import { writeBackup } from "../../backup/write.ts";
import { baseUrlOf } from "../../base/addresses.ts";
import { DepositoError } from "../../base/errors.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import { readMeta } from "../../catalog/apply/apply.ts";
import type { CatalogView } from "../../catalog/model/types.ts";
import type { NodeConfig } from "../../config/config.ts";
import { migrateCatalogFormat } from "../../migrations/format-migration.ts";
import { openBackupCoverage } from "../../storage/backup-coverage.ts";
import { openDataDirectory } from "../../storage/data-directory.ts";
import type { Outdated } from "../../storage/log/hard-state-slot.ts";
import { replaceFile } from "../../storage/system/atomic-file.ts";
import { chownToDirectoryOwner } from "../../storage/system/directory-owner.ts";
import { systemDisk } from "../../storage/system/system-disk.ts";
import { type OperatorAccess, operatorConnection } from "../operator-connection.ts";
import { describeNeededKey } from "./needed-key.ts";

/** The node to back up, and how to call it. */
export interface BackupSource extends OperatorAccess {
  readonly self: Pick<NodeConfig, "id" | "api" | "dataDir">;
}

export interface BackupOptions extends BackupSource {
  /** The path of the backup; an existing file is replaced once the new one is complete. */
  readonly out: string;
  /** Read the data directory of the stopped node instead of calling its API. */
  readonly offline: boolean;
  readonly logger: Logger;
  /** Aborts the backup, with the same cleanup as a failure. */
  readonly stop?: AbortSignal;
}

/** A backup that is durable at its final path and has been verified. */
export interface SavedBackup {
  readonly header: BackupHeader;
  readonly sizeBytes: number;
  /** Whether a start has found that the directory was rolled back. */
  readonly isOlderCopy: boolean;
  readonly keyNotes: readonly string[];
}

/** @throws {DepositoError} with advice for the operator; the output file is then unchanged */
export async function saveBackup(options: BackupOptions): Promise<SavedBackup> {
  const survey = new BackupSurvey();
  const save = async (bytes: AsyncIterable<Uint8Array>, isOlderCopy = false): Promise<SavedBackup> => {
    const { checked: header, sizeBytes } = await writeBackupFile({ ...options, survey }, (consume) => consume(bytes));
    return { header, sizeBytes, isOlderCopy, keyNotes: describeNeededKey(survey.clusterKeys) };
  };
  if (options.offline)
    return await withStoredCatalog(options, async ({ bytes, outdated, noteBackup }) => {
      const saved = await save(bytes, outdated === "older" || outdated === "needed");
      await noteBackup();
      return saved;
    });
  const saved = await save(fromNode(options));
  await confirmToNode(options, saved.header);
  return saved;
}

export async function writeBackupFile(
  {
    out,
    stop,
    survey,
  }: { readonly out: string; readonly stop?: AbortSignal | undefined; readonly survey?: BackupSurvey },
  write: Parameters<typeof replaceFile>[1],
): Promise<{ readonly checked: BackupHeader; readonly sizeBytes: number }> {
  await mkdir(dirname(out), { recursive: true });
  return await replaceFile(out, write, (bytes) =>
    readBackup(bytes, async (rows) => {
      stop?.throwIfAborted();
      survey?.add(rows);
    }),
  );
}

/** The caller must destroy the dispatcher. */
function connectionTo(source: BackupSource) {
  const url = `${baseUrlOf(source.self.api, { isSecure: source.certificate !== undefined })}/v1/cluster/backup`;
  return { url, ...operatorConnection(source) };
}

/** A failure is only logged, because the backup itself is good. */
async function confirmToNode(options: BackupOptions, { applied: { index } }: BackupHeader): Promise<void> {
  const { url, dispatcher, headers } = connectionTo(options);
  try {
    const { statusCode, body } = await request(`${url}/confirm`, {
      method: "POST",
      headers: { ...headers, "content-type": "application/json" },
      body: JSON.stringify({ index }),
      dispatcher,
      signal: options.stop ?? null,
    });
    const text = await body.text();
    if (statusCode !== 204) throw refusalError(options.self, statusCode, text);
  } catch (error) {
    options.logger.warn({ error: String(error) }, "the backup is saved, but the node may still report backup-outdated");
  } finally {
    await dispatcher.destroy();
  }
}

async function* fromNode(options: BackupOptions): AsyncGenerator<Uint8Array> {
  const { self, isOnThisMachine, stop } = options;
  const { url, dispatcher, headers } = connectionTo(options);
  try {
    const response = await request(url, { headers, dispatcher, signal: stop ?? null });
    if (response.statusCode !== 200) throw refusalError(self, response.statusCode, await response.body.text());
    yield* response.body as AsyncIterable<Buffer>;
  } catch (error) {
    if (error instanceof DepositoError) throw error;
    const advice =
      isTlsError(networkError(error)) && isOnThisMachine !== true
        ? "use --ca to name a file with the certificate of its authority"
        : "back up from a running node, or stop this one and use --offline on its machine";
    throw new DepositoError(
      "peer-unreachable",
      `node ${self.id} at ${self.api.host}:${self.api.port} ${describeError(error)}: ${advice}`,
      { cause: error },
    );
  } finally {
    await dispatcher.destroy();
  }
}

function refusalError({ id }: Pick<NodeConfig, "id">, status: number, body: string): DepositoError {
  let detail = "";
  try {
    detail = `: ${(JSON.parse(body) as { readonly detail: string }).detail}`;
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error; // not a problem document, so another program listens on that port
  }
  const advice = status === 503 ? "; without a majority, stop the node and use --offline" : "";
  return new DepositoError("peer-refused", `node ${id} responded with ${status}${detail}${advice}`);
}

function describeError(error: unknown): string {
  const isRefused = error instanceof Error && "code" in error && error.code === "ECONNREFUSED";
  return isRefused
    ? "is not running"
    : `did not complete the request (${error instanceof Error ? error.message : String(error)})`;
}

export interface StoppedNode {
  readonly self: Pick<NodeConfig, "id" | "dataDir">;
  readonly logger: Logger;
  readonly stop?: AbortSignal | undefined;
}

/** The catalog of a stopped node, with the rest of its log applied. */
interface StoredCatalog {
  readonly view: CatalogView;
  /** Its backup. */
  readonly bytes: AsyncIterable<Uint8Array>;
  readonly outdated: Outdated | undefined;
  /** Records in the directory that `bytes` have been backed up. */
  readonly noteBackup: () => Promise<void>;
}

/** @throws {DepositoError} `data-directory-foreign` if the directory holds no store; `no-catalog` */
export async function withStoredCatalog<T>(
  { self, logger, stop }: StoppedNode,
  work: (catalog: StoredCatalog) => Promise<T>,
): Promise<T> {
  const directory = await openDataDirectory({
    path: self.dataDir,
    nodeId: self.id,
    disk: systemDisk,
    logger,
    readApplied: (catalog) => readMeta(catalog).applied,
    keepsFormat: true,
    onReleased: () => chownToDirectoryOwner(self.dataDir, logger),
  });
  try {
    if (directory.identity?.clusterId === undefined)
      throw new DepositoError(
        "data-directory-foreign",
        `${self.dataDir} holds no metadata: node ${self.id} is not a member of any cluster`,
      );
    const stores = await directory.open();
    const { catalog, log } = stores;
    if (catalog === undefined)
      throw new DepositoError(
        "no-catalog",
        `the catalog in ${self.dataDir} is damaged or missing. Start the node, which repairs it if it can, or try the data directory of another node`,
      );
    const throwIfAborted = () => stop?.throwIfAborted();
    // Migrate a copy, because the release that wrote this directory must still be able to open it.
    const installCatalog = () => stores.installCatalog({ isCopy: true, isRewrite: true });
    const upgraded = await migrateCatalogFormat({ catalog, installCatalog, logger, onProgress: throwIfAborted });
    throwIfAborted();
    const { view, committed } = await withLogTail(upgraded, log);
    const bytes = abortable(writeBackup(view, new Date(), committed), throwIfAborted);
    const { incarnation } = directory.identity;
    const noteBackup = async () => {
      const coverage = await openBackupCoverage({ dataDir: self.dataDir, incarnation, disk: systemDisk, logger });
      coverage.raise({ backedUpAt: committed.applied.index });
      await coverage.saved();
    };
    return await work({ view, bytes, outdated: directory.outdated, noteBackup });
  } finally {
    await directory.close();
  }
}

async function* abortable(bytes: AsyncIterable<Uint8Array>, throwIfAborted: () => void): AsyncGenerator<Uint8Array> {
  for await (const chunk of bytes) {
    throwIfAborted();
    yield chunk;
  }
}
