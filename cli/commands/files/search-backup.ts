/** Tells what the backup has of a name: the list of `deposito history`, and the hints of `deposito revert`. */

import { choosePoint } from "../../../client/base/choose-point.ts";
import { timeWithSeconds } from "../../../client/display/format.ts";
import { shellQuote } from "../../../client/display/shell-quote.ts";
import { sizeText } from "../../../client/display/sizes.ts";
import { DepositoProblem } from "../../../client/errors.ts";
import type { PointSearchOptions, PointSearchPage, RecoveryPoint, SavedFile } from "../../../client/index.ts";
import { attempt } from "../../attempt.ts";
import { CommandError } from "../../errors/command-error.ts";
import { toFolderPrefix } from "../../options/common-options.ts";
import { isFolderName } from "../../options/option-rules.ts";
import type { Session } from "../../session.ts";

type Scope = Pick<PointSearchOptions, "prefix" | "exact" | "only">;

function slugOf(error: unknown): string | undefined {
  return error instanceof DepositoProblem ? error.slug : undefined;
}

function revertCommand(name: string, at: string, ...flags: readonly string[]): string {
  return ["deposito revert", shellQuote(name), "--as-of", at, "--from-backup", ...flags, "--dry-run"].join(" ");
}

/** For a user who has only asked what there is. It deletes nothing, and does not propose to revert the whole store. */
function cautiousCommand(name: string, at: string, isFile: boolean): string {
  return revertCommand(toFolderPrefix(name) === "" ? "NAME" : name, at, ...(isFile ? [] : ["--keep-added"]));
}

/** The first page of changes for a file or a folder. A point's `hasFiles` says whether it has either. */
export async function findName(
  session: Session,
  name: string,
  options: Pick<PointSearchOptions, "signal" | "retry">,
): Promise<PointSearchPage> {
  const { versions } = session.client();
  const search = (scope: Scope) => versions.searchPoints({ ...scope, only: "changed", ...options });
  const folder = await search({ prefix: toFolderPrefix(name) });
  if (isFolderName(name)) return folder;
  const file = await search({ prefix: name, exact: true });
  const hasFile = (id: string) => file.points.some((each) => each.id === id && each.hasFiles);
  const points = folder.points.map((each) => ({ ...each, hasFiles: each.hasFiles || hasFile(each.id) }));
  return { ...folder, points, files: [...file.files, ...folder.files] };
}

/** The newest point that has one of the files in a state that a revert would bring back, if possible undamaged. */
function newestChange(files: readonly SavedFile[]): RecoveryPoint | undefined {
  const states = files
    .flatMap((file) => file.states)
    .filter(({ change }) => change === "changed" || change === "deleted");
  const intact = states.filter(({ mayBeDamaged }) => mayBeDamaged !== true);
  return choosePoint((intact.length > 0 ? intact : states).map(({ last }) => last));
}

/** The point for that time among those that have the name, or else the first that has it. */
function nearestPoint({ points }: PointSearchPage, asOf: Date): RecoveryPoint | undefined {
  const hasName = ({ hasFiles }: (typeof points)[number]) => hasFiles;
  return choosePoint(points, { asOfMs: asOf.getTime(), hasName }) ?? points.findLast(hasName);
}

/** Names the points that the search could not look into. */
export function unsearchedLines(
  { output }: Session,
  name: string,
  page: PointSearchPage,
  asOf?: Date,
): readonly string[] {
  const texts = output.texts.fromBackup;
  const timesOf = (points: readonly RecoveryPoint[]) => points.map(({ at }) => timeWithSeconds(at));
  const damaged = page.points.filter(({ isDamaged }) => isDamaged);
  const unknown = choosePoint(page.unknownPoints, { asOfMs: asOf?.getTime() }) ?? page.unknownPoints[0];
  const selection = toFolderPrefix(name) === "" ? "" : ` --prefix ${shellQuote(name)}`;
  return [
    ...(damaged.length > 0 ? [texts.damagedPoints(timesOf(damaged))] : []),
    ...(unknown === undefined
      ? []
      : [
          texts.unknownPoints(timesOf(page.unknownPoints)),
          texts.exportHint(`deposito export --from-remote ADDRESS --backup ${unknown.id}${selection} --to DIR`),
        ]),
  ];
}

/** Says where the name is, after the point for `asOf` has turned out to lack it. */
export async function hintForTime(session: Session, name: string, asOf: Date, fallback: string): Promise<string> {
  const texts = session.output.texts.fromBackup;
  let hint = fallback;
  await attempt(session, async (options) => {
    const page = await findName(session, name, options);
    const point = nearestPoint(page, asOf);
    const side = point && (Date.parse(point.at) > asOf.getTime() ? texts.timeTooEarly : texts.timeTooLate);
    hint = point && side ? side(timeWithSeconds(point.at), revertCommand(name, point.at)) : texts.inNoPointHint;
    for (const line of unsearchedLines(session, name, page, asOf)) session.output.note(line);
  });
  return hint;
}

/**
 * Tells of the deleted files in a folder that other points have and `point` lacks, and of an unknown point that `export`
 * would take for the same time. Returns whether there are such files.
 */
export async function noteOtherPoints(
  session: Session,
  name: string,
  { prefix, exact, into }: Scope & { readonly into: string | undefined },
  point: RecoveryPoint,
  asOf: Date | undefined,
): Promise<boolean> {
  const { output } = session;
  const texts = output.texts.fromBackup;
  const sides: Record<"earlier" | "later", { files: number; newest?: RecoveryPoint | undefined }> = {
    earlier: { files: 0 },
    later: { files: 0 },
  };
  const error = await attempt(session, async (options) => {
    for await (const page of session
      .client()
      .versions.searchPointPages({ prefix, exact, only: "deleted", ...options })) {
      if (choosePoint([point, ...page.unknownPoints], { asOfMs: asOf?.getTime() }) !== point)
        for (const line of unsearchedLines(session, name, { ...page, points: [] }, asOf)) output.note(line);
      for (const file of page.files) {
        const last = newestChange([file]);
        const isInPoint = file.states.some((state) => state.first.at <= point.at && point.at <= state.last.at);
        if (last === undefined || isInPoint) continue;
        const side = sides[last.at < point.at ? "earlier" : "later"];
        side.files += 1;
        side.newest = choosePoint([last, side.newest ?? last]);
      }
    }
  });
  const flags = into === undefined ? ["--keep-added"] : ["--into", shellQuote(into)];
  for (const side of ["later", "earlier"] as const) {
    const { files, newest } = sides[side];
    if (newest !== undefined)
      output.note(texts.otherFiles[side](files, error === undefined, revertCommand(name, newest.at, ...flags)));
  }
  if (error !== undefined) output.note(texts.unfinished(historyCommand(name)));
  return sides.earlier.files + sides.later.files > 0;
}

/** Names an earlier point that has one of the files that may be damaged in `point`, without known damage. */
export async function noteIntactPoint(
  session: Session,
  { prefix, exact }: Scope,
  point: RecoveryPoint,
  into: string | undefined,
): Promise<void> {
  const { output } = session;
  await attempt(session, async (options) => {
    for await (const page of session.client().versions.searchPointPages({ prefix, exact, only: "changed", ...options }))
      for (const { name, states } of page.files) {
        if (
          !states.some(({ mayBeDamaged, first, last }) => mayBeDamaged && first.at <= point.at && point.at <= last.at)
        )
          continue;
        const intact = states.filter(({ mayBeDamaged, last }) => !mayBeDamaged && last.at < point.at);
        const earlier = newestChange([{ name, states: intact }]);
        if (earlier === undefined) continue;
        const command = revertCommand(name, earlier.at, ...(into === undefined ? [] : ["--into", shellQuote(into)]));
        return output.note(output.texts.fromBackup.intactEarlier(name, timeWithSeconds(earlier.at), command));
      }
  });
}

function historyCommand(name: string): string {
  return `deposito history ${shellQuote(name)} --from-backup`;
}

/** Names a point that has what the present or the history lacks. It says nothing if there is none. */
export async function suggestBackup(session: Session, name: string, asOf?: Date): Promise<void> {
  const { output } = session;
  const texts = output.texts.fromBackup;
  const error = await attempt(session, async (options) => {
    const page = await findName(session, name, options);
    const point = asOf === undefined ? newestChange(page.files) : nearestPoint(page, asOf);
    const hint = asOf === undefined ? texts.earlierState : texts.hint;
    if (point !== undefined) output.note(hint(timeWithSeconds(point.at), revertCommand(name, point.at)));
    else for (const line of unsearchedLines(session, name, page, asOf)) output.note(line);
  });
  if (error !== undefined) noteFailedSearch(session, name, error);
}

function noteFailedSearch({ output }: Session, name: string, error: unknown): void {
  const { askAdministrator, unfinished } = output.texts.fromBackup;
  output.note((slugOf(error) === "forbidden" ? askAdministrator : unfinished)(historyCommand(name)));
}

export function isMissing(error: unknown): boolean {
  return (error instanceof CommandError && error.exitReason === "notFound") || slugOf(error) === "file-not-found";
}

/**
 * Lists the states that the backup has in the first of `scopes` that has any, and returns whether there were any.
 * @throws {DepositoProblem} if the backup cannot be searched
 */
export async function listBackup(
  session: Session,
  name: string,
  scopes: readonly Scope[],
  options: Pick<PointSearchOptions, "signal" | "retry">,
): Promise<boolean> {
  const { output } = session;
  const texts = output.texts.fromBackup;
  let [isFound, unsearched] = [false, [] as readonly string[]];
  let newest: RecoveryPoint | undefined;
  for (const scope of scopes) {
    for await (const page of session.client().versions.searchPointPages({ ...scope, ...options })) {
      if (output.isStdoutClosed) return true;
      if (unsearched.length === 0) unsearched = unsearchedLines(session, name, page);
      if (page.files.length === 0) continue;
      if (output.isJson) for (const file of page.files) output.result(file, "");
      else output.result(page.files, [...(isFound ? [] : [texts.listHead]), ...(await tableOf(session, page, scope))]);
      isFound = true;
      newest = choosePoint([newest ?? [], newestChange(page.files) ?? []].flat());
    }
    if (newest !== undefined) output.note(texts.listHint(cautiousCommand(name, newest.at, scope.exact === true)));
    if (isFound) break;
  }
  for (const line of unsearched) output.note(line);
  return isFound;
}

/** As `listBackup`, after the versions in `deposito history`. It never fails. */
export async function addBackupList(
  session: Session,
  name: string,
  scopes: readonly Scope[],
  hasVersions: boolean,
): Promise<boolean> {
  let isFound = false;
  const error = await attempt(session, async (options) => {
    // Otherwise every listing would count as a refused request of the key.
    if (hasVersions && (await session.client().account(options)).fullAccess !== true) return;
    isFound = await listBackup(session, name, scopes, options);
  });
  if (error !== undefined && !(hasVersions && slugOf(error) === "forbidden")) noteFailedSearch(session, name, error);
  return isFound;
}

function tableOf({ output }: Session, { files }: PointSearchPage, { exact }: Scope): Promise<readonly string[]> {
  const { fromBackup: texts, fields, columns, locale } = output.texts;
  const rows = files.flatMap(({ name, states }) =>
    states.map(({ first, last, size, change, mayBeDamaged }) => [
      timeWithSeconds(first.at),
      timeWithSeconds(last.at),
      sizeText(size, locale),
      mayBeDamaged ? texts.mayBeDamaged(texts.changes[change]) : texts.changes[change],
      ...(exact ? [] : [name]),
    ]),
  );
  const { first, last, change } = texts.columns;
  return output.table([first, last, fields.size, change, ...(exact ? [] : [columns.file])], rows);
}
