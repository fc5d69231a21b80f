/** A bug: something that must always be true was not. It ends the process, and is never caught to continue. */
export class InvariantError extends Error {
  override readonly name = "InvariantError";
}

/**
 * Asserts a fact that holds unless the code is wrong; never used on outside input.
 * @throws {InvariantError} with the numbers, which are only computed on failure.
 */
export function invariant(condition: unknown, message: () => string): asserts condition {
  if (!condition) throw new InvariantError(message());
}
