import { z } from "zod";
import { recordsQuery } from "../../../../client/record-search.ts";
import {
  type EditPlanJson,
  editPlan,
  editQuery,
  editRequest,
  fileRecord,
  type RecordPage,
  recordPage,
  recordQuery,
} from "../../../../client/wire.ts";
import { DepositoError } from "../../../base/errors.ts";
import { roughly } from "../../../base/roughly.ts";
import { parseFileName } from "../../../catalog/names.ts";
import { fileTag, recordTag } from "../../../catalog/preconditions.ts";
import type { FileRecord } from "../../../catalog/types.ts";
import type { SearchRequest } from "../../../depot/search.ts";
import type { EditPlan, ListRequest, PlannedRoom } from "../../../depot/types.ts";
import { askedBy } from "../../asked.ts";
import { evaluateRead, lastModifiedMs } from "../../conditions.ts";
import type { ApiOptions } from "../../context.ts";
import { type Exchange, fileNameOf } from "../../exchange.ts";
import { termsIn } from "../../file-terms.ts";
import { parsePreconditions } from "../../headers/entity-tags.ts";
import { jsonHeaders, sendJson, sendLong } from "../../reply.ts";
import { answerInTime } from "../../slow-answer.ts";
import { longAnswerBytes, WaitingLine } from "../../waiting-line.ts";
import { documents, fileNameParameter, recordHeaders, repeatable } from "../descriptions.ts";
import { jsonBody, readJson } from "../json-body.ts";
import { recordJson } from "../record-json.ts";
import { recordList } from "../record-list.ts";
import type { Route } from "../route.ts";
import { sinceDescription } from "../unmodified-since.ts";
import { readQuery } from "../validation.ts";
import { asPreferred, preferDescription } from "../wait-preference.ts";

/** Verification shares the disk's rate with the proofs that deletions wait for, so few requests run at once. */
const verifying = { atOnce: 4, waiting: 1024 };

/** `GET /v1/records/{name}`: the record of a file. */
export function recordRoute({ depot }: ApiOptions): Route {
  const turns = new WaitingLine(verifying);
  return {
    method: "get",
    path: "/v1/records/{name}",
    auth: "client",
    describe: {
      summary: "Read a file's record; its ETag is the record's, not the file's, and is for If-Match",
      request: {
        params: fileNameParameter,
        query: recordQuery,
        headers: z.object({ "If-Match": z.string().optional() }),
      },
      responses: { 200: documents("The record", fileRecord, recordHeaders.pick({ ETag: true })) },
      problems: ["invalid-name", "invalid-header", "file-not-found", "precondition-failed"],
    },
    async handle(exchange, grant) {
      const name = fileNameOf(exchange, "/v1/records/");
      const { verify } = readQuery(exchange, recordQuery);
      const record = await depot.record(grant, name);
      const etag = recordTag(record.version);
      const { headers } = exchange.request;
      const changedMs = record.updatedAt;
      // Programs have the tag of the file from the record itself.
      const tags = [etag, fileTag(record.blob.sha256)];
      const validators = { tags, changedMs, modifiedMs: lastModifiedMs(changedMs) };
      // The tag does not show whether a cached record is current, because replicas change without a new version.
      if (evaluateRead(headers, validators, exchange.clock.wallMs()) === "precondition-failed")
        throw new DepositoError("precondition-failed", `the record is ${etag} now`);
      if (verify) {
        const inTurn = turns.enter(grant.clientId, exchange.response).then(() => verified(depot, exchange, record));
        return await answerInTime(exchange, inTurn, {
          headers: jsonHeaders,
          opening: "",
          write: ({ json }) => JSON.stringify(json),
          send: ({ json, etag }) => sendJson(exchange, 200, json, { ETag: etag }),
        });
      }
      sendJson(exchange, 200, recordJson(depot, record), { ETag: etag });
    },
  };
}

/** The record after its replicas were verified; stops when the client leaves. */
async function verified(depot: ApiOptions["depot"], { response }: Exchange, asked: FileRecord) {
  const left = new AbortController();
  const leave = () => left.abort(new DepositoError("upload-aborted", "the client went away"));
  response.once("close", leave);
  if (response.destroyed) leave(); // `close` was emitted already
  const { record, standing } = await depot.verify(asked, left.signal).finally(() => response.off("close", leave));
  return { json: recordJson({ standing: () => standing }, record), etag: recordTag(record.version) };
}

/** `PATCH /v1/records/{name}`: changes what is said of a file, not its bytes. */
export function editRoute({ depot, config }: ApiOptions): Route {
  return {
    method: "patch",
    path: "/v1/records/{name}",
    auth: "client",
    describe: {
      summary: "Change what is said of a file, such as its replica count, or its name",
      request: {
        params: fileNameParameter,
        query: editQuery,
        headers: z.object({
          "If-Match": z.string().optional().meta({ description: 'The record\'s ETag: "v<version>"' }),
          "If-Unmodified-Since": z.string().optional().meta({ description: sinceDescription }),
          ...repeatable.shape,
          Prefer: z.string().optional().meta({ description: preferDescription, example: "wait=10" }),
        }),
        body: jsonBody(editRequest),
      },
      responses: {
        200: documents(
          "The record as it is now, or with dryRun what would come of it",
          z.union([fileRecord, editPlan]),
          recordHeaders.partial(),
        ),
      },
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
    async handleAhead(exchange, { grant, confirm }) {
      const name = fileNameOf(exchange, "/v1/records/");
      const { dryRun } = readQuery(exchange, editQuery);
      const preconditions = parsePreconditions(exchange.request.headers);
      const { name: newText, overwrite, ...terms } = await readJson(exchange, editRequest, config.limits);
      const newName = newText === undefined ? undefined : parseFileName(newText);
      const replacesNone = overwrite === false ? ({ replacesNone: true } as const) : {};
      if (newName !== undefined) exchange.response.locals.files = () => [{ name }, { name: newName }];
      const said = newName && JSON.stringify([newName, overwrite]);
      const asked = askedBy(exchange, grant, { name, verb: "edit", said });
      const request = { ...asked, name, terms: termsIn(terms), newName, ...replacesNone, preconditions };
      if (dryRun) {
        await confirm();
        return sendJson(exchange, 200, editPlanJson(await depot.planEdit(request)));
      }
      let isCopying = false;
      const edited = depot.edit({ ...request, confirm, onCopy: () => (isCopying = true) });
      const work = edited.then((record) => asPreferred(depot, exchange, record));
      await answerInTime(exchange, work, {
        headers: jsonHeaders,
        opening: "",
        mayBegin: () => isCopying,
        write: ({ record }) => JSON.stringify(recordJson(depot, record)),
        send: ({ record, headers }) =>
          sendJson(exchange, 200, recordJson(depot, record), { ETag: recordTag(record.version), ...headers }),
      });
    },
  };
}

function editPlanJson({ replicas, bytesToCopy, bytesToFree, copyTo, freeOn }: EditPlan): EditPlanJson {
  const room = ({ node, roomAfterBytes }: PlannedRoom) => ({
    node,
    roomAfter: roomAfterBytes === undefined ? null : roughly(roomAfterBytes),
  });
  return { replicas, bytesToCopy, bytesToFree, copyTo: copyTo.map(room), freeOn: freeOn.map(room) };
}

/** `GET /v1/records`: the client's files, in name order by UTF-8 bytes. */
export function listRoute({ depot }: ApiOptions, long: WaitingLine): Route {
  return {
    method: "get",
    path: "/v1/records",
    auth: "client",
    describe: {
      summary: "List records in name order",
      request: { query: recordsQuery },
      responses: { 200: documents("One page", recordPage) },
      problems: ["invalid-query"],
    },
    async handle(exchange, grant) {
      const { prefix, delimiter, after, limit, search } = readQuery(exchange, recordsQuery);
      const { response } = exchange;
      await long.enter(grant.clientId, response, longAnswerBytes);
      await exchange.pace.next();
      const hasLeft = () => response.destroyed;
      const names = { grant, prefix, delimiter, after, limit, hasLeft };
      const asked: ListRequest | SearchRequest = search === undefined ? names : { ...names, search };
      const page = await depot.list(asked);
      const rest: Omit<RecordPage, "records"> = { prefixes: [...page.prefixes], next: page.next ?? null };
      const body = recordList(page.records, depot.standings(), rest);
      sendLong(exchange, { status: 200, headers: jsonHeaders, body });
    },
  };
}
