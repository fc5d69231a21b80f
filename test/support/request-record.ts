/** Builds the record of a request. */
import type { RequestRecord } from "../../node/base/telemetry/request-record.ts";

/** A 404, unless `fields` say otherwise. */
export function requestRecord(fields: Partial<RequestRecord> = {}): RequestRecord {
  return {
    at: "2026-01-01T00:00:00.000Z",
    requestId: "id",
    node: "n1",
    api: "s3",
    client: "shop",
    caller: "app",
    address: "192.0.2.1",
    method: "GET",
    operation: "GetObject",
    name: "photos/cat.jpg",
    status: 404,
    errorCode: "NoSuchKey",
    reason: "no such file",
    receivedBytes: 1,
    sentBytes: 2,
    durationMs: 1.5,
    ...fields,
  };
}
