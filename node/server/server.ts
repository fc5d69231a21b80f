/**
 * Everything that the command line may use of the server. What is exported directly only reads files or starts a child
 * process. The rest is loaded on demand, so that a command loads the node and LevelDB only if it runs or opens one.
 */

import type { CheckOptions, ConfigReport } from "./check-config.ts";
import type { ServerDirectory } from "./directory/server-directory.ts";
import type { LendFlags, ReadFlags } from "./flags.ts";
import type { SavedBackup } from "./recovery/backup.ts";
import type { BackupRequest, RecoveryTarget, Restored, RestoreRequest } from "./recovery/recover.ts";
import type { Terminal } from "./run-process.ts";
import type { NodeSelection } from "./serve.ts";

export { findServerDirectory, type LocalServer, readServerDirectory } from "./directory/server-directory.ts";
export { movedToken } from "./join/moved-token.ts";
export { operatorLine, readLoan } from "./lend/loan.ts";
export { exitText, mainFile, NodeProcess } from "./node-process.ts";
export type { RemoteBackup, RemoteSource } from "./recovery/remote-restore.ts";
export { refusal } from "./refusal.ts";
export { findRunningNodes } from "./running-nodes.ts";
export { parseBindAddress } from "./settings/addresses.ts";
export { readRootKey } from "./settings/root-key.ts";
export { readVariables } from "./settings/variables.ts";
export type { CheckOptions, NodeSelection, RecoveryTarget, Restored, Terminal };

export async function server(directories: readonly string[], readFlags: ReadFlags, terminal: Terminal): Promise<void> {
  await (await import("./start-server.ts")).startServer(directories, readFlags, terminal);
}

export async function lend(directory: string, flags: LendFlags, terminal: Terminal): Promise<void> {
  await (await import("./lend/lend.ts")).lend(directory, flags, terminal);
}

export async function serve(selection: NodeSelection, terminal: Terminal): Promise<void> {
  await (await import("./serve.ts")).serve(selection, terminal);
}

export async function healthcheck(directory: string | undefined): Promise<readonly string[]> {
  return await (await import("./healthcheck.ts")).healthcheck(directory);
}

export async function checkConfig(options: CheckOptions): Promise<ConfigReport> {
  return (await import("./check-config.ts")).checkConfig(options, process.env);
}

export async function backup(request: RecoveryTarget & BackupRequest): Promise<SavedBackup> {
  return await (await import("./recovery/recover.ts")).backup(request);
}

export async function restore(request: RecoveryTarget & RestoreRequest): Promise<Restored> {
  return await (await import("./recovery/recover.ts")).restore(request);
}

export async function resetDirectory(directory: ServerDirectory): Promise<void> {
  await (await import("./directory/write-directory.ts")).resetDirectory(directory);
}
