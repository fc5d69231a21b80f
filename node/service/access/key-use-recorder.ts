/**
 * Records when each client and access key was last used. The catalog stores that time to the hour, so each node
 * collects the uses that the catalog lacks and proposes them in at most one command per minute.
 */

import type { Clock } from "../../base/clock.ts";
import { steadyBackoff } from "../../base/flow/backoff.ts";
import type { Job, Jobs } from "../../base/flow/job.ts";
import { levelOfCommand } from "../../catalog/commands/command-layouts.ts";
import type { Command } from "../../catalog/commands/command-types.ts";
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

const hourMs = 3_600_000;
const flushIntervalMs = 60_000;
const maxUsesPerCommand = 1000;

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
    const at = nowMs - (nowMs % hourMs);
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

  /** Uses that fail to commit or do not fit into one command stay pending for the next flush. */
  async #flush(): Promise<undefined> {
    const { replication } = this.#options;
    const { catalog } = replication;
    // Other nodes may have recorded these uses in the meantime.
    for (const [keyId, at] of this.#pending) if (lastUseOf(catalog, keyId) >= at) this.#pending.delete(keyId);
    const uses = [...this.#pending].slice(0, maxUsesPerCommand).map(([keyId, at]) => ({ keyId, at }));
    const command: Command = { type: "note-uses", uses };
    if (uses.length === 0 || levelOfCommand(command) > readLevel(catalog)) return;
    await replication.propose(command);
    for (const { keyId, at } of uses) if (this.#pending.get(keyId) === at) this.#pending.delete(keyId);
  }
}

function lastUseOf(catalog: CatalogView, id: KeyId): WallMs {
  return (readAccessKey(catalog, id) ?? readClient(catalog, id))?.usedAt ?? 0;
}
