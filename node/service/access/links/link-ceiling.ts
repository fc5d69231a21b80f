/**
 * A link's ceiling is what its maker could do in the folder when the link was made. The link has the maker's current
 * rights below that ceiling, so its reach can shrink but not grow.
 *
 * `rights` has the prefixes that the maker reached. If a policy narrowed those further, `policyDocument` has a copy of
 * the statements that applied there, from the maker's policies and from the bucket's.
 */

import { DepositoError } from "../../../base/errors.ts";
import { userNamedBy } from "../../../catalog/folders/bucket-policies.ts";
import { maxPolicyBytes } from "../../../catalog/model/limits.ts";
import {
  type Action,
  allRights,
  maxRights,
  maxRightsBytes,
  normalizeRights,
  prefixesOf,
  type Rights,
} from "../../../catalog/model/rights.ts";
import type { CatalogView } from "../../../catalog/model/types.ts";
import { type AccessKey, publicIdOf } from "../../../catalog/tables/access-keys.ts";
import { actionsOfRight } from "../../policy/actions.ts";
import { bindStatement } from "../../policy/bind-statement.ts";
import { readPolicyOver } from "../../policy/bucket-statements.ts";
import { type PolicyStatement, parsePolicy } from "../../policy/parse-policy.ts";
import { questionAboutAll } from "../../policy/principal.ts";
import { readHolding } from "../../policy/read-principal.ts";
import type { Grant } from "../../request/grant.ts";

/**
 * The ceiling of a new link with these actions. @throws {DepositoError} `limit-reached` if it is too large for a key
 */
export function ceilingOf(
  catalog: CatalogView,
  grant: Grant,
  folder: string,
  actions: readonly Action[],
): Pick<AccessKey, "policyDocument"> & { readonly rights: Rights } {
  const isWhole = (action: Action, prefix: string) => grant.access.reach(action, prefix, { isPrefix: true }) === "all";
  const rights = normalizeRights(
    actions.flatMap((action) =>
      within(folder, grant.access.prefixes(action)).map((prefix) => ({ prefix, actions: [action] })),
    ),
  );
  const isExact = rights.every((right) => right.actions.every((action) => isWhole(action, right.prefix)));
  const policyDocument = isExact
    ? undefined
    : JSON.stringify({ Version: "2012-10-17", Statement: statementsIn(catalog, grant, folder, actions) });
  const rightsBytes = rights.reduce((sum, { prefix }) => sum + Buffer.byteLength(prefix), 0);
  if (
    rights.length > maxRights ||
    rightsBytes > maxRightsBytes ||
    Buffer.byteLength(policyDocument ?? "") > maxPolicyBytes
  )
    throw new DepositoError(
      "limit-reached",
      `your rights in ${folder} have too many parts for a link: share a subfolder`,
    );
  return { rights, policyDocument };
}

function within(folder: string, prefixes: readonly string[]): readonly string[] {
  return prefixes.some((each) => folder.startsWith(each))
    ? [folder]
    : prefixes.filter((each) => each.startsWith(folder));
}

function statementsIn(
  catalog: CatalogView,
  grant: Grant,
  folder: string,
  actions: readonly Action[],
): readonly object[] {
  const { holder, isOfAdministrator, sets: [sources = []] = [] } = readHolding(catalog, grant.key);
  const userName = holder === undefined ? grant.clientId : publicIdOf(holder);
  const applies = (statement: PolicyStatement) => {
    const bound = bindStatement(statement, { origin: "", userName, claims: holder?.person?.claims });
    return actions.some((right) => {
      const [action] = actionsOfRight[right];
      const question = { ...questionAboutAll(action, right, folder), factOf: () => "unknown" as const };
      return bound.concerns(action, right) && bound.applies(question) !== "none";
    });
  };
  const bindsMaker = ({ effect, principals }: PolicyStatement) =>
    principals.some((name) => (name === "*" ? effect === "Deny" : userNamedBy(name) === userName));
  const ownRights = holder?.isUser && !isOfAdministrator ? (holder.rights ?? []) : allRights;
  const ofBucket = readPolicyOver(catalog, grant.clientId, folder)?.document;
  return [
    // Listing is allowed everywhere here: a `Resource` cannot narrow it to a folder, and the link's `rights` do that.
    { Effect: "Allow", Action: "s3:ListBucket", Resource: "arn:aws:s3:::*" },
    ...allowing(ownRights, folder, actions),
    ...sources.flatMap(({ written: { isExact, document, rights = [] } }) =>
      isExact && document !== undefined ? select(document, "user", applies) : allowing(rights, folder, actions),
    ),
    ...(ofBucket === undefined ? [] : select(ofBucket, "bucket", (each) => bindsMaker(each) && applies(each))),
  ];
}

/**
 * Writes the rights inside `folder` as an `Allow` statement. A `*` or `?` in a prefix becomes a wildcard. That does no
 * harm, because the link's `rights` still limit it to the exact prefix.
 */
function allowing(rights: Rights, folder: string, actions: readonly Action[]): readonly object[] {
  const Resource = actions
    .filter((action) => action !== "list")
    .flatMap((action) => within(folder, prefixesOf(rights, action)))
    .map((prefix) => `arn:aws:s3:::${prefix.replaceAll("$", "?")}*`);
  return Resource.length === 0 ? [] : [{ Effect: "Allow", Action: "s3:*", Resource }];
}

/** The chosen statements as they were written, in the form of a user's policy. */
function select(
  document: string,
  kind: "user" | "bucket",
  isChosen: (statement: PolicyStatement) => boolean,
): readonly object[] {
  const policy: { readonly Statement: object } = JSON.parse(document);
  const chosen = parsePolicy(policy, kind).map(isChosen);
  return [policy.Statement]
    .flat()
    .filter((_, at) => chosen[at])
    .map((each) => ({ ...each, Principal: undefined }));
}
