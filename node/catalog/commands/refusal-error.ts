import { DepositoError } from "../../base/errors.ts";
import type { Outcome } from "../model/types.ts";

/**
 * The error for a refusal by `decide`. A command that came too late to be distinguished from a duplicate, or that names
 * copies which may be collected, did not happen: the client can ask again.
 */
export function refusalError({ code, detail }: Extract<Outcome, { readonly type: "refused" }>): DepositoError {
  switch (code) {
    case "precondition-failed":
    case "file-not-found":
    case "replicas-out-of-range":
    case "unauthenticated":
    case "forbidden":
    case "no-quorum":
    case "node-busy":
    case "node-not-found":
    case "already-a-member":
    case "last-voter":
    case "not-enough-space":
      return new DepositoError(code, detail);
    case "behind-fence":
    case "too-few-copies":
    case "expired":
      return new DepositoError("not-enough-nodes", `the cluster was too slow for this request: ask again (${detail})`);
  }
}
