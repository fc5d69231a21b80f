/**
 * The linearizability checker. It decides whether a history of overlapping operations could have happened one at a
 * time, each somewhere between its call and its return (Herlihy & Wing 1990).
 *
 *   n1  ├── deposit a ──┤
 *   n2       ├─ retrieve → a ─┤          order found:  deposit a · retrieve → a · delete
 *   n3                     ├─ delete ─┤
 *
 * The search is Wing & Gong's (1993) with Lowe's memoization (2017): take any operation that no other one wholly
 * precedes, apply it to the model, and continue if the result matches the observed one. The same set of operations is
 * never visited twice in the same state. Names are checked separately, because linearizability is a local property.
 *
 * An operation with an unknown outcome may take effect at any time after its call, or never. Its result never matters,
 * so "never" is the same as "after everything else", and the search ends as soon as all known operations are placed.
 *
 * Leaving a dead end can take a visit for each subset of the unknown operations. So a first search visits each state
 * only once, whichever of them led there. An order that it finds is valid, but only the exhaustive search can refute.
 */
import { type FileOperation, type FileResult, fileModel } from "./file-model.ts";
import type { Model, State } from "./model.ts";

/** One operation as its client saw it. All times come from the same clock. */
export interface Invocation<Operation = FileOperation, Result = FileResult> {
  readonly process: string;
  readonly name: string;
  readonly operation: Operation;
  readonly calledAt: number;
  /** Undefined if there was no response, or one that leaves the outcome open. */
  readonly outcome: { readonly returnedAt: number; readonly result: Result } | undefined;
}

export type Verdict<Item = Invocation> =
  | { readonly type: "linearizable"; readonly steps: number }
  /** `placed` is the longest valid order found. `stuck` holds the operations that could come next but did not fit. */
  | {
      readonly type: "violation";
      readonly name: string;
      readonly steps: number;
      readonly placed: readonly Item[];
      readonly stuck: readonly Item[];
    }
  /** The step limit was reached: neither proved nor refuted. */
  | { readonly type: "undecided"; readonly name: string; readonly steps: number };

const defaultMaxSteps = 2_000_000;

/**
 * Checks each name in a history of file operations. Returns the first violation, otherwise the first undecided name,
 * otherwise linearizable. `maxSteps` limits the operations tried across all names.
 */
export function checkHistory(history: readonly Invocation[], maxSteps = defaultMaxSteps): Verdict {
  return checkHistoryOf(fileModel, history, maxSteps);
}

/** Like `checkHistory`, for any model. */
export function checkHistoryOf<Operation, Result>(
  model: Model<Operation, Result>,
  history: readonly Invocation<Operation, Result>[],
  maxSteps = defaultMaxSteps,
): Verdict<Invocation<Operation, Result>> {
  const budget: Budget = { steps: 0, maxSteps };
  let undecided: Verdict<Invocation<Operation, Result>> | undefined;
  for (const [name, invocations] of Map.groupBy(history, ({ name }) => name)) {
    const search = (isExhaustive: boolean) => new Search({ model, name, invocations, budget, isExhaustive }).run();
    const first = search(false);
    const verdict = first.type === "violation" ? search(true) : first;
    if (verdict.type === "violation") return verdict;
    if (verdict.type === "undecided") undecided ??= verdict;
  }
  return undecided ?? { type: "linearizable", steps: budget.steps };
}

interface Budget {
  steps: number;
  readonly maxSteps: number;
}

/** The operations on one name. */
interface SearchInput<Operation, Result> {
  readonly model: Model<Operation, Result>;
  readonly name: string;
  readonly invocations: readonly Invocation<Operation, Result>[];
  readonly budget: Budget;
  /** Whether to visit a position again if other unknown operations lead there. */
  readonly isExhaustive: boolean;
}

/** One way to continue: the operation to place next, and the resulting state. */
interface Candidate {
  readonly index: number;
  readonly state: State;
}

/** A backtracking point, with the candidates not yet tried there. */
interface Branch {
  readonly candidates: Candidate[];
  /** The operations placed since the previous branch. */
  readonly placed: number[];
}

/**
 * The search for one name. Operations are identified by index: known outcomes first, then unknown, each in call order.
 */
class Search<Operation, Result> {
  readonly #model: Model<Operation, Result>;
  readonly #name: string;
  readonly #operations: readonly Invocation<Operation, Result>[];
  readonly #knownCount: number;
  readonly #budget: Budget;
  readonly #isExhaustive: boolean;
  readonly #isPlaced: Uint8Array;
  /** For each set of placed known operations and resulting state: the bitsets of unknown operations that led there. */
  readonly #visited = new Map<string, bigint[]>();
  readonly #order: number[] = [];
  #knownPlaced = 0;
  /** One bit for each unknown operation. */
  #unknownPlaced = 0n;
  /** All known operations before this index are placed. */
  #firstUnplaced = 0;
  #longest: { readonly order: readonly number[]; readonly stuck: readonly number[] } = { order: [], stuck: [] };

  constructor({ model, name, invocations, budget, isExhaustive }: SearchInput<Operation, Result>) {
    const byCall = invocations.toSorted((one, other) => one.calledAt - other.calledAt);
    const known = byCall.filter(({ outcome }) => outcome !== undefined);
    // A read with an unknown outcome reveals nothing and changes nothing.
    const unknown = byCall.filter(({ outcome, operation }) => outcome === undefined && !model.isReadOnly(operation));
    this.#model = model;
    this.#name = name;
    this.#operations = [...known, ...unknown];
    this.#knownCount = known.length;
    this.#isPlaced = new Uint8Array(this.#operations.length);
    this.#budget = budget;
    this.#isExhaustive = isExhaustive;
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

  /** Pops every exhausted branch, and returns the next candidate of the first branch that has one. */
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
   * Greedily places every eligible known operation that fits and whose result proves that it changed nothing. Any valid
   * order that has it later is also valid with it here, so no backtracking is needed. This does not hold for an
   * operation that changes nothing only in the current state.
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

  /**
   * The eligible operations that fit, to be tried from the end of the list: earliest return first, unknown ones last.
   */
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
   * Whether some operation can directly follow this unknown one and would behave differently without it. In an order
   * with the fewest unknown operations, each has such a successor; otherwise it could be omitted.
   */
  #isNeeded(candidate: Candidate, state: State, eligible: readonly number[]): boolean {
    return eligible.some((index) => {
      if (index === candidate.index) return false;
      const after = this.#tryApply(index, candidate.state);
      if (after === undefined) return false;
      // An unknown successor that changes nothing could itself be omitted.
      if (index >= this.#knownCount && after.state === candidate.state) return false;
      const without = this.#tryApply(index, state);
      return without === undefined || without.state !== after.state;
    });
  }

  /** The state after the operation, or undefined if its observed result does not fit. */
  #tryApply(index: number, state: State): { readonly state: State } | undefined {
    const { operation, outcome } = this.#operation(index);
    const performed = this.#model.perform(state, operation);
    return outcome === undefined || this.#model.sameResult(performed.result, outcome.result) ? performed : undefined;
  }

  /** The unplaced operations that were called before any unplaced known operation returned. */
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
   * Whether this search position is new. It is not if the same known operations already led to the same state using a
   * subset of the current unknown ones, because everything that can follow now could have followed then.
   */
  #isNew(state: State): boolean {
    const key = `${this.#firstUnplaced}|${this.#knownBeyond().join(",")}|${state === undefined ? "" : `=${state}`}`;
    const previous = this.#visited.get(key) ?? [];
    if (previous.some((unknownSet) => !this.#isExhaustive || (unknownSet & ~this.#unknownPlaced) === 0n)) return false;
    this.#visited.set(key, [...previous, this.#unknownPlaced]);
    return true;
  }

  /** The placed known operations after `#firstUnplaced`. */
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
