/**
 * HTTP routes to list, create and delete buckets. A bucket's trash is no setting of its own: it is the period of its
 * folder's rules, so a bucket cannot report a trash that it lacks.
 */

import { z } from "zod";
import { bucketNameRule, isBucketName, suggestBucketName } from "../../../../../client/base/bucket-names.ts";
import {
  type Bucket,
  type BucketPage,
  bucket,
  bucketPage,
  bucketsQuery,
  newBucket,
} from "../../../../../client/bucket-wire.ts";
import { DepositoError } from "../../../../base/errors.ts";
import { type FileName, parseFileName } from "../../../../catalog/model/names.ts";
import { trashMsOf } from "../../../../service/folders/trash.ts";
import type { Grant } from "../../../../service/request/grant.ts";
import { requireConfigure } from "../../../../service/request/permissions.ts";
import type { Service } from "../../../../service/service.ts";
import { creationTimeOf, type ListedBucket, listBucketPage } from "../../../bucket-listing.ts";
import type { Exchange } from "../../../exchange.ts";
import { isoTime } from "../../../iso-time.ts";
import type { ApiOptions } from "../../../options.ts";
import { requestContextOf } from "../../../request-context.ts";
import { percentDecode } from "../../../request-target.ts";
import { sendCompressedJson, sendEmpty, sendJson } from "../../../response.ts";
import { jsonBody, readJson } from "../../json-body.ts";
import { idempotencyHeader, jsonResponse } from "../../openapi/common-schemas.ts";
import type { Route } from "../../route.ts";
import { readQuery } from "../../validation.ts";

const path = "/v1/buckets";
const dayMs = 86_400_000;

/** `GET /v1/buckets`; `PUT` and `DELETE /v1/buckets/{name}`. */
export function bucketRoutes(options: ApiOptions): readonly Route[] {
  return [listRoute(options), createRoute(options), deleteRoute(options)];
}

function listRoute({ service }: ApiOptions): Route {
  return {
    method: "get",
    path,
    auth: "client",
    doc: {
      summary: "List the buckets: the top-level folders that S3 lists",
      request: { query: bucketsQuery },
      responses: { 200: jsonResponse("One page of buckets", bucketPage) },
    },
    async handle(exchange, grant) {
      const { after, limit } = readQuery(exchange, bucketsQuery);
      const { buckets, next } = await listBucketPage(service, grant, { prefix: "", after, limit });
      const json: BucketPage = { buckets: buckets.map((each) => bucketJson(service, grant, each)), next: next ?? null };
      sendCompressedJson(exchange, json);
    },
  };
}

function createRoute({ service, config }: ApiOptions): Route {
  return {
    method: "put",
    path: `${path}/{name}`,
    auth: "client",
    doc: {
      summary: "Create a bucket unless it exists, and give it a trash. A trash needs the right to change its rules",
      request: {
        params: z.object({ name: bucket.shape.name }),
        headers: idempotencyHeader,
        body: { ...jsonBody(newBucket), required: false },
      },
      responses: { 200: jsonResponse("The bucket", bucket) },
      problems: ["invalid-name", "invalid-header", "precondition-failed", "limit-reached", "bucket-not-found"],
    },
    async handle(exchange, grant) {
      const name = nameOf(exchange);
      if (!isBucketName(name))
        throw new DepositoError(
          "invalid-name",
          `that cannot be a bucket's name: use ${bucketNameRule}, such as ${suggestBucketName(name)}`,
        );
      const folder = parseFileName(`${name}/`);
      const { trashDays = 0 } = await readJson(exchange, newBucket, { ...config.limits, isOptional: true });
      const trashMs = Math.round(trashDays * dayMs);
      const step = (stepName: string) =>
        requestContextOf(exchange, grant, {
          name: parseFileName(`buckets/${folder}${stepName}`),
          operation: "set",
          fingerprint: String(trashMs),
        });
      const rulesNow = () => service.rules.of({ clientId: grant.clientId, name: folder });
      // Checked first, so that a refusal leaves no bucket behind.
      if (trashMsOf(rulesNow()) < trashMs) requireConfigure(grant, folder, "give a bucket a trash");
      await service.buckets.create(grant, folder, {}, { ...step("creation"), step });
      const createdAt = await creationTimeOf(service, grant, folder);
      if (createdAt === undefined)
        throw new DepositoError("bucket-not-found", `${name} was created, and another request has deleted it since`);
      await service.rules.lengthenTrash(grant, folder, trashMs, step("trash")).catch(reportMissingTrash);
      sendJson(exchange, 200, bucketJson(service, grant, { name, createdAt }));
    },
  };
}

function reportMissingTrash(error: unknown): never {
  if (!(error instanceof DepositoError)) throw error;
  const message = `the bucket exists, but may lack the requested trash: ${error.message}`;
  throw new DepositoError(error.code, message, { cause: error });
}

function deleteRoute({ service }: ApiOptions): Route {
  return {
    method: "delete",
    path: `${path}/{name}`,
    auth: "client",
    doc: {
      summary: "Delete an empty bucket or other top-level folder, with its settings. Its trash keeps its period",
      request: {
        params: z.object({ name: z.string().meta({ description: "The folder's name, without `/`" }) }),
        headers: idempotencyHeader,
      },
      responses: { 204: { description: "The bucket was deleted" } },
      problems: ["invalid-name", "invalid-header", "precondition-failed", "bucket-not-found", "bucket-not-empty"],
    },
    async handle(exchange, grant) {
      const name = nameOf(exchange);
      if (name.includes("/")) throw new DepositoError("invalid-name", "name a top-level folder, without any '/'");
      const folder = parseFileName(`${name}/`);
      const context = requestContextOf(exchange, grant, { name: folder, operation: "set", fingerprint: "deletion" });
      const isRetry = service.buckets.wasCreated(context);
      // A key without the right is refused by the service, and does not learn whether the bucket exists.
      const isMissing =
        grant.may("bucket", folder) && (await creationTimeOf(service, grant.ofClient(), folder)) === undefined;
      if (isMissing && !isRetry) throw new DepositoError("bucket-not-found", `there is no bucket named ${name}`);
      const whenEmpty = () => refuseUnfinishedUploads(service, grant.ofClient(), folder);
      if (!(await service.buckets.remove(grant, folder, { ...context, whenEmpty })))
        throw new DepositoError("bucket-not-empty", `${name} still has files or S3 versions: delete them first`);
      sendEmpty(exchange, 204);
    },
  };
}

/**
 * This API does not show S3's multipart uploads, so its caller cannot have meant to abort one.
 * @throws {DepositoError} `bucket-not-empty`
 */
async function refuseUnfinishedUploads(service: Service, grant: Grant, folder: FileName): Promise<void> {
  if (await service.multipart.hasOpenUpload(grant, folder))
    throw new DepositoError(
      "bucket-not-empty",
      `an S3 upload to ${folder} is unfinished: abort it, or delete the bucket through S3, which aborts it`,
    );
}

function nameOf({ target }: Exchange): string {
  return percentDecode(target.path.slice(`${path}/`.length), "invalid-name");
}

function bucketJson(service: Service, { clientId }: Grant, { name, createdAt }: ListedBucket): Bucket {
  const rules = service.rules.of({ clientId, name: parseFileName(`${name}/`) });
  return { name, createdAt: isoTime(createdAt), trashDays: trashMsOf(rules) / dayMs };
}
