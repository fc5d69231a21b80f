/**
 * Tracks the membership configurations in the Raft log. The newest configuration takes effect as soon as it is
 * appended, committed or not, and is rolled back if its entry is truncated (dissertation §4.1).
 */

import type { LogIndex } from "../base/ids.ts";
import { invariant } from "../base/invariant.ts";
import { decodeConfiguration } from "./configuration.ts";
import { isValidTransition } from "./configuration-change.ts";
import type { Configuration, Entry } from "./types.ts";

interface ConfigurationEntry {
  readonly index: LogIndex;
  readonly configuration: Configuration;
}

/** The configurations that are still needed, oldest first. */
export class ConfigurationHistory {
  #entries: ConfigurationEntry[];

  constructor(index: LogIndex, configuration: Configuration) {
    this.#entries = [{ index, configuration }];
  }

  get current(): Configuration {
    return this.#newest.configuration;
  }

  /** The index of the current configuration's entry. */
  get currentIndex(): LogIndex {
    return this.#newest.index;
  }

  /** The newest configuration at or before `commitIndex`, which cannot be rolled back, and all later ones. */
  since(commitIndex: LogIndex): readonly Configuration[] {
    const committed = this.#entries.findLastIndex(({ index }) => index <= commitIndex);
    return this.#entries.slice(Math.max(0, committed)).map(({ configuration }) => configuration);
  }

  get #newest(): ConfigurationEntry {
    return this.#entries.at(-1) as ConfigurationEntry; // `truncateFrom` asserts that one is left
  }

  /** Records the configuration entries among `entries`. */
  append(entries: readonly Entry[]): void {
    for (const { kind, index, data } of entries) {
      if (kind !== "configuration") continue;
      invariant(index > this.currentIndex, () => `configuration at ${index} after ${this.currentIndex}`);
      const configuration = decodeConfiguration(data);
      invariant(
        isValidTransition(this.current, configuration),
        () => `configuration ${index} is not a valid successor of the previous one`,
      );
      this.#entries.push({ index, configuration });
    }
  }

  /** Rolls back the configurations at `index` and later, whose entries were truncated. */
  truncateFrom(index: LogIndex): void {
    this.#entries = this.#entries.filter((entry) => entry.index < index);
    invariant(this.#entries.length > 0, () => `the last configuration was truncated at ${index}`);
  }

  /** Drops configurations that were superseded at or before `index`, which must be committed. */
  compactThrough(index: LogIndex): void {
    const kept = this.#entries.findLastIndex((entry) => entry.index <= index);
    if (kept > 0) this.#entries.splice(0, kept);
  }
}
