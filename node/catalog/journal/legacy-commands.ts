/**
 * Stores the ids of recent commands in the format used up to level 3: a hash table of rows, where an id's first bits
 * select its row. Adding a command drops the commands in that row that are older than the window.
 */
import type { CommandId, LogIndex } from "../../base/ids.ts";
import { writeUuid } from "../codec/uuid-bytes.ts";
import { commandWindowEntries } from "../model/limits.ts";
import type { CatalogView } from "../model/types.ts";
import { commandKey, commandRowKey, commandRows } from "../tables/keys.ts";
import type { Overlay } from "../tables/overlay.ts";
import { checkedRow, findInRow, legacyRecordBytes, type RecentCommand } from "./command-rows.ts";
import { indexAt, indexBytes } from "./ring.ts";

export function findLegacyCommand(view: CatalogView, id: CommandId, prefixBytes: number): RecentCommand | undefined {
  return findInRow(view.get(commandKey(id)), legacyRecordBytes, id, prefixBytes);
}

/** Remembers the command for at least `windowEntries` log entries. */
export function addLegacyCommand(draft: Overlay, { index, id }: RecentCommand, windowEntries: number): void {
  const key = commandKey(id);
  const before = checkedRow(draft.get(key) ?? Buffer.of(), legacyRecordBytes);
  let keptBytes = 0;
  while (keptBytes < before.length && indexAt(before, keptBytes) > index - windowEntries)
    keptBytes += legacyRecordBytes;
  const row = Buffer.allocUnsafe(legacyRecordBytes + keptBytes);
  row.writeUIntBE(index, 0, indexBytes);
  writeUuid(row, indexBytes, id);
  before.copy(row, legacyRecordBytes, 0, keptBytes);
  draft.write(key, row);
}

/**
 * Deletes all rows, and calls `visit` in log order for each command in the window, with its index, its row and the
 * offset of its id.
 */
export function drainLegacyCommands(draft: Overlay, visit: (index: LogIndex, row: Buffer, idAt: number) => void): void {
  const commands: { readonly index: LogIndex; readonly row: Buffer; readonly at: number }[] = [];
  for (let number = 0; number < commandRows; number++) {
    const key = commandRowKey(number);
    const value = draft.get(key);
    if (value === undefined) continue;
    const row = checkedRow(value, legacyRecordBytes);
    for (let at = 0; at < row.length; at += legacyRecordBytes) commands.push({ index: indexAt(row, at), row, at });
    draft.write(key, undefined);
  }
  commands.sort((one, other) => one.index - other.index);
  for (const { index, row, at } of commands.slice(-commandWindowEntries)) visit(index, row, at + indexBytes);
}
