/** Finds where the moves of versions lead. All moves of one chain have the same end, so each is followed only once. */

import type { CatalogView } from "../../catalog/model/types.ts";
import { type HistoryEntry, readEvent } from "../../catalog/versions/history-entries.ts";
import { maxMoves, readVersionAt } from "../../catalog/versions/read-history.ts";

/** With `reverted`, the version is gone, but a revert on the way has left an entry that still leads to earlier names. */
type End = "version" | "reverted" | "nothing";

/** Remembers its answers, so it must not outlast a deletion of versions. */
export class MoveChains {
  readonly #view: CatalogView;
  readonly #ends = new Map<string, End>();

  constructor(view: CatalogView) {
    this.#view = view;
  }

  /** Undefined unless `entry` is a move. A chain that is too long to follow counts as ending at a version. */
  endOf(entry: HistoryEntry): End | undefined {
    const chain: Extract<HistoryEntry, { type: "moved" }>[] = [];
    let end: End | undefined;
    for (let move: HistoryEntry | undefined = entry; move?.type === "moved" && end === undefined;) {
      end = chain.length > maxMoves ? "version" : this.#ends.get(keyOf(move));
      if (end !== undefined) break;
      chain.push(move);
      const { clientId, to }: (typeof chain)[number] = move;
      move = readEvent(this.#view, clientId, to.name, { type: "moved", position: to.position });
      if (move === undefined) end = readVersionAt(this.#view, clientId, to.name, to.position) ? "version" : "nothing";
    }
    for (const move of chain.toReversed()) {
      if (end === "nothing" && move.to.name === move.name) end = "reverted";
      if (end !== undefined) this.#ends.set(keyOf(move), end);
    }
    return end;
  }
}

function keyOf({ position, name }: HistoryEntry): string {
  return `${position} ${name}`;
}
