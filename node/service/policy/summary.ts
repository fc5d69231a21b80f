/**
 * Sums up a principal's rights for people and programs, as prefixes with actions. A summary only describes: requests
 * are decided by the statements, and the summary is made by asking those same statements about whole prefixes.
 *
 * For example, a user's policy has three statements:
 *
 *   Allow  s3:GetObject  docs/*
 *   Deny   s3:GetObject  docs/hr/*
 *   Allow  s3:PutObject  docs/inbox/*.pdf
 *
 * 1. The candidates for a right are the literal starts of what its `Allow` statements name: `docs/` for `get`, and
 *    `docs/inbox/` for `add` and `put`.
 * 2. A candidate stays in `rights` unless the answer for all names under it is `none`. Both answers here are `some`.
 * 3. The exceptions say why an answer is not `all`. `get` is `denied` on `docs/hr/`, because a `Deny` covers all of
 *    that prefix. `add` and `put` are `limited` on `docs/inbox/`, because no prefix can express `*.pdf`.
 *
 * Each prefix is tested only against the statements that overlap it. So the work grows with the size of the policies,
 * and not with the square of that size.
 */

import { BoundedCache } from "../../base/bounded-cache.ts";
import { memoryBudgets } from "../../base/memory-budgets.ts";
import type { Coverage } from "../../base/pattern-set.ts";
import { bucketOf } from "../../catalog/folders/folder.ts";
import { compareNames } from "../../catalog/model/names.ts";
import { type Action, actions, allRights, type Rights } from "../../catalog/model/rights.ts";
import { allUnder, enclosingIn, outermost } from "../../catalog/model/sorted-prefixes.ts";
import { actionsOfRight, factsOf, type S3Action, s3Actions } from "./actions.ts";
import { decide, type Question, type Statement } from "./decide.ts";
import { least, opposite } from "./patterns.ts";
import { type Principal, questionAboutAll } from "./principal.ts";
import { allowedIn, type Reach } from "./statement-sets.ts";

export interface RightExceptions {
  /** What a `Deny` takes away altogether. */
  readonly denied: Rights;
  /** What is allowed only for some names or requests. */
  readonly limited: Rights;
}

export interface Summary {
  /** Where each right is allowed, at least for some names or requests. */
  readonly rights: Rights;
  /** Where `rights` do not hold in full. */
  readonly exceptions: RightExceptions | undefined;
}

/** For each right, its prefixes in the order of `<`. Rights with the same ones mostly share the list. */
type Places = ReadonlyMap<Action, readonly string[]>;

const summaries = new BoundedCache<symbol, Summary>(() => memoryBudgets().policyCacheBytes);

/** The summary of a key. Without policy documents, the log's rights (`ofLog`) are exact. */
export function summaryOf(principal: Principal, ofLog: Rights): Summary {
  if (!principal.hasDocuments) return { rights: ofLog, exceptions: undefined };
  const known = summaries.get(principal.id);
  if (known !== undefined) return known;
  const survey = new Survey(principal);
  const places = survey.places((allows) => allows !== "none");
  const rights = rightsOf(places);
  const exceptions = survey.exceptions(places, places);
  const count = [rights, ...Object.values(exceptions ?? {})].reduce((sum, { length }) => sum + length, 0);
  return summaries.set(principal.id, { rights, exceptions }, 500 + 60 * count);
}

/** The summary of a policy, with what it denies even if another policy gives it. */
export function summaryOfPolicy(principal: Principal): Summary {
  const survey = new Survey(principal);
  const places = survey.places((allows) => allows !== "none");
  const everywhere = new Map(actions.map((right) => [right, allRights.map(({ prefix }) => prefix)]));
  return { rights: rightsOf(places), exceptions: survey.exceptions(places, everywhere) };
}

export function rightsWhere(principal: Principal, isEnough: (allows: Coverage) => boolean): Rights {
  return rightsOf(new Survey(principal).places(isEnough));
}

/** As `normalizeRights` would give them, but with one list of actions for all prefixes that have the same. */
function rightsOf(places: Places): Rights {
  const bitOf = (right: Action) => 1 << actions.indexOf(right);
  const bitsOfList = new Map<readonly string[], number>();
  for (const [right, prefixes] of places)
    bitsOfList.set(prefixes, (bitsOfList.get(prefixes) ?? 0) | bitOf(right) | (right === "put" ? bitOf("add") : 0));
  const bitsAt = new Map<string, number>();
  for (const [prefixes, bits] of bitsOfList)
    for (const prefix of prefixes) bitsAt.set(prefix, (bitsAt.get(prefix) ?? 0) | bits);
  const lists: (readonly Action[])[] = [];
  return [...bitsAt.keys()].sort(compareNames).map((prefix) => {
    const bits = bitsAt.get(prefix) ?? 0;
    lists[bits] ??= actions.filter((right) => bits & bitOf(right));
    return { prefix, actions: lists[bits] };
  });
}

/** What the statements of one `Reach` say about all names under a prefix. */
interface Answer {
  readonly allows: Coverage;
  /** Ignores denials. */
  readonly isInFull: boolean;
}

class Survey {
  readonly #principal: Principal;
  readonly #answerers = new Map<Reach, (prefix: string) => Answer>();
  readonly #candidates = new Map<Reach, readonly string[]>();

  constructor(principal: Principal) {
    this.#principal = principal;
  }

  places(isEnough: (allows: Coverage) => boolean): Places {
    const placesOf = (right: Action) =>
      actionsOfRight[right].reduce((prefixes, action) => {
        const answer = this.#answerer(action, right);
        const isAllowed = (prefix: string) =>
          isEnough(least(answer(prefix).allows, opposite(this.#deniedByBucket(action, right, prefix))));
        return prefixes.every(isAllowed) ? prefixes : prefixes.filter(isAllowed);
      }, this.#candidatesFor(right));
    return new Map(actions.map((right) => [right, placesOf(right)]));
  }

  /** The prefixes that an `Allow` names for the right, inside what all sets allow. */
  #candidatesFor(right: Action): readonly string[] {
    const [action] = actionsOfRight[right];
    const reach = this.#principal.statements.reach(action, right);
    let candidates = this.#candidates.get(reach);
    if (candidates === undefined) {
      const possible = this.#principal.prefixes(action, right).toSorted();
      const named = [...new Set(reach.flatMap(allowedIn))].sort();
      candidates = named.filter((prefix) => enclosingIn(possible, prefix) !== undefined);
      this.#candidates.set(reach, candidates);
    }
    return candidates;
  }

  /** Whether a bucket's policy denies all of it to everyone. Less than that leaves the prefix in the summary. */
  #deniedByBucket(action: S3Action, right: Action, prefix: string): Coverage {
    if (this.#principal.parts.bucketDenials === undefined || bucketOf(prefix) === "") return "none";
    const question = questionAboutAll(action, right, prefix);
    return this.#principal.bucketDenials(question).some((deny) => deny.applies(question) === "all") ? "all" : "none";
  }

  #answerer(action: S3Action, right: Action): (prefix: string) => Answer {
    const reach = this.#principal.statements.reach(action, right);
    const known = this.#answerers.get(reach);
    if (known !== undefined) return known;
    const finders = reach.map(overlapFinder);
    const answers = new Map<string, Answer>();
    const answerer = (prefix: string) => {
      let answer = answers.get(prefix);
      if (answer !== undefined) return answer;
      const question = questionAboutAll(action, right, prefix);
      const sets = finders.map((find) => find(prefix));
      const { allows } = decide(sets, question);
      const covers = (statement: Statement) => statement.applies(question) === "all";
      answer = { allows, isInFull: allows === "all" || sets.every((set) => set.allows.some(covers)) };
      answers.set(prefix, answer);
      return answer;
    };
    this.#answerers.set(reach, answerer);
    return answerer;
  }

  /** Reports the denials inside `scope`. Undefined if there are no exceptions. */
  exceptions(places: Places, scope: Places): RightExceptions | undefined {
    const { sets, bucketDenials = [] } = this.#principal.parts;
    const buckets = new Set([...new Set(scope.values())].flat().map((prefix) => bucketOf(prefix) || prefix));
    const denials = new Set([
      ...sets.flat().filter(({ effect }) => effect === "Deny"),
      ...bucketDenials.flatMap((at) => [...buckets].flatMap(at)),
    ]);
    const found = actions.map((right) => ({ right, ...this.#exceptionsOf(right, places, scope, denials) }));
    const deniedAt = new Map(found.map(({ right, denied }) => [right, denied.sort()]));
    // Where nothing may be replaced, the summary also calls adding denied.
    const goneFor = (right: Action) =>
      outermost([...(deniedAt.get(right) ?? []), ...((right === "add" && deniedAt.get("put")) || [])].sort());
    const limitedAt = found.map(({ right, limited }) => {
      const gone = goneFor(right);
      return [right, limited.filter((prefix) => enclosingIn(gone, prefix) === undefined)] as const;
    });
    const [denied, limited] = [rightsOf(deniedAt), rightsOf(new Map(limitedAt))];
    return denied.length + limited.length === 0 ? undefined : { denied, limited };
  }

  #exceptionsOf(right: Action, places: Places, scope: Places, denials: Iterable<Statement>) {
    const granted = outermost(places.get(right) ?? []);
    const answerers = actionsOfRight[right].map((action) => this.#answerer(action, right));
    const limited = granted.filter((prefix) => !answerers.every((answer) => answer(prefix).isInFull));
    const denied: string[] = [];
    const inScope = scope.get(right) ?? [];
    const outerScope = outermost(inScope);
    for (const denial of denials) {
      const action = actionsAnswering.get(right)?.find((each) => denial.concerns(each, right));
      if (action === undefined) continue;
      const prefixes = denial.prefixes(action, right);
      const inside = prefixes.filter((prefix) => enclosingIn(outerScope, prefix) !== undefined);
      const around = outermost(prefixes.toSorted()).flatMap((prefix) => allUnder(inScope, prefix));
      for (const prefix of [...inside, ...around]) {
        const question = questionAboutAll(action, right, prefix);
        if (denial.applies(question) === "none") continue;
        (takesAway(granted, denial, right, question) ? denied : limited).push(prefix);
      }
    }
    return { denied, limited };
  }
}

/** Returns a function that finds the statements with a prefix around or under a given one. */
function overlapFinder(set: Reach[number]): (prefix: string) => { denies: Statement[]; allows: Statement[] } {
  const statementsAt = new Map<string, Statement[]>();
  const lengths = new Set<number>();
  for (const { statement, prefixes } of set)
    for (const prefix of prefixes) {
      const statements = statementsAt.get(prefix);
      if (statements === undefined) statementsAt.set(prefix, [statement]);
      else if (statements.at(-1) !== statement) statements.push(statement);
      lengths.add(prefix.length);
    }
  const sorted = [...statementsAt.keys()].sort();
  return (prefix) => {
    const found = new Set<Statement>();
    const add = (each: string) => {
      for (const statement of statementsAt.get(each) ?? []) found.add(statement);
    };
    for (const length of lengths) if (length < prefix.length) add(prefix.slice(0, length));
    allUnder(sorted, prefix).forEach(add);
    const byEffect = { denies: [] as Statement[], allows: [] as Statement[] };
    for (const statement of found) byEffect[statement.effect === "Deny" ? "denies" : "allows"].push(statement);
    return byEffect;
  };
}

/** An action that answers for several rights counts for the last, which is the strongest. */
function rightOf(action: S3Action): Action | undefined {
  return actions.findLast((right) => factsOf(action).answersFor.includes(right));
}

/** The actions that each right needs, and then those that it only includes, such as `DeleteObjectVersion`. */
const actionsAnswering: ReadonlyMap<Action, readonly S3Action[]> = new Map(
  actions.map((right) => [right, [...actionsOfRight[right], ...s3Actions.filter((each) => rightOf(each) === right)]]),
);

function takesAway(granted: readonly string[], denial: Statement, right: Action, question: Question): boolean {
  const isDenied = (action: S3Action) =>
    denial.concerns(action, right) && denial.applies({ ...question, action }) === "all";
  if (!actionsOfRight[right].every(isDenied)) return false;
  if (right !== "list" || denial.hidesNames === true) return true;
  // S3 allows or refuses a listing whole, so the listing of a folder above may still show the names.
  const bucket = bucketOf(question.name);
  const above = enclosingIn(granted, question.name) ?? "";
  const factOf = (key: string) => (key === "s3:prefix" ? [above.slice(bucket.length)] : question.factOf(key));
  return denial.applies({ ...question, factOf }) === "all";
}
