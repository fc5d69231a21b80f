import {
  heldFilesQuery,
  type UnsafeFileJson,
  type UnsafeFilePage,
  unsafeFilePage,
  unsafeFilesQuery,
} from "../../../../../client/wire.ts";
import { DepositoError } from "../../../../base/errors.ts";
import { parseBlobId } from "../../../../base/ids.ts";
import { isHidden, originalName } from "../../../../catalog/model/names.ts";
import { localSealedCursors } from "../../../../service/access/sealed-cursors.ts";
import type { UnsafeFile } from "../../../../service/types.ts";
import { RequestQueue } from "../../../admission/request-queue.ts";
import type { ApiOptions } from "../../../options.ts";
import { sendCompressedJson } from "../../../response.ts";
import { healthJson } from "../../json/record-json.ts";
import { jsonResponse, nodeIdParameter } from "../../openapi/common-schemas.ts";
import type { Route } from "../../route.ts";
import { readQuery } from "../../validation.ts";
import { nodeIdOf, nodePath } from "./nodes.ts";

const drainSuffix = "/drain";
/** Reading the records competes with repair, so few requests run at once. */
const queueLimits = { concurrency: 2, maxQueued: 1024 };

/** `GET /v1/cluster/unsafe-files`: a client's own files with their names, or for operators all without. */
export function unsafeFilesRoute({ service, cursors = localSealedCursors() }: ApiOptions): Route {
  const queue = new RequestQueue(queueLimits);
  return {
    method: "get",
    path: "/v1/cluster/unsafe-files",
    auth: "either",
    doc: {
      summary: "List files that are lost, out of reach, at risk or short of replicas: the client's own, or everybody's",
      request: { query: unsafeFilesQuery },
      responses: { 200: jsonResponse("One page, by client and name", unsafeFilePage) },
    },
    async handle(exchange, grant) {
      const { state, after: text, limit } = readQuery(exchange, unsafeFilesQuery);
      const after = text === undefined ? undefined : await cursors.open(text);
      const isAborted = () => exchange.response.destroyed;
      if (grant !== undefined) await queue.acquire(grant.clientId, exchange.response);
      const { files, next } = await service.unsafeFiles({ grant, state, after, limit, isAborted });
      const json: UnsafeFilePage = {
        files: files.map((file) =>
          grant === undefined ? fileJson(file) : { name: file.record.name, ...fileJson(file) },
        ),
        next: next === undefined ? null : await cursors.seal(next),
      };
      sendCompressedJson(exchange, json);
    },
  };
}

/** `GET /v1/cluster/nodes/{id}/drain`: the files that keep a node from becoming empty. */
export function heldFilesRoute({ service }: ApiOptions): Route {
  return {
    method: "get",
    path: nodePath(drainSuffix),
    auth: "operator",
    doc: {
      summary: "List files whose replica on a node no other node can take over, and what would help",
      request: { params: nodeIdParameter, query: heldFilesQuery },
      responses: { 200: jsonResponse("One page; none where the node is empty, or will be", unsafeFilePage) },
      problems: ["node-not-found"],
    },
    async handle(exchange) {
      const { after: text, limit } = readQuery(exchange, heldFilesQuery);
      const after = text === undefined ? undefined : parseBlobId(text);
      if (text !== undefined && after === undefined)
        throw new DepositoError("invalid-query", "'after' is not the `next` of a page");
      const isAborted = () => exchange.response.destroyed;
      const { files, next } = await service.heldFiles({
        node: nodeIdOf(exchange, drainSuffix),
        after,
        limit,
        isAborted,
      });
      const json: UnsafeFilePage = { files: files.map(fileJson), next: next ?? null };
      sendCompressedJson(exchange, json);
    },
  };
}

function fileJson({ record, ...health }: UnsafeFile): UnsafeFileJson {
  const { clientId: client, name, blob, replicas } = record;
  const isUnfinished = isHidden(name) && originalName(name) === undefined;
  const unfinished = isUnfinished ? ({ unfinished: true } as const) : {};
  return { client, blob: blob.blobId, ...unfinished, size: blob.sizeBytes, replicas, ...healthJson(health) };
}
