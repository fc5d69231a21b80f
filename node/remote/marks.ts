/**
 * Marks tell a cluster from its copies, which have the same id and keys. A mark is an empty object,
 * `marks/<sequence>-<random>`. The log records each one before it is written, and the next one only after that:
 *
 *   the newest on the remote is           the cluster
 *   its current or its previous mark      owns the remote
 *   another one                           is a copy, was rolled back, or was replaced
 *   older than those, or there is none    owns a remote that has lost objects
 *
 * No mark is ever overwritten, so a request that arrives late does no harm, and the store needs no conditional writes.
 * Two copies that advance at the same moment both see the greater name afterwards. Stores bill listings, so a check
 * that permits no deletion may leave that to the next check, as if the other copy had advanced a moment later.
 *
 * The one that advances first need not be the original. So the other leaves an objection, the empty object
 * `marks/objection-<era>`, which the owner sees in the same listing. An era is the leading digits of a sequence. An
 * operator's take-over starts a new one: it says which cluster counts, so earlier objections are void.
 */

import { DepositoError } from "../base/errors.ts";
import type { ClusterId } from "../base/ids.ts";
import type { RandomSource } from "../base/random-source.ts";
import { sequenceDigits, sequenceOf } from "../catalog/remotes/backups.ts";
import { listObjects, marksPrefix } from "./layout.ts";
import type { MirrorClaim } from "./owner.ts";
import { usingReserve } from "./reserve-objects.ts";
import type { RemoteStore } from "./types.ts";

export interface Mark {
  readonly name: string;
  /** The newest mark on the remote when this one was recorded. */
  readonly previous: string | undefined;
  /** A restored cluster has the mark of its predecessor. */
  readonly clusterId: ClusterId;
}

/** Why a new mark is recorded. */
export type MarkCause = "change" | "loss" | "take-over";

/** What the cluster's log says about one remote. */
export interface MarkLog {
  /** Set if the store is a mirror. */
  readonly mirror?: (() => MirrorClaim) | undefined;
  /** Whether a later mark in the same era must be that of a copy, which gives way. */
  readonly isOriginal?: (() => boolean) | undefined;
  isReadOnly(): boolean;
  wasForeign(): boolean;
  /** Whether this cluster steps aside for one that has taken over the remote. */
  isStandby(): boolean;
  noteForeign(isForeign: boolean): Promise<void>;
  /** Records that a copy objects in the era of `own`. */
  noteObjection(own: Mark | undefined): Promise<void>;
  /** Records that no other cluster needs what is on the remote. */
  noteProof(): Promise<void>;
  current(): Mark | undefined;
  /** Whether the catalog has changed since the current mark. */
  hasChanged(): boolean;
  barrier(): Promise<void>;
  /** Does nothing unless the current mark is still `after`. */
  record(mark: Mark, after: Mark | undefined, cause: MarkCause): Promise<void>;
}

export interface MarkContext {
  readonly store: RemoteStore;
  readonly log: MarkLog;
  readonly clusterId: ClusterId;
  readonly random: RandomSource;
  readonly signal: AbortSignal;
}

/** The remote's marks, and the one that the log had when they were listed. */
export interface Marks {
  readonly own: Mark | undefined;
  /** In ascending order, without those before `own.previous`. */
  readonly listed: readonly string[];
  /** Whether there is an objection in the era of `own`. */
  readonly hasObjection: boolean;
}

const markPattern = /^\d{15}-[0-9a-f-]{36}$/;
/** One mark a second takes 31 years to reach the next era. */
const marksPerEra = 1e9;
/** Far enough that the predecessor cannot pass the new mark before it has seen it. */
const successorStep = 1000;
const maxAttempts = 5;
const maxListedPages = 10;
const noBytes = new Uint8Array(0);

export function eraOf(name: string | undefined): number {
  return Math.floor(sequenceOf(name) / marksPerEra);
}

/** Sorts after every mark. */
function objectionKey(own: Mark | undefined): string {
  return `${marksPrefix}objection-${eraOf(own?.name)}`;
}

/** @throws {DepositoError} `node-busy` if other nodes keep advancing the mark; the errors of `RemoteStore` */
export async function readMarks({ store, log, signal }: MarkContext): Promise<Marks> {
  for (let attempts = 0; attempts < maxAttempts; attempts++) {
    const own = log.current();
    // A bucket with versions lists slowly across the many marks that were deleted.
    const after = own && marksPrefix + (own.previous ?? own.name).slice(0, sequenceDigits);
    const pages = await Array.fromAsync(listObjects(store, marksPrefix, signal, maxListedPages, after));
    const keys = pages.flat().map(({ key }) => key);
    const listed = keys.map((key) => key.slice(marksPrefix.length)).filter((name) => markPattern.test(name));
    // This node's catalog may be behind.
    if (listed.at(-1) !== own?.name) await log.barrier();
    if (log.current()?.name === own?.name) return { own, listed, hasObjection: keys.includes(objectionKey(own)) };
  }
  throw busyError();
}

/** Whether the remote has marks, and the newest is this cluster's. */
export function hasOwnMark({ clusterId }: MarkContext, { own, listed }: Marks): boolean {
  const newest = listed.at(-1);
  return newest !== undefined && own?.clusterId === clusterId && [own.name, own.previous].includes(newest);
}

/** Whether a copy or a successor has the newest mark, and no operator has said so. */
export function hasCopysMark(context: MarkContext, marks: Marks): boolean {
  const { own, listed } = marks;
  const isRestored = own !== undefined && own.clusterId !== context.clusterId;
  return listed.length > 0 && !hasOwnMark(context, marks) && !isRestored && eraOf(listed.at(-1)) === eraOf(own?.name);
}

/** @throws the errors of `RemoteStore` */
export async function objectToCopy(context: MarkContext, marks: Marks): Promise<void> {
  const { store, signal } = context;
  if (hasCopysMark(context, marks) && !marks.hasObjection)
    await usingReserve(store, signal, () => store.put(objectionKey(marks.own), noBytes, signal));
}

/** @throws {DepositoError} `remote-foreign` if the newest mark is not this cluster's */
export function requireOwnMark(context: MarkContext, marks: Marks): void {
  if (marks.listed.length === 0 || hasOwnMark(context, marks)) return;
  throw new DepositoError(
    "remote-foreign",
    `another server, or this one before a rollback, has written there, so this cluster only reads: if the other one is gone for good, run deposito remote set NAME --take-over`,
  );
}

/**
 * Writes the current mark if the remote lacks it, and then a new one if there is a cause. Returns a mark that is there.
 * It lists the marks again after the new one, unless `isListingEnough` then says that `marks` will do.
 * @throws {DepositoError} like `readMarks` and `requireOwnMark`
 */
export async function advanceMark(
  context: MarkContext,
  marks: Marks,
  hasLostObjects: boolean,
  isListingEnough: () => boolean,
): Promise<string | undefined> {
  const { log, clusterId } = context;
  const { own, listed } = marks;
  requireOwnMark(context, marks);
  const isLost = listed.length === 0 && own?.previous !== undefined;
  const isPending = own?.clusterId === clusterId && listed.at(-1) !== own.name && !isLost;
  if (isPending) await writeMark(context);
  if (!isLost && !hasLostObjects && own?.clusterId === clusterId && !log.hasChanged()) return own.name;
  const previous = isPending ? own.name : listed.at(-1);
  const mark = { name: nameOf(context, sequenceOf(own?.name) + 1), previous, clusterId };
  await log.record(mark, own, isLost || hasLostObjects ? "loss" : "change");
  const isRoutine = !hasLostObjects && own !== undefined && listed.at(-1) === own.name;
  return await writeMark(context, () => (isRoutine && isListingEnough() ? listed : undefined));
}

/**
 * Writes a restored cluster's first mark. It stays in the era, because a predecessor that seemed dead may only be quiet.
 * @throws {DepositoError} like `advanceMark`
 */
export function succeedMark(context: MarkContext): Promise<void> {
  return overtake(context, "take-over", (newest) => newest + successorStep);
}

/** Writes the first mark of a new era, on an operator's word. @throws {DepositoError} like `advanceMark` */
export async function takeOverMark(context: MarkContext, cause: MarkCause = "take-over"): Promise<void> {
  await overtake(context, cause, (newest) => (Math.floor(newest / marksPerEra) + 1) * marksPerEra);
  await context.log.noteProof();
}

async function overtake(context: MarkContext, cause: MarkCause, after: (newest: number) => number): Promise<void> {
  const { log, clusterId } = context;
  for (let attempts = 0; attempts < maxAttempts; attempts++) {
    const marks = await readMarks(context);
    const { own, listed } = marks;
    // Another node may be about to write the current mark. It would pass for a copy's unless it is the previous one.
    const isPending =
      own?.clusterId === clusterId && listed.at(-1) !== own.name && (listed.length === 0 || hasOwnMark(context, marks));
    if (isPending) await writeMark(context);
    const previous = isPending ? own.name : listed.at(-1);
    const sequence = after(Math.max(sequenceOf(previous), sequenceOf(own?.name)));
    await log.record({ name: nameOf(context, sequence), previous, clusterId }, own, cause);
    // Otherwise another check has advanced the mark first, and the log has ignored this one.
    if (sequenceOf(log.current()?.name) >= sequence) return void (await writeMark(context));
  }
  throw busyError();
}

function busyError(): DepositoError {
  return new DepositoError("node-busy", "other nodes are writing the remote's mark: try again");
}

async function writeMark(context: MarkContext, knownMarks?: () => readonly string[] | undefined): Promise<string> {
  const { store, log, signal } = context;
  const mark = log.current();
  if (mark?.clusterId !== context.clusterId)
    throw new DepositoError("node-busy", "the remote was changed meanwhile: try again");
  await usingReserve(store, signal, () => store.put(marksPrefix + mark.name, noBytes, signal));
  const replaced = (knownMarks?.() ?? (await confirmMark(context, mark))).filter((name) => name < mark.name);
  if (replaced.length > 0)
    await store.delete(
      replaced.map((name) => marksPrefix + name),
      signal,
    );
  return mark.name;
}

/** Returns the listed marks, or none if `mark` is not among them. */
async function confirmMark(context: MarkContext, mark: Mark): Promise<readonly string[]> {
  const marks = await readMarks(context);
  requireOwnMark(context, marks);
  return marks.listed.includes(mark.name) ? marks.listed : [];
}

function nameOf({ random }: MarkContext, sequence: number): string {
  return `${String(sequence).padStart(sequenceDigits, "0")}-${random.uuid()}`;
}
