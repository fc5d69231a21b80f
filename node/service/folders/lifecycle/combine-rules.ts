/**
 * Computes the combined effect of overlapping S3 lifecycle rules on each folder. In S3, every rule whose prefix matches
 * applies, and the earliest action wins. `folder-rules.ts` uses the result to translate between lifecycle rules and
 * folder rules.
 */

import type { RemoteId } from "../../../catalog/model/remote-types.ts";
import { type AgedReplicaCount, type FolderRules, lifecycleKinds } from "../../../catalog/tables/rules.ts";

export const durationKinds = ["removeAfterMs", "s3VersionsMs", "endUploadsMs"] as const;
/** A change of the storage class. See `folder-rules.ts` for one to a remote. */
export interface Transition extends AgedReplicaCount {
  readonly remote?: RemoteId;
}
export interface TransitionRules extends FolderRules {
  readonly later?: Transition | undefined;
}
/** The kinds of folder rule that an S3 lifecycle configuration can express. */
export type LifecycleActions = Pick<TransitionRules, (typeof lifecycleKinds)[number]>;

/** For each kind of rule, the minimum over all rules that apply to a folder. */
interface Minimums extends LifecycleActions {
  /** Whether a single rule has both the shortest delay and the lowest replica count in `later`. */
  readonly isOneTransition?: boolean;
}

/**
 * Visits each folder once, after the folders that contain it, in O(n log n).
 *
 * `combined` is what S3 would do with the folder's files, limited to the kinds for which the folder has its own rule.
 * It omits `later` if no single change of the replica count has the same effect. `visit` returns the folder's rules
 * that its subfolders inherit.
 */
export function walkFolders(
  rules: readonly FolderRules[],
  visit: (folder: string, combined: LifecycleActions, own: readonly FolderRules[]) => readonly LifecycleActions[],
): void {
  const byFolder = Map.groupBy(rules, ({ folder }) => folder);
  const outer: { readonly folder: string; readonly minimums: Minimums }[] = [];
  // In sorted order, a folder is directly followed by all folders that have it as a prefix.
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

/** Returns each folder's `combined` actions (see `walkFolders`), with every rule inherited by subfolders. */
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
  const chosen = lifecycleKinds.filter((kind) => rules[kind] !== undefined && predicate(kind));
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

/**
 * S3 prefers the cheaper storage class, so a transition supersedes every other one that is neither earlier nor cheaper.
 * A remote is cheaper than a single replica on a node.
 */
function mergeTransition({ later: previous, isOneTransition = false }: Minimums, next: Transition): Minimums {
  const supersedes = (one: Transition, other: Transition) =>
    one.afterMs <= other.afterMs &&
    one.replicas <= other.replicas &&
    (one.remote !== undefined || other.remote === undefined);
  if (previous === undefined || supersedes(next, previous)) return { later: next, isOneTransition: true };
  if (supersedes(previous, next)) return { later: previous, isOneTransition };
  const afterMs = Math.min(previous.afterMs, next.afterMs);
  const replicas = next.replicas < previous.replicas ? next.replicas : previous.replicas;
  return { later: { afterMs, replicas }, isOneTransition: false };
}
