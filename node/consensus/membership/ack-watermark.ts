import type { Incarnation } from "../../base/ids.ts";
import type { AckCounter } from "../../peers/streams/node-status.ts";
import type { DataDirectory } from "../../storage/types.ts";

/**
 * Recognises an older copy of this node's data directory, which lacks votes and acknowledgements. The number of writes
 * of the hard state shows how far they have come; peers remember it while they run, and report it when the node
 * connects again:
 *
 *   n1 ──promises: 90──► n2        n1 ◄──heard promises: 90── n2
 *                                  70 found on disk: an older copy, though the group has heard of no later start
 *
 * After a start the node reports its number to a peer only after it has received the peer's. So the first number that it
 * receives is of former starts, and an older copy does not make its peers forget.
 */
export class AckWatermark {
  readonly #incarnation: Incarnation;
  readonly #directory: Pick<DataDirectory, "hardStateWrites">;

  constructor(incarnation: Incarnation, directory: Pick<DataDirectory, "hardStateWrites">) {
    this.#incarnation = incarnation;
    this.#directory = directory;
  }

  /** As they are on disk now. */
  get current(): AckCounter {
    return { incarnation: this.#incarnation, writes: this.#directory.hardStateWrites.now };
  }

  /** Whether a peer remembers more writes than were found on this disk. */
  isBehind(rememberedByPeer: AckCounter | undefined): boolean {
    const { found } = this.#directory.hardStateWrites;
    return rememberedByPeer?.incarnation === this.#incarnation && rememberedByPeer.writes > found;
  }
}
