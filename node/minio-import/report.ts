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

/** `problem` is set if the line lists one. */
export type Print = (lines: readonly string[], problem?: Problem) => void;

export class Report {
  readonly #counts = new Map<ProblemKind, number>();
  readonly #skips: ReadonlySet<ProblemKind>;
  readonly #print: Print;
  readonly #maxListed: number;

  constructor(skips: ReadonlySet<ProblemKind>, print: Print, maxListed: number) {
    this.#skips = skips;
    this.#print = print;
    this.#maxListed = maxListed;
  }

  readonly add = ({ kind, subject, reason }: Problem): void => {
    const count = (this.#counts.get(kind) ?? 0) + 1;
    this.#counts.set(kind, count);
    if (count <= this.#maxListed) this.#print([`  ${kind}: ${subject}: ${reason}`], { kind, subject, reason });
  };

  /** Prints the totals. Returns why the start stops and how to go on, or undefined if nothing stops it. */
  conclude(): string | undefined {
    for (const [kind, count] of this.#counts) {
      const unlisted = count > this.#maxListed ? `, of which ${this.#maxListed} are listed` : "";
      if (kind === "warning") {
        this.#print([`Warnings: ${count}${unlisted}. They do not stop the start.`]);
        continue;
      }
      const verb = this.#skips.has(kind) ? "Skipped" : "If skipped";
      this.#print([
        `${kind}: ${count} ${count === 1 ? "problem" : "problems"}${unlisted}. ${verb}, ${problemKinds[kind]}.`,
      ]);
    }
    const open = [...this.#counts.keys()].filter((kind) => kind !== "warning" && !this.#skips.has(kind));
    if (open.length === 0) return undefined;
    // People paste the flag, and a running MinIO is no reason to.
    const kinds = [...this.#skips, ...open.filter((kind) => kind !== "running")];
    const steps = [
      ...(open.includes("running") ? ["Stop MinIO first"] : []),
      ...(kinds.length > this.#skips.size
        ? [`To go on without what is listed, add --import-skip ${kinds.join(",")} or set DEPOSITO_IMPORT_SKIP`]
        : []),
    ];
    return ["the problems above stop the start, and MinIO's files are unchanged", ...steps].join(". ");
  }
}
