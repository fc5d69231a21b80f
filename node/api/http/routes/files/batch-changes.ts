/**
 * The HTTP route that deletes, renames, copies and edits many files in one request. Each change succeeds or fails on
 * its own, and the response has one result per change.
 */

import type { z } from "zod";
import {
  type ChangeResult,
  type ChangesResponse,
  changesRequest,
  changesResponse,
} from "../../../../../client/wire/batch.ts";
import { asExpectedError, hasCode } from "../../../../base/errors.ts";
import type { Sha256 } from "../../../../base/ids.ts";
import { parseFileName } from "../../../../catalog/model/names.ts";
import type { FileRecord } from "../../../../catalog/model/types.ts";
import type { Rename } from "../../../../service/access/lasting-denials.ts";
import type { BatchContext, FileChange, ChangeResult as ServiceChangeResult } from "../../../../service/batch/types.ts";
import { type Consent, covers, requireConsent } from "../../../../service/request/consent.ts";
import type { Grant } from "../../../../service/request/grant.ts";
import type { Service } from "../../../../service/service.ts";
import { largeResponseBytes } from "../../../admission/request-queue.ts";
import type { Exchange } from "../../../exchange.ts";
import { maxConditionLength, parsePreconditions } from "../../../headers/entity-tags.ts";
import { editFromJson, metadataFromJson } from "../../../headers/file-metadata.ts";
import { sendCompressedJson } from "../../../response.ts";
import { sendJsonWithKeepAlive } from "../../../transfer/slow-response.ts";
import { batchContextOf } from "../../batch/batch-context.ts";
import { parseOrRefuse, refusedFile, runValidItems } from "../../batch/item-refusals.ts";
import { clientRoute } from "../../declare-route.ts";
import { type RecordSource, recordJson } from "../../json/record-json.ts";
import { idempotencyHeader, jsonResponse, optionalHeader } from "../../openapi/common-schemas.ts";
import type { Route, RouteOptions } from "../../route.ts";
import { describeCopy } from "./copy.ts";

const maxBodyBytes = 2 * 1024 * 1024;

/** RFC 7240 §4.2. */
const returnMinimal = /(?:^|,)[ \t]*return[ \t]*=[ \t]*("?)minimal\1[ \t]*(?:[,;]|$)/i;
const headers = idempotencyHeader.extend({
  Prefer: optionalHeader("`return=minimal` returns only the name and version of each edited file"),
});

type ChangeJson = z.output<typeof changesRequest>["changes"][number];
type CopyJson = Extract<ChangeJson, { copy: unknown }>;
type Move = Extract<FileChange, { type: "edit" }> & Rename;

export function batchChangesRoute(options: RouteOptions): Route {
  const { service, config } = options;
  return clientRoute("changeFiles", "post", "/v1/changes", [
    "s3:ListBucket",
    "s3:GetObject",
    "s3:PutObject",
    "s3:DeleteObject",
  ])
    .describe(
      "Delete, rename, copy or edit many files, or deposit them by digest if their content is unchanged. A refused change does not affect the others",
    )
    .problems("invalid-header")
    .headers(headers)
    .consent()
    .guard(({ exchange, grant }) => options.largeRequests.acquire(grant.share, exchange.response, largeResponseBytes))
    .body(
      changesRequest,
      { ...config.limits, maxBytes: maxBodyBytes },
      {
        required: true,
        description: `At most 2 MiB. A change whose \`ifMatch\` has more than ${maxConditionLength} characters is refused`,
      },
    )
    .respond(
      { 200: jsonResponse("The result of each change", changesResponse) },
      async ({ exchange, grant, consent, body }) => {
        const { changes } = body;
        await requireConsentToMoves(service, grant, consent, changes.flatMap(moveIn));
        let isCopying = false;
        const context = { ...batchContextOf(exchange, grant), onCopy: () => (isCopying = true) };
        await sendJsonWithKeepAlive(exchange, changeAll(service, exchange, context, changes), {
          maxBytes: Number.POSITIVE_INFINITY,
          mayStart: () => isCopying,
          send: (json) => sendCompressedJson(exchange, json),
        });
      },
    );
}

/**
 * Returns the change as a list of one move, or an empty list if it is no valid move. An invalid change is refused
 * later, by itself. Its name can be very long, so it must not be matched against the policies' patterns here.
 */
function moveIn(json: ChangeJson): readonly Move[] {
  const change = "edit" in json ? parseOrRefuse(() => parseChange(json)) : undefined;
  return change && "newName" in change && change.newName ? [{ ...change, from: change.name, to: change.newName }] : [];
}

/**
 * Refuses the batch if its moves would open files to other people without consent. Moves that the key may not make are
 * left out, so that the key does not learn their consequences. The batch refuses each of those later.
 */
async function requireConsentToMoves(
  service: Service,
  grant: Grant,
  consent: Consent,
  moves: readonly Move[],
): Promise<void> {
  if (covers(consent, await service.moves.openings(grant, moves))) return;
  const allowed: Move[] = [];
  for (const move of moves) {
    await grant.pacer?.next();
    const refusal = await service.planEdit({ ...move, grant }).then(() => undefined, asExpectedError);
    // Leave out only a forbidden move. Any other refusal, such as for a missing file, may no longer apply once the
    // earlier changes of the batch have run.
    if (![refusal, refusal?.cause].some((error) => hasCode(error, "forbidden"))) allowed.push(move);
  }
  requireConsent(consent, await service.moves.openings(grant, allowed));
}

async function changeAll(
  service: Service,
  exchange: Exchange,
  context: BatchContext,
  changes: readonly ChangeJson[],
): Promise<ChangesResponse> {
  const { request, response } = exchange;
  const parse = (json: ChangeJson) =>
    "copy" in json ? parseCopy(service, exchange, context, json) : parseChange(json);
  const parsed = changes.map((change) => parseOrRefuse(() => parse(change)));
  const outcomes = await runValidItems(parsed, (valid) => service.changeBatch(context, valid));
  const healthView = service.healthView();
  const health = (record: FileRecord) => healthView.of(record);
  const isMinimal = returnMinimal.test(String(request.headers["prefer"] ?? ""));
  const results = outcomes.map((result, index): ChangeResult => {
    const { name = "" } = changes[index] ?? {};
    if ("refusal" in result) return refusedFile(name, result.refusal, response);
    return resultOf({ health, clusterKeys: service.clusterKeys }, name, result.value, isMinimal);
  });
  return { results };
}

/** @throws {DepositoError} `invalid-name`, `invalid-header` */
function parseTarget({ name, ifMatch, ifNoneMatch }: ChangeJson): Pick<FileChange, "name" | "preconditions"> {
  const preconditions = parsePreconditions({ "if-match": ifMatch, "if-none-match": ifNoneMatch });
  return { name: parseFileName(name), preconditions };
}

/** Parses a change that copies a file to `json.name`. @throws as `parseTarget` does */
function parseCopy(service: Service, exchange: Exchange, { grant }: BatchContext, json: CopyJson): FileChange {
  const target = parseTarget(json);
  const describe = () => describeCopy(service, exchange, { grant, name: target.name }, json.copy);
  return { type: "copy", ...target, from: parseFileName(json.copy.from), describe };
}

/** Parses a removal, a deposit by digest, or an edit. @throws as `parseTarget` does */
function parseChange(json: Exclude<ChangeJson, CopyJson>): FileChange {
  const common = parseTarget(json);
  if ("remove" in json) return { type: "remove", ...common };
  if ("deposit" in json) {
    const { sha256, size: sizeBytes, ...metadata } = json.deposit;
    return { type: "deposit", ...common, sha256: sha256 as Sha256, sizeBytes, metadata: metadataFromJson(metadata) };
  }
  const { name: newName, overwrite, ...metadata } = json.edit;
  return {
    type: "edit",
    ...common,
    ...editFromJson(metadata),
    newName: newName === undefined ? undefined : parseFileName(newName),
    ...(overwrite === false ? { noOverwrite: true } : {}),
  };
}

function resultOf(service: RecordSource, name: string, result: ServiceChangeResult, isMinimal: boolean): ChangeResult {
  switch (result.type) {
    case "deposited":
      return { ...recordJson(service, result.record), outcome: result.outcome };
    case "edited":
      if (isMinimal) return { name: result.record.name, outcome: "edited", version: result.record.version };
      return { ...recordJson(service, result.record), outcome: "edited" };
    case "removed":
    case "bytes-needed":
      return { name, outcome: result.type };
  }
}
