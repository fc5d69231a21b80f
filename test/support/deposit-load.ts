/** Background write load for cluster tests, with a check that every acknowledged deposit can be read back. */

import { createHash, randomBytes } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import type { ApiClient, Reply } from "./api-client.ts";

/** An acknowledged deposit. */
interface Acknowledged {
  readonly sha256: string;
  readonly replicas: number;
  readonly startMs: number;
  readonly atMs: number;
}

export interface LoadOptions {
  readonly client: ApiClient;
  /** The nodes to use, round robin. Some may be down. */
  readonly nodes: readonly string[];
  readonly writers: number;
  readonly replicas: number;
  readonly sizeBytes: number;
}

const readers = 16;
/** The pause after a failure. Without it, writers whose node is down would spin. */
const refusedPauseMs = 10;

/** Writers that deposit fresh files as fast as they are acknowledged, through all nodes, until stopped. */
export class DepositLoad {
  readonly acknowledged = new Map<string, Acknowledged>();
  /**
   * Deposits that were refused, broke off or timed out. Excludes `no-quorum`: a busy machine may cause an election at
   * any time.
   */
  failed = 0;
  /** A description of the last failure. */
  lastFailure: string | undefined;
  readonly #options: LoadOptions;
  readonly #writers: Promise<void>[];
  #stopped = false;

  constructor(options: LoadOptions) {
    this.#options = options;
    this.#writers = Array.from({ length: options.writers }, (_, writer) => this.#write(writer));
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    await Promise.all(this.#writers);
  }

  /**
   * The time of the first acknowledgement of a deposit that started after `ms`. Earlier deposits may have been
   * committed before `ms`.
   */
  firstAfter(ms: number): number | undefined {
    const later = [...this.acknowledged.values()].filter(({ startMs }) => startMs > ms);
    return later.length === 0 ? undefined : Math.min(...later.map(({ atMs }) => atMs));
  }

  /** The acknowledged files that `node` does not return intact, each with the status and digest that it returned. */
  async lostFrom(node: string): Promise<string[]> {
    const lost: string[] = [];
    const queue = [...this.acknowledged];
    const reader = async () => {
      for (let next = queue.pop(); next !== undefined; next = queue.pop()) {
        const [name, { sha256 }] = next;
        const reply = await this.#retrieve(node, name);
        const actual = createHash("sha256").update(reply.bytes).digest("hex");
        if (reply.status !== 200 || actual !== sha256) lost.push(`${name}: ${reply.status} ${actual}`);
      }
    };
    await Promise.all(Array.from({ length: readers }, reader));
    return lost;
  }

  /** Retries while there is no leader, which a busy machine may cause at any time. */
  async #retrieve(node: string, name: string): Promise<Reply> {
    for (;;) {
      const reply = await this.#options.client.retrieve(node, name);
      if (reply.slug !== "no-quorum") return reply;
      await delay(refusedPauseMs);
    }
  }

  async #write(writer: number): Promise<void> {
    const { client, nodes, replicas, sizeBytes } = this.#options;
    for (let iteration = 0; !this.#stopped; iteration++) {
      const name = `load/${writer}/${iteration}`;
      const bytes = randomBytes(sizeBytes);
      const node = nodes[(writer + iteration) % nodes.length] ?? "n1";
      const startMs = performance.now();
      try {
        const reply = await client.deposit(node, name, bytes, { replicas });
        if (reply.status === 201) {
          const sha256 = createHash("sha256").update(bytes).digest("hex");
          this.acknowledged.set(name, { sha256, replicas, startMs, atMs: performance.now() });
          continue;
        }
        if (reply.slug === "no-quorum") {
          await delay(refusedPauseMs);
          continue;
        }
        this.lastFailure = `${name} through ${node}: ${reply.status} ${reply.bytes.toString()}`;
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code === "UND_ERR_DESTROYED") return; // the cluster was closed
        // The node is down, so the outcome of the deposit is unknown.
        this.lastFailure = `${name} through ${node}: ${String(error)}`;
      }
      this.failed++;
      await delay(refusedPauseMs);
    }
  }
}
