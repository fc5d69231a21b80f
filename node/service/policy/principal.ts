/**
 * A caller's rights, as sets of statements. Every set must allow a request. For example, a service account has one set
 * from its user's policies, and a second from its own policy.
 */

import { bucketOf } from "../../catalog/folders/folder.ts";
import type { Claim } from "../../catalog/model/people.ts";
import { currentReadOf, rightsOnFiles, type S3Action } from "./actions.ts";
import type { SessionClaimValues } from "./claims.ts";
import { type Decision, decide, type Question, type RightName, type Statement } from "./decide.ts";
import { StatementSets } from "./statement-sets.ts";

/** Gives what bucket policies deny to everyone at a name in a bucket, or under a prefix of buckets' names. */
export type BucketDenials = (name: string) => readonly Statement[];

export interface PrincipalParts {
  /** Set for an administrator, but not for an administrator's service account. */
  readonly isAdministrator?: boolean;
  /** The first has the caller's own statements. A further one narrows them. */
  readonly sets: readonly (readonly Statement[])[];
  /** They count like denials of the first set, but are looked up for each question, because there may be very many. */
  readonly bucketDenials?: readonly BucketDenials[] | undefined;
  /**
   * Whether `bucketDenials` could give a newer policy for this name than the other parts go with. The principal must not
   * decide then: an old `Allow` without the old `Deny` is a right that nobody gave. With `""`, it asks about any name.
   */
  readonly isStaleAt?: ((name: string) => boolean) | undefined;
  /** About how much memory the principal keeps alive. */
  readonly sizeBytes?: number;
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
   * The data that decides the questions about the bucket with this folder, or with `""` about anything. `Access.follow`
   * compares it to recognize that the answers cannot have changed.
   */
  readonly madeOf?: (folder: string) => readonly unknown[];
}

export interface PersonParts {
  /** The claims of the person's newest token. */
  readonly claims: readonly Claim[];
  /** What the newest token gives: the statements of its policies, and those of bucket policies that name the person. */
  readonly newest: readonly Statement[];
  /** What bucket policies say about the person by name, for a token with these claims. */
  readonly ofBuckets: (claims: SessionClaimValues) => readonly Statement[];
  /** What they deny to everyone, likewise. Undefined if they deny nothing. */
  readonly denialsFor: ((claims: SessionClaimValues) => BucketDenials) | undefined;
}

/** Asks about every name under a prefix, in any request. */
export function questionAboutAll(action: S3Action | undefined, right: RightName, name: string): Question {
  const factOf = (key: string) => (key === "s3:prefix" || key === "s3:delimiter" ? undefined : "unknown");
  return { action, right, name, isPrefix: true, factOf };
}

const none: readonly Statement[] = [];

export class Principal {
  readonly parts: PrincipalParts;
  readonly statements: StatementSets;
  /** Stands for the principal in a cache that must not keep it alive. */
  readonly id: symbol = Symbol();

  /** `statements` are those of a principal with the same `sets`, whose work need not be repeated. */
  constructor(parts: PrincipalParts, statements = new StatementSets(parts.sets)) {
    this.parts = parts;
    this.statements = statements;
  }

  decide(question: Question): Decision {
    const decision = this.#decideAsAsked(question);
    if (decision.allows === "all" || question.isCurrent !== true) return decision;
    // `mc cp` names the version that it has just seen. That reveals no more than a read without the id.
    const action = currentReadOf(question.action);
    if (action === undefined || this.denial(question) !== undefined) return decision;
    const withoutId = this.decide({ ...question, action });
    return withoutId.allows === "none" ? decision : withoutId;
  }

  #decideAsAsked(question: Question): Decision {
    const sets = this.statements.concerning(question.action, question.right);
    if (this.parts.bucketDenials === undefined) return decide(sets, question);
    if (bucketOf(question.name) === "") {
      // One bucket's policy never denies everything across buckets, so it neither causes nor lifts a refusal.
      const decision = decide(sets, question);
      if (decision.allows === "none" || question.isSomeEnough) return decision;
    }
    const ofBuckets = this.bucketDenials(question);
    const [{ denies, allows } = { denies: none, allows: none }, ...others] = sets;
    return decide(ofBuckets.length === 0 ? sets : [{ denies: [...denies, ...ofBuckets], allows }, ...others], question);
  }

  /** The first `Deny` that may apply, whatever is allowed. */
  denial(question: Question): Statement | undefined {
    return this.denies(question).find((deny) => deny.applies(question) !== "none");
  }

  /** Every `Deny` of the question's action: the caller's own on any name, and those of the buckets in question. */
  denies(question: Question): readonly Statement[] {
    const own = this.statements.concerning(question.action, question.right).flatMap(({ denies }) => denies);
    return [...own, ...this.bucketDenials(question)];
  }

  /** What the policies of the buckets in question deny to everyone, for the question's action. */
  bucketDenials({ action, right, name, isPrefix }: Question): readonly Statement[] {
    if (this.parts.bucketDenials === undefined || action === undefined) return none;
    if (!isPrefix && bucketOf(name) === "") return none;
    return this.parts.bucketDenials.flatMap((at) => at(name)).filter((deny) => deny.concerns(action, right));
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
    return this.statements.prefixes(action, right);
  }

  /** Whether a policy's document takes part in the decisions. */
  get hasDocuments(): boolean {
    return this.parts.hasDocuments === true;
  }
}
