/** Virtual time, as a heap of timers. Time jumps from one timer to the next, so idle periods cost nothing. */

interface Timer {
  readonly atMs: number;
  /** Orders timers that are due at the same time: the first scheduled fires first. */
  readonly sequence: number;
  task: (() => void) | undefined;
}

export class Timeline {
  nowMs = 0;
  readonly #heap: Timer[] = [];
  #scheduled = 0;

  /** Calls `task` at `atMs`, or at the current time if that has passed. Returns a function that cancels the timer. */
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

  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => this.after(delayMs, resolve));
  }

  /** Advances to the next timer and runs it. Returns false if there is none. */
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
