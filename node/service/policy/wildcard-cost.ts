/**
 * Limits what a new policy's patterns cost for each name of a request, if its author lacks full access. A key with full
 * access can attach many policies to one user, so a limit on each would only refuse that key's set-up jobs.
 */

import { hasCode } from "../../base/errors.ts";
import { type PolicyStatement, parsePolicy, policyRefusal } from "./parse-policy.ts";
import { needsAutomaton } from "./patterns.ts";

const maxLength = 4096;
/** A pattern in a statement of its own takes a whole word of an automaton. */
const minCountedLength = 32;

/**
 * A policy may cost as much as the one that it replaces, so that the limit keeps nobody from withdrawing a right.
 * @throws {DepositoError} `invalid-body`
 */
export function requireCheapWildcards(statements: readonly PolicyStatement[], replacedCost = 0): void {
  let length = 0;
  for (const statement of statements) {
    length += costOf(statement);
    if (length > Math.max(maxLength, replacedCost))
      throw policyRefusal(
        statement.label,
        `patterns with a ? or with several * may have ${maxLength} characters together, and each counts as at least ${minCountedLength}. Merge them, write patterns with one *, or ask an administrator`,
      );
  }
}

export function costOfBucketPolicy(document: string | undefined): number {
  if (document === undefined) return 0;
  try {
    return parsePolicy(JSON.parse(document), "bucket").reduce((sum, statement) => sum + costOf(statement), 0);
  } catch (error) {
    // A document from before level 6 is never evaluated and need not be valid.
    if (hasCode(error, "invalid-body")) return 0;
    throw error;
  }
}

function costOf({ resources, conditions }: PolicyStatement): number {
  const liked = conditions.flatMap(({ operator, key, values }) => {
    if (!operator.includes("Like")) return [];
    // A listing's prefix also selects the names that start with it.
    if (key === "s3:prefix") return values.map((value) => `${value}*`);
    // Lists of sites are long, and a header is matched only once for a request.
    return key === "aws:referer" || key === "aws:useragent" ? [] : values;
  });
  return [...resources, ...liked]
    .filter(needsAutomaton)
    .reduce((sum, { length }) => sum + Math.max(length, minCountedLength), 0);
}
