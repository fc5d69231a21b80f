/**
 * The HTTP routes with which an operator downloads a backup of the cluster's metadata as a single file. The file format
 * is defined in `node/backup/format.ts`.
 */

import { z } from "zod";
import type { Exchange } from "../../../exchange.ts";
import type { ApiOptions } from "../../../options.ts";
import { sendEmpty, startResponse } from "../../../response.ts";
import { waitForClient } from "../../../transfer/send-bytes.ts";
import { jsonBody, readJson } from "../../json-body.ts";
import type { Route } from "../../route.ts";

export function backupRoute({ backup, limits }: Pick<ApiOptions, "backup" | "limits">): Route {
  return {
    method: "get",
    path: "/v1/cluster/backup",
    auth: "operator",
    doc: {
      summary: "Download a backup of the cluster's metadata",
      responses: {
        200: {
          description: "The backup. A backup that lacks its end marker is incomplete",
          content: { "application/octet-stream": { schema: { type: "string", format: "binary" } } },
        },
      },
      problems: ["too-many-requests", "no-quorum"],
    },
    async handle(exchange) {
      await sendChunks(exchange, backup(), limits.downloadIdleMs);
    },
  };
}

const confirmation = z.strictObject({
  index: z.int().min(0).meta({ description: "The last log entry in the backup" }),
});

export function confirmBackupRoute({ confirmBackup, config }: Pick<ApiOptions, "confirmBackup" | "config">): Route {
  return {
    method: "post",
    path: "/v1/cluster/backup/confirm",
    auth: "operator",
    doc: {
      summary:
        "Confirm that a backup from this node is saved and verified, which can end the problem `backup-outdated`",
      request: { body: jsonBody(confirmation) },
      responses: { 204: { description: "The backup is recorded" } },
      problems: ["precondition-failed"],
    },
    async handle(exchange) {
      confirmBackup((await readJson(exchange, confirmation, config.limits)).index);
      sendEmpty(exchange, 204);
    },
  };
}

/**
 * Streams the chunks with backpressure. A failure after the first chunk aborts the connection, so that a partial backup
 * never appears complete.
 */
async function sendChunks(exchange: Exchange, chunks: AsyncIterable<Uint8Array>, idleMs: number): Promise<void> {
  const { request, response } = exchange;
  const disconnect = new AbortController();
  response.once("close", () => disconnect.abort());
  try {
    for await (const chunk of chunks) {
      if (response.destroyed) return;
      if (!response.headersSent) startResponse(response, 200, headers);
      if (request.method === "HEAD") break;
      if (!response.write(chunk)) await waitForClient({ exchange, idleMs }, "drain", disconnect.signal);
    }
    response.end();
  } catch (error) {
    if (!disconnect.signal.aborted) throw error;
  }
}

const headers = {
  "Content-Type": "application/octet-stream",
  "Content-Disposition": 'attachment; filename="deposito.backup"',
  "Cache-Control": "no-store",
};
