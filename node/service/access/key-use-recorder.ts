/**
 * Records when each client and access key was last used. The catalog stores that time to the minute. Each node
 * collects the uses that the catalog lacks, and proposes them together once a minute.
 */

import type { Clock } from "../../base/clock.ts";
import { steadyBackoff } from "../../base/flow/backoff.ts";
import type { Job, Jobs } from "../../base/flow/job.ts";
import { Pacer } from "../../base/flow/pacer.ts";
import { levelOfCommand } from "../../catalog/commands/command-layouts.ts";
import type { CatalogView, WallMs } from "../../catalog/model/types.ts";
import { type AccessKey, type KeyId, readAccessKey } from "../../catalog/tables/access-keys.ts";
import { readClient, readLevel } from "../../catalog/tables/read-rows.ts";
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
const flushIntervalMs = minuteMs;
/** Kept small: every node applies a command in one step. */
const maxUsesPerCommand = 250;

export class KeyUseRecorder {
  readonly #options: KeyUseRecorderOptions;
  readonly #pending = new Map<KeyId, WallMs>();
  readonly #job: Job;

  constructor(options: KeyUseRecorderOptions) {
    this.#options = options;
    this.#job = options.jobs.add({
      name: "key-use-recording",
      step: () => this.#flush(),
      backoff: () => steadyBackoff(flushIntervalMs),
      details: () => ({ remaining: this.#pending.size }),
      until: options.closing,
    });
  }

  /** Called for each request. A use of a key also counts as a use of its client. */
  add({ client, key }: Pick<Grant, "client" | "key">): void {
    const nowMs = this.#options.clock.wallMs();
    const at = nowMs - (nowMs % minuteMs);
    this.#record(client.clientId, client.usedAt, at);
    if (key !== undefined) this.#record(key.keyId, key.usedAt, at);
  }

  /** Adds a use that this node has seen and not yet proposed, so that a key that was just tried does not look unused. */
  withPendingUse<Key extends Pick<AccessKey, "keyId" | "usedAt">>(key: Key): Key {
    const usedAt = this.#pending.get(key.keyId);
    return usedAt === undefined || usedAt < (key.usedAt ?? 0) ? key : { ...key, usedAt };
  }

  #record(id: KeyId, recordedAt: WallMs | undefined, at: WallMs): void {
    if (recordedAt !== undefined && recordedAt >= at) return;
    this.#pending.set(id, at);
    this.#job.wake(flushIntervalMs);
  }

  /** Uses that fail to commit stay pending for the next flush. */
  async #flush(): Promise<undefined> {
    const { replication, clock, closing } = this.#options;
    const { catalog } = replication;
    if (levelOfCommand({ type: "note-uses", uses: [] }) > readLevel(catalog)) return;
    const pending = Array.from(this.#pending, ([keyId, at]) => ({ keyId, at }));
    const pacer = new Pacer(clock);
    for (let from = 0; from < pending.length && !closing.aborted; from += maxUsesPerCommand) {
      const page = pending.slice(from, from + maxUsesPerCommand);
      // Other nodes may have recorded these uses in the meantime.
      const uses = page.filter(({ keyId, at }) => lastUseOf(catalog, keyId) < at);
      await (uses.length > 0 ? replication.propose({ type: "note-uses", uses }) : pacer.next());
      for (const { keyId, at } of page) if (this.#pending.get(keyId) === at) this.#pending.delete(keyId);
    }
  }
}

function lastUseOf(catalog: CatalogView, id: KeyId): WallMs {
  return (readAccessKey(catalog, id) ?? readClient(catalog, id))?.usedAt ?? 0;
}
