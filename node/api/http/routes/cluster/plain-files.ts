/** The operator's routes for the files that are still plain although encryption is on. */

import {
  encryptionJob,
  type PlainFilesPage,
  plainFilesPage,
  plainFilesQuery,
} from "../../../../../client/plain-files-wire.ts";
import type { ApiOptions } from "../../../options.ts";
import { sendJson } from "../../../response.ts";
import { jsonBody, readJson } from "../../json-body.ts";
import { jsonResponse } from "../../openapi/common-schemas.ts";
import type { Route, RouteOptions } from "../../route.ts";
import { readQuery } from "../../validation.ts";

export function plainFilesRoute({ service, cursors }: RouteOptions): Route {
  return {
    method: "get",
    path: "/v1/cluster/plain-files",
    auth: "operator",
    doc: {
      summary: "Count the files and versions that are plain where a rule or the store's setting encrypts new ones",
      request: { query: plainFilesQuery },
      responses: { 200: jsonResponse("The count of one page of all files", plainFilesPage) },
    },
    async handle(exchange) {
      const { after } = readQuery(exchange, plainFilesQuery);
      const { run, next, ...count } = await service.plainFiles(
        after === undefined ? undefined : await cursors.open(after),
      );
      const json: PlainFilesPage = {
        ...count,
        encrypting: run?.isRunning === true,
        failed: run?.failed ?? 0,
        failures: (run?.failures ?? []).map(({ clientId, blobId, reason }) => ({
          client: clientId,
          blob: blobId,
          reason,
        })),
        next: next === undefined ? null : await cursors.seal(next),
      };
      sendJson(exchange, 200, json);
    },
  };
}

export function encryptionJobRoute({ service, config }: ApiOptions): Route {
  return {
    method: "put",
    path: "/v1/cluster/plain-files/job",
    auth: "operator",
    doc: {
      summary: "Start or stop encrypting those files in the background",
      request: { body: jsonBody(encryptionJob) },
      responses: { 200: jsonResponse("The job was started or stopped", encryptionJob) },
      problems: ["node-mismatch", "encryption-not-set-up", "encryption-key-missing"],
    },
    async handle(exchange) {
      const { encrypting } = await readJson(exchange, encryptionJob, config.limits);
      await service.requestEncryption(encrypting);
      exchange.response.locals.audit?.onChange({ change: encrypting ? "start-encrypting" : "stop-encrypting" }, true);
      sendJson(exchange, 200, { encrypting });
    },
  };
}
