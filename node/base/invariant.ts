/**
 * Assertions for conditions that only a bug can violate. Expected failures use `DepositoError` (`errors.ts`) instead.
 */

/** A violated invariant. It terminates the process; no code catches it and continues. */
export class InvariantError extends Error {
  override readonly name = "InvariantError";
}

/**
 * Asserts a condition that holds unless the code is wrong. Never use it to validate external input.
 * @throws {InvariantError} with `message()`, which is evaluated only on failure.
 */
export function invariant(condition: unknown, message: () => string): asserts condition {
  if (!condition) throw new InvariantError(message());
}
