import type { FolderRules, LaterCount, Rules } from "../../../catalog/rules.ts";

export const times = ["removeAfterMs", "keepFormerMs", "endUploadsMs"] as const;
export const kinds = [...times, "later"] as const;
/** The kinds of rules that a lifecycle can express. */
export type Kinds = Pick<Rules, (typeof kinds)[number]>;

/** Of each kind, the least of all rules that apply to a folder. */
interface Least extends Kinds {
  /** Whether a single rule has both the least time and the least count of `later`. */
  readonly isOneTransition?: boolean;
}

/**
 * Visits each folder once, after the folders that contain it, in O(n log n).
 *
 * `combined` is what S3 would do with the folder's files, for the kinds of which it has a rule of its own. It lacks `later` where no single
 * change of the count has the same effect. `visit` returns those of the folder's rules that apply to the folders inside it.
 */
export function walkFolders(
  rules: readonly FolderRules[],
  visit: (folder: string, combined: Kinds, own: readonly FolderRules[]) => readonly Kinds[],
): void {
  const byFolder = Map.groupBy(rules, ({ folder }) => folder);
  const outer: { readonly folder: string; readonly least: Least }[] = [];
  // In this order, all folders that begin with a prefix follow it directly.
  for (const folder of [...byFolder.keys()].sort()) {
    while (!folder.startsWith(outer.at(-1)?.folder ?? "")) outer.pop();
    const around = outer.at(-1)?.least ?? {};
    const own = byFolder.get(folder) ?? [];
    const least = own.reduce(leastOf, around);
    const isOwn = (kind: keyof Kinds) => own.some((each) => each[kind] !== undefined);
    const combined = only(least, (kind) => isOwn(kind) && (kind !== "later" || least.isOneTransition === true));
    outer.push({ folder, least: visit(folder, combined, own).reduce(leastOf, around) });
  }
}

/** `combined` of each folder, where all rules apply. */
export function shortest(rules: readonly FolderRules[]): ReadonlyMap<string, Kinds> {
  const result = new Map<string, Kinds>();
  walkFolders(rules, (folder, combined, own) => {
    result.set(folder, combined);
    return own;
  });
  return result;
}

export function only(rules: Kinds, isMeant: (kind: keyof Kinds) => boolean): Kinds {
  const chosen = kinds.filter((kind) => rules[kind] !== undefined && isMeant(kind));
  return Object.fromEntries(chosen.map((kind) => [kind, rules[kind]]));
}

function leastOf(least: Least, rule: Kinds): Least {
  const shorter = times.filter((kind) => (rule[kind] ?? Infinity) < (least[kind] ?? Infinity));
  return {
    ...least,
    ...Object.fromEntries(shorter.map((kind) => [kind, rule[kind]])),
    ...(rule.later && leastTransition(least, rule.later)),
  };
}

/** S3 takes the cheaper class, so a transition leaves nothing to do for those that are neither sooner nor cheaper. */
function leastTransition({ later: before, isOneTransition = false }: Least, next: LaterCount): Least {
  if (before === undefined || (next.afterMs <= before.afterMs && next.replicas <= before.replicas))
    return { later: next, isOneTransition: true };
  const afterMs = Math.min(before.afterMs, next.afterMs);
  const replicas = next.replicas < before.replicas ? next.replicas : before.replicas;
  const isUnchanged = afterMs === before.afterMs && replicas === before.replicas;
  return { later: { afterMs, replicas }, isOneTransition: isOneTransition && isUnchanged };
}
