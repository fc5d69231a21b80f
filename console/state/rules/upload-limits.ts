/** Changes a bucket's two limits on unfinished uploads, which take one request each. */

/** In days; 0 means no limit. */
export type UploadLimits = Readonly<Record<"idle" | "age", number>>;

/** The limits that differ. One that gets longer comes first, so that no state in between is stricter than both ends. */
export function changedLimits(before: UploadLimits, after: UploadLimits): readonly (keyof UploadLimits)[] {
  const order = isStricter(before.idle, after.idle) ? (["age", "idle"] as const) : (["idle", "age"] as const);
  return order.filter((limit) => before[limit] !== after[limit]);
}

function isStricter(beforeDays: number, afterDays: number): boolean {
  return afterDays > 0 && (beforeDays === 0 || afterDays < beforeDays);
}
