/** `deposito cp`: copies a file or a folder within the cluster, without downloading it. */

import type { Command } from "commander";
import { clusterCommand } from "../../cluster-command.ts";
import { integerParser } from "../../options/common-options.ts";
import type { CommonOptions, Session } from "../../session.ts";
import { toAlreadyExistsError } from "../../stored-files/already-exists.ts";
import { warnIfCold } from "../../stored-files/cold-warning.ts";
import { moveOrCopy } from "./move-or-copy.ts";

interface CpOptions extends CommonOptions {
  readonly new?: boolean;
  readonly replicas?: number;
}

export function addCp(program: Command): void {
  clusterCommand(
    program
      .command("cp <name> <to>")
      .summary("copy a file or a folder in the cluster")
      .description(
        "Copies a file with its media type, times and replica count. The nodes copy the data; none passes through this machine.\n" +
          "A name that ends with / selects a folder and everything in it.\n" +
          "If <to> is a folder or ends with /, the file is copied into it. An existing file is replaced.",
      )
      .option("--new", "do not replace an existing file")
      .option("-r, --replicas <count>", "the number of replicas of the copy", integerParser(1)),
    { "--new": "always", "--replicas": "always" },
  ).run((session, name: string, to: string, options: CpOptions) =>
    moveOrCopy(session, name, to, {
      command: "cp",
      verb: "copies",
      beforeWriting: (destination) => warnIfCold(session, options.replicas, [destination]),
      applyToFile: (from, destination) => copyOne(session, from, destination, options),
    }),
  );
}

async function copyOne(session: Session, name: string, to: string, { new: isNew, replicas }: CpOptions): Promise<void> {
  const { output, signal } = session;
  const overwrite = isNew === true ? false : undefined;
  const result = await session
    .client()
    .copy(name, to, { overwrite, replicas, signal })
    .catch((error: unknown) => {
      throw isNew === true ? toAlreadyExistsError(error, to) : error;
    });
  const { outcomes } = output.texts;
  const outcome = result.outcome === "unchanged" ? "unchanged" : "copied";
  const replaced = result.outcome === "replaced" ? [`${outcomes.replaced}  ${to}`] : [];
  output.result({ ...result, from: name }, [`${outcomes[outcome]}  ${name} → ${to}`, ...replaced]);
}
