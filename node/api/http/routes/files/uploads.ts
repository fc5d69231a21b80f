/**
 * HTTP routes for resumable uploads with the tus protocol (tus.io), and their OpenAPI descriptions. The protocol itself
 * is implemented in `node/api/http/uploads/tus.ts`.
 */

import { z } from "zod";
import { tusMetadataKeys } from "../../../../../client/base/file-metadata.ts";
import { DepositoError } from "../../../../base/errors.ts";
import type { Exchange } from "../../../exchange.ts";
import { fileBody } from "../../../transfer/file-body.ts";
import { clientRoute, openRoute } from "../../declare-route.ts";
import { refuseContentCoding } from "../../json-body.ts";
import { headerSchema } from "../../openapi/common-schemas.ts";
import type { ProblemCode } from "../../problems/problems.ts";
import type { Route, RouteDoc, RouteOptions } from "../../route.ts";
import type { TusRequest } from "../../uploads/tus.ts";
import { handleTusOptions, uploadsPath } from "../../uploads/tus-options.ts";
import { refuseMisplacedHeaders } from "../../uploads/upload-metadata.ts";

/** The routes under `/v1/uploads`. */
export function uploadRoutes(options: RouteOptions): readonly Route[] {
  const tusRoute = (
    routeId: string,
    method: Route["method"],
    path: string,
    doc: RouteDoc,
    methodOf: (exchange: Exchange) => TusRequest["method"],
  ) =>
    clientRoute(routeId, method, path, ["s3:PutObject"]).transfer(
      doc,
      ({ exchange, grant }) => handle(options, { exchange, grant, method: methodOf(exchange) }),
      { readsConditions: true },
    );
  const onePath = `${uploadsPath}/{id}`;
  return [
    tusRoute("beginUpload", "post", uploadsPath, createDoc, () => "POST"),
    openRoute("describeUploads", "options", uploadsPath).transfer(optionsDoc, ({ exchange }) =>
      handleTusOptions(options, exchange),
    ),
    tusRoute("sendPart", "patch", onePath, partDoc, () => "PATCH"),
    tusRoute("readUpload", "head", onePath, statusDoc, () => "HEAD"),
    tusRoute("deleteUpload", "delete", onePath, deleteDoc, () => "DELETE"),
    tusRoute("sendPartByPost", "post", onePath, overrideDoc, overriddenMethod),
  ];
}

async function handle(
  options: RouteOptions,
  { exchange, grant, method }: Pick<TusRequest, "exchange" | "method" | "grant">,
): Promise<void> {
  refuseContentCoding(exchange);
  refuseMisplacedHeaders(exchange.request.headers);
  // Loaded on first use, because most nodes never get a tus request, and the package brings an HTTP client and HTTP/2.
  const { handleTus } = await import("../../uploads/tus.ts");
  const body = fileBody(options, exchange);
  const startMs = options.clock.monotonicMs();
  const onDeposited = () => options.latencies.recordDeposit(options.clock.monotonicMs() - startMs - body.clientWaitMs);
  try {
    await handleTus(options, { exchange, grant, method, body, onDeposited });
  } finally {
    options.httpMetrics.countFileBytes("in", body.receivedBytes);
  }
}

/** Returns the method named in `X-HTTP-Method-Override`, which clients use if they cannot send that method. */
function overriddenMethod({ request }: Exchange): TusRequest["method"] {
  const method = String(request.headers["x-http-method-override"]).toUpperCase();
  if (method === "PATCH" || method === "DELETE" || method === "HEAD") return method;
  throw new DepositoError("invalid-header", "X-HTTP-Method-Override must be PATCH, DELETE or HEAD");
}

const version = headerSchema("The version of the tus protocol", "1.0.0").regex(/^1\.0\.0$/);
const id = z.object({
  id: headerSchema("The upload id from the `Location` header", "n1.0b6c2a3e-4a71-4a0e-9a53-0f6f4d1c2b7a"),
});
const checksum = headerSchema(
  "The part's checksum: the algorithm (sha1, sha256, sha512 or md5), a space, and the digest in Base64",
).optional();
const offset = headerSchema("The number of bytes stored so far; resume from this offset");
const expires = headerSchema("When the upload expires unless more bytes arrive").optional();
const deposited = {
  "Deposito-Outcome": headerSchema(
    "Once the file is deposited: created, replaced, replicas-changed or unchanged",
  ).optional(),
  "Deposito-Version": headerSchema("Once the file is deposited: the version of its record").optional(),
  ETag: headerSchema("Once the file is deposited: its entity tag").optional(),
  "Content-Location": headerSchema("Once the file is deposited: its path").optional(),
  "Deposito-May-Read": headerSchema(
    "Once the file is deposited: whether the caller may read it, true or false",
  ).optional(),
};
/** Additional problems that the request carrying the last byte can return. */
const depositProblems: readonly ProblemCode[] = [
  "precondition-failed",
  "digest-mismatch",
  "size-mismatch",
  "replicas-out-of-range",
  "not-enough-nodes",
  "not-enough-space",
];
const partProblems: readonly ProblemCode[] = [
  "invalid-header",
  "upload-timeout",
  "file-too-large",
  "unsupported-media-type",
  "checksum-mismatch",
  ...depositProblems,
];
const lookupProblems: readonly ProblemCode[] = [
  "invalid-header",
  "precondition-failed",
  "upload-not-found",
  "upload-unreachable",
];
const part = { "application/offset+octet-stream": { schema: { type: "string", format: "binary" } } } as const;

const optionsDoc: RouteDoc = {
  summary: "Get the supported tus version, extensions, checksum algorithms and maximum file size",
  responses: {
    204: {
      description: "The capabilities are in the response headers",
      headers: z.object({
        "Tus-Version": version,
        "Tus-Extension": headerSchema("The supported extensions, separated by commas"),
        "Tus-Checksum-Algorithm": headerSchema("The supported algorithms, separated by commas"),
        "Tus-Max-Size": headerSchema("The maximum file size in bytes"),
      }),
    },
  },
};

const createDoc: RouteDoc = {
  summary: "Start a resumable upload with the tus protocol. The request may include the first part",
  request: {
    headers: z.object({
      "Tus-Resumable": version,
      "Upload-Length": headerSchema("The size of the whole file in bytes"),
      "Upload-Metadata": headerSchema(
        `Comma-separated pairs of a key and a Base64 value. \`name\` is required. Optional keys are ${Object.values(
          tusMetadataKeys,
        )
          .map((key) => `\`${key}\``)
          .join(
            ", ",
          )}, \`sha256\` (hexadecimal), \`ifMatch\`, \`ifNoneMatch\`, \`idempotencyKey\`. \`filename\` and \`filetype\` are accepted in place of \`name\` and \`contentType\`. Other keys are returned unchanged`,
        "name cGhvdG9zL2NhdC5qcGc=,replicas Mw==",
      ),
      "Upload-Checksum": checksum,
    }),
    body: { content: part },
  },
  responses: {
    201: {
      description: "The upload was created. An empty file is deposited immediately",
      headers: z.object({
        Location: headerSchema("The path of the upload"),
        "Upload-Offset": offset.optional(),
        "Upload-Expires": expires,
        ...deposited,
      }),
    },
  },
  problems: ["invalid-name", ...partProblems],
};

const partDoc = {
  summary: "Upload the next part of a file. The last part deposits the file, and its response reports the outcome",
  request: {
    params: id,
    headers: z.object({
      "Tus-Resumable": version,
      "Upload-Offset": headerSchema("The offset of this part, which must equal the upload's current offset"),
      "Upload-Checksum": checksum,
    }),
    body: { content: part },
  },
  responses: {
    204: {
      description: "The received bytes are durable. After the last part, the file is deposited",
      headers: z.object({ "Upload-Offset": offset, "Upload-Expires": expires, ...deposited }),
    },
  },
  problems: ["upload-not-found", "upload-conflict", "upload-unreachable", ...partProblems],
} satisfies RouteDoc;

const statusDoc: RouteDoc = {
  summary: "Get an upload's offset. The offset equals the file's size only once the file is deposited",
  request: { params: id, headers: z.object({ "Tus-Resumable": version }) },
  responses: {
    200: {
      description: "The upload's state is in the response headers",
      headers: z.object({
        "Upload-Offset": offset,
        "Upload-Length": headerSchema("The size of the whole file in bytes"),
        "Upload-Metadata": headerSchema("The metadata that was sent when the upload was created"),
        "Upload-Expires": expires,
        ...deposited,
      }),
    },
  },
  problems: [...lookupProblems, ...depositProblems],
};

const deleteDoc: RouteDoc = {
  summary: "Abort an upload. If the file is already deposited, it is not deleted",
  request: { params: id, headers: z.object({ "Tus-Resumable": version }) },
  responses: { 204: { description: "The upload was deleted" } },
  problems: lookupProblems,
};

const overrideDoc: RouteDoc = {
  summary: "Send PATCH, HEAD or DELETE as POST, for clients that cannot use those methods",
  request: {
    params: id,
    headers: z.object({
      "Tus-Resumable": version,
      "X-HTTP-Method-Override": headerSchema("The method to apply: PATCH, HEAD or DELETE", "PATCH"),
    }),
    body: { content: part },
  },
  responses: { 200: { description: "The response to HEAD" }, 204: { description: "The response to PATCH or DELETE" } },
  problems: partDoc.problems,
};
