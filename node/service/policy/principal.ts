/**
 * A caller's rights, as sets of statements. Every set must allow a request. For example, a service account has one set
 * from its user's policies, and a second from its own policy.
 */

import type { Claim } from "../../catalog/model/people.ts";
import {
  type Action,
  actions,
  intersectRights,
  normalizeRights,
  prefixesOf,
  type Rights,
} from "../../catalog/model/rights.ts";
import { actionsOfRight, currentReadOf, factsOf, rightsOnFiles, type S3Action, s3Actions } from "./actions.ts";
import type { SessionClaimValues } from "./claims.ts";
import { type Concerned, type Decision, decide, type Question, type RightName, type Statement } from "./decide.ts";

export interface PrincipalParts {
  /** Set for an administrator, but not for an administrator's service account. */
  readonly isAdministrator?: boolean;
  /** The first has the caller's own statements. A further one narrows them. */
  readonly sets: readonly (readonly Statement[])[];
  /** The value of `${aws:username}`. */
  readonly userName?: string | undefined;
  /** Set for a person from an identity provider and their keys. */
  readonly person?: PersonParts | undefined;
  /** For a person's session: whether their newest token may allow something that the session's own does not. */
  readonly isOutdated?: () => boolean;
  /** Whether its rights can be changed while its secret stays the same. */
  readonly canChange?: boolean;
  /** Completes the refusal "this key may …" for a caller that cannot be given more rights, such as with "only read". */
  readonly limit?: string | undefined;
  /** Whether a policy's document is among its sources. Without one, it is no more than rights on folders. */
  readonly hasDocuments?: boolean;
  /**
   * The data that the statements were built from. `Access.follow` compares it to recognize a rebuilt but equal
   * principal.
   */
  readonly madeOf?: readonly unknown[];
}

export interface PersonParts {
  /** The claims of the person's newest token. */
  readonly claims: readonly Claim[];
  /** What the newest token gives: the statements of its policies, and those of bucket policies. */
  readonly newest: readonly Statement[];
  /** What bucket policies say about the person, for a token with these claims. */
  readonly ofBuckets: (claims: SessionClaimValues) => readonly Statement[];
}

/** Asks about every name under a prefix, in any request. */
export function questionAboutAll(action: S3Action | undefined, right: RightName, name: string): Question {
  const factOf = (key: string) => (key === "s3:prefix" || key === "s3:delimiter" ? undefined : "unknown");
  return { action, right, name, isPrefix: true, factOf };
}

export class Principal {
  readonly parts: PrincipalParts;
  readonly #concerned = new Map<S3Action | undefined, Map<RightName, Concerned>>();
  readonly #prefixes = new Map<Concerned, readonly string[]>();
  #rights: Rights | undefined;

  constructor(parts: PrincipalParts) {
    this.parts = parts;
  }

  decide(question: Question): Decision {
    const decision = decide(this.#concerning(question.action, question.right), question);
    if (decision.allows === "all" || question.isCurrent !== true) return decision;
    // `mc cp` names the version that it has just seen. That reveals no more than a read without the id.
    const action = currentReadOf(question.action);
    if (action === undefined || this.denial(question) !== undefined) return decision;
    const withoutId = this.decide({ ...question, action });
    return withoutId.allows === "none" ? decision : withoutId;
  }

  /** The first `Deny` that may apply, whatever is allowed. */
  denial(question: Question): Statement | undefined {
    return this.denies(question).find((deny) => deny.applies(question) !== "none");
  }

  /** Every `Deny` of the question's action, on any name. */
  denies({ action, right }: Question): readonly Statement[] {
    return this.#concerning(action, right).flatMap(({ denies }) => denies);
  }

  /** Whether some right is left on some name under the prefix, for some request, after every `Deny`. */
  hasRightIn(prefix: string): boolean {
    const isLeft = (action: S3Action | undefined, right: RightName) =>
      this.prefixes(action, right).some((own) => {
        const name = own.startsWith(prefix) ? own : prefix;
        return name.startsWith(own) && this.decide(questionAboutAll(action, right, name)).allows !== "none";
      });
    return this.hasDocuments
      ? rightsOnFiles.some(({ action, right }) => isLeft(action, right))
      : isLeft(undefined, "any");
  }

  /** The prefixes outside which the action is never allowed: in UTF-8 order, and none inside another. */
  prefixes(action: S3Action | undefined, right: RightName): readonly string[] {
    const concerned = this.#concerning(action, right);
    const known = this.#prefixes.get(concerned);
    if (known !== undefined) return known;
    const asRights = (prefixes: readonly string[]) =>
      normalizeRights(prefixes.map((prefix) => ({ prefix, actions: ["get"] })));
    // Two sets may each allow something in a folder, and yet no action in common.
    const sets =
      action === undefined && concerned.length > 1
        ? [s3Actions.flatMap((each) => factsOf(each).answersFor.flatMap((answered) => this.prefixes(each, answered)))]
        : concerned.map(({ allows }) => allows.flatMap((each) => each.prefixes(action, right)));
    const [first = [], ...others] = sets.map(asRights);
    const prefixes = prefixesOf(others.reduce(intersectRights, first));
    this.#prefixes.set(concerned, prefixes);
    return prefixes;
  }

  /** A summary for people and programs: where each right is allowed, at least for some names or requests. */
  get rights(): Rights {
    this.#rights ??= this.rightsWhere((allows) => allows !== "none");
    return this.#rights;
  }

  /** Whether a policy's document takes part in the decisions. */
  get hasDocuments(): boolean {
    return this.parts.hasDocuments === true;
  }

  /**
   * The rights to display. Without policy documents, the log's rights (`ofLog`) are exact, so no summary is computed.
   */
  shownRights(ofLog: Rights): Rights {
    return this.hasDocuments ? this.rights : ofLog;
  }

  rightsWhere(isEnough: (allows: Decision["allows"]) => boolean): Rights {
    const has = (right: Action, name: string) =>
      actionsOfRight[right].every((action) => isEnough(this.decide(questionAboutAll(action, right, name)).allows));
    const found = actions.flatMap((right) => {
      const sets = this.#concerning(actionsOfRight[right][0], right).map(({ allows }) => allows);
      const candidates = new Set(sets.flat().flatMap((each) => each.prefixes(actionsOfRight[right][0], right)));
      const possible = normalizeRights(
        this.prefixes(actionsOfRight[right][0], right).map((prefix) => ({ prefix, actions: [right] })),
      );
      const inside = intersectRights(
        possible,
        normalizeRights([...candidates].map((prefix) => ({ prefix, actions: [right] }))),
      );
      return inside.filter(({ prefix }) => has(right, prefix));
    });
    return normalizeRights(found);
  }

  #concerning(action: S3Action | undefined, right: RightName): Concerned {
    const known = this.#concerned.get(action)?.get(right);
    if (known !== undefined) return known;
    const sets = this.parts.sets.map((set) => set.filter((statement) => statement.concerns(action, right)));
    const concerned = sets.map((set) => ({
      denies: set.filter(({ effect }) => effect === "Deny"),
      allows: set.filter(({ effect }) => effect === "Allow"),
    }));
    this.#concerned.set(action, (this.#concerned.get(action) ?? new Map()).set(right, concerned));
    return concerned;
  }
}
