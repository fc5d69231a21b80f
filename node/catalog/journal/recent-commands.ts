/**
 * Looks up recently applied commands by id, which is how retries and duplicates are detected. It reads the rows that
 * `journal.ts` writes, at any cluster level.
 */
import type { CommandId, LogIndex } from "../../base/ids.ts";
import { uuidSizeBytes } from "../codec/uuid-bytes.ts";
import type { Proposal } from "../commands/command-types.ts";
import { hasJournal } from "../model/level.ts";
import { refuse } from "../model/preconditions.ts";
import type { CatalogReader, CatalogView, Outcome } from "../model/types.ts";
import { commandKey, commandRows, commandSlotOf, levelKey, recentCommandsRange } from "../tables/keys.ts";
import { readLevel } from "../tables/read-rows.ts";
import {
  checkedRow,
  commandAt,
  findInRow,
  legacyRecordBytes,
  newerOf,
  type RecentCommand,
  recordBytes,
} from "./command-rows.ts";
import { findLegacyCommand } from "./legacy-commands.ts";
import { commandRing } from "./ring.ts";

/** Whether the command was applied. May be false if that was longer ago than the window. */
export function isRecentCommand(view: CatalogView, id: CommandId): boolean {
  return indexOfCommand(view, id) !== undefined;
}

/** The log index at which the command was applied; undefined if it was not applied or has been forgotten. */
export function indexOfCommand(view: CatalogView, id: CommandId): LogIndex | undefined {
  return findCommandByPrefix(view, id, uuidSizeBytes)?.index;
}

/** Finds the newest command whose id shares its first `prefixBytes` bytes (at least 12) with `id`. */
export function findCommandByPrefix(view: CatalogView, id: CommandId, prefixBytes: number): RecentCommand | undefined {
  return hasJournal(readLevel(view)) ? findInJournal(view, id, prefixBytes) : findLegacyCommand(view, id, prefixBytes);
}

/** `findCommandByPrefix` from level 4 on. */
export function findInJournal(view: CatalogView, id: CommandId, prefixBytes: number): RecentCommand | undefined {
  if (view.commands !== undefined) return view.commands.find(id, prefixBytes);
  let found: RecentCommand | undefined;
  for (let slot = 0; slot < commandRing.slots; slot++)
    found = newerOf(found, findInRow(view.get(commandRing.keyOf(slot)), recordBytes, id, prefixBytes));
  return found;
}

/**
 * Looks up a command applied between `from` and `through` in another node's catalog, fetching as few rows as possible.
 */
export async function fetchIndexOfCommand(
  { id, from, through }: { readonly id: CommandId; readonly from: LogIndex; readonly through: LogIndex },
  fetchRow: (key: Uint8Array) => Promise<Uint8Array | undefined>,
): Promise<LogIndex | undefined> {
  const levelRow = await fetchRow(levelKey);
  if (!hasJournal(readLevel({ get: () => levelRow })))
    return findInRow(await fetchRow(commandKey(id)), legacyRecordBytes, id, uuidSizeBytes)?.index;
  for (let block = commandRing.blockOf(through); block >= commandRing.blockOf(from); block--) {
    const found = findInRow(await fetchRow(commandRing.keyOf(block)), recordBytes, id, uuidSizeBytes);
    if (found !== undefined) return found.index;
  }
  return undefined;
}

/** The most recently applied command; undefined if there is none. */
export async function newestCommand(catalog: CatalogReader): Promise<RecentCommand | undefined> {
  let newest: RecentCommand | undefined;
  for (const { key, value } of await catalog.range({ ...recentCommandsRange, limit: commandRows })) {
    const isJournal = commandSlotOf(key) !== undefined;
    const row = checkedRow(value, isJournal ? recordBytes : legacyRecordBytes);
    newest = newerOf(newest, commandAt(row, isJournal ? row.length - recordBytes : 0));
  }
  return newest;
}

/**
 * Refuses a proposal so old that an earlier copy of it may already be forgotten. A proposal is first appended after its
 * `basis`, so every duplicate within one window of the basis is detected. A basis at or after the entry itself is
 * malformed.
 */
export function refuseExpired(
  { basis }: Pick<Proposal, "basis">,
  index: LogIndex,
  windowEntries: number,
): Outcome | undefined {
  const ageEntries = index - basis;
  if (ageEntries >= 1 && ageEntries <= windowEntries) return undefined;
  return refuse("expired", `entry ${index} is outside the window of its proposal's basis ${basis}; propose it again`);
}
