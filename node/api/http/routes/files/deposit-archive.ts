/**
 * The HTTP route for bulk uploads: it reads a tar archive as a stream and deposits each file in it. The response
 * streams one line of JSON per file.
 */

import { z } from "zod";
import {
  archiveEnd,
  type DepositedLine,
  depositArchiveQuery,
  depositedLine,
} from "../../../../../client/wire/batch.ts";
import { asLong } from "../../../../base/flow/fair-share-pool.ts";
import type { Grant } from "../../../../service/request/grant.ts";
import { requireAnywhere } from "../../../../service/request/permissions.ts";
import { abortAtExpiry } from "../../../admission/client-access.ts";
import { hasLongBody, largeResponseBytes } from "../../../admission/request-queue.ts";
import type { Exchange } from "../../../exchange.ts";
import { metadataFromHeaders, metadataHeaderSchemas } from "../../../headers/file-metadata.ts";
import { idempotencyKeyOf } from "../../../headers/idempotency-key.ts";
import { endStartedResponse, securityHeaders, send, startResponse } from "../../../response.ts";
import { fileBody } from "../../../transfer/file-body.ts";
import { waitForClient } from "../../../transfer/send-bytes.ts";
import { checkArchiveHeaders, decodeArchive, tarMediaType } from "../../batch/archive-body.ts";
import { ArchiveReceiver, type EntryResult, receiverMemoryBytes } from "../../batch/archive-receiver.ts";
import { batchContextOf } from "../../batch/batch-context.ts";
import { problemFromError, refusedFile } from "../../batch/item-refusals.ts";
import { parseArchiveConditions } from "../../batch/parse-archive-entry.ts";
import { clientRoute } from "../../declare-route.ts";
import { guestRecordJson, type RecordSource, recordJson } from "../../json/record-json.ts";
import { idempotencyHeader, optionalHeader } from "../../openapi/common-schemas.ts";
import type { Route, RouteDoc, RouteOptions } from "../../route.ts";
import { readQuery } from "../../validation.ts";

export function depositArchiveRoute(options: RouteOptions): Route {
  return clientRoute("depositArchive", "post", "/v1/archive", ["s3:GetObject", "s3:PutObject"]).transfer(
    depositArchiveDoc,
    ({ exchange, grant }) => receive(options, exchange, grant),
    { readsConditions: true },
  );
}

async function receive(options: RouteOptions, exchange: Exchange, grant: Grant): Promise<void> {
  const { request, response } = exchange;
  requireAnywhere(grant, "add");
  // The sender can keep appending files.
  abortAtExpiry(exchange);
  const { prefix } = readQuery(exchange, depositArchiveQuery);
  const digests = checkArchiveHeaders(exchange);
  const defaults = {
    prefix,
    metadata: metadataFromHeaders(request.headers),
    preconditions: parseArchiveConditions((field) => request.get(field)),
  };
  const context = batchContextOf(exchange, grant);
  const body = fileBody(options, exchange, []);
  const archive = decodeArchive(exchange, body, digests, (extraBytes) => {
    const sizeBytes = receiverMemoryBytes + extraBytes;
    if (hasLongBody(request)) return options.largeRequests.acquire(asLong(grant.share), response, sizeBytes);
    // A short, plain archive cannot fill all batches, and must fit into what long transfers leave.
    return options.largeRequests.acquire(grant.share, response, extraBytes === 0 ? largeResponseBytes : sizeBytes);
  });
  const receiver = new ArchiveReceiver(
    options,
    context,
    { ...defaults, hasKey: idempotencyKeyOf(request) !== undefined },
    archive,
  );
  const output = new NdjsonResponse(exchange, options.limits.downloadIdleMs);
  let files = 0;
  let refused = 0;
  try {
    for await (const received of receiver.results()) {
      const healthView = options.service.healthView();
      const source: RecordSource = { health: (file) => healthView.of(file), clusterKeys: options.service.clusterKeys };
      const lines = received.map((file) => lineOf(source, file, response));
      files += lines.length;
      refused += lines.filter(({ outcome }) => outcome === "refused").length;
      await output.write(lines);
    }
    output.end(200, { files, refused });
  } catch (error) {
    if (files === 0) throw error;
    const problem = problemFromError(error, response);
    output.end(problem.status, { files, refused, problem });
  } finally {
    options.httpMetrics.countFileBytes("in", body.receivedBytes);
  }
}

function lineOf(source: RecordSource, { name, result }: EntryResult, response: Exchange["response"]): DepositedLine {
  if ("refusal" in result) return refusedFile(name, result.refusal, response);
  const { record, outcome } = result.value;
  return { ...(response.locals.isGuest ? guestRecordJson : recordJson)(source, record), outcome };
}

const ndjsonMediaType = "application/x-ndjson";

const depositArchiveDoc: RouteDoc = {
  summary: "Deposit every file in a tar archive. Files are stored while the archive is being received",
  request: {
    query: depositArchiveQuery,
    headers: z.object({
      ...metadataHeaderSchemas,
      "If-None-Match": optionalHeader("`*`: deposit only files that do not exist yet"),
      "Content-Digest": optionalHeader(
        "The digest of the body, as `sha-256=:<base64>:`. Allowed for bodies of up to 8 MiB",
      ),
      ...idempotencyHeader.shape,
    }),
    body: {
      required: true,
      description:
        "The archive, uncompressed or compressed with gzip or zstd. Directories are skipped; links, devices and sparse files are refused",
      content: { [tarMediaType]: { schema: { type: "string", format: "binary" } } },
    },
  },
  responses: {
    200: {
      description:
        "One JSON document per line: the result of each file in archive order, then a final line with the totals",
      content: { [ndjsonMediaType]: { schema: z.union([depositedLine, archiveEnd]) } },
    },
  },
  problems: [
    "invalid-header",
    "invalid-body",
    "digest-mismatch",
    "forbidden",
    "upload-timeout",
    "unsupported-media-type",
  ],
};

/**
 * Many clients read no response until they have sent their whole request, or treat an early response as a refusal. So
 * the response is held back until the request ends, unless it grows beyond this size.
 */
const maxBufferedBytes = 1024 * 1024;

const ndjsonHeaders = { "Cache-Control": "no-store", "Content-Type": ndjsonMediaType, "X-Accel-Buffering": "no" };

/** Streams the results of a bulk request as newline-delimited JSON, with backpressure. */
class NdjsonResponse {
  readonly #exchange: Exchange;
  readonly #idleMs: number;
  readonly #disconnect = new AbortController();
  #buffered: string[] = [];
  #bufferedLength = 0;

  /** A client that reads nothing for `idleMs` is disconnected. */
  constructor(exchange: Exchange, idleMs: number) {
    this.#exchange = exchange;
    this.#idleMs = idleMs;
    exchange.response.once("close", () => this.#disconnect.abort());
  }

  /** Resolves when the caller may write more. */
  async write(documents: readonly object[]): Promise<void> {
    const { response } = this.#exchange;
    const text = documents.map((document) => `${JSON.stringify(document)}\n`).join("");
    this.#buffered.push(text);
    this.#bufferedLength += text.length;
    if (this.#bufferedLength < maxBufferedBytes) return;
    if (!response.headersSent) startResponse(response, 200, { ...securityHeaders, ...ndjsonHeaders });
    if (response.write(this.#takeBuffered())) return;
    await waitForClient({ exchange: this.#exchange, idleMs: this.#idleMs }, "drain", this.#disconnect.signal);
  }

  /** Writes the last line. `status` is used only if the response has not started yet. */
  end(status: number, last: object): void {
    const body = Buffer.from(`${this.#takeBuffered()}${JSON.stringify(last)}\n`);
    if (this.#exchange.response.headersSent) endStartedResponse(this.#exchange, body);
    else send(this.#exchange, { status, headers: ndjsonHeaders, body });
  }

  #takeBuffered(): string {
    const text = this.#buffered.join("");
    this.#buffered = [];
    this.#bufferedLength = 0;
    return text;
  }
}
