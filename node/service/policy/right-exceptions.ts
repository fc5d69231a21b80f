/**
 * `Principal.rights` says where a right is allowed at all. This finds where those rights do not hold in full, by asking
 * the statements that decide requests.
 */

import { bucketOf } from "../../catalog/folders/folder.ts";
import {
  type Action,
  actions,
  allows,
  enclosingPrefix,
  intersectRights,
  normalizeRights,
  prefixesOf,
  type Right,
  type Rights,
} from "../../catalog/model/rights.ts";
import { actionsOfRight, factsOf, type S3Action, s3Actions } from "./actions.ts";
import type { Question, Statement } from "./decide.ts";
import { type Principal, questionAboutAll } from "./principal.ts";

export interface RightExceptions {
  /** What a `Deny` takes away altogether. */
  readonly denied: Rights;
  /** What is allowed only for some names or requests. */
  readonly limited: Rights;
}

const known = new WeakMap<Principal, RightExceptions | undefined>();

/** Undefined if there are none. */
export function exceptionsOf(principal: Principal): RightExceptions | undefined {
  if (!principal.hasDocuments) return undefined;
  if (!known.has(principal)) known.set(principal, findExceptions(principal, principal.rights));
  return known.get(principal);
}

/** Reports the denials inside `scope`. */
export function findExceptions(principal: Principal, scope: Rights): RightExceptions | undefined {
  const denied: Right[] = [];
  const limited: Right[] = [];
  const denials = principal.parts.sets.flat().filter(({ effect }) => effect === "Deny");
  for (const right of actions) {
    const on = (prefix: string): Right => ({ prefix, actions: [right] });
    const granted = prefixesOf(principal.rights, right).map(on);
    limited.push(...granted.filter(({ prefix }) => !isAllowedInFull(principal, right, prefix)));
    for (const denial of denials) {
      const action = actionsAnswering(right).find((each) => denial.concerns(each, right));
      if (action === undefined) continue;
      for (const place of intersectRights(scope, normalizeRights(denial.prefixes(action, right).map(on)))) {
        const question = questionAboutAll(action, right, place.prefix);
        if (denial.applies(question) === "none") continue;
        (takesAway(principal, denial, right, question) ? denied : limited).push(place);
      }
    }
  }
  const gone = normalizeRights(denied);
  const left = limited.filter((each) => !each.actions.every((right) => allows(gone, right, each.prefix)));
  return gone.length + left.length === 0 ? undefined : { denied: gone, limited: normalizeRights(left) };
}

/** The actions that the right needs, and then those that it only includes, such as `DeleteObjectVersion`. */
function actionsAnswering(right: Action): readonly S3Action[] {
  return [...actionsOfRight[right], ...s3Actions.filter((each) => rightOf(each) === right)];
}

/** An action that answers for several rights counts for the last, which is the strongest. */
function rightOf(action: S3Action): Action | undefined {
  return actions.findLast((right) => factsOf(action).answersFor.includes(right));
}

/** Ignores denials. */
function isAllowedInFull({ parts }: Principal, right: Action, prefix: string): boolean {
  return actionsOfRight[right].every((action) => {
    const question = questionAboutAll(action, right, prefix);
    const covers = (each: Statement) =>
      each.effect === "Allow" && each.concerns(action, right) && each.applies(question) === "all";
    return parts.sets.every((set) => set.some(covers));
  });
}

function takesAway(principal: Principal, denial: Statement, right: Action, question: Question): boolean {
  const isDenied = (action: S3Action) =>
    denial.concerns(action, right) && denial.applies({ ...question, action }) === "all";
  if (!actionsOfRight[right].every(isDenied)) return false;
  if (right !== "list") return true;
  // S3 allows or refuses a listing whole, so the listing of a folder above may still show the names.
  const bucket = bucketOf(question.name);
  const above = enclosingPrefix(principal.rights, right, question.name) ?? "";
  const factOf = (key: string) => (key === "s3:prefix" ? [above.slice(bucket.length)] : question.factOf(key));
  return denial.applies({ ...question, factOf }) === "all";
}
