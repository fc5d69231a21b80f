/** `deposito cp`: copies a file or a folder within the cluster, without downloading it. */

import type { Command } from "commander";
import { smallBytes } from "../../../client/batch/upload-archive.ts";
import type { DepositoClient, FileRecordJson } from "../../../client/index.ts";
import { clusterCommand } from "../../cluster-command.ts";
import { integerParser } from "../../options/common-options.ts";
import { requireConsent } from "../../output/confirm.ts";
import type { CommonOptions, Session } from "../../session.ts";
import { toAlreadyExistsError } from "../../stored-files/already-exists.ts";
import { warnIfCold } from "../../stored-files/cold-warning.ts";
import { emptyPrefixError, listPrefix } from "../../stored-files/list-prefix.ts";
import { AdaptiveConcurrency } from "../../transfer/adaptive-concurrency.ts";
import { inParallel } from "../../transfer/in-parallel.ts";
import { moveOrCopy } from "./move-or-copy.ts";

interface CpOptions extends CommonOptions {
  readonly new?: boolean;
  readonly replicas?: number;
}

const smallGroupSize = 256;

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
      applyToFile: (from, destination) => copyOne(session, session.client(), [from, destination], options),
      applyToFolder: (from, destination) => copyFolder(session, from, destination, options),
    }),
  );
}

async function copyFolder(session: Session, from: string, to: string, options: CpOptions): Promise<void> {
  const asked = { overwrite: options.new !== true, signal: session.signal };
  const consequences = await session.client().folders.copyConsequences(from, to, asked);
  if (consequences.length > 0) await requireConsent(session, await session.describe(consequences));
  let hasFiles = false;
  await inParallel(groupSmallFiles(listPrefix(session, from)), new AdaptiveConcurrency(), async (files) => {
    hasFiles = true;
    await inParallel(files, files.length, async ({ name, size }) => {
      const client = size > smallBytes ? session.client() : session.batch();
      await session.attempt(name, () => copyOne(session, client, [name, to + name.slice(from.length)], options));
    });
  });
  if (!hasFiles) throw emptyPrefixError(session, from);
}

/** Yields each large file alone, and small files in groups that fill a batch. */
async function* groupSmallFiles(files: AsyncIterable<FileRecordJson>): AsyncGenerator<readonly FileRecordJson[]> {
  const small: FileRecordJson[] = [];
  for await (const file of files) {
    if (file.size > smallBytes) yield [file];
    else if (small.push(file) === smallGroupSize) yield small.splice(0);
  }
  if (small.length > 0) yield small;
}

async function copyOne(
  session: Session,
  client: Pick<DepositoClient, "copy">,
  [name, to]: readonly [string, string],
  { new: isNew, replicas }: CpOptions,
): Promise<void> {
  const { output, signal } = session;
  const overwrite = isNew === true ? false : undefined;
  const result = await client.copy(name, to, { overwrite, replicas, signal }).catch((error: unknown) => {
    throw isNew === true ? toAlreadyExistsError(error, to) : error;
  });
  const { outcomes } = output.texts;
  const outcome = result.outcome === "unchanged" ? "unchanged" : "copied";
  const replaced = result.outcome === "replaced" ? [`${outcomes.replaced}  ${to}`] : [];
  output.result({ ...result, from: name }, [`${outcomes[outcome]}  ${name} → ${to}`, ...replaced]);
}
