/** Hashes all events of a run, so that any difference between two runs shows up. It can also record them as text. */

import { crc32 } from "node:zlib";

export class Trace {
  #hash = 0;
  #count = 0;
  readonly #lines: string[] | undefined;
  readonly #now: () => number;

  /** With `isRecording`, the events are also kept in `lines`. */
  constructor(now: () => number, isRecording: boolean) {
    this.#now = now;
    this.#lines = isRecording ? [] : undefined;
  }

  record(event: string, ...fields: readonly (string | number | undefined)[]): void {
    this.#count += 1;
    const line = `${this.#now()} ${event} ${fields.join(" ")}`;
    this.#hash = crc32(line, this.#hash);
    this.#lines?.push(line);
  }

  get isRecording(): boolean {
    return this.#lines !== undefined;
  }

  /** Records a line without adding it to the hash. */
  log(line: string): void {
    this.#lines?.push(`${this.#now()} ${line}`);
  }

  /** Hashes a frame's bytes. The text from `describe` is recorded but not hashed. */
  recordFrame(bytes: Uint8Array, describe: () => string): void {
    this.#count += 1;
    // Hash the time as well, to the microsecond.
    this.#hash = crc32(bytes, (this.#hash ^ Math.round(this.#now() * 1000)) >>> 0);
    this.#lines?.push(`${this.#now()} ${describe()}`);
  }

  get hash(): string {
    return `${this.#count}-${this.#hash.toString(16).padStart(8, "0")}`;
  }

  get lines(): readonly string[] {
    return this.#lines ?? [];
  }
}
