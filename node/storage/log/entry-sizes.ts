import { invariant } from "../../base/invariant.ts";
import type { LogSize } from "../types.ts";

/** The size of each entry of a log, so that the log's size is known after a cut at either end without a read. */
export class EntrySizes {
  #sizes: number[] = [];
  #sizeBytes = 0;

  get total(): LogSize {
    return { entries: this.#sizes.length, sizeBytes: this.#sizeBytes };
  }

  /** One more entry behind the others. */
  push(sizeBytes: number): void {
    this.#sizes.push(sizeBytes);
    this.#sizeBytes += sizeBytes;
  }

  dropFirst(count: number): void {
    this.#drop(0, count);
  }

  /** Drops all but the first `count`. */
  keepFirst(count: number): void {
    this.#drop(count, this.#sizes.length - count);
  }

  #drop(from: number, count: number): void {
    invariant(count >= 0 && from + count <= this.#sizes.length, () => `${count} from ${from} of ${this.#sizes.length}`);
    for (const sizeBytes of this.#sizes.splice(from, count)) this.#sizeBytes -= sizeBytes;
  }
}
