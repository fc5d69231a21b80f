/** `deposito mv`: moves or renames a file or a folder within the cluster. */

import type { Command } from "commander";
import { publicationsLeftBy } from "../../../client/display/public-parts.ts";
import { shellQuote } from "../../../client/display/shell-quote.ts";
import type { BatchingClient, PublicFolderJson, RulesMoved } from "../../../client/index.ts";
import { linksLeftBy } from "../../../client/operations/lists.ts";
import { clusterCommand } from "../../cluster-command.ts";
import type { CommonOptions, Session } from "../../session.ts";
import { toAlreadyExistsError } from "../../stored-files/already-exists.ts";
import {
  earlierDeletionWarner,
  readPublications,
  readRules,
  warnOfPublicChange,
} from "../../stored-files/move-effects.ts";
import { isPreconditionFailure } from "../../stored-files/resolve-name.ts";
import { moveOrCopy } from "./move-or-copy.ts";

interface MvOptions extends CommonOptions {
  readonly new?: boolean;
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
          "No data is copied, except in a bucket with S3 versioning, where the version also stays under its old name.",
      )
      .option("--new", "do not replace an existing file"),
    { "--new": "always" },
  ).run(mv);
}

async function mv(session: Session, name: string, destination: string, options: MvOptions): Promise<void> {
  const { output } = session;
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
      warner ??= readRules(session, ends).then((rules) => earlierDeletionWarner(session, rules));
      const [folders, warnOfEarlierDeletion] = await Promise.all([published(), warner]);
      await moveOne(session, isInFolder ? session.batch() : session.client(), from, to, options);
      warnOfPublicChange(session, folders, from, to);
      warnOfEarlierDeletion(from, to);
    },
    async aroundFolder(from, to, moveFiles) {
      ends = [from, to];
      const left = publicationsLeftBy(await published(), from);
      const links = await linksLeftBy(session.client(), from, { signal: session.signal });
      const isFound = await withRules(session, from, to, moveFiles);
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
  from: string,
  to: string,
  moveFiles: () => Promise<boolean>,
): Promise<boolean> {
  const { output, signal } = session;
  const moveRules = () => session.client().rules.move(from, to, { signal });
  const report = ({ outcome, reason }: RulesMoved) => {
    if (outcome === "moved") output.note(output.texts.rulesMoved(from, to));
    if (reason !== undefined)
      output.warning({ warning: "rulesStay", folder: from, to, reason }, output.texts.rulesStay[reason](from, to));
  };
  const before = await moveRules();
  if (before.leavesDenial === true)
    output.warning({ warning: "denialStays", folder: from, to }, output.texts.denialStays(from, to));
  const isUnfinished = before.reason === "source-has-files";
  if (!isUnfinished) report(before);
  const hasFiles = await moveFiles();
  if (isUnfinished) report(await moveRules());
  return hasFiles || before.outcome === "moved" || before.outcome === "copied";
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
