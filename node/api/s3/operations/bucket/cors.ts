/** The S3 operations that get and put a bucket's CORS configuration. `s3/cors/` applies the rules. */

import { z } from "zod";
import { parseJson } from "../../../../base/json.ts";
import type { BucketSettings } from "../../../../catalog/folders/folder.ts";
import { S3Error } from "../../../../s3-format/errors.ts";
import { documentShape, group, list, type Parsed, text } from "../../../../s3-format/xml/shape.ts";
import { requireChangeBucket } from "../../auth/rights.ts";
import type { S3Exchange, S3Options } from "../../exchange.ts";
import { readDocument } from "../../request/read-document.ts";
import { sendEmpty, sendXml } from "../../response/send.ts";
import { changeSettings, readSettings } from "./settings.ts";

/** One CORS rule: the requests that pages from certain origins may send. The keys are S3's XML element names. */
export type CorsRule = Parsed<typeof ruleShape>;

const elements = ["ID", "AllowedMethod", "AllowedOrigin", "AllowedHeader", "ExposeHeader", "MaxAgeSeconds"] as const;
export const corsMethods = ["GET", "HEAD", "PUT", "POST", "DELETE"];
const rulesSchema = z.array(z.partialRecord(z.enum(elements), z.array(z.string())));
const maxLength = 2048;
/** S3's limit. */
const maxRules = 100;
const values = list(text(maxLength), 100);
const ruleShape = group({
  ID: list(text(maxLength), 1),
  AllowedMethod: values,
  AllowedOrigin: values,
  AllowedHeader: values,
  ExposeHeader: values,
  MaxAgeSeconds: list(text(maxLength), 1),
});
const corsDocument = documentShape("CORSConfiguration", { CORSRule: list(ruleShape, maxRules) });

export async function getBucketCors(options: S3Options, exchange: S3Exchange): Promise<void> {
  const rules = corsRulesOf(await readSettings(options, exchange));
  if (rules !== undefined) return sendXml(exchange, "CORSConfiguration", { CORSRule: rules });
  const { bucket: BucketName } = exchange;
  throw new S3Error("NoSuchCORSConfiguration", "The CORS configuration does not exist", { BucketName });
}

export async function putBucketCors(options: S3Options, exchange: S3Exchange): Promise<void> {
  const { CORSRule = [] } = await readDocument(options, exchange, corsDocument, requireChangeBucket);
  const rules = CORSRule.map(validateRule);
  if (rules.length === 0) throw new S3Error("MalformedXML", "at least one CORSRule is needed");
  const json = JSON.stringify(rules);
  if (json.length > maxLength)
    throw new S3Error("InvalidRequest", `the CORS rules must not exceed ${maxLength} characters in total`);
  await changeSettings(options, exchange, { cors: json });
  sendEmpty(exchange, 200);
}

function validateRule(element: CorsRule): CorsRule {
  const rule: CorsRule = Object.fromEntries(elements.flatMap((name) => (element[name] ? [[name, element[name]]] : [])));
  const invalid = elements.find((name) => rule[name]?.every(isValidHeaderValue) === false);
  if (invalid !== undefined)
    throw new S3Error("InvalidRequest", `${invalid} must contain only printable ASCII characters and no line breaks`);
  const { AllowedMethod = [], AllowedOrigin = [], AllowedHeader = [], MaxAgeSeconds = [] } = rule;
  if (MaxAgeSeconds.some((seconds) => !/^-?\d*$/.test(seconds.trim())))
    throw new S3Error("MalformedXML", "MaxAgeSeconds must be an integer");
  if (AllowedMethod.length === 0 || AllowedOrigin.length === 0)
    throw new S3Error("MalformedXML", "a CORSRule must have at least one AllowedMethod and one AllowedOrigin");
  const unsupported = AllowedMethod.find((method) => !corsMethods.includes(method));
  if (unsupported !== undefined)
    throw new S3Error("InvalidRequest", `Found unsupported HTTP method in CORS config: ${unsupported}`);
  const ambiguous = [...AllowedOrigin, ...AllowedHeader].find((pattern) => pattern.split("*").length > 2);
  if (ambiguous !== undefined) throw new S3Error("InvalidRequest", `${ambiguous} has more than one wildcard`);
  return rule;
}

export function corsRulesOf({ cors }: BucketSettings): readonly CorsRule[] | undefined {
  const rules = cors === undefined ? undefined : rulesSchema.safeParse(parseJson(cors)).data;
  // Rules from a level 3 marker file may not have passed `validateRule`. Dropping an invalid value is safe, since the
  // rule then allows less.
  return rules?.map((rule) =>
    Object.fromEntries(Object.entries(rule).map(([name, texts]) => [name, texts.filter(isValidHeaderValue)])),
  );
}

function isValidHeaderValue(value: string): boolean {
  return /^[ -~]*$/.test(value);
}
