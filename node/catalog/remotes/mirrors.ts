/**
 * What the backup's list of mirrors means. A mirror is a copy of the backup's objects in another store, so no file
 * record names it, and its row has only its place and the backups that it holds (decision 73).
 *
 *                 promote               caught up                 has every backup
 *      active ───────────────► promoting ─────────► switching ────────────────────► the backup
 *        │    ◄───────────────           ◄─────────
 *        │         cancel                   fails
 *        └── remove and delete ──► emptying ──► (none)
 *
 * While a mirror is `switching`, the backup takes no new object and no new backup.
 */

import {
  evidenceOf,
  type MirrorId,
  type MirrorRecord,
  placeOf,
  type RemoteBackup,
  type RemoteId,
  type RemoteRecord,
} from "../model/remote-types.ts";
import type { CatalogView } from "../model/types.ts";
import { isFinished, isWhole } from "./backups.ts";
import { readRemote, readRemotes } from "./read-remotes.ts";

export interface FoundMirror {
  readonly backup: RemoteRecord;
  readonly mirror: MirrorRecord;
}

export function readMirrors(view: CatalogView): readonly FoundMirror[] {
  return readRemotes(view).flatMap((backup) => (backup.mirrors ?? []).map((mirror) => ({ backup, mirror })));
}

export function readMirror(view: CatalogView, id: MirrorId): FoundMirror | undefined {
  return readMirrors(view).find(({ mirror }) => mirror.id === id);
}

/** Ignores case, as the names of remotes do. */
export function readMirrorByName(view: CatalogView, name: string): FoundMirror | undefined {
  return readMirrors(view).find(({ mirror }) => mirror.name.toLowerCase() === name.toLowerCase());
}

/** The backup, cold storage and the mirrors. */
export function readStores(view: CatalogView): readonly RemoteRecord[] {
  return [...readRemotes(view), ...readMirrors(view).map(mirrorAsRemote)];
}

export function readStore(view: CatalogView, id: RemoteId): RemoteRecord | undefined {
  const found = readMirror(view, id);
  return found ? mirrorAsRemote(found) : readRemote(view, id);
}

/** The mirror as a remote without files, for the code that serves any store. */
export function mirrorAsRemote({ backup, mirror }: FoundMirror): RemoteRecord {
  const { sealedKeys, keyCheck, historyMs, agedMs, isReadOnly } = backup;
  const { id, changedBy, backups } = mirror;
  const settings = { ...backup.settings, maxBytesPerSecond: mirror.settings.maxBytesPerSecond };
  return {
    ...placeOf(mirror),
    ...evidenceOf(mirror),
    isReadOnly,
    id,
    state: "active",
    changedBy,
    backups,
    sealedKeys,
    keyCheck,
    settings,
    historyMs,
    agedMs,
  };
}

export function isSwitching({ mirrors = [] }: RemoteRecord): boolean {
  return mirrors.some(({ state }) => state === "switching");
}

/**
 * The finished backups that the mirror lacks and can get, oldest first. Those from an awaited one on must wait: its
 * cover will change, and only then shows which blobs it needs.
 */
export function uncopiedBackups({ backup, mirror }: FoundMirror): readonly RemoteBackup[] {
  const before = backup.backups.find(({ isAwaited }) => isAwaited)?.index ?? Number.POSITIVE_INFINITY;
  const copied = new Set(mirror.backups.map(({ id }) => id));
  return backup.backups.filter(
    (each) =>
      isFinished(each) && (each.finishedAtIndex ?? each.index) <= before && !each.isAwaited && !copied.has(each.id),
  );
}

/** Gives the mirror the time since which it has lacked a whole backup that is newer than its own. */
export function withLag(mirror: MirrorRecord, backups: readonly RemoteBackup[], before?: MirrorRecord): MirrorRecord {
  const newestIndex = (of?: MirrorRecord) => of?.backups.findLast(isWhole)?.index ?? 0;
  const lacking = backups.find((each) => isWhole(each) && each.index > newestIndex(mirror));
  // Thinning may remove the first that it lacked.
  const earlier = newestIndex(mirror) <= newestIndex(before) ? mirror.behindSince : undefined;
  return { ...mirror, behindSince: lacking && (earlier ?? Math.max(lacking.at, mirror.addedAt)) };
}
