/**
 * The level of a group: the rules by which its log is decided. It is in the catalog, and is raised by a command.
 *
 *   level   is that of                                brings
 *   1       data without a level: the first release   its rules, as they are
 *   2, 3    the later releases                        the rules of `featureLevels` that say so
 *   4       this build, not released                  likewise
 *
 * Every node decides an entry by the level of the group at that entry, and never by its own build: so nodes that had
 * applied different parts of the log when they were upgraded still come to the same catalog. The rules of a released
 * level never change; a new rule gets a name here, and a new level.
 */
import { DepositoError } from "../../base/errors.ts";

export const firstLevel = 1;
/** The level of this build: that of new groups if all their seeds know it, and the one that the leader raises others to. */
export const currentLevel = 4;

const featureLevels = {
  /** A node that is being removed keeps its replicas until silent nodes, too, have theirs. */
  silentNodesKeepReplicas: 2,
  /** A file's S3 tag satisfies preconditions as well as that of its bytes. */
  s3TagInPreconditions: 2,
  /** `Last-Modified` stays when only the replica count changes. */
  separateModifiedTime: 2,
  /** A file whose only replica was given up keeps that row until another holder can be named. */
  keepLastHolder: 2,
  /** Of replicas beyond the count, those on nodes that are up stay first, in the most zones. */
  zoneAwareTrimming: 3,
  /** A node can be added while another one is being removed. */
  addDuringRemoval: 3,
  /** The preconditions of an edit may name the file's bytes, as its record does. */
  contentTagInEdits: 3,
  /** A deposit of the bytes that are there, but for S3, which says all of an object at once, leaves the attributes that it does not name. */
  redepositKeepsAttributes: 3,
  /** A deposit lies on the nodes that have just taken it, also where the same bytes came by another one meanwhile: their nodes may be down. */
  keepFreshCopies: 3,
  /** Doors order repeated requests again that were refused for what only the door took for granted; older releases answer that. */
  retryStaleRefusals: 3,
  /** There are batches: changes of many files in one entry. */
  batchCommands: 3,
  /** The ids of a request's commands tell what else the request said, such as its conditions. */
  requestFingerprints: 3,
  /** The answers to an operator's changes of the members can be kept. */
  idempotentMemberChanges: 3,
  /** Files tell whether their count was asked for, so that rules leave it. */
  defaultCountFlag: 3,
  /** Files tell when the same bytes were last deposited again: by that, rules count their age. */
  renewalTime: 3,
  /** Whatever else of a file changes, its bytes keep the version and the time of their deposit. */
  versionOrigin: 3,
  /** Each folder has a row, and each name a history with delete markers and moves. The rules before that are in `released/`. */
  folderAndVersionRows: 4,
  /** A holder may keep a blob as hard links to the files of its parts, which older releases cannot read. */
  linkedBlobs: 4,
  /** Changes of files may carry a second, earlier time, by which locks and ages are judged. */
  expiryTime: 4,
  /** Recent commands and their answers are stored in log order, many to a row (`journal/`). */
  commandJournal: 4,
} as const satisfies Readonly<Record<string, number>>;

export type Feature = keyof typeof featureLevels;

/** Checks that this build knows the level. @throws {DepositoError} `data-directory-foreign`: only a newer build does. */
export function requireKnownLevel(level: number): number {
  if (level <= currentLevel) return level;
  throw new DepositoError(
    "data-directory-foreign",
    `the data is of a newer deposito: level ${level}, and this one knows levels up to ${currentLevel}; start a newer one`,
  );
}

/** Whether `feature` holds in a group of this level. */
export function hasFeature(level: number, feature: Feature): boolean {
  return level >= featureLevels[feature];
}

export function hasFolderAndVersionRows(level: number): boolean {
  return hasFeature(level, "folderAndVersionRows");
}

export function hasJournal(level: number): boolean {
  return hasFeature(level, "commandJournal");
}
