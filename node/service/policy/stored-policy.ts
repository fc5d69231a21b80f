/** Checks a user's or a service account's policy, and makes the fields that store it. */

import { DepositoError } from "../../base/errors.ts";
import { maxPolicyBytes } from "../../catalog/model/limits.ts";
import { maxRights, maxRightsBytes, normalizeRights, type Rights } from "../../catalog/model/rights.ts";
import { bindStatement } from "./bind-statement.ts";
import { type Condition, existingTagKey } from "./conditions.ts";
import { anyVariable, parsePolicy, policyRefusal } from "./parse-policy.ts";
import { Principal } from "./principal.ts";
import { rightsWhere } from "./summary.ts";

export interface StoredFields {
  readonly document: string;
  /** Only a summary for the log, which evaluates no documents. */
  readonly rights: Rights;
  readonly isExact: true;
}

/** @throws {DepositoError} `invalid-body` */
export function storedPolicy(document: string): StoredFields {
  if (Buffer.byteLength(document) > maxPolicyBytes || !document.isWellFormed())
    throw new DepositoError("invalid-body", `a policy must be text of at most ${maxPolicyBytes} bytes`);
  const statements = parsePolicy(JSON.parse(document), "user");
  const plain = withoutPrincipals(document);
  if (plain !== document) return storedPolicy(plain);
  const anyName = (text: string) => text.replaceAll(anyVariable, "*");
  // The summary is for everybody, so a claim that is missing here must not close a statement.
  const asName = (condition: Condition) => ({
    ...condition,
    values: condition.values.map((value) => value.replaceAll(anyVariable, "${aws:username}")),
  });
  const bound = statements.map((each) =>
    bindStatement(
      { ...each, resources: each.resources.map(anyName), conditions: each.conditions.map(asName) },
      { origin: "", userName: undefined },
    ),
  );
  const principal = new Principal({ sets: [bound.filter(({ effect }) => effect === "Allow")] });
  const rights = rightsWhere(principal, (allows) => allows !== "none");
  const fits =
    rights.length <= maxRights &&
    rights.reduce((sum, { prefix }) => sum + Buffer.byteLength(prefix), 0) <= maxRightsBytes;
  return {
    document,
    rights: fits ? rights : normalizeRights(rights.map(({ actions }) => ({ prefix: "", actions }))),
    isExact: true,
  };
}

/** Drops `Principal` from a valid policy of a user, as MinIO does. A document without one keeps its text. */
export function withoutPrincipals(document: string): string {
  const json: { readonly Statement: object | readonly object[] } = JSON.parse(document);
  const statements = [json.Statement].flat();
  if (!statements.some((statement) => "Principal" in statement)) return document;
  return JSON.stringify({ ...json, Statement: statements.map((each) => ({ ...each, Principal: undefined })) });
}

/** Limits the total length of costly patterns, because every name in a request is matched against all of them. */
const maxOwnPatternLength = 512;

/**
 * For a policy that somebody writes for a key of their own, without the right to administer.
 * @throws {DepositoError} `invalid-body` if it could reveal tags, or keep a node busy
 */
export function requireHarmless(document: string): void {
  const statements = parsePolicy(JSON.parse(document), "user");
  let length = 0;
  for (const { label, resources, conditions } of statements) {
    if (conditions.some(({ key }) => key.startsWith(existingTagKey)))
      throw policyRefusal(label, "only an administrator may write a condition on s3:ExistingObjectTag");
    const liked = conditions.flatMap(({ operator, values }) => (operator.includes("Like") ? values : []));
    for (const pattern of [...resources, ...liked]) if (/[*?]./s.test(pattern)) length += pattern.length;
    if (length > maxOwnPatternLength)
      throw policyRefusal(
        label,
        `patterns with a wildcard before their end may have ${maxOwnPatternLength} characters together. Shorten them, or ask an administrator`,
      );
  }
}
