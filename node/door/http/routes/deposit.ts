import { z } from "zod";
import { type DepositAnswerJson, depositAnswer } from "../../../../client/wire.ts";
import { DepositoError } from "../../../base/errors.ts";
import type { Sha256 } from "../../../base/ids.ts";
import { givenType } from "../../../base/media-type.ts";
import { fileTag } from "../../../catalog/preconditions.ts";
import { tooLarge } from "../../../depot/body-reader.ts";
import type { AheadGrant } from "../../../depot/types.ts";
import { askedBy } from "../../asked.ts";
import type { ApiOptions } from "../../context.ts";
import { type Exchange, fileNameOf, filePath } from "../../exchange.ts";
import { fileBody } from "../../file-body.ts";
import { termFieldsDescribed, termsInFields } from "../../file-terms.ts";
import { parsePreconditions } from "../../headers/entity-tags.ts";
import { parseReprDigest, statedDigests } from "../../headers/repr-digest.ts";
import type { HttpMetrics } from "../../http-metrics.ts";
import { sendJson } from "../../reply.ts";
import { documents, fileNameParameter, recordHeaders, repeatable } from "../descriptions.ts";
import { refuseContentCoding } from "../json-body.ts";
import { recordJson } from "../record-json.ts";
import type { Description, Route } from "../route.ts";
import { sinceDescription } from "../unmodified-since.ts";
import { asPreferred, preferDescription } from "../wait-preference.ts";

/** `PUT /v1/files/{name}`: deposits the body. */
export function depositRoute(options: ApiOptions, metrics: HttpMetrics): Route {
  return {
    method: "put",
    path: "/v1/files/{name}",
    auth: "client",
    describe,
    handleAhead: (exchange, ahead) => deposit(options, metrics, exchange, ahead),
  };
}

async function deposit(
  options: ApiOptions,
  metrics: HttpMetrics,
  exchange: Exchange,
  { grant, confirm }: AheadGrant,
): Promise<void> {
  const { headers } = exchange.request;
  const name = fileNameOf(exchange, "/v1/files/");
  refuseContentCoding(exchange);
  const facts = {
    declaredSha256: declaredDigest(exchange),
    terms: termsInFields(headers, typeIn(headers["content-type"])),
    preconditions: parsePreconditions(headers),
  };
  const asked = askedBy(exchange, grant, { name, verb: "deposit" });
  const declaredBytes = declaredLength(exchange, options.config.limits.maxFileBytes);
  // The depot is told the usual one.
  const others = statedDigests(headers).filter((stated) => stated.algorithm !== "sha-256" || stated.field === "Digest");
  const body = fileBody(options, exchange, others);
  const beganMs = options.clock.monotonicMs();
  try {
    const answer = await options.depot.deposit({
      ...asked,
      name,
      body,
      declaredBytes,
      ...facts,
      bodyAwaited: body.awaited && others.length === 0,
      confirm,
      wantBody: () => body.want(),
    });
    options.tally.deposited(options.clock.monotonicMs() - beganMs - body.awaitedMs);
    const { record, headers: applied } = await asPreferred(options.depot, exchange, answer.record);
    const json: DepositAnswerJson = { ...recordJson(options.depot, record), outcome: answer.outcome };
    const fields = { ETag: fileTag(record.blob.sha256), ...applied };
    if (answer.outcome === "created") sendJson(exchange, 201, json, { ...fields, Location: filePath(name) });
    else sendJson(exchange, 200, json, fields);
  } finally {
    metrics.fileBytes("in", body.receivedBytes);
  }
}

/** @throws {DepositoError} `invalid-header`: malformed, or the two fields contradict each other */
function declaredDigest(exchange: Exchange): Sha256 | undefined {
  const ofFile = parseReprDigest(field(exchange, "repr-digest"));
  const ofBody = parseReprDigest(field(exchange, "content-digest"), "Content-Digest");
  if ((ofFile ?? ofBody) === (ofBody ?? ofFile)) return ofFile ?? ofBody;
  throw new DepositoError("invalid-header", "Repr-Digest and Content-Digest state two different sha-256 digests");
}

function declaredLength({ request }: Exchange, maxFileBytes: number): number | undefined {
  // Without a body the file is empty.
  if (request.headers["transfer-encoding"] !== undefined) return undefined;
  const declared = Number(request.headers["content-length"] ?? 0);
  if (declared > maxFileBytes) throw tooLarge(maxFileBytes);
  return declared;
}

/** The type that `curl --data-binary` sends by default. No file has it, so it counts as none. */
const formType = "application/x-www-form-urlencoded";

function typeIn(field: string | undefined): string | undefined {
  const value = givenType(field);
  return value === formType ? undefined : value;
}

/** Repeated fields arrive joined by commas. */
function field(exchange: Exchange, name: string): string | undefined {
  const value = exchange.request.headers[name];
  return Array.isArray(value) ? value.join(", ") : value;
}

const describe: Description = {
  summary: "Deposit a file: create it, replace its bytes, or change its replica count when the bytes are identical",
  request: {
    params: fileNameParameter,
    headers: z.object({
      ...termFieldsDescribed,
      "Repr-Digest": z.string().optional().meta({ description: "sha-256=:<base64>: of the bytes (RFC 9530)" }),
      "Content-MD5": z.string().optional().meta({ description: "The MD5 of the bytes in Base64" }),
      "If-Match": z.string().optional().meta({ description: "Replace only the file with this entity tag" }),
      "If-None-Match": z.string().optional().meta({ description: "*: create only" }),
      "If-Unmodified-Since": z.string().optional().meta({ description: sinceDescription }),
      ...repeatable.shape,
      Prefer: z.string().optional().meta({ description: preferDescription, example: "wait=10" }),
      Expect: z
        .string()
        .regex(/^100-continue$/)
        .optional()
        .meta({ description: "100-continue: wait with the body until it is wanted" }),
    }),
    body: {
      required: true,
      description: "The file, as the media type that it has; without one the name's ending and the bytes decide",
      content: { "application/octet-stream": { schema: { type: "string", format: "binary" } } },
    },
  },
  responses: {
    200: documents("Outcome replaced, replicas-changed or unchanged", depositAnswer, recordHeaders),
    201: documents(
      "Outcome created",
      depositAnswer,
      recordHeaders.extend({ Location: z.string().meta({ description: "The path of the file" }) }),
    ),
  },
  problems: [
    "invalid-name",
    "invalid-header",
    "upload-timeout",
    "precondition-failed",
    "file-too-large",
    "unsupported-media-type",
    "expectation-failed",
    "digest-mismatch",
    "size-mismatch",
    "replicas-out-of-range",
    "not-enough-nodes",
    "not-enough-space",
  ],
};
