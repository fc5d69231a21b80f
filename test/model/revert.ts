/** Implements reverts in the reference model. The oracle is a snapshot of the files at that time, not the history. */
import assert from "node:assert/strict";
import { returnBucket } from "./deleted-buckets.ts";
import { type Actor, bucketOf, type Name, names, type Step } from "./steps.ts";
import { canAccess, canBeScratch, Refusal, refuseIf, type Store, type Version } from "./store.ts";

export interface Snapshot {
  readonly at: number;
  readonly files: Partial<Record<Name, { readonly serial: number; readonly size: number }>>;
}

export interface RevertResponse {
  readonly lostNames?: readonly string[];
  readonly completeSince?: string;
}

export function snapshotOf(store: Store): Snapshot {
  const files = names.flatMap((name) => store.current(name) ?? []);
  // Steps are a second apart.
  return {
    at: store.now + 500,
    files: Object.fromEntries(files.map(({ name, serial, size }) => [name, { serial, size }])),
  };
}

export function restore(store: Store, { name, version }: Step<"restore">, by: Actor): void {
  const source = store.follow(store.pick("http", name, version)?.serial);
  if (source === undefined || !canAccess(by, source.name)) throw new Refusal("no such version");
  if (source === store.current(name)) return;
  refuseIf(wouldDestroy(store, name), "the current bytes would not be kept");
  applyChanges(store, [{ name, source }], (each) => each === name);
}

export function revert(
  store: Store,
  step: Step<"revertFile" | "revertFolder">,
  { at, files }: Snapshot,
  response: RevertResponse | undefined,
): void {
  const { by = "owner" } = step;
  const isInside = (name: Name) =>
    canAccess(by, name) && ("name" in step ? name === step.name : name.startsWith(step.folder));
  const isComplete = response?.completeSince === undefined || Date.parse(response.completeSince) <= at;
  const changes: Change[] = [];
  for (const name of names.filter(isInside)) {
    const [then, file] = [files[name], store.current(name)];
    const found = store.follow(then?.serial);
    const source = found !== undefined && canAccess(by, found.name) ? found : undefined;
    const isGone = then !== undefined && source === undefined;
    const isSame = !isGone && store.isAsItWas(source, file);
    if (response?.lostNames?.includes(name) === true) {
      // Where the history is incomplete, a name that had no file is indistinguishable from one whose file left no
      // trace.
      const isUnknown = then === undefined && (!isComplete || store.state.forgotten.has(name));
      assert.ok(
        isGone || isUnknown || (!isSame && wouldDestroy(store, name)),
        `${name} is reported as lost, but can be reverted`,
      );
      continue;
    }
    if (response !== undefined && isGone && then.size !== file?.size)
      assert.ok(!isComplete, `the content of ${name} is gone, but the revert reports that it is complete`);
    if (!isSame) changes.push({ name, source });
  }
  applyChanges(store, changes, isInside);
}

interface Change {
  readonly name: Name;
  /** Undefined if the name had no file. */
  readonly source: Version | undefined;
}

function wouldDestroy(store: Store, name: Name): boolean {
  return store.current(name) !== undefined && !store.bucket(name).versioned && !store.keepsUndo(name);
}

/** Applies all changes atomically, so files can swap names. */
function applyChanges(store: Store, changes: readonly Change[], isInside: (name: Name) => boolean): void {
  for (const { name, source } of changes) if (source !== undefined) returnBucket(store, bucketOf(name));
  const replaced = changes.flatMap(({ name }) => store.current(name) ?? []);
  const planned = changes.map(({ name, source }) => {
    if (source === undefined) return { name };
    const isPublic = store.staysPublic(source, name);
    const isS3Version = source.s3 !== undefined && store.bucket(source.name).versioned === true;
    const isNeeded = source.endedAt === undefined && changes.every((change) => change.name !== source.name);
    const moves =
      isInside(source.name) && !isS3Version && !isNeeded && !store.isBelowFloor(source.requestedReplicas, name);
    const requestedReplicas = moves ? source.requestedReplicas : store.countOfCopy(source, name);
    // What is not moved is copied, and a copy is a new file.
    const encryption = source.encryption ?? (moves ? undefined : store.defaultEncryption(name));
    const content = { ...source, requestedReplicas, encryption, isPublic, retention: undefined, hold: undefined };
    if (moves && source.endedAt === undefined) content.sourceModifiedAt ??= source.modifiedAt;
    const movedFrom = moves && source.name !== name ? { name: source.name, serial: source.serial } : undefined;
    return { name, content, movedFrom, pointer: moves ? store.moveOut(source, name) : undefined };
  });
  for (const { name, content, movedFrom, pointer } of planned) {
    if (content === undefined && store.current(name) === undefined) continue;
    assert.ok(!wouldDestroy(store, name), `the revert destroys the current bytes of ${name}`);
    if (content === undefined) store.remove(name, true);
    else {
      const version = store.addVersion(name, content, true, pointer && store.countAfterMove(content, name));
      version.movedFrom = movedFrom;
      version.isScratch = pointer !== undefined && content.isScratch && canBeScratch(name, content.size);
      if (pointer !== undefined) pointer.to = version.serial;
    }
  }
  // What a revert replaces must fit beside everything that cannot be evicted.
  const undo = store.versions().filter((version) => replaced.includes(version) && version.s3 === undefined);
  const neededBytes = undo.reduce((sum, { size }) => sum + size, store.usedBytes(false) + store.partBytes());
  refuseIf(undo.length > 0 && neededBytes > store.state.quota, "quota");
}
