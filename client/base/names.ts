/** Validates file names and encodes them for use in URL paths. */

import { DepositoProblem } from "../errors.ts";

/** Percent-encodes a file name for a URL path, keeping its slashes. @throws {DepositoProblem} see `checkName`. */
export function encodeName(name: string): string {
  checkName(name);
  return name.split("/").map(encodeURIComponent).join("/");
}

/**
 * Rejects names that `fetch` would alter: `a/../b` would arrive as `b`. Nodes reject the same names.
 * @throws {DepositoProblem} `invalid-name`
 */
export function checkName(name: string): void {
  if (name === "") throw invalidName("the name is empty");
  if (!name.isWellFormed()) throw invalidName("the name has an unpaired surrogate");
  if (/(^|\/)\.\.?(\/|$)/.test(name)) throw invalidName("the name has a '.' or '..' segment");
}

function invalidName(detail: string): DepositoProblem {
  return new DepositoProblem({ slug: "invalid-name", status: 400, title: "The file name is not valid", detail });
}
