import type { LogIndex } from "../base/ids.ts";
import { invariant } from "../base/invariant.ts";
import { decodeConfiguration } from "./configuration.ts";
import { isValidTransition } from "./configuration-change.ts";
import type { Configuration, Entry } from "./types.ts";

interface ConfigurationEntry {
  readonly index: LogIndex;
  readonly configuration: Configuration;
}

/**
 * The configurations in the log. The newest one is in force from the moment it is appended, committed or not,
 * and is rolled back when its entry is truncated (dissertation §4.1).
 */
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

  /** The newest one at or before `commitIndex`, which nothing can roll back, and all after it. */
  since(commitIndex: LogIndex): readonly Configuration[] {
    const committed = this.#entries.findLastIndex(({ index }) => index <= commitIndex);
    return this.#entries.slice(Math.max(0, committed)).map(({ configuration }) => configuration);
  }

  get #newest(): ConfigurationEntry {
    const newest = this.#entries.at(-1);
    invariant(newest !== undefined, () => "no configuration is left");
    return newest;
  }

  /** Adds the configurations among appended entries. */
  append(entries: readonly Entry[]): void {
    for (const { kind, index, data } of entries) {
      if (kind !== "configuration") continue;
      invariant(index > this.currentIndex, () => `configuration at ${index} after ${this.currentIndex}`);
      const configuration = decodeConfiguration(data);
      invariant(
        isValidTransition(this.current, configuration),
        () => `configuration ${index} does not follow from the last`,
      );
      this.#entries.push({ index, configuration });
    }
  }

  /** Entries from `index` on are gone from the log. */
  truncateFrom(index: LogIndex): void {
    this.#entries = this.#entries.filter((entry) => entry.index < index);
    invariant(this.#entries.length > 0, () => `the last configuration was truncated at ${index}`);
  }

  /** Entries up to `index` are committed and never rolled back: older configurations are not needed any more. */
  compactThrough(index: LogIndex): void {
    const kept = this.#entries.findLastIndex((entry) => entry.index <= index);
    if (kept > 0) this.#entries.splice(0, kept);
  }
}
