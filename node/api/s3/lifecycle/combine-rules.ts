import type { AgedReplicaCount, FolderRules, Rules } from "../../../catalog/tables/rules.ts";

export const durationKinds = ["removeAfterMs", "keepFormerMs", "endUploadsMs"] as const;
export const ruleKinds = [...durationKinds, "later"] as const;
/** The kinds of rules that a lifecycle can express. */
export type LifecycleActions = Pick<Rules, (typeof ruleKinds)[number]>;

/** Of each kind, the least of all rules that apply to a folder. */
interface Minimums extends LifecycleActions {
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
  visit: (folder: string, combined: LifecycleActions, own: readonly FolderRules[]) => readonly LifecycleActions[],
): void {
  const byFolder = Map.groupBy(rules, ({ folder }) => folder);
  const outer: { readonly folder: string; readonly minimums: Minimums }[] = [];
  // In this order, all folders that begin with a prefix follow it directly.
  for (const folder of [...byFolder.keys()].sort()) {
    while (!folder.startsWith(outer.at(-1)?.folder ?? "")) outer.pop();
    const inherited = outer.at(-1)?.minimums ?? {};
    const own = byFolder.get(folder) ?? [];
    const minimums = own.reduce(mergeMinimums, inherited);
    const isOwn = (kind: keyof LifecycleActions) => own.some((rule) => rule[kind] !== undefined);
    const combined = pickKinds(
      minimums,
      (kind) => isOwn(kind) && (kind !== "later" || minimums.isOneTransition === true),
    );
    outer.push({ folder, minimums: visit(folder, combined, own).reduce(mergeMinimums, inherited) });
  }
}

/** `combined` of each folder, where all rules apply. */
export function combineRules(rules: readonly FolderRules[]): ReadonlyMap<string, LifecycleActions> {
  const result = new Map<string, LifecycleActions>();
  walkFolders(rules, (folder, combined, own) => {
    result.set(folder, combined);
    return own;
  });
  return result;
}

export function pickKinds(
  rules: LifecycleActions,
  predicate: (kind: keyof LifecycleActions) => boolean,
): LifecycleActions {
  const chosen = ruleKinds.filter((kind) => rules[kind] !== undefined && predicate(kind));
  return Object.fromEntries(chosen.map((kind) => [kind, rules[kind]]));
}

function mergeMinimums(minimums: Minimums, rule: LifecycleActions): Minimums {
  const shorter = durationKinds.filter((kind) => (rule[kind] ?? Infinity) < (minimums[kind] ?? Infinity));
  return {
    ...minimums,
    ...Object.fromEntries(shorter.map((kind) => [kind, rule[kind]])),
    ...(rule.later && mergeTransition(minimums, rule.later)),
  };
}

/** S3 takes the cheaper class, so a transition leaves nothing to do for those that are neither sooner nor cheaper. */
function mergeTransition({ later: previous, isOneTransition = false }: Minimums, next: AgedReplicaCount): Minimums {
  if (previous === undefined || (next.afterMs <= previous.afterMs && next.replicas <= previous.replicas))
    return { later: next, isOneTransition: true };
  const afterMs = Math.min(previous.afterMs, next.afterMs);
  const replicas = next.replicas < previous.replicas ? next.replicas : previous.replicas;
  const isUnchanged = afterMs === previous.afterMs && replicas === previous.replicas;
  return { later: { afterMs, replicas }, isOneTransition: isOneTransition && isUnchanged };
}
