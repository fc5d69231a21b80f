/** One thing that is due at one moment. */
interface Timer {
  readonly atMs: number;
  /** What was scheduled first happens first, among things of one moment. */
  readonly sequence: number;
  task: (() => void) | undefined;
}

/** Virtual time: a heap of what is due. Nothing happens in between, so an hour lasts as long as what happens in it. */
export class Timeline {
  nowMs = 0;
  readonly #heap: Timer[] = [];
  #scheduled = 0;

  /** Calls `task` at `atMs`, or now if that is past; the result calls it off. */
  at(atMs: number, task: () => void): () => void {
    const timer: Timer = { atMs: Math.max(atMs, this.nowMs), sequence: this.#scheduled++, task };
    this.#push(timer);
    return () => {
      timer.task = undefined;
    };
  }

  after(delayMs: number, task: () => void): () => void {
    return this.at(this.nowMs + delayMs, task);
  }

  /** Resolves after `delayMs`. */
  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => this.after(delayMs, resolve));
  }

  /** Moves to the next moment at which something is due, and does that one thing; false when nothing is due any more. */
  step(): boolean {
    for (;;) {
      const timer = this.#pop();
      if (timer === undefined) return false;
      if (timer.task === undefined) continue;
      this.nowMs = timer.atMs;
      timer.task();
      return true;
    }
  }

  #push(timer: Timer): void {
    const heap = this.#heap;
    let index = heap.length;
    heap.push(timer);
    while (index > 0) {
      const parentIndex = (index - 1) >> 1;
      const parent = heap[parentIndex] as Timer;
      if (!isBefore(timer, parent)) break;
      heap[index] = parent;
      index = parentIndex;
    }
    heap[index] = timer;
  }

  #pop(): Timer | undefined {
    const heap = this.#heap;
    const first = heap[0];
    const last = heap.pop();
    if (first === undefined || last === undefined || heap.length === 0) return first;
    let index = 0;
    for (;;) {
      let childIndex = 2 * index + 1;
      if (childIndex >= heap.length) break;
      if (childIndex + 1 < heap.length && isBefore(heap[childIndex + 1] as Timer, heap[childIndex] as Timer))
        childIndex += 1;
      const child = heap[childIndex] as Timer;
      if (!isBefore(child, last)) break;
      heap[index] = child;
      index = childIndex;
    }
    heap[index] = last;
    return first;
  }
}

function isBefore(one: Timer, other: Timer): boolean {
  return one.atMs < other.atMs || (one.atMs === other.atMs && one.sequence < other.sequence);
}
