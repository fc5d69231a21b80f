/**
 * Detects that this node runs on an older copy of its data directory, which lacks votes and acknowledgements. The node
 * counts its hard-state writes. Running peers remember the count, and report it back when the node reconnects.
 */

import type { Incarnation } from "../../base/ids.ts";
import type { AckCounter } from "../../peers/streams/node-status.ts";
import type { DataDirectory } from "../../storage/types.ts";

/**
 * The exchange:
 *
 *   n1 ──writes: 90──► n2          n1 ◄──last seen: 90── n2
 *                                  70 found on disk: an older copy, although the cluster knows of no later start
 *
 * After a start, the node sends its count to a peer only once it has received the count that the peer remembers. So the
 * first count that it receives comes from an earlier start, and an older copy cannot overwrite what the peers remember.
 */
export class AckWatermark {
  readonly #incarnation: Incarnation;
  readonly #directory: Pick<DataDirectory, "hardStateWrites">;

  constructor(incarnation: Incarnation, directory: Pick<DataDirectory, "hardStateWrites">) {
    this.#incarnation = incarnation;
    this.#directory = directory;
  }

  /** The count that is on disk now. */
  get current(): AckCounter {
    return { incarnation: this.#incarnation, writes: this.#directory.hardStateWrites.now };
  }

  /** Whether a peer remembers more writes than this node found on its disk at startup. */
  isBehind(rememberedByPeer: AckCounter | undefined): boolean {
    const { found } = this.#directory.hardStateWrites;
    return rememberedByPeer?.incarnation === this.#incarnation && rememberedByPeer.writes > found;
  }
}
