/** Parses the policy of a PostObject form upload, and checks the form's fields against its conditions. */

import { z } from "zod";
import { settingsErrorMap } from "../../../base/settings-errors.ts";
import { S3Error } from "../../../s3-format/errors.ts";
import { parseStrictJson } from "../../../s3-format/strict-json.ts";

/** What a bucket's owner allows a form to upload. The owner signs the policy, and the form carries it. */
export interface PostPolicy {
  /** The conditions on form fields. Field names are in lower case. */
  readonly conditions: readonly Condition[];
  readonly minBytes: number;
  readonly maxBytes: number;
}

interface Condition {
  readonly field: string;
  readonly operator: "eq" | "starts-with";
  readonly value: string;
}

const isoTime = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?Z$/;

// Arrays and objects are rejected: an empty array would convert to "", which is a prefix of every value.
const scalar = z.union([z.string(), z.number(), z.boolean()]).transform(String);
const conditionSchema = z.union([z.tuple([scalar, scalar, scalar]), z.record(z.string(), scalar)], {
  error: "a condition must be an array of three strings or numbers, or an object with such values",
});
const policySchema = z.strictObject({ expiration: z.string(), conditions: z.array(conditionSchema) });

/** Fields that need no condition: the file, its checksums, the policy and its signature, and `x-ignore-*`. */
const exemptFields =
  /^(?:file|policy|signature|awsaccesskeyid|x-amz-signature|x-ignore-.*|content-md5|x-amz-checksum-.*)$/;

/** @throws {S3Error} `InvalidPolicyDocument`; `AccessDenied` if the policy has expired */
export function parsePostPolicy(encoded: string, nowMs: number): PostPolicy {
  const { data, error } = policySchema.safeParse(
    parseStrictJson(Buffer.from(encoded, "base64").toString(), invalidPolicy),
    { error: settingsErrorMap },
  );
  if (data === undefined)
    throw invalidPolicy(`${error.issues[0]?.path.join(".") || "the policy"}: ${error.issues[0]?.message}`);
  const { expiration, conditions } = data;
  const expiresMs = isoTime.test(expiration) ? Date.parse(expiration) : Number.NaN;
  if (Number.isNaN(expiresMs)) throw invalidPolicy("expiration must be an ISO 8601 time in UTC");
  if (nowMs > expiresMs) throw new S3Error("AccessDenied", "Invalid according to Policy: Policy expired.");
  let [minBytes, maxBytes] = [0, Number.POSITIVE_INFINITY];
  const parsed: Condition[] = [];
  for (const condition of conditions) {
    if (Array.isArray(condition) && condition[0].toLowerCase() === "content-length-range") {
      minBytes = Math.max(minBytes, parseSize(condition[1]));
      maxBytes = Math.min(maxBytes, parseSize(condition[2]));
    } else parsed.push(...parseCondition(condition));
  }
  return { conditions: parsed, minBytes, maxBytes };
}

function parseSize(value: string): number {
  const size = Number(value);
  if (!Number.isSafeInteger(size) || size < 0)
    throw invalidPolicy("the limits of content-length-range must be non-negative integers");
  return size;
}

function parseCondition(condition: z.infer<typeof conditionSchema>): readonly Condition[] {
  if (Array.isArray(condition)) {
    const [operator, field, value] = condition;
    const name = operator.toLowerCase();
    if ((name !== "eq" && name !== "starts-with") || !field.startsWith("$"))
      throw invalidPolicy("a condition must apply eq or starts-with to a $field");
    return [{ operator: name, field: field.slice(1).toLowerCase(), value }];
  }
  if (Object.keys(condition).length === 0) throw invalidPolicy("a condition is empty");
  return Object.entries(condition).map(([field, value]) => ({ operator: "eq", field: field.toLowerCase(), value }));
}

function invalidPolicy(reason: string): S3Error {
  return new S3Error("InvalidPolicyDocument", `Invalid Policy: ${reason}`);
}

/** @throws {S3Error} `AccessDenied` if a field violates a condition, or if no condition covers it */
export function checkFields({ conditions }: PostPolicy, fields: ReadonlyMap<string, string>): void {
  for (const { field, operator, value } of conditions) {
    const actual = fields.get(field);
    // As at Amazon, an empty prefix makes a field optional.
    const isSatisfied = operator === "eq" ? actual === value : (actual ?? "").startsWith(value);
    if (!isSatisfied)
      throw new S3Error("AccessDenied", `Invalid according to Policy: Policy Condition failed: ${field}`);
  }
  for (const field of fields.keys())
    if (!exemptFields.test(field) && conditions.every((condition) => condition.field !== field))
      throw new S3Error("AccessDenied", `Invalid according to Policy: Extra input fields: ${field}`);
}
