/** Declares `deposito lend`. The code that runs it is loaded on demand. */

import type { Command } from "commander";
import { acceptUnsafeDiskOption, lendAddresses } from "../../node/server/flags.ts";
import { withOptionRules } from "../options/option-rules.ts";

/** Adds the arguments and options of `deposito lend` to `command`. */
export function declareLendCommand(command: Command): Command {
  const { address, consoleAddress } = lendAddresses;
  command
    .summary("lend disk space to a cluster, without joining it")
    .description(
      "Serves dir as one S3 bucket with one key, and prints the line with which a cluster's administrator adds it as a remote. " +
        "If the output is no terminal, only --show and --json print that line, because it has the key. " +
        "The cluster stores only encrypted objects there, and this machine gets none of its secrets.",
    )
    .argument("<dir>", "the directory for the borrower's data")
    .option("--quota <size>", "the most that the borrower may store, such as 100GiB; remembered for later starts")
    .option("--address <host:port>", `where to serve S3 (default: ${address})`)
    .option("--console-address <host:port>", `where to serve health checks and metrics (default: ${consoleAddress})`)
    .option("--peer-address <host:port>", "the node's internal port (default: 127.0.0.1, the S3 port plus 10000)")
    .option("--advertise <host>", "the name or address at which the cluster reaches this machine")
    .option("-S, --certs-dir <dir>", "serve TLS with public.crt and private.key from this directory")
    .option(...acceptUnsafeDiskOption)
    .option("--new-key", "replace the borrower's key; the data stays")
    .option("--hide-key", "do not print the key even on a terminal")
    .option("--show", "print the line that adds the remote again, and a standby's newest recovery point; start nothing")
    .option("--json", "print the address and the key as one line of JSON");
  return withOptionRules(command, {
    "--quota": "always",
    "--address": "always",
    "--console-address": "always",
    "--peer-address": "always",
    "--advertise": "always",
    "--certs-dir": "always",
    "--accept-unsafe-disk": { conflicts: ["--show"] },
    "--new-key": "always",
    "--hide-key": { conflicts: ["--show", "--json"] },
    "--show": {
      conflicts: [
        "--quota",
        "--address",
        "--console-address",
        "--peer-address",
        "--advertise",
        "--certs-dir",
        "--new-key",
      ],
    },
    "--json": "always",
  });
}
