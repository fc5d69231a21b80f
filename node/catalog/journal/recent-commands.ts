/** The window of recent commands, by which a retry is recognised. `journal/` writes it. */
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

/** Whether the command was decided; false when it was not, or so long ago that it may be forgotten. */
export function isRecentCommand(view: CatalogView, id: CommandId): boolean {
  return indexOfCommand(view, id) !== undefined;
}

/** Where the command was decided; undefined when it was not, or so long ago that it may be forgotten. */
export function indexOfCommand(view: CatalogView, id: CommandId): LogIndex | undefined {
  return findCommandByPrefix(view, id, uuidSizeBytes)?.index;
}

/** The newest command whose id has the same first bytes: 12 of them at least. */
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

/** Where another node's catalog has a command that was decided between `from` and `through`; fetches as few rows as it can. */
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

/** The last command that was decided; undefined when there was none. */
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
 * Refuses a proposal so old that a duplicate of it may be forgotten already. It was first appended after its `basis`,
 * so for a whole window after that every duplicate is recognised. A basis at or after the entry itself is malformed.
 */
export function refuseExpired(
  { basis }: Pick<Proposal, "basis">,
  index: LogIndex,
  windowEntries: number,
): Outcome | undefined {
  const ageEntries = index - basis;
  if (ageEntries >= 1 && ageEntries <= windowEntries) return undefined;
  return refuse("expired", `entry ${index} is proposed on the basis of ${basis}: propose it anew`);
}
