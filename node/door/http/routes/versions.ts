import { z } from "zod";
import {
  type FileVersion,
  type FolderReverted,
  folderReverted,
  folderRevertRequest,
  type HistoryEvent,
  historyQuery,
  type Purged,
  purged,
  purgeRequest,
  revertRequest,
  type VersionPage,
  versionPage,
  versionsQuery,
} from "../../../../client/former-versions.ts";
import { editQuery, fileRecord } from "../../../../client/wire.ts";
import { version } from "../../../base/ids.ts";
import { originOf } from "../../../catalog/file-changes.ts";
import type { HistoryEvent as StoredEvent } from "../../../catalog/history/entries.ts";
import { parseFileName } from "../../../catalog/names.ts";
import { recordTag } from "../../../catalog/preconditions.ts";
import type { Grant } from "../../../depot/grant.ts";
import { type ListedVersion, placeOf, type VersionPlace, type VersionsRequest } from "../../../depot/history/list.ts";
import type { FolderReverted as Reverted } from "../../../depot/history/revert-folder.ts";
import { askedBy } from "../../asked.ts";
import type { ApiOptions } from "../../context.ts";
import { type Exchange, fileNameOf } from "../../exchange.ts";
import { isoTime } from "../../iso-time.ts";
import { jsonHeaders, sendEmpty, sendJson, sendLongJson } from "../../reply.ts";
import { answerInTime } from "../../slow-answer.ts";
import { documents, fileNameParameter, recordHeaders, repeatable, versionNumber } from "../descriptions.ts";
import { jsonBody, readJson } from "../json-body.ts";
import { askedOfMany } from "../many/asked-of-many.ts";
import { lockJson, recordJson } from "../record-json.ts";
import type { Route } from "../route.ts";
import { readQuery } from "../validation.ts";

const path = "/v1/versions/{name}";
const removalQuery = z.strictObject({
  version: versionNumber.optional().meta({ type: "integer", description: "Only this one" }),
});

/** What files were before: `GET /v1/versions`, `GET`, `POST` and `DELETE /v1/versions/{name}`, `POST /v1/reverts`, `POST /v1/purges`. */
export function versionRoutes(options: ApiOptions): readonly Route[] {
  return [
    listRoute(options),
    historyRoute(options),
    revertRoute(options),
    removeRoute(options),
    folderRoute(options),
    purgeRoute(options),
  ];
}

function listRoute({ depot }: ApiOptions): Route {
  return {
    method: "get",
    path: "/v1/versions",
    auth: "client",
    describe: {
      summary:
        "List former versions of files in name order, the newest of each first; a page may be short and have a next",
      request: { query: versionsQuery },
      responses: { 200: documents("One page", versionPage) },
    },
    async handle(exchange, grant) {
      const { prefix, deleted, after, limit } = readQuery(exchange, versionsQuery);
      const request = { grant, of: { prefix }, onlyRemoved: deleted, after: placeIn(after), limit };
      sendLongJson(exchange, await pageOf({ depot }, exchange, request));
    },
  };
}

function historyRoute({ depot }: ApiOptions): Route {
  return {
    method: "get",
    path,
    auth: "client",
    describe: {
      summary: "List what a file is and was, the newest first",
      request: { params: fileNameParameter, query: historyQuery },
      responses: { 200: documents("One page", versionPage) },
      problems: ["invalid-name", "file-not-found"],
    },
    async handle(exchange, grant) {
      const name = fileNameOf(exchange, "/v1/versions/");
      const { after, limit } = readQuery(exchange, historyQuery);
      const request = { grant, of: { name }, onlyRemoved: false, after: placeIn(after), limit };
      sendLongJson(exchange, await pageOf({ depot }, exchange, request));
    },
  };
}

function revertRoute({ depot, config }: ApiOptions): Route {
  return {
    method: "post",
    path,
    auth: "client",
    describe: {
      summary: "Give a file the content again that it had before; what it has now becomes a former version",
      request: {
        params: fileNameParameter,
        headers: repeatable,
        body: jsonBody(revertRequest),
      },
      responses: { 200: documents("The record as it is now", fileRecord, recordHeaders.pick({ ETag: true })) },
      problems: ["invalid-name", "invalid-header", "file-not-found", "precondition-failed", "not-enough-space"],
    },
    async handleAhead(exchange, { grant, confirm }) {
      const name = fileNameOf(exchange, "/v1/versions/");
      const { version: to } = await readJson(exchange, revertRequest, config.limits);
      const asked = askedBy(exchange, grant, { name, verb: "edit", said: `revert ${to}` });
      const record = await depot.versions.revert({ ...asked, confirm, name, version: version(to) });
      sendJson(exchange, 200, recordJson(depot, record), { ETag: recordTag(record.version) });
    },
  };
}

function removeRoute({ depot }: ApiOptions): Route {
  return {
    method: "delete",
    path,
    auth: "client",
    describe: {
      summary: "Delete the history of a name for good, or one version; the current file stays",
      request: { params: fileNameParameter, query: removalQuery, headers: repeatable },
      responses: { 204: { description: "They are deleted" } },
      problems: ["invalid-name", "invalid-header", "file-not-found"],
    },
    async handle(exchange, grant) {
      const name = fileNameOf(exchange, "/v1/versions/");
      const { version: one } = readQuery(exchange, removalQuery);
      await depot.versions.remove({ ...askedOfMany(exchange, grant, { one }), name, version: one });
      sendEmpty(exchange, 204);
    },
  };
}

function folderRoute({ depot, config, clock }: ApiOptions): Route {
  return {
    method: "post",
    path: "/v1/reverts",
    auth: "client",
    describe: {
      summary: "Give the files of a folder the content again that they had at a time; ask again until there is no next",
      request: { query: editQuery, headers: repeatable, body: jsonBody(folderRevertRequest) },
      responses: { 200: documents("What came of a part of the files, or with dryRun would come", folderReverted) },
      problems: ["invalid-name", "invalid-header", "not-enough-space"],
    },
    async handle(exchange, grant) {
      const { dryRun: isDryRun } = readQuery(exchange, editQuery);
      const {
        prefix: folder,
        exact: isExact,
        to,
        after,
      } = await readJson(exchange, folderRevertRequest, config.limits);
      const from = after === undefined ? undefined : parseFileName(after);
      const asked = askedOfMany(exchange, grant, [folder, to, after, ...(isExact === true ? [isExact] : [])]);
      const planned = isDryRun ? { plannedAt: isoTime(clock.wallMs()) } : {};
      const work = depot.versions.revertFolder({
        ...asked,
        folder,
        isExact,
        to: Date.parse(to),
        after: from,
        isDryRun,
      });
      const answer = work.then((sums): FolderReverted => ({ ...revertedJson(sums), ...planned }));
      await answerInTime(exchange, answer, {
        headers: jsonHeaders,
        opening: "",
        write: (json) => JSON.stringify(json),
        send: (json) => sendJson(exchange, 200, json),
      });
    },
  };
}

function revertedJson({ reverted, removed, unchanged, lost, busy, completeSince, next }: Reverted): FolderReverted {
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
    completeSince: isoTime(completeSince),
    next: next ?? null,
  };
}

function purgeRoute({ depot, config }: ApiOptions): Route {
  return {
    method: "post",
    path: "/v1/purges",
    auth: "client",
    describe: {
      summary:
        "Delete the histories in a folder for good; current files and locked versions stay. Ask again until there is no next",
      request: { headers: repeatable, body: jsonBody(purgeRequest) },
      responses: { 200: documents("What was deleted in a part of the folder", purged) },
      problems: ["invalid-name", "invalid-header"],
    },
    async handle(exchange, grant) {
      const { prefix, after } = await readJson(exchange, purgeRequest, config.limits);
      const asked = askedOfMany(exchange, grant, [prefix, after]);
      const work = depot.versions.purgeFolder({
        ...asked,
        prefix,
        after: after === undefined ? undefined : parseFileName(after),
      });
      const answer = work.then(({ next, ...counts }): Purged => ({ ...counts, next: next ?? null }));
      await answerInTime(exchange, answer, {
        headers: jsonHeaders,
        opening: "",
        write: (json) => JSON.stringify(json),
        send: (json) => sendJson(exchange, 200, json),
      });
    },
  };
}

async function pageOf(
  { depot }: Pick<ApiOptions, "depot">,
  { response }: Exchange,
  request: VersionsRequest,
): Promise<VersionPage> {
  const { versions, events, next } = await depot.versions.list({ ...request, hasLeft: () => response.destroyed });
  const shown = events.flatMap((event) => eventJson(request.grant, event) ?? []);
  return {
    versions: versions.map(versionJson),
    ...(shown.length > 0 && { events: shown }),
    next: next === undefined ? null : `${next.version}/${next.name}`,
  };
}

/** What `pageOf` wrote as `next`. @throws {DepositoError} `invalid-name` */
function placeIn(after: string | undefined): VersionPlace | undefined {
  if (after === undefined) return undefined;
  const slash = after.indexOf("/");
  return { version: version(Number(after.slice(0, slash))), name: parseFileName(after.slice(slash + 1)) };
}

/** The delete marker that S3 shows for a move is left out: the move itself is listed. */
function eventJson(grant: Grant, event: StoredEvent): HistoryEvent | undefined {
  const facts = { name: event.name, version: event.position, at: isoTime(event.at) };
  if (event.type === "marker") return event.movedTo === undefined ? { type: "deleted", ...facts } : undefined;
  const { name: to } = event.to;
  return { type: "moved", ...facts, since: isoTime(event.since), ...(grant.reaches(to) && { to }) };
}

function versionJson({ record, keptUntil }: ListedVersion): FileVersion {
  const { blob, contentType, ended } = record;
  return {
    ...placeOf(record),
    size: blob.sizeBytes,
    sha256: blob.sha256,
    contentType,
    since: isoTime(originOf(record).at),
    ended: ended === undefined ? null : ended.how === "removed" ? "deleted" : "replaced",
    endedAt: ended === undefined ? null : isoTime(ended.at),
    keptUntil: keptUntil === undefined ? null : isoTime(keptUntil),
    ...lockJson(record),
  };
}
