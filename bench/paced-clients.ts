/**
 * Lightly loaded readers and writers that record their latencies. `proofs.ts` uses them to measure how background work
 * affects clients.
 */

import { randomBytes } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import type { ApiClient } from "../test/support/api-client.ts";

export interface Latencies {
  readonly requests: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
}

export interface PacedClientsOptions {
  readonly client: ApiClient;
  /** The nodes to send requests to, round-robin. */
  readonly coordinators: readonly string[];
  readonly readers: number;
  readonly writers: number;
  /** The pause between a response and the same client's next request. */
  readonly pauseMs: number;
  readonly depositBytes: number;
  /** Returns the name of an existing file. */
  readonly anyFile: () => string;
}

/** Clients that pause between requests, so that their latencies show the effect of other work, and not of their own load. */
export class PacedClients {
  readonly #options: PacedClientsOptions;
  readonly #latenciesMs = { read: [] as number[], deposit: [] as number[] };
  readonly #running: Promise<void>[];
  #stopped = false;

  constructor(options: PacedClientsOptions) {
    this.#options = options;
    const { readers, writers, client, anyFile, depositBytes } = options;
    const read = (coordinator: string) => client.retrieve(coordinator, anyFile());
    const deposit = (coordinator: string, name: string) =>
      client.deposit(coordinator, name, randomBytes(depositBytes), { replicas: 2 });
    this.#running = [
      ...Array.from({ length: readers }, (_, at) => this.#run("read", at, 200, read)),
      ...Array.from({ length: writers }, (_, at) => this.#run("deposit", at, 201, deposit)),
    ];
  }

  /** Returns the latencies recorded since the previous call. */
  takeLatencies(): Readonly<Record<"read" | "deposit", Latencies>> {
    const { read, deposit } = this.#latenciesMs;
    return { read: summary(read.splice(0)), deposit: summary(deposit.splice(0)) };
  }

  /** @throws the error of a failed request */
  async stop(): Promise<void> {
    this.#stopped = true;
    await Promise.all(this.#running);
  }

  async #run(
    operation: "read" | "deposit",
    clientIndex: number,
    expected: number,
    send: (coordinator: string, name: string) => Promise<{ readonly status: number }>,
  ): Promise<void> {
    const { coordinators, pauseMs } = this.#options;
    for (let sequence = clientIndex; !this.#stopped; sequence++) {
      const startMs = performance.now();
      const { status } = await send(
        coordinators[sequence % coordinators.length] ?? "n1",
        `paced/${clientIndex}/${sequence}`,
      );
      if (status !== expected) throw new Error(`a ${operation} failed with status ${status}`);
      this.#latenciesMs[operation].push(performance.now() - startMs);
      await delay(pauseMs);
    }
  }
}

function summary(latenciesMs: number[]): Latencies {
  latenciesMs.sort((one, other) => one - other);
  const at = (quantile: number) => latenciesMs[Math.floor(latenciesMs.length * quantile)] ?? Number.NaN;
  return { requests: latenciesMs.length, p50Ms: at(0.5), p99Ms: at(0.99) };
}
