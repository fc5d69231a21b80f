/** JSON schemas of `/v1/requests/…`: recent failures, live requests, and the activity of the last hour. */

import { z } from "zod";

const count = z.int().nonnegative();
const text = (description: string) => z.string().nullable().meta({ description });

const recordFields = {
  at: z.iso.datetime().meta({ description: "When the request ended" }),
  requestId: z.string(),
  node: z.string(),
  api: z.enum(["http", "s3"]),
  client: text("The client of the caller, or else of the public folder; null if unknown"),
  caller: text("The user, key or client that the request named, if it exists; `operator` for the admin token"),
  address: z.string(),
  method: z.string(),
  operation: z.string().meta({ description: "An S3 operation, or a route of the HTTP API", example: "PutObject" }),
  name: text("The bucket, folder or file, starting with its bucket"),
  status: count.meta({ description: "0 if no response was sent" }),
  errorCode: text("S3's error code, or the problem type of the HTTP API"),
  reason: text("Why the request failed, in English"),
  receivedBytes: count,
  sentBytes: count,
  durationMs: z.number().nonnegative(),
};

export const requestRecord = z.object(recordFields).meta({ id: "RequestRecord" });
export type RequestRecordJson = z.infer<typeof requestRecord>;

export const failedRequest = z
  .object({
    ...recordFields,
    count: count.meta({ description: "How many similar failures this latest one stands for" }),
    firstAt: z.iso.datetime(),
  })
  .meta({ id: "FailedRequest" });
export type FailedRequestJson = z.infer<typeof failedRequest>;

const silentNodes = z.array(z.string()).meta({ description: "The nodes that did not answer" });

/** The response to `GET /v1/requests/failures`. */
export const recentFailures = z
  .object({ failures: z.array(failedRequest).meta({ description: "Newest first" }), silentNodes })
  .meta({ id: "RecentFailures" });
export type RecentFailuresJson = z.infer<typeof recentFailures>;

/** The response to `GET /v1/requests/live`. */
export const liveRequests = z
  .object({
    requests: z.array(requestRecord).meta({ description: "Oldest first" }),
    missed: count.meta({ description: "How many requests were dropped, because they came faster than they were read" }),
    cursor: z.string().meta({ description: "Send it with the next call, within ten seconds" }),
    silentNodes,
  })
  .meta({ id: "LiveRequests" });
export type LiveRequestsJson = z.infer<typeof liveRequests>;

const minute = z.object({
  at: z.iso.datetime(),
  requests: count,
  errors: count,
  receivedBytes: count,
  sentBytes: count,
});

/** The response to `GET /v1/requests/activity`. */
export const requestActivity = z
  .object({ minutes: z.array(minute).meta({ description: "The last 60, oldest first" }), silentNodes })
  .meta({ id: "RequestActivity" });
export type RequestActivityJson = z.infer<typeof requestActivity>;
