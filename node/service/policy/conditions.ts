/** The operators and keys of a statement's `Condition`. */

import { BlockList, isIP } from "node:net";
import type { Coverage } from "../../base/pattern-set.ts";
import { bucketOf } from "../../catalog/folders/folder.ts";
import { isListing } from "./actions.ts";
import { claimNames } from "./claims.ts";
import type { Question, Statement } from "./decide.ts";
import { allOrNone, opposite, Patterns } from "./patterns.ts";

/** One key under one operator. */
export interface Condition {
  readonly operator: string;
  /** As `conditionKeyOf` returns it. */
  readonly key: string;
  readonly values: readonly string[];
}

export const listingKeys: readonly string[] = ["s3:prefix", "s3:delimiter", "s3:max-keys"];
export const existingTagKey = "s3:existingobjecttag/";
export const requestTagKey = "s3:requestobjecttag/";

/** The keys that describe what an upload asks for. Each but the last two is also the name of its header. */
export const uploadKeys: readonly string[] = [
  "s3:x-amz-acl",
  "s3:x-amz-copy-source",
  "s3:x-amz-metadata-directive",
  "s3:x-amz-storage-class",
  "s3:x-amz-server-side-encryption",
  "s3:x-amz-server-side-encryption-aws-kms-key-id",
  "s3:x-amz-server-side-encryption-customer-algorithm",
  "s3:object-lock-mode",
  "s3:object-lock-retain-until-date",
  "s3:object-lock-legal-hold",
  "s3:object-lock-remaining-retention-days",
  "s3:requestobjecttagkeys",
];

const knownKeys: ReadonlySet<string> = new Set([
  ...listingKeys,
  ...uploadKeys,
  "s3:versionid",
  "aws:sourceip",
  "aws:securetransport",
  "aws:referer",
  "aws:useragent",
  "aws:currenttime",
  "aws:epochtime",
  "aws:username",
  "aws:userid",
  ...claimNames.map((name) => `jwt:${name}`),
]);

/** Returns the key in lower case, except for a tag's name; undefined if it is unknown. */
export function conditionKeyOf(text: string): string | undefined {
  const key = text.toLowerCase();
  const tagKey = [existingTagKey, requestTagKey].find((start) => key.startsWith(start) && key !== start);
  if (tagKey !== undefined) return tagKey + text.slice(tagKey.length);
  return knownKeys.has(key) ? key : undefined;
}

/** Tests one value of a request against a condition's values. */
type Test = (actual: string) => boolean;

interface Operator {
  /** What its values must be, if not any text. */
  readonly expects?: readonly [what: string, isValid: (value: string) => boolean];
  readonly testOf: (values: readonly string[]) => Test;
  readonly isNegated?: boolean;
}

const numberOf = (text: string) => (/^-?\d+(?:\.\d+)?$/.test(text) ? Number(text) : Number.NaN);
/** A time without a zone would depend on the node's. */
const timeOf = (text: string) =>
  /^\d{4}-\d\d-\d\d(?:T\d\d:\d\d(?::\d\d(?:\.\d+)?)?(?:Z|[+-]\d\d:\d\d))?$/.test(text)
    ? Date.parse(text)
    : 1000 * numberOf(text);

function comparisons(kind: string, what: string, read: (text: string) => number): Record<string, Operator> {
  const by = (holds: (actual: number, value: number) => boolean): Operator => ({
    expects: [what, (value) => !Number.isNaN(read(value))],
    testOf: (values) => (actual) => values.some((value) => holds(read(actual), read(value))),
  });
  const equals = by((actual, value) => actual === value);
  return {
    [`${kind}Equals`]: equals,
    [`${kind}NotEquals`]: { ...equals, isNegated: true },
    [`${kind}LessThan`]: by((actual, value) => actual < value),
    [`${kind}LessThanEquals`]: by((actual, value) => actual <= value),
    [`${kind}GreaterThan`]: by((actual, value) => actual > value),
    [`${kind}GreaterThanEquals`]: by((actual, value) => actual >= value),
  };
}

const familyOf = (address: string) => (isIP(address) === 6 ? "ipv6" : "ipv4");

function subnetOf(text: string): { readonly address: string; readonly bits: number } | undefined {
  const [, address = "", length] = /^([^/%]+)(?:\/(\d{1,3}))?$/.exec(text) ?? [];
  const maxBits = isIP(address) === 6 ? 128 : 32;
  const bits = Number(length ?? maxBits);
  return isIP(address) === 0 || bits > maxBits ? undefined : { address, bits };
}

/** Whether it admits only address ranges that Amazon does not call public: at most /8 of IPv4, or /32 of IPv6. */
export function confinesAddress({ operator, key, values }: Condition): boolean {
  // A range of IPv6 that starts with zeros can contain the addresses of IPv4, which are its last 32 bits.
  const minBits = (address: string) => (isIP(address) === 4 ? 8 : /^[0:]/.test(address) ? 96 + 8 : 32);
  const isNarrow = (subnet: ReturnType<typeof subnetOf>) =>
    subnet !== undefined && subnet.bits >= minBits(subnet.address);
  return operator === "IpAddress" && key === "aws:sourceip" && values.map(subnetOf).every(isNarrow);
}

const equals: Operator = { testOf: (values) => (actual) => values.includes(actual) };
const equalsIgnoringCase: Operator = {
  testOf: (values) => (actual) => values.some((value) => value.toLowerCase() === actual.toLowerCase()),
};
const like: Operator = {
  testOf(values) {
    const patterns = new Patterns(values);
    return (actual) => patterns.matches(actual);
  },
};
const inSubnet: Operator = {
  expects: ["an address or a subnet, such as 192.0.2.0/24", (value) => subnetOf(value) !== undefined],
  testOf(values) {
    const subnets = new BlockList();
    for (const { address, bits } of values.flatMap((value) => subnetOf(value) ?? []))
      subnets.addSubnet(address, bits, familyOf(address));
    return (actual) => isIP(actual) !== 0 && subnets.check(actual, familyOf(actual));
  },
};
const flag: Operator = {
  ...equalsIgnoringCase,
  expects: ["true or false", (value) => /^(?:true|false)$/i.test(value)],
};

const operators: ReadonlyMap<string, Operator> = new Map(
  Object.entries({
    StringEquals: equals,
    StringNotEquals: { ...equals, isNegated: true },
    StringEqualsIgnoreCase: equalsIgnoringCase,
    StringNotEqualsIgnoreCase: { ...equalsIgnoringCase, isNegated: true },
    StringLike: like,
    StringNotLike: { ...like, isNegated: true },
    ...comparisons("Numeric", "a number", numberOf),
    ...comparisons("Date", "a time such as 2030-01-01T00:00:00Z", timeOf),
    IpAddress: inSubnet,
    NotIpAddress: { ...inSubnet, isNegated: true },
    Bool: flag,
    Null: flag,
  }),
);

function parseOperator(text: string) {
  const [, quantifier, name = "", ifExists] = /^(?:(ForAllValues|ForAnyValue):)?(.*?)(IfExists)?$/s.exec(text) ?? [];
  const operator = name === "Null" && name !== text ? undefined : operators.get(name);
  return operator && { ...operator, name, quantifier, ifExists: ifExists !== undefined };
}

/** Why a condition cannot be used; undefined if it can. */
export function problemOf({ operator: text, values }: Condition): string | undefined {
  const operator = parseOperator(text);
  if (operator === undefined) return `the operator ${text} is unknown`;
  const [what, isValid] = operator.expects ?? [];
  const invalid = values.find((value) => isValid?.(value) === false);
  return invalid === undefined ? undefined : `${text} needs ${what}, not ${invalid}`;
}

/** Builds the test for a condition that `problemOf` has accepted. */
export function testOf(condition: Condition, effect: Statement["effect"]): (question: Question) => Coverage {
  const { key, values } = condition;
  const operator = parseOperator(condition.operator) as NonNullable<ReturnType<typeof parseOperator>>;
  const { name, quantifier, ifExists, isNegated = false } = operator;
  const matches = operator.testOf(values);
  const holds: Test = (actual) => matches(actual) !== isNegated;
  // As at Amazon, a negated operator must hold for every value, and so holds for a missing key.
  const needsAll = quantifier === undefined ? isNegated : quantifier === "ForAllValues";
  const shown = namesShownBy(condition);
  // Rules against hotlinking from MinIO write an empty text for a request without the header.
  const whenMissing = key === "aws:referer" && values.includes("") ? [""] : undefined;
  return (question) => {
    const fact = question.factOf(key) ?? whenMissing;
    if (fact === "checked") return allOrNone(effect === "Allow");
    if (fact === "unproven") return allOrNone(effect === "Deny");
    if (fact === "unknown") return "some";
    if (fact === undefined && key === "s3:prefix" && isListing(question.action)) {
      const coverage = shown === undefined ? "some" : coverageIn(shown, question);
      return isNegated ? opposite(coverage) : coverage;
    }
    if (name === "Null") return allOrNone(matches(String(fact === undefined)));
    if (fact === undefined) return allOrNone(ifExists || needsAll);
    return allOrNone(needsAll ? fact.every(holds) : fact.some(holds));
  };
}

/**
 * Outside S3's listings no request has a prefix, and the question is which names may be seen. Those are the ones that a
 * listing with one of the condition's prefixes would show.
 */
function namesShownBy({ operator, key, values }: Condition): Patterns | undefined {
  if (key !== "s3:prefix") return undefined;
  if (/String(?:Not)?Like/.test(operator)) return new Patterns(values.map((value) => `${value}*`));
  return /String(?:Not)?Equals/.test(operator) ? new Patterns([], values) : undefined;
}

function coverageIn(keys: Patterns, { name, isPrefix }: Question): Coverage {
  const bucket = bucketOf(name);
  if (!isPrefix) return allOrNone(keys.matches(name.slice(bucket.length)));
  return keys.coverage(bucket === "" ? "" : name.slice(bucket.length));
}
