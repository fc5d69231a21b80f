/** Declares `deposito import`. The code that runs it is loaded on demand. */

import type { Command } from "commander";
import type { ImportFlags } from "../../node/server/flags.ts";
import { jsonOption } from "../options/common-options.ts";
import { withOptionRules } from "../options/option-rules.ts";

export function addImportCommand(program: Command): void {
  const command = program
    .command("import [dir...]")
    .summary("check MinIO's directories before the import, or remove MinIO's files after it")
    .description(
      "deposito server imports MinIO's data at its first start. With --dry-run, this command prints the report of that " +
        "start, and exits with 1 if the start would stop. With --remove-minio, it compares every version and byte with " +
        "the running server, and then deletes MinIO's files. That needs the root user's name and password in the server's variables (Linux only).",
    )
    .option("--dry-run", "print the report, and change nothing")
    .option("--verify", "also read every byte, and check it against MinIO's hashes")
    .option("--import-skip <kinds>", "as for deposito server")
    .option("--config <file>", "as for deposito server")
    .option("--remove-minio", "delete MinIO's files after a full comparison")
    .option("--accept-data-loss", "also delete what only MinIO's files have")
    .option("-f, --force", "skip the confirmation")
    .option(...jsonOption);
  const ofReport = { needs: ["--dry-run"], conflicts: ["--remove-minio"] } as const;
  withOptionRules(command, {
    "--dry-run": "always",
    "--json": "always",
    "--verify": ofReport,
    "--import-skip": ofReport,
    "--config": ofReport,
    "--remove-minio": "always",
    "--accept-data-loss": { needs: ["--remove-minio"] },
    "--force": { needs: ["--remove-minio"] },
  }).action(async (directories: readonly string[], flags: ImportFlags) =>
    (await import("./import-minio.ts")).importMinio(directories, flags),
  );
}
