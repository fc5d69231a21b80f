/**
 * The S3 operations that get and put a bucket's CORS configuration, and the functions that apply its rules to
 * responses and preflight requests.
 */

import { z } from "zod";
import { parseJson } from "../../../../base/json.ts";
import { matchesWildcard } from "../../../../base/wildcard.ts";
import type { BucketSettings } from "../../../../catalog/folders/folder.ts";
import { S3Error } from "../../../../s3-format/errors.ts";
import { documentShape, group, list, type Parsed, text } from "../../../../s3-format/xml/shape.ts";
import { varyBy } from "../../../response.ts";
import { requireChangeBucket } from "../../auth/rights.ts";
import type { S3Exchange, S3Options } from "../../exchange.ts";
import { readDocument } from "../../request/read-document.ts";
import { sendEmpty, sendXml } from "../../response/send.ts";
import { bucketSettingsOf, changeSettings, readSettings } from "./settings.ts";

/** One CORS rule: the requests that pages from certain origins may send. The keys are S3's XML element names. */
type CorsRule = Parsed<typeof ruleShape>;

const elements = ["ID", "AllowedMethod", "AllowedOrigin", "AllowedHeader", "ExposeHeader", "MaxAgeSeconds"] as const;
const methods = ["GET", "PUT", "HEAD", "POST", "DELETE"];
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
  const unsupported = AllowedMethod.find((method) => !methods.includes(method));
  if (unsupported !== undefined)
    throw new S3Error("InvalidRequest", `Found unsupported HTTP method in CORS config: ${unsupported}`);
  const ambiguous = [...AllowedOrigin, ...AllowedHeader].find((pattern) => pattern.split("*").length > 2);
  if (ambiguous !== undefined) throw new S3Error("InvalidRequest", `${ambiguous} has more than one wildcard`);
  return rule;
}

function corsRulesOf({ cors }: BucketSettings): readonly CorsRule[] | undefined {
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

/**
 * Sets the CORS response headers according to the bucket's rules. A bucket without rules allows every origin.
 *
 * The rules do not apply to responses that are sent before authentication (preflights and early errors): bucket names
 * are scoped to a client, and the client is not known yet.
 */
export function applyCorsRules(options: S3Options, exchange: S3Exchange): void {
  const { request, response } = exchange;
  if (request.headers.origin === undefined) return;
  const rules = corsRulesOf(bucketSettingsOf(options, exchange));
  if (rules === undefined) return;
  varyBy(response, "Origin");
  response.removeHeader("Access-Control-Expose-Headers");
  const rule = rules.find((candidate) => matchesRequest(candidate, exchange));
  if (rule === undefined) response.removeHeader("Access-Control-Allow-Origin");
  else for (const [name, value] of Object.entries(corsHeadersOf(rule, exchange))) response.setHeader(name, value);
}

/**
 * Returns the response headers for a preflight request to a public bucket, or undefined if the bucket has no CORS
 * rules.
 * @throws {S3Error} `AccessDenied` if no rule allows the request
 */
export function preflightFromRules(
  options: S3Options,
  exchange: S3Exchange,
): Readonly<Record<string, string>> | undefined {
  const rules = corsRulesOf(bucketSettingsOf(options, exchange));
  if (rules === undefined) return undefined;
  const { request, response } = exchange;
  const fields = String(request.headers["access-control-request-headers"] ?? "");
  const requestedHeaders = fields
    .toLowerCase()
    .split(",")
    .flatMap((name) => name.trim() || []);
  const allowsHeaders = ({ AllowedHeader = [] }: CorsRule) =>
    requestedHeaders.every((name) => AllowedHeader.some((pattern) => matchesWildcard(pattern.toLowerCase(), name)));
  const rule = rules.find((candidate) => matchesRequest(candidate, exchange) && allowsHeaders(candidate));
  response.removeHeader("Access-Control-Allow-Origin");
  for (const field of ["Origin", "Access-Control-Request-Headers", "Access-Control-Request-Method"])
    varyBy(response, field);
  if (rule === undefined)
    throw new S3Error("AccessDenied", "CORSResponse: the bucket's CORS rules do not allow this request");
  const { MaxAgeSeconds: [maxAge] = [] } = rule;
  return {
    ...corsHeadersOf(rule, exchange),
    ...(fields !== "" && { "Access-Control-Allow-Headers": fields }),
    ...(maxAge !== undefined && { "Access-Control-Max-Age": maxAge }),
  };
}

function matchesRequest({ AllowedMethod, AllowedOrigin }: CorsRule, { request }: S3Exchange): boolean {
  const { origin = "", "access-control-request-method": method = request.method ?? "" } = request.headers;
  return (
    AllowedMethod?.includes(method) === true &&
    AllowedOrigin?.some((candidate) => matchesWildcard(candidate, origin)) === true
  );
}

function corsHeadersOf(rule: CorsRule, { request }: S3Exchange): Readonly<Record<string, string>> {
  const { AllowedOrigin = [], AllowedMethod = [], ExposeHeader = [] } = rule;
  return {
    "Access-Control-Allow-Origin": AllowedOrigin.includes("*") ? "*" : String(request.headers.origin),
    "Access-Control-Allow-Methods": AllowedMethod.join(", "),
    ...(ExposeHeader.length > 0 && { "Access-Control-Expose-Headers": ExposeHeader.join(", ") }),
  };
}
