/**
 * The HTTP routes with which an operator downloads a backup of the cluster's metadata as a single file. The file format
 * is defined in `node/backup/format.ts`.
 */

import { z } from "zod";
import type { ApiOptions } from "../../../options.ts";
import { sendChunks } from "../../../transfer/send-bytes.ts";
import { operatorRoute } from "../../declare-route.ts";
import type { Route } from "../../route.ts";

export function backupRoute({ backup, limits }: Pick<ApiOptions, "backup" | "limits">): Route {
  return operatorRoute("readBackup", "get", "/v1/cluster/backup")
    .describe("Download a backup of the cluster's metadata")
    .problems("too-many-requests", "no-quorum")
    .respond(
      {
        200: {
          description: "The backup. A backup that lacks its end marker is incomplete",
          content: { "application/octet-stream": { schema: { type: "string", format: "binary" } } },
        },
      },
      ({ exchange }) => sendChunks(exchange, backup(), headers, limits.downloadIdleMs),
    );
}

const confirmation = z.strictObject({
  index: z.int().min(0).meta({ description: "The last log entry in the backup" }),
});

export function confirmBackupRoute({ confirmBackup, config }: Pick<ApiOptions, "confirmBackup" | "config">): Route {
  return operatorRoute("confirmBackup", "post", "/v1/cluster/backup/confirm")
    .describe("Confirm that a backup from this node is saved and verified, which can end the problem `backup-outdated`")
    .problems("precondition-failed")
    .body(confirmation, config.limits)
    .empty("The backup is recorded", ({ body }) => confirmBackup(body.index));
}

const headers = {
  "Content-Type": "application/octet-stream",
  "Content-Disposition": 'attachment; filename="deposito.backup"',
  "Cache-Control": "no-store",
};
