/** Checks a user's or a service account's policy, and makes the fields that store it. */

import { DepositoError } from "../../base/errors.ts";
import { hasFeature } from "../../catalog/model/level.ts";
import { maxPolicyBytes } from "../../catalog/model/limits.ts";
import { maxRights, maxRightsBytes, normalizeRights, type Rights } from "../../catalog/model/rights.ts";
import { createKeyAction, factsOf, metricsAction } from "./actions.ts";
import { bindStatement } from "./bind-statement.ts";
import { type Condition, existingTagKey } from "./conditions.ts";
import { anyVariable, type PolicyStatement, parsePolicy, policyRefusal } from "./parse-policy.ts";
import { literalStart } from "./patterns.ts";
import { Principal } from "./principal.ts";
import { rightsWhere } from "./summary.ts";

export interface StoredFields {
  readonly document: string;
  /** With `isExact`, only a summary for the log, which evaluates no documents. */
  readonly rights: Rights;
  readonly isExact: true | undefined;
}

/**
 * Nodes of an earlier release know only rights on folders, so below level 6 a policy becomes those.
 * @throws {DepositoError} `invalid-body`
 */
export function storedPolicy(document: string, level: number): StoredFields {
  if (Buffer.byteLength(document) > maxPolicyBytes || !document.isWellFormed())
    throw new DepositoError("invalid-body", `a policy must be text of at most ${maxPolicyBytes} bytes`);
  const statements = parsePolicy(JSON.parse(document), "user");
  const plain = withoutPrincipals(document);
  if (plain !== document) return storedPolicy(plain, level);
  requireKnownActions(statements, level);
  const isExact = hasFeature(level, "exactPolicies");
  const anyName = (text: string) => text.replaceAll(anyVariable, "*");
  // The summary is for everybody, so a claim that is missing here must not close a statement.
  const asName = (condition: Condition) => ({
    ...condition,
    values: condition.values.map((value) => value.replaceAll(anyVariable, "${aws:username}")),
  });
  const bound = statements.map((each) =>
    bindStatement(
      { ...each, resources: each.resources.map(anyName), conditions: each.conditions.map(asName) },
      { origin: "", userName: undefined },
    ),
  );
  const principal = new Principal({ sets: [bound.filter(({ effect }) => effect === "Allow")] });
  const rights = rightsWhere(principal, (allows) => (isExact ? allows !== "none" : allows === "all"));
  const inexact = isExact ? undefined : statements.find((each) => !isOnFolders(each) || namesMoreThan(each, rights));
  const fits =
    rights.length <= maxRights &&
    rights.reduce((sum, { prefix }) => sum + Buffer.byteLength(prefix), 0) <= maxRightsBytes;
  if (!isExact && (inexact !== undefined || !fits))
    throw new DepositoError(
      "invalid-body",
      `${inexact?.label ?? "the policy"} needs feature level 6, and the cluster is at level ${level}: finish its upgrade, and run deposito node raise-level`,
    );
  return {
    document,
    rights: fits ? rights : normalizeRights(rights.map(({ actions }) => ({ prefix: "", actions }))),
    isExact: isExact || undefined,
  };
}

/**
 * Drops `Principal` from a valid policy of a user, as MinIO does. It has no effect there, and release 0.6.0 could not
 * read a row or a token that has it. A document without one keeps its text.
 */
export function withoutPrincipals(document: string): string {
  const json: { readonly Statement: object | readonly object[] } = JSON.parse(document);
  const statements = [json.Statement].flat();
  if (!statements.some((statement) => "Principal" in statement)) return document;
  return JSON.stringify({ ...json, Statement: statements.map((each) => ({ ...each, Principal: undefined })) });
}

/** Every node must be able to parse a policy. @throws {DepositoError} `invalid-body` */
export function requireKnownActions(statements: readonly PolicyStatement[], level: number): void {
  const early = statements.find(({ named }) => named.includes(createKeyAction));
  if (early === undefined || hasFeature(level, "createKeyAction")) return;
  throw policyRefusal(
    early.label,
    `${createKeyAction} needs feature level 7, and the cluster is at level ${level}: finish its upgrade, and run deposito node raise-level`,
  );
}

function isOnFolders({ effect, resources, isNotResource, conditions }: PolicyStatement): boolean {
  const isFolder = (pattern: string) =>
    !pattern.includes("${") && /^(?:\*+(?:\/\*+)?)?$/.test(pattern.slice(literalStart(pattern).length));
  return (
    effect === "Allow" &&
    !isNotResource &&
    resources.every((pattern) => isFolder(pattern) && (pattern.endsWith("*") || !/\/./s.test(pattern))) &&
    conditions.every(
      ({ operator, key, values }) =>
        /^String(?:Equals|Like)$/.test(operator) && /^s3:(?:prefix|delimiter)$/.test(key) && values.every(isFolder),
    )
  );
}

/**
 * Whether the statement names an action that `rights` would not give. For example, the right `lock` takes three
 * actions, so a policy with only `s3:PutObjectRetention` cannot be translated to rights.
 */
function namesMoreThan({ named }: PolicyStatement, rights: Rights): boolean {
  const given = new Set(rights.flatMap(({ actions }) => actions));
  return named.some((action) => {
    if (action === metricsAction) return true;
    const { answersFor } = factsOf(action);
    // Policies for reading often name the listings of uploads.
    const isHarmless = answersFor.length === 0 || /^s3:List.*Multipart/.test(action);
    return !isHarmless && !answersFor.some((right) => given.has(right));
  });
}

/** Limits the total length of costly patterns, because every name in a request is matched against all of them. */
const maxOwnPatternLength = 512;

/**
 * For a policy that somebody writes for a key of their own, without the right to administer.
 * @throws {DepositoError} `invalid-body` if it could reveal tags, or keep a node busy
 */
export function requireHarmless(document: string): void {
  const statements = parsePolicy(JSON.parse(document), "user");
  let length = 0;
  for (const { label, resources, conditions } of statements) {
    if (conditions.some(({ key }) => key.startsWith(existingTagKey)))
      throw policyRefusal(label, "only an administrator may write a condition on s3:ExistingObjectTag");
    const liked = conditions.flatMap(({ operator, values }) => (operator.includes("Like") ? values : []));
    for (const pattern of [...resources, ...liked]) if (/[*?]./s.test(pattern)) length += pattern.length;
    if (length > maxOwnPatternLength)
      throw policyRefusal(
        label,
        `patterns with a wildcard before their end may have ${maxOwnPatternLength} characters together. Shorten them, or ask an administrator`,
      );
  }
}
