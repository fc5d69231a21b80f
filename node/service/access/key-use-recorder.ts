/**
 * Records when each client and access key was last used, to the minute. A write for each minute would keep the disks
 * awake, so the catalog gets the first use in each hour of the clock, and the last one after that hour. Until then a
 * use waits in its node's memory, where a list asks for it (`ClusterRequests.gatherUses`).
 */

import type { Clock } from "../../base/clock.ts";
import { asExpectedError } from "../../base/errors.ts";
import { steadyBackoff } from "../../base/flow/backoff.ts";
import type { Job, Jobs } from "../../base/flow/job.ts";
import { Pacer } from "../../base/flow/pacer.ts";
import type { ClientId } from "../../base/ids.ts";
import type { PendingUse, RequestScope } from "../../base/telemetry/request-record.ts";
import type { CatalogView, WallMs } from "../../catalog/model/types.ts";
import { type KeyId, readAccessKey } from "../../catalog/tables/access-keys.ts";
import { readClient } from "../../catalog/tables/read-rows.ts";
import type { Replication } from "../../consensus/types.ts";
import type { Grant } from "../request/grant.ts";

export interface KeyUseRecorderOptions {
  readonly replication: Pick<Replication, "catalog" | "propose">;
  readonly clock: Clock;
  readonly jobs: Jobs;
  /** Aborts when recording must stop. */
  readonly closing: AbortSignal;
}

const minuteMs = 60_000;
const hourMs = 60 * minuteMs;
/** Lets the uses of many keys share a command. */
const flushDelayMs = minuteMs;
/** A node without a majority must still stop soon. */
const lastFlushMs = 500;
const maxUsesPerAnswer = 5000;
/** Kept small: every node applies a command in one step. */
const maxUsesPerCommand = 250;

export class KeyUseRecorder {
  readonly #options: KeyUseRecorderOptions;
  readonly #pending = new Map<KeyId, { readonly clientId: ClientId; readonly at: WallMs }>();
  readonly #job: Job;

  constructor(options: KeyUseRecorderOptions) {
    this.#options = options;
    this.#job = options.jobs.add({
      name: "key-use-recording",
      step: async () => {
        await this.#flush(startOfHour(options.clock.wallMs()));
        return this.#pending.size > 0 ? this.#delayAfter(options.clock.wallMs()) : undefined;
      },
      backoff: () => steadyBackoff(flushDelayMs),
      details: () => ({ remaining: this.#pending.size }),
      until: options.closing,
    });
  }

  /** Called for each request. A use of a key also counts as a use of its client. */
  add({ client, key }: Pick<Grant, "client" | "key">): void {
    const nowMs = this.#options.clock.wallMs();
    const at = nowMs - (nowMs % minuteMs);
    this.#record(client.clientId, client.clientId, client.usedAt, at);
    if (key !== undefined) this.#record(key.keyId, client.clientId, key.usedAt, at);
  }

  /** The unwritten uses of a client and its keys, or without a scope those of the clients themselves. */
  pendingUses(scope: RequestScope): PendingUse[] {
    const uses = this.#pending.entries().filter(([keyId, { clientId }]) => clientId === (scope ?? keyId));
    return Array.from(uses.take(maxUsesPerAnswer), ([keyId, { at }]) => ({ keyId, at }));
  }

  /** Takes over the `pendingUses` of another node, so that a time that was listed here outlives that node. */
  adopt(uses: readonly PendingUse[]): void {
    const { catalog } = this.#options.replication;
    for (const { keyId, at } of uses) {
      const row = rowOf(catalog, keyId as KeyId);
      if (row !== undefined) this.#record(keyId as KeyId, row.clientId, row.usedAt, at);
    }
  }

  /** The later of the stored use and the one that waits on this node. */
  lastUseOf(id: KeyId, recordedAt: WallMs | undefined): WallMs | undefined {
    const at = this.#pending.get(id)?.at;
    return at === undefined || at < (recordedAt ?? 0) ? recordedAt : at;
  }

  /** Writes all uses that wait, as far as that is possible at once. */
  async flushBeforeStop(): Promise<void> {
    if (this.#pending.size === 0) return;
    const late = Promise.withResolvers<void>();
    const cancel = this.#options.clock.after(lastFlushMs, () => late.resolve());
    await Promise.race([this.#flush(Number.POSITIVE_INFINITY).catch(asExpectedError), late.promise]).finally(cancel);
  }

  #record(id: KeyId, clientId: ClientId, recordedAt: WallMs | undefined, at: WallMs): void {
    if ((recordedAt ?? 0) >= at || (this.#pending.get(id)?.at ?? 0) > at) return;
    this.#pending.set(id, { clientId, at });
    this.#job.wake(this.#delayAfter(recordedAt ?? 0));
  }

  /** The time until a key may be written whose stored use is `recordedAt`. */
  #delayAfter(recordedAt: WallMs): number {
    return Math.max(0, startOfHour(recordedAt) + hourMs - this.#options.clock.wallMs()) + flushDelayMs;
  }

  /** Writes the keys whose stored use is before `staleBefore`. Uses that fail to commit stay pending. */
  async #flush(staleBefore: WallMs): Promise<void> {
    const { replication, clock, closing } = this.#options;
    const { catalog } = replication;
    const pending = Array.from(this.#pending, ([keyId, { at }]) => ({ keyId, at }));
    const pacer = new Pacer(clock);
    for (let from = 0; from < pending.length && !closing.aborted; from += maxUsesPerCommand) {
      const page = pending
        .slice(from, from + maxUsesPerCommand)
        .map((use) => ({ use, recordedAt: rowOf(catalog, use.keyId)?.usedAt ?? 0 }))
        .filter(({ use, recordedAt }) => recordedAt < staleBefore || recordedAt >= use.at);
      // Other nodes may have recorded these uses in the meantime.
      const uses = page.filter(({ use, recordedAt }) => recordedAt < use.at).map(({ use }) => use);
      await (uses.length > 0 ? replication.propose({ type: "note-uses", uses }) : pacer.next());
      for (const { use } of page) if (this.#pending.get(use.keyId)?.at === use.at) this.#pending.delete(use.keyId);
    }
  }
}

function startOfHour(at: WallMs): WallMs {
  return at - (at % hourMs);
}

function rowOf(catalog: CatalogView, id: KeyId) {
  return readAccessKey(catalog, id) ?? readClient(catalog, id);
}
