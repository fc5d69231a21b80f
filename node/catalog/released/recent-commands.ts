/**
 * Recent commands up to level 3: a hash table of rows, with each command in the row of its id's first bits. A new command removes
 * those of its row that have left the window.
 */
import type { CommandId } from "../../base/ids.ts";
import { checkedRow, commandAt, findInRow, type RecentCommand, releasedRecordBytes } from "../journal/command-rows.ts";
import { indexAt, indexBytes } from "../journal/ring.ts";
import { commandKey, commandRowKey, commandRows } from "../keys.ts";
import type { Overlay } from "../overlay.ts";
import type { CatalogView } from "../types.ts";
import { writeUuid } from "../uuid-bytes.ts";

export function findReleasedCommand(view: CatalogView, id: CommandId, firstBytes: number): RecentCommand | undefined {
  return findInRow(view.get(commandKey(id)), releasedRecordBytes, id, firstBytes);
}

/** Remembers the command at `index` for `windowEntries` at least. */
export function addReleasedCommand(draft: Overlay, { index, id }: RecentCommand, windowEntries: number): void {
  const key = commandKey(id);
  const before = checkedRow(draft.get(key) ?? Buffer.of(), releasedRecordBytes);
  let keptBytes = 0;
  while (keptBytes < before.length && indexAt(before, keptBytes) > index - windowEntries)
    keptBytes += releasedRecordBytes;
  const row = Buffer.allocUnsafe(releasedRecordBytes + keptBytes);
  row.writeUIntBE(index, 0, indexBytes);
  writeUuid(row, indexBytes, id);
  before.copy(row, releasedRecordBytes, 0, keptBytes);
  draft.write(key, row);
}

/** Removes all rows, and returns their commands in log order. */
export function takeReleasedCommands(draft: Overlay): readonly RecentCommand[] {
  const commands: RecentCommand[] = [];
  for (let number = 0; number < commandRows; number++) {
    const key = commandRowKey(number);
    const value = draft.get(key);
    if (value === undefined) continue;
    const row = checkedRow(value, releasedRecordBytes);
    for (let at = 0; at < row.length; at += releasedRecordBytes) commands.push(commandAt(row, at));
    draft.write(key, undefined);
  }
  return commands.sort((one, other) => one.index - other.index);
}
