/** `deposito cp`: copies a file or a folder within the cluster, without downloading it. */

import type { Command } from "commander";
import { clusterCommand } from "../../cluster-command.ts";
import { integerParser } from "../../options/common-options.ts";
import { requireConsent } from "../../output/confirm.ts";
import type { CommonOptions, Session } from "../../session.ts";
import { toAlreadyExistsError } from "../../stored-files/already-exists.ts";
import { warnIfCold } from "../../stored-files/cold-warning.ts";
import { emptyPrefixError } from "../../stored-files/list-prefix.ts";
import { AdaptiveConcurrency } from "../../transfer/adaptive-concurrency.ts";
import { forEachFile, moveOrCopy } from "./move-or-copy.ts";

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
      .option("-f, --force", "accept the consequences of copying a folder, such as files that are replaced for good")
      .option("-r, --replicas <count>", "the number of replicas of the copy", integerParser(1)),
    { "--new": "always", "--force": "always", "--replicas": "always" },
  ).run((session, name: string, to: string, options: CpOptions) =>
    moveOrCopy(session, name, to, {
      command: "cp",
      verb: "copies",
      beforeWriting: (destination) => warnIfCold(session, options.replicas, [destination]),
      applyToFile: (from, destination) => copyOne(session, from, destination, options),
      applyToFolder: (from, destination) => copyFolder(session, from, destination, options),
    }),
  );
}

async function copyFolder(session: Session, from: string, to: string, options: CpOptions): Promise<void> {
  const asked = { overwrite: options.new !== true, signal: session.signal };
  // A copy replaces and opens what a move would. Only its source stays as it is.
  const consequences = (await session.client().folders.consequences(from, to, asked)).filter(
    ({ code }) => !["publication-stays", "links-ended", "deleted-earlier"].includes(code),
  );
  if (consequences.length > 0) await requireConsent(session, await session.describe(consequences));
  const how = { concurrency: new AdaptiveConcurrency(), deletes: false };
  if (!(await forEachFile(session, [from, to], how, (name, newName) => copyOne(session, name, newName, options))))
    throw emptyPrefixError(session, from);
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
