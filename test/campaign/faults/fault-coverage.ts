/** Counts how often each kind of fault was injected. */
export class FaultCoverage {
  readonly #counts: Map<string, number>;

  /** `faults` lists every kind, so that one that was never injected shows up with a count of 0. */
  constructor(faults: readonly string[]) {
    this.#counts = new Map(faults.map((fault) => [fault, 0]));
  }

  record(fault: string): void {
    this.#counts.set(fault, (this.#counts.get(fault) ?? 0) + 1);
  }

  get counts(): ReadonlyMap<string, number> {
    return this.#counts;
  }

  get total(): number {
    return this.#counts.values().reduce((sum, times) => sum + times, 0);
  }
}
