/** Backs up, restores or salvages a node of a configuration file, or of a directory of `deposito server`. */

import { DepositoError } from "../../base/errors.ts";
import type { MemoryLimit } from "../../base/memory-budgets.ts";
import { createLogger } from "../../base/telemetry/logger.ts";
import { type EncryptionKey, encryptionKeysOf } from "../../config/encryption-key.ts";
import { environmentWith, fileSecrets } from "../../config/settings-file.ts";
import { exitCodes } from "../../process/exit-codes.ts";
import { forceExit } from "../../process/force-exit.ts";
import { privateUmask } from "../../storage/system/private-folder.ts";
import { configuredJob, dropRoot, type Job } from "../root/drop-root.ts";
import { directoryJob } from "../root/server-job.ts";
import { limitMemory, onStopSignal } from "../run-process.ts";
import { loadNodeConfig, type NodeSelection } from "../serve.ts";
import { readEncryptionSettings } from "../settings/encryption-variables.ts";
import { readMemoryLimit } from "../settings/memory-limit.ts";
import { readVariables } from "../settings/variables.ts";
import { type BackupSource, type SavedBackup, saveBackup } from "./backup.ts";
import type { NewSecrets, RemoteBackup, RemoteSource } from "./remote-restore.ts";
import { type RestoreCommandOptions, type RestoredNode, restoreNode } from "./restore.ts";
import { type SalvageRequest, salvageNode } from "./salvage/salvage.ts";
import { backupSourceOf, chooseSecret, restoreServer, salvageServer } from "./server-recovery.ts";

/** The node to back up or restore: one of a configuration file, or that of a directory of `deposito server`. */
export type RecoveryTarget = NodeSelection | (Pick<NodeSelection, "secrets"> & { readonly directory: string });

export interface BackupRequest {
  readonly out: string;
  readonly offline: boolean;
  /** The file that `--ca` names. */
  readonly ca?: string;
  /** Returns the PEM certificates to trust instead of the node's own, whose path it gets. */
  readonly trust: (certificate: string) => string | undefined;
}

export interface RestoreRequest {
  /** A backup file, or a function that gets the secrets' variables and says how to read a remote. */
  readonly from: string | ((variables: NodeJS.ProcessEnv, stop: AbortSignal) => Promise<RemoteSource>);
  /** For a server's directory: the other nodes of the new cluster, as typed. */
  readonly with?: readonly string[];
  readonly replace: boolean;
  readonly warn: (line: string) => void;
}

export interface Restored extends RestoredNode {
  readonly directory: string;
  /** The other nodes of the configuration file, which must be restored too. */
  readonly others: readonly string[];
  readonly advice: readonly string[];
  readonly remoteBackup: RemoteBackup | undefined;
}

export async function backup(options: RecoveryTarget & BackupRequest): Promise<SavedBackup> {
  const { out, offline } = options;
  await dropRootOrWarn({ folders: jobOf(options).folders, files: [options.secrets] });
  process.umask(privateUmask);
  const source =
    "directory" in options
      ? backupSourceOf(options.directory, environmentWith(options.secrets), offline)
      : configuredSource(options);
  const logger = createLogger({ node: source.self.id }, "warn", process.stderr.fd);
  return await runUntilSignal((stop) => saveBackup({ ...source, out, offline, logger, stop }));
}

async function dropRootOrWarn(job: Job): Promise<void> {
  for (const warning of await dropRoot(job)) createLogger({}, "warn", process.stderr.fd).warn(warning);
}

function jobOf(target: RecoveryTarget, backupFile?: string): Job {
  const files = [target.secrets, backupFile];
  if ("directory" in target) return directoryJob([target.directory], files, { command: "restore" });
  return configuredJob(loadNodeConfig(target).self, [target.config, ...files]);
}

function configuredSource(options: NodeSelection & BackupRequest): BackupSource {
  const { ca: named, offline, trust } = options;
  const { config, self } = loadNodeConfig(options);
  const { adminToken, tls } = config;
  if (tls === undefined && named !== undefined)
    throw new DepositoError("config-invalid", `--ca requires TLS, but ${options.config} does not configure tls`);
  const ca = tls === undefined || offline ? undefined : trust(tls.certificate);
  return { self, adminToken, certificate: tls?.certificate, ca };
}

export async function restore(options: RecoveryTarget & RestoreRequest): Promise<Restored> {
  // Read first, because only root may be able to read a key's file.
  const encryptionKeys = encryptionKeysOf(
    "directory" in options
      ? readEncryptionSettings(readVariables(environmentWith(options.secrets)))
      : loadNodeConfig(options).config,
  );
  await dropRootOrWarn(jobOf(options, typeof options.from === "string" ? options.from : undefined));
  if ("directory" in options) return await restoreServerDirectory(options.directory, options, encryptionKeys);
  const { config, self } = loadNodeConfig(options);
  const { replace, warn } = options;
  const logger = createLogger({ node: self.id }, "warn", process.stderr.fd);
  const { result, remoteBackup } = await withBackup(options, { secret: config.secret, encryptionKeys }, (from, stop) =>
    restoreNode({ self, from, encryptionKeys, replace, warn, logger, stop }),
  );
  const others = config.nodes.filter(({ id }) => id !== self.id).map(({ id }) => id);
  return { ...result, directory: self.dataDir, others, advice: [], remoteBackup };
}

async function restoreServerDirectory(
  directory: string,
  options: RecoveryTarget & RestoreRequest,
  encryptionKeys: readonly EncryptionKey[],
): Promise<Restored> {
  const { replace, warn, with: others = [] } = options;
  process.umask(privateUmask);
  const given = fileSecrets(options.secrets);
  const { secret, generated } = chooseSecret(directory, { ...given, ...process.env });
  // The rows of a backup file stay sealed under the old secret, which the operator may still supply.
  const secrets = typeof options.from === "string" ? given : { ...given, ...generated };
  const request = { directory, secrets, others, replace, warn, logger: createLogger({}, "warn", process.stderr.fd) };
  const { result, remoteBackup } = await withBackup(options, { secret, encryptionKeys }, (from, stop) =>
    restoreServer({ ...request, from, encryptionKeys, stop }),
  );
  const isSecretUnstored = remoteBackup !== undefined && Boolean(process.env["DEPOSITO_SECRET"]);
  const secretNote = "start the server with the same DEPOSITO_SECRET, or it cannot open the keys and the remotes";
  const advice = [...result.advice, ...(isSecretUnstored ? [secretNote] : [])];
  return { ...result, directory, others: [], advice, remoteBackup };
}

/** Returns whether the node's metadata was replaced. */
export async function salvage(options: RecoveryTarget & SalvageRequest): Promise<boolean> {
  await dropRootOrWarn({ folders: jobOf(options).folders, files: [options.secrets] });
  process.umask(privateUmask);
  const logger = createLogger({}, "warn", process.stderr.fd);
  return await runUntilSignal(async (stop) => {
    if ("directory" in options) return await salvageServer({ ...options, logger, stop });
    const { config, self } = loadNodeConfig(options);
    const configured = config.nodes.map(({ id }) => id);
    const from = await salvageNode({ ...options, self, configured, clusterName: config.cluster, logger, stop });
    if (from === undefined) return false;
    await restoreNode({ self, from, replace: true, isSaved: true, warn: options.report, logger, stop });
    return true;
  });
}

/** Calls `work` with the backup that the options name. A backup on a remote is sealed again under the new secret. */
function withBackup<Result>(
  { from: source, secrets }: RecoveryTarget & RestoreRequest,
  newSecrets: NewSecrets,
  work: (from: RestoreCommandOptions["from"], stop: AbortSignal) => Promise<Result>,
): Promise<{ readonly result: Result; readonly remoteBackup?: RemoteBackup }> {
  return runUntilSignal(async (stop) => {
    if (typeof source === "string") return { result: await work(source, stop) };
    const remote = await source(environmentWith(secrets), stop);
    const { restoreFromRemote } = await import("./remote-restore.ts");
    return await restoreFromRemote(remote, { ...newSecrets, stop }, (from) => work(from, stop));
  });
}

/**
 * Runs work on a data directory or a backup. An exit signal aborts the work, which cleans up as after a failure before
 * the process exits. The work keeps to the memory limit, because it often runs in the server's container.
 */
export async function runUntilSignal<T>(
  work: (stop: AbortSignal) => Promise<T>,
  defaultLimit?: MemoryLimit,
): Promise<T> {
  const memoryLimit = readMemoryLimit(process.env) ?? defaultLimit;
  if (memoryLimit !== undefined) limitMemory(memoryLimit);
  const stop = new AbortController();
  const { code } = exitCodes.interrupted;
  onStopSignal(code, () => stop.abort());
  try {
    return await work(stop.signal);
  } catch (error) {
    if (stop.signal.aborted) forceExit(code);
    throw error;
  }
}
