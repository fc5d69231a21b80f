import { z } from "zod";
import { type ChangeResult, type ChangesAnswer, changesAnswer, changesRequest } from "../../../../client/many-wire.ts";
import type { Sha256 } from "../../../base/ids.ts";
import { parseFileName } from "../../../catalog/names.ts";
import type { FileRecord } from "../../../catalog/types.ts";
import type { AskedOfMany, ChangeAnswer, FileChange } from "../../../depot/many/types.ts";
import type { Depot } from "../../../depot/types.ts";
import type { ApiOptions } from "../../context.ts";
import type { Exchange } from "../../exchange.ts";
import { termsIn } from "../../file-terms.ts";
import { maxConditionLength, parsePreconditions } from "../../headers/entity-tags.ts";
import { jsonHeaders, sendLongJson } from "../../reply.ts";
import { answerInTime } from "../../slow-answer.ts";
import { longAnswerBytes, type WaitingLine } from "../../waiting-line.ts";
import { documents, repeatable } from "../descriptions.ts";
import { jsonBody, readJson } from "../json-body.ts";
import { amongRefused, orRefused } from "../many/among-refused.ts";
import { askedOfMany } from "../many/asked-of-many.ts";
import { refusedFile } from "../many/refused-file.ts";
import { recordJson } from "../record-json.ts";
import type { Route } from "../route.ts";

const mostBytes = 2 * 1024 * 1024;

/** RFC 7240 §4.2. */
const returnMinimal = /(?:^|,)[ \t]*return[ \t]*=[ \t]*("?)minimal\1[ \t]*(?:[,;]|$)/i;
const headers = repeatable.extend({
  Prefer: z.string().optional().meta({ description: "return=minimal: of an edited file, only its name and version" }),
});

type ChangeJson = z.output<typeof changesRequest>["changes"][number];

/** `POST /v1/changes`: changes many files at once. */
export function changesRoute(options: ApiOptions, long: WaitingLine): Route {
  const { depot, config } = options;
  return {
    method: "post",
    path: "/v1/changes",
    auth: "client",
    describe: {
      summary:
        "Delete, rename and edit many files, or deposit bytes that they have already; a refused one stops no other",
      request: {
        headers,
        body: {
          ...jsonBody(changesRequest),
          description: `2 MiB at most. A change whose \`ifMatch\` has more than ${maxConditionLength} characters is refused`,
        },
      },
      responses: { 200: documents("What came of each", changesAnswer) },
      problems: ["invalid-header"],
    },
    async handle(exchange, grant) {
      const { response } = exchange;
      await long.enter(grant.clientId, response, longAnswerBytes);
      const { uploadIdleMs } = config.limits;
      const { changes } = await readJson(exchange, changesRequest, { uploadIdleMs, maxBytes: mostBytes });
      let isCopying = false;
      const asked = { ...askedOfMany(exchange, grant), onCopy: () => (isCopying = true) };
      await answerInTime(exchange, changeAll(depot, exchange, asked, changes), {
        headers: jsonHeaders,
        opening: "",
        longestBytes: Number.POSITIVE_INFINITY,
        mayBegin: () => isCopying,
        write: (answer) => JSON.stringify(answer),
        send: (answer) => sendLongJson(exchange, answer),
      });
    },
  };
}

async function changeAll(
  depot: Depot,
  { request, response }: Exchange,
  asked: AskedOfMany,
  changes: readonly ChangeJson[],
): Promise<ChangesAnswer> {
  const parsed = changes.map((change) => orRefused(() => parseChange(change)));
  const answered = await amongRefused(parsed, (some) => depot.changeMany(asked, some));
  const standings = depot.standings();
  const standing = (record: FileRecord) => standings.of(record);
  const isMinimal = returnMinimal.test(String(request.headers["prefer"] ?? ""));
  const results = answered.map((result, at): ChangeResult => {
    const { name = "" } = changes[at] ?? {};
    if ("refusal" in result) return refusedFile(name, result.refusal, response.locals.requestId);
    return resultOf({ standing }, name, result.answer, isMinimal);
  });
  for (const { name, outcome } of results) if (outcome === "refused") response.locals.audit?.notChanged(name);
  return { results };
}

/** @throws {DepositoError} `invalid-name`, `invalid-header` */
function parseChange(json: ChangeJson): FileChange {
  const preconditions = parsePreconditions({ "if-match": json.ifMatch, "if-none-match": json.ifNoneMatch });
  const common = { name: parseFileName(json.name), preconditions };
  if ("remove" in json) return { type: "remove", ...common };
  if ("deposit" in json) {
    const { sha256, size: sizeBytes, ...terms } = json.deposit;
    return { type: "deposit", ...common, sha256: sha256 as Sha256, sizeBytes, terms: termsIn(terms) };
  }
  const { name: newName, overwrite, ...terms } = json.edit;
  return {
    type: "edit",
    ...common,
    terms: termsIn(terms),
    newName: newName === undefined ? undefined : parseFileName(newName),
    ...(overwrite === false ? { replacesNone: true } : {}),
  };
}

function resultOf(
  depot: Pick<Depot, "standing">,
  name: string,
  answer: ChangeAnswer,
  isMinimal: boolean,
): ChangeResult {
  switch (answer.type) {
    case "deposited":
      return { ...recordJson(depot, answer.record), outcome: answer.outcome };
    case "edited":
      if (isMinimal) return { name: answer.record.name, outcome: "edited", version: answer.record.version };
      return { ...recordJson(depot, answer.record), outcome: "edited" };
    case "removed":
    case "bytes-needed":
      return { name, outcome: answer.type };
  }
}
