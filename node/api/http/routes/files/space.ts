/** HTTP routes that say what uses the space, and that free it of earlier versions and unfinished uploads. */

import {
  type CleanupRequest,
  type CleanupStep,
  cleanupRequest,
  cleanupStep,
  spacePage,
  spaceQuery,
} from "../../../../../client/wire/bucket.ts";
import { editQuery } from "../../../../../client/wire.ts";
import { parseFileName } from "../../../../catalog/model/names.ts";
import type { UploadEntry } from "../../../../service/multipart/list-uploads.ts";
import type { CleanupResult, CleanupScope } from "../../../../service/request/cleanup.ts";
import type { Service } from "../../../../service/service.ts";
import { cleanUpUploads } from "../../../../service/space/clean-up-uploads.ts";
import type { ApiOptions } from "../../../options.ts";
import { connectionStateOf } from "../../../request-context.ts";
import { batchContextOf } from "../../batch/batch-context.ts";
import { clientRoute } from "../../declare-route.ts";
import { partialMark } from "../../json/partial-mark.ts";
import { idempotencyHeader } from "../../openapi/common-schemas.ts";
import type { Route } from "../../route.ts";
import { requireNamedScope } from "../../whole-store.ts";

const inSteps = "Each request takes one step: repeat it with `asOf` and `after` until `next` is null";
const stepResult = "What this step deleted or, with `dryRun`, would delete";

export function spaceRoutes(options: ApiOptions): readonly Route[] {
  return [readRoute(options), versionsRoute(options), uploadsRoute(options)];
}

function readRoute({ service }: ApiOptions): Route {
  return clientRoute("readSpace", "get", "/v1/space", ["s3:ListBucketVersions"])
    .describe("Get the space that current files, earlier versions and unfinished uploads take in each top-level folder")
    .query(spaceQuery)
    .largeJson("One page of folders", spacePage, async ({ grant, query }) => {
      const mark = partialMark(grant, "");
      const page = await service.space.folders(grant, query.after, query.limit);
      const disks = service.space.disks(grant);
      const folders = (page?.folders ?? []).map(({ folder, current, versions, trash, uploads }) => {
        const earlier = { files: versions.files + trash.files, bytes: versions.bytes + trash.bytes };
        return { folder, current, earlier, uploads };
      });
      return { folders, isCounted: page !== undefined, ...(disks && { disks }), next: page?.next ?? null, ...mark };
    });
}

function versionsRoute({ service, config }: ApiOptions): Route {
  return clientRoute("cleanUpVersions", "post", "/v1/cleanups/versions", [
    "s3:ListBucketVersions",
    "s3:DeleteObjectVersion",
  ])
    .describe(`Permanently delete the earlier versions in a folder, except for locked ones. ${inSteps}`)
    .problems("invalid-name", "invalid-header")
    .headers(idempotencyHeader)
    .query(editQuery)
    .body(cleanupRequest, config.limits)
    .slowJson(stepResult, cleanupStep, async ({ exchange, grant, query, body }) => {
      if (body.skipSubfolders !== true) requireNamedScope(body);
      const scope = scopeOf(service, body, query.dryRun);
      const context = batchContextOf(exchange, grant, [body.prefix, body.skipSubfolders, body.asOf, body.after]);
      const after = body.after === undefined ? undefined : parseFileName(body.after);
      return stepJson(scope, await service.versions.cleanUp({ ...context, ...scope, after }));
    });
}

function uploadsRoute({ service, config }: ApiOptions): Route {
  return clientRoute("cleanUpUploads", "post", "/v1/cleanups/uploads", [
    "s3:AbortMultipartUpload",
    "s3:ListBucketMultipartUploads",
  ])
    .describe(`Abort the unfinished S3 multipart uploads to a folder, whoever started them. ${inSteps}`)
    .problems("invalid-name")
    .query(editQuery)
    .body(cleanupRequest, config.limits)
    .slowJson(stepResult, cleanupStep, async ({ exchange, grant, query, body }) => {
      if (body.skipSubfolders !== true) requireNamedScope(body);
      const scope = scopeOf(service, body, query.dryRun);
      const context = { ...connectionStateOf(exchange.response), grant };
      const after = body.after === undefined ? undefined : parseUploadCursor(body.after);
      const { next, ...sums } = await cleanUpUploads({ service, context }, scope, after);
      return stepJson(scope, { ...sums, next: next && `${next.id ?? ""}/${next.target}` });
    });
}

/** @throws {DepositoError} `invalid-name` */
function parseUploadCursor(cursor: string): UploadEntry {
  const [id, ...target] = cursor.split("/");
  return { id: id || undefined, target: parseFileName(target.join("/")) };
}

function scopeOf(service: Service, { prefix, skipSubfolders, asOf }: CleanupRequest, isDryRun: boolean): CleanupScope {
  const [index, at] = asOf?.split("-").map(Number) ?? [];
  const moment = index === undefined || at === undefined ? service.space.now() : { index, at };
  return { prefix, skipsSubfolders: skipSubfolders === true, asOf: moment, isDryRun };
}

function stepJson({ asOf }: CleanupScope, { next, ...sums }: CleanupResult<string>): CleanupStep {
  return { ...sums, asOf: `${asOf.index}-${asOf.at}`, next: next ?? null };
}
