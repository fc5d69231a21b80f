import { z } from "zod";
import { tusMetadataKeys } from "../../../../../client/base/file-metadata.ts";
import { DepositoError } from "../../../../base/errors.ts";
import type { Grant } from "../../../../service/request/grant.ts";
import type { Exchange } from "../../../exchange.ts";
import type { HttpMetrics } from "../../../observability/http-metrics.ts";
import type { ApiOptions } from "../../../options.ts";
import { fileBody } from "../../../transfer/file-body.ts";
import { refuseContentCoding } from "../../json-body.ts";
import type { ProblemCode } from "../../problems/problems.ts";
import type { Route, RouteDoc } from "../../route.ts";
import { handleTus, handleTusOptions, type TusRequest, uploadsPath } from "../../uploads/tus.ts";
import { refuseMisplacedHeaders } from "../../uploads/upload-metadata.ts";

/** `/v1/uploads`: files that are sent in parts, by the tus protocol. */
export function uploadRoutes(options: ApiOptions, metrics: HttpMetrics): readonly Route[] {
  const tusHandler = (methodOf: (exchange: Exchange) => TusRequest["method"]) => ({
    auth: "client" as const,
    readsConditions: true as const,
    handle: (exchange: Exchange, grant: Grant) =>
      handle(options, metrics, { exchange, grant, method: methodOf(exchange) }),
  });
  const path = `${uploadsPath}/{id}`;
  return [
    { method: "post", path: uploadsPath, doc: createDoc, ...tusHandler(() => "POST") },
    {
      method: "options",
      path: uploadsPath,
      auth: "none",
      doc: optionsDoc,
      handle: (exchange) => handleTusOptions(options, exchange),
    },
    { method: "patch", path, doc: partDoc, ...tusHandler(() => "PATCH") },
    { method: "head", path, doc: statusDoc, ...tusHandler(() => "HEAD") },
    { method: "delete", path, doc: deleteDoc, ...tusHandler(() => "DELETE") },
    { method: "post", path, doc: overrideDoc, ...tusHandler(overriddenMethod) },
  ];
}

async function handle(
  options: ApiOptions,
  metrics: HttpMetrics,
  { exchange, grant, method }: Pick<TusRequest, "exchange" | "method" | "grant">,
): Promise<void> {
  refuseContentCoding(exchange);
  refuseMisplacedHeaders(exchange.request.headers);
  const body = fileBody(options, exchange);
  const startMs = options.clock.monotonicMs();
  const onDeposited = () => options.tally.recordDeposit(options.clock.monotonicMs() - startMs - body.clientWaitMs);
  try {
    await handleTus(options, { exchange, grant, method, body, onDeposited });
  } finally {
    metrics.countFileBytes("in", body.receivedBytes);
  }
}

/** The method that a client names in a header field because it cannot send it. */
function overriddenMethod({ request }: Exchange): TusRequest["method"] {
  const method = String(request.headers["x-http-method-override"]).toUpperCase();
  if (method === "PATCH" || method === "DELETE" || method === "HEAD") return method;
  throw new DepositoError("invalid-header", "X-HTTP-Method-Override must be PATCH, DELETE or HEAD here");
}

const headerSchema = (description: string, example?: string) =>
  z.string().meta({ description, ...(example && { example }) });
const version = headerSchema("The version of the tus protocol", "1.0.0").regex(/^1\.0\.0$/);
const id = z.object({ id: headerSchema("As `Location` told it", "n1.0b6c2a3e-4a71-4a0e-9a53-0f6f4d1c2b7a") });
const checksum = headerSchema("The part's digest: sha1, sha256, sha512 or md5, a space, Base64").optional();
const offset = headerSchema("How many bytes need not be sent again");
const expires = headerSchema("When the upload is forgotten unless more comes").optional();
const deposited = {
  "Deposito-Outcome": headerSchema(
    "Once the file is deposited: created, replaced, replicas-changed or unchanged",
  ).optional(),
  "Deposito-Version": headerSchema("Likewise: the version of its record").optional(),
  ETag: headerSchema("Likewise: its entity tag").optional(),
  "Content-Location": headerSchema("Likewise: its path").optional(),
};
/** Further problems of the request with the last byte. */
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
  summary: "What the tus protocol offers here: version, extensions, checksum algorithms, the largest file",
  responses: {
    204: {
      description: "In its header fields",
      headers: z.object({
        "Tus-Version": version,
        "Tus-Extension": headerSchema("Separated by commas"),
        "Tus-Checksum-Algorithm": headerSchema("Separated by commas"),
        "Tus-Max-Size": headerSchema("Bytes"),
      }),
    },
  },
};

const createDoc: RouteDoc = {
  summary: "Begin to send a file in parts, by the tus protocol; the first part may come with it",
  request: {
    headers: z.object({
      "Tus-Resumable": version,
      "Upload-Length": headerSchema("Bytes of the whole file"),
      "Upload-Metadata": headerSchema(
        `Pairs of a key and a Base64 value, separated by commas: \`name\`, and if wanted ${Object.values(
          tusMetadataKeys,
        )
          .map((key) => `\`${key}\``)
          .join(
            ", ",
          )}, \`sha256\` (hexadecimal), \`ifMatch\`, \`ifNoneMatch\`, \`idempotencyKey\`. \`filename\` and \`filetype\` do too; others are given back`,
        "name cGhvdG9zL2NhdC5qcGc=,replicas Mw==",
      ),
      "Upload-Checksum": checksum,
    }),
    body: { content: part },
  },
  responses: {
    201: {
      description: "It is begun; an empty file is deposited already",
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
  summary: "Send the next part of a file; with the last one the file is deposited, and the answer says what came of it",
  request: {
    params: id,
    headers: z.object({
      "Tus-Resumable": version,
      "Upload-Offset": headerSchema("Where the part begins: as far as the upload stands"),
      "Upload-Checksum": checksum,
    }),
    body: { content: part },
  },
  responses: {
    204: {
      description: "What came is durable; after the last part: the file is deposited",
      headers: z.object({ "Upload-Offset": offset, "Upload-Expires": expires, ...deposited }),
    },
  },
  problems: ["upload-not-found", "upload-conflict", "upload-unreachable", ...partProblems],
} satisfies RouteDoc;

const statusDoc: RouteDoc = {
  summary: "Ask how far an upload is; its offset reaches the whole size only once the file is deposited",
  request: { params: id, headers: z.object({ "Tus-Resumable": version }) },
  responses: {
    200: {
      description: "In its header fields",
      headers: z.object({
        "Upload-Offset": offset,
        "Upload-Length": headerSchema("Bytes of the whole file"),
        "Upload-Metadata": headerSchema("As it was sent"),
        "Upload-Expires": expires,
        ...deposited,
      }),
    },
  },
  problems: [...lookupProblems, ...depositProblems],
};

const deleteDoc: RouteDoc = {
  summary: "Give an upload up; a file that is deposited already stays",
  request: { params: id, headers: z.object({ "Tus-Resumable": version }) },
  responses: { 204: { description: "It is forgotten" } },
  problems: lookupProblems,
};

const overrideDoc: RouteDoc = {
  summary: "PATCH, HEAD or DELETE for clients that cannot send these",
  request: {
    params: id,
    headers: z.object({
      "Tus-Resumable": version,
      "X-HTTP-Method-Override": headerSchema("The method that is meant", "PATCH"),
    }),
    body: { content: part },
  },
  responses: { 200: { description: "As HEAD" }, 204: { description: "As PATCH or DELETE" } },
  problems: partDoc.problems,
};
