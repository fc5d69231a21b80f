import { DepositoProblem } from "../errors.ts";

/** A file's name in a path: percent-encoded, except slashes. @throws {DepositoProblem} as `checkName` */
export function encodeName(name: string): string {
  checkName(name);
  return name.split("/").map(encodeURIComponent).join("/");
}

/** Refuses names that `fetch` would change, as a node does: `a/../b` would arrive as `b`. @throws {DepositoProblem} `invalid-name` */
export function checkName(name: string): void {
  if (name === "") throw invalidName("the name is empty");
  if (!name.isWellFormed()) throw invalidName("the name has an unpaired surrogate");
  if (/(^|\/)\.\.?(\/|$)/.test(name)) throw invalidName("the name has a '.' or '..' segment");
}

function invalidName(detail: string): DepositoProblem {
  return new DepositoProblem({ slug: "invalid-name", status: 400, title: "The file name is not valid", detail });
}
