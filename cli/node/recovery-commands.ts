/** Declares `backup`, `restore`, `take-over`, `salvage` and `export`, which work on a directory or on a backup. */

import { type Command, InvalidArgumentError } from "commander";
import { exitCodes } from "../../node/process/exit-codes.ts";
import type { RecoveryTarget } from "../../node/server/server.ts";
import { addressingOption, jsonOption } from "../options/common-options.ts";
import { type OptionRules, type OptionScope, withOptionRules } from "../options/option-rules.ts";
import { parseInclusiveTime, parseTime } from "../options/time.ts";
import type { BackupOptions, RestoreOptions, SalvageOptions } from "./commands.ts";
import type { ExportOptions } from "./export.ts";
import type { TakeOverOptions } from "./take-over.ts";
import type { withOutput } from "./with-output.ts";

export const secretsOption = [
  "--secrets <file>",
  "read variables such as DEPOSITO_SECRET from this file; the environment takes precedence",
] as const;

const configured: OptionScope = {
  description: "a node of a configuration file, without dir",
  includes: (operands) => operands.length === 0,
};
const served: OptionScope = {
  description: "a directory of deposito server",
  includes: (operands) => operands.length > 0,
};
const targetRules = {
  "--config": { only: configured },
  "--node": { only: configured },
  "--secrets": "always",
  "--json": "always",
} as const;
const restoreRules: OptionRules = {
  ...targetRules,
  "--from": { conflicts: ["--from-remote"] },
  "--from-remote": "always",
  "--recovery-key-file": { needs: ["--from-remote"] },
  "--region": { needs: ["--from-remote"] },
  "--addressing": { needs: ["--from-remote"] },
  "--store-ca": { needs: ["--from-remote"] },
  "--backup": { needs: ["--from-remote"] },
  "--as-of": { needs: ["--from-remote"], conflicts: ["--backup"] },
  "--old-access": { needs: ["--from-remote"] },
  "--read-only": { needs: ["--from-remote"], conflicts: ["--take-over"] },
  "--on-demand": { needs: ["--read-only"] },
  "--take-over": { needs: ["--from-remote"] },
  "--encryption-key-lost": { needs: ["--from-remote"] },
  "--with": { only: served },
  "--replace": "always",
};
const directoryArgument = ["[dir]", "the directory of deposito server, instead of --config and --node"] as const;

/** Loads the output's texts on demand, because a server needs none of them. */
export const runWithOutput: typeof withOutput = async (options, action) =>
  (await import("./with-output.ts")).withOutput(options, action);

export function addRecoveryCommands(program: Command): void {
  addBackupCommand(program);
  addRestoreCommand(program);
  addTakeOverCommand(program);
  addSalvageCommand(program);
  addExportCommand(program);
}

function addBackupCommand(program: Command): void {
  withOptionRules(
    program
      .command("backup")
      .description("back up the cluster's metadata, without file contents, to a file")
      .argument(...directoryArgument)
      .option("--config <file>", "the cluster's configuration file")
      .option("--node <id>", "the id of the node to back up from")
      .option(...secretsOption)
      .requiredOption("--out <file>", "the backup file to write")
      .option("--offline", "read the node's data directory directly; the node must be stopped", false)
      .option("--ca <file>", "the CA certificate to verify the node with")
      .option(...jsonOption),
    {
      ...targetRules,
      "--out": "always",
      "--offline": "always",
      "--ca": { conflicts: ["--offline"], only: configured },
    },
  ).action(async (directory: string | undefined, options: BackupOptions, command: Command) => {
    const target = targetOf(directory, command);
    await runWithOutput(command.opts(), async (output) =>
      (await import("./commands.ts")).backup({ ...options, ...target }, output),
    );
  });
}

function addRestoreCommand(program: Command): void {
  withOptionRules(
    program
      .command("restore")
      .description("prepare a node's data directory to start a new cluster from a backup file or a remote")
      .argument(...directoryArgument)
      .option("--config <file>", "the new cluster's configuration file")
      .option("--node <id>", "the id of the node to prepare")
      .option(...secretsOption)
      .option("--from <file>", "the backup file; use the same one on every node")
      .option(
        "--from-remote <address>",
        "restore the newest recovery point in this folder or lent directory, or in this bucket with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY",
      )
      .option("--recovery-key-file <file>", "the remote's recovery key; default: DEPOSITO_RECOVERY_KEY, or a prompt")
      .option("--region <name>", "the S3 service's region; default: AWS_REGION, the address's, or us-east-1")
      .addOption(addressingOption())
      .option(
        "--store-ca <file>",
        "the CA certificate to verify the S3 service with; default: the system's authorities",
      )
      .option("--backup <id>", "take this backup of the remote instead, even a partial one")
      .option(
        "--as-of <time>",
        "take the last recovery point up to a time such as 2026-12-20T18:00, or an age such as 2h",
        parseInclusiveTime,
      )
      .option(
        "--old-access",
        "also bring back the keys, passwords, rights and publications that a later backup shows as revoked",
      )
      .option("--read-only", "rehearse: the new cluster never writes to its remotes or deletes there")
      .option("--on-demand", "with --read-only: read files from the remote when asked, and do not refill the disk")
      .option("--take-over", "confirm that the old cluster is gone for good, and take over all its remotes and mirrors")
      .option(
        "--encryption-key-lost",
        "let the new cluster read plain files from its remotes without the encryption key",
      )
      .option(
        "--with <id=host:port>",
        "with dir: another node of the new cluster, and its peer address; repeat for each, or write: all",
        (text: string, earlier: readonly string[] | undefined) => [...(earlier ?? []), text],
      )
      .option(
        "--replace",
        "replace the metadata in the data directory; file data is kept, and newer metadata is saved",
        false,
      )
      .option(...jsonOption),
    restoreRules,
  ).action(async (directory: string | undefined, options: RestoreOptions, command: Command) => {
    const target = targetOf(directory, command);
    if (!("from" in options || "fromRemote" in options))
      command.error("error: name the backup with --from FILE or --from-remote URL/BUCKET[/PREFIX]", {
        exitCode: exitCodes.usage.code,
      });
    await runWithOutput(command.opts(), async (output) =>
      (await import("./commands.ts")).restore({ ...options, ...target }, output),
    );
  });
}

function addTakeOverCommand(program: Command): void {
  const declared = program
    .command("take-over")
    .summary("on a standby: become the server")
    .description(
      "Says what will be lost, restores the newest recovery point of the lent directory, and starts the server. " +
        "deposito lend must be running, and stays the backup. The old server stops once it sees this.",
    )
    .argument("<lent-dir>", "the directory of deposito lend")
    .argument("<dir>", "an empty directory for the server")
    .argument("[flags...]", "after --: the flags for deposito server")
    .option("--recovery-key-file <file>", "the standby's recovery key; default: DEPOSITO_RECOVERY_KEY, or a prompt")
    .option("--lender <url>", "where the server reaches deposito lend, if they do not share a network", parseLender)
    .option("--replace", "overwrite the metadata of a server in dir, as deposito restore does")
    .option("--store-ca <file>", "the CA certificate to verify deposito lend with; default: the system's authorities")
    .option("--backup <id>", "take this backup instead, even a partial one")
    .option("--read-only", "rehearse: the old server goes on, and the new one never writes to the lent directory")
    .option("-f, --force", "accept the loss, or a missing encryption key, without a confirmation")
    .option("--no-start", "only prepare dir, for a service or a container that runs deposito server")
    .option("--json", "print one JSON object per line, also for the server's addresses");
  withOptionRules(declared, {
    "--recovery-key-file": "always",
    "--lender": "always",
    "--replace": "always",
    "--store-ca": "always",
    "--backup": "always",
    "--read-only": "always",
    "--force": "always",
    "--json": "always",
    "--no-start": {
      only: { description: "a take-over without flags for the server", includes: (all) => all.length === 2 },
    },
  }).action(
    async (lent: string, directory: string, flags: readonly string[], options: TakeOverOptions, command: Command) => {
      await runWithOutput(command.opts(), async (output) =>
        (await import("./take-over.ts")).takeOver({ ...options, lent, directory, flags }, output),
      );
    },
  );
}

function parseLender(text: string): string {
  const url = URL.parse(text);
  if (url === null || !["http:", "https:"].includes(url.protocol) || url.href !== `${url.origin}/`)
    throw new InvalidArgumentError("Write a scheme, a host and a port, such as http://lend:9000.");
  return url.origin;
}

function addSalvageCommand(program: Command): void {
  withOptionRules(
    program
      .command("salvage")
      .description("recover what is intact of a stopped node's metadata, if a start cannot repair it")
      .argument(...directoryArgument)
      .option("--config <file>", "the cluster's configuration file")
      .option("--node <id>", "the id of the node to salvage")
      .option(...secretsOption)
      .option("--dry-run", "report what is lost or doubtful, and change nothing")
      .option("--blobs-to <folder>", "write the blobs that no file names into this folder")
      .option("--out <file>", "write the salvaged metadata as a backup, instead of installing it")
      .option(...jsonOption),
    { ...targetRules, "--dry-run": { conflicts: ["--blobs-to", "--out"] }, "--blobs-to": "always", "--out": "always" },
  ).action(async (directory: string | undefined, options: SalvageOptions, command: Command) => {
    const target = targetOf(directory, command);
    await runWithOutput(command.opts(), async (output) =>
      (await import("./commands.ts")).salvage({ ...options, ...target }, output),
    );
  });
}

function addExportCommand(program: Command): void {
  const declared = program
    .command("export")
    .description("save the files of a backup, or of a stopped server, as plain files")
    .argument("[dir...]", "the directories of a stopped server, or of several nodes; they may be read-only")
    .requiredOption("--to <folder>", "where to save the files; nothing there is replaced")
    .option("--prefix <text>", "only the files whose names start with this, such as photos/2026/")
    .option("--file <name>", "only this file; --to is then its path")
    .option("--changed-since <time>", "only the files that were stored or changed since a time or an age", parseTime)
    .option("--client <id>", "only the files of the client with this id or label; default: a folder for each client")
    .option("--secrets <file>", "read variables such as DEPOSITO_ENCRYPTION_KEY from this file")
    .option("--from-remote <address>", "instead of dir: the newest recovery point on this remote, named as for restore")
    .option(...jsonOption);
  const shared = ["--recovery-key-file", "--region", "--addressing", "--store-ca", "--backup", "--as-of"];
  for (const option of program.commands.find((each) => each.name() === "restore")?.options ?? [])
    if (shared.includes(option.long ?? "")) declared.addOption(option);
  withOptionRules(declared, {
    ...Object.fromEntries(Object.entries(restoreRules).filter(([flag]) => shared.includes(flag))),
    "--to": "always",
    "--prefix": "always",
    "--file": { conflicts: ["--prefix"] },
    "--changed-since": "always",
    "--client": "always",
    "--json": "always",
    "--secrets": "always",
    "--from-remote": { only: { ...configured, description: "an export without dir" } },
  }).action(async (directories: readonly string[], options: ExportOptions, command: Command) => {
    if (directories.length === 0 && options.fromRemote === undefined)
      command.error("error: name the directories of a stopped server, or a backup with --from-remote ADDRESS", {
        exitCode: exitCodes.usage.code,
      });
    await runWithOutput(command.opts(), async (output) =>
      (await import("./export.ts")).runExport(directories, options, output),
    );
  });
}

function targetOf(directory: string | undefined, command: Command): RecoveryTarget {
  const { config, node, secrets } = command.opts<{ config?: string; node?: string; secrets?: string }>();
  if (directory) return { directory, secrets };
  if (config !== undefined && node !== undefined) return { config, node, secrets };
  return command.error("error: name the directory of deposito server, or give both --config and --node", {
    exitCode: exitCodes.usage.code,
  });
}
