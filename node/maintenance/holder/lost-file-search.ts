/**
 * Decides when the reconciler searches all nodes for files that have no known reachable replica. After a failed search
 * only a returning node is likely to help, so the search repeats when a node returns, and otherwise every few hours.
 */

import type { NodeId } from "../../base/ids.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import type { MaintenanceOptions } from "../options.ts";

/** A disk can recover without any node announcing it, so the search also repeats on a timer. */
const searchIntervalMs = 4 * 3_600_000;
/** Failed searches within this window are logged as one line. */
const logDelayMs = 10_000;

type LostFileSearchOptions = Pick<MaintenanceOptions, "self" | "clock" | "gossip" | "logger" | "replication">;

/** Each search scans all tasks once. Between searches, lost files cost nothing, however many there are. */
export class LostFileSearch {
  readonly #options: LostFileSearchOptions;
  /** The nodes that were reachable, with their disks fully counted, at the last call of `noteReachableNodes`. */
  #reachableNodes: ReadonlySet<NodeId> = new Set();
  #isRequested = true;
  #dueMs = 0;
  #notFoundCount = 0;
  #cancelLog: (() => void) | undefined;

  constructor(options: LostFileSearchOptions) {
    this.#options = options;
  }

  /** Whether a node has returned since the last search, or the interval has passed. Must be polled. */
  isDue(): boolean {
    this.noteReachableNodes();
    return this.#isRequested || this.#options.clock.monotonicMs() >= this.#dueMs;
  }

  /**
   * Must also be called as the search for a file starts. That search skips silent nodes, and a node that is silent only
   * between two polls would otherwise never be seen to return.
   */
  noteReachableNodes(): void {
    const { gossip, replication } = this.#options;
    const isReachable = ({ id }: { readonly id: NodeId }) =>
      !gossip.isSilent(id) && gossip.of(id)?.status.isCounted !== false;
    const reachable = new Set(
      replication
        .members()
        .filter(isReachable)
        .map(({ id }) => id),
    );
    this.#isRequested ||= [...reachable].some((node) => !this.#reachableNodes.has(node));
    this.#reachableNodes = reachable;
  }

  markStarted(): void {
    this.#isRequested = false;
    this.#dueMs = this.#options.clock.monotonicMs() + searchIntervalMs;
  }

  /** Requests another search because the last one was interrupted. */
  reschedule(): void {
    this.#isRequested = true;
  }

  /** Whether the record lists a present replica on another reachable node, in which case no search is needed. */
  hasLiveSource({ holders }: Pick<FileRecord, "holders">): boolean {
    const { self, gossip } = this.#options;
    return holders.some(({ node, state }) => state === "present" && node !== self && !gossip.isSilent(node));
  }

  /** Records that no reachable node has a file's content. */
  noteNotFound(): void {
    const { clock, logger } = this.#options;
    this.#notFoundCount += 1;
    this.#cancelLog ??= clock.after(logDelayMs, () => {
      logger.error(
        { files: this.#notFoundCount },
        "no reachable node has the content of some files: bring back the unreachable nodes, or deposit the files again",
      );
      this.#notFoundCount = 0;
      this.#cancelLog = undefined;
    });
  }

  close(): void {
    this.#cancelLog?.();
  }
}
