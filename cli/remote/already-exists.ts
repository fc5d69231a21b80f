import { DepositoProblem } from "../../client/index.ts";
import { isPreconditionFailure } from "./resolve-name.ts";

/**
 * Rewords a node's refusal of a request that `--new` made conditional, because the node knows only the header.
 * The slug, the status and the request id stay, for scripts. Any other error is returned as it is.
 */
export function toAlreadyExistsError(error: unknown, name: string): unknown {
  if (!(error instanceof DepositoProblem) || !isPreconditionFailure(error)) return error;
  const { slug, status, title, requestId, endpoint } = error;
  const detail = `${name} already exists, and --new does not replace it`;
  return new DepositoProblem({ slug, status, title, detail, requestId, endpoint });
}
