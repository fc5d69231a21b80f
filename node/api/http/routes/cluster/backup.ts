import type { Exchange } from "../../../exchange.ts";
import type { ApiOptions } from "../../../options.ts";
import { startResponse } from "../../../response.ts";
import { waitForClient } from "../../../transfer/send-bytes.ts";
import type { Route } from "../../route.ts";

/** `GET /v1/cluster/backup`: the metadata of the group as one file, for operators (`node/backup/format.ts`). */
export function backupRoute({ backup, limits }: Pick<ApiOptions, "backup" | "limits">): Route {
  return {
    method: "get",
    path: "/v1/cluster/backup",
    auth: "operator",
    doc: {
      summary: "Back the group's metadata up",
      responses: {
        200: {
          description: "The backup. It ends with a mark of its own: what has none is not complete",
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

/**
 * Sends with back-pressure; a failure after the first piece breaks the connection, so that a partial backup never looks
 * complete.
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
