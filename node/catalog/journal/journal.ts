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
 * Records the commands of one apply, and their answers, in the format of the cluster's level. The last row of a ring is a row like
 * any other, so digests, snapshots and backups need not know of the journal.
 */
export class Journal {
  /** Where the commands of earlier applies are found. */
  #view: CatalogView;
  readonly #draft: Draft;
  readonly #windowEntries: number;
  readonly #commands: RingWriter;
  readonly #responses: RingWriter;
  /** The view's index lacks the commands of this apply. */
  readonly #added = new Map<CommandId, LogIndex>();
  #hasRings: boolean;

  /** `draft` lies on `view`. */
  constructor(view: CatalogView, draft: Draft, windowEntries: number) {
    invariant(windowEntries <= commandWindowEntries, () => `a window of ${windowEntries} entries exceeds the rings`);
    this.#view = view;
    this.#draft = draft;
    this.#windowEntries = windowEntries;
    this.#commands = new RingWriter(commandRing, draft, (row) => removeResponseRows(draft, row));
    this.#responses = new RingWriter(responseRing, draft);
    this.#hasRings = hasJournal(draft.cluster.level);
  }

  /** Whether the command was decided; false when it was not, or so long ago that it is forgotten. */
  has(id: CommandId): boolean {
    if (!this.#hasRings) return findLegacyCommand(this.#draft, id, uuidSizeBytes) !== undefined;
    const index = this.#added.get(id) ?? findInJournal(this.#view, id, uuidSizeBytes)?.index;
    if (index === undefined) return false;
    // This apply may have replaced its row. A node that cut the log into other batches has forgotten it then, and so must this one.
    this.#commands.flush();
    return commandRing.rowOf(this.#draft, index) !== undefined;
  }

  /** Records a command that was just decided, with its encoded answer if it keeps one. */
  add(command: RecentCommand, response: Uint8Array | undefined): void {
    if (!this.#hasRings && hasJournal(this.#draft.cluster.level)) this.#migrate();
    const hasResponseRow = response !== undefined && (!this.#hasRings || response.length > maxJournalledBytes);
    if (this.#hasRings) this.#append(command, hasResponseRow);
    else addLegacyCommand(this.#draft, command, this.#windowEntries);
    if (hasResponseRow) this.#draft.write(responseKey(command.index), response);
    else if (response !== undefined) appendResponse(this.#responses, command.index, response);
  }

  /** Makes the draft show all that was added. */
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

  /** The entry that raises the level moves the ids. Answers stay in their rows until their commands are forgotten. */
  #migrate(): void {
    this.#hasRings = true;
    drainLegacyCommands(this.#draft, (index, row, idAt) => {
      const record = this.#commands.append(index, recordBytes - indexBytes);
      for (let offset = 0; offset < uuidSizeBytes; offset++) record[indexBytes + offset] = row[idAt + offset] ?? 0;
      record[responseFlagOffset] = 1;
    });
    this.#commands.flush();
    // The store's index gets these rows only after this apply.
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
