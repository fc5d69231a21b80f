/**
 * `deposito revert`. With `--from-backup`, it reads a recovery point (`revert-from-backup.ts`). Otherwise it uses the
 * version history, in one of two modes:
 *
 * - `revertToVersion` gives one file the content of an earlier version: the previous one, or the one that `--to` names.
 * - `revertToTime` (`--as-of`) returns a file or a folder to its state at a point in time. That can delete files, so
 *   the command first gets a plan from the node, and asks for confirmation if the plan has deletions.
 */

import type { Command } from "commander";
import { ruleFor } from "../../../client/display/folder-rules.ts";
import { timeText } from "../../../client/display/format.ts";
import { publicChangeOf } from "../../../client/display/public-parts.ts";
import { shellQuote } from "../../../client/display/shell-quote.ts";
import { sizeText } from "../../../client/display/sizes.ts";
import type { TimeSpan } from "../../../client/display/typed-time.ts";
import {
  DepositoProblem,
  type FileVersion,
  type FolderRevertResult,
  type HistoryEvent,
} from "../../../client/index.ts";
import { rulesAround } from "../../../client/operations/lists.ts";
import { clusterCommand } from "../../cluster-command.ts";
import { CommandError } from "../../errors/command-error.ts";
import { integerParser, toFolderPrefix } from "../../options/common-options.ts";
import { isFolderName, oneFile } from "../../options/option-rules.ts";
import { parseTimeSpan } from "../../options/time.ts";
import { requireConsent } from "../../output/confirm.ts";
import type { CommonOptions, Session } from "../../session.ts";
import { emptyPrefixError, hasAny } from "../../stored-files/list-prefix.ts";
import { readPublications, readRules, warnOfPublicChange } from "../../stored-files/move-effects.ts";
import { unlessNotFound, withNameOfVersion } from "../../stored-files/resolve-name.ts";
import type { Texts } from "../../texts/texts.ts";
import { bucketLines, type FromBackupOptions, revertFromBackup } from "./revert-from-backup.ts";
import { isMissing, suggestBackup } from "./search-backup.ts";

interface RevertOptions extends CommonOptions, FromBackupOptions {
  readonly to?: number;
  /**
   * The day, minute or second that the user typed. A day always means its end. A minute or second means its start in
   * the version history, but its end in the backup, so that the listed time of a recovery point selects that point.
   */
  readonly asOf?: TimeSpan;
  readonly fromBackup?: boolean;
}

const kinds = ["reverted", "deleted", "unchanged", "lost", "busy"] as const;

/** The limit for each kind of change, so that the prompt fits on one screen. */
const maxNamesInPrompt = 5;

interface ReportOptions {
  readonly texts: Texts;
  readonly to: Date;
  readonly isPlan: boolean;
  /** Set if the history does not reach back to `to`: the time since which the history is complete. */
  readonly gapUntil: string | undefined;
  readonly maxNames: number;
}

export function addRevert(program: Command): void {
  clusterCommand(
    program
      .command("revert <name>")
      .summary("restore a file or a folder to an earlier state")
      .description(
        "Restores a file's previous version, or the version given by --to, even if the file was deleted or moved.\n" +
          "With --as-of, restores a file or a whole folder to its state at that time, and deletes files created since then.\n" +
          "The current content is not lost: deposito history lists it, and another revert restores it.\n" +
          "With --from-backup, an administrator gets the files from the backup. Newer content that no history keeps is then " +
          "destroyed, but only after a confirmation.",
      )
      .option("--to <version>", "the version to restore, as listed by deposito history", integerParser(1))
      .option(
        "--as-of <time>",
        "a time such as 2026-12-20T18:00, a date for the end of that day, or an age such as 2h",
        parseTimeSpan,
      )
      .option("--from-backup", "restore from the newest recovery point that has the name, or the last up to --as-of")
      .option("--into <folder>", "with --from-backup: restore into this folder, and delete nothing")
      .option("--keep-added", "with --from-backup: keep the files that were created later")
      .option("--publish", "with --from-backup: confirm that files return to a public folder")
      .option("--dry-run", "only show what would change")
      .option("-f, --force", "skip the confirmation before deleting or destroying files"),
    {
      "--to": { conflicts: ["--as-of", "--from-backup"], only: oneFile },
      "--as-of": "always",
      "--from-backup": "always",
      "--into": { needs: ["--from-backup"] },
      "--keep-added": { needs: ["--from-backup"] },
      "--publish": { needs: ["--from-backup"] },
      "--dry-run": "always",
      "--force": "always",
    },
  ).run((session, name: string, options: RevertOptions) => {
    const { asOf, fromBackup } = options;
    if (fromBackup === true) return revertFromBackup(session, name, asOf?.end, options);
    const work =
      asOf === undefined
        ? revertToVersion(session, name, options)
        : revertToTime(session, name, asOf.isDay ? asOf.end : asOf.start, options);
    return work.catch(async (error: unknown) => {
      if (isMissing(error)) await suggestBackup(session, name, asOf?.end);
      throw error;
    });
  });
}

async function revertToVersion(session: Session, name: string, { to, dryRun }: RevertOptions): Promise<void> {
  const { output, signal } = session;
  if (isFolderName(name))
    throw new CommandError("usage", `${name} is a folder`, output.texts.fromBackup.folderHint(shellQuote(name)));
  if (dryRun === true) return await showVersionPlan(session, name, to);
  const wanted = to === undefined ? (await findVersion(session, name, undefined)).wanted : { name, version: to };
  const { record, from } = await withNameOfVersion(session, wanted, async (from) => ({
    record: await session.client().versions.revert(name, wanted.version, { from, signal }),
    from,
  }));
  const { outcomes, locale } = output.texts;
  output.result({ ...record, outcome: "reverted" }, `${outcomes.reverted}  ${name}  ${sizeText(record.size, locale)}`);
  for (const note of bucketLines(output.texts, record)) output.note(note);
  if (from !== name) warnOfPublicChange(session, await readPublications(session, [from, name]), from, name);
}

async function showVersionPlan(session: Session, name: string, to: number | undefined): Promise<void> {
  const { texts } = session.output;
  const { wanted, current } = await findVersion(session, name, to);
  if (
    wanted.name !== name &&
    publicChangeOf(await readPublications(session, [wanted.name, name]), wanted.name, name) === "becomesPublic"
  )
    session.output.warning(
      { warning: "becomesPublic", name: wanted.name, to: name },
      texts.revertWouldPublish(wanted.name, name),
    );
  const replaces = current === wanted ? undefined : current;
  const described = ({ version, size }: Content) => `${version} (${sizeText(size, texts.locale)})`;
  session.output.result(
    { ...wanted, dryRun: true, replaces: replaces?.version ?? null },
    current === wanted
      ? texts.wouldChangeNothing
      : texts.wouldRevert(name, described(wanted), replaces && described(replaces)),
  );
}

/** A version of a name, including one that was moved to another name. */
type Content = Omit<FileVersion, "ended"> & { readonly ended: FileVersion["ended"] | "moved" };

/** A history lists versions, which have content, and events, which record a move or a deletion. */
function isEvent(entry: FileVersion | HistoryEvent): entry is HistoryEvent {
  return "type" in entry;
}

/**
 * Finds version `to`, or without `to` the content that the name had last. Content that was moved away counts: after `mv
 * a b`, `revert a` finds the version that is now at `b`.
 * @throws {CommandError} `notFound`
 */
async function findVersion(
  session: Session,
  name: string,
  to: number | undefined,
): Promise<{ readonly wanted: Content; readonly current: FileVersion | undefined }> {
  let current: FileVersion | undefined;
  for await (const entry of session.client().versions.entries(name, { signal: session.signal })) {
    if (!isEvent(entry)) {
      if (entry.ended === null) current = entry;
      if (to === undefined ? entry.ended !== null : entry.version === to) return { wanted: entry, current };
    } else if (entry.type === "moved" && (to === undefined || entry.version === to)) {
      const wanted = await movedContent(session, entry);
      // Equal hashes mean that the moved content is already back at this name, as after `mv a b` and `mv b a`.
      if (wanted.sha256 !== current?.sha256) return { wanted, current };
      if (to !== undefined) return { wanted: current, current };
    }
  }
  return { wanted: await findUnderEarlierName(session, name, to), current };
}

/**
 * Finds version `to` under the names that the file had before it was moved to `name`.
 * @throws {CommandError} `notFound`, which is always the result without `to`
 */
async function findUnderEarlierName(session: Session, name: string, to: number | undefined): Promise<Content> {
  for await (const entry of session.client().versions.entries(name, { followMoves: true, signal: session.signal })) {
    if (entry.name === name || (isEvent(entry) && entry.type === "deleted")) continue;
    // After `mv private/a public/a`, reverting to a version of `private/a` would publish that version. So the user must
    // choose it with `--to`.
    if (to === undefined)
      throw new CommandError(
        "notFound",
        `${name} has no previous version`,
        session.output.texts.earlierNameHint(shellQuote(name)),
      );
    if (entry.version === to) return isEvent(entry) ? await movedContent(session, entry) : entry;
  }
  throw to === undefined
    ? new CommandError("notFound", `${name} has no previous version`, await noVersionHint(session, name))
    : new CommandError(
        "notFound",
        `${name} has no version ${to}`,
        `deposito history ${shellQuote(name)} lists its versions`,
      );
}

/**
 * Returns the advice for a file without a previous version. The advice is to set a rule only if no rule keeps versions
 * yet: replacing a longer period with the suggested one would delete versions permanently.
 */
async function noVersionHint(session: Session, name: string): Promise<string> {
  const { output, signal } = session;
  const { texts } = output;
  const rules = await rulesAround(session.client(), [name], { signal }).catch((error: unknown) => {
    // A failure to read the rules must not replace the error that this advice belongs to.
    if (!(error instanceof DepositoProblem)) throw error;
    return undefined;
  });
  if (rules === undefined) return texts.seeRulesHint;
  const { folder = "", value: days = 0 } = ruleFor(rules.folders, name, "keepVersionsDays") ?? {};
  if (days > 0) return texts.versionsAreKeptHint(shellQuote(name));
  if (rules.canChange === false) return texts.seeRulesHint;
  // `rule set` would add a slash to the prefix of an S3 lifecycle rule, and so change another rule.
  return folder === toFolderPrefix(folder) ? texts.keepVersionsHint(shellQuote(folder || "/")) : texts.seeRulesHint;
}

/**
 * Looks up a version that was moved to another name.
 * @throws {CommandError} `notFound` if it is unavailable; falling back to an older version would surprise the user
 */
async function movedContent(session: Session, { name, version, at, since = at }: HistoryEvent): Promise<Content> {
  const { output, signal } = session;
  const found = await unlessNotFound(session.client().get(name, { version, signal }));
  if (found === undefined)
    throw new CommandError(
      "notFound",
      output.texts.movedVersionUnavailable(name, version),
      output.texts.revertToVersionHint(shellQuote(name)),
    );
  await found.stream.cancel();
  const { size, sha256, contentType } = found;
  return { name, version, size, sha256, contentType, since, ended: "moved", endedAt: at, keptUntil: null };
}

async function revertToTime(session: Session, name: string, to: Date, options: RevertOptions): Promise<void> {
  const { output, signal } = session;
  const { texts } = output;
  const { versions } = session.client();
  const { hasFile, prefix, exact } = await resolveTarget(session, name);
  const target = { prefix, exact, all: prefix === "" };
  const fields = { prefix, to: to.toISOString(), dryRun: options.dryRun === true };
  const { plannedAt, ...plan } = await versions.revertFolder({ ...target, to, dryRun: true, signal });
  // For a single file, finding a version or a current file makes gaps in the history irrelevant.
  const ignoresGaps = target.exact === true && (hasFile === true || plan.reverted + plan.lost > 0);
  const gapEndOf = ({ completeSince }: FolderRevertResult) =>
    !ignoresGaps && completeSince !== undefined && to.getTime() < Date.parse(completeSince) ? completeSince : undefined;
  const report = async (result: FolderRevertResult, extraFields: object = {}) => {
    if (result.isPartial === true) session.reportPartial(prefix, result, { deletes: true });
    const gapUntil = gapEndOf(result);
    const lines = formatResult(result, {
      texts,
      to,
      isPlan: fields.dryRun,
      gapUntil,
      maxNames: Number.POSITIVE_INFINITY,
    });
    output.result({ ...fields, ...result, incomplete: gapUntil !== undefined, ...extraFields }, lines);
    if (result.busy > 0) session.setExitReason("conflict");
    if (result.lost === 0 && gapUntil === undefined) return;
    session.setExitReason("notFound");
    await suggestBackup(session, name, options.asOf?.end);
  };
  if (plan.isPartial === true) session.reportPartial(prefix, plan, { deletes: true });
  if (prefix !== "" && kinds.every((kind) => plan[kind] === 0)) throw emptyPrefixError(session, prefix);
  await warnOfRulesLeft(session, plan);
  if (fields.dryRun) return await report(plan);
  if (plan.deleted > 0) {
    const planned = formatResult(plan, {
      texts,
      to,
      isPlan: true,
      gapUntil: gapEndOf(plan),
      maxNames: maxNamesInPrompt,
    });
    await requireConsent(session, [...planned, texts.fromBackup.laterFilesKept]);
  }
  // The user can undo this revert by reverting to the moment before it. That moment comes from the node's clock, which
  // timestamps the changes. If the local clock ran ahead, its time would lie after the revert and undo nothing.
  const undoTo = new Date((plannedAt === undefined ? Date.now() : Date.parse(plannedAt)) - 1).toISOString();
  // Printed first, so that an interrupted revert can be undone too.
  if (plan.reverted + plan.deleted > 0) output.note(texts.undoRevert(shellQuote(prefix || "/"), undoTo));
  await report(await versions.revertFolder({ ...target, to, signal }), { undoTo });
}

/**
 * Warns that a revert moves files but not rules. If `old/` was renamed to `new/`, the revert puts the files back into
 * `old/`, and the rules stay on `new/`. The sign of such a rename is a folder with rules that only loses files.
 */
async function warnOfRulesLeft(
  session: Session,
  { revertedNames, deletedNames }: Pick<FolderRevertResult, "revertedNames" | "deletedNames">,
): Promise<void> {
  const { output } = session;
  if (revertedNames.length === 0 || deletedNames.length === 0) return;
  for (const { folder } of await readRules(session, deletedNames)) {
    const isInside = (name: string) => name.startsWith(folder);
    if (deletedNames.some(isInside) && !revertedNames.some(isInside))
      output.warning({ warning: "rulesStay", folder }, output.texts.revertLeavesRules(folder));
  }
}

/**
 * Resolves a name without a trailing `/` to the folder if one exists, and otherwise to the file. Deleted files and
 * folders count too.
 */
async function resolveTarget(
  session: Session,
  name: string,
): Promise<{ readonly prefix: string; readonly exact?: true; readonly hasFile?: boolean }> {
  const { output, signal } = session;
  const prefix = /^\.?\/?$/.test(name) ? "" : name.replace(/\/?$/, "/");
  const client = session.client();
  if (isFolderName(name) || !(await hasAny(client.versions.entries(name, { signal })))) return { prefix };
  const isFolder =
    (await client.page({ prefix, limit: 1, signal })).records.length > 0 ||
    (await hasAny(client.versions.list({ prefix, signal })));
  if (!isFolder)
    return { prefix: name, exact: true, hasFile: (await unlessNotFound(client.stat(name, { signal }))) !== undefined };
  output.note(output.texts.revertsFolderOnly(shellQuote(name)));
  return { prefix };
}

/** Formats the count of each kind of change, followed by at most `maxNames` file names. */
function formatResult(
  result: FolderRevertResult,
  { texts, to, isPlan, gapUntil, maxNames }: ReportOptions,
): readonly string[] {
  const labels = isPlan ? { ...texts.reverts, ...texts.plannedReverts } : texts.reverts;
  const lines = kinds
    .filter((kind) => result[kind] > 0)
    .flatMap((kind) => {
      const names = kind === "unchanged" ? [] : result[`${kind}Names`];
      const shown = names.length > maxNames ? [...names.slice(0, maxNames), "…"] : names;
      // A file that gets its old name back is counted twice: as reverted, and as deleted under its later name.
      const sum = kind === "deleted" && result.reverted > 0 ? labels.laterNames : labels[kind];
      return [sum(result[kind]), ...shown.map((name) => `  ${name}`)];
    });
  const head = labels.head(timeText(to.toISOString()));
  return [
    head,
    ...lines,
    ...bucketLines(texts, result),
    ...(gapUntil === undefined ? [] : [texts.historyIncomplete(timeText(gapUntil))]),
  ];
}
