/**
 * Kept periods: a version keeps its period when the rule that set it goes away. `decide` cannot scan for the versions
 * concerned, so the period is stored once for the folder, with the log index up to which it applies.
 *
 *   2F clientId    [[prefix, history, period, index], …]
 *
 * They are not part of the folder's row, because they outlive its bucket. `periods.ts` adds them, and the leader
 * forgets each one when its last entry is gone.
 */
import type { ClientId, LogIndex } from "../../base/ids.ts";
import { DecodeCache } from "../codec/decode-cache.ts";
import { decodeFields, encodeFields, listOf, textOf } from "../codec/fields.ts";
import { choice, integer, logIndex, repeated, rowOf, verbatim } from "../codec/layouts.ts";
import { maxNameBytes } from "../model/names.ts";
import { prefixLookup } from "../model/prefix-lookup.ts";
import type { CatalogView } from "../model/types.ts";
import { keptPeriodsKey } from "../tables/keys.ts";
import { type Rules, trashPeriodMs } from "../tables/rules.ts";

/** The two parts of a version history, which have separate periods. */
export const historyParts = ["trash", "s3"] as const;
export type HistoryPart = (typeof historyParts)[number];

export interface KeptPeriod {
  readonly prefix: string;
  readonly part: HistoryPart;
  readonly periodMs: number;
  /** It applies to the entries that were noncurrent at this log entry. */
  readonly upTo: LogIndex;
}

export const keptPeriodsField = repeated(
  rowOf<KeptPeriod>({
    prefix: verbatim((value) => textOf(value, maxNameBytes)),
    part: choice(historyParts),
    periodMs: integer,
    upTo: logIndex,
  }),
);

const periodsContaining = prefixLookup<KeptPeriod>(({ prefix }) => prefix);
const decoded = new DecodeCache<readonly KeptPeriod[]>();

/** @throws {DepositoError} `catalog-damaged` */
export function readKeptPeriods(view: CatalogView, clientId: ClientId): readonly KeptPeriod[] {
  const value = view.get(keptPeriodsKey(clientId));
  if (value === undefined) return [];
  return decoded.getOrDecode(value, () =>
    decodeFields(value, "catalog-damaged", "kept periods", keptPeriodsField.read),
  );
}

/** Returns undefined for an empty list, which has no row. */
export function encodeKeptPeriods(kept: readonly KeptPeriod[]): Uint8Array | undefined {
  return kept.length === 0 ? undefined : encodeFields(listOf(keptPeriodsField.write(kept)));
}

/** Whether the folder sets the period of this part itself. The kept periods of enclosing folders then stop at it. */
export function setsPeriod(rules: Rules | undefined, part: HistoryPart): boolean {
  return rules !== undefined && (part === "trash" ? trashPeriodMs(rules) : rules.s3VersionsMs) !== undefined;
}

/** The kept periods that reach a name. `ruledFolder` is the innermost enclosing folder for which `setsPeriod` holds. */
export function keptPeriodsOf(
  kept: readonly KeptPeriod[],
  name: string,
  part: HistoryPart,
  ruledFolder: string,
): readonly KeptPeriod[] {
  return periodsContaining(kept, name).filter((each) => each.part === part && each.prefix.length >= ruledFolder.length);
}
