/**
 * The HTTP route for server-side copies: it deposits the bytes of an existing file under another name, without the
 * client uploading them again.
 */

import { z } from "zod";
import { copyRequest, type DepositAnswerJson, depositResponse } from "../../../../../client/wire.ts";
import { DepositoError } from "../../../../base/errors.ts";
import { type FileName, parseFileName } from "../../../../catalog/model/names.ts";
import { contentTag } from "../../../../catalog/model/preconditions.ts";
import type { CopyFields } from "../../../../service/batch/types.ts";
import { countOfCopy } from "../../../../service/request/count-floor.ts";
import { checkCarriedTags } from "../../../../service/request/implied-actions.ts";
import type { Service } from "../../../../service/service.ts";
import type { DepositResult, RequestContext } from "../../../../service/types.ts";
import type { Exchange } from "../../../exchange.ts";
import { matchesTag, parsePreconditions, shownFileTag } from "../../../headers/entity-tags.ts";
import { isMetadataHeader, metadataFromJson } from "../../../headers/file-metadata.ts";
import type { ApiOptions } from "../../../options.ts";
import { requestContextOf } from "../../../request-context.ts";
import { sendJson } from "../../../response.ts";
import { clearedAttributes, copiedAttributes, copyDepositFields } from "../../../transfer/copy-source.ts";
import { sendJsonWithKeepAlive } from "../../../transfer/slow-response.ts";
import { clientRoute } from "../../declare-route.ts";
import { type RecordSource, recordJson } from "../../json/record-json.ts";
import { idempotencyHeader, jsonResponse, optionalHeader, recordHeaders } from "../../openapi/common-schemas.ts";
import { fileParameter } from "../../path-parameters.ts";
import type { Route } from "../../route.ts";
import { unmodifiedSinceDescription, withUnmodifiedSince } from "../../unmodified-since.ts";

type CopyRequestJson = z.infer<typeof copyRequest>;

export function copyRoute(options: ApiOptions): Route {
  const { service, config } = options;
  const route = clientRoute("copyFile", "post", "/v1/copies/{name}", ["s3:GetObject", "s3:PutObject"])
    .describe("Copy an existing file to this name without uploading its bytes again")
    .problems(
      "invalid-name",
      "invalid-header",
      "file-not-found",
      "precondition-failed",
      "replicas-out-of-range",
      "not-enough-nodes",
      "not-enough-space",
    )
    .headers(
      z.object({
        "If-Match": optionalHeader("Replace the destination only if it has this entity tag"),
        "If-None-Match": optionalHeader("`*`: copy only if the destination does not exist"),
        "If-Unmodified-Since": optionalHeader(unmodifiedSinceDescription),
        ...idempotencyHeader.shape,
      }),
    )
    .parameter(fileParameter)
    .guard(({ exchange }) => refuseMetadataHeaders(exchange))
    .body(copyRequest, config.limits)
    .respond(
      { 200: jsonResponse("The record of the copy", depositResponse, recordHeaders.partial()) },
      async ({ exchange, grant, name, body: request }) => {
        const fingerprint = JSON.stringify(request);
        const context = requestContextOf(exchange, grant, { name, operation: "deposit", fingerprint });
        await sendJsonWithKeepAlive(exchange, copy(service, exchange, { ...context, name }, request), {
          serialize: (result) => JSON.stringify(jsonOf(service, result)),
          send: (result) =>
            sendJson(exchange, 200, jsonOf(service, result), {
              ETag: shownFileTag(service.clusterKeys, result.record),
            }),
        });
      },
    );
  return withUnmodifiedSince(options, route, contentTag);
}

/** @throws {DepositoError} `invalid-header` */
function refuseMetadataHeaders(exchange: Exchange): void {
  const misplaced = Object.keys(exchange.request.headers).find(isMetadataHeader);
  if (misplaced !== undefined)
    throw new DepositoError("invalid-header", `${misplaced} has no effect on a copy: set it in the request body`);
}

async function copy(
  service: Service,
  exchange: Exchange,
  context: RequestContext & { readonly name: FileName },
  json: CopyRequestJson,
): Promise<DepositResult> {
  const preconditions = parsePreconditions(exchange.request.headers);
  // A retry returns the stored response before reading the source, which may since have been changed or deleted.
  const stored = await service.storedDeposit(context);
  if (stored !== undefined) return stored;
  return await service.deposit({
    ...context,
    ...(await describeCopy(service, exchange, context, json)),
    preconditions,
  });
}

/** Looks up the source, and returns what makes a deposit under `context.name` its copy. */
export async function describeCopy(
  service: Service,
  { response }: Exchange,
  context: Pick<RequestContext, "grant"> & { readonly name: FileName },
  { from, fromIfMatch, ...fields }: CopyRequestJson,
): Promise<CopyFields> {
  const source = await service.retrieve(context.grant, parseFileName(from));
  const { ifMatch } = parsePreconditions({ "if-match": fromIfMatch });
  const tag = shownFileTag(service.clusterKeys, source.record);
  if (ifMatch !== undefined && !matchesTag(ifMatch, tag))
    throw new DepositoError("precondition-failed", `fromIfMatch: the entity tag of ${from} is now ${tag}`);
  checkCarriedTags(context.grant, source.record, context.name);
  const metadata = metadataFromJson(fields);
  const file = { clientId: context.grant.clientId, name: context.name };
  const target = { grant: context.grant, name: context.name, rules: service.rules.of(file) };
  return {
    ...copyDepositFields(response, source),
    version: { via: "copy" },
    metadata: {
      replicas: metadata.replicas ?? countOfCopy(source.record, target, service.rules.maxReplicasOf(file).total),
      contentType: metadata.contentType ?? source.record.contentType,
      attributes: {
        ...clearedAttributes,
        tags: {},
        ...copiedAttributes(source.record),
        ...metadata.attributes,
      },
    },
  };
}

function jsonOf(service: RecordSource, { outcome, record }: DepositResult): DepositAnswerJson {
  return { ...recordJson(service, record), outcome };
}
