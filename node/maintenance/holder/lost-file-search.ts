import type { NodeId } from "../../base/ids.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import type { MaintenanceOptions } from "../options.ts";

/** A disk may show again what it did not, and no node tells of that. */
const searchIntervalMs = 4 * 3_600_000;
/** What is not found within this time is told together. */
const logDelayMs = 10_000;

type LostFileSearchOptions = Pick<MaintenanceOptions, "self" | "clock" | "gossip" | "logger" | "replication">;

/**
 * When to look for files that no node which answers is known to have: all of them were asked, so only one that returns
 * can have the bytes. Each search goes over all tasks once; between two of them such files cost nothing, however many.
 */
export class LostFileSearch {
  readonly #options: LostFileSearchOptions;
  /** The nodes that answered, with all of their disks, when this was asked last. */
  #reachableNodes: ReadonlySet<NodeId> = new Set();
  #isRequested = true;
  #dueMs = 0;
  #notFoundCount = 0;
  #cancelLog: (() => void) | undefined;

  constructor(options: LostFileSearchOptions) {
    this.#options = options;
  }

  /** Asked again and again: whether a node has returned since the last search, or that was hours ago. */
  isDue(): boolean {
    const { clock, gossip, replication } = this.#options;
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
    return this.#isRequested || clock.monotonicMs() >= this.#dueMs;
  }

  markStarted(): void {
    this.#isRequested = false;
    this.#dueMs = this.#options.clock.monotonicMs() + searchIntervalMs;
  }

  /** The search did not come to its end. */
  reschedule(): void {
    this.#isRequested = true;
  }

  /** Whether another node that answers is said to have the bytes: then no search is needed. */
  hasLiveSource({ holders }: Pick<FileRecord, "holders">): boolean {
    const { self, gossip } = this.#options;
    return holders.some(({ node, state }) => state === "present" && node !== self && !gossip.isSilent(node));
  }

  /** No node that answers has the bytes of a file. */
  noteNotFound(): void {
    const { clock, logger } = this.#options;
    this.#notFoundCount += 1;
    this.#cancelLog ??= clock.after(logDelayMs, () => {
      logger.error(
        { files: this.#notFoundCount },
        "no node that answers has the bytes of files: bring back those that are away, or deposit them again",
      );
      this.#notFoundCount = 0;
      this.#cancelLog = undefined;
    });
  }

  close(): void {
    this.#cancelLog?.();
  }
}
