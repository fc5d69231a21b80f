import type { BatchEffect } from "../../catalog/journal/batch-responses.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { PreviousAttempt } from "../request/batch-idempotency.ts";
import type { FileChange } from "./types.ts";

/** The files that the change is of. */
export function namesOf(change: FileChange): readonly FileName[] {
  return change.type === "edit" && change.newName !== undefined ? [change.name, change.newName] : [change.name];
}

/**
 * What came of each change when the request was carried out before, by what came of its files. Changes of one file follow each other: of
 * those that were not made, only the ones behind the last that was are still to be decided.
 */
export function storedEffects(
  changes: readonly FileChange[],
  effects: PreviousAttempt["effects"] = new Map(),
): ReadonlyMap<FileChange, BatchEffect | "refused"> {
  const known = new Map<FileChange, BatchEffect | "refused">();
  const remaining = new Map<FileName, readonly BatchEffect[]>();
  const removed = new Set<FileName>();
  for (const change of changes) {
    const { type, name } = change;
    const all = remaining.get(name) ?? effects.get(name) ?? [];
    const at = all.findIndex((effect) => matchesEffect(change, effect));
    // Who removes a file twice has nothing more to remove, whoever has made it since.
    const effect = type === "remove" && removed.has(name) ? "done" : all[at];
    if (at >= 0) remaining.set(name, all.slice(at + 1));
    if (effect !== undefined) known.set(change, effect);
    if (effect === "done") removed.add(name);
    else for (const each of namesOf(change)) removed.delete(each);
  }
  const changed = new Set<FileName>();
  for (const change of known.size === 0 ? [] : changes.toReversed()) {
    const names = namesOf(change);
    if (known.has(change)) for (const name of names) changed.add(name);
    else if (names.some((name) => changed.has(name))) known.set(change, "refused");
  }
  return known;
}

function matchesEffect({ type }: FileChange, effect: BatchEffect): boolean {
  if (type === "remove") return effect === "done";
  return (type === "edit") === (effect === "edited") && effect !== "done";
}
