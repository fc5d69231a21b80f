import { z } from "zod";
import { type DepositAnswerJson, depositResponse } from "../../../../../client/wire.ts";
import { DepositoError } from "../../../../base/errors.ts";
import type { Sha256 } from "../../../../base/ids.ts";
import { explicitMediaType } from "../../../../base/media-type.ts";
import { fileTag } from "../../../../catalog/model/preconditions.ts";
import { tooLarge } from "../../../../service/deposit/body-reader.ts";
import type { OptimisticGrant } from "../../../../service/types.ts";
import { type Exchange, fileNameOf, filePath } from "../../../exchange.ts";
import { parsePreconditions } from "../../../headers/entity-tags.ts";
import { metadataFromHeaders, metadataHeaderSchemas } from "../../../headers/file-metadata.ts";
import { declaredDigests, parseReprDigest } from "../../../headers/repr-digest.ts";
import type { HttpMetrics } from "../../../observability/http-metrics.ts";
import type { ApiOptions } from "../../../options.ts";
import { requestContextOf } from "../../../request-context.ts";
import { sendJson } from "../../../response.ts";
import { fileBody } from "../../../transfer/file-body.ts";
import { recordJson } from "../../json/record-json.ts";
import { refuseContentCoding } from "../../json-body.ts";
import { fileNameParameter, idempotencyHeader, jsonResponse, recordHeaders } from "../../openapi/common-schemas.ts";
import type { Route, RouteDoc } from "../../route.ts";
import { unmodifiedSinceDescription } from "../../unmodified-since.ts";
import { applyWaitPreference, preferDescription } from "../../wait-preference.ts";

/** `PUT /v1/files/{name}`: deposits the body. */
export function depositRoute(options: ApiOptions, metrics: HttpMetrics): Route {
  return {
    method: "put",
    path: "/v1/files/{name}",
    auth: "client",
    doc,
    handleAhead: (exchange, ahead) => deposit(options, metrics, exchange, ahead),
  };
}

async function deposit(
  options: ApiOptions,
  metrics: HttpMetrics,
  exchange: Exchange,
  { grant, confirm }: OptimisticGrant,
): Promise<void> {
  const { headers } = exchange.request;
  const name = fileNameOf(exchange, "/v1/files/");
  refuseContentCoding(exchange);
  const declaration = {
    declaredSha256: declaredDigest(exchange),
    metadata: metadataFromHeaders(headers, contentTypeOf(headers["content-type"])),
    preconditions: parsePreconditions(headers),
  };
  const context = requestContextOf(exchange, grant, { name, operation: "deposit" });
  const declaredBytes = declaredLength(exchange, options.config.limits.maxFileBytes);
  // The depot is told the usual one.
  const otherDigests = declaredDigests(headers).filter(
    (digest) => digest.algorithm !== "sha-256" || digest.field === "Digest",
  );
  const body = fileBody(options, exchange, otherDigests);
  const startMs = options.clock.monotonicMs();
  try {
    const result = await options.service.deposit({
      ...context,
      name,
      body,
      declaredBytes,
      ...declaration,
      expectsContinue: body.awaitsContinue && otherDigests.length === 0,
      confirm,
      requestBody: () => body.sendContinue(),
    });
    options.tally.recordDeposit(options.clock.monotonicMs() - startMs - body.clientWaitMs);
    const { record, headers: applied } = await applyWaitPreference(options.service, exchange, result.record);
    const json: DepositAnswerJson = { ...recordJson(options.service, record), outcome: result.outcome };
    const responseHeaders = { ETag: fileTag(record.blob.sha256), ...applied };
    if (result.outcome === "created") sendJson(exchange, 201, json, { ...responseHeaders, Location: filePath(name) });
    else sendJson(exchange, 200, json, responseHeaders);
  } finally {
    metrics.countFileBytes("in", body.receivedBytes);
  }
}

/** @throws {DepositoError} `invalid-header`: malformed, or the two fields contradict each other */
function declaredDigest(exchange: Exchange): Sha256 | undefined {
  const reprDigest = parseReprDigest(headerOf(exchange, "repr-digest"));
  const contentDigest = parseReprDigest(headerOf(exchange, "content-digest"), "Content-Digest");
  if ((reprDigest ?? contentDigest) === (contentDigest ?? reprDigest)) return reprDigest ?? contentDigest;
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

function contentTypeOf(field: string | undefined): string | undefined {
  const value = explicitMediaType(field);
  return value === formType ? undefined : value;
}

/** Repeated fields arrive joined by commas. */
function headerOf(exchange: Exchange, name: string): string | undefined {
  const value = exchange.request.headers[name];
  return Array.isArray(value) ? value.join(", ") : value;
}

const doc: RouteDoc = {
  summary: "Deposit a file: create it, replace its bytes, or change its replica count when the bytes are identical",
  request: {
    params: fileNameParameter,
    headers: z.object({
      ...metadataHeaderSchemas,
      "Repr-Digest": z.string().optional().meta({ description: "sha-256=:<base64>: of the bytes (RFC 9530)" }),
      "Content-MD5": z.string().optional().meta({ description: "The MD5 of the bytes in Base64" }),
      "If-Match": z.string().optional().meta({ description: "Replace only the file with this entity tag" }),
      "If-None-Match": z.string().optional().meta({ description: "*: create only" }),
      "If-Unmodified-Since": z.string().optional().meta({ description: unmodifiedSinceDescription }),
      ...idempotencyHeader.shape,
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
    200: jsonResponse("Outcome replaced, replicas-changed or unchanged", depositResponse, recordHeaders),
    201: jsonResponse(
      "Outcome created",
      depositResponse,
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
