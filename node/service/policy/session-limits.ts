/** What a token may carry to narrow the rights of its parent. Each limit is a further statement set of the principal. */

import type { ClientId } from "../../base/ids.ts";
import type { CatalogView } from "../../catalog/model/types.ts";
import { type CarriedClaims, claimsOfSession } from "./claims.ts";
import type { Statement } from "./decide.ts";
import { allOrNone } from "./patterns.ts";
import { Principal } from "./principal.ts";
import { areSameSources, readSources, type Source, statementsOf } from "./read-principal.ts";

export interface SessionLimits extends CarriedClaims {
  /** An IAM document, which the issuer has checked. */
  readonly policy?: string | undefined;
  /** The policies that a sign-in gave. They count as they are now, and a name without a policy gives nothing. */
  readonly policyNames?: readonly string[] | undefined;
  /** Allows only reading this file, whose name includes its bucket. */
  readonly link?: { readonly name: string } | undefined;
}

interface Cached {
  readonly parent: Principal;
  readonly named: readonly Source[];
  readonly principal: Principal;
}

const ofLimits = new WeakMap<SessionLimits, Cached>();

/** Returns the same principal for the same `limits` object, until the parent's or a named policy changes. */
export function narrowPrincipal(
  view: CatalogView,
  clientId: ClientId,
  parent: Principal,
  limits: SessionLimits,
): Principal {
  const { policy, policyNames, link } = limits;
  const named = readSources(view, clientId, policyNames ?? []);
  const known = ofLimits.get(limits);
  if (known?.parent === parent && areSameSources(known.named, named)) return known.principal;
  const { parts } = parent;
  const { person } = parts;
  const claims = person && claimsOfSession(limits, person.claims);
  const variables = { userName: parts.userName ?? clientId, ...claims };
  const setOf = (sources: readonly Source[]) => sources.flatMap((source) => statementsOf(source, variables));
  const sets = [...parts.sets];
  const own = policyNames && [...setOf(named), ...((claims && person?.ofBuckets(claims)) ?? [])];
  if (own !== undefined) sets.push(own);
  const isOutdated = () => person !== undefined && own !== undefined && !isWithin(person.newest, own);
  if (policy !== undefined)
    sets.push(setOf([{ origin: "of the temporary key", written: { document: policy, isExact: true } }]));
  if (link !== undefined) sets.push([statementOfLink(link)]);
  // The log knows nothing of the limits, so they count as a document even if they are only names.
  const principal = new Principal({
    ...parts,
    sets,
    isOutdated,
    hasDocuments: true,
    madeOf: [parts.madeOf, named],
    canChange: true,
    limit: undefined,
  });
  ofLimits.set(limits, { parent, named, principal });
  return principal;
}

/** Whether `inner` surely allows no more than `outer`: it has no further `Allow`, and lacks no `Deny`. */
function isWithin(inner: readonly Statement[], outer: readonly Statement[]): boolean {
  const said = (set: readonly Statement[], wanted: Statement["effect"]) =>
    new Set(
      set
        .filter(({ effect }) => effect === wanted)
        .flatMap(({ meaning, source }) => (meaning === undefined ? source : (meaning() ?? []))),
    );
  return said(inner, "Allow").isSubsetOf(said(outer, "Allow")) && said(outer, "Deny").isSubsetOf(said(inner, "Deny"));
}

/** No IAM document can say this, because a pattern cannot quote the `*` and `?` in a name. */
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
