/**
 * The level of a group: the rules by which its log is decided. It is in the catalog, and is raised by a command.
 *
 *   level   is that of                                brings
 *   1       data without a level: the first release   its rules, as they are
 *   2, 3    the later releases                        the rules of `levelOf` that say so
 *   4       this build, not released                  likewise
 *
 * Every node decides an entry by the level of the group at that entry, and never by its own build: so nodes that had
 * applied different parts of the log when they were upgraded still come to the same catalog. The rules of a released
 * level never change; a new rule gets a name here, and a new level.
 */
import { DepositoError } from "../base/errors.ts";

export const firstLevel = 1;
/** The level of this build: that of new groups if all their seeds know it, and the one that the leader raises others to. */
export const currentLevel = 4;

const levelOf = {
  /** A node that is being removed keeps its replicas until silent nodes, too, have theirs. */
  "silent nodes count": 2,
  /** A file's S3 tag satisfies preconditions as well as that of its bytes. */
  "a file has S3's tag too": 2,
  /** `Last-Modified` stays when only the replica count changes. */
  "what readers get has a time of its own": 2,
  /** A file whose only replica was given up keeps that row until another holder can be named. */
  "a file keeps its last row": 2,
  /** Of replicas beyond the count, those on nodes that are up stay first, in the most zones. */
  "zones choose what stays": 3,
  /** A node can be added while another one is being removed. */
  "room can always be added": 3,
  /** The preconditions of an edit may name the file's bytes, as its record does. */
  "an edit may name the bytes": 3,
  /** A deposit of the bytes that are there, but for S3, which says all of an object at once, leaves the attributes that it does not name. */
  "the same bytes keep what is not said": 3,
  /** A deposit lies on the nodes that have just taken it, also where the same bytes came by another one meanwhile: their nodes may be down. */
  "bytes that came are kept": 3,
  /** Doors order repeated requests again that were refused for what only the door took for granted; older releases answer that. */
  "wrong looks are no answers": 3,
  /** There are batches: changes of many files in one entry. */
  "one entry changes many files": 3,
  /** The ids of a request's commands tell what else the request said, such as its conditions. */
  "ids tell terms apart": 3,
  /** The answers to an operator's changes of the members can be kept. */
  "changes of members count once": 3,
  /** Files tell whether their count was asked for, so that rules leave it. */
  "a usual count is known as such": 3,
  /** Files tell when the same bytes were last deposited again: by that, rules count their age. */
  "files tell when they were renewed": 3,
  /** Whatever else of a file changes, its bytes keep the version and the time of their deposit. */
  "files tell what brought their bytes": 3,
  /** Each folder has a row, and each name a history with delete markers and moves. The rules before that are in `released/`. */
  "folders and histories are stored": 4,
  /** A holder may keep a blob as hard links to the files of its parts, which older releases cannot read. */
  "blobs may be linked": 4,
  /** Changes of files may carry a second, earlier time, by which locks and ages are judged. */
  "commands have an expiry time": 4,
  /** Recent commands and their answers are stored in log order, many to a row (`journal/`). */
  "recent commands are journalled": 4,
} as const satisfies Readonly<Record<string, number>>;

export type Rule = keyof typeof levelOf;

/** Checks that this build knows the level. @throws {DepositoError} `data-directory-foreign`: only a newer build does. */
export function knownLevel(level: number): number {
  if (level <= currentLevel) return level;
  throw new DepositoError(
    "data-directory-foreign",
    `the data is of a newer deposito: level ${level}, and this one knows levels up to ${currentLevel}; start a newer one`,
  );
}

/** Whether `rule` holds in a group of this level. */
export function holdsAt(level: number, rule: Rule): boolean {
  return level >= levelOf[rule];
}

export function hasStoredModel(level: number): boolean {
  return holdsAt(level, "folders and histories are stored");
}

export function hasJournal(level: number): boolean {
  return holdsAt(level, "recent commands are journalled");
}
