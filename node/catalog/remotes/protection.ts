/**
 * What a protected backup withstands (decision 74). Only two changes wait: shorter settings, and the protection's end.
 * Any other request that would delete points is refused, and a removal leaves the store as it is.
 *
 *                  --protect               --no-protect              seven days
 *      (none) ───────────────► protected ───────────────► ending ───────────────► (none)
 *                                        ◄───────────────
 *                                            --protect
 */

import type { Moment, Protection, RemoteRecord } from "../model/remote-types.ts";
import { refuseProtected, refuseStillProtected } from "../model/stored-refusals.ts";
import type { CatalogView, Refusal } from "../model/types.ts";
import { readRemotes } from "./read-remotes.ts";

/** How long a change waits. It is also the least history of a protected backup, or new backups could replace all. */
export const protectionMs = 7 * 86_400_000;

type Kept = Pick<Protection, "historyMs" | "keepBackups">;

/** The fields of `set-remote` that concern a protection. */
interface Change {
  readonly isProtected?: boolean | undefined;
  readonly at?: number | undefined;
  readonly historyMs?: number | undefined;
  readonly settings?: { readonly keepBackups?: number | undefined } | undefined;
}

export function keptBy({ historyMs = 0, settings }: Pick<RemoteRecord, "historyMs" | "settings">): Kept {
  return { historyMs, keepBackups: settings.keepBackups };
}

function keepsLess(one: Kept, other: Kept): boolean {
  return one.historyMs < other.historyMs || one.keepBackups < other.keepBackups;
}

/** A protected point may need objects on any remote, so one protection guards all stores. */
export function readProtected(view: CatalogView): RemoteRecord | undefined {
  return readRemotes(view).find(({ protection }) => protection !== undefined);
}

/** Whether the removal of the remote leaves its store as it is. */
export function isDetaching(view: CatalogView, remote: RemoteRecord | undefined): boolean {
  return remote?.isDetaching === true || readProtected(view) !== undefined;
}

/** The answer to a request that would delete points at once. */
export function refuseIfProtected(remote: RemoteRecord | undefined): Refusal | undefined {
  if (remote?.protection === undefined) return undefined;
  return (remote.protection.ending === undefined ? refuseProtected : refuseStillProtected)(remote.name);
}

/** `changed` is `before` with the command's other fields. Turning the protection on cancels whatever waits. */
export function withProtection(
  before: RemoteRecord,
  changed: RemoteRecord,
  { isProtected, at = 0, historyMs, settings }: Change,
): RemoteRecord {
  const { protection } = before;
  if (protection === undefined) return isProtected ? { ...changed, protection: keptBy(changed) } : changed;
  const restored = isProtected && {
    historyMs: historyMs ?? (protection.historyMs || before.historyMs),
    settings: { ...changed.settings, keepBackups: settings?.keepBackups ?? protection.keepBackups },
  };
  const record = { ...changed, ...restored };
  const kept = keptBy(record);
  const now = { at, agedMs: before.agedMs ?? 0 };
  // Each further step down waits for the whole time.
  const shortening = keepsLess(kept, keptBy(before)) ? now : protection.shortening;
  const ending = protection.ending ?? (isProtected === false ? now : undefined);
  return {
    ...record,
    protection: {
      historyMs: Math.max(protection.historyMs, kept.historyMs),
      keepBackups: Math.max(protection.keepBackups, kept.keepBackups),
      shortening: keepsLess(kept, protection) ? shortening : undefined,
      ending: isProtected ? undefined : ending,
    },
  };
}

/** For cold storage when a protected backup is detached: nothing else records which objects its points need. */
export function withInheritedProtection(remote: RemoteRecord, at: number): RemoteRecord {
  return { ...remote, protection: { ...keptBy(remote), ending: { at, agedMs: remote.agedMs ?? 0 } } };
}

/** When each change that still waits was requested. */
export function waitsOf({ protection }: RemoteRecord): readonly Moment[] {
  return [protection?.shortening, protection?.ending].filter((since) => since !== undefined);
}

/** A clock may jump, so the time for which the cluster has run must prove the wait too. */
export function isOver(since: Moment | undefined, { agedMs = 0 }: RemoteRecord, nowMs: number): boolean {
  return since !== undefined && Math.min(nowMs - since.at, agedMs - since.agedMs) >= protectionMs;
}

/** Lets the changes take effect that have waited long enough. */
export function afterWaits(record: RemoteRecord, nowMs: number): RemoteRecord {
  const { shortening, ending } = record.protection ?? {};
  if (isOver(ending, record, nowMs)) return { ...record, protection: undefined };
  return isOver(shortening, record, nowMs) ? { ...record, protection: { ...keptBy(record), ending } } : record;
}
