/**
 * `deposito backup`: saves the metadata of a group to a file, from a running node through its API, or from the
 * directory of a stopped one. The file is read back from disk before it gets its name.
 */
import { mkdir } from "node:fs/promises";
import { dirname } from "node:path";
import { Agent, request } from "undici";
import { isTlsError, networkError } from "../../client/connection/classify-error.ts";
import { type BackupHeader } from "../../node/backup/format.ts";
import { withLogTail } from "../../node/backup/log-tail.ts";
import { readBackup } from "../../node/backup/read.ts";
import { writeBackup } from "../../node/backup/write.ts";
import { DepositoError } from "../../node/base/errors.ts";
import type { Logger } from "../../node/base/telemetry/logger.ts";
import { readMeta } from "../../node/catalog/apply/apply.ts";
import type { NodeConfig } from "../../node/config/config.ts";
import { readPemFile } from "../../node/config/settings-file.ts";
import { migrateCatalogFormat } from "../../node/storage/catalog/format-migration.ts";
import { openDataDirectory } from "../../node/storage/data-directory.ts";
import { replaceFile } from "../../node/storage/system/atomic-file.ts";
import { chownToDirectoryOwner } from "../../node/storage/system/directory-owner.ts";
import { systemDisk } from "../../node/storage/system/system-disk.ts";
import { apiUrl } from "../profile/api-url.ts";

export interface BackupOptions {
  readonly self: NodeConfig;
  readonly adminToken: string;
  /** The file with the certificate by which the node is known, if it speaks TLS. */
  readonly certificate?: string | undefined;
  /** Certificates in PEM that are trusted instead of `certificate`, which other nodes need not share. */
  readonly ca?: string | undefined;
  /** The path of the backup; an existing file is replaced once the new one is complete. */
  readonly out: string;
  /** From the directory of the node, which does not run, instead of from the running node. */
  readonly offline: boolean;
  readonly logger: Logger;
  /** Ends it where it is, as a failure would. */
  readonly stop?: AbortSignal;
}

/** A backup that is durable under its name, and was read back. */
export interface SavedBackup {
  readonly header: BackupHeader;
  readonly sizeBytes: number;
}

/** @throws {DepositoError} saying what to do; the file then has not changed. */
export async function saveBackup(options: BackupOptions): Promise<SavedBackup> {
  await mkdir(dirname(options.out), { recursive: true });
  const { checked: header, sizeBytes } = await replaceFile(
    options.out,
    (consume) => (options.offline ? fromDirectory(options, consume) : consume(fromNode(options))),
    (bytes) => readBackup(bytes, async () => options.stop?.throwIfAborted()),
  );
  return { header, sizeBytes };
}

async function* fromNode({ self, adminToken, certificate, ca, stop }: BackupOptions): AsyncGenerator<Uint8Array> {
  const url = `${apiUrl(self, certificate !== undefined)}/v1/cluster/backup`;
  // Whoever issued the certificate need not be known here.
  const connect = certificate && { ca: ca ?? readPemFile(certificate), allowPartialTrustChain: true };
  const dispatcher = new Agent(connect ? { connect } : {});
  const headers = { authorization: `Bearer ${adminToken}` };
  try {
    const response = await request(url, { headers, dispatcher, signal: stop ?? null });
    if (response.statusCode !== 200) throw refusalError(self, response.statusCode, await response.body.text());
    yield* response.body as AsyncIterable<Buffer>;
  } catch (error) {
    if (error instanceof DepositoError) throw error;
    const advice = isTlsError(networkError(error))
      ? "--ca names a file with the certificate of its authority"
      : "ask a node that runs, or stop this one and use --offline on its machine";
    throw new DepositoError(
      "peer-unreachable",
      `node ${self.id} at ${self.api.host}:${self.api.port} ${describeError(error)}: ${advice}`,
      { cause: error },
    );
  } finally {
    await dispatcher.destroy();
  }
}

function refusalError({ id }: NodeConfig, status: number, body: string): DepositoError {
  let detail = "";
  try {
    detail = `: ${(JSON.parse(body) as { readonly detail: string }).detail}`;
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error; // not a problem document: another program answers there
  }
  const advice = status === 503 ? "; without a majority, stop the node and use --offline" : "";
  return new DepositoError("peer-refused", `node ${id} answered ${status}${detail}${advice}`);
}

function describeError(error: unknown): string {
  const isRefused = error instanceof Error && "code" in error && error.code === "ECONNREFUSED";
  return isRefused ? "does not run" : `broke off (${error instanceof Error ? error.message : String(error)})`;
}

async function fromDirectory(
  { self, logger, stop }: BackupOptions,
  consume: (bytes: AsyncIterable<Uint8Array>) => Promise<void>,
): Promise<void> {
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
        `${self.dataDir} holds no metadata: node ${self.id} is in no group`,
      );
    const stores = await directory.open();
    const { catalog, log } = stores;
    if (catalog === undefined)
      throw new DepositoError(
        "no-catalog",
        `the catalog in ${self.dataDir} is damaged or gone: try the directory of another node`,
      );
    const throwIfAborted = () => stop?.throwIfAborted();
    // The release that the directory is of must still open it.
    const installCatalog = () => stores.installCatalog({ isCopy: true, isRewrite: true });
    const upgraded = await migrateCatalogFormat({ catalog, installCatalog, logger, onProgress: throwIfAborted });
    throwIfAborted();
    await consume(abortable(writeBackup(await withLogTail(upgraded, log), new Date()), throwIfAborted));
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
