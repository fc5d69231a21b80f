/**
 * The commands that run on a node's machine. Each calls the server and prints the result. `program.ts` and the other
 * files of this folder declare their flags.
 */

import { existsSync } from "node:fs";
import { counted } from "../../client/display/counted.ts";
import { importer } from "../../node/importer.ts";
import { exitCodes } from "../../node/process/exit-codes.ts";
import type { LendFlags, ServerFlags } from "../../node/server/flags.ts";
import * as node from "../../node/server/server.ts";
import { sanitize } from "../output/terminal-text.ts";
import { exitWithError } from "./exit-with-error.ts";
import type { RemoteRestoreFlags } from "./remote-restore.ts";
import { withMinioOptions } from "./server-command.ts";

export interface BackupOptions {
  readonly out: string;
  readonly offline: boolean;
  readonly ca?: string;
}

export type RestoreOptions = ({ readonly from: string } | RemoteRestoreFlags) & {
  readonly with?: readonly string[];
  readonly replace: boolean;
};

const terminal: node.Terminal = { print, fail: exitWithError };

export function server(directories: readonly string[], flags: ServerFlags): Promise<void> {
  return node.server(directories, (words) => withMinioOptions(words, flags), terminal, importer);
}

export function lend(directory: string, flags: LendFlags): Promise<void> {
  return node.lend(directory, flags, terminal);
}

export function serve(selection: node.ServeOptions): Promise<void> {
  return node.serve(selection, terminal);
}

export async function check(options: node.CheckOptions): Promise<void> {
  const { plan, warnings, problems } = await node.checkConfig(options, process.env);
  const notes = warnings.map((warning) => `note: ${warning}`);
  if (problems.length === 0) return print([...plan, ...notes]);
  const lines = [`deposito: ${options.config} is not valid:`, ...problems.map((problem) => `  ${problem}`), ...notes];
  process.stderr.write(`${sanitize(lines, process.stderr)}\n`);
  process.exit(exitCodes.failed.code);
}

export async function backup(options: node.RecoveryTarget & BackupOptions): Promise<void> {
  const { loadCaCertificates } = await import("../profile/certificate-authority.ts");
  const texts = (await import("../texts/texts.ts")).textsFor(process.env);
  // With `--ca`, trusts only that file. `DEPOSITO_CA` may be meant for a proxy or another cluster, so the node's own
  // certificate is trusted in addition to it.
  const trust = (certificate: string) => {
    const named = loadCaCertificates(options.ca, process.env, texts);
    if (named === undefined || options.ca !== undefined || !existsSync(certificate)) return named;
    return `${named}\n${loadCaCertificates(certificate, {}, texts)}`;
  };
  const { header, sizeBytes, isOlderCopy, keyNotes } = await node.backup({ ...options, trust });
  print([`${options.out}: ${describeBackup(header)}; ${sizeBytes} bytes, read back and verified`]);
  printNotes(keyNotes);
  if (isOlderCopy)
    printNotes([
      "this directory is an older copy: restore from it only if it has more changes than all others. Keep its backup if clients have written to it since",
    ]);
}

export async function restore(options: node.RecoveryTarget & RestoreOptions): Promise<void> {
  const { readRemoteSource, describeRemoteBackup } = await import("./remote-restore.ts");
  const { directory, header, access, others, advice, keyNotes, remoteBackup } = await node.restore({
    ...options,
    warn,
    from: "from" in options ? options.from : (variables, stop) => readRemoteSource(options, variables, stop),
  });
  const same = "from" in options ? "from the same file" : "from the same backup with the same options and variables";
  const rest = `; restore ${others.join(", ")} ${same}, unless the restored cluster is already running`;
  const next =
    "directory" in options
      ? "; deposito server starts the new cluster"
      : `${others.length === 0 ? "" : rest}, then start every node`;
  print([`${directory}: ${describeBackup(header)}${next}`]);
  if (remoteBackup !== undefined && "fromRemote" in options) printNotes(describeRemoteBackup(remoteBackup, options));
  printNotes([...describeAccess({ header, access }), ...advice, ...keyNotes]);
}

export interface SalvageOptions {
  readonly dryRun?: boolean;
  readonly out?: string;
  readonly blobsTo?: string;
}

export async function salvage(options: node.RecoveryTarget & SalvageOptions): Promise<void> {
  const onLoss = () => {
    process.exitCode = exitCodes.unsafe.code;
  };
  const isInstalled = await node.salvage({ ...options, onLoss, report: (line) => print([line]) });
  if (options.dryRun === true) print(["nothing was changed. To salvage, repeat the command without --dry-run"]);
  if (options.out !== undefined) print([`${options.out} is a backup of the salvaged metadata, for deposito restore`]);
  if (!isInstalled) return;
  print(["the salvaged metadata is installed: check the disk, and start the server"]);
  printNotes([
    "as after a restore, blobs that no file names are set aside, folder rules pause for 7 days, webhooks are paused, " +
      "and remotes are only read. Review deposito status",
  ]);
}

export function describeAccess({ header, access }: Pick<node.Restored, "header" | "access">): readonly string[] {
  const { clients, keys, users, publishedFolders, publicNames, webhookNames } = access;
  const more = publishedFolders > publicNames.length ? ", …" : "";
  const names = publishedFolders === 0 ? "" : ` (${publicNames.join(", ")}${more})`;
  return [
    `access is as it was at ${header.madeAt}. Keys, passwords and rights that were revoked or changed since are valid ` +
      "again, and what was made private since is public again. Before clients can reach the cluster, review:",
    `  clients: ${clients}; deposito client ls, and then as each client:`,
    `  keys: ${keys}; deposito key ls, and for links to folders deposito share --list`,
    `  users: ${users}; deposito user ls`,
    `  published folders: ${publishedFolders}${names}; deposito publish`,
    "folder rules and locks are as they were too. So for 7 days after the start, nothing expires or is evicted, and " +
      "no rule changes an existing file's replica count. Review deposito rule ls",
    "encryption that was turned on since is off again. Review deposito settings",
    ...(webhookNames.length === 0
      ? []
      : [`webhooks send nothing until you run deposito webhook resume for each: ${webhookNames.join(", ")}`]),
  ];
}

function describeBackup({ clusterName, applied, changes, totals, madeAt }: node.Restored["header"]): string {
  const position = `up to term ${applied.term}, entry ${applied.index}`;
  return `cluster ${clusterName} ${position}; ${counted(totals.files, "file")}, made ${madeAt}; ${changes === undefined ? "changes are not counted" : counted(changes, "change")}`;
}

/** An indented line continues the note before it. */
export function printNotes(lines: readonly string[]): void {
  print(lines.map((line) => (line.startsWith(" ") ? line : `note: ${line}`)));
}

export function warn(line: string): void {
  process.stderr.write(`${sanitize(`warning: ${line}`, process.stderr)}\n`);
}

export function print(lines: readonly string[]): void {
  if (lines.length > 0) process.stdout.write(`${sanitize(lines, process.stdout)}\n`);
}
