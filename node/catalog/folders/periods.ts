/**
 * The gate that every change of folder rules passes, so that no setting destroys data as a side effect. It compares
 * each folder's effective periods before and after the change. A request *names* a period if it states that period
 * itself. Setting 7 days on `logs/` names 7 days. Removing the 90 days of `logs/`, so that the 7 days of `/` take over,
 * names nothing. If a period gets shorter, and the request did not name the shorter one:
 *
 *   noncurrent versions       those that exist keep the longer period (`kept-periods.ts`)
 *   files, unfinished uploads the change is refused, unless the request accepts an earlier expiry
 *
 * Only a lifecycle configuration names filtered rules. Another request can let one reach a folder that was exempt, which
 * counts as a shorter period.
 *
 * `decide` applies it from level 5 on, and a dry run calls it with the same arguments. A rename compares the old name
 * with the new one (`service/folders/move-rules.ts`).
 */
import type { LogIndex } from "../../base/ids.ts";
import { maxProposalBytes } from "../model/limits.ts";
import {
  refuseLifecycleTakeOver,
  refuseRuleTakeOver,
  refuseTooManyKeptPeriods,
  refuseVersioningWithZeroPeriod,
} from "../model/stored-refusals.ts";
import type { Refusal } from "../model/types.ts";
import type { FilteredRule } from "../tables/filtered-rules.ts";
import { type FileRules, type FolderRules, inheritRules, type RowPatch, type Rules } from "../tables/rules.ts";
import {
  encodeKeptPeriods,
  type HistoryPart,
  historyParts,
  type KeptPeriod,
  keptPeriodsOf,
  setsPeriod,
} from "./kept-periods.ts";

const ageKinds = ["removeAfterMs", "endUploadsMs"] as const;
type AgeKind = (typeof ageKinds)[number];
type Period = AgeKind | HistoryPart;

/** What a request says about periods. */
export interface PeriodRequest {
  /** Whether the request itself gives this folder the period that it has afterwards. */
  readonly names: (after: FolderRules, period: Period) => boolean;
  readonly acceptsEarlierExpiry?: true | undefined;
  readonly enablesVersioning?: boolean;
  readonly namesFiltered?: true | undefined;
}

export interface RulesChanged {
  /** The rules of the changed folders and of all folders that contain them or lie in their bucket. */
  readonly before: readonly FolderRules[];
  readonly after: readonly FolderRules[];
}

export interface RulesTransition extends RulesChanged {
  readonly index: LogIndex;
  readonly kept: readonly KeptPeriod[];
}

/** A request that changes the rules of one folder names the periods that it stores; see `storedChange`. */
export function requestOfChange(folder: string, change: RowPatch, acceptsEarlierExpiry?: true): PeriodRequest {
  return {
    names(after, period) {
      const kind = period === "trash" && after.trashMs !== undefined ? "trashMs" : ruleKindOf(period);
      return after.folder === folder && typeof change[kind] === "number";
    },
    acceptsEarlierExpiry,
    enablesVersioning: change.s3Versions === "enabled",
  };
}

/** A request that replaces a bucket's rules names only those of a lifecycle configuration, and so never the trash's. */
export function requestOfReplacement(request: {
  readonly isLifecycle?: true | undefined;
  readonly acceptsEarlierExpiry?: true | undefined;
}): PeriodRequest {
  return {
    names: ({ own }, period) =>
      request.isLifecycle === true && period !== "trash" && own?.[ruleKindOf(period)] !== undefined,
    acceptsEarlierExpiry: request.acceptsEarlierExpiry,
    namesFiltered: request.isLifecycle,
  };
}

/** Returns the client's kept periods after the change, or the refusal of the change. */
export function guardPeriods(transition: RulesTransition, request: PeriodRequest): readonly KeptPeriod[] | Refusal {
  const dropped = new Set<string>();
  const added: KeptPeriod[] = [];
  for (const folder of compareFolders(transition, request)) {
    const refusal = refuseEarlierExpiry(folder, request) ?? refuseVersioningWithoutVersions(folder, request);
    if (refusal !== undefined) return refusal;
    for (const part of historyParts) {
      if (folder.row !== undefined && request.names(folder.row, part)) dropped.add(`${part} ${folder.prefix}`);
      if (!folder.isNamed[part]) added.push(...periodsToKeep(transition, folder, part));
    }
  }
  const remaining = transition.kept.filter(({ part, prefix }) => !dropped.has(`${part} ${prefix}`));
  const kept = added.length === 0 ? remaining : withoutCovered([...remaining, ...added]);
  if (added.length === 0 || (encodeKeptPeriods(kept)?.length ?? 0) <= maxProposalBytes) return kept;
  return refuseTooManyKeptPeriods();
}

/** One folder's effective rules on both sides of a change. */
interface FolderComparison {
  readonly prefix: string;
  /** The folder's row after the change. */
  readonly row: FolderRules | undefined;
  readonly before: FileRules;
  readonly after: FileRules;
  readonly isNamed: Readonly<Partial<Record<Period, boolean>>>;
  /** The innermost folder that set each part's period before the change. */
  readonly ruledFolder: Readonly<Partial<Record<HistoryPart, string>>>;
  /** What the filtered rules that the request does not name would do here, and did not do before. */
  readonly unnamed: UnnamedFiltering;
  readonly outer: FolderComparison | undefined;
}

interface UnnamedFiltering {
  readonly deletesFiles: FilteredRule | undefined;
  /** The longest period that an S3 version would lose; 0 for none. */
  readonly lostMs: number;
}

function compareFiltered(before: FileRules, after: FileRules, { namesFiltered }: PeriodRequest): UnnamedFiltering {
  const keyOf = ({ deletes, id }: FilteredRule) => `${deletes} ${id}`;
  const oldMs = new Map(before.filtered?.map((rule) => [keyOf(rule), rule.afterMs]));
  const rules = namesFiltered === true ? [] : (after.filtered ?? []);
  const lost = rules.map((rule) => {
    const periodMs = Math.min(oldMs.get(keyOf(rule)) ?? Number.POSITIVE_INFINITY, before.s3VersionsMs ?? 0);
    return rule.deletes === "versions" && rule.afterMs < periodMs ? periodMs : 0;
  });
  const deletesFiles = rules.find((rule) => rule.deletes === "files" && !oldMs.has(keyOf(rule)));
  return { deletesFiles, lostMs: Math.max(0, ...lost) };
}

/** Visits each folder once, after the folders that contain it. */
function* compareFolders({ before, after }: RulesChanged, request: PeriodRequest): Generator<FolderComparison> {
  const byPrefix = (rules: readonly FolderRules[]) => new Map(rules.map((row) => [row.folder, row]));
  const [oldRows, newRows] = [byPrefix(before), byPrefix(after)];
  let outer: FolderComparison | undefined;
  // In sorted order, a folder is directly followed by all folders that have it as a prefix.
  for (const prefix of [...new Set([...oldRows.keys(), ...newRows.keys()])].sort()) {
    while (outer !== undefined && !prefix.startsWith(outer.prefix)) ({ outer } = outer);
    const [oldRow, row] = [oldRows.get(prefix), newRows.get(prefix)];
    const [isNamed, ruledFolder] = [{ ...outer?.isNamed }, { ...outer?.ruledFolder }];
    for (const kind of ageKinds) if (row?.[kind] !== undefined) isNamed[kind] = request.names(row, kind);
    for (const part of historyParts) {
      if (row !== undefined && setsPeriod(row, part)) isNamed[part] = request.names(row, part);
      if (setsPeriod(oldRow, part)) ruledFolder[part] = prefix;
    }
    const [old, next] = [inheritRules(outer?.before ?? {}, oldRow), inheritRules(outer?.after ?? {}, row)];
    const unnamed = compareFiltered(old, next, request);
    outer = { prefix, row, before: old, after: next, isNamed, ruledFolder, unnamed, outer };
    yield outer;
  }
}

const ageLimitMs = (rules: Rules, kind: AgeKind) => rules[kind] || Number.POSITIVE_INFINITY;

function earlierKinds({ before, after, isNamed }: FolderComparison): readonly AgeKind[] {
  return ageKinds.filter((kind) => isNamed[kind] !== true && ageLimitMs(after, kind) < ageLimitMs(before, kind));
}

/** Where files, unfinished uploads or new S3 versions would expire earlier through a change that names no period. */
export function* earlierExpiries(
  transition: RulesChanged,
): Generator<{ readonly folder: string; readonly kind: AgeKind | "s3VersionsMs" }, void> {
  for (const comparison of compareFolders(transition, requestOfReplacement({}))) {
    const { prefix: folder, before, after } = comparison;
    for (const kind of earlierKinds(comparison)) yield { folder, kind };
    if ((after.s3VersionsMs ?? Number.POSITIVE_INFINITY) < (before.s3VersionsMs ?? 0))
      yield { folder, kind: "s3VersionsMs" };
  }
}

function refuseEarlierExpiry(folder: FolderComparison, { acceptsEarlierExpiry }: PeriodRequest): Refusal | undefined {
  if (acceptsEarlierExpiry === true) return undefined;
  const { prefix, after, unnamed } = folder;
  const [kind] = earlierKinds(folder);
  if (kind === undefined) return unnamed.deletesFiles && refuseLifecycleTakeOver(prefix, unnamed.deletesFiles.id);
  return refuseRuleTakeOver(prefix, kind === "removeAfterMs" ? "files" : "uploads", ageLimitMs(after, kind));
}

/** S3 would report that versions are kept, and each overwrite would destroy one. */
function refuseVersioningWithoutVersions(
  { prefix, before, after }: FolderComparison,
  { enablesVersioning = false }: PeriodRequest,
): Refusal | undefined {
  const keepsNothing = ({ s3Versions, s3VersionsMs }: Rules) => s3Versions === "enabled" && s3VersionsMs === 0;
  if (!keepsNothing(after) || (keepsNothing(before) && !enablesVersioning)) return undefined;
  return refuseVersioningWithZeroPeriod(prefix);
}

/** What the folder's noncurrent entries would lose through a change that does not name their period. */
function periodsToKeep(
  { index, kept }: RulesTransition,
  { prefix, row, before, after, ruledFolder, unnamed, outer }: FolderComparison,
  part: HistoryPart,
): readonly KeptPeriod[] {
  // A bucket has S3 versions only while it has a versioning state.
  if (part === "s3" && (before.s3Versions === undefined || after.s3Versions === undefined)) return [];
  const periodOf = (rules: FileRules) => (part === "trash" ? rules.trashMs : rules.s3VersionsMs) ?? 0;
  const ruled = ruledFolder[part] ?? "";
  const isNewlyRuled = ruled !== prefix && setsPeriod(row, part);
  // A copy for a subfolder would outlast the next request that sets the period of the enclosing folder.
  const isRuledOutside = ruled !== prefix && !isNewlyRuled;
  const isKeptOutside = isRuledOutside && periodOf(outer?.before ?? {}) >= periodOf(before);
  const isShortened = periodOf(after) < periodOf(before) && !isKeptOutside;
  const isNewlyFiltered = part === "s3" && unnamed.lostMs > (isRuledOutside ? (outer?.unnamed.lostMs ?? 0) : 0);
  return [
    ...(isNewlyRuled ? keptPeriodsOf(kept, prefix, part, ruled).map((each) => ({ ...each, prefix })) : []),
    ...(isShortened ? [{ prefix, part, periodMs: periodOf(before), upTo: index }] : []),
    ...(isNewlyFiltered ? [{ prefix, part, periodMs: unnamed.lostMs, upTo: index }] : []),
  ];
}

/** Drops each period for which the same folder has another one that is at least as long and reaches as far. */
function withoutCovered(kept: readonly KeptPeriod[]): readonly KeptPeriod[] {
  const longestMs = new Map<string, number>();
  return kept
    .toSorted((one, other) => other.upTo - one.upTo || other.periodMs - one.periodMs)
    .filter(({ part, prefix, periodMs }) => {
      const isLonger = periodMs > (longestMs.get(`${part} ${prefix}`) ?? -1);
      if (isLonger) longestMs.set(`${part} ${prefix}`, periodMs);
      return isLonger;
    });
}

function ruleKindOf(period: Period): AgeKind | "s3VersionsMs" {
  return period === "trash" || period === "s3" ? "s3VersionsMs" : period;
}
