import { z } from "zod";
import { archiveEnd, archiveInQuery, type DepositedLine, depositedLine } from "../../../../client/many-wire.ts";
import { forbidden } from "../../../depot/allowed.ts";
import type { Grant } from "../../../depot/grant.ts";
import type { Standings } from "../../../depot/standing.ts";
import type { ApiOptions } from "../../context.ts";
import type { Exchange } from "../../exchange.ts";
import { fileBody } from "../../file-body.ts";
import { termFieldsDescribed, termsInFields } from "../../file-terms.ts";
import { keyOf } from "../../headers/idempotency-key.ts";
import type { HttpMetrics } from "../../http-metrics.ts";
import type { WaitingLine } from "../../waiting-line.ts";
import { repeatable } from "../descriptions.ts";
import { checkArchiveHeaders, plainArchive, tarMediaType } from "../many/archive-body.ts";
import { conditionsIn } from "../many/archived-files.ts";
import { askedOfMany } from "../many/asked-of-many.ts";
import { LineAnswer, linesMediaType } from "../many/line-answer.ts";
import { ArchiveReceiver, archiveBytes, type Received } from "../many/receive-archive.ts";
import { problemIn, refusedFile } from "../many/refused-file.ts";
import { recordJson } from "../record-json.ts";
import type { Description, Route } from "../route.ts";
import { readQuery } from "../validation.ts";

/** `POST /v1/archive`: deposits each file of a tar archive. */
export function archiveInRoute(options: ApiOptions, metrics: HttpMetrics, long: WaitingLine): Route {
  return {
    method: "post",
    path: "/v1/archive",
    auth: "client",
    describe: describeIn,
    readsConditions: true,
    handle: (exchange, grant) => receive(options, metrics, long, exchange, grant),
  };
}

async function receive(
  options: ApiOptions,
  metrics: HttpMetrics,
  long: WaitingLine,
  exchange: Exchange,
  grant: Grant,
): Promise<void> {
  const { request, response } = exchange;
  if (!grant.may("add")) throw forbidden("only read");
  const { prefix } = readQuery(exchange, archiveInQuery);
  const digests = checkArchiveHeaders(exchange);
  const common = {
    prefix,
    terms: termsInFields(request.headers),
    preconditions: conditionsIn((field) => request.get(field)),
  };
  const asked = askedOfMany(exchange, grant);
  const body = fileBody(options, exchange, []);
  const archive = plainArchive(exchange, body, digests, (more) =>
    long.enter(grant.clientId, response, archiveBytes + more),
  );
  const receiver = new ArchiveReceiver(
    options.depot,
    asked,
    { ...common, hasKey: keyOf(request) !== undefined },
    archive,
  );
  const answer = new LineAnswer(exchange, options.limits.downloadIdleMs);
  let files = 0;
  let refused = 0;
  try {
    for await (const received of receiver.results()) {
      const standings = options.depot.standings();
      const lines = received.map((file) => lineOf(standings, file, response.locals.requestId));
      files += lines.length;
      const refusedNow = lines.filter(({ outcome }) => outcome === "refused");
      refused += refusedNow.length;
      for (const { name } of refusedNow) response.locals.audit?.notChanged(name);
      await answer.say(lines);
    }
    answer.end(200, { files, refused });
  } catch (error) {
    if (files === 0) throw error;
    const problem = problemIn(error, response.locals.requestId);
    answer.end(problem.status, { files, refused, problem });
  } finally {
    metrics.fileBytes("in", body.receivedBytes);
  }
}

function lineOf(standings: Standings, { name, result }: Received, requestId: string): DepositedLine {
  if ("refusal" in result) return refusedFile(name, result.refusal, requestId);
  const { record, outcome } = result.answer;
  return { ...recordJson({ standing: (each) => standings.of(each) }, record), outcome };
}

const describeIn: Description = {
  summary: "Deposit each file of a tar archive, while it comes",
  request: {
    query: archiveInQuery,
    headers: z.object({
      ...termFieldsDescribed,
      "If-None-Match": z.string().optional().meta({ description: "*: create only" }),
      "Content-Digest": z.string().optional().meta({ description: "sha-256=:<base64>: of a body of up to 8 MiB" }),
      ...repeatable.shape,
    }),
    body: {
      required: true,
      description:
        "The archive, plain or compressed with gzip or zstd. Folders are left out; links, devices and sparse files are refused",
      content: { [tarMediaType]: { schema: { type: "string", format: "binary" } } },
    },
  },
  responses: {
    200: {
      description: "A JSON document in each line: one for each file in their order, and a last one that counts them",
      content: { [linesMediaType]: { schema: z.union([depositedLine, archiveEnd]) } },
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
