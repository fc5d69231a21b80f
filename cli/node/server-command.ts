/** Declares `deposito server`, with MinIO's spelling of the flags. The code that runs it is loaded on demand. */

import { Command, Option } from "commander";
import { DepositoError } from "../../node/base/errors.ts";
import { acceptUnsafeDiskOption, type ServerFlags } from "../../node/server/flags.ts";
import { withOptionRules } from "../options/option-rules.ts";

/** Adds the arguments and options of `deposito server` to `command`. */
export function declareServerCommand(command: Command): Command {
  command
    .summary("run a server on a directory, without a configuration file")
    .description(
      "Runs a server that keeps its data in dir. DEPOSITO_ROOT_USER and DEPOSITO_ROOT_PASSWORD choose the root user; " +
        "without them, the first start generates one. DEPOSITO_BUCKETS lists buckets to create. MinIO's names for these variables work too.",
    )
    .argument(
      "[dir...]",
      "the directory for the data, one for each disk; or those of all machines, as in http://store-{1...3}:9000/data",
    )
    .option("--address <host:port>", "where to serve S3 (default: :9000)")
    .option("--console-address <host:port>", "where to serve the console and the HTTP API (default: :9001)")
    .option("--peer-address <host:port>", "where to listen for other nodes (default: the S3 port plus 10000)")
    .option("--advertise <host>", "the name or address at which other machines reach this one")
    .option("--machine <name>", "the name of this machine as a failure domain; first start only")
    .option("--zone <name>", "the zone of this machine; first start only")
    .option("--join <token>", "join the cluster that deposito invite made this token for; or set DEPOSITO_JOIN")
    .option("--existing", "never create a new cluster: refuse an empty directory, unless it can join one")
    .option("--separate", "keep this cluster, although it stands in a member's place or a restored one has replaced it")
    .option(...acceptUnsafeDiskOption)
    .option("--import-skip <kinds>", "import MinIO's data without these kinds of problems; or set DEPOSITO_IMPORT_SKIP")
    .option("-S, --certs-dir <dir>", "serve TLS with public.crt and private.key from this directory")
    .option("--config <file>", "a JSON file with further settings, such as defaultReplicas")
    .option("--quiet", "do not print the addresses and next steps")
    .option("--json", "print the addresses as one line of JSON")
    .option("--anonymous", "log messages only, without names, addresses or other details")
    .addOption(new Option("-C, --config-dir <dir>").hideHelp())
    // These select whether MinIO computes MD5 entity tags. deposito behaves like S3 with either.
    .addOption(new Option("--compat").hideHelp())
    .addOption(new Option("--no-compat").hideHelp());
  return withOptionRules(command, {
    "--address": "always",
    "--console-address": "always",
    "--peer-address": "always",
    "--advertise": "always",
    "--machine": "always",
    "--zone": "always",
    "--join": "always",
    "--existing": "always",
    "--separate": "always",
    "--accept-unsafe-disk": "always",
    "--import-skip": "always",
    "--certs-dir": "always",
    "--config": "always",
    "--quiet": "always",
    "--json": "always",
    "--anonymous": "always",
    "--config-dir": "always",
    "--compat": "always",
    "--no-compat": "always",
  });
}

/** Adds the flags among the words of `MINIO_OPTS`. Flags that were typed take precedence. */
export function withMinioOptions(words: readonly string[], typed: ServerFlags): ServerFlags {
  const refusal = (message: string) => new DepositoError("config-invalid", message);
  const command = declareServerCommand(new Command()).configureOutput({ writeErr: () => undefined });
  command.exitOverride((error) => {
    throw refusal(`MINIO_OPTS: ${error.message.replace(/^error: /, "")}`);
  });
  const { operands, unknown } = command.parseOptions([...words]);
  const [extra] = [...unknown, ...operands];
  if (extra !== undefined)
    throw refusal(`MINIO_OPTS has ${extra.split("=")[0]}, which is not a flag of deposito server: remove it`);
  return { ...command.opts(), ...typed };
}

// MinIO also accepts some flags before the command, as in `minio --certs-dir /certs server /data`.
const withValue = /^(?:-S|-C|--certs-dir|--config-dir)$/;
const complete = /^--(?:quiet|json|anonymous|compat|no-compat|(?:certs|config)-dir=.*)$/s;

/** Moves `server` to the front if only such flags precede it. Returns any other arguments unchanged. */
export function withServerFirst(args: readonly string[]): readonly string[] {
  let at = 0;
  while (withValue.test(args[at] ?? "") || complete.test(args[at] ?? "")) at += withValue.test(args[at] ?? "") ? 2 : 1;
  return args[at] === "server" ? ["server", ...args.toSpliced(at, 1)] : args;
}
