/**
 * The one access decision. A matching `Deny` wins; otherwise each of the principal's statement sets needs an `Allow`.
 *
 * A question may be about everything under a prefix, and a fact may be unknown. So the answer has three values: `all`
 * allows, `none` refuses, and `some` means that it depends on the name or on that fact.
 */

import type { Coverage } from "../../base/pattern-set.ts";
import type { Action } from "../../catalog/model/rights.ts";
import type { S3Action } from "./actions.ts";
import { least, most } from "./patterns.ts";

/** Permissions that none of the eight rights includes, but that some presets and policies give. See `presets.ts`. */
export type Exception = "lock-uploads" | "remove-restic-locks" | "change-unused-blocks" | "others-uploads";

/** `any` is each of the eight rights. */
export type RightName = Action | Exception | "any";

/**
 * The values of a condition key in a request, or undefined if the request has none. `unknown` means that the values
 * cannot be determined for this question. `checked` means that the condition is checked elsewhere, for example by the
 * node that forwarded the request. `unproven` means that the request has a value that cannot be learned, so a condition
 * on it fails in an `Allow` and holds in a `Deny`.
 */
export type Fact = readonly string[] | undefined | "unknown" | "checked" | "unproven";

export interface Question {
  /** What a policy must name. Undefined asks whether the principal has anything to do with the name at all. */
  readonly action: S3Action | undefined;
  /** The right that a statement made from rights on folders looks for. Policy documents look at `action` instead. */
  readonly right: RightName;
  /** A file's name with its bucket, or a prefix. */
  readonly name: string;
  readonly isPrefix: boolean;
  /** The request names a version, and that is the current one. */
  readonly isCurrent?: boolean | undefined;
  /** The caller treats `some` like `all`, so the answer may be either. */
  readonly isSomeEnough?: boolean | undefined;
  /** `key` is in lower case, except for a tag's name. */
  readonly factOf: (key: string) => Fact;
}

export interface Statement {
  readonly effect: "Allow" | "Deny";
  /** Names the statement for a person, such as "statement 2 of the policy backup". */
  readonly source: string;
  /** The folder of the bucket whose policy it belongs to. Empty or absent for other statements. */
  readonly bucket?: string;
  /** Set if its document `closesFolders`. Unlike at Amazon, a `Deny` then also refuses listings that would show its names. */
  readonly hidesNames?: boolean;
  /** Whether it is about this action or right, on any name. */
  readonly concerns: (action: S3Action | undefined, right: RightName) => boolean;
  /** How far it applies to a question that it concerns. */
  readonly applies: (question: Question) => Coverage;
  /** Prefixes outside which it never applies to the action or right. */
  readonly prefixes: (action: S3Action | undefined, right: RightName) => readonly string[];
  /** For a document's statement: what it says with its variables filled in. Undefined if the person's claims void it. */
  readonly meaning?: () => string | undefined;
}

/** Of each statement set, those that concern one action or right. */
export type Concerned = readonly { readonly denies: readonly Statement[]; readonly allows: readonly Statement[] }[];

export interface Decision {
  readonly allows: Coverage;
  /** The `Deny` that refuses, or else the `Allow` that applies furthest in the narrowest set. Undefined if none applies. */
  readonly statement: Statement | undefined;
}

/**
 * Stops at the first set that refuses. Users can write the later sets themselves, such as a session's policy, and must
 * not be able to test conditions on files that the earlier sets forbid.
 */
export function decide(sets: Concerned, question: Question): Decision {
  let allows: Coverage = "all";
  let statement: Statement | undefined;
  for (const set of sets) {
    for (const deny of set.denies) {
      const coverage = deny.applies(question);
      if (coverage === "all") return { allows: "none", statement: deny };
      if (coverage === "some") [allows, statement] = ["some", deny];
    }
    let best: Coverage = "none";
    let allow: Statement | undefined;
    for (const each of set.allows) {
      const coverage = most(best, each.applies(question));
      if (coverage !== best) allow = each;
      best = coverage;
      if (best === "all") break;
    }
    if (best === "none") return { allows: "none", statement: undefined };
    if (statement === undefined || (allows === "all" && best === "some")) statement = allow;
    allows = least(allows, best);
  }
  return { allows, statement };
}
