/**
 * The HTTP route that uploads (deposits) one file. It parses the request's metadata, digests and preconditions, and
 * passes the body to `service.deposit`, which stores the replicas and commits the record. Before this route
 * runs, `unmodified-since.ts` rewrites an `If-Unmodified-Since` header as an ETag condition.
 */

import { z } from "zod";
import { type DepositAnswerJson, depositResponse } from "../../../../../client/wire.ts";
import { DepositoError } from "../../../../base/errors.ts";
import type { Sha256 } from "../../../../base/ids.ts";
import { explicitMediaType } from "../../../../base/media-type.ts";
import type { FileName } from "../../../../catalog/model/names.ts";
import type { FileAttributes } from "../../../../catalog/model/types.ts";
import { tooLarge } from "../../../../service/deposit/body-reader.ts";
import type { DepositResult, OptimisticGrant } from "../../../../service/types.ts";
import { type Exchange, fileNameOf, filePath } from "../../../exchange.ts";
import { parsePreconditions } from "../../../headers/entity-tags.ts";
import { metadataFromHeaders, metadataHeaderSchemas } from "../../../headers/file-metadata.ts";
import { declaredDigests, parseReprDigest } from "../../../headers/repr-digest.ts";
import { requestContextOf } from "../../../request-context.ts";
import { sendJson } from "../../../response.ts";
import { fileBody } from "../../../transfer/file-body.ts";
import { optimisticRoute } from "../../declare-route.ts";
import { guestRecordJson, recordJson } from "../../json/record-json.ts";
import { refuseContentCoding } from "../../json-body.ts";
import {
  fileNameParameter,
  idempotencyHeader,
  jsonResponse,
  optionalHeader,
  recordHeaders,
} from "../../openapi/common-schemas.ts";
import type { Route, RouteDoc, RouteOptions } from "../../route.ts";
import { unmodifiedSinceDescription } from "../../unmodified-since.ts";
import { applyWaitPreference, preferDescription } from "../../wait-preference.ts";

export function depositRoute(options: RouteOptions): Route {
  // The grant comes from the local catalog, which may be stale. `confirm` passes the read barrier: it
  // waits until this node has applied every change that was acknowledged before the request arrived.
  return optimisticRoute("depositFile", "put", "/v1/files/{name}", ["s3:PutObject"]).transfer(doc, (call) =>
    deposit(options, call.exchange, call),
  );
}

async function deposit(options: RouteOptions, exchange: Exchange, ahead: OptimisticGrant): Promise<void> {
  const { grant } = ahead;
  const name = fileNameOf(exchange, "/v1/files/");
  const result = await depositBody(options, exchange, ahead, name);
  const { record: latest, headers: applied } = await applyWaitPreference(options.service, exchange, result.record);
  // Another key may have edited the file during the wait.
  const record = latest.version === result.record.version || grant.mayAlso("get", name) ? latest : result.record;
  const json: DepositAnswerJson = {
    ...(grant.isGuest ? guestRecordJson : recordJson)(options.service, record),
    outcome: result.outcome,
  };
  const responseHeaders = { ETag: json.etag, ...applied };
  if (result.outcome === "created") sendJson(exchange, 201, json, { ...responseHeaders, Location: filePath(name) });
  else sendJson(exchange, 200, json, responseHeaders);
}

/** What a protocol knows about an upload beyond its standard headers. */
interface UploadExtras {
  /** The size that the body must have, whatever its framing says. */
  readonly expectedBytes?: number | undefined;
  readonly attributes?: FileAttributes | undefined;
}

/** Stores the request's body under `name`. */
export async function depositBody(
  options: RouteOptions,
  exchange: Exchange,
  { grant, confirm }: OptimisticGrant,
  name: FileName,
  { expectedBytes, attributes }: UploadExtras = {},
): Promise<DepositResult> {
  const { headers } = exchange.request;
  refuseContentCoding(exchange);
  const metadata = metadataFromHeaders(headers, contentTypeOf(headers["content-type"]));
  const declaration = {
    declaredSha256: declaredDigest(exchange),
    metadata:
      attributes === undefined ? metadata : { ...metadata, attributes: { ...attributes, ...metadata.attributes } },
    preconditions: parsePreconditions(headers),
  };
  const context = requestContextOf(exchange, grant, { name, operation: "deposit" });
  const declaredBytes = declaredLength(exchange, expectedBytes, options.config.limits.maxFileBytes);
  // The service verifies the SHA-256 from `Repr-Digest` or `Content-Digest`; `fileBody` verifies all other digests.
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
      // Passes the read barrier and authenticates again. Every large or chunked upload calls this. A small upload
      // normally does not, because its credentials are checked again when its command is applied.
      confirm,
      sendContinue: () => body.sendContinue(),
    });
    options.latencies.recordDeposit(options.clock.monotonicMs() - startMs - body.clientWaitMs);
    return result;
  } finally {
    options.httpMetrics.countFileBytes("in", body.receivedBytes);
  }
}

/**
 * The SHA-256 from `Repr-Digest` or `Content-Digest`. In contrast, `declaredDigests` lists the digests of all
 * algorithms.
 * @throws {DepositoError} `invalid-header` if a digest header is malformed or the two headers disagree
 */
function declaredDigest({ request }: Exchange): Sha256 | undefined {
  const reprDigest = parseReprDigest(request.get("repr-digest"));
  const contentDigest = parseReprDigest(request.get("content-digest"), "Content-Digest");
  // True if at most one digest is present, or if both are equal.
  if ((reprDigest ?? contentDigest) === (contentDigest ?? reprDigest)) return reprDigest ?? contentDigest;
  throw new DepositoError("invalid-header", "Repr-Digest and Content-Digest state two different sha-256 digests");
}

function declaredLength(
  { request }: Exchange,
  expectedBytes: number | undefined,
  maxFileBytes: number,
): number | undefined {
  // A chunked body has no declared length. A request with neither header has no body, so the file is empty.
  const isChunked = request.headers["transfer-encoding"] !== undefined;
  const declared = isChunked ? expectedBytes : Number(request.headers["content-length"] ?? 0);
  if (declared !== (expectedBytes ?? declared))
    throw new DepositoError(
      "size-mismatch",
      `${expectedBytes} bytes were announced, but the body has ${declared}: a proxy may have dropped it`,
    );
  if (declared !== undefined && declared > maxFileBytes) throw tooLarge(maxFileBytes);
  return declared;
}

/** The media type that `curl --data-binary` sends by default. It never describes a file, so it is ignored. */
const formType = "application/x-www-form-urlencoded";

function contentTypeOf(field: string | undefined): string | undefined {
  const value = explicitMediaType(field);
  return value === formType ? undefined : value;
}

const doc: RouteDoc = {
  summary: "Deposit a file: create it, replace its bytes or, if the bytes are identical, change its replica count",
  request: {
    params: fileNameParameter,
    headers: z.object({
      ...metadataHeaderSchemas,
      "Repr-Digest": optionalHeader("The digest of the body, as `sha-256=:<base64>:` (RFC 9530)"),
      "Content-MD5": optionalHeader("The MD5 digest of the body, in Base64"),
      "If-Match": optionalHeader("Replace the file only if it has this entity tag"),
      "If-None-Match": optionalHeader("`*`: deposit only if the file does not exist"),
      "If-Unmodified-Since": optionalHeader(unmodifiedSinceDescription),
      ...idempotencyHeader.shape,
      Prefer: optionalHeader(preferDescription, "wait=10"),
      Expect: z
        .string()
        .regex(/^100-continue$/)
        .optional()
        .meta({
          description: "`100-continue`: the client sends the body only after the node has responded with 100 Continue",
        }),
    }),
    body: {
      required: true,
      description:
        "The file's bytes. `Content-Type` sets its media type; without it, the type is detected from the file extension and the bytes",
      content: { "application/octet-stream": { schema: { type: "string", format: "binary" } } },
    },
  },
  responses: {
    200: jsonResponse(
      "The file already existed; `outcome` is `replaced`, `replicas-changed` or `unchanged`",
      depositResponse,
      recordHeaders,
    ),
    201: jsonResponse(
      "The file is new; `outcome` is `created`",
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
