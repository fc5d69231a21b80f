/** Declares `deposito server`, with MinIO's spelling of the flags. The code that runs it is loaded on demand. */

import { type Command, Option } from "commander";
import { withOptionRules } from "../options/option-rules.ts";

/** The flags as typed. */
export interface ServerFlags {
  readonly address?: string | undefined;
  readonly consoleAddress?: string | undefined;
  readonly peerAddress?: string | undefined;
  readonly advertise?: string | undefined;
  readonly machine?: string | undefined;
  readonly zone?: string | undefined;
  readonly join?: string | undefined;
  readonly existing?: boolean | undefined;
  readonly separate?: boolean | undefined;
  readonly certsDir?: string | undefined;
  readonly config?: string | undefined;
  readonly quiet?: boolean | undefined;
  readonly json?: boolean | undefined;
  readonly anonymous?: boolean | undefined;
  readonly configDir?: string | undefined;
}

/** Adds the arguments and options of `deposito server` to `command`. */
export function declareServerCommand(command: Command): Command {
  command
    .summary("run a server on a directory, without a configuration file")
    .description(
      "Runs a server that keeps its data in dir. DEPOSITO_ROOT_USER and DEPOSITO_ROOT_PASSWORD choose the root key; " +
        "without them, the first start generates one. DEPOSITO_BUCKETS lists buckets to create. MinIO's names for these variables work too.",
    )
    .argument("[dir...]", "the directory for the data; one for each disk")
    .option("--address <host:port>", "where to serve S3 (default: :9000)")
    .option("--console-address <host:port>", "where to serve the console and the HTTP API (default: :9001)")
    .option("--peer-address <host:port>", "where to listen for other nodes (default: the S3 port plus 10000)")
    .option("--advertise <host>", "the name or address at which other machines reach this one")
    .option("--machine <name>", "the name of this machine as a failure domain; first start only")
    .option("--zone <name>", "the zone of this machine; first start only")
    .option("--join <token>", "join the cluster that deposito invite made this token for; or set DEPOSITO_JOIN")
    .option("--existing", "never create a new store: refuse an empty directory, unless --join is given")
    .option("--separate", "keep a new store although another cluster expects one of its nodes at this address")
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
