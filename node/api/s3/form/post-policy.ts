import { z } from "zod";
import { S3Error } from "../errors.ts";
import { parseStrictJson } from "../request/strict-json.ts";

/** What the owner of a bucket lets a form do; signed, and carried by the form itself. */
export interface PostPolicy {
  /** What each field of the form must be, by its name in lower case. */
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

// Not lists or objects: as text, an empty list would be the prefix of everything.
const scalar = z.union([z.string(), z.number(), z.boolean()]).transform(String);
const conditionSchema = z.union([z.tuple([scalar, scalar, scalar]), z.record(z.string(), scalar)], {
  error: "a condition is a list of three texts or numbers, or an object of such values",
});
const policySchema = z.strictObject({ expiration: z.string(), conditions: z.array(conditionSchema) });

/** Fields that carry the proof or the file, or what its bytes are held against, and need no condition. */
const exemptFields =
  /^(?:file|policy|signature|awsaccesskeyid|x-amz-signature|x-ignore-.*|content-md5|x-amz-checksum-.*)$/;

/** @throws {S3Error} `InvalidPolicyDocument`; `AccessDenied`: it has expired */
export function parsePostPolicy(encoded: string, nowMs: number): PostPolicy {
  const { data, error } = policySchema.safeParse(
    parseStrictJson(Buffer.from(encoded, "base64").toString(), invalidPolicy),
  );
  if (data === undefined)
    throw invalidPolicy(`${error.issues[0]?.path.join(".") || "the policy"}: ${error.issues[0]?.message}`);
  const { expiration, conditions } = data;
  const expiresMs = isoTime.test(expiration) ? Date.parse(expiration) : Number.NaN;
  if (Number.isNaN(expiresMs)) throw invalidPolicy("its expiration is no time");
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
  if (!Number.isSafeInteger(size) || size < 0) throw invalidPolicy("a content-length-range has a size that is none");
  return size;
}

function parseCondition(condition: z.infer<typeof conditionSchema>): readonly Condition[] {
  if (Array.isArray(condition)) {
    const [operator, field, value] = condition;
    const name = operator.toLowerCase();
    if ((name !== "eq" && name !== "starts-with") || !field.startsWith("$"))
      throw invalidPolicy("a condition is neither eq nor starts-with of a $field");
    return [{ operator: name, field: field.slice(1).toLowerCase(), value }];
  }
  if (Object.keys(condition).length === 0) throw invalidPolicy("a condition is empty");
  return Object.entries(condition).map(([field, value]) => ({ operator: "eq", field: field.toLowerCase(), value }));
}

function invalidPolicy(reason: string): S3Error {
  return new S3Error("InvalidPolicyDocument", `Invalid Policy: ${reason}`);
}

/** @throws {S3Error} `AccessDenied`: a field is another than the policy wants, or one of which it says nothing */
export function checkFields({ conditions }: PostPolicy, fields: ReadonlyMap<string, string>): void {
  for (const { field, operator, value } of conditions) {
    const actual = fields.get(field);
    const isSatisfied = operator === "eq" ? actual === value : actual?.startsWith(value);
    if (isSatisfied !== true)
      throw new S3Error("AccessDenied", `Invalid according to Policy: Policy Condition failed: ${field}`);
  }
  for (const field of fields.keys())
    if (!exemptFields.test(field) && conditions.every((condition) => condition.field !== field))
      throw new S3Error("AccessDenied", `Invalid according to Policy: Extra input fields: ${field}`);
}
