/** `deposito history`: lists the version history of a file, or of all files in a folder. */

import type { Command } from "commander";
import { authorLabels, authorText } from "../../../client/display/author.ts";
import { filteredRuleLabels } from "../../../client/display/filtered-rules.ts";
import { timeWithSeconds } from "../../../client/display/format.ts";
import { sizeText } from "../../../client/display/sizes.ts";
import type { AuthorJson, FileVersion, HistoryEvent } from "../../../client/index.ts";
import { clusterCommand } from "../../cluster-command.ts";
import { CommandError } from "../../errors/command-error.ts";
import { toFolderPrefix, toPrefix } from "../../options/common-options.ts";
import { lockText } from "../../output/lock-text.ts";
import type { CommonOptions, Session } from "../../session.ts";
import type { Texts } from "../../texts/texts.ts";
import { addBackupList, isMissing, listBackup } from "./search-backup.ts";

interface HistoryOptions extends CommonOptions {
  readonly deleted?: boolean;
  readonly fromBackup?: boolean;
}

type Entry = FileVersion | HistoryEvent;

/** Rows are buffered and printed in tables of at most this size. */
const rowsPerTable = 1000;

export function addHistory(program: Command): void {
  clusterCommand(
    program
      .command("history <name>")
      .summary("list the versions of a file")
      .description(
        "Lists a file's versions, moves and deletions, newest first, also under its earlier names. --json prints only the versions.\n" +
          "A name that ends with / lists the versions of all files in that folder.\n" +
          "If you may manage the folder, it shows who made each version, deletion and move.\n" +
          "An administrator also sees what the backup has, as far as it answers within 5 seconds.\n" +
          "Use deposito rule to keep earlier versions, and deposito revert to restore one.",
      )
      .option("--deleted", "list only the deleted files in a folder")
      .option("--from-backup", "list only what the backup has, however long that takes"),
    { "--deleted": "always", "--from-backup": "always" },
  ).run(history);
}

async function history(session: Session, name: string, options: HistoryOptions): Promise<void> {
  const { deleted = false, fromBackup } = options;
  const { output, signal } = session;
  const isFolder = deleted || name.endsWith("/");
  const folder = {
    prefix: isFolder ? toPrefix(name) : toFolderPrefix(name),
    only: deleted ? "deleted" : "changed",
  } as const;
  const scopes = isFolder ? [folder] : [{ prefix: name, exact: true }, folder];
  if (fromBackup === true) {
    const { fromBackup: texts } = output.texts;
    if (await listBackup(session, name, scopes, { signal })) return;
    if (isFolder) return output.note(texts.nothingElse);
    throw new CommandError("notFound", texts.inNoPoint(name), texts.checkName);
  }
  // Programs expect only versions in the JSON.
  const addBackup = async (hasVersions: boolean) =>
    !output.isJson && (await addBackupList(session, name, scopes, hasVersions));
  const hasVersions = await listVersions(session, name, isFolder, options).catch(async (error: unknown) => {
    if (isMissing(error)) await addBackup(false);
    throw error;
  });
  if (output.isStdoutClosed) return;
  const isInBackup = await addBackup(hasVersions);
  const kind = deleted ? "deleted" : isFolder ? "folder" : "file";
  if (!hasVersions && !isInBackup) output.note(output.texts.fromBackup.noHistory[kind](name));
}

/** Returns whether there were any. */
async function listVersions(
  session: Session,
  name: string,
  isFolder: boolean,
  { deleted = false }: HistoryOptions,
): Promise<boolean> {
  const { output, signal } = session;
  const { versions } = session.client();
  const prefix = toPrefix(name);
  const found = isFolder
    ? versions.list({ prefix, deleted, signal, onPartial: (mark) => session.reportPartial(prefix, mark) })
    : versions.entries(name, { followMoves: true, signal });
  let isEmpty = true;
  let pending: Entry[] = [];
  const flush = async () => {
    const showsNames = isFolder || pending.some((entry) => entry.name !== name);
    if (!output.isJson) output.result(pending, await tableOf(session, pending, showsNames));
    pending = [];
  };
  for await (const entry of found) {
    if (output.isStdoutClosed) return true;
    isEmpty = false;
    if (!output.isJson) pending.push(entry);
    else if (!("type" in entry)) output.result(entry, "");
    if (pending.length === rowsPerTable) await flush();
  }
  if (pending.length > 0) await flush();
  return !isEmpty;
}

function tableOf({ output }: Session, entries: readonly Entry[], showsNames: boolean): Promise<readonly string[]> {
  const { texts } = output;
  const authors = authorColumns(entries, texts);
  const cells = entries.map((entry, row) => [
    ...("type" in entry ? eventCells(entry, texts) : versionCells(entry, texts)),
    ...authors.map(({ cells }) => cells[row] ?? "-"),
    ...(showsNames ? [entry.name] : []),
  ]);
  const { since, until, keptUntil, file } = texts.columns;
  const { version, size } = texts.fields;
  const titles = authors.map(({ title }) => title);
  return output.table([version, since, size, until, keptUntil, ...titles, ...(showsNames ? [file] : [])], cells);
}

interface AuthorColumn {
  readonly title: string;
  readonly cells: readonly (string | undefined)[];
}

/** Omits a column that would be empty, as both are for a key that may not manage the folder. */
function authorColumns(entries: readonly Entry[], { locale }: Texts): readonly AuthorColumn[] {
  const { madeBy, deletedBy, deletedOrMovedBy } = authorLabels(locale);
  const column = (title: string, authors: readonly (AuthorJson | undefined)[]): AuthorColumn => ({
    title,
    cells: authors.map((author) => author && authorText(author, locale)),
  });
  // Whoever restored a version is the author of a later row.
  const enders = entries.map((entry) => {
    if (!("type" in entry)) return entry.deletedBy;
    return entry.to === entry.name ? undefined : entry.by;
  });
  const hasMoves = entries.some((entry) => "type" in entry && entry.type === "moved" && entry.to !== entry.name);
  const makers = entries.map(({ author }) => author);
  return [column(madeBy, makers), column(hasMoves ? deletedOrMovedBy : deletedBy, enders)].filter(({ cells }) =>
    cells.some((cell) => cell !== undefined),
  );
}

function versionCells(entry: FileVersion, texts: Texts): readonly (string | number)[] {
  const { version, since, size, ended, endedAt, keptUntil } = entry;
  const names = { replaced: texts.outcomes.replaced, deleted: texts.outcomes.removed };
  const formatTime = (time: string | null) => (time === null ? "-" : timeWithSeconds(time));
  const until = ended === null ? texts.now : `${names[ended]} ${formatTime(endedAt)}`;
  return [
    version,
    formatTime(since),
    sizeText(size, texts.locale),
    until,
    lockText(entry, texts) ?? countText(entry, texts) ?? formatTime(keptUntil),
  ];
}

function countText({ whileAmongNewest, keptAtMostUntil }: FileVersion, { locale }: Texts): string | undefined {
  if (whileAmongNewest === undefined) return undefined;
  const labels = filteredRuleLabels(locale);
  const limit = keptAtMostUntil === undefined ? "" : `, ${labels.atMostUntil} ${timeWithSeconds(keptAtMostUntil)}`;
  return labels.whileAmongNewest(whileAmongNewest) + limit;
}

/** A deletion shows no version, because it cannot be read or reverted to. */
function eventCells(
  { type, name, version, at, since = at, to }: HistoryEvent,
  texts: Texts,
): readonly (string | number)[] {
  const time = timeWithSeconds(at);
  if (type === "deleted") return ["-", time, texts.outcomes.removed, "-", "-"];
  const moved = to === undefined ? `${texts.outcomes.moved} ${time}` : texts.movedTo(time, to);
  return [version, timeWithSeconds(since), "-", to === name ? texts.restoredLater(time) : moved, "-"];
}
