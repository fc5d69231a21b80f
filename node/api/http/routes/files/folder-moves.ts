/** The HTTP routes that move a folder: one starts the move, and the other follows it file by file. */

import { folderMove, type MoveStep, moveStep, startedMove } from "../../../../../client/wire/folder-moves.ts";
import { rulesMove } from "../../../../../client/wire/rules.ts";
import { editQuery } from "../../../../../client/wire.ts";
import { DepositoError } from "../../../../base/errors.ts";
import { parseFileName } from "../../../../catalog/model/names.ts";
import type { MovedFile } from "../../../../service/folders/folder-moves.ts";
import type { Service } from "../../../../service/service.ts";
import type { Exchange } from "../../../exchange.ts";
import { connectionStateOf } from "../../../request-context.ts";
import { sendCompressedJson, sendJson } from "../../../response.ts";
import { sendJsonWithKeepAlive } from "../../../transfer/slow-response.ts";
import { refusedFile } from "../../batch/item-refusals.ts";
import { consequencesJson } from "../../consent.ts";
import { clientRoute } from "../../declare-route.ts";
import { partialMark } from "../../json/partial-mark.ts";
import { recordJson } from "../../json/record-json.ts";
import { jsonResponse } from "../../openapi/common-schemas.ts";
import type { Route, RouteOptions } from "../../route.ts";

const actions = [
  "s3:ListBucket",
  "s3:GetObject",
  "s3:PutObject",
  "s3:DeleteObject",
  "s3:PutLifecycleConfiguration",
] as const;

export function folderMoveRoutes({ service, config }: RouteOptions): readonly Route[] {
  return [
    clientRoute("moveFolder", "post", "/v1/moves", actions)
      .describe("Move a folder with its files and rules. The cluster finishes the move even if nobody asks for steps")
      .problems("invalid-name", "precondition-failed", "limit-reached", "node-mismatch")
      .consent()
      .query(editQuery)
      .body(folderMove, config.limits)
      .guard(({ body }) => checkFolders(body))
      .respond(
        {
          200: jsonResponse("With `dryRun`: the consequences", startedMove),
          202: jsonResponse("The move has started", startedMove),
        },
        async ({ exchange, grant, consent, query, body: { from, to, overwrite } }) => {
          const request = { from, to, mayReplace: overwrite, isAborted: () => exchange.response.destroyed };
          if (!query.dryRun)
            return sendJson(exchange, 202, { rules: await service.moves.start(grant, request, consent) });
          sendJson(exchange, 200, { consequences: consequencesJson(await service.moves.consequences(grant, request)) });
        },
      ),
    clientRoute("continueFolderMove", "post", "/v1/moves/steps", actions)
      .describe("Move the next files of a move that this key has started. Repeat until the response has `end`")
      .problems("invalid-name", "precondition-failed", "not-enough-nodes")
      .body(rulesMove, config.limits)
      .guard(({ body }) => checkFolders(body))
      .respond({ 200: jsonResponse("The files of this step", moveStep) }, async ({ exchange, grant, body }) => {
        let isCopying = false;
        const context = { ...connectionStateOf(exchange.response), grant, onCopy: () => (isCopying = true) };
        const step = service.moves.step(context, body).then(
          ({ files, end }): MoveStep => ({
            files: files.map((file) => fileJson(service, exchange, file)),
            ...(end && { end: { ...end, ...partialMark(grant, body.from) } }),
          }),
        );
        await sendJsonWithKeepAlive(exchange, step, {
          maxBytes: Number.POSITIVE_INFINITY,
          mayStart: () => isCopying,
          send: (json) => sendCompressedJson(exchange, json),
        });
      }),
  ];
}

/** @throws {DepositoError} `invalid-name`, `invalid-body` */
export function checkFolders({ from, to }: { readonly from: string; readonly to: string }): void {
  for (const folder of [from, to]) parseFileName(folder);
  if (to.startsWith(from)) throw new DepositoError("invalid-body", "to: must not be `from` or lie in it");
}

function fileJson(service: Service, { response }: Exchange, file: MovedFile): MoveStep["files"][number] {
  if ("refusal" in file) return refusedFile(file.name, file.refusal, response);
  const { name: to, version, etag } = recordJson(service, file.record);
  return { name: file.name, outcome: "moved", to, version, etag, replaced: file.hasReplaced };
}
