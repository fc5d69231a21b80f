/** The refusals for a key that lacks the right or the action that its request needs. */

import { DepositoError } from "../../base/errors.ts";
import type { Action } from "../../catalog/model/rights.ts";
import type { Details } from "../policy/access.ts";
import { readsVersions, type S3Action } from "../policy/actions.ts";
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

/**
 * What to call a statement in an answer about `name`. A restricted caller may not be allowed to know of other buckets
 * than that of `name`.
 */
export function shownSource(grant: Grant, { source, bucket = "" }: Statement, name: string): string {
  return grant.hasFullAccess || `${name}/`.startsWith(bucket) ? source : "the policy of a bucket";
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

export function closedFolder(grant: Grant, action: Action, folder: string): DepositoError {
  const denial = grant.access.denial("s3:GetObject", folder, { isPrefix: true });
  const source = denial === undefined ? "a policy" : shownSource(grant, denial, folder);
  return new DepositoError("forbidden", `${mayNot(grant, action, folder)}: ${source} denies it`);
}

/** `subject` is what the message calls `name`. */
export function forbiddenAction(
  grant: Grant,
  action: S3Action,
  name: string,
  { statement }: Decision,
  subject: string = name,
): DepositoError {
  const reason =
    statement?.effect === "Deny" ? `${shownSource(grant, statement, name)} denies it` : "nothing allows it to this key";
  return new DepositoError("forbidden", `${action} is refused for ${subject || "all buckets"}: ${reason}`);
}

/**
 * Builds a refusal that names the `Deny` that applies, or else the missing right and, for a key with policies, its S3
 * actions.
 */
export function lackOf(grant: Grant, action: Action, name: string, details?: Details): DepositoError {
  const { access, hasDocuments } = grant;
  const { statement } = access.decide(action, name, details);
  if (statement?.effect === "Deny")
    return new DepositoError(
      "forbidden",
      `${mayNot(grant, action, name)}: ${shownSource(grant, statement, name)} denies it`,
    );
  const [needed] = access.actionsFor(action, details);
  if (readsVersions(needed) && details?.isCurrent !== true)
    return new DepositoError(
      "forbidden",
      `${mayNot(grant, action, `earlier versions of ${name || "all files"}`)}: ask an administrator for the right to write there, or for ${needed}`,
    );
  return missingRight(grant, action, name, hasDocuments ? access.actionsFor(action, details).join(" and ") : undefined);
}
