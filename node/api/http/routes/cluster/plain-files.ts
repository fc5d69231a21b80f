/** The operator's routes for the files that are still plain although encryption is on. */

import { encryptionJob, plainFilesPage, plainFilesQuery } from "../../../../../client/wire/plain-files.ts";
import type { ApiOptions } from "../../../options.ts";
import { operatorRoute } from "../../declare-route.ts";
import type { Route, RouteOptions } from "../../route.ts";

export function plainFilesRoute({ service, cursors }: RouteOptions): Route {
  return operatorRoute("countPlainFiles", "get", "/v1/cluster/plain-files")
    .describe("Count the files and versions that are plain where a rule or the store's setting encrypts new ones")
    .query(plainFilesQuery)
    .json(200, "The count of one page of all files", plainFilesPage, async ({ query: { after } }) => {
      const { run, next, ...count } = await service.plainFiles(
        after === undefined ? undefined : await cursors.open(after),
      );
      return {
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
    });
}

export function encryptionJobRoute({ service, config }: ApiOptions): Route {
  return operatorRoute("setEncryptionJob", "put", "/v1/cluster/plain-files/job")
    .describe("Start or stop encrypting those files in the background")
    .problems("node-mismatch", "encryption-not-set-up", "encryption-key-missing")
    .consent()
    .body(encryptionJob, config.limits)
    .json(200, "The job was started or stopped", encryptionJob, async ({ exchange, body, consent }) => {
      const { encrypting } = body;
      await service.requestEncryption(encrypting, consent);
      exchange.response.locals.audit?.onChange({ change: encrypting ? "start-encrypting" : "stop-encrypting" }, true);
      return { encrypting };
    });
}
