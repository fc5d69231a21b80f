/**
 * Records the id and stored response of each applied command, so that a duplicate in the log is skipped and a retried
 * request gets its original response. `applyEntries` creates one `Journal` for each batch of entries.
 */

import type { CommandId, LogIndex } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import { uuidSizeBytes, writeUuid } from "../codec/uuid-bytes.ts";
import { hasJournal } from "../model/level.ts";
import { commandWindowEntries } from "../model/limits.ts";
import type { CatalogView } from "../model/types.ts";
import type { Draft } from "../tables/draft.ts";
import { responseKey } from "../tables/keys.ts";
import { CommandIndex } from "./command-index.ts";
import { checkedRow, type RecentCommand, recordBytes, responseFlagOffset } from "./command-rows.ts";
import { addLegacyCommand, drainLegacyCommands, findLegacyCommand } from "./legacy-commands.ts";
import { findInJournal } from "./recent-commands.ts";
import { appendResponse, maxJournalledBytes, removeResponseRow } from "./response-rows.ts";
import { commandRing, indexAt, indexBytes, RingWriter, responseRing } from "./ring.ts";

/**
 * Writes in the format of the cluster's level. A ring's last, partly filled row is an ordinary catalog row, so digests,
 * snapshots and backups need no special handling for the journal.
 */
export class Journal {
  /** The view in which commands from earlier batches are looked up. */
  #view: CatalogView;
  readonly #draft: Draft;
  readonly #windowEntries: number;
  readonly #commands: RingWriter;
  readonly #responses: RingWriter;
  /** The commands of this batch, which the view's index does not have yet. */
  readonly #added = new Map<CommandId, LogIndex>();
  #hasRings: boolean;

  /** `draft` must be an overlay on `view`. */
  constructor(view: CatalogView, draft: Draft, windowEntries: number) {
    invariant(windowEntries <= commandWindowEntries, () => `a window of ${windowEntries} entries exceeds the rings`);
    this.#view = view;
    this.#draft = draft;
    this.#windowEntries = windowEntries;
    this.#commands = new RingWriter(commandRing, draft, (row) => removeResponseRows(draft, row));
    this.#responses = new RingWriter(responseRing, draft);
    this.#hasRings = hasJournal(draft.cluster.level);
  }

  /** Whether the command was already applied. False if that was so long ago that its id is forgotten. */
  has(id: CommandId): boolean {
    if (!this.#hasRings) return findLegacyCommand(this.#draft, id, uuidSizeBytes) !== undefined;
    const index = this.#added.get(id) ?? findInJournal(this.#view, id, uuidSizeBytes)?.index;
    if (index === undefined) return false;
    // This batch may have overwritten the command's row. A node that split the log into different batches has then
    // forgotten the command, so this node must forget it too.
    this.#commands.flush();
    return commandRing.rowOf(this.#draft, index) !== undefined;
  }

  /** Records a command that was just applied, with its encoded response if it stores one. */
  add(command: RecentCommand, response: Uint8Array | undefined): void {
    if (!this.#hasRings && hasJournal(this.#draft.cluster.level)) this.#migrate();
    const hasResponseRow = response !== undefined && (!this.#hasRings || response.length > maxJournalledBytes);
    if (this.#hasRings) this.#append(command, hasResponseRow);
    else addLegacyCommand(this.#draft, command, this.#windowEntries);
    if (hasResponseRow) this.#draft.write(responseKey(command.index), response);
    else if (response !== undefined) appendResponse(this.#responses, command.index, response);
  }

  /** Writes all added commands and responses to the draft. */
  flush(): void {
    this.#commands.flush();
    this.#responses.flush();
  }

  #append({ index, id }: RecentCommand, hasResponseRow: boolean): void {
    const record = this.#commands.append(index, recordBytes - indexBytes);
    writeUuid(record, indexBytes, id);
    record[responseFlagOffset] = Number(hasResponseRow);
    this.#added.set(id, index);
  }

  /**
   * Moves the command ids into the ring, at the entry that raises the level. Responses stay in their own rows until
   * their commands are forgotten.
   */
  #migrate(): void {
    this.#hasRings = true;
    drainLegacyCommands(this.#draft, (index, row, idAt) => {
      const record = this.#commands.append(index, recordBytes - indexBytes);
      for (let offset = 0; offset < uuidSizeBytes; offset++) record[indexBytes + offset] = row[idAt + offset] ?? 0;
      record[responseFlagOffset] = 1;
    });
    this.#commands.flush();
    // The store's index sees these rows only after this batch is written, so build a temporary index.
    const commands = new CommandIndex();
    for (let slot = 0; slot < commandRing.slots; slot++) {
      const key = commandRing.keyOf(slot);
      const row = this.#draft.get(key);
      if (row !== undefined) commands.onWrite(key, row);
    }
    this.#view = { get: (key) => this.#draft.get(key), commands };
  }
}

function removeResponseRows(draft: Draft, commands: Buffer): void {
  const row = checkedRow(commands, recordBytes);
  for (let offset = 0; offset < row.length; offset += recordBytes)
    if (row[offset + responseFlagOffset] === 1) removeResponseRow(draft, indexAt(row, offset));
}
