/** `deposito revert --from-backup`: gets a plan from the node, has it confirmed, and brings the files back. */

import { choosePoint } from "../../../client/base/choose-point.ts";
import { timeWithSeconds } from "../../../client/display/format.ts";
import { sizeText } from "../../../client/display/sizes.ts";
import type { PointRevertResult } from "../../../client/operations/revert-to-point.ts";
import type { RecoveryPoint } from "../../../client/wire/versions.ts";
import { CommandError } from "../../errors/command-error.ts";
import { toFolderPrefix } from "../../options/common-options.ts";
import { isFolderName } from "../../options/option-rules.ts";
import { requireConsent } from "../../output/confirm.ts";
import type { Session } from "../../session.ts";
import type { Texts } from "../../texts/texts.ts";
import {
  findName,
  hintForTime,
  noteIntactPoint,
  noteOtherPoints,
  suggestBackup,
  unsearchedLines,
} from "./search-backup.ts";

export interface FromBackupOptions {
  readonly into?: string;
  readonly keepAdded?: boolean;
  readonly publish?: boolean;
  readonly dryRun?: boolean;
  readonly force?: boolean;
}

/** The lists of a result that name files which were left as they are, one list for each cause. */
const leftLists = ["unconfirmedNames", "refusedNames", "lostNames", "busyNames"] as const;
const exitReasons = {
  unconfirmedNames: "conflict",
  refusedNames: "failed",
  lostNames: "notFound",
  busyNames: "conflict",
} as const;
/** Only the restored and deleted names are cut short: a confirmation names all that it destroys or publishes. */
const maxShownNames = 10;

export async function revertFromBackup(
  session: Session,
  name: string,
  asOf: Date | undefined,
  options: FromBackupOptions,
): Promise<void> {
  const { output, signal } = session;
  const texts = output.texts.fromBackup;
  const { versions } = session.client();
  const { keepAdded, dryRun = false } = options;
  const point = asOf === undefined ? await newestPointWith(session, name) : await pointAsOf(session, name, asOf);
  const target = await findTarget(session, point, name, options.into, asOf);
  const request = { ...target, all: target.prefix === "", point: point.id, keepAdded, signal };
  const plan = await versions.revertToPoint({ ...request, dryRun: true });
  const report = (result: PointRevertResult) => {
    const lines = describe(session, point, result, dryRun ? "dryRun" : "done");
    output.result({ ...target, point, dryRun, ...result }, lines);
    const left = leftLists.filter((list) => result[list].length > 0);
    for (const list of left) session.setExitReason(exitReasons[list]);
    // If a file could not be brought back, the library does not delete the files that were added after the point.
    const added = new Set(plan.deletedNames);
    const isIncomplete = left.some((list) => result[list].some((each) => !added.has(each)));
    if (isIncomplete && !keepAdded && !target.exact && target.into === undefined) output.note(texts.addedStay);
  };
  const hasOthers = await noteOtherPoints(session, name, { ...target, into: options.into }, point, asOf);
  // Without a time, the newest point was chosen for the user, who may need another one: if this point would bring
  // nothing back, or if its files may be damaged.
  if (asOf === undefined && plan.revertedNames.length === 0 && leftLists.every((list) => plan[list].length === 0)) {
    if (plan.deletedNames.length === 0) output.note(texts.sameAsNow);
    if (!hasOthers) await suggestBackup(session, name);
  }
  if (asOf === undefined && (plan.doubtfulNames ?? []).length > 0)
    await noteIntactPoint(session, target, point, options.into);
  if (dryRun) return report(plan);
  await confirmPlan(session, point, plan, options);
  const transfer = (await output.openProgress(1, plan.bytes)).start(name);
  const result = await versions.revertToPoint({
    ...request,
    confirmed: plan,
    onProgress: ({ bytes }) => transfer.update(bytes),
  });
  output.closeProgress();
  report(result);
}

/**
 * Asks for consent, unless the flags cover the plan: `--force` for what it deletes, destroys or leaves unguarded, and
 * `--publish` for what it makes public. Neither flag replaces the other.
 */
async function confirmPlan(
  session: Session,
  point: RecoveryPoint,
  plan: PointRevertResult,
  { force = false, publish = false }: FromBackupOptions,
): Promise<void> {
  const { output, signal } = session;
  const texts = output.texts.fromBackup;
  const { destroyedNames, deletedNames, publishedNames, unguardedBuckets = [] } = plan;
  const missingFlagHints = [
    ...(!force && destroyedNames.length + deletedNames.length + unguardedBuckets.length > 0 ? [texts.needsForce] : []),
    ...(!force && deletedNames.length > 0 ? [texts.keepAddedHint] : []),
    ...(!publish && publishedNames.length > 0 ? [texts.needsPublish] : []),
  ];
  const asker = { output, signal, isForced: missingFlagHints.length === 0 };
  await requireConsent(asker, describe(session, point, plan, "prompt"), missingFlagHints.join(" "));
}

async function pointAsOf(session: Session, name: string, asOf: Date): Promise<RecoveryPoint> {
  const texts = session.output.texts.fromBackup;
  const points = await session.client().versions.points({ signal: session.signal });
  const [point, oldest] = [choosePoint(points, { asOfMs: asOf.getTime() }), points.at(-1)];
  if (point !== undefined) return point;
  if (oldest === undefined) throw new CommandError("notFound", texts.noPoints, texts.noPointsHint);
  const hint = await hintForTime(session, name, asOf, texts.tooEarlyHint);
  throw new CommandError("notFound", texts.tooEarly(timeWithSeconds(oldest.at)), hint);
}

async function newestPointWith(session: Session, name: string): Promise<RecoveryPoint> {
  const { output, signal } = session;
  const texts = output.texts.fromBackup;
  const page = await findName(session, name, { signal });
  const point = choosePoint(page.points, { hasName: ({ hasFiles }) => hasFiles });
  if (point === undefined) {
    const [message, hint] =
      page.points.length === 0 ? [texts.noPoints, texts.noPointsHint] : [texts.inNoPoint(name), texts.checkName];
    for (const line of unsearchedLines(session, name, page)) output.note(line);
    throw new CommandError("notFound", message, hint);
  }
  output.note(texts.newestWith(name, timeWithSeconds(point.at)));
  const newer = page.points.filter(({ at }) => at > point.at);
  for (const line of unsearchedLines(session, name, { ...page, points: newer, unknownPoints: [] })) output.note(line);
  return { id: point.id, at: point.at };
}

/**
 * Decides whether `name` means a folder or one file (`exact`): `docs` is a folder if the point has files under `docs/`.
 * @throws {CommandError} `notFound` if the point has neither, because such a revert could only delete files
 */
async function findTarget(
  session: Session,
  { id: point, at }: RecoveryPoint,
  name: string,
  into: string | undefined,
  asOf = new Date(at),
): Promise<{ readonly prefix: string; readonly exact?: true; readonly into: string | undefined }> {
  const { output, signal } = session;
  const firstUnder = async (prefix: string) => {
    for await (const { files } of session.client().versions.pastPages({ at: new Date(at), point, prefix, signal }))
      if (files[0] !== undefined) return files[0].name;
    return undefined;
  };
  const prefix = toFolderPrefix(name);
  const folder = into === undefined ? undefined : toFolderPrefix(into);
  if ((await firstUnder(prefix)) !== undefined) return { prefix, into: folder };
  if (!isFolderName(name) && (await firstUnder(name)) === name)
    return { prefix: name, exact: true, into: folder?.concat(name.slice(name.lastIndexOf("/") + 1)) };
  const texts = output.texts.fromBackup;
  const hint = await hintForTime(session, name, asOf, texts.notInPointHint);
  throw new CommandError("notFound", texts.notInPoint(name, timeWithSeconds(at)), hint);
}

function describe(
  { output }: Session,
  { at }: RecoveryPoint,
  result: PointRevertResult,
  stage: "dryRun" | "prompt" | "done",
): readonly string[] {
  const { fromBackup: texts, locale } = output.texts;
  const { head, emptyHead, ...labels } = {
    ...(stage === "done" ? texts.done : texts.planned),
    ...texts.left,
    doubtfulNames: texts.doubtful,
  };
  const linesOf = (list: keyof typeof labels) => {
    const names = result[list] ?? [];
    const isCut =
      stage !== "dryRun" && (list === "revertedNames" || list === "deletedNames") && names.length > maxShownNames;
    const shown = isCut ? [...names.slice(0, maxShownNames), "…"] : names;
    const size = list === "revertedNames" ? ` (${sizeText(result.bytes, locale)})` : "";
    return names.length === 0 ? [] : [`${labels[list]}: ${names.length}${size}`, ...shown.map((name) => `  ${name}`)];
  };
  const restores = result.revertedNames.length > 0;
  return [
    (restores ? head : emptyHead)(timeWithSeconds(at)),
    ...(result.unchanged > 0 ? [`${texts.unchanged}: ${result.unchanged}`] : []),
    ...(
      ["revertedNames", "doubtfulNames", "deletedNames", ...leftLists, "publishedNames", "destroyedNames"] as const
    ).flatMap(linesOf),
    ...bucketLines(output.texts, result),
    ...(result.unguardedBuckets ?? []).map(texts.unguarded),
    ...(restores ? [texts.noEarlierVersions] : []),
  ];
}

export function bucketLines(
  { fromBackup: texts }: Texts,
  { buckets = [] }: Pick<PointRevertResult, "buckets">,
): readonly string[] {
  return buckets.flatMap(({ name, restored, omitted }) => [
    ...(restored.length > 0 ? [texts.settingsRestored(name, restored.join(", "))] : []),
    ...(omitted.length > 0 ? [texts.settingsOmitted(name, omitted.join(", "))] : []),
  ]);
}
