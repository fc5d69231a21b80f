/** Runs a `Delivery` for each webhook that is not paused, while this node leads. Without webhooks it has no timer. */

import { isDeepStrictEqual } from "node:util";
import { hasCode } from "../../base/errors.ts";
import { unlessAborted } from "../../base/flow/abort.ts";
import type { Job } from "../../base/flow/job.ts";
import type { LogIndex } from "../../base/ids.ts";
import { readBacklog } from "../../catalog/events/backlog.ts";
import type { Webhook } from "../../catalog/events/webhook-types.ts";
import { hasHadWebhooks, pauseOf, readWebhooks } from "../../catalog/events/webhooks.ts";
import { outboxRange, parseOutboxKey, wholeOutboxRange } from "../../catalog/tables/event-keys.ts";
import type { CopiedDirectory } from "../../storage/copied-directory.ts";
import type { ServiceOptions } from "../options.ts";
import { Delivery, pageRows } from "./delivery.ts";

interface Options extends ServiceOptions {
  /** Whether a copy of this store must record that the heartbeat is not its own. */
  readonly mayHaveHeartbeat: () => boolean;
}

/**
 * How long a follower on a copied directory waits. If the leader is a copy too, it pauses the webhooks within this
 * time.
 */
const followMs = 10_000;
const reportDropsMs = 30_000;

export class Deliveries {
  readonly #options: Options;
  readonly #running = new Map<LogIndex, Delivery>();
  readonly #closing = new AbortController();
  /** What `#tend` has reported of each webhook's dropped events. */
  readonly #dropped = new Map<LogIndex, number>();
  #closed: Promise<unknown> = Promise.resolve();
  #isPreparing = false;
  #tending: Job | undefined;
  #copyCheck: Job | undefined;
  #followed: { readonly term: number; readonly untilMs: number } | undefined;

  constructor(options: Options) {
    this.#options = options;
  }

  /** Sends nothing before `prepared` resolves, because a start may change a webhook or switch it off. */
  start(prepared?: Promise<void>): void {
    const { replication, jobs, copiedDirectory } = this.#options;
    const until = this.#closing.signal;
    if (until.aborted) return;
    this.#isPreparing = prepared !== undefined;
    void prepared?.then(() => {
      this.#isPreparing = false;
      if (!until.aborted) this.#follow();
    });
    if (copiedDirectory !== undefined) {
      const step = (signal: AbortSignal) => this.#checkCopy(copiedDirectory, signal);
      this.#copyCheck = jobs.add({ name: "copy-check", step, until });
    }
    const unsubscribe = replication.onClusterChange(() => this.#follow());
    until.addEventListener("abort", unsubscribe);
    this.#follow();
  }

  /** True until `#checkCopy` has paused what a copy must not send. */
  get mayBeCopy(): boolean {
    return this.#copyCheck !== undefined;
  }

  /** Undefined unless this node sends the webhook's events. */
  oldestAgeMs(id: LogIndex): number | undefined {
    return this.#running.get(id)?.oldestAgeMs();
  }

  async close(): Promise<void> {
    this.#closing.abort();
    this.#serve([]);
    await Promise.all([this.#closed, this.#tending?.close(), this.#copyCheck?.close()]);
  }

  #follow(): void {
    const { replication, onFatal } = this.#options;
    if (this.#copyCheck !== undefined) return this.#copyCheck.wake();
    if (this.#isPreparing) return;
    try {
      const isLeader = replication.raft().role === "leader";
      const webhooks = isLeader ? readWebhooks(replication.catalog) : [];
      this.#serve(webhooks.filter((webhook) => pauseOf(webhook) === undefined));
      if (isLeader && hasHadWebhooks(replication.catalog)) (this.#tending ??= this.#addTending()).wake();
    } catch (error) {
      // The catalog closes before this does when the node stops.
      if (!hasCode(error, "no-quorum")) onFatal(error);
    }
  }

  /**
   * Runs deliveries for exactly these webhooks. A new URL or token restarts the delivery, so that old failures do not
   * count.
   */
  #serve(webhooks: readonly Webhook[]): void {
    for (const [id, delivery] of this.#running) {
      if (webhooks.some((webhook) => webhook.id === id && hasSameTarget(webhook, delivery.webhook))) continue;
      this.#running.delete(id);
      this.#closed = Promise.all([this.#closed, delivery.close()]).then(() => undefined);
    }
    for (const webhook of webhooks)
      if (!this.#running.has(webhook.id)) this.#running.set(webhook.id, new Delivery(this.#options, webhook));
  }

  #addTending(): Job {
    const { jobs, replication } = this.#options;
    return jobs.add({
      name: "outbox",
      step: (signal) => this.#tend(signal),
      details: () => ({ state: replication.raft().role === "leader" ? "idle" : "standby" }),
    });
  }

  /** Logs dropped events, and deletes the events of removed webhooks. */
  async #tend(signal: AbortSignal): Promise<number | undefined> {
    const { replication, logger } = this.#options;
    const { catalog } = replication;
    if (replication.raft().role !== "leader") return undefined;
    for (const { id, name, limit } of readWebhooks(catalog)) {
      const { dropped, count } = readBacklog(catalog, id);
      if (dropped > (this.#dropped.get(id) ?? (count >= limit ? 0 : dropped)))
        logger.error(
          { webhook: name, limit, dropped },
          "events were dropped, because a webhook's backlog was at its limit: see `deposito webhook ls`",
        );
      this.#dropped.set(id, dropped);
    }
    for (let { from } = wholeOutboxRange; ;) {
      const [first] = await catalog.range({ ...wholeOutboxRange, from, limit: 1 });
      if (first === undefined) return readWebhooks(catalog).length === 0 ? undefined : reportDropsMs;
      const { webhookId, sequence } = parseOutboxKey(first.key);
      const range = outboxRange(webhookId, sequence - 1);
      from = range.before;
      if (readWebhooks(catalog).some(({ id }) => id === webhookId)) continue;
      const rows = await catalog.range({ ...range, limit: pageRows });
      const givenUp = rows.map(({ key }) => parseOutboxKey(key).sequence);
      await unlessAborted(signal, replication.propose({ type: "note-delivered", webhookId, delivered: [], givenUp }));
      from = range.from;
    }
  }

  /**
   * Keeps a copy of a store from sending the original's events and heartbeat. If this node runs on a copied directory and
   * leads, the original may still be running, so the node pauses all webhooks. If the node follows, it pauses nothing:
   * either it is a member that has moved to another disk, or its leader is a copy too and pauses them.
   */
  async #checkCopy(directory: CopiedDirectory, signal: AbortSignal): Promise<number | undefined> {
    const { replication, logger, clock } = this.#options;
    await unlessAborted(signal, replication.barrier());
    const { role, term } = replication.raft();
    const active = readWebhooks(replication.catalog).filter(({ pausedFor }) => pausedFor === undefined);
    const mayBeat = this.#options.mayHaveHeartbeat();
    if (role === "leader" && mayBeat)
      await unlessAborted(signal, replication.propose({ type: "set-store", heartbeatOwner: "none", isByConfig: true }));
    if (role !== "leader" && (active.length > 0 || mayBeat)) {
      if (this.#followed?.term !== term) this.#followed = { term, untilMs: clock.monotonicMs() + followMs };
      if (clock.monotonicMs() < this.#followed.untilMs) return followMs;
    } else
      for (const { name } of active) {
        await unlessAborted(signal, replication.propose({ type: "set-webhook", name, pausedFor: "copied" }));
        logger.warn(
          { webhook: name },
          `this store runs on a copy of its directory, so it sends no events. If it replaces the original, run \`deposito webhook resume ${name}\``,
        );
      }
    await directory.accept();
    signal.throwIfAborted();
    void this.#copyCheck?.close();
    this.#copyCheck = undefined;
    this.#follow();
    return undefined;
  }
}

function hasSameTarget(one: Webhook, other: Webhook): boolean {
  return one.url === other.url && isDeepStrictEqual(one.sealedToken, other.sealedToken);
}
