import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

/** So long a node that did not answer is asked last. */
const ttlMs = 10 * 60_000;

/** Remembers across commands which nodes did not answer: a machine that is gone is waited for once, and not by each command. */
export class UnreachableNodes {
  readonly #file: string;
  readonly #now: () => number;

  /** `folder` is where the profiles are. */
  constructor(folder: string, now: () => number = Date.now) {
    this.#file = join(folder, "silent-nodes.json");
    this.#now = now;
  }

  /** The same nodes, those that did not answer lately last. */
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
      // Nothing depends on it but time.
    }
  }

  /** When each of them was silent last, as far as that still counts. */
  #read(): Readonly<Record<string, number>> {
    try {
      const times = JSON.parse(readFileSync(this.#file, "utf8")) as Readonly<Record<string, number>>;
      return Object.fromEntries(Object.entries(times).filter(([, atMs]) => this.#now() - atMs < ttlMs));
    } catch {
      return {};
    }
  }
}
