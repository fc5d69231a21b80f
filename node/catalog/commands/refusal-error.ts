/** Converts a command's refusal, which is replicated data, into the error that the client receives. */

import { DepositoError } from "../../base/errors.ts";
import { type ConditionHeader, failedConditionOf } from "../model/stored-refusals.ts";
import type { Refusal } from "../model/types.ts";

/** The file is not as a change requires: by a header of the request, or because the key may only add files. */
export class ConditionError extends DepositoError {
  readonly condition: ConditionHeader | "add-only";

  constructor(condition: ConditionError["condition"], message: string) {
    super("precondition-failed", message);
    this.condition = condition;
  }
}

/** A write would exceed its bucket's quota. S3 has a code of its own for that. */
export class BucketQuotaError extends DepositoError {
  constructor(message: string) {
    super("not-enough-space", message);
  }
}

/**
 * The error for a refusal by `decide`. Some commands are refused only because they took too long: they are too old for
 * duplicate detection, or their copies are too few or may have been garbage-collected. Such a command had no effect, so
 * the client can retry.
 */
export function refusalError(refusal: Refusal): DepositoError {
  const { code, detail } = refusal;
  const header = failedConditionOf(refusal);
  if (header !== undefined) return new ConditionError(header, detail);
  switch (code) {
    case "file-exists":
      return new ConditionError("add-only", detail);
    case "bucket-full":
      return new BucketQuotaError(detail);
    case "precondition-failed":
    case "file-not-found":
    case "invalid-name":
    case "replicas-out-of-range":
    case "unauthenticated":
    case "forbidden":
    case "locked":
    case "no-quorum":
    case "node-busy":
    case "node-not-found":
    case "already-a-member":
    case "last-voter":
    case "not-enough-space":
      return new DepositoError(code, detail);
    case "must-encrypt":
      return new DepositoError("not-enough-nodes", `${detail}; retry the request`);
    case "handing-over":
      return new DepositoError("not-enough-nodes", detail);
    case "behind-fence":
    case "too-few-copies":
    case "expired":
      return new DepositoError(
        "not-enough-nodes",
        `the cluster was too slow for this request; retry the request (${detail})`,
      );
  }
}
