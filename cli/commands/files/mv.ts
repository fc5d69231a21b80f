/** `deposito mv`: moves or renames a file or a folder within the cluster. */

import type { Command } from "commander";
import { withArrivingRules } from "../../../client/display/folder-rules.ts";
import { publicationsLeftBy } from "../../../client/display/public-parts.ts";
import { shellQuote } from "../../../client/display/shell-quote.ts";
import type { BatchingClient, PublicFolderJson, RulesMoved } from "../../../client/index.ts";
import { linksLeftBy } from "../../../client/operations/lists.ts";
import { clusterCommand } from "../../cluster-command.ts";
import { CommandError } from "../../errors/command-error.ts";
import type { CommonOptions, Session } from "../../session.ts";
import { alreadyExistsText, toAlreadyExistsError } from "../../stored-files/already-exists.ts";
import {
  earlierDeletionWarner,
  readPublications,
  readRules,
  warnOfBucketMove,
  warnOfPublicChange,
} from "../../stored-files/move-effects.ts";
import { isPreconditionFailure, unlessNotFound } from "../../stored-files/resolve-name.ts";
import { moveOrCopy } from "./move-or-copy.ts";

interface MvOptions extends CommonOptions {
  readonly new?: boolean;
  readonly dryRun?: boolean;
}

export function addMv(program: Command): void {
  clusterCommand(
    program
      .command("mv <name> <to>")
      .summary("move or rename a file or a folder")
      .description(
        "Moves or renames a file. A name that ends with / selects a folder and everything in it.\n" +
          "If <to> is a folder or ends with /, the file is moved into it. An existing file is replaced.\n" +
          "A folder takes its rules along, but not its publication. Warnings say what becomes or stops being public.\n" +
          "Rights and a quota stay with the old name. For a bucket, warnings name them first, and --dry-run shows them.\n" +
          "No data is copied, except in a bucket with S3 versioning, where the version also stays under its old name.",
      )
      .option("-n, --dry-run", "only show what would be moved or replaced, and the warnings")
      .option("--new", "do not replace an existing file"),
    { "--dry-run": "always", "--new": "always" },
  ).run(mv);
}

async function mv(session: Session, name: string, destination: string, options: MvOptions): Promise<void> {
  const { output } = session;
  const { dryRun = false } = options;
  /** The folders whose rules a dry run has not copied to the new name. */
  const arriving: (readonly [string, string])[] = [];
  let publications: Promise<readonly PublicFolderJson[]> | undefined;
  /** The old and the new name of the folder or the file. */
  let ends: readonly string[] = [];
  const published = () => (publications ??= readPublications(session, ends));
  // Read at the first file, when the new name has its rules and the old one still has them.
  let warner: Promise<ReturnType<typeof earlierDeletionWarner>> | undefined;
  await moveOrCopy(session, name, destination, {
    command: "mv",
    verb: "moves",
    async applyToFile(from, to, isInFolder) {
      if (!isInFolder) ends = [from, to];
      warner ??= readRules(session, ends).then((rules) =>
        earlierDeletionWarner(session, withArrivingRules(rules, arriving)),
      );
      const [folders, warnOfEarlierDeletion] = await Promise.all([published(), warner]);
      if (dryRun) await predictMove(session, from, to, options);
      else await moveOne(session, isInFolder ? session.batch() : session.client(), from, to, options);
      warnOfPublicChange(session, folders, from, to);
      warnOfEarlierDeletion(from, to);
    },
    async aroundFolder(from, to, moveFiles) {
      ends = [from, to];
      const left = publicationsLeftBy(await published(), from);
      const links = await linksLeftBy(session.client(), from, { signal: session.signal });
      await warnOfBucketMove(session, from, to);
      const isFound = await withRules(session, { from, to, dryRun }, (bringsRules) => {
        if (dryRun && bringsRules) arriving.push([from, to]);
        return moveFiles();
      });
      for (const folder of isFound ? left : [])
        output.warning({ warning: "publicationStays", folder }, output.texts.publicationStays(shellQuote(folder)));
      for (const { id, folder } of isFound ? links : [])
        output.warning({ warning: "linkStays", folder, id }, output.texts.folderLinks.stays(folder, id));
      return isFound;
    },
  });
}

/** Returns whether there were files or rules to move. An interrupted rename may have left only rules. */
async function withRules(
  session: Session,
  { from, to, dryRun }: { readonly from: string; readonly to: string; readonly dryRun: boolean },
  moveFiles: (bringsRules: boolean) => Promise<boolean>,
): Promise<boolean> {
  const { output, signal } = session;
  const moveRules = () => session.client().rules.move(from, to, { dryRun, signal });
  const report = ({ outcome, reason }: RulesMoved) => {
    if (outcome === "moved" && !dryRun) output.note(output.texts.rulesMoved(from, to));
    if (reason !== undefined)
      output.warning({ warning: "rulesStay", folder: from, to, reason }, output.texts.rulesStay[reason](from, to));
  };
  const before = await moveRules();
  if (before.leavesDenial === true)
    output.warning({ warning: "denialStays", folder: from, to }, output.texts.denialStays(from, to));
  const isUnfinished = before.reason === "source-has-files";
  if (!isUnfinished) report(before);
  const bringsRules = before.outcome === "moved" || before.outcome === "copied";
  const hasFiles = await moveFiles(bringsRules);
  if (isUnfinished && !dryRun) report(await moveRules());
  return hasFiles || bringsRules;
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

async function moveOne(
  session: Session,
  client: Pick<BatchingClient, "move">,
  name: string,
  to: string,
  options: MvOptions,
): Promise<void> {
  const { output, signal } = session;
  const { outcomes } = output.texts;
  const move = (overwrite: boolean | undefined) => client.move(name, to, { overwrite, signal });
  let replaced = false;
  // The response does not report whether a file was replaced, so try without overwriting first.
  const { version } = await move(false).catch((error: unknown) => {
    if (options.new === true) throw toAlreadyExistsError(error, to);
    if (!isPreconditionFailure(error)) throw error;
    replaced = true;
    return move(undefined);
  });
  const lines = [`${outcomes.moved}  ${name} → ${to}`, ...(replaced ? [`${outcomes.replaced}  ${to}`] : [])];
  output.result({ name, outcome: "moved", to, version, replaced }, lines);
}
