import { z } from "zod";
import { copyRequest, type DepositAnswerJson, depositAnswer } from "../../../../client/wire.ts";
import { DepositoError } from "../../../base/errors.ts";
import { type FileName, parseFileName } from "../../../catalog/names.ts";
import { fileTag } from "../../../catalog/preconditions.ts";
import type { Asked, DepositAnswer, Depot } from "../../../depot/types.ts";
import { askedBy } from "../../asked.ts";
import type { ApiOptions } from "../../context.ts";
import { type Exchange, fileNameOf } from "../../exchange.ts";
import { isTermField, termsIn } from "../../file-terms.ts";
import { matchesTag, parsePreconditions } from "../../headers/entity-tags.ts";
import { jsonHeaders, sendJson } from "../../reply.ts";
import { answerInTime } from "../../slow-answer.ts";
import { copiedAttributes, nothingSaid, wholeCopy } from "../../whole-copy.ts";
import { documents, fileNameParameter, recordHeaders, repeatable } from "../descriptions.ts";
import { jsonBody, readJson } from "../json-body.ts";
import { recordJson } from "../record-json.ts";
import type { Route } from "../route.ts";
import { honouringDate, sinceDescription } from "../unmodified-since.ts";

type Request = z.infer<typeof copyRequest>;

/** `POST /v1/copies/{name}`: makes another file of one that is there. */
export function copyRoute(options: ApiOptions): Route {
  const { depot, config } = options;
  const route: Route = {
    method: "post",
    path: "/v1/copies/{name}",
    auth: "client",
    describe: {
      summary: "Deposit a copy of another file, whose bytes need not be sent",
      request: {
        params: fileNameParameter,
        headers: z.object({
          "If-Match": z.string().optional().meta({ description: "Replace only the file with this entity tag" }),
          "If-None-Match": z.string().optional().meta({ description: "*: create only" }),
          "If-Unmodified-Since": z.string().optional().meta({ description: sinceDescription }),
          ...repeatable.shape,
        }),
        body: jsonBody(copyRequest),
      },
      responses: { 200: documents("The copy", depositAnswer, recordHeaders.partial()) },
      problems: [
        "invalid-name",
        "invalid-header",
        "file-not-found",
        "precondition-failed",
        "replicas-out-of-range",
        "not-enough-nodes",
        "not-enough-space",
      ],
    },
    async handle(exchange, grant) {
      const name = fileNameOf(exchange, "/v1/copies/");
      const misplaced = Object.keys(exchange.request.headers).find(isTermField);
      if (misplaced !== undefined)
        throw new DepositoError("invalid-header", `${misplaced} has no effect on a copy: say it in the body`);
      const request = await readJson(exchange, copyRequest, config.limits);
      const said = JSON.stringify(request);
      const asked = askedBy(exchange, grant, { name, verb: "deposit", said });
      await answerInTime(exchange, copy(depot, exchange, { ...asked, name }, request), {
        headers: jsonHeaders,
        opening: "",
        write: (answer) => JSON.stringify(jsonOf(depot, answer)),
        send: (answer) => sendJson(exchange, 200, jsonOf(depot, answer), { ETag: fileTag(answer.record.blob.sha256) }),
      });
    },
  };
  return honouringDate(options, route, ({ blob }) => fileTag(blob.sha256));
}

async function copy(
  depot: Depot,
  { request, response }: Exchange,
  asked: Asked & { readonly name: FileName },
  { from, fromIfMatch, ...said }: Request,
): Promise<DepositAnswer> {
  const preconditions = parsePreconditions(request.headers);
  // Its source may have changed since, or be gone.
  const former = await depot.formerDeposit(asked);
  if (former !== undefined) return former;
  const source = await depot.retrieve(asked.grant, parseFileName(from));
  const { blob, contentType, replicas, hasUsualCount } = source.record;
  const { ifMatch } = parsePreconditions({ "if-match": fromIfMatch });
  if (ifMatch !== undefined && !matchesTag(ifMatch, fileTag(blob.sha256)))
    throw new DepositoError("precondition-failed", `fromIfMatch: ${from} is ${fileTag(blob.sha256)} now`);
  const terms = termsIn(said);
  return await depot.deposit({
    ...asked,
    ...wholeCopy(response, source),
    terms: {
      // A count that nobody asked for is that of the folder.
      replicas: terms.replicas ?? (hasUsualCount === true ? undefined : replicas),
      contentType: terms.contentType ?? contentType,
      // Who published the source has not published its copy.
      attributes: {
        ...nothingSaid,
        tags: {},
        ...copiedAttributes(source.record),
        isPublic: undefined,
        ...terms.attributes,
      },
    },
    preconditions,
  });
}

function jsonOf(depot: Pick<Depot, "standing">, { outcome, record }: DepositAnswer): DepositAnswerJson {
  return { ...recordJson(depot, record), outcome };
}
