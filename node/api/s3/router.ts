/**
 * The routing table of the S3 API. Picks the operation for a request from its method, its target (bucket or object) and
 * its subresource, such as `?acl`. A subresource is a query parameter that addresses something other than the bucket or
 * object itself. An unlisted one is rejected, so that it is never mistaken for a plain read or write.
 */

import type { IncomingMessage } from "node:http";
import { invalidBucketName, S3Error } from "../../s3-format/errors.ts";
import { hasBody, skipBody } from "../transfer/unused-body.ts";
import { admitAction, type Declaration } from "./auth/admit-action.ts";
import type { Operation, S3Exchange } from "./exchange.ts";
import { completeUpload } from "./multipart/complete.ts";
import { copyPart, getParts, putPart } from "./multipart/parts.ts";
import { abortUpload, createUpload, listUploads } from "./multipart/uploads.ts";
import { encryptionHeaders } from "./object/encryption.ts";
import { checkLockHeaders } from "./object/lock.ts";
import { versionFacts } from "./object/versions.ts";
import { getAcl, prepareObjectAcl, putAcl } from "./operations/acl.ts";
import { deleteBucket, getLocation, headBucket, listBuckets } from "./operations/bucket/buckets.ts";
import { getBucketCors, putBucketCors } from "./operations/bucket/cors.ts";
import { createBucket } from "./operations/bucket/create-bucket.ts";
import { deleteBucketEncryption, getBucketEncryption, putBucketEncryption } from "./operations/bucket/encryption.ts";
import { deleteLifecycle, getLifecycle, putLifecycle } from "./operations/bucket/lifecycle.ts";
import { listen } from "./operations/bucket/listen.ts";
import { getBucketLock, putBucketLock } from "./operations/bucket/lock.ts";
import { getNotification, putNotification } from "./operations/bucket/notification.ts";
import { deleteBucketPolicy, getBucketPolicy, getPolicyStatus, putBucketPolicy } from "./operations/bucket/policy.ts";
import { deleteSetting } from "./operations/bucket/settings.ts";
import {
  deleteMissingSetting,
  fixedSettings,
  getDefaultSetting,
  getMissingSetting,
  ownershipControls,
  publicAccessBlock,
} from "./operations/bucket/simple-settings.ts";
import { getVersioning, putVersioning } from "./operations/bucket/versioning.ts";
import { deleteWebsite, getWebsite, putWebsite } from "./operations/bucket/website.ts";
import { copyObject } from "./operations/object/copy-object.ts";
import { deleteObject, deleteObjects } from "./operations/object/delete-objects.ts";
import { getObject } from "./operations/object/get-object.ts";
import { getObjectAttributes } from "./operations/object/get-object-attributes.ts";
import { listObjects, listObjectsV2 } from "./operations/object/list-objects.ts";
import { listVersions } from "./operations/object/list-versions.ts";
import { putObject } from "./operations/object/put-object.ts";
import { getLegalHold, getRetention, putLegalHold, putRetention } from "./operations/object/retention.ts";
import { deleteTagging, getBucketTagging, getTagging, putBucketTagging, putTagging } from "./operations/tagging.ts";
import { refuseUnsupportedHeaders, unsupportedSubresource } from "./operations/unsupported.ts";
import { adoptLinkedHeaders } from "./request/presigned-headers.ts";
import { findSubresource } from "./request/subresource.ts";
import { type DeclaredOperation, dropEmptyHeaders, refuseUnreadInputs } from "./request/unread-inputs.ts";
import {
  type BucketRoute,
  type ByRoute,
  bucketActions,
  listBucketsActions,
  listenToAllActions,
  type ObjectRoute,
  objectActions,
} from "./route-actions.ts";
import { bucketInputs, type Inputs, listBucketsInputs, listenInputs, objectInputs } from "./route-inputs.ts";

interface RoutedOperation {
  /** The route label in metrics. */
  readonly route: string;
  readonly run: Operation;
}

/** Headers that only the given route supports. `refuseUnsupportedHeaders` rejects them on other routes. */
const objectHeaders: ByRoute<ObjectRoute, readonly string[]> = {
  "DELETE ": ["x-amz-if-match-size", "x-amz-if-match-last-modified-time"],
  "PUT ": encryptionHeaders,
  "POST uploads": encryptionHeaders,
  "PUT uploadId": ["x-amz-copy-source-range", ...encryptionHeaders],
  "POST uploadId": encryptionHeaders,
  // Some libraries repeat the upload's headers when they abort it.
  "DELETE uploadId": encryptionHeaders,
};
const bucketHeaders: ByRoute<BucketRoute, readonly string[]> = {};

const bucketRoutes = buildRoutes("/{bucket}", bucketActions, bucketInputs, bucketHeaders, {
  "GET ": listObjects,
  "GET list-type": listObjectsV2,
  "GET versions": listVersions,
  "GET location": getLocation,
  "GET uploads": listUploads,
  "GET events": listen,
  "HEAD ": headBucket,
  "PUT ": createBucket,
  "DELETE ": deleteBucket,
  "POST delete": deleteObjects,
  "GET acl": getAcl,
  "PUT acl": putAcl,
  "GET versioning": getVersioning,
  "PUT versioning": putVersioning,
  "GET logging": getDefaultSetting("BucketLoggingStatus"),
  "GET notification": getNotification,
  "PUT notification": putNotification,
  "GET accelerate": getDefaultSetting("AccelerateConfiguration"),
  "GET requestPayment": getDefaultSetting("RequestPaymentConfiguration", { Payer: "BucketOwner" }),
  "GET tagging": getBucketTagging,
  "PUT tagging": putBucketTagging,
  "DELETE tagging": deleteSetting("tags"),
  "GET lifecycle": getLifecycle,
  "PUT lifecycle": putLifecycle,
  "DELETE lifecycle": deleteLifecycle,
  "GET policy": getBucketPolicy,
  "PUT policy": putBucketPolicy,
  "DELETE policy": deleteBucketPolicy,
  "GET policyStatus": getPolicyStatus,
  "GET cors": getBucketCors,
  "PUT cors": putBucketCors,
  "DELETE cors": deleteSetting("cors"),
  "GET encryption": getBucketEncryption,
  "PUT encryption": putBucketEncryption,
  "DELETE encryption": deleteBucketEncryption,
  "GET website": getWebsite,
  "PUT website": putWebsite,
  "DELETE website": deleteWebsite,
  "GET replication": getMissingSetting(
    "ReplicationConfigurationNotFoundError",
    "The replication configuration was not found",
  ),
  "GET object-lock": getBucketLock,
  "PUT object-lock": putBucketLock,
  ...publicAccessBlock,
  ...ownershipControls,
  ...fixedSettings,
  "DELETE replication": deleteMissingSetting,
});

const objectRoutes = buildRoutes("/{bucket}/{key}", objectActions, objectInputs, objectHeaders, {
  "GET ": getObject,
  "HEAD ": getObject,
  "PUT ": withLockAndAclChecks((options, exchange) =>
    exchange.request.headers["x-amz-copy-source"] === undefined
      ? putObject(options, exchange)
      : withoutBody(copyObject)(options, exchange),
  ),
  "DELETE ": deleteObject,
  "POST uploads": withLockAndAclChecks(withoutBody(createUpload)),
  "PUT uploadId": (options, exchange) =>
    exchange.request.headers["x-amz-copy-source"] === undefined
      ? putPart(options, exchange)
      : withoutBody(copyPart)(options, exchange),
  "GET uploadId": getParts,
  "POST uploadId": completeUpload,
  "DELETE uploadId": abortUpload,
  "GET acl": getAcl,
  "PUT acl": putAcl,
  "GET attributes": getObjectAttributes,
  "GET tagging": getTagging,
  "PUT tagging": putTagging,
  "DELETE tagging": deleteTagging,
  "GET retention": getRetention,
  "PUT retention": putRetention,
  "GET legal-hold": getLegalHold,
  "PUT legal-hold": putLegalHold,
});

const listBucketsRoute: RoutedOperation = {
  route: "s3 GET /",
  run: admitted(
    listBucketsActions,
    { parameters: listBucketsInputs, description: "GET /", subresource: "" },
    listBuckets,
  ),
};

const listenToAllRoute: RoutedOperation = {
  route: "s3 GET /?events",
  run: admitted(
    listenToAllActions,
    { parameters: listenInputs, description: "GET /?events", subresource: "events" },
    listen,
  ),
};

function buildRoutes<Route extends string>(
  path: string,
  declarations: Readonly<Record<Route, Declaration>>,
  inputs: ByRoute<NoInfer<Route>, Inputs>,
  supportedHeaders: ByRoute<NoInfer<Route>, readonly string[]>,
  operations: ByRoute<NoInfer<Route>, Operation>,
): ReadonlyMap<string, RoutedOperation> {
  return new Map(
    (Object.entries(operations) as [Route, Operation][]).map(([routeKey, operation]) => {
      const [method = "", subresource = ""] = routeKey.split(" ");
      const run = method === "DELETE" ? withoutBody(operation) : operation;
      const description = `${method} ${path}${subresource === "" ? "" : `?${subresource}`}`;
      const route = `s3 ${description}`;
      const checked: Operation = (options, exchange) => {
        refuseUnsupportedHeaders(exchange.request.headers, supportedHeaders[routeKey]);
        return run(options, exchange);
      };
      const reads = { parameters: inputs[routeKey] ?? [], description, subresource };
      const isRead = method === "GET" || method === "HEAD";
      return [routeKey, { route, run: admitted(declarations[routeKey], reads, isRead ? run : checked) }];
    }),
  );
}

function admitted(declaration: Declaration, reads: DeclaredOperation, operation: Operation): Operation {
  return (options, exchange) => {
    dropEmptyHeaders(exchange.request.headers);
    admitAction(exchange, declaration, exchange.request.headers, versionFacts(options, exchange));
    refuseUnreadInputs(exchange, reads);
    adoptLinkedHeaders(exchange, reads.parameters);
    return operation(options, exchange);
  };
}

/** For a change that reads no body. */
function withoutBody(operation: Operation): Operation {
  return async (options, exchange) => {
    if (hasBody(exchange.request)) await skipBody(exchange, options.config.limits.uploadIdleMs);
    await operation(options, exchange);
  };
}

function withLockAndAclChecks(operation: Operation): Operation {
  return (options, exchange) => {
    checkLockHeaders(options, exchange, exchange.request.headers);
    const run = () => operation(options, exchange);
    return prepareObjectAcl(options, exchange, exchange.request.headers)?.then(run) ?? run();
  };
}

/** @throws {S3Error} `NotImplemented`, `MethodNotAllowed`, `InvalidBucketName` */
export function routeRequest({
  request: { method = "" },
  query,
  bucket,
  key,
}: Pick<S3Exchange, "query" | "bucket" | "key"> & {
  readonly request: Pick<IncomingMessage, "method">;
}): RoutedOperation {
  // Clients that are configured without a bucket send `//key`. They must not mistake the bucket list for their object.
  if (bucket === "" && key !== "") throw invalidBucketName(bucket);
  if (bucket === "") {
    if (method === "GET" && query.has("events")) return listenToAllRoute;
    if (method === "GET" || method === "HEAD") return listBucketsRoute;
    throw new S3Error("MethodNotAllowed", "The specified method is not allowed against this resource.");
  }
  const subresource = findSubresource(method, query);
  const routeKey = `${method} ${subresource}`;
  const operation = (key === "" ? bucketRoutes : objectRoutes).get(routeKey);
  if (operation !== undefined) return operation;
  const description = subresource === "" ? method : `${method} ?${subresource}`;
  throw unsupportedSubresource(`${description} of ${key === "" ? "/{bucket}" : "/{bucket}/{key}"}`, subresource);
}
