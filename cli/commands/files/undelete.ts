/** `deposito undelete`: brings files back from the trash. It never replaces, moves or deletes a file. */

import type { Command } from "commander";
import { askOnce } from "../../../client/connection/ask-once.ts";
import { shellQuote } from "../../../client/display/shell-quote.ts";
import { sizeText } from "../../../client/display/sizes.ts";
import type { FileVersion } from "../../../client/index.ts";
import { clusterCommand } from "../../cluster-command.ts";
import { CommandError } from "../../errors/command-error.ts";
import { toFolderPrefix } from "../../options/common-options.ts";
import { isFolderName } from "../../options/option-rules.ts";
import type { CommonOptions, Session } from "../../session.ts";
import { AdaptiveConcurrency } from "../../transfer/adaptive-concurrency.ts";
import { inParallel } from "../../transfer/in-parallel.ts";
import { bucketLines } from "./revert-from-backup.ts";

interface UndeleteOptions extends CommonOptions {
  readonly dryRun?: boolean;
}

export function addUndelete(program: Command): void {
  clusterCommand(
    program
      .command("undelete <name>")
      .summary("bring deleted files back from the trash")
      .description(
        "Brings back a deleted file, or all deleted files of a folder, as deposito history --deleted lists them.\n" +
          "Files that exist stay as they are. A deleted bucket returns with its trash period, replica counts and quota.",
      )
      .option("--dry-run", "only show what would come back")
      .option("-f, --force", "accept that the files return to a public or shared folder"),
    { "--dry-run": "always", "--force": { conflicts: ["--dry-run"] } },
  ).run(undelete);
}

async function undelete(session: Session, name: string, { dryRun = false }: UndeleteOptions): Promise<void> {
  const { output, signal } = session;
  const { fromBackup: texts, locale } = output.texts;
  const { versions } = session.client();
  const confirm = askOnce((consequences) => session.confirm(consequences));
  let count = 0;
  // Requests that run side by side may each report the same bucket.
  const notes = new Set<string>();
  await inParallel(deletedFiles(session, name), new AdaptiveConcurrency(), (file) =>
    session.attempt(file.name, async () => {
      count += 1;
      const line = (outcome: string) => `${outcome}  ${file.name}  ${sizeText(file.size, locale)}`;
      if (dryRun) return output.result({ ...file, dryRun }, line(texts.wouldUndelete));
      const record = await versions.revert(file.name, file.version, { overwrite: false, confirm, signal });
      output.result({ ...record, outcome: "undeleted" }, line(texts.undeleted));
      for (const note of bucketLines(output.texts, record)) {
        if (!notes.has(note)) output.note(note);
        notes.add(note);
      }
    }),
  );
  if (count === 0)
    throw new CommandError("notFound", texts.nothingDeleted(name), texts.nothingDeletedHint(shellQuote(name)));
}

/** A name without a final `/` selects both the file and the folder of that name. */
async function* deletedFiles(session: Session, name: string): AsyncGenerator<FileVersion> {
  const { signal } = session;
  const { versions } = session.client();
  if (!isFolderName(name))
    // The name sorts before all others that start with it.
    for await (const first of versions.list({ prefix: name, deleted: true, signal })) {
      if (first.name === name) yield first;
      break;
    }
  const prefix = name === "." ? "" : toFolderPrefix(name);
  yield* versions.list({
    prefix,
    deleted: true,
    signal,
    onPartial: (mark) => session.reportPartial(prefix, mark, { deletes: true }),
  });
}
