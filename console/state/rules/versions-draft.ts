/** The state of the form for a bucket's earlier versions, and the request that it stands for. */

import type { RulesEdit, VersioningEdit, VersioningPlan } from "../../../client/index.ts";
import { type Draft, daysOf, periodOf, wholeNumberOf } from "./draft.ts";
import { maxDays } from "./settings.ts";

/** S3's limit. */
export const maxNewest = 100;

export interface VersionsDraft extends Pick<Draft, "amount" | "unit"> {
  readonly choice: "inherit" | "none" | "all" | "period" | "newest";
  readonly newest: string;
}

export type VersionsEdit = RulesEdit | VersioningEdit;

export function versionsDraftOf(
  { days, keepsNewest }: VersioningPlan["history"],
  { isVersioned, inherits }: { readonly isVersioned: boolean; readonly inherits: boolean },
): VersionsDraft {
  const byAge = days === 0 ? "none" : isVersioned && days === maxDays ? "all" : "period";
  const { amount, unit } = periodOf(byAge === "period" ? days : 30);
  const choice = inherits ? "inherit" : keepsNewest === undefined ? byAge : "newest";
  return { choice, amount: String(amount), unit, newest: String(keepsNewest ?? 3) };
}

/**
 * Returns undefined while the chosen field is invalid. S3 versioning cannot be turned off again, so a period does not
 * enable it. A number does, because the trash has no such limit.
 */
export function versionsEditOf(folder: string, draft: VersionsDraft, isVersioned: boolean): VersionsEdit | undefined {
  switch (draft.choice) {
    case "inherit":
      return { folder, keepVersionsDays: null };
    case "none":
      return { folder, keepVersionsDays: 0 };
    case "all":
      return { status: "enabled", keep: {} };
    case "period": {
      const days = daysOf(draft);
      if (days === undefined) return undefined;
      return isVersioned ? { status: "enabled", keep: { days } } : { folder, keepVersionsDays: days };
    }
    case "newest": {
      const newest = wholeNumberOf(draft.newest, maxNewest);
      return newest === undefined ? undefined : { status: "enabled", keep: { newest } };
    }
  }
}
