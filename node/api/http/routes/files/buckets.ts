/**
 * HTTP routes to list, create, configure and delete buckets. A bucket's trash is no setting of its own: it is the period of its
 * folder's rules, so a bucket cannot report a trash that it lacks.
 */

import { z } from "zod";
import { bucketNameRule, isBucketName, suggestBucketName } from "../../../../../client/base/bucket-names.ts";
import {
  type Bucket,
  type BucketDetails,
  type BucketEdit,
  bucket,
  bucketDetails,
  bucketEdit,
  bucketEditPlan,
  bucketPage,
  bucketsQuery,
  newBucket,
} from "../../../../../client/wire/bucket.ts";
import { DepositoError } from "../../../../base/errors.ts";
import type { BucketChange } from "../../../../catalog/folders/folder.ts";
import { type FileName, parseFileName } from "../../../../catalog/model/names.ts";
import { restorableMsOf } from "../../../../catalog/tables/rules.ts";
import { dayMs } from "../../../../service/folders/lifecycle/folder-rules.ts";
import type { Grant } from "../../../../service/request/grant.ts";
import { refusalOf, requireConfigure } from "../../../../service/request/permissions.ts";
import type { Service } from "../../../../service/service.ts";
import { creationTimeOf, type ListedBucket, listBucketPage } from "../../../bucket-listing.ts";
import { isoTime } from "../../../iso-time.ts";
import type { ApiOptions } from "../../../options.ts";
import { requestContextOf } from "../../../request-context.ts";
import { jsonArray } from "../../../transfer/long-json.ts";
import { clientRoute } from "../../declare-route.ts";
import { backupField } from "../../json/backup-json.ts";
import { partialMark } from "../../json/partial-mark.ts";
import { idempotencyHeader } from "../../openapi/common-schemas.ts";
import { restOfPath } from "../../path-parameters.ts";
import type { Route } from "../../route.ts";
import { idlePeriodMs } from "../cluster/settings.ts";

const path = "/v1/buckets";
export const bucketParameter = restOfPath(bucket.shape.name, (text) => ({ name: parseBucketName(text) }));
const folderParameter = restOfPath(z.string().meta({ description: "The folder's name, without `/`" }), (name) => ({
  name,
}));

export function bucketRoutes(options: ApiOptions): readonly Route[] {
  return [
    listRoute(options),
    showRoute(options),
    createRoute(options),
    editRoute(options),
    planRoute(options),
    deleteRoute(options),
  ];
}

function listRoute({ service }: ApiOptions): Route {
  return clientRoute("listBuckets", "get", path, ["s3:ListBucket"])
    .describe("List the buckets: the top-level folders that S3 lists")
    .query(bucketsQuery)
    .longJson("One page of buckets", bucketPage, async ({ grant, query }) => {
      const { search, after, limit } = query;
      const { buckets, next } = await listBucketPage(service, grant, { prefix: "", search, after, limit });
      return {
        buckets: jsonArray(buckets, (each) => bucketJson(service, grant, each)),
        next: next ?? null,
        ...partialMark(grant.ofBucketNames(), ""),
      };
    });
}

function showRoute({ service }: ApiOptions): Route {
  return clientRoute("getBucket", "get", `${path}/{name}`, ["s3:ListBucket"])
    .describe("Read a bucket's settings")
    .problems("invalid-name", "bucket-not-found")
    .parameter(bucketParameter)
    .json(200, "The bucket", bucketDetails, async ({ grant, name }) =>
      detailsJson(service, grant, await findBucket(service, grant, name)),
    );
}

function editRoute({ service, config }: ApiOptions): Route {
  return clientRoute("editBucket", "patch", `${path}/{name}`, ["s3:PutBucketPolicy", "s3:PutLifecycleConfiguration"])
    .describe("Change a bucket's settings. That needs the right to configure it, and for the quota full access")
    .problems("invalid-name", "invalid-header", "precondition-failed", "bucket-not-found")
    .headers(idempotencyHeader)
    .parameter(bucketParameter)
    .body(bucketEdit, config.limits)
    .json(200, "The bucket", bucketDetails, async ({ exchange, grant, name, body }) => {
      const folder = parseFileName(`${name}/`);
      const change = changeOf(body);
      // Checked first, so that the refusal does not depend on whether the bucket exists.
      service.buckets.requireRights(grant, folder, change);
      const found = await findBucket(service, grant, name);
      const request = { name: folder, operation: "set", fingerprint: JSON.stringify(change) } as const;
      await service.buckets.set(grant, folder, change, requestContextOf(exchange, grant, request));
      return detailsJson(service, grant, found);
    });
}

/** Not a `dryRun` of the edit, whose released response has only one type. */
function planRoute({ service, config }: ApiOptions): Route {
  return clientRoute("planBucketEdit", "post", "/v1/bucket-plans/{name}", [
    "s3:PutBucketPolicy",
    "s3:PutLifecycleConfiguration",
  ])
    .describe("Count what a change of a bucket's settings would delete now. Changes nothing")
    .problems("invalid-name", "bucket-not-found")
    .parameter(bucketParameter)
    .body(bucketEdit, config.limits)
    .slowJson("What would be deleted", bucketEditPlan, async ({ grant, name, body }) => {
      const plan = await service.buckets.plan(grant, `${name}/`, changeOf(body));
      await findBucket(service, grant, name);
      return plan;
    });
}

/** The period cannot be removed, because the store's own may be shorter, and would then abort uploads. */
function changeOf({ minioKeys, idleUploadsDays, quotaBytes }: BucketEdit): BucketChange {
  const change = {
    ...(minioKeys !== undefined && { hasMinioKeys: minioKeys || null }),
    ...(idleUploadsDays !== undefined && { idleUploadsMs: idlePeriodMs(idleUploadsDays) }),
    ...(quotaBytes !== undefined && { quotaBytes }),
  };
  if (Object.keys(change).length > 0) return change;
  throw new DepositoError("invalid-body", "name a setting to change: minioKeys, idleUploadsDays or quotaBytes");
}

/** @throws {DepositoError} `forbidden`, `bucket-not-found` */
export async function findBucket(service: Service, grant: Grant, name: string): Promise<ListedBucket> {
  const folder = `${name}/`;
  if (grant.access.reach("any", folder) === "none") throw refusalOf(grant, "list", folder, "not see this bucket");
  const createdAt = await creationTimeOf(service, grant, folder);
  if (createdAt === undefined) throw new DepositoError("bucket-not-found", `there is no bucket named ${name}`);
  return { name, createdAt };
}

function createRoute({ service, config }: ApiOptions): Route {
  return clientRoute("createBucket", "put", `${path}/{name}`, ["s3:CreateBucket", "s3:PutLifecycleConfiguration"])
    .describe("Create a bucket unless it exists, and give it a trash. A trash needs the right to change its rules")
    .problems("invalid-name", "invalid-header", "precondition-failed", "limit-reached", "bucket-not-found")
    .headers(idempotencyHeader)
    .parameter(bucketParameter)
    .body(newBucket, { ...config.limits, isOptional: true })
    .json(200, "The bucket", bucket, async ({ exchange, grant, name, body }) => {
      const folder = parseFileName(`${name}/`);
      const { trashDays = 0 } = body;
      const trashMs = Math.round(trashDays * dayMs);
      const step = (stepName: string) =>
        requestContextOf(exchange, grant, {
          name: parseFileName(`buckets/${folder}${stepName}`),
          operation: "set",
          fingerprint: String(trashMs),
        });
      const rulesNow = () => service.rules.of({ clientId: grant.clientId, name: folder });
      // Checked first, so that a refusal leaves no bucket behind.
      if (restorableMsOf(rulesNow()) < trashMs) requireConfigure(grant, folder, "give a bucket a trash");
      await service.buckets.create(grant, folder, {}, step("creation"));
      const createdAt = await creationTimeOf(service, grant, folder);
      if (createdAt === undefined)
        throw new DepositoError("bucket-not-found", `${name} was created, and another request has deleted it since`);
      await service.rules.lengthenTrash(grant, folder, trashMs, step("trash")).catch(reportMissingTrash);
      return bucketJson(service, grant, { name, createdAt });
    });
}

function reportMissingTrash(error: unknown): never {
  if (!(error instanceof DepositoError)) throw error;
  const message = `the bucket exists, but may lack the requested trash: ${error.message}`;
  throw new DepositoError(error.code, message, { cause: error });
}

function deleteRoute({ service }: ApiOptions): Route {
  return clientRoute("deleteBucket", "delete", `${path}/{name}`, ["s3:DeleteBucket"])
    .describe("Delete an empty bucket or other top-level folder, with its settings. Its trash keeps its period")
    .problems("invalid-name", "invalid-header", "precondition-failed", "bucket-not-found", "bucket-not-empty")
    .headers(idempotencyHeader)
    .parameter(folderParameter)
    .empty("The bucket was deleted", async ({ exchange, grant, name }) => {
      if (name.includes("/")) throw new DepositoError("invalid-name", "name a top-level folder, without any '/'");
      const folder = parseFileName(`${name}/`);
      const context = requestContextOf(exchange, grant, { name: folder, operation: "set", fingerprint: "deletion" });
      const isRetry = service.buckets.wasApplied(context);
      // A key without the right is refused by the service, and does not learn whether the bucket exists.
      const isMissing =
        grant.may("bucket", folder) && (await creationTimeOf(service, grant.ofClient(), folder)) === undefined;
      if (isMissing && !isRetry) throw new DepositoError("bucket-not-found", `there is no bucket named ${name}`);
      const whenEmpty = () => refuseUnfinishedUploads(service, grant.ofClient(), folder);
      if (!(await service.buckets.remove(grant, folder, { ...context, whenEmpty })))
        throw new DepositoError("bucket-not-empty", `${name} still has files or S3 versions: delete them first`);
    });
}

/**
 * This API does not show S3's multipart uploads, so its caller cannot have meant to abort one.
 * @throws {DepositoError} `bucket-not-empty`
 */
export async function refuseUnfinishedUploads(service: Service, grant: Grant, folder: FileName): Promise<void> {
  if (await service.multipart.hasOpenUpload(grant, folder))
    throw new DepositoError(
      "bucket-not-empty",
      `an S3 upload to ${folder} is unfinished: abort it, or delete the bucket through S3, which aborts it`,
    );
}

/** @throws {DepositoError} `invalid-name` */
export function parseBucketName(name: string): string {
  if (isBucketName(name)) return name;
  throw new DepositoError(
    "invalid-name",
    `that cannot be a bucket's name: use ${bucketNameRule}, such as ${suggestBucketName(name)}`,
  );
}

function detailsJson(service: Service, grant: Grant, listed: ListedBucket): BucketDetails {
  const folder = `${listed.name}/`;
  const { hasMinioKeys, quotaBytes = null } = service.buckets.settings(grant, folder);
  return {
    ...bucketJson(service, grant, listed),
    minioKeys: hasMinioKeys === true,
    idleUploadsDays: service.buckets.idleUploadsMs(grant, folder) / dayMs,
    quotaBytes,
  };
}

function bucketJson(service: Service, grant: Grant, { name, createdAt }: ListedBucket): Bucket {
  const folder = parseFileName(`${name}/`);
  const rules = service.rules.of({ clientId: grant.clientId, name: folder });
  const totals = service.bucketTotals(grant, folder);
  const usage = totals && {
    ...totals.current,
    replicaBytes: totals.replicaBytes,
    folderMarkers: totals.folderMarkers,
    s3Versions: totals.versions,
    trash: totals.trash,
    uploadBytes: totals.uploads.bytes,
  };
  return {
    name,
    createdAt: isoTime(createdAt),
    trashDays: restorableMsOf(rules) / dayMs,
    ...(usage && { usage, quotaBytes: service.buckets.settings(grant, folder).quotaBytes ?? null }),
    ...backupField(service.backupStatus(grant, folder)),
  };
}
