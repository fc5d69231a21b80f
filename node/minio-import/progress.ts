/** Describes how far the import is, for the terminal and for the answers to health checks. */

import { durationText } from "../../client/display/format.ts";
import { sizeText } from "../../client/display/sizes.ts";

export interface Totals {
  /** Including delete markers. */
  versions: number;
  bytes: number;
}

/** The fixed work for a version takes about as long as copying this many bytes. */
const bytesPerVersion = 128 * 1024;

export function totalsText({ versions, bytes }: Totals): string {
  return `${versions.toLocaleString("en")} ${versions === 1 ? "version" : "versions"}, ${sizeText(bytes, "en")}`;
}

export class Progress {
  #verb = "Checking";
  #expected: Totals | undefined;
  /** Of the current step. The step adds to it. */
  done: Totals = { versions: 0, bytes: 0 };
  #samples: { readonly atMs: number; readonly work: number }[] = [];

  /** Begins a step. Only one that knows its `expected` totals can tell the time left. */
  begin(verb: string, expected?: Totals): Totals {
    [this.#verb, this.#expected, this.#samples] = [verb, expected, []];
    this.done = { versions: 0, bytes: 0 };
    return this.done;
  }

  /** Call it at regular intervals. Only recent samples count, because a resumed import first passes what is stored. */
  sample(atMs: number): void {
    this.#samples = [...this.#samples.slice(-29), { atMs, work: workOf(this.done) }];
  }

  get text(): string {
    const text = `${this.#verb} MinIO's data: ${totalsText(this.done)}`;
    if (this.#expected === undefined) return text;
    const [work, allWork] = [workOf(this.done), workOf(this.#expected)];
    const [first, last] = [this.#samples[0], this.#samples.at(-1)];
    const perMs = first && last ? (last.work - first.work) / (last.atMs - first.atMs) : 0;
    const left = perMs > 0 && work < allWork ? `, ${durationText((allWork - work) / perMs / 1000)} left` : "";
    return `${text} (${Math.floor(100 * Math.min(1, work / Math.max(1, allWork)))} %${left})`;
  }
}

function workOf({ versions, bytes }: Totals): number {
  return versions * bytesPerVersion + bytes;
}
