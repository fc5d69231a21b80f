/**
 * Everything that the command line may use of the server, apart from `healthcheck.ts`. What is exported directly only
 * reads files or starts a child process. The rest is loaded on demand, so that a command loads the node and LevelDB only
 * if it runs or opens one.
 */

import { loadUnoptimized } from "../process/v8-flags.ts";

export type { CheckOptions } from "./check-config.ts";
export { findsMinioFiles } from "./directory/minio-state.ts";
export { findServerDirectory, type LocalServer, readServerDirectory } from "./directory/server-directory.ts";
export { expandDirectories } from "./disks/ellipsis.ts";
export { movedToken } from "./join/moved-token.ts";
export { operatorLine, readLoan } from "./lend/loan.ts";
export { type FoundServer, findLocalServers, isOnlyServerAt } from "./local-servers.ts";
export { exitText, mainFile, NodeProcess } from "./node-process.ts";
export type { Selection } from "./recovery/export/selection.ts";
export type { ExportedFile, ExportTarget } from "./recovery/export/types.ts";
export type { RecoveryTarget, Restored } from "./recovery/recover.ts";
export type { RemoteBackup, RemoteSource } from "./recovery/remote-restore.ts";
export { refusal } from "./refusal.ts";
export type { Terminal } from "./run-process.ts";
export type { ServeOptions } from "./serve.ts";
export { parseBindAddress } from "./settings/addresses.ts";
export { memoryLimitVariable, readMemoryLimit, shareOfMemory } from "./settings/memory-limit.ts";
export { readRootKey } from "./settings/root-key.ts";
export type { ServerSettings } from "./settings/server-settings.ts";
export { readVariables } from "./settings/variables.ts";

export const server = onDemand(async () => (await import("./start-server.ts")).startServer);
export const lend = onDemand(async () => (await import("./lend/lend.ts")).lend);
export const lentSource = onDemand(async () => (await import("./lend/lent-bucket.ts")).lentSource);
export const standbySource = onDemand(async () => (await import("./lend/lent-bucket.ts")).standbySource);
export const serve = onDemand(async () => (await loadUnoptimized(() => import("./serve.ts"))).serve);
export const s3Codecs = onDemand(async () => (await import("./s3-codecs.ts")).s3Codecs);
export const checkConfig = onDemand(async () => (await import("./check-config.ts")).checkConfig);
export const backup = onDemand(async () => (await import("./recovery/recover.ts")).backup);
export const restore = onDemand(async () => (await import("./recovery/recover.ts")).restore);
export const salvage = onDemand(async () => (await import("./recovery/recover.ts")).salvage);
export const exportFiles = onDemand(async () => (await import("./recovery/export/export.ts")).exportFiles);
export const resetDirectory = onDemand(async () => (await import("./directory/write-directory.ts")).resetDirectory);
export const minioOptions = onDemand(async () => (await import("./settings/server-settings.ts")).minioOptions);
export const readServerSettings = onDemand(
  async () => (await import("./settings/server-settings.ts")).readServerSettings,
);
export const readAsServer = onDemand(async () => (await import("./root/server-job.ts")).readAsServer);

export function onDemand<Args extends unknown[], Result>(
  load: () => Promise<(...args: Args) => Result | Promise<Result>>,
): (...args: Args) => Promise<Result> {
  return async (...args) => await (await load())(...args);
}
