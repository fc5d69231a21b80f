/**
 * Decides which versions a key has when the disks of a set disagree. A disk that was away keeps deleted versions and
 * lacks new ones until MinIO heals it.
 */

import { UnreadableError } from "../problems.ts";
import type { VersionRecord } from "./xl-meta.ts";

/** The directories of the disks that share their keys, in MinIO's order. A missing disk is undefined. */
export type ErasureSet = readonly (string | undefined)[];

/** What one disk says about a key: its versions, newest first and possibly none, or why that is unknown. */
export type DiskView = readonly VersionRecord[] | UnreadableError;

export interface AgreedVersion {
  /** The metadata that most disks have. */
  readonly record: VersionRecord;
  /** For each disk of the set: its record of this version, why that is unknown, or undefined if it has none. */
  readonly copies: readonly (VersionRecord | UnreadableError | undefined)[];
  /** Set if the disks show neither that the version exists as `record` says, nor that it was deleted. */
  readonly doubt: UnreadableError | undefined;
}

/** A write succeeds on more than half of the disks, so any half knows of it. MinIO reads nothing with fewer. */
export function isReadable(set: ErasureSet): boolean {
  return 2 * set.filter((disk) => disk !== undefined).length >= set.length;
}

/** Whether what some disks of a set have was deleted while they were away, or never written to enough of them. */
export function isLeftOver(counts: {
  readonly having: number;
  readonly lacking: number;
  readonly all: number;
}): boolean {
  return 2 * counts.lacking >= counts.all && counts.lacking > counts.having;
}

/** Returns the versions, oldest first. @throws {UnreadableError} if too few disks say anything about the key */
export function agreedVersions(views: readonly DiskView[]): AgreedVersion[] {
  const unknowns = views.map((view) => (view instanceof UnreadableError ? view : undefined));
  const lists = views.map((view) => (view instanceof UnreadableError ? [] : view));
  const faults = unknowns.filter((fault) => fault !== undefined);
  const writes = new Map<string, (VersionRecord | UnreadableError | undefined)[]>();
  // Versions with equal times keep the order of the disk that is most up to date.
  for (const [disk, list] of byAgreement(lists))
    for (const record of list) {
      const copies = writes.get(writeOf(record)) ?? [...unknowns];
      copies[disk] = record;
      writes.set(writeOf(record), copies);
    }
  const candidates = [...writes.values()].flatMap((copies) => judge(copies, faults[0]) ?? []);
  const cause = faults.find(({ kind }) => kind !== "missing-disk") ?? faults[0];
  if (cause !== undefined && candidates.length === 0 && faults.length >= views.length / 2) throw cause;
  candidates.sort((a, b) => Number(b.record.modifiedAtNs - a.record.modifiedAtNs));
  // An overwrite reuses the id `null`. The newest write counts, unless it is in doubt and an older one is not.
  const byId = Map.groupBy(candidates, ({ record }) => record.id);
  const winners = new Set([...byId.values()].map((rivals) => rivals.find(({ doubt }) => !doubt) ?? rivals[0]));
  return candidates.filter((version) => winners.has(version) && (version.doubt || !version.record.isHidden)).reverse();
}

export function isRecord(copy: AgreedVersion["copies"][number]): copy is VersionRecord {
  return copy !== undefined && !(copy instanceof UnreadableError);
}

/** Identifies the write that made a version. Changes of tags and locks keep it. */
function writeOf({ id, modifiedAtNs, layout }: VersionRecord): string {
  return `${id} ${modifiedAtNs} ${layout?.dataFolder} ${layout?.dataShardCount}`;
}

/** The lists with their disks' positions, first those that most disks share. */
function byAgreement(lists: readonly (readonly VersionRecord[])[]): [number, readonly VersionRecord[]][] {
  const texts = lists.map((list) => list.map(({ signature }) => signature).join());
  const votes = (disk: number): number => texts.filter((text) => text === texts[disk]).length;
  return [...lists.entries()].sort(([a], [b]) => votes(b) - votes(a));
}

/** Undefined if the version was deleted, or its write failed. */
function judge(copies: AgreedVersion["copies"], fault: UnreadableError | undefined): AgreedVersion | undefined {
  const records = copies.filter(isRecord);
  const variants = [...Map.groupBy(records, ({ signature }) => signature).values()];
  const [common = [], second = []] = variants.sort((a, b) => b.length - a.length);
  const record = common[0] as VersionRecord;
  const { layout } = record;
  // MinIO's read quorum is the number of data shards, and half of the disks for a version without bytes.
  const hasBytes = layout?.parts.some(({ storedBytes }) => storedBytes > 0);
  const hasQuorum = records.length >= (layout && hasBytes ? layout.dataShardCount : copies.length / 2);
  const lacking = copies.filter((copy) => copy === undefined).length;
  if (!hasQuorum && isLeftOver({ having: records.length, lacking, all: copies.length })) return undefined;
  // Among all disks, a tie is an update that failed, so either side is right. Otherwise it may hide a newer lock.
  if (hasQuorum && (fault === undefined || common.length > second.length)) return { record, copies, doubt: undefined };
  const reason = `only ${common.length} of ${copies.length} disks agree on this version`;
  return { record, copies, doubt: new UnreadableError(fault?.kind ?? "damaged", reason) };
}
