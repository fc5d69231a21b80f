/**
 * A token acts for a parent key, and may carry limits that narrow the parent's rights. Each limit adds a statement set
 * to the parent's principal. Every set must allow a request, so a limit can never add a right.
 */

import type { ClientId } from "../../base/ids.ts";
import type { CatalogView } from "../../catalog/model/types.ts";
import { type CarriedClaims, claimsOfSession } from "./claims.ts";
import type { Statement } from "./decide.ts";
import { allOrNone } from "./patterns.ts";
import { Principal } from "./principal.ts";
import { areSameSources, ofAdministrators, readSources, type Source, statementsOf } from "./read-principal.ts";

export interface SessionLimits extends CarriedClaims {
  /** An IAM document, which the issuer has checked. */
  readonly policy?: string | undefined;
  /**
   * The policies that a sign-in gave. Later edits of these policies apply to the session, and a missing one allows
   * nothing.
   */
  readonly policyNames?: readonly string[] | undefined;
  /** Set if a person asked for `policyNames` as a role. A user's names are always a role. */
  readonly isRole?: true | undefined;
  /** Allows only reading this file, whose name includes its bucket. `namedAt` tells it from a later file of that name. */
  readonly link?: { readonly name: string; readonly namedAt?: number } | undefined;
}

interface Cached {
  readonly named: readonly Source[];
  readonly principal: Principal;
}

/** By the limits and the parent, so that an idle session keeps no outdated parent alive. */
const principalCache = new WeakMap<SessionLimits, WeakMap<Principal, Cached>>();

/** Returns the same principal for the same `limits` object, until the parent's or a named policy changes. */
export function narrowPrincipal(
  view: CatalogView,
  clientId: ClientId,
  parent: Principal,
  limits: SessionLimits,
): Principal {
  const { policy, policyNames, link } = limits;
  const named = readSources(view, clientId, policyNames ?? []);
  const known = principalCache.get(limits)?.get(parent);
  if (known !== undefined && areSameSources(known.named, named)) return known.principal;
  const { parts } = parent;
  const { person } = parts;
  const claims = person && claimsOfSession(limits, person.claims);
  const variables = { userName: parts.userName ?? clientId, ...claims };
  const setOf = (sources: readonly Source[]) => sources.flatMap((source) => statementsOf(source, variables));
  const sets = [...parts.sets];
  const signInStatements = policyNames && [...setOf(named), ...((claims && person?.ofBuckets(claims)) ?? [])];
  // A promotion adds to the policies of a sign-in, but not to a role, which was chosen to narrow the key.
  if (signInStatements !== undefined)
    sets.push(
      person && parts.isAdministrator && !limits.isRole ? [ofAdministrators, ...signInStatements] : signInStatements,
    );
  const signInDenials = policyNames && claims && person?.denialsFor?.(claims);
  const isOutdated = () =>
    person !== undefined &&
    signInStatements !== undefined &&
    !allowsNoMoreThan(
      [...person.newest, ...(person.denialsFor?.({ claims: person.claims, unknownClaims: [] })("") ?? [])],
      [...signInStatements, ...(signInDenials?.("") ?? [])],
    );
  if (policy !== undefined)
    sets.push(setOf([{ origin: "of the temporary key", written: { document: policy, isExact: true } }]));
  if (link !== undefined) sets.push([statementOfLink(link)]);
  // `hasDocuments` tells callers that the log's rights may allow too much. That holds for every limit, since the log
  // sees none.
  const principal = new Principal({
    ...parts,
    sets,
    bucketDenials: signInDenials ? [...(parts.bucketDenials ?? []), signInDenials] : parts.bucketDenials,
    isOutdated,
    hasDocuments: true,
    madeOf: (folder) => [parts.madeOf?.(folder), named],
    canChange: true,
    limit: undefined,
  });
  principalCache.set(limits, new WeakMap<Principal, Cached>().set(parent, { named, principal }));
  return principal;
}

/** Whether `inner` surely allows no more than `outer`: it has no further `Allow`, and lacks no `Deny`. */
function allowsNoMoreThan(inner: readonly Statement[], outer: readonly Statement[]): boolean {
  const meaningsOf = (set: readonly Statement[], wanted: Statement["effect"]) =>
    new Set(
      set
        .filter(({ effect }) => effect === wanted)
        .flatMap(({ meaning, source }) => (meaning === undefined ? source : (meaning() ?? []))),
    );
  return (
    meaningsOf(inner, "Allow").isSubsetOf(meaningsOf(outer, "Allow")) &&
    meaningsOf(outer, "Deny").isSubsetOf(meaningsOf(inner, "Deny"))
  );
}

/**
 * Allows reading exactly one file. An IAM document cannot, because a `*` or `?` in the file's name would be a wildcard.
 */
function statementOfLink(link: NonNullable<SessionLimits["link"]>): Statement {
  return {
    effect: "Allow",
    source: "the link",
    concerns: (action) => action === undefined || action === "s3:GetObject",
    applies({ name, isPrefix }) {
      if (isPrefix) return link.name.startsWith(name) ? "some" : "none";
      return allOrNone(name === link.name);
    },
    prefixes: () => [link.name],
  };
}
