/** HTTP routes with which an administrator gets files back from the backup's recovery points. */

import { z } from "zod";
import { nameMatcher } from "../../../../../client/base/name-search.ts";
import {
  type PointReverted,
  type PointSearchPage as PointSearchJson,
  pointList,
  pointReverted,
  pointRevertRequest,
  pointSearchPage,
} from "../../../../../client/wire/versions.ts";
import { editQuery, flag, recordsQuery } from "../../../../../client/wire.ts";
import { parseFileName } from "../../../../catalog/model/names.ts";
import type { PointRevertPage } from "../../../../service/versions/revert-to-point.ts";
import type { PointSearchPage } from "../../../../service/versions/search-points.ts";
import { isoTime } from "../../../iso-time.ts";
import type { ApiOptions } from "../../../options.ts";
import { sendSlowly } from "../../../transfer/slow-response.ts";
import { batchContextOf } from "../../batch/batch-context.ts";
import { clientRoute } from "../../declare-route.ts";
import { idempotencyHeader, jsonResponse } from "../../openapi/common-schemas.ts";
import type { Route } from "../../route.ts";
import { requireNamedScope } from "../../whole-store.ts";
import { historyActions } from "./versions.ts";

const searchQuery = z.strictObject({
  ...recordsQuery.pick({ prefix: true, words: true, after: true, limit: true }).shape,
  exact: flag("Search only for the file whose full name is `prefix`"),
  only: z.enum(["changed", "deleted"]).optional().meta({
    description:
      "`changed`: only the states that differ from the present; `deleted`: only names without a present file",
  }),
});

export function pointRoutes({ service, config }: ApiOptions): readonly Route[] {
  return [
    clientRoute("listPoints", "get", "/v1/points", historyActions)
      .describe("List the recovery points from which an administrator can restore files")
      .json(200, "The points", pointList, ({ grant }) => ({
        points: service.versions.listPoints(grant).map(pointJson),
      })),
    clientRoute("searchPoints", "get", "/v1/points/files", historyActions)
      .describe(
        "List what all recovery points have of some files, as an administrator. A short page may still have a `next`",
      )
      .problems("invalid-name", "not-enough-nodes")
      .query(searchQuery)
      .respond({ 200: jsonResponse("One page of names", pointSearchPage) }, ({ exchange, grant, query }) => {
        const { prefix, exact: isExact, words = [], only, after, limit } = query;
        const request = { grant, prefix, isExact, only, limit, matches: nameMatcher(words) };
        const start = after === undefined ? undefined : parseFileName(after);
        return sendSlowly(exchange, (signal) =>
          service.versions.searchPoints({ ...request, after: start, signal }).then(searchJson),
        );
      }),
    clientRoute("revertToPoint", "post", "/v1/points/reverts", [...historyActions, "s3:PutObject", "s3:DeleteObject"])
      .describe(
        "Restore files from a recovery point, as an administrator. Each request handles one batch: repeat it with `after` until `next` is null",
      )
      .problems("invalid-name", "invalid-header", "precondition-failed", "not-enough-nodes", "not-enough-space")
      .headers(idempotencyHeader)
      .query(editQuery)
      .body(pointRevertRequest, config.limits)
      .respond(
        { 200: jsonResponse("The result for this batch or, with `dryRun`, the predicted result", pointReverted) },
        ({ exchange, grant, query, body }) => {
          requireNamedScope(body);
          const { point: pointId, prefix: folder, exact: isExact, into, step, through, confirmed, after } = body;
          const request = {
            ...batchContextOf(exchange, grant, body),
            pointId,
            folder,
            isExact,
            into,
            step,
            through,
            confirmed: {
              destroyed: new Set(confirmed?.destroyedNames),
              published: new Set(confirmed?.publishedNames),
              upTo: confirmed?.upTo ?? 0,
            },
            after: after === undefined ? undefined : parseFileName(after),
            isDryRun: query.dryRun,
          };
          return sendSlowly(exchange, (signal) =>
            service.versions.revertToPoint({ ...request, signal }).then(pageJson),
          );
        },
      ),
  ];
}

function pointJson({ id, at }: { readonly id: string; readonly at: number }) {
  return { id, at: isoTime(at) };
}

function searchJson({ files, points, unknownPoints, next }: PointSearchPage): PointSearchJson {
  return {
    files: files.map(({ name, states }) => ({
      name,
      states: states.map(({ sizeBytes: size, sha256, change, mayBeDamaged, first, last }) => ({
        size,
        sha256,
        change,
        ...(mayBeDamaged && { mayBeDamaged }),
        first: pointJson(first),
        last: pointJson(last),
      })),
    })),
    points: points.map((point) => ({ ...pointJson(point), hasFiles: point.hasFiles, isDamaged: point.isDamaged })),
    unknownPoints: unknownPoints.map(pointJson),
    next: next ?? null,
  };
}

function pageJson(page: PointRevertPage): PointReverted {
  return {
    revertedNames: [...page.reverted],
    deletedNames: [...page.removed],
    destroyedNames: [...page.destroyed],
    publishedNames: [...page.published],
    unconfirmedNames: [...page.unconfirmed],
    refusedNames: [...page.refused],
    lostNames: [...page.lost],
    doubtfulNames: [...page.doubtful],
    busyNames: [...page.busy],
    buckets: page.buckets.map(({ name, restored, omitted }) => ({
      name,
      restored: [...restored],
      omitted: [...omitted],
    })),
    unguardedBuckets: [...page.unguardedBuckets],
    unchanged: page.unchanged.length,
    bytes: page.revertedBytes,
    upTo: page.upTo,
    next: page.next ?? null,
  };
}
