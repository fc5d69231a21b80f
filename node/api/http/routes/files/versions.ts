/**
 * HTTP routes for version history. They list the versions of files, restore (revert) a file or folder to an earlier
 * state, and permanently delete (purge) noncurrent versions.
 */

import { z } from "zod";
import { ownEntries } from "../../../../../client/base/follow-moves.ts";
import {
  type FileVersion,
  type FolderReverted,
  fileReverted,
  folderReverted,
  folderRevertRequest,
  type HistoryEvent,
  historyQuery,
  type PastFile,
  type Purged,
  pastPage,
  pastQuery,
  purged,
  purgeRequest,
  revertRequest,
  type VersionPage,
  versionPage,
  versionsQuery,
} from "../../../../../client/wire/versions.ts";
import { editQuery } from "../../../../../client/wire.ts";
import { DepositoError } from "../../../../base/errors.ts";
import { version } from "../../../../base/ids.ts";
import { parseFileName } from "../../../../catalog/model/names.ts";
import { recordTag } from "../../../../catalog/model/preconditions.ts";
import { originOf } from "../../../../catalog/model/record-updates.ts";
import { sizeOf } from "../../../../catalog/model/seal.ts";
import type { HistoryPlace } from "../../../../catalog/model/types.ts";
import type { HistoryEvent as StoredEvent } from "../../../../catalog/versions/history-entries.ts";
import { shownSha256 } from "../../../../encryption/digests.ts";
import type { ClusterKeys } from "../../../../encryption/types.ts";
import type { Grant } from "../../../../service/request/grant.ts";
import type { AuthorFilter } from "../../../../service/versions/authors.ts";
import type { ListedPast } from "../../../../service/versions/list-past.ts";
import {
  type ListedVersion,
  type VersionRef,
  type VersionsRequest,
  versionRefOf,
} from "../../../../service/versions/list-versions.ts";
import type { RevertFolderResult as Reverted } from "../../../../service/versions/revert-folder.ts";
import type { ReturnedBucket } from "../../../../service/versions/saved-buckets.ts";
import type { Exchange } from "../../../exchange.ts";
import { isoTime } from "../../../iso-time.ts";
import type { ApiOptions } from "../../../options.ts";
import { requestContextOf } from "../../../request-context.ts";
import { sendJson } from "../../../response.ts";
import { delayForRemote, disconnectSignal } from "../../../transfer/slow-response.ts";
import { batchContextOf } from "../../batch/batch-context.ts";
import { clientRoute, optimisticRoute } from "../../declare-route.ts";
import { authorFieldJson } from "../../json/author-json.ts";
import { partialMark } from "../../json/partial-mark.ts";
import { lockJson, recordJson } from "../../json/record-json.ts";
import { idempotencyHeader, jsonResponse, recordHeaders, versionNumber } from "../../openapi/common-schemas.ts";
import { fileParameter } from "../../path-parameters.ts";
import type { Route } from "../../route.ts";
import { requireNamedScope } from "../../whole-store.ts";

const path = "/v1/versions/{name}";
export const historyActions = ["s3:ListBucketVersions", "s3:GetObjectVersion"] as const;
const removalQuery = z.strictObject({
  version: versionNumber.optional().meta({ type: "integer", description: "Delete only this version" }),
  upTo: versionNumber.optional().meta({ type: "integer", description: "Keep the versions that are newer than this" }),
});

export function versionRoutes(options: ApiOptions): readonly Route[] {
  return [
    listRoute(options),
    historyRoute(options),
    revertRoute(options),
    removeRoute(options),
    pastRoute(options),
    revertFolderRoute(options),
    purgeRoute(options),
  ];
}

function listRoute({ service }: ApiOptions): Route {
  return clientRoute("listVersions", "get", "/v1/versions", historyActions)
    .describe("List earlier versions, ordered by file name and then newest first. A short page may still have a `next`")
    .query(versionsQuery)
    .largeJson("One page of versions", versionPage, async ({ exchange, grant, query }) => {
      const { prefix, deleted, leftBehind, after, limit } = query;
      const request = {
        grant,
        of: { prefix },
        onlyRemoved: deleted,
        onlyLeftBehind: leftBehind,
        after: parseCursor(after),
        limit,
      };
      return { ...(await pageOf(service, exchange, request)), ...partialMark(grant, prefix) };
    });
}

function historyRoute({ service }: ApiOptions): Route {
  return clientRoute("readHistory", "get", path, historyActions)
    .describe("List a file's current and earlier versions, newest first")
    .problems("invalid-name", "file-not-found")
    .parameter(fileParameter)
    .query(historyQuery)
    .largeJson("One page of versions", versionPage, async ({ exchange, grant, name, query }) => {
      const { origins, after, limit } = query;
      const request = { grant, of: { name }, onlyRemoved: false, after: parseCursor(after), limit };
      return await pageOf(service, exchange, request, origins);
    });
}

function revertRoute({ service, config }: ApiOptions): Route {
  return optimisticRoute("revertFile", "post", path, [...historyActions, "s3:PutObject"])
    .describe("Restore an earlier version of a file. The current content becomes an earlier version")
    .problems(
      "invalid-name",
      "invalid-header",
      "file-not-found",
      "precondition-failed",
      "not-enough-nodes",
      "not-enough-space",
    )
    .headers(idempotencyHeader)
    .consent()
    .parameter(fileParameter)
    .body(revertRequest, config.limits)
    .respond(
      { 200: jsonResponse("The updated record", fileReverted, recordHeaders.pick({ ETag: true })) },
      async ({ exchange, grant, confirm, consent, name, body }) => {
        const { version: to, from: oldName, overwrite } = body;
        const from = oldName === undefined ? undefined : parseFileName(oldName);
        const fingerprint = from === undefined ? `revert ${to}` : `revert ${to} of ${from}`;
        const context = requestContextOf(exchange, grant, { name, operation: "edit", fingerprint });
        const buckets: ReturnedBucket[] = [];
        const record = await service.versions.revert({
          ...context,
          confirm,
          consent,
          name,
          from,
          overwrite,
          version: version(to),
          onBucket: (bucket) => buckets.push(bucket),
        });
        const json = { ...recordJson(service, record), ...bucketsJson(buckets) };
        sendJson(exchange, 200, json, { ETag: recordTag(record.version) });
      },
    );
}

function removeRoute({ service }: ApiOptions): Route {
  return clientRoute("deleteVersions", "delete", path, ["s3:DeleteObjectVersion"])
    .describe(
      "Permanently delete one version, or a file's history. That includes the file's versions under its earlier names, but not those of a file that was moved away from this name. The current file is not deleted",
    )
    .problems("invalid-name", "invalid-header", "file-not-found")
    .headers(idempotencyHeader)
    .parameter(fileParameter)
    .query(removalQuery)
    .empty("The versions were deleted", async ({ exchange, grant, name, query }) => {
      const { version: one, upTo } = query;
      if (one !== undefined && upTo !== undefined)
        throw new DepositoError("invalid-query", "give either `version` or `upTo`, not both");
      const context = batchContextOf(exchange, grant, { one, upTo });
      await service.versions.remove({ ...context, name, version: one, upTo, ownEntries });
    });
}

function pastRoute({ service }: ApiOptions): Route {
  return clientRoute("listPast", "get", "/v1/past", historyActions)
    .describe(
      "List a folder as it was at a given time, or what has changed in it since. A short page may still have a `next`",
    )
    .problems("invalid-name", "precondition-failed", "not-enough-nodes")
    .query(pastQuery)
    .largeJson("One page of names", pastPage, async ({ exchange, grant, query }) => {
      const { at, point, prefix, delimiter, changed, after, limit } = query;
      const { files, prefixes, completeSince, next } = await service.versions.listPast({
        grant,
        folder: prefix,
        to: Date.parse(at),
        point: point === undefined ? undefined : { pointId: point, signal: disconnectSignal(exchange) },
        groupsFolders: delimiter !== undefined,
        onlyChanged: changed,
        after: after === undefined ? undefined : parseFileName(after),
        limit,
      });
      return {
        files: files.map((file) => pastFileJson(service.clusterKeys, file)),
        prefixes: [...prefixes],
        completeSince: isoTime(completeSince),
        next: next ?? null,
        ...partialMark(grant, prefix),
      };
    });
}

function pastFileJson(keys: ClusterKeys, { name, change, past, current, movedTo }: ListedPast): PastFile {
  return {
    name,
    change,
    past:
      past === undefined
        ? null
        : {
            version: past.version,
            size: sizeOf(past.record),
            sha256: shownSha256(keys, past.record.blob),
            contentType: past.record.contentType,
            since: isoTime(past.since),
          },
    current: current === undefined ? null : { size: sizeOf(current), since: isoTime(originOf(current).at) },
    ...(movedTo !== undefined && { movedTo }),
  };
}

function revertFolderRoute({ service, config, clock }: ApiOptions): Route {
  return clientRoute("revertFolder", "post", "/v1/reverts", [...historyActions, "s3:PutObject", "s3:DeleteObject"])
    .describe(
      "Restore the files in a folder to their state at a given time. Each request handles one batch: repeat it with `after` until `next` is null",
    )
    .problems("invalid-name", "invalid-header", "not-enough-nodes", "not-enough-space")
    .headers(idempotencyHeader)
    .query(editQuery)
    .body(folderRevertRequest, config.limits)
    .slowJson(
      "The result for this batch or, with `dryRun`, the predicted result",
      folderReverted,
      ({ exchange, grant, query, body }) => {
        requireNamedScope(body);
        const { dryRun: isDryRun } = query;
        const { prefix: folder, exact: isExact, to, after } = body;
        const from = after === undefined ? undefined : parseFileName(after);
        const context = batchContextOf(exchange, grant, [folder, to, after, ...(isExact === true ? [isExact] : [])]);
        const planned = isDryRun ? { plannedAt: isoTime(clock.wallMs()) } : {};
        const work = service.versions.revertFolder({
          ...context,
          folder,
          isExact,
          to: Date.parse(to),
          after: from,
          isDryRun,
          onRemoteRead: delayForRemote(exchange.response),
        });
        const mark = isExact === true ? {} : partialMark(grant, folder);
        return work.then((sums): FolderReverted => ({ ...revertedJson(sums), ...planned, ...mark }));
      },
    );
}

function revertedJson({
  reverted,
  removed,
  unchanged,
  lost,
  busy,
  buckets,
  completeSince,
  next,
}: Reverted): FolderReverted {
  return {
    reverted: reverted.length,
    deleted: removed.length,
    unchanged,
    lost: lost.length,
    busy: busy.length,
    revertedNames: [...reverted],
    deletedNames: [...removed],
    lostNames: [...lost],
    busyNames: [...busy],
    ...bucketsJson(buckets),
    completeSince: isoTime(completeSince),
    next: next ?? null,
  };
}

function bucketsJson(returned: readonly ReturnedBucket[]): Pick<FolderReverted, "buckets"> {
  const buckets = returned.map(({ name, restored, omitted }) => ({
    name,
    restored: [...restored],
    omitted: [...omitted],
  }));
  return buckets.length > 0 ? { buckets } : {};
}

function purgeRoute({ service, config }: ApiOptions): Route {
  return clientRoute("purgeFolder", "post", "/v1/purges", [...historyActions, "s3:DeleteObjectVersion"])
    .describe(
      "Permanently delete the history of each file in a folder, also under the file's earlier names. Current files, locked versions and the versions of files that were moved out stay. Each request handles one batch: repeat it with `after` until `next` is null",
    )
    .problems("invalid-name", "invalid-header")
    .headers(idempotencyHeader)
    .query(editQuery)
    .body(purgeRequest, config.limits)
    .slowJson("What this batch deleted or, with `dryRun`, would delete", purged, ({ exchange, grant, query, body }) => {
      requireNamedScope(body);
      const { prefix, after, upTo } = body;
      const context = batchContextOf(exchange, grant, [prefix, after, upTo]);
      const work = service.versions.purgeFolder({
        ...context,
        prefix,
        ownEntries,
        isDryRun: query.dryRun,
        upTo: upTo === undefined ? undefined : version(upTo),
        after: after === undefined ? undefined : parseFileName(after),
      });
      return work.then(
        ({ next, ...counts }): Purged => ({ ...counts, next: next ?? null, ...partialMark(grant, prefix) }),
      );
    });
}

async function pageOf(
  service: ApiOptions["service"],
  { response }: Exchange,
  request: VersionsRequest,
  withOrigins = false,
): Promise<VersionPage> {
  const { versions, events, next } = await service.versions.list({ ...request, isAborted: () => response.destroyed });
  const originJson = (place: HistoryPlace | undefined): Pick<FileVersion, "movedFrom"> =>
    withOrigins && place !== undefined && request.grant.may("list", place.name)
      ? { movedFrom: { name: place.name, version: place.position } }
      : {};
  const names = [...versions.map(({ record }) => versionRefOf(record)), ...events].map(({ name }) => name);
  const shown = await service.versions.authorFilter(request.grant, names);
  const visibleEvents = events.flatMap((event) => {
    const json = eventJson(request.grant, event);
    if (json === undefined) return [];
    const move = event.type === "moved" ? event : undefined;
    return {
      ...json,
      ...originJson(move?.movedFrom),
      ...authorFieldJson("by", shown(event.name, event.by)),
      ...authorFieldJson("author", shown(event.name, move?.author)),
    };
  });
  return {
    versions: versions.map((listed) => ({
      ...versionJson(service.clusterKeys, listed, shown),
      ...originJson(listed.record.movedFrom),
    })),
    ...(visibleEvents.length > 0 && { events: visibleEvents }),
    next: next === undefined ? null : `${next.version}/${next.name}`,
  };
}

/** Parses a cursor that `pageOf` returned as `next`. @throws {DepositoError} `invalid-name` */
function parseCursor(after: string | undefined): VersionRef | undefined {
  if (after === undefined) return undefined;
  const slash = after.indexOf("/");
  return { version: version(Number(after.slice(0, slash))), name: parseFileName(after.slice(slash + 1)) };
}

/**
 * Converts a history event to JSON. Omits the delete marker that S3 shows for a move, because the move itself is
 * listed.
 */
function eventJson(grant: Grant, event: StoredEvent): HistoryEvent | undefined {
  const fields = { name: event.name, version: event.position, at: isoTime(event.at) };
  if (event.type === "marker")
    return event.movedTo === undefined ? { type: "deleted", ...fields, isMove: event.isMove } : undefined;
  const { name: to } = event.to;
  return { type: "moved", ...fields, since: isoTime(event.since), ...(grant.may("list", to) && { to }) };
}

function versionJson(
  keys: ClusterKeys,
  { record, keptUntil, whileAmongNewest, keptAtMostUntil }: ListedVersion,
  shown: AuthorFilter,
): FileVersion {
  const { blob, contentType, ended } = record;
  const ref = versionRefOf(record);
  return {
    ...ref,
    size: sizeOf(record),
    sha256: shownSha256(keys, blob),
    contentType,
    since: isoTime(originOf(record).at),
    ended: ended === undefined ? null : ended.how === "removed" ? "deleted" : "replaced",
    endedAt: ended === undefined ? null : isoTime(ended.at),
    keptUntil: keptUntil === undefined ? null : isoTime(keptUntil),
    ...(whileAmongNewest !== undefined && { whileAmongNewest }),
    ...(keptAtMostUntil !== undefined && { keptAtMostUntil: isoTime(keptAtMostUntil) }),
    ...lockJson(record),
    ...authorFieldJson("author", shown(ref.name, record.author)),
    ...authorFieldJson("deletedBy", shown(ref.name, record.deletedBy)),
  };
}
