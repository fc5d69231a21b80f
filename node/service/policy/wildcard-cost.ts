/** Limits what a new policy's patterns cost for each name of a request. Stored policies are never checked. */

import { type PolicyStatement, policyRefusal } from "./parse-policy.ts";
import { needsAutomaton } from "./patterns.ts";

const maxLength = 2048;
/** A pattern in a statement of its own takes a whole word of an automaton. */
const minCountedLength = 32;

/** @throws {DepositoError} `invalid-body` */
export function requireCheapWildcards(statements: readonly PolicyStatement[]): void {
  let length = 0;
  for (const { label, resources, conditions } of statements) {
    const liked = conditions.flatMap(({ operator, key, values }) => {
      if (!operator.includes("Like")) return [];
      // A listing's prefix also selects the names that start with it.
      if (key === "s3:prefix") return values.map((value) => `${value}*`);
      // Lists of sites are long, and a header is matched only once for a request.
      return key === "aws:referer" || key === "aws:useragent" ? [] : values;
    });
    for (const pattern of [...resources, ...liked].filter(needsAutomaton))
      length += Math.max(pattern.length, minCountedLength);
    if (length > maxLength)
      throw policyRefusal(
        label,
        `patterns with a ? or with several * may have ${maxLength} characters together, and each counts as at least ${minCountedLength}. Merge them, or write patterns with one *`,
      );
  }
}
