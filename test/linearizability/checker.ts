/**
 * Whether a history of overlapping operations could have happened one at a time, each somewhere between its call and its
 * return (Herlihy & Wing 1990).
 *
 *   n1  ├── deposit a ──┤
 *   n2       ├─ retrieve → a ─┤          order found:  deposit a · retrieve → a · delete
 *   n3                     ├─ delete ─┤
 *
 * The search is Wing & Gong's (1993) with Lowe's memory of what was tried (2017): take any operation that no other one
 * wholly precedes, let the model perform it, and go on if the result is the one that was seen; never visit the same set of
 * operations in the same state twice. Names are checked one by one: linearizability is a local property.
 *
 * An operation whose outcome is unknown may take effect at any time after its call, or never. Its result never matters,
 * so "never" is the same as "after everything else", and the search ends as soon as all known operations are placed.
 */
import { type FileOperation, type FileResult, fileModel } from "./file-model.ts";
import type { Model, State } from "./model.ts";

/** One operation as its client saw it; times are of one clock. */
export interface Invocation<Operation = FileOperation, Result = FileResult> {
  readonly process: string;
  readonly name: string;
  readonly operation: Operation;
  readonly calledAt: number;
  /** Undefined: no answer, or one that leaves the outcome open. */
  readonly outcome: { readonly returnedAt: number; readonly result: Result } | undefined;
}

export type Verdict<Item = Invocation> =
  | { readonly type: "linearizable"; readonly steps: number }
  /** `placed`: the longest order that was possible; `stuck`: what could come next, and did not fit. */
  | {
      readonly type: "violation";
      readonly name: string;
      readonly steps: number;
      readonly placed: readonly Item[];
      readonly stuck: readonly Item[];
    }
  /** The limit was reached first: neither proved nor refuted. */
  | { readonly type: "undecided"; readonly name: string; readonly steps: number };

const defaultMaxSteps = 2_000_000;

/**
 * Checks each name of the history of files; the first violation decides, else an undecided name, else it is linearizable.
 * `maxSteps`: how many operations may be tried, over all names.
 */
export function checkHistory(history: readonly Invocation[], maxSteps = defaultMaxSteps): Verdict {
  return checkHistoryOf(fileModel, history, maxSteps);
}

/** The same of anything that has a model. */
export function checkHistoryOf<Operation, Result>(
  model: Model<Operation, Result>,
  history: readonly Invocation<Operation, Result>[],
  maxSteps = defaultMaxSteps,
): Verdict<Invocation<Operation, Result>> {
  const budget: Budget = { steps: 0, maxSteps };
  let undecided: Verdict<Invocation<Operation, Result>> | undefined;
  for (const [name, invocations] of Map.groupBy(history, ({ name }) => name)) {
    const verdict = new Search({ model, name, invocations, budget }).run();
    if (verdict.type === "violation") return verdict;
    if (verdict.type === "undecided") undecided ??= verdict;
  }
  return undecided ?? { type: "linearizable", steps: budget.steps };
}

interface Budget {
  steps: number;
  readonly maxSteps: number;
}

/** What was done under one name. */
interface SearchInput<Operation, Result> {
  readonly model: Model<Operation, Result>;
  readonly name: string;
  readonly invocations: readonly Invocation<Operation, Result>[];
  readonly budget: Budget;
}

/** One way to go on: what is placed next, and what stands under the name then. */
interface Candidate {
  readonly index: number;
  readonly state: State;
}

/** A place in the search to come back to: the candidates not tried there yet. */
interface Branch {
  readonly candidates: Candidate[];
  /** What was placed to get here from the branch before. */
  readonly placed: number[];
}

/** The search over one name. Operations are known by their place: those with an outcome first, each kind in call order. */
class Search<Operation, Result> {
  readonly #model: Model<Operation, Result>;
  readonly #name: string;
  readonly #operations: readonly Invocation<Operation, Result>[];
  readonly #knownCount: number;
  readonly #budget: Budget;
  readonly #isPlaced: Uint8Array;
  /** For known operations placed and a state at their end: the sets of unknown ones that led there, a bit for each. */
  readonly #visited = new Map<string, bigint[]>();
  readonly #order: number[] = [];
  #knownPlaced = 0;
  /** A bit for each. */
  #unknownPlaced = 0n;
  /** Every operation with an outcome before it is placed. */
  #firstUnplaced = 0;
  #longest: { readonly order: readonly number[]; readonly stuck: readonly number[] } = { order: [], stuck: [] };

  constructor({ model, name, invocations, budget }: SearchInput<Operation, Result>) {
    const byCall = invocations.toSorted((one, other) => one.calledAt - other.calledAt);
    const known = byCall.filter(({ outcome }) => outcome !== undefined);
    // An unknown look tells nothing and changes nothing.
    const unknown = byCall.filter(({ outcome, operation }) => outcome === undefined && !model.isReadOnly(operation));
    this.#model = model;
    this.#name = name;
    this.#operations = [...known, ...unknown];
    this.#knownCount = known.length;
    this.#isPlaced = new Uint8Array(this.#operations.length);
    this.#budget = budget;
  }

  run(): Verdict<Invocation<Operation, Result>> {
    const branches: Branch[] = [];
    let state: State;
    let placed = this.#placeReadOnly(state);
    for (;;) {
      if (this.#knownPlaced === this.#knownCount) return { type: "linearizable", steps: this.#budget.steps };
      if (this.#budget.steps > this.#budget.maxSteps)
        return { type: "undecided", name: this.#name, steps: this.#budget.steps };
      branches.push({ candidates: this.#isNew(state) ? this.#candidates(state) : [], placed });

      const next = this.#backtrack(branches);
      if (next === undefined) return this.#violation();
      this.#place(next.index);
      state = next.state;
      placed = [next.index, ...this.#placeReadOnly(state)];
    }
  }

  /** Leaves every branch whose candidates are all tried; the next candidate of the one that has more. */
  #backtrack(branches: Branch[]): Candidate | undefined {
    for (let branch = branches.at(-1); branch !== undefined; branch = branches.at(-1)) {
      const next = branch.candidates.pop();
      if (next !== undefined) return next;
      for (const index of branch.placed.toReversed()) this.#unplace(index);
      branches.pop();
    }
    return undefined;
  }

  /**
   * Places every known operation that may come next, fits, and changes nothing wherever it fits: whatever order is found with it
   * later is also one with it here, so there is nothing to come back for. One that changes nothing only here may be needed later.
   */
  #placeReadOnly(state: State): number[] {
    const placed: number[] = [];
    for (;;) {
      const index = this.#eligible().known.find((next) => {
        const { outcome } = this.#operation(next);
        const isNoChange = outcome !== undefined && this.#model.provesNoChange(outcome.result);
        return isNoChange && this.#tryApply(next, state) !== undefined;
      });
      if (index === undefined) return placed;
      this.#place(index);
      placed.push(index);
    }
  }

  /** What may come next and fits, to be tried from the end: the one that returned first, unknown ones after all others. */
  #candidates(state: State): Candidate[] {
    const { known, unknown } = this.#eligible();
    if (this.#order.length >= this.#longest.order.length) this.#longest = { order: [...this.#order], stuck: known };
    const fitting = (indexes: readonly number[]) =>
      indexes.flatMap((index) => {
        const after = this.#tryApply(index, state);
        return after === undefined ? [] : [{ index, state: after.state }];
      });
    const eligible = [...known, ...unknown];
    return [
      ...fitting(unknown).filter((candidate) => this.#isNeeded(candidate, state, eligible)),
      ...fitting(known).toSorted((one, other) => this.#returnTimeOf(other.index) - this.#returnTimeOf(one.index)),
    ];
  }

  /**
   * Whether something may directly follow the unknown operation that would not come to the same without it. In an order with
   * as few unknown operations as can be, each is followed by such a one, or it could be left out.
   */
  #isNeeded(candidate: Candidate, state: State, eligible: readonly number[]): boolean {
    return eligible.some((index) => {
      if (index === candidate.index) return false;
      const after = this.#tryApply(index, candidate.state);
      if (after === undefined) return false;
      // An unknown one that changes nothing could be left out itself.
      if (index >= this.#knownCount && after.state === candidate.state) return false;
      const without = this.#tryApply(index, state);
      return without === undefined || without.state !== after.state;
    });
  }

  /** What stands after the operation; undefined when its outcome does not fit. */
  #tryApply(index: number, state: State): { readonly state: State } | undefined {
    const { operation, outcome } = this.#operation(index);
    const performed = this.#model.perform(state, operation);
    return outcome === undefined || this.#model.sameResult(performed.result, outcome.result) ? performed : undefined;
  }

  /** Operations not placed yet that were called before every known one not placed yet had returned. */
  #eligible(): { readonly known: readonly number[]; readonly unknown: readonly number[] } {
    const known: number[] = [];
    let earliestReturn = Number.POSITIVE_INFINITY;
    for (let index = this.#firstUnplaced; index < this.#knownCount; index++) {
      if (this.#isPlaced[index] === 1) continue;
      if (this.#operation(index).calledAt > earliestReturn) break;
      known.push(index);
      earliestReturn = Math.min(earliestReturn, this.#returnTimeOf(index));
    }
    const unknown: number[] = [];
    for (let index = this.#knownCount; index < this.#operations.length; index++) {
      if (this.#operation(index).calledAt > earliestReturn) break;
      if (this.#isPlaced[index] === 0) unknown.push(index);
    }
    return { known, unknown };
  }

  #place(index: number): void {
    this.#budget.steps++;
    this.#isPlaced[index] = 1;
    this.#order.push(index);
    if (index < this.#knownCount) this.#knownPlaced++;
    else this.#unknownPlaced |= 1n << BigInt(index - this.#knownCount);
    while (this.#firstUnplaced < this.#knownCount && this.#isPlaced[this.#firstUnplaced] === 1) this.#firstUnplaced++;
  }

  #unplace(index: number): void {
    this.#isPlaced[index] = 0;
    this.#order.pop();
    if (index >= this.#knownCount) {
      this.#unknownPlaced &= ~(1n << BigInt(index - this.#knownCount));
      return;
    }
    this.#knownPlaced--;
    this.#firstUnplaced = Math.min(this.#firstUnplaced, index);
  }

  /**
   * Whether the same known operations were not placed before with the same state at their end. Where that took no unknown one that
   * was not needed now, too, all that could follow now could have followed then.
   */
  #isNew(state: State): boolean {
    const key = `${this.#firstUnplaced}|${this.#knownBeyond().join(",")}|${state === undefined ? "" : `=${state}`}`;
    const previous = this.#visited.get(key) ?? [];
    if (previous.some((unknownSet) => (unknownSet & ~this.#unknownPlaced) === 0n)) return false;
    this.#visited.set(key, [...previous, this.#unknownPlaced]);
    return true;
  }

  /** Which known ones are placed besides everything before `#firstUnplaced`. */
  #knownBeyond(): number[] {
    const beyond: number[] = [];
    const firstUnplacedReturn = this.#returnTimeOf(this.#firstUnplaced);
    for (let index = this.#firstUnplaced + 1; index < this.#knownCount; index++) {
      if (this.#operation(index).calledAt > firstUnplacedReturn) break; // nothing later can be placed before it
      if (this.#isPlaced[index] === 1) beyond.push(index);
    }
    return beyond;
  }

  #violation(): Verdict<Invocation<Operation, Result>> {
    const describe = (indexes: readonly number[]) => indexes.map((index) => this.#operation(index));
    return {
      type: "violation",
      name: this.#name,
      steps: this.#budget.steps,
      placed: describe(this.#longest.order),
      stuck: describe(this.#longest.stuck),
    };
  }

  #operation(index: number): Invocation<Operation, Result> {
    const operation = this.#operations[index];
    if (operation === undefined) throw new RangeError(`no operation ${index} of ${this.#operations.length}`);
    return operation;
  }

  #returnTimeOf(index: number): number {
    return this.#operation(index).outcome?.returnedAt ?? Number.POSITIVE_INFINITY;
  }
}
