/**
 * Implements the commands that run on a node's machine: `deposito serve`, `backup`, `restore` and `check-config`.
 * `program.ts` and `recovery-commands.ts` define their names and options.
 */

import { existsSync } from "node:fs";
import type { BackupHeader } from "../../node/backup/format.ts";
import { DepositoError, hasCode } from "../../node/base/errors.ts";
import { createLogger, type Logger } from "../../node/base/telemetry/logger.ts";
import { type Config, loadConfig, type NodeConfig } from "../../node/config/config.ts";
import { readEnvironmentFile } from "../../node/config/settings-file.ts";
import { runUntilStopped } from "../../node/node.ts";
import { exitCodes } from "../../node/process/exit-codes.ts";
import { forceExit } from "../../node/process/force-exit.ts";
import { type CheckOptions, checkConfig } from "../../node/server/check-config.ts";
import { onStopSignal, runNodeProcess } from "../../node/server/node-process.ts";
import { type BackupSource, saveBackup } from "../../node/server/recovery/backup.ts";
import type { RemoteRestoreFlags } from "../../node/server/recovery/remote-restore.ts";
import { type RestoreCommandOptions, restoreNode } from "../../node/server/recovery/restore.ts";
import { backupSourceOf, chooseSecret, restoreServer } from "../../node/server/recovery/server-recovery.ts";
import { systemEnvironment } from "../../node/startup/environment.ts";
import { refuseForeignDirectory } from "../../node/storage/data-directory.ts";
import { makePrivate, privateUmask } from "../../node/storage/system/private-folder.ts";
import { systemDisk } from "../../node/storage/system/system-disk.ts";
import { sanitize } from "../output/terminal-text.ts";
import { loadCaCertificates } from "../profile/certificate-authority.ts";
import { textsFor } from "../texts/texts.ts";

/** Selects a configuration file and one of its nodes. */
export interface NodeSelection {
  readonly config: string;
  readonly node: string;
  /** A file with environment variables. The real environment takes precedence. */
  readonly secrets?: string | undefined;
}

/** The node to back up or restore: one of a configuration file, or that of a directory of `deposito server`. */
export type RecoveryTarget = NodeSelection | (Pick<NodeSelection, "secrets"> & { readonly directory: string });

export interface BackupOptions {
  readonly out: string;
  readonly offline: boolean;
  readonly ca?: string;
}

export type RestoreOptions = ({ readonly from: string } | RemoteRestoreFlags) & {
  readonly with?: readonly string[];
  readonly replace: boolean;
};

/**
 * Loads the selected node's configuration, and sets the umask so that files written afterwards are private.
 * @throws {DepositoError} `config-invalid`
 */
function loadNodeConfig({ config: path, node, secrets }: NodeSelection): {
  readonly config: Config;
  readonly self: NodeConfig;
} {
  process.umask(privateUmask);
  const config = loadConfig(path, { ...fileSecrets(secrets), ...process.env });
  const self = config.nodes.find(({ id }) => id === node);
  if (self !== undefined) return { config, self };
  const names = config.nodes.map(({ id }) => id).join(", ");
  throw new DepositoError("config-invalid", `${path} has no node ${node}; its nodes are ${names}`);
}

function fileSecrets(path: string | undefined): NodeJS.Dict<string> {
  return path === undefined ? {} : readEnvironmentFile(path);
}

/** `deposito backup` */
export async function backup(options: RecoveryTarget & BackupOptions): Promise<void> {
  const { out, offline } = options;
  process.umask(privateUmask);
  const source =
    "directory" in options
      ? backupSourceOf(options.directory, { ...fileSecrets(options.secrets), ...process.env }, offline)
      : configuredSource(options);
  const logger = createLogger({ node: source.self.id }, "warn", process.stderr.fd);
  const { header, sizeBytes, isOlderCopy } = await runUntilSignal((stop) =>
    saveBackup({ ...source, out, offline, logger, stop }),
  );
  print(`${out}: ${describeBackup(header)}; ${sizeBytes} bytes, read back and verified`);
  if (isOlderCopy)
    printNotes([
      "this directory is an older copy: restore from it only if it has more changes than all others. Keep its backup if clients have written to it since",
    ]);
}

function configuredSource(options: NodeSelection & BackupOptions): BackupSource {
  const { ca: named, offline } = options;
  const { config, self } = loadNodeConfig(options);
  const { adminToken, tls } = config;
  if (tls === undefined && named !== undefined)
    throw new DepositoError("config-invalid", `--ca requires TLS, but ${options.config} does not configure tls`);
  const ca = tls === undefined || offline ? undefined : trustedCertificates(tls.certificate, named);
  return { self, adminToken, certificate: tls?.certificate, ca };
}

/**
 * With `--ca`, trusts only that file. `DEPOSITO_CA` may be meant for a proxy or another cluster, so the node's own
 * certificate is trusted in addition to it.
 */
function trustedCertificates(certificate: string, option: string | undefined): string | undefined {
  const texts = textsFor(process.env);
  const named = loadCaCertificates(option, process.env, texts);
  if (named === undefined || option !== undefined || !existsSync(certificate)) return named;
  return `${named}\n${loadCaCertificates(certificate, {}, texts)}`;
}

/** `deposito restore` */
export async function restore(options: RecoveryTarget & RestoreOptions): Promise<void> {
  if ("directory" in options) return await restoreServerDirectory(options.directory, options);
  const { config, self } = loadNodeConfig(options);
  const { replace } = options;
  const logger = createLogger({ node: self.id }, "warn", process.stderr.fd);
  const {
    result: { header },
    notes,
  } = await withBackup(options, config.secret, (from, stop) => restoreNode({ self, from, replace, logger, stop }));
  const others = config.nodes.filter(({ id }) => id !== self.id).map(({ id }) => id);
  const same = "from" in options ? "from the same file" : "from the same backup with the same options and variables";
  const rest = `; restore ${others.join(", ")} ${same}, unless the restored cluster is already running`;
  const next = others.length === 0 ? "" : rest;
  print(`${self.dataDir}: ${describeBackup(header)}${next}, then start every node`);
  printNotes(notes);
}

async function restoreServerDirectory(directory: string, options: RecoveryTarget & RestoreOptions): Promise<void> {
  const { replace, with: others = [] } = options;
  process.umask(privateUmask);
  const given = fileSecrets(options.secrets);
  const { secret, generated } = chooseSecret(directory, { ...given, ...process.env });
  // The rows of a backup file stay sealed under the old secret, which the operator may still supply.
  const secrets = "from" in options ? given : { ...given, ...generated };
  const request = { directory, secrets, others, replace, logger: createLogger({}, "warn", process.stderr.fd) };
  const { result, notes } = await withBackup(options, secret, (from, stop) =>
    restoreServer({ ...request, from, stop }),
  );
  print(`${directory}: ${describeBackup(result.header)}; deposito server starts the new cluster`);
  const isSecretUnstored = "fromRemote" in options && Boolean(process.env["DEPOSITO_SECRET"]);
  const secretNote = "start the server with the same DEPOSITO_SECRET, or it cannot open the keys and the remotes";
  printNotes([...notes, ...result.advice, ...(isSecretUnstored ? [secretNote] : [])]);
}

/** Calls `work` with the backup that the options name. A backup on a remote is sealed again under `secret`. */
function withBackup<Result>(
  options: RecoveryTarget & RestoreOptions,
  secret: string,
  work: (from: RestoreCommandOptions["from"], stop: AbortSignal) => Promise<Result>,
): Promise<{ readonly result: Result; readonly notes: readonly string[] }> {
  return runUntilSignal(async (stop) => {
    if ("from" in options) return { result: await work(options.from, stop), notes: [] };
    const { restoreFromRemote } = await import("../../node/server/recovery/remote-restore.ts");
    const variables = { ...fileSecrets(options.secrets), ...process.env };
    const warn = (line: string) => process.stderr.write(`${sanitize(`warning: ${line}`, process.stderr)}\n`);
    return await restoreFromRemote({ flags: options, variables, secret, warn, stop }, (from) => work(from, stop));
  });
}

/** An indented line continues the note before it. */
function printNotes(lines: readonly string[]): void {
  for (const line of lines) print(line.startsWith(" ") ? line : `note: ${line}`);
}

/** `deposito check-config` */
export async function check(options: CheckOptions): Promise<void> {
  const { plan, warnings, problems } = checkConfig(options, process.env);
  if (problems.length > 0) {
    const { config } = options;
    const lines = [`deposito: ${config} is not valid:`, ...problems.map((problem) => `  ${problem}`)];
    process.stderr.write(`${sanitize(lines, process.stderr)}\n`);
    process.exit(exitCodes.failed.code);
  }
  process.stdout.write(`${sanitize([...plan, ...warnings.map((warning) => `note: ${warning}`)], process.stdout)}\n`);
}

/**
 * Runs work on a data directory or a backup. An exit signal aborts the work, which cleans up as after a failure before
 * the process exits.
 */
async function runUntilSignal<T>(work: (stop: AbortSignal) => Promise<T>): Promise<T> {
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

function print(text: string): void {
  process.stdout.write(`${sanitize(text, process.stdout)}\n`);
}

function describeBackup({ clusterName, applied, changes, totals, madeAt }: BackupHeader): string {
  const position = `up to term ${applied.term}, entry ${applied.index}`;
  return `cluster ${clusterName} ${position}; ${totals.files} files, made ${madeAt}; ${changes === undefined ? "changes are not counted" : `${changes} changes`}`;
}

/**
 * `deposito serve`: runs one node until an exit signal arrives. Restarts the node if it must fetch its catalog from its
 * peers.
 */
export async function serve(options: NodeSelection): Promise<void> {
  const { config, self } = loadNodeConfig(options);
  const { id: nodeId } = self;
  const logger = createLogger({ node: nodeId }, process.env["DEPOSITO_LOG_LEVEL"]);
  await runNodeProcess(logger, async (control) => {
    await restrictDataDirectory(self.dataDir, logger);
    await runUntilStopped({ ...control, config, nodeId, logger, environment: systemEnvironment });
  });
}

/**
 * Makes the data directory private. Only logs a warning if another account owns it or the file system has no
 * permissions.
 */
async function restrictDataDirectory(dataDir: string, logger: Logger): Promise<void> {
  try {
    // Do not change the permissions of a folder that was configured by mistake. The node refuses to open it later.
    await refuseForeignDirectory({ path: dataDir, disk: systemDisk });
    await makePrivate(dataDir);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT" || hasCode(error, "data-directory-foreign")) return;
    logger.warn({ err: error }, "the data directory may be accessible to other accounts on this machine");
  }
}
