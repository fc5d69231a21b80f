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
import { CommandError } from "../errors/command-error.ts";
import type { Output } from "../output/output.ts";
import { sanitize } from "../output/terminal-text.ts";
import { exitWithError } from "./exit-with-error.ts";
import type { RemoteRestoreFlags } from "./remote-restore.ts";
import { withMinioOptions } from "./server-command.ts";
import { warn } from "./warn.ts";

export interface BackupOptions {
  readonly out: string;
  readonly offline: boolean;
  readonly ca?: string;
}

export type RestoreOptions = ({ readonly from: string } | RemoteRestoreFlags) & {
  readonly with?: readonly string[];
  readonly replace: boolean;
};

const terminal: node.Terminal = { print, isInteractive: process.stdout.isTTY, fail: exitWithError };

export function server(directories: readonly string[], flags: ServerFlags): Promise<void> {
  return node.server(directories, (words) => withMinioOptions(words, flags), terminal, importer);
}

export function lend(directory: string, flags: LendFlags): Promise<void> {
  return node.lend(directory, flags, terminal);
}

export function serve(selection: node.ServeOptions): Promise<void> {
  return node.serve(selection, terminal);
}

export async function check(options: node.CheckOptions, output: Output): Promise<void> {
  const { plan, warnings, problems } = await node.checkConfig(options, process.env);
  const result = { file: options.config, isValid: problems.length === 0, problems, plan, notes: warnings };
  if (result.isValid) return output.result(result, [...plan, ...noteLines(warnings)]);
  output.summary(result);
  const listed = problems.map((problem) => `  ${problem}`);
  throw new CommandError("failed", [`${options.config} is not valid:`, ...listed, ...noteLines(warnings)]);
}

export async function backup(options: node.RecoveryTarget & BackupOptions, output: Output): Promise<void> {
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
  const older =
    "this directory is an older copy: restore from it only if it has more changes than all others. Keep its backup if clients have written to it since";
  const notes = [...keyNotes, ...(isOlderCopy ? [older] : [])];
  output.result({ out: options.out, ...backupFields(header), sizeBytes, isOlderCopy, notes }, [
    `${options.out}: ${describeBackup(header)}; ${sizeBytes} bytes, read back and verified`,
    ...noteLines(notes),
  ]);
}

export async function restore(options: node.RecoveryTarget & RestoreOptions, output: Output): Promise<void> {
  const { readRemoteSource, describeRemoteBackup, describeLoan } = await import("./remote-restore.ts");
  let source: node.RemoteSource | undefined;
  const restored = await node.restore({
    ...options,
    warn: (line) => warn(output, { warning: "restore" }, line),
    from:
      "from" in options
        ? options.from
        : async (variables, stop) => (source = await readRemoteSource(options, variables, stop, output)),
  });
  const { directory, header, others, advice, keyNotes, remoteBackup } = restored;
  const same = "from" in options ? "from the same file" : "from the same backup with the same options and variables";
  const rest = `; restore ${others.join(", ")} ${same}, unless the restored cluster is already running`;
  const next =
    "directory" in options
      ? "; deposito server starts the new cluster"
      : `${others.length === 0 ? "" : rest}, then start every node`;
  const notes = [
    ...(remoteBackup !== undefined && "fromRemote" in options ? describeRemoteBackup(remoteBackup, options) : []),
    ...describeAccess(restored),
    ...advice,
    ...keyNotes,
    ...(source !== undefined && "fromRemote" in options ? describeLoan(options, source) : []),
  ];
  const isRehearsal = "fromRemote" in options && options.readOnly === true;
  output.result({ ...restoreFields(restored), isRehearsal, notes }, [
    `${directory}: ${describeBackup(header)}${next}`,
    ...noteLines(notes),
  ]);
}

/**
 * What `--json` says of a restore. The fields about the recovery point are null after a restore from a backup file,
 * which holds only metadata and so cannot tell which files are missing.
 */
export function restoreFields({ directory, header, access, others, remoteBackup: point }: node.Restored): object {
  return {
    directory,
    ...backupFields(header),
    backupId: point?.id ?? null,
    isPartial: point?.isPartial ?? null,
    newerBackups: point?.newer.length ?? null,
    missing: point ? { count: point.lost.count, bytes: point.lost.bytes, examples: point.lost.examples } : null,
    neededRemotes: point?.neededRemotes ?? null,
    revocations: point?.later?.revocations ?? null,
    otherNodes: others,
    access: {
      clients: access.clients,
      keys: access.keys,
      users: access.users,
      publishedFolders: access.publishedFolders,
    },
  };
}

function backupFields({ clusterName, clusterId, madeAt, applied, changes, totals }: node.Restored["header"]): object {
  const position = { term: applied.term, index: applied.index, changes: changes ?? null };
  return { cluster: clusterName, clusterId, madeAt, ...position, files: totals.files, bytes: totals.bytes };
}

export interface SalvageOptions {
  readonly dryRun?: boolean;
  readonly out?: string;
  readonly blobsTo?: string;
}

export async function salvage(options: node.RecoveryTarget & SalvageOptions, output: Output): Promise<void> {
  const { dryRun: isDryRun = false, out } = options;
  const found = { files: 0, hasLoss: false, isAccessClosed: false };
  const findings = { lost: 0, doubtful: 0, returned: 0 };
  const isInstalled = await node.salvage({
    ...options,
    onMended: (outcome) => {
      Object.assign(found, outcome);
      if (outcome.hasLoss) process.exitCode = exitCodes.unsafe.code;
    },
    report: (line, file) => {
      if (file !== undefined) findings[file.finding] += 1;
      output.report([line], file);
    },
  });
  if (isDryRun) output.report(["nothing was changed. To salvage, repeat the command without --dry-run"]);
  if (out !== undefined) output.report([`${out} is a backup of the salvaged metadata, for deposito restore`]);
  if (isInstalled)
    output.report([
      "the salvaged metadata is installed: check the disk, and start the server",
      "note: as after a restore, blobs that no file names are set aside, folder rules pause for 7 days, webhooks are paused, " +
        "and remotes are only read. Review deposito status",
    ]);
  output.summary({ isDryRun, isInstalled, out: out ?? null, ...found, ...findings });
}

const maxListedRevocations = 20;
const revocationTexts = {
  removed: "is removed",
  disabled: "is disabled",
  "secret-ended": "needs a new secret",
  "made-private": "is private, and its policy only denies",
} as const;

function describeRevocations({ backupId, revocations }: NonNullable<node.RemoteBackup["later"]>): readonly string[] {
  if (revocations.length === 0) return [];
  const unlisted = revocations.length - maxListedRevocations;
  return [
    `the newer backup ${backupId} shows this access as revoked or changed, so it stays closed. Open again what you need, or restore with --old-access:`,
    ...revocations
      .slice(0, maxListedRevocations)
      .map(({ kind, name, action }) => `  the ${kind} ${name} ${revocationTexts[action]}`),
    ...(unlisted > 0 ? [`  and ${unlisted} more, which --json lists`] : []),
  ];
}

/**
 * The notes on the access and settings that a restore has turned back, for the operator to review. `later` is set if
 * the restored point was compared with a newer backup, whose revocations then stay in force.
 */
export function describeAccess({ header, access, remoteBackup }: node.Restored): readonly string[] {
  const later = remoteBackup?.later;
  const since = later === undefined ? "since" : "after the newest backup";
  const { clients, keys, users, publishedFolders, publicNames, webhookNames } = access;
  const more = publishedFolders > publicNames.length ? ", …" : "";
  const names = publishedFolders === 0 ? "" : ` (${publicNames.join(", ")}${more})`;
  return [
    ...(later === undefined ? [] : describeRevocations(later)),
    `${later?.revocations.length ? "other " : ""}access is as it was at ${header.madeAt}. Keys, passwords and rights that were revoked or changed ${since} are valid ` +
      `again, and what was made private ${since} is public again. Before clients can reach the cluster, review:`,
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
export function noteLines(notes: readonly string[]): readonly string[] {
  return notes.map((line) => (line.startsWith(" ") ? line : `note: ${line}`));
}

function print(lines: readonly string[]): void {
  if (lines.length > 0) process.stdout.write(`${sanitize(lines, process.stdout)}\n`);
}
