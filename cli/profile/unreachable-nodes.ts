/**
 * Remembers across CLI commands which nodes did not respond, so that only one command waits for a dead machine to time
 * out.
 */

import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

/** How long an unresponsive node is tried last. */
const ttlMs = 10 * 60_000;

/** The recently unresponsive endpoints, stored in a file next to the profiles. */
export class UnreachableNodes {
  readonly #file: string;
  readonly #now: () => number;

  /** `folder` is the folder of the profiles file. */
  constructor(folder: string, now: () => number = Date.now) {
    this.#file = join(folder, "silent-nodes.json");
    this.#now = now;
  }

  /** Reorders endpoints so that the recently unresponsive ones come last. */
  reachableFirst(endpoints: readonly string[]): readonly string[] {
    const unreachable = this.#read();
    return [
      ...endpoints.filter((endpoint) => !(endpoint in unreachable)),
      ...endpoints.filter((endpoint) => endpoint in unreachable),
    ];
  }

  has(endpoint: string): boolean {
    return endpoint in this.#read();
  }

  add(endpoint: string): void {
    try {
      mkdirSync(dirname(this.#file), { recursive: true, mode: 0o700 });
      writeFileSync(this.#file, JSON.stringify({ ...this.#read(), [endpoint]: this.#now() }));
    } catch {
      // The file is only an optimization.
    }
  }

  /** Returns the time of each endpoint's last failure, without expired entries. */
  #read(): Readonly<Record<string, number>> {
    try {
      const times = JSON.parse(readFileSync(this.#file, "utf8")) as Readonly<Record<string, number>>;
      return Object.fromEntries(Object.entries(times).filter(([, atMs]) => this.#now() - atMs < ttlMs));
    } catch {
      return {};
    }
  }
}
