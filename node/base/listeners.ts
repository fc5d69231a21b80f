/** Functions that are called at an event, in the order in which they were added. */
export class Listeners<T> {
  readonly #listeners = new Set<(value: T) => void>();

  /** The result ends it. */
  add(listener: (value: T) => void): () => void {
    // A wrapper of its own, so that one function can listen twice.
    const wrapper = (value: T) => listener(value);
    this.#listeners.add(wrapper);
    return () => this.#listeners.delete(wrapper);
  }

  /** Calls every listener. */
  emit(value: T): void {
    for (const listener of this.#listeners) listener(value);
  }
}
