/**
 * HTTP routes that list files needing attention: files with too few readable replicas, and files that block the
 * draining of a node.
 */

import { heldFilesQuery, type UnsafeFileJson, unsafeFilePage, unsafeFilesQuery } from "../../../../../client/wire.ts";
import { DepositoError } from "../../../../base/errors.ts";
import { filterPaced } from "../../../../base/flow/pacer.ts";
import { parseBlobId } from "../../../../base/ids.ts";
import { isHidden, originalName } from "../../../../catalog/model/names.ts";
import { sizeOf } from "../../../../catalog/model/seal.ts";
import type { UnsafeFile } from "../../../../service/file-health/types.ts";
import type { Grant } from "../../../../service/request/grant.ts";
import { RequestQueue } from "../../../admission/request-queue.ts";
import type { ApiOptions } from "../../../options.ts";
import { eitherRoute, operatorRoute } from "../../declare-route.ts";
import { partialMark } from "../../json/partial-mark.ts";
import { healthJson } from "../../json/record-json.ts";
import type { Route, RouteOptions } from "../../route.ts";
import { nodeParameter, nodePath } from "./nodes.ts";

/** Concurrency is low because scanning the records competes with repair. */
const queueLimits = { concurrency: 2 };

/** An operator gets every file, but a `Deny` can hide its name from an administrator. */
function showsName(grant: Grant | undefined, { record: { clientId, name } }: UnsafeFile): boolean {
  const shown = originalName(name) ?? name;
  if (grant?.clientId !== clientId || isHidden(shown)) return false;
  return grant.isRoot || grant.mayAlso("list", shown, { isPrefix: false, isVersion: shown !== name });
}

export function unsafeFilesRoute({ service, cursors }: RouteOptions): Route {
  const queue = new RequestQueue(queueLimits);
  return eitherRoute("listUnsafeFiles", "get", "/v1/cluster/unsafe-files", ["s3:ListBucket"])
    .describe(
      "List files that are lost, unreachable, at risk or short of replicas. A client gets its own files; an operator gets those of all clients",
    )
    .query(unsafeFilesQuery)
    .largeJson(
      "One page of files, ordered by client and name",
      unsafeFilePage,
      async ({ exchange, grant, root, query }) => {
        const { state, after: text, limit } = query;
        const after = text === undefined ? undefined : await cursors.open(text);
        const isAborted = () => exchange.response.destroyed;
        if (grant !== undefined) await queue.acquire(grant.share, exchange.response);
        const { files, next } = await service.unsafeFiles({ grant, state, after, limit, isAborted });
        const named = new Set(
          await filterPaced((grant ?? root)?.pacer, files, (file) => showsName(grant ?? root, file)),
        );
        return {
          files: files.map((file) =>
            named.has(file)
              ? { name: originalName(file.record.name) ?? file.record.name, ...fileJson(file) }
              : fileJson(file),
          ),
          next: next === undefined ? null : await cursors.seal(next),
          ...(grant && partialMark(grant, "")),
        };
      },
    );
}

export function heldFilesRoute({ service }: ApiOptions): Route {
  return operatorRoute("listHeldFiles", "get", nodePath("/drain"))
    .describe(
      "List the files that block draining a node, because no other node can take their replica, and the remedy for each",
    )
    .problems("node-not-found")
    .query(heldFilesQuery)
    .read(({ query }) => ({ after: parseBlobCursor(query.after) }))
    .parameter(nodeParameter)
    .largeJson(
      "One page of files. No files are listed if nothing blocks the drain",
      unsafeFilePage,
      async ({ exchange, query: { limit }, after, id }) => {
        const isAborted = () => exchange.response.destroyed;
        const { files, next } = await service.heldFiles({ node: id, after, limit, isAborted });
        return { files: files.map(fileJson), next: next ?? null };
      },
    );
}

/** @throws {DepositoError} `invalid-query` */
function parseBlobCursor(text: string | undefined) {
  const after = text === undefined ? undefined : parseBlobId(text);
  if (text !== undefined && after === undefined)
    throw new DepositoError("invalid-query", "'after' must be the `next` value of the previous page");
  return after;
}

function fileJson({ record, ...health }: UnsafeFile): UnsafeFileJson {
  const { clientId: client, name, blob, replicas } = record;
  const hiddenKind = originalName(name) === undefined ? ({ unfinished: true } as const) : { earlier: true };
  return {
    client,
    blob: blob.blobId,
    ...(isHidden(name) && hiddenKind),
    size: sizeOf(record),
    replicas,
    ...healthJson(health),
  };
}
