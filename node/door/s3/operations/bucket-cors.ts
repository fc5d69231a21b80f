import { z } from "zod";
import { matchesPattern } from "../../../base/one-star.ts";
import type { BucketSettings } from "../../../catalog/folders/folder.ts";
import { varyBy } from "../../reply.ts";
import { sendNothing, sendXml } from "../answer.ts";
import { changeSettings, readSettings, removeSetting, settingsOf } from "../bucket-settings.ts";
import { S3Error } from "../errors.ts";
import type { S3Exchange, S3Options } from "../exchange.ts";
import { readDocument } from "../read-document.ts";
import { mayChangeBucket } from "../rights.ts";
import { documentShape, group, list, type Parsed, text } from "../xml-shape.ts";

/** What pages of some origins may ask of a bucket; each element by its name in S3's XML. */
type Rule = Parsed<typeof ruleShape>;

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

/** GetBucketCors */
export async function getBucketCors(options: S3Options, exchange: S3Exchange): Promise<void> {
  const rules = rulesIn(await readSettings(options, exchange));
  if (rules !== undefined) return sendXml(exchange, "CORSConfiguration", { CORSRule: rules });
  const { bucket: BucketName } = exchange;
  throw new S3Error("NoSuchCORSConfiguration", "The CORS configuration does not exist", { BucketName });
}

/** PutBucketCors */
export async function putBucketCors(options: S3Options, exchange: S3Exchange): Promise<void> {
  const { CORSRule = [] } = await readDocument(options, exchange, corsDocument, mayChangeBucket);
  const rules = CORSRule.map(ruleIn);
  if (rules.length === 0) throw new S3Error("MalformedXML", "at least one CORSRule is needed");
  const json = JSON.stringify(rules);
  if (json.length > maxLength)
    throw new S3Error("InvalidRequest", `CORS rules may have ${maxLength} characters in all`);
  await changeSettings(options, exchange, { cors: json });
  sendNothing(exchange, 200);
}

/** DeleteBucketCors */
export async function deleteBucketCors(options: S3Options, exchange: S3Exchange): Promise<void> {
  await removeSetting(options, exchange, "cors");
  sendNothing(exchange, 204);
}

function ruleIn(element: Rule): Rule {
  const rule: Rule = Object.fromEntries(elements.flatMap((name) => (element[name] ? [[name, element[name]]] : [])));
  const unfit = elements.find((name) => rule[name]?.every(fitsHeader) === false);
  if (unfit !== undefined)
    throw new S3Error("InvalidRequest", `${unfit} may have only printable ASCII characters, and no line breaks`);
  const { AllowedMethod = [], AllowedOrigin = [], AllowedHeader = [], MaxAgeSeconds = [] } = rule;
  if (MaxAgeSeconds.some((seconds) => !/^-?\d*$/.test(seconds.trim())))
    throw new S3Error("MalformedXML", "MaxAgeSeconds must be a whole number");
  if (AllowedMethod.length === 0 || AllowedOrigin.length === 0)
    throw new S3Error("MalformedXML", "a CORSRule has at least one AllowedMethod and one AllowedOrigin");
  const other = AllowedMethod.find((method) => !methods.includes(method));
  if (other !== undefined)
    throw new S3Error("InvalidRequest", `Found unsupported HTTP method in CORS config: ${other}`);
  const vague = [...AllowedOrigin, ...AllowedHeader].find((pattern) => pattern.split("*").length > 2);
  if (vague !== undefined) throw new S3Error("InvalidRequest", `${vague} has more than one wildcard`);
  return rule;
}

function rulesIn({ cors }: BucketSettings): readonly Rule[] | undefined {
  // Rules from a marker file of level 3 need not have passed `ruleIn`. Without a value, a rule allows less.
  return parsedRules(cors)?.map((rule) =>
    Object.fromEntries(Object.entries(rule).map(([name, texts]) => [name, texts.filter(fitsHeader)])),
  );
}

function parsedRules(json: string | undefined): z.infer<typeof rulesSchema> | undefined {
  try {
    return json === undefined ? undefined : rulesSchema.safeParse(JSON.parse(json)).data;
  } catch {
    return undefined;
  }
}

function fitsHeader(value: string): boolean {
  return /^[ -~]*$/.test(value);
}

/**
 * Tells a browser whether a page of another origin may read the answer, where the bucket has rules; else each may. What comes before a signature
 * (a preflight, a refusal) goes by no rules: buckets belong to clients, and whose is meant is not known yet.
 */
export function applyRules(options: S3Options, exchange: S3Exchange): void {
  const { request, response } = exchange;
  if (request.headers.origin === undefined) return;
  const rules = rulesIn(settingsOf(options, exchange));
  if (rules === undefined) return;
  varyBy(response, "Origin");
  response.removeHeader("Access-Control-Expose-Headers");
  const rule = rules.find((each) => isFor(each, exchange));
  if (rule === undefined) response.removeHeader("Access-Control-Allow-Origin");
  else for (const [name, value] of Object.entries(allowedBy(rule, exchange))) response.setHeader(name, value);
}

/**
 * The answer to what a browser asks before a page reads a public bucket; undefined: the bucket has no rules.
 * @throws {S3Error} `AccessDenied` where they do not allow it
 */
export function preflightByRules(
  options: S3Options,
  exchange: S3Exchange,
): Readonly<Record<string, string>> | undefined {
  const rules = rulesIn(settingsOf(options, exchange));
  if (rules === undefined) return undefined;
  const { request, response } = exchange;
  const fields = String(request.headers["access-control-request-headers"] ?? "");
  const asked = fields
    .toLowerCase()
    .split(",")
    .flatMap((name) => name.trim() || []);
  const allowsFields = ({ AllowedHeader = [] }: Rule) =>
    asked.every((name) => AllowedHeader.some((pattern) => matchesPattern(pattern.toLowerCase(), name)));
  const rule = rules.find((each) => isFor(each, exchange) && allowsFields(each));
  response.removeHeader("Access-Control-Allow-Origin");
  for (const field of ["Origin", "Access-Control-Request-Headers", "Access-Control-Request-Method"])
    varyBy(response, field);
  if (rule === undefined)
    throw new S3Error("AccessDenied", "CORSResponse: the bucket's CORS rules do not allow this request");
  const { MaxAgeSeconds: [maxAge] = [] } = rule;
  return {
    ...allowedBy(rule, exchange),
    ...(fields !== "" && { "Access-Control-Allow-Headers": fields }),
    ...(maxAge !== undefined && { "Access-Control-Max-Age": maxAge }),
  };
}

function isFor({ AllowedMethod, AllowedOrigin }: Rule, { request }: S3Exchange): boolean {
  const { origin = "", "access-control-request-method": method = request.method ?? "" } = request.headers;
  return (
    AllowedMethod?.includes(method) === true && AllowedOrigin?.some((each) => matchesPattern(each, origin)) === true
  );
}

function allowedBy(rule: Rule, { request }: S3Exchange): Readonly<Record<string, string>> {
  const { AllowedOrigin = [], AllowedMethod = [], ExposeHeader = [] } = rule;
  return {
    "Access-Control-Allow-Origin": AllowedOrigin.includes("*") ? "*" : String(request.headers.origin),
    "Access-Control-Allow-Methods": AllowedMethod.join(", "),
    ...(ExposeHeader.length > 0 && { "Access-Control-Expose-Headers": ExposeHeader.join(", ") }),
  };
}
