/** Turns the failed precondition of a command run with `--new` into a clear "already exists" error. */

import { DepositoProblem } from "../../client/index.ts";
import { isPreconditionFailure } from "./resolve-name.ts";

export function alreadyExistsText(name: string): string {
  return `${name} already exists, and --new does not replace it`;
}

/**
 * The node knows only the header, so its message cannot mention `--new`. The slug, status and request id are kept for
 * scripts. Any other error is returned unchanged.
 */
export function toAlreadyExistsError(error: unknown, name: string): unknown {
  if (!(error instanceof DepositoProblem) || !isPreconditionFailure(error)) return error;
  const { slug, status, title, requestId, endpoint } = error;
  const detail = alreadyExistsText(name);
  return new DepositoProblem({ slug, status, title, detail, requestId, endpoint });
}
