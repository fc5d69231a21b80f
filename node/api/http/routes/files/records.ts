/**
 * HTTP routes to read, edit and list records. A record is a file's metadata in the catalog: its name, size, digest,
 * replica count and the nodes that hold its replicas.
 */

import { z } from "zod";
import { nameMatcher, segmentMatcher } from "../../../../../client/base/name-search.ts";
import {
  type EditPlanJson,
  editPlan,
  editQuery,
  editRequest,
  fileRecord,
  type RecordPage,
  recordPage,
  recordQuery,
  recordsQuery,
} from "../../../../../client/wire.ts";
import { approximateBytes } from "../../../../base/approximate-bytes.ts";
import { DepositoError } from "../../../../base/errors.ts";
import { parseFileName } from "../../../../catalog/model/names.ts";
import { recordTag } from "../../../../catalog/model/preconditions.ts";
import { modifiedAtOf } from "../../../../catalog/model/record-updates.ts";
import type { FileRecord } from "../../../../catalog/model/types.ts";
import type { SearchRequest } from "../../../../service/read/search.ts";
import { covers, requireConsent } from "../../../../service/request/consent.ts";
import type { EditPlan, PlannedSpace } from "../../../../service/types.ts";
import type { AuthorFilter } from "../../../../service/versions/authors.ts";
import { largeResponseBytes, RequestQueue } from "../../../admission/request-queue.ts";
import type { Exchange } from "../../../exchange.ts";
import { evaluateReadConditions, lastModifiedMs } from "../../../headers/conditions.ts";
import { parsePreconditions, shownFileTag } from "../../../headers/entity-tags.ts";
import { editFromJson } from "../../../headers/file-metadata.ts";
import type { ApiOptions } from "../../../options.ts";
import { requestContextOf } from "../../../request-context.ts";
import { jsonHeaders, sendCompressed, sendJson } from "../../../response.ts";
import { delayForRemote, sendJsonWithKeepAlive } from "../../../transfer/slow-response.ts";
import { consequencesJson } from "../../consent.ts";
import { clientRoute, optimisticRoute } from "../../declare-route.ts";
import { fileFilterOf } from "../../file-filter.ts";
import { authorFieldJson } from "../../json/author-json.ts";
import { partialMark } from "../../json/partial-mark.ts";
import { guestRecordJson, recordJson } from "../../json/record-json.ts";
import { serializeRecordList } from "../../json/record-list.ts";
import { idempotencyHeader, jsonResponse, optionalHeader, recordHeaders } from "../../openapi/common-schemas.ts";
import { fileParameter } from "../../path-parameters.ts";
import type { Route, RouteOptions } from "../../route.ts";
import { unmodifiedSinceDescription } from "../../unmodified-since.ts";
import { applyWaitPreference, preferDescription } from "../../wait-preference.ts";

/**
 * Concurrency is low because verification shares its disk bandwidth with the replica checks that deletions wait for.
 */
const verifyQueueLimits = { concurrency: 4 };

export function recordRoute({ service }: ApiOptions): Route {
  const queue = new RequestQueue(verifyQueueLimits);
  return clientRoute("readRecord", "get", "/v1/records/{name}", ["s3:ListBucket", "s3:GetObject"])
    .describe(
      "Get a file's record. The response's ETag identifies the version of the record, not the file's bytes; use it in `If-Match`",
    )
    .problems("invalid-name", "invalid-header", "file-not-found", "precondition-failed")
    .headers(z.object({ "If-Match": z.string().optional() }))
    .parameter(fileParameter)
    .query(recordQuery)
    .respond(
      { 200: jsonResponse("The record", fileRecord, recordHeaders.pick({ ETag: true })) },
      async ({ exchange, grant, name, query: { verify } }) => {
        const record = await service.record(grant, name);
        const etag = grant.isGuest ? shownFileTag(service.clusterKeys, record) : recordTag(record.version);
        const { headers } = exchange.request;
        const changedMs = grant.isGuest ? modifiedAtOf(record) : record.updatedAt;
        // Accept the file's entity tag too, because callers can take it from the record's `etag` field.
        const tags = [etag, shownFileTag(service.clusterKeys, record)];
        const validators = { tags, changedMs, modifiedMs: lastModifiedMs(changedMs), staleUpTo: record.staleUpTo };
        // Never respond with 304: replicas change without a new version, so a matching tag does not prove that a cached
        // record is current.
        if (evaluateReadConditions(headers, validators, exchange.clock.wallMs()) === "precondition-failed")
          throw new DepositoError("precondition-failed", `the entity tag of the record is now ${etag}`);
        const shown = await service.versions.authorFilter(grant, [name]);
        if (verify) {
          const verification = queue
            .acquire(grant.share, exchange.response)
            .then(() => verifyRecord(service, exchange, record, shown));
          return await sendJsonWithKeepAlive(exchange, verification, {
            serialize: ({ json }) => JSON.stringify(json),
            send: ({ json, etag }) => sendJson(exchange, 200, json, { ETag: etag }),
          });
        }
        const json = (grant.isGuest ? guestRecordJson : recordJson)(service, record);
        sendJson(exchange, 200, { ...json, ...authorFieldJson("author", shown(name, record.author)) }, { ETag: etag });
      },
    );
}

/** Verifies a file's replicas and returns the resulting record. Aborts if the client disconnects. */
async function verifyRecord(
  service: ApiOptions["service"],
  { response }: Exchange,
  requested: FileRecord,
  shown: AuthorFilter,
) {
  const disconnect = new AbortController();
  const onClose = () => disconnect.abort(new DepositoError("upload-aborted", "the client went away"));
  response.once("close", onClose);
  if (response.destroyed) onClose(); // `close` was emitted already
  const { record, health } = await service
    .verify(requested, disconnect.signal)
    .finally(() => response.off("close", onClose));
  const json = recordJson({ health: () => health, clusterKeys: service.clusterKeys }, record);
  const author = authorFieldJson("author", shown(record.name, record.author));
  return { json: { ...json, ...author }, etag: recordTag(record.version) };
}

export function editRoute({ service, config }: ApiOptions): Route {
  return optimisticRoute("editRecord", "patch", "/v1/records/{name}", [
    "s3:GetObject",
    "s3:PutObject",
    "s3:DeleteObject",
  ])
    .describe("Rename a file or change its metadata, such as the replica count")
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
        "If-Match": optionalHeader('The record\'s ETag: "v<version>"'),
        "If-Unmodified-Since": optionalHeader(unmodifiedSinceDescription),
        ...idempotencyHeader.shape,
        Prefer: optionalHeader(preferDescription, "wait=10"),
      }),
    )
    .consent()
    .parameter(fileParameter)
    .query(editQuery)
    .read(({ exchange }) => ({ preconditions: parsePreconditions(exchange.request.headers) }))
    .body(editRequest, config.limits)
    .respond(
      {
        200: jsonResponse(
          "The updated record or, with `dryRun`, the effect that the change would have",
          z.union([fileRecord, editPlan]),
          recordHeaders.partial(),
        ),
      },
      async ({ exchange, grant, confirm, consent, name, query: { dryRun }, preconditions, body }) => {
        const { name: newText, overwrite, ...metadata } = body;
        const newName = newText === undefined ? undefined : parseFileName(newText);
        const noOverwriteField = overwrite === false ? ({ noOverwrite: true } as const) : {};
        if (newName !== undefined) exchange.response.locals.files = () => [{ name }, { name: newName }];
        const fingerprint = newName && JSON.stringify([newName, overwrite]);
        const context = requestContextOf(exchange, grant, { name, operation: "edit", fingerprint });
        const request = {
          ...context,
          name,
          ...editFromJson(metadata),
          newName,
          ...noOverwriteField,
          preconditions,
        };
        if (dryRun || newName !== undefined) await confirm();
        const consequences =
          newName === undefined ? [] : await service.moves.openings(grant, [{ from: name, to: newName }]);
        if (dryRun) {
          const plan = editPlanJson(await service.planEdit(request));
          return sendJson(exchange, 200, {
            ...plan,
            ...(consequences.length > 0 && { consequences: consequencesJson(consequences) }),
          });
        }
        // Nobody is asked about a move that would be refused, or learns its consequences.
        if (!covers(consent, consequences)) await service.planEdit(request);
        requireConsent(consent, consequences);
        let isCopying = false;
        const onRemoteRead = delayForRemote(exchange.response);
        const edited = service.edit({ ...request, confirm, onRemoteRead, onCopy: () => (isCopying = true) });
        const work = edited.then((record) => applyWaitPreference(service, exchange, record));
        await sendJsonWithKeepAlive(exchange, work, {
          mayStart: () => isCopying,
          serialize: ({ record }) => JSON.stringify(recordJson(service, record)),
          send: ({ record, headers }) =>
            sendJson(exchange, 200, recordJson(service, record), { ETag: recordTag(record.version), ...headers }),
        });
      },
    );
}

function editPlanJson(plan: EditPlan): EditPlanJson {
  const { replicas, bytesToCopy, bytesToFree, copyTo, freeOn, waitsFor, lacksSource } = plan;
  const plannedSpaceJson = ({ node, roomAfterBytes }: PlannedSpace) => ({
    node,
    roomAfter: roomAfterBytes === undefined ? null : approximateBytes(roomAfterBytes),
  });
  return {
    replicas,
    bytesToCopy,
    bytesToFree,
    copyTo: copyTo.map(plannedSpaceJson),
    freeOn: freeOn.map(plannedSpaceJson),
    ...(waitsFor.length > 0 && { waitsFor: [...waitsFor] }),
    ...(lacksSource && { lacksSource }),
  };
}

export function listRoute({ service, largeRequests }: RouteOptions): Route {
  return clientRoute("listRecords", "get", "/v1/records", ["s3:ListBucket", "s3:GetObject"])
    .describe("List or find file records, ordered by name")
    .problems("invalid-query")
    .query(recordsQuery)
    .respond({ 200: jsonResponse("One page of records", recordPage) }, async ({ exchange, grant, query }) => {
      const { prefix, delimiter, after, limit, search, words = [] } = query;
      const { response } = exchange;
      await largeRequests.acquire(grant.share, response, largeResponseBytes);
      await exchange.throttle.next();
      const isAborted = () => response.destroyed;
      const filter = fileFilterOf(query, () => service.healthView());
      if (filter !== undefined && delimiter !== undefined)
        throw new DepositoError("invalid-query", "a filter finds files in all subfolders; leave out the delimiter");
      const names = { grant, prefix, delimiter, after, limit, filter, isAborted };
      const texts = search === undefined ? words : [search, ...words];
      const listRequest: SearchRequest =
        texts.length === 0 ? names : { ...names, search: nameMatcher(texts), searchInside: segmentMatcher(texts) };
      const page = await service.list(listRequest);
      const rest: Omit<RecordPage, "records"> = {
        prefixes: [...page.prefixes],
        next: page.next ?? null,
        ...partialMark(grant, prefix),
      };
      const source = { healthView: service.healthView(), clusterKeys: service.clusterKeys };
      const mayRead = await grant.readableAmong(page.records);
      const guestJson = (record: FileRecord) => guestRecordJson(service, record, mayRead(record.name));
      const body = grant.isGuest
        ? Buffer.from(JSON.stringify({ records: page.records.map(guestJson), ...rest }))
        : serializeRecordList(page.records, source, rest, mayRead);
      sendCompressed(exchange, { status: 200, headers: jsonHeaders, body });
    });
}
