/**
 * The leader's job that sends one webhook's events. Each step reads the outbox into a `SendQueue`, and writes a note to
 * the log (`note-delivered`) of the events that were delivered or given up. Requests continue between steps, so they
 * wait for neither reads nor notes. If the job ends before a delivered event is noted, the next job sends the event
 * again.
 */

import { DepositoError, hasCode } from "../../base/errors.ts";
import { unlessAborted } from "../../base/flow/abort.ts";
import type { Job } from "../../base/flow/job.ts";
import type { JobName } from "../../base/flow/job-names.ts";
import { backlogCapacity, readBacklog } from "../../catalog/events/backlog.ts";
import { outboxEntryOf } from "../../catalog/events/outbox.ts";
import type { Webhook } from "../../catalog/events/webhook-types.ts";
import { readWebhooks } from "../../catalog/events/webhooks.ts";
import { readClusterKeys } from "../../catalog/tables/cluster-keys.ts";
import { outboxKey, outboxRange } from "../../catalog/tables/event-keys.ts";
import { readMeta } from "../../catalog/tables/meta.ts";
import { readLevel } from "../../catalog/tables/read-rows.ts";
import type { ServiceOptions } from "../options.ts";
import { type EventPost } from "../options.ts";
import { webhookBody } from "./minio-record.ts";
import { postInTime } from "./post-event.ts";
import { restMs } from "./send-pace.ts";
import { type Attempt, SendQueue } from "./send-queue.ts";

/** Small, because a page is decoded in one turn of the event loop. */
export const pageRows = 500;
const maxUnnoted = 5000;
/** Events that arrive within this time are read from the outbox together. */
const readDelayMs = 10;
/** Events that are delivered or given up within this time are noted in one log entry. */
const noteDelayMs = 200;
const logEveryMs = 60_000;

export function jobNameOf({ name }: Pick<Webhook, "name">): JobName {
  return `webhook:${name}`;
}

/** @throws {DepositoError} `webhook-unusable`, `encryption-key-missing` */
export async function targetOf(
  { remotes }: Pick<ServiceOptions, "remotes">,
  { url, sealedToken }: Webhook,
): Promise<Omit<EventPost, "body">> {
  return { url, token: sealedToken && (await remotes.secrets()).openToken(sealedToken) };
}

export class Delivery {
  readonly webhook: Webhook;
  readonly #options: ServiceOptions;
  readonly #job: Job;
  readonly #queue = new SendQueue();
  readonly #requests = new Set<AbortController>();
  readonly #done = { delivered: [] as number[], givenUp: [] as number[] };
  readonly #unsubscribe: () => void;
  readonly #deploymentId: string;
  /** Undefined before the first step, and once closed. */
  #target: Omit<EventPost, "body"> | undefined;
  #lastRead = -1;
  #noteDueMs = Number.POSITIVE_INFINITY;
  #nextWarningMs = Number.NEGATIVE_INFINITY;
  #lastDoneAt: number | undefined;
  #isFailing = false;

  constructor(options: ServiceOptions, webhook: Webhook) {
    this.webhook = webhook;
    this.#options = options;
    this.#deploymentId = readMeta(options.replication.catalog).clusterName;
    this.#job = options.jobs.add({
      name: jobNameOf(webhook),
      step: (signal) => this.#step(signal),
      details: () => ({
        state: this.#queue.isEmpty ? "idle" : this.#isFailing ? "retrying" : "running",
        lastDoneAt: this.#lastDoneAt,
      }),
    });
    this.#unsubscribe = options.replication.events.listen(() => this.#job.wake(readDelayMs));
    this.#job.wake();
  }

  /**
   * Uses the event's own time. Sequences are timestamps too, but they stay ahead after a fast clock has been corrected.
   */
  oldestAgeMs(): number {
    const { replication, clock } = this.#options;
    if (this.#queue.isEmpty) return 0;
    const key = outboxKey(this.webhook.id, this.#queue.oldestSequence());
    const value = replication.catalog.get(key);
    return value === undefined ? 0 : Math.max(0, clock.wallMs() - outboxEntryOf({ key, value }).event.at);
  }

  close(): Promise<void> {
    this.#target = undefined;
    this.#unsubscribe();
    for (const request of this.#requests) request.abort();
    return this.#job.close();
  }

  async #step(signal: AbortSignal): Promise<number | undefined> {
    const { replication, clock, clusterKeys } = this.#options;
    if (this.#target === undefined) {
      // A new leader may not have applied a pause, or the notes of its predecessor.
      await unlessAborted(signal, replication.barrier());
      // Read before the checks below can throw, so that `oldestAgeMs` also reports a backlog that cannot be sent.
      if (this.#queue.isEmpty) await this.#read();
      // Without the key, records would have wrong ETags. This throws until a node that has it leads.
      if (readClusterKeys(replication.catalog).keys.length > 0) clusterKeys.current();
      const target = await targetOf(this.#options, this.webhook);
      signal.throwIfAborted();
      this.#target = target;
    }
    if (clock.monotonicMs() >= this.#noteDueMs) await unlessAborted(signal, this.#note());
    const hasMore = await this.#read();
    // In this order, because making room stops the sending until the next note.
    this.#sendAll();
    this.#makeRoom();
    if (hasMore) return 0;
    if (Number.isFinite(this.#noteDueMs)) return Math.max(0, this.#noteDueMs - clock.monotonicMs());
    return this.#queue.isEmpty ? undefined : restMs;
  }

  /** Returns whether another page may be ready. */
  async #read(): Promise<boolean> {
    const { catalog } = this.#options.replication;
    const { lastSequence } = readBacklog(catalog, this.webhook.id);
    if (this.#queue.isFull || lastSequence <= this.#lastRead) return false;
    const rows = await catalog.range({ ...outboxRange(this.webhook.id, this.#lastRead), limit: pageRows });
    for (const { sequence, event } of rows.map(outboxEntryOf)) {
      this.#queue.add(event.file, sequence);
      this.#lastRead = sequence;
    }
    if (rows.length === pageRows) return true;
    this.#lastRead = Math.max(this.#lastRead, lastSequence);
    return false;
  }

  #makeRoom(): void {
    const { replication, clock, logger } = this.#options;
    // The limit may have changed since this job began.
    const webhook = readWebhooks(replication.catalog).find(({ id }) => id === this.webhook.id);
    if (webhook === undefined) return;
    const count = readBacklog(replication.catalog, webhook.id).count - this.#unnoted;
    // A backlog exceeds its capacity only if the operator has lowered the limit, which must not discard waiting events.
    if (count > backlogCapacity(webhook.limit, readLevel(replication.catalog))) return;
    for (const { name, sequence } of this.#queue.makeRoom(count - webhook.limit)) {
      logger.error(
        { webhook: webhook.name, name },
        "an event is given up, because its webhook fails for the name and the backlog is above its limit",
      );
      this.#done.givenUp.push(sequence);
      this.#noteDueMs = clock.monotonicMs();
    }
  }

  async #note(): Promise<void> {
    const { replication, clock } = this.#options;
    const [delivered, givenUp] = [[...this.#done.delivered], [...this.#done.givenUp]];
    await replication.propose({ type: "note-delivered", webhookId: this.webhook.id, delivered, givenUp });
    this.#done.delivered.splice(0, delivered.length);
    this.#done.givenUp.splice(0, givenUp.length);
    this.#noteDueMs = this.#unnoted === 0 ? Number.POSITIVE_INFINITY : clock.monotonicMs() + noteDelayMs;
  }

  get #unnoted(): number {
    return this.#done.delivered.length + this.#done.givenUp.length;
  }

  #sendAll(): void {
    const { clock, onFatal } = this.#options;
    // Sending waits until given-up events are noted. Otherwise a new leader could send such an event after later events
    // of the same file had been delivered.
    if (this.#done.givenUp.length > 0) return;
    while (this.#target !== undefined && this.#unnoted < maxUnnoted) {
      const attempt = this.#queue.take(clock.monotonicMs());
      if (attempt === undefined) return;
      this.#send(this.#target, attempt).catch((error: unknown) => {
        // The catalog closes before this does when the node stops.
        if (!hasCode(error, "no-quorum")) onFatal(error);
      });
    }
  }

  async #send(target: Omit<EventPost, "body">, attempt: Attempt): Promise<void> {
    const { replication, clock, logger, region, clusterKeys } = this.#options;
    const { sequence } = attempt;
    const key = outboxKey(this.webhook.id, sequence);
    const value = replication.catalog.get(key);
    // An earlier job's last note may be committed after this one has read the row.
    if (value === undefined) return this.#queue.drop(attempt);
    const { event } = outboxEntryOf({ key, value });
    const body = webhookBody(event, sequence, { region, deploymentId: this.#deploymentId, clusterKeys });
    const request = new AbortController();
    this.#requests.add(request);
    const answer = await postInTime(this.#options, { ...target, body }, { controller: request });
    this.#requests.delete(request);
    if (this.#target === undefined) return;
    const nowMs = clock.monotonicMs();
    const result = this.#queue.settle(attempt, answer, nowMs);
    this.#noteAnswer(answer.failure, nowMs);
    if (result === "givenUp")
      logger.error(
        { webhook: this.webhook.name, event: event.name, name: event.file, error: answer.failure },
        "an event is given up, because its webhook keeps refusing it",
      );
    if (result !== "failed") {
      this.#done[result].push(sequence);
      this.#noteDueMs = Math.min(this.#noteDueMs, nowMs + noteDelayMs);
      this.#job.wake(noteDelayMs);
    }
    this.#sendAll();
  }

  #noteAnswer(failure: string | undefined, nowMs: number): void {
    const { clock, logger } = this.#options;
    this.#isFailing = failure !== undefined;
    if (failure === undefined) return void (this.#lastDoneAt = Math.round(clock.wallMs()));
    this.#job.noteError(new DepositoError("webhook-unusable", failure));
    if (nowMs < this.#nextWarningMs) return;
    this.#nextWarningMs = nowMs + logEveryMs;
    logger.warn({ webhook: this.webhook.name, error: failure }, "a webhook did not take an event; retrying");
  }
}
