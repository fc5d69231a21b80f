/** Writes one stream of bytes to several nodes at once, and goes on without those that fail or fall behind. */

import { totalLength } from "../../base/chunks.ts";
import { DepositoError } from "../../base/errors.ts";
import type { NodeId } from "../../base/ids.ts";
import { rankAdditional } from "../../catalog/placement/rank-nodes.ts";
import type { Stopwatch } from "../../peers/peer-delays.ts";
import type { BlobSink } from "../../storage/local-holder.ts";
import type { ServiceOptions } from "../options.ts";
import { type CopyPlan, type FailedCopy, type SyncedCopy, tryEach } from "./copies.ts";
import { repeatIfLate, spareFor } from "./late-copies.ts";

/**
 * The largest blob for which a spare replaces a late node. The client hears nothing while the spare pulls the blob, so
 * for a larger blob the deposit waits for the late node.
 */
const maxReplacedBytes = 128 * 1024 * 1024;

interface Target {
  readonly sink: BlobSink;
  /** Undefined for this node's own disk. */
  readonly stopwatch: Stopwatch | undefined;
}

/**
 *            ┌─► sink n1 (local disk)
 *   bytes ──►├─► sink n2 ✗ ──► dropped and listed in `failed`; the others continue
 *            ├─► sink n3 … ──► late: dropped and named in `replaced`, if a spare can pull the blob afterwards
 *            └─► sink n4 (the slowest of the rest sets the pace)
 *
 * A dropped sink is never used again, because it has missed bytes.
 */
export class CopyFanOut {
  readonly failed: FailedCopy[] = [];
  /** The late node that was dropped, and the spare that must take its place. */
  replaced: { readonly late: NodeId; readonly spare: NodeId } | undefined;
  readonly #options: ServiceOptions;
  readonly #plan: CopyPlan;
  readonly #expectedBytes: number | undefined;
  #targets: readonly Target[] = [];
  #isWriting = false;
  /** The aborts of dropped sinks. They are awaited only at the end, because a dead node responds late. */
  readonly #aborts: Promise<unknown>[] = [];

  constructor(options: ServiceOptions, plan: CopyPlan, expectedBytes: number | undefined) {
    this.#options = options;
    this.#plan = plan;
    this.#expectedBytes = expectedBytes;
  }

  /** Opens sinks on `plan.count` of the candidates, or on fewer if not enough accept one. */
  async open(openSink: (node: NodeId) => Promise<BlobSink>): Promise<void> {
    const { self, replication, delays } = this.#options;
    const { candidates, count } = this.#plan;
    const call = (node: NodeId, onLate?: () => void) =>
      node === self ? openSink(node) : delays.time(node, "open", openSink(node), 0, onLate);
    for (;;) {
      const holding = this.#targets.map(({ sink }) => sink.node);
      const failed = this.failed.map(({ node }) => node);
      const untried = candidates.filter((node) => !holding.includes(node) && !failed.includes(node));
      const ranked = holding.length === 0 ? untried : rankAdditional(replication.members(), untried, holding);
      const next = ranked.slice(0, count - holding.length);
      if (next.length === 0) return;
      const findSpare = (late: NodeId) => {
        const spare = spareFor(this.#options, this.#plan, late, { holding: [...holding, ...next], failed });
        if (spare !== undefined) next.push(spare);
        return spare;
      };
      const opened = await tryEach([...next], (node) =>
        repeatIfLate(this.#options, { node, call, findSpare: () => findSpare(node), discard: (sink) => sink.abort() }),
      );
      const targets = opened.succeeded.map(({ result: sink }) => ({
        sink,
        stopwatch: sink.node === self ? undefined : delays.start(sink.node, "upload"),
      }));
      this.#targets = [...this.#targets, ...targets];
      this.failed.push(...opened.failed.map(({ target, error }) => ({ node: target, error })));
    }
  }

  /** How many sinks have neither failed nor been closed. */
  get sinkCount(): number {
    return this.#targets.length;
  }

  /** Whether a write is still waiting for a sink. */
  get isWriting(): boolean {
    return this.#isWriting;
  }

  /**
   * Resolves when every remaining sink is ready for more. Returns whether the chunks' memory may be freed, which needs all
   * sinks to have accepted them: a dropped sink may not have sent them yet.
   */
  async write(chunks: readonly Uint8Array[]): Promise<boolean> {
    const { length: count } = this.#targets;
    this.#isWriting = true;
    const accepted = await this.#onEach(totalLength(chunks), (sink) => sink.write(chunks));
    this.#isWriting = false;
    return accepted.length === count;
  }

  /** Makes the copies durable. Waits for all remaining sinks, and returns the copies that succeeded. */
  async commit(...args: Parameters<BlobSink["commit"]>): Promise<readonly SyncedCopy[]> {
    const committed = await this.#onEach(0, (sink) => sink.commit(...args));
    for (const { stopwatch } of this.#targets) stopwatch?.stop();
    this.#targets = [];
    return committed.map(({ target, result }) => ({ node: target.sink.node, writeSequence: result }));
  }

  /** Discards every copy that has not been made durable by `commit`. */
  async abort(): Promise<void> {
    for (const { sink } of this.#targets) this.#abortSink(sink);
    this.#targets = [];
    await Promise.all(this.#aborts);
  }

  async #onEach<R>(sizeBytes: number, action: (sink: BlobSink) => Promise<R>) {
    const steps = new Map(this.#targets.map((target) => [target, action(target.sink)]));
    const { succeeded, failed } = await tryEach(this.#targets, (target) =>
      this.#unlessReplaced(target, steps, sizeBytes),
    );
    this.#targets = succeeded.map(({ target }) => target);
    for (const { target, error } of failed) {
      const { sink } = target;
      if (this.replaced?.late !== sink.node) this.failed.push({ node: sink.node, error });
      this.#abortSink(sink);
    }
    return succeeded;
  }

  /**
   * Waits for the target's write or commit, and rejects if a spare replaces the target. A late target is replaced only
   * after another target has finished the same step, because the spare needs a copy to pull from.
   */
  #unlessReplaced<R>(target: Target, steps: ReadonlyMap<Target, Promise<R>>, sizeBytes: number): Promise<R> {
    const step = steps.get(target) as Promise<R>;
    if (target.stopwatch === undefined) return step;
    const outcome = Promise.withResolvers<R>();
    let isWaiting = true;
    void step.finally(() => (isWaiting = false)).then(outcome.resolve, outcome.reject);
    const giveUp = (): void => {
      if (isWaiting && this.#replace(target.sink.node))
        outcome.reject(new DepositoError("peer-unreachable", `node ${target.sink.node} is late`));
    };
    const onLate = (): void => {
      const others = [...steps].filter(([other]) => other !== target);
      // If all other steps fail, nothing is replaced. `#onEach` awaits those steps too, and records their errors.
      Promise.any(others.map(([, other]) => other)).then(giveUp, () => undefined);
    };
    return target.stopwatch.time(outcome.promise, sizeBytes, onLate);
  }

  /**
   * Chooses a spare for the late node, and returns whether there is one. At most one node is replaced for each blob.
   * Otherwise a step that a dropped sink finishes could pass for a copy that the spare can pull from.
   */
  #replace(late: NodeId): boolean {
    const isTooLarge = this.#expectedBytes === undefined || this.#expectedBytes > maxReplacedBytes;
    if (isTooLarge || this.replaced !== undefined) return false;
    const holding = this.#targets.map(({ sink }) => sink.node);
    const spare = spareFor(this.#options, this.#plan, late, { holding, failed: this.failed.map(({ node }) => node) });
    if (spare !== undefined) this.replaced = { late, spare };
    return spare !== undefined;
  }

  #abortSink(sink: BlobSink): void {
    this.#aborts.push(tryEach([sink], (each) => each.abort()));
  }
}
