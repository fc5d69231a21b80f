import { z } from "zod";
import { archiveEnd, archiveInQuery, type DepositedLine, depositedLine } from "../../../../client/many-wire.ts";
import { DepositoError } from "../../../base/errors.ts";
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
import { refuseContentCoding } from "../json-body.ts";
import { conditionsIn } from "../many/archived-files.ts";
import { askedOfMany } from "../many/asked-of-many.ts";
import { LineAnswer, linesMediaType } from "../many/line-answer.ts";
import { ArchiveReceiver, archiveBytes, type Received } from "../many/receive-archive.ts";
import { problemIn, refusedFile } from "../many/refused-file.ts";
import { recordJson } from "../record-json.ts";
import type { Description, Route } from "../route.ts";
import { readQuery } from "../validation.ts";

const tarMediaType = "application/x-tar";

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
  const { prefix } = readQuery(exchange, archiveInQuery);
  refuseContentCoding(exchange);
  if (!request.is([tarMediaType, "application/octet-stream"]))
    throw new DepositoError("unsupported-media-type", `send a tar archive, as Content-Type: ${tarMediaType}`);
  const common = {
    prefix,
    terms: termsInFields(request.headers),
    preconditions: conditionsIn((field) => request.get(field)),
  };
  const asked = askedOfMany(exchange, grant);
  await long.enter(grant.clientId, response, archiveBytes);
  const body = fileBody(options, exchange);
  const receiver = new ArchiveReceiver(options.depot, asked, { ...common, hasKey: keyOf(request) !== undefined }, body);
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
      ...repeatable.shape,
    }),
    body: {
      required: true,
      description: "The archive, not compressed. Folders are left out; links, devices and sparse files are refused",
      content: { [tarMediaType]: { schema: { type: "string", format: "binary" } } },
    },
  },
  responses: {
    200: {
      description: "A JSON document in each line: one for each file in their order, and a last one that counts them",
      content: { [linesMediaType]: { schema: z.union([depositedLine, archiveEnd]) } },
    },
  },
  problems: ["invalid-header", "invalid-body", "upload-timeout", "unsupported-media-type"],
};
