/** A caller's statements, sorted by the actions that they concern. Every set must allow a request. */

import { compareNames } from "../../catalog/model/names.ts";
import { intersectPrefixes, outermost } from "../../catalog/model/sorted-prefixes.ts";
import { factsOf, type S3Action, s3Actions } from "./actions.ts";
import type { Concerned, RightName, Statement } from "./decide.ts";

/**
 * For each set, the statements that can apply to an action, with their prefixes. Actions that the statements treat
 * alike share one, so that work over all prefixes is done two or three times, and not for each of 80 actions.
 */
export type Reach = readonly (readonly { readonly statement: Statement; readonly prefixes: readonly string[] }[])[];

export class StatementSets {
  readonly #sets: readonly (readonly Statement[])[];
  readonly #concerned = new Map<S3Action | undefined, Map<RightName, Concerned>>();
  #reaches: Reach[] | undefined;
  #prefixes: Map<Concerned | Reach, readonly string[]> | undefined;

  constructor(sets: readonly (readonly Statement[])[]) {
    this.#sets = sets;
  }

  concerning(action: S3Action | undefined, right: RightName): Concerned {
    const known = this.#concerned.get(action)?.get(right);
    if (known !== undefined) return known;
    const concerned = this.#sets.map((set) => {
      const statements = set.filter((statement) => statement.concerns(action, right));
      return {
        denies: statements.filter(({ effect }) => effect === "Deny"),
        allows: statements.filter(({ effect }) => effect === "Allow"),
      };
    });
    this.#concerned.set(action, (this.#concerned.get(action) ?? new Map()).set(right, concerned));
    return concerned;
  }

  reach(action: S3Action | undefined, right: RightName): Reach {
    const reach = this.#sets.map((set) =>
      set
        .filter((statement) => statement.concerns(action, right))
        .map((statement) => ({ statement, prefixes: statement.prefixes(action, right) }))
        .filter(({ prefixes }) => prefixes.length > 0),
    );
    this.#reaches ??= [];
    const same = this.#reaches.find((other) => isSameReach(reach, other));
    if (same === undefined) this.#reaches.push(reach);
    return same ?? reach;
  }

  /** The prefixes outside which the action is never allowed: in UTF-8 order, and none inside another. */
  prefixes(action: S3Action | undefined, right: RightName): readonly string[] {
    return this.#remember(this.concerning(action, right), () => {
      if (action !== undefined || this.#sets.length === 1) return this.#prefixesOf(this.reach(action, right));
      // Two sets may each allow something in a folder, and yet no action in common.
      const reaches = new Set(s3Actions.flatMap((each) => factsOf(each).answersFor.map((on) => this.reach(each, on))));
      return outermost([...reaches].flatMap((reach) => this.#prefixesOf(reach)).sort(compareNames));
    });
  }

  #prefixesOf(reach: Reach): readonly string[] {
    return this.#remember(reach, () => {
      const [first = [], ...others] = reach.map((set) => outermost(allowedIn(set).sort()));
      return others.reduce(intersectPrefixes, first).toSorted(compareNames);
    });
  }

  #remember(key: Concerned | Reach, find: () => readonly string[]): readonly string[] {
    this.#prefixes ??= new Map();
    const prefixes = this.#prefixes.get(key) ?? find();
    this.#prefixes.set(key, prefixes);
    return prefixes;
  }
}

/** The prefixes of a set's `Allow` statements. */
export function allowedIn(set: Reach[number]): string[] {
  return set.flatMap(({ statement, prefixes }) => (statement.effect === "Allow" ? prefixes : []));
}

function isSameReach(one: Reach, other: Reach): boolean {
  return one.every((set, index) => {
    const others = other[index] ?? [];
    const isSame = ({ statement, prefixes }: Reach[number][number], at: number) =>
      statement === others[at]?.statement && prefixes === others[at].prefixes;
    return set.length === others.length && set.every(isSame);
  });
}
