/** `deposito mv`: moves or renames a file or a folder within the cluster. */

import type { Command } from "commander";
import { toFileResult } from "../../../client/batch/results.ts";
import { withArrivingRules } from "../../../client/display/folder-rules.ts";
import type { Consequence, MovedFile, RulesMoved } from "../../../client/index.ts";
import { clusterCommand } from "../../cluster-command.ts";
import { CommandError } from "../../errors/command-error.ts";
import type { CommonOptions, Session } from "../../session.ts";
import { alreadyExistsText, toAlreadyExistsError } from "../../stored-files/already-exists.ts";
import { emptyPrefixError, listPrefix } from "../../stored-files/list-prefix.ts";
import {
  earlierDeletionWarner,
  readPublications,
  readRules,
  warnOfBucketMove,
  warnOfPublicChange,
} from "../../stored-files/move-effects.ts";
import { isPreconditionFailure, unlessNotFound } from "../../stored-files/resolve-name.ts";
import { batchConcurrency } from "../../transfer/adaptive-concurrency.ts";
import { inParallel } from "../../transfer/in-parallel.ts";
import { moveOrCopy } from "./move-or-copy.ts";

interface MvOptions extends CommonOptions {
  readonly new?: boolean;
  readonly dryRun?: boolean;
}

type Rename = readonly [from: string, to: string];

export function addMv(program: Command): void {
  clusterCommand(
    program
      .command("mv <name> <to>")
      .summary("move or rename a file or a folder")
      .description(
        "Moves or renames a file. A name that ends with / selects a folder and everything in it.\n" +
          "If <to> is a folder or ends with /, the file is moved into it. An existing file is replaced.\n" +
          "The cluster moves a folder with its rules, and finishes even if this command is interrupted.\n" +
          "Rights and a quota stay with the old name. For a bucket, warnings name them first, and --dry-run shows them.\n" +
          "No data is copied, except in a bucket with S3 versioning, where the version also stays under its old name.",
      )
      .option("-n, --dry-run", "only show what would be moved or replaced, and the consequences")
      .option("--new", "do not replace an existing file")
      .option("-f, --force", "accept the consequences, such as files that are replaced for good"),
    { "--dry-run": "always", "--new": "always", "--force": { conflicts: ["--dry-run"] } },
  ).run((session, name: string, destination: string, options: MvOptions) =>
    moveOrCopy(session, name, destination, {
      command: "mv",
      verb: "moves",
      applyToFile: (from, to) => (options.dryRun ? planFile : moveFile)(session, [from, to], options),
      applyToFolder: (from, to) => (options.dryRun ? planFolder : moveFolder)(session, [from, to], options),
    }),
  );
}

async function moveFile(session: Session, [name, to]: Rename, options: MvOptions): Promise<void> {
  const warn = await warnerFor(session, [name, to]);
  let replaced = false;
  const move = (overwrite: boolean | undefined) =>
    session.client().move(name, to, { overwrite, signal: session.signal });
  // The response does not report whether a file was replaced, so try without overwriting first.
  const { version } = await move(false).catch((error: unknown) => {
    if (options.new === true) throw toAlreadyExistsError(error, to);
    if (!isPreconditionFailure(error)) throw error;
    replaced = true;
    return move(undefined);
  });
  printMoved(session, { name, to, version, replaced });
  warn(name, to);
}

async function moveFolder(session: Session, [from, to]: Rename, options: MvOptions): Promise<void> {
  const { output, signal } = session;
  await warnOfBucketMove(session, from, to);
  const move = await session.client().folders.move(from, to, { overwrite: options.new !== true, signal });
  // Starting the move has copied the folder's rules to the new name, and the old name keeps them until its files are
  // gone. So this is the moment to read the rules of both names for the warnings.
  const warn = await warnerFor(session, [from, to]);
  let [fileCount, hasRefusal] = [0, false];
  for await (const { files, end } of move.steps()) {
    fileCount += files.length;
    for (const file of files.map((each) => toFileResult<MovedFile>(each, session.endpoints[0] ?? ""))) {
      if ("error" in file) {
        hasRefusal = true;
        const newName = to + file.name.slice(from.length);
        session.fail(options.new ? toAlreadyExistsError(file.error, newName) : file.error, file.name);
      } else {
        printMoved(session, file);
        warn(file.name, file.to);
      }
    }
    if (end === undefined) continue;
    // `source-has-files` is the ordinary case: what becomes of the old name's rules is known only at the end.
    reportRules(session, [from, to], move.rules.reason === "source-has-files" ? end.rules : move.rules);
    if (end.isPartial) session.reportPartial(from, end, { deletes: true });
    if (end.hasFilesLeft && !hasRefusal) throw new CommandError("conflict", output.texts.filesLeft(from));
  }
  if (fileCount === 0 && !bringsRules(move.rules)) throw emptyPrefixError(session, from);
}

async function planFile(session: Session, [name, to]: Rename, options: MvOptions): Promise<void> {
  const warn = await warnerFor(session, [name, to]);
  await predictMove(session, name, to, options);
  warn(name, to);
  const { consequences = [] } = await session.client().planEdit(name, { name: to }, { signal: session.signal });
  await printConsequences(session, consequences);
}

async function planFolder(session: Session, [from, to]: Rename, options: MvOptions): Promise<void> {
  const { signal } = session;
  const client = session.client();
  await warnOfBucketMove(session, from, to);
  const consequences = await client.folders.consequences(from, to, { overwrite: options.new !== true, signal });
  const rules = await client.rules.move(from, to, { dryRun: true, signal });
  if (rules.reason !== undefined && rules.reason !== "source-has-files") reportRules(session, [from, to], rules);
  const warn = await warnerFor(session, [from, to], bringsRules(rules));
  let hasFiles = false;
  await inParallel(listPrefix(session, from, { deletes: true }), batchConcurrency, async ({ name }) => {
    hasFiles = true;
    const newName = to + name.slice(from.length);
    await session.attempt(name, async () => {
      await predictMove(session, name, newName, options);
      warn(name, newName);
    });
  });
  if (!hasFiles && !bringsRules(rules)) throw emptyPrefixError(session, from);
  await printConsequences(session, consequences);
}

/**
 * Returns a function that warns if a file's new name changes who can read it, or makes a rule delete it earlier. A dry
 * run sets `areRulesComing` if the real move would bring the folder's rules to the new name.
 */
async function warnerFor(session: Session, rename: Rename, areRulesComing = false) {
  const [publications, rules] = await Promise.all([readPublications(session, rename), readRules(session, rename)]);
  const warnOfEarlierDeletion = earlierDeletionWarner(
    session,
    withArrivingRules(rules, areRulesComing ? [rename] : []),
  );
  return (name: string, to: string): void => {
    warnOfPublicChange(session, publications, name, to);
    warnOfEarlierDeletion(name, to);
  };
}

function bringsRules({ outcome }: RulesMoved): boolean {
  return outcome === "moved" || outcome === "copied";
}

function reportRules(
  { output }: Session,
  [from, to]: Rename,
  { outcome, reason }: RulesMoved = { outcome: "none" },
): void {
  if (outcome === "moved") output.note(output.texts.rulesMoved(from, to));
  if (reason !== undefined)
    output.warning({ warning: "rulesStay", folder: from, to, reason }, output.texts.rulesStay[reason](from, to));
}

async function predictMove(session: Session, name: string, to: string, options: MvOptions): Promise<void> {
  const { output, signal } = session;
  const { would } = output.texts;
  const stat = (each: string) => session.client().stat(each, { signal });
  const [, existing] = await Promise.all([stat(name), unlessNotFound(stat(to))]);
  const replaces = existing !== undefined && to !== name;
  if (replaces && options.new === true) throw new CommandError("conflict", alreadyExistsText(to));
  const lines = [`${would.move}  ${name} → ${to}`, ...(replaces ? [`${would.replace}  ${to}`] : [])];
  output.result({ name, would: "move", to, replaces }, lines);
}

async function printConsequences(session: Session, consequences: readonly Consequence[]): Promise<void> {
  const lines = await session.describe(consequences);
  for (const [at, each] of consequences.entries())
    session.output.warning({ warning: "consequence", ...each }, lines[at] ?? "");
}

function printMoved({ output }: Session, { name, to, version, replaced }: Omit<MovedFile, "outcome" | "etag">): void {
  const { outcomes } = output.texts;
  const lines = [`${outcomes.moved}  ${name} → ${to}`, ...(replaced ? [`${outcomes.replaced}  ${to}`] : [])];
  output.result({ name, outcome: "moved", to, version, replaced }, lines);
}
