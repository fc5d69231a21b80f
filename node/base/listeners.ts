/** A minimal typed event emitter for one event. Listeners are called in the order in which they were added. */

export class Listeners<T> {
  readonly #listeners = new Set<(value: T) => void>();

  /** Returns a function that removes the listener. */
  add(listener: (value: T) => void): () => void {
    // The wrapper lets the same function be added twice.
    const wrapper = (value: T) => listener(value);
    this.#listeners.add(wrapper);
    return () => this.#listeners.delete(wrapper);
  }

  emit(value: T): void {
    for (const listener of this.#listeners) listener(value);
  }
}
