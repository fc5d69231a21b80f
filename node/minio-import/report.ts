/** Lists the problems as they are found, and decides whether they stop the start. Its memory does not grow with them. */

import { refusal } from "../server/refusal.ts";
import { type Problem, type ProblemKind, problemKinds } from "./problems.ts";

/** A start lists this many of each kind, so that an encrypted volume does not flood the log at each restart. */
export const listedAtStart = 20;

/** @throws {DepositoError} `config-invalid` */
export function parseSkips(text: string | undefined): ReadonlySet<ProblemKind> {
  const names = text?.match(/[^\s,"']+/g) ?? [];
  const unknown = names.find((name) => !Object.hasOwn(problemKinds, name));
  if (unknown === undefined) return new Set(names as ProblemKind[]);
  throw refusal(`--import-skip has ${unknown}: the kinds are ${Object.keys(problemKinds).join(", ")}`);
}

export class Report {
  readonly #counts = new Map<ProblemKind, number>();
  readonly #skips: ReadonlySet<ProblemKind>;
  readonly #print: (lines: readonly string[]) => void;
  readonly #maxListed: number;

  constructor(skips: ReadonlySet<ProblemKind>, print: (lines: readonly string[]) => void, maxListed: number) {
    this.#skips = skips;
    this.#print = print;
    this.#maxListed = maxListed;
  }

  readonly add = ({ kind, subject, reason }: Problem): void => {
    const count = (this.#counts.get(kind) ?? 0) + 1;
    this.#counts.set(kind, count);
    if (count <= this.#maxListed) this.#print([`  ${kind}: ${subject}: ${reason}`]);
  };

  /** Prints the totals. Returns the flag that would let the start go on, or undefined if nothing stops it. */
  conclude(): string | undefined {
    for (const [kind, count] of this.#counts) {
      const unlisted = count > this.#maxListed ? ` (${this.#maxListed} are listed)` : "";
      const outcome = this.#skips.has(kind) ? "As --import-skip says," : "This stops the start. If you skip them,";
      this.#print([`${count} of the kind ${kind}${unlisted}. ${outcome} ${problemKinds[kind]}.`]);
    }
    const kinds = new Set([...this.#skips, ...this.#counts.keys()]);
    return kinds.size === this.#skips.size ? undefined : `--import-skip ${[...kinds].join(",")}`;
  }
}
