/** `deposito find`: lists the files that meet conditions on their name, size, age and replicas. The server filters. */

import { type Command, InvalidArgumentError } from "commander";
import type { FileFilter, FileRecordJson } from "../../../client/index.ts";
import { clusterCommand } from "../../cluster-command.ts";
import { integerParser, parseByteSize, toFolderPrefix } from "../../options/common-options.ts";
import { DeletingPeriod } from "../../options/deleting-period.ts";
import { parseTime } from "../../options/time.ts";
import type { CommonOptions, Session } from "../../session.ts";
import { fileLine } from "../../stored-files/file-line.ts";
import { emptyPrefixError, hasAny, listPrefix } from "../../stored-files/list-prefix.ts";
import { isBucket } from "../../stored-files/top-level.ts";

type FileState = FileRecordJson["state"];

interface FindOptions
  extends CommonOptions,
    Pick<FileFilter, "name" | "minSize" | "maxSize" | "changedSince" | "state"> {
  readonly before?: Date;
  readonly replicas?: number;
  readonly count?: number;
  readonly names?: boolean;
}

const unsafeStates: readonly FileState[] = ["short", "at-risk", "unreachable", "lost"];
const stateChoices = `safe, ${unsafeStates.join(", ")}, or unsafe for all but safe`;

export function addFind(program: Command): void {
  clusterCommand(
    program
      .command("find [folder]")
      .summary("find files by name, size, age or replicas")
      .description(
        "Lists the current files in a folder and its subfolders that meet all conditions, as deposito ls does.\n" +
          "Without a folder, searches all files. Finding nothing is not an error.",
      )
      .option("--name <pattern>", "the whole name without its folders, in any case; * is any text, as in '*.pdf'")
      .option("--min-size <size>", "at least this large, such as 100MiB", parseByteSize)
      .option("--max-size <size>", "at most this large", parseByteSize)
      .option("--changed-since <time>", "changed at or after this time, such as yesterday or 2h", parseTime)
      // This option's results are often piped to `rm`. So it refuses `6m`, which may be meant as months but reads as
      // minutes.
      .addOption(
        new DeletingPeriod("--before <time>", "last changed before this time, such as 2026-01 or 90d", parseTime),
      )
      .option("--replicas <number>", "has exactly so many readable replicas now", integerParser(0))
      .option("--count <number>", "has this replica count, whether or not the replicas exist", integerParser(1))
      .option("--state <states>", `is in one of these states, separated by commas: ${stateChoices}`, parseStates)
      .option("--names", "print only the names, one per line"),
    {
      "--name": "always",
      "--min-size": "always",
      "--max-size": "always",
      "--changed-since": "always",
      "--before": "always",
      "--replicas": "always",
      "--count": "always",
      "--state": "always",
      "--names": "always",
    },
  ).run(
    (session, folder: string | undefined, options: FindOptions) => find(session, folder ?? "/", options),
    (texts) => ({ "invalid-query": texts.find.needsNewServer }),
  );
}

/** The states of a repeated option add up. */
function parseStates(text: string, earlier: readonly FileState[] = []): readonly FileState[] {
  const given = text.split(",").flatMap((word): readonly FileState[] => {
    if (word === "unsafe") return unsafeStates;
    const state = word === "safe" ? word : unsafeStates.find((each) => each === word);
    if (state === undefined) throw new InvalidArgumentError(`The states are ${stateChoices}.`);
    return [state];
  });
  return [...new Set([...earlier, ...given])];
}

async function find(session: Session, folder: string, options: FindOptions): Promise<void> {
  const { output } = session;
  const prefix = /^\.\/?$/.test(folder) ? "" : toFolderPrefix(folder);
  const { name, minSize, maxSize, changedSince, before, replicas, count, state, names } = options;
  const filter = { name, minSize, maxSize, changedSince, changedBefore: before, state };
  let isEmpty = true;
  // The API has other names: --replicas is its `presentReplicas`, and --count is its `replicas`.
  for await (const file of listPrefix(session, prefix, { ...filter, presentReplicas: replicas, replicas: count })) {
    if (output.isStdoutClosed) return;
    isEmpty = false;
    output.result(file, names === true ? file.name : output.isJson ? "" : fileLine(session, file));
  }
  if (!isEmpty) return;
  // A mistyped folder must not pass for a folder in which nothing matches.
  if (prefix !== "" && !(await hasAny(listPrefix(session, prefix))) && !(await isBucket(session, prefix)))
    throw emptyPrefixError(session, folder);
  // A shell takes ?, [ and { as wildcards, but --name does not. That may be why nothing was found.
  output.note(/[?[{]/.test(name ?? "") ? output.texts.find.noneWithOtherWildcards : output.texts.find.none);
}
