/** The refusals for a key that lacks the right or the action that its request needs. */

import { DepositoError } from "../../base/errors.ts";
import type { Action } from "../../catalog/model/rights.ts";
import type { Details } from "../policy/access.ts";
import type { S3Action } from "../policy/actions.ts";
import type { Decision, Statement } from "../policy/decide.ts";
import type { Grant } from "./grant.ts";

const verbs: Readonly<Record<Action, string>> = {
  list: "list",
  get: "read",
  add: "upload",
  put: "change",
  delete: "delete",
  lock: "change the lock of",
  bucket: "change the bucket",
  configure: "configure",
};

function mayNot({ key }: Pick<Grant, "key">, action: Action, name: string): string {
  return `this ${key?.isUser ? "user" : "key"} may not ${verbs[action]} ${name || "all files"}`;
}

/** Names a bucket only if the request did, because the caller may not be allowed to know of it. */
function denialText({ source, bucket = "" }: Statement, name: string): string {
  return `${`${name}/`.startsWith(bucket) ? source : "the policy of a bucket"} denies it`;
}

/** `name` may also be a prefix. */
export function missingRight(
  grant: Pick<Grant, "key">,
  action: Action,
  name: string,
  inPolicy?: string,
): DepositoError {
  const advice = `ask an administrator for the right "${action}" there${inPolicy === undefined ? "" : `, or for ${inPolicy}`}`;
  return new DepositoError("forbidden", `${mayNot(grant, action, name)}: ${advice}`);
}

export function forbiddenAction(action: S3Action, name: string, { statement }: Decision): DepositoError {
  const reason = statement?.effect === "Deny" ? denialText(statement, name) : "nothing allows it to this key";
  return new DepositoError("forbidden", `${action} is refused for ${name || "all buckets"}: ${reason}`);
}

/**
 * Builds a refusal that names the `Deny` that applies, or else the missing right and, for a key with policies, its S3
 * actions.
 */
export function lackOf(grant: Grant, action: Action, name: string, details?: Details): DepositoError {
  const { access, hasDocuments } = grant;
  const { statement } = access.decide(action, name, details);
  if (statement?.effect === "Deny")
    return new DepositoError("forbidden", `${mayNot(grant, action, name)}: ${denialText(statement, name)}`);
  return missingRight(grant, action, name, hasDocuments ? access.actionsFor(action, details).join(" and ") : undefined);
}
