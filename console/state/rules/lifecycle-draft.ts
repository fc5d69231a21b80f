/** The state of the form for one lifecycle rule, and the rule that it stands for. */

import type { LifecycleRuleJson } from "../../../client/index.ts";

const numberFields = [
  "keepsNewest",
  "deleteVersionsAfterDays",
  "deleteAfterDays",
  "endUploadsAfterDays",
  "largerThanBytes",
  "smallerThanBytes",
  "afterDays",
] as const;
const textFields = ["id", "prefix", "deleteOnDate", "storageClass"] as const;
export type LifecycleField = (typeof numberFields | typeof textFields)[number];

/** The fields are text, as it was typed. An empty field is not part of the rule. */
export interface LifecycleDraft extends Readonly<Record<LifecycleField, string>> {
  readonly enabled: boolean;
  readonly deleteLoneMarkers: boolean | undefined;
  readonly tags: NonNullable<LifecycleRuleJson["tags"]>;
}

export function isNumberField(field: LifecycleField): boolean {
  return numberFields.some((each) => each === field);
}

export function lifecycleDraftOf(rule: LifecycleRuleJson): LifecycleDraft {
  const { enabled, deleteLoneMarkers, tags = [] } = rule;
  const values = { ...rule, ...rule.transition };
  const typed = [...numberFields, ...textFields].map((field) => [field, String(values[field] ?? "")]);
  return { ...(Object.fromEntries(typed) as Record<LifecycleField, string>), enabled, deleteLoneMarkers, tags };
}

/**
 * Returns the rule, or why there is none yet. A filter that cannot be read is never dropped, because the rule would
 * then delete more. The node's dry run checks the ranges and combinations.
 */
export function lifecycleRuleOf(draft: LifecycleDraft): LifecycleRuleJson | "number" | "transition" | "no-action" {
  // `Number` would read the thousand in "1.000" as 1.
  if (numberFields.some((field) => !/^\d{0,15}$/.test(draft[field].trim()))) return "number";
  const number = (field: LifecycleField) => (draft[field].trim() === "" ? undefined : Number(draft[field]));
  const afterDays = number("afterDays");
  const storageClass = draft.storageClass.trim();
  if ((afterDays === undefined) !== (storageClass === "")) return "transition";
  const actions = {
    keepsNewest: number("keepsNewest"),
    deleteVersionsAfterDays: number("deleteVersionsAfterDays"),
    deleteAfterDays: number("deleteAfterDays"),
    deleteOnDate: draft.deleteOnDate || undefined,
    deleteLoneMarkers: draft.deleteLoneMarkers,
    endUploadsAfterDays: number("endUploadsAfterDays"),
    transition: afterDays === undefined ? undefined : { afterDays, storageClass },
  };
  if (Object.values(actions).every((action) => action === undefined)) return "no-action";
  const tags = draft.tags.filter(({ key, value }) => key !== "" || value !== "");
  return {
    id: draft.id,
    enabled: draft.enabled,
    prefix: draft.prefix || undefined,
    tags: tags.length === 0 ? undefined : tags,
    largerThanBytes: number("largerThanBytes"),
    smallerThanBytes: number("smallerThanBytes"),
    ...actions,
  };
}

/** A rule that does nothing yet. The id that the node would give it is hard to read. */
export function newLifecycleRule(others: readonly LifecycleRuleJson[]): LifecycleRuleJson {
  const ids = new Set(others.map(({ id }) => id));
  let number = 1;
  while (ids.has(`rule-${number}`)) number++;
  return { id: `rule-${number}`, enabled: true };
}
