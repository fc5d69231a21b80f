/** Prepares the records of requests for storage in memory, and filters them. */

import type { RecordFilter, RequestRecord } from "../../base/telemetry/request-record.ts";

const maxTextLength = 2000;
const recordOverheadBytes = 400;

export interface StoredRecord {
  readonly record: RequestRecord;
  /** An estimate of the record's memory. */
  readonly sizeBytes: number;
}

/** Copies the record, because a substring keeps the whole header or URL alive from which it was cut. */
export function toStored(record: RequestRecord): StoredRecord {
  const json = JSON.stringify({ ...record, name: truncate(record.name), reason: truncate(record.reason) });
  return { record: JSON.parse(json) as RequestRecord, sizeBytes: recordOverheadBytes + 2 * json.length };
}

function truncate(text: string | null): string | null {
  return text === null || text.length <= maxTextLength ? text : `${text.slice(0, maxTextLength).toWellFormed()}…`;
}

/** A request can also end without a response, or fail after it has sent status 200. */
export function hasFailed({ status, errorCode }: RequestRecord): boolean {
  return status === 0 || status >= 400 || errorCode !== null;
}

export function bucketOfRecord({ name }: RequestRecord): string | undefined {
  return name?.split("/", 1)[0];
}

export function matchesFilter(record: RequestRecord, filter: RecordFilter): boolean {
  const { errors, bucket, caller, requestId, minDurationMs = 0 } = filter;
  return (
    (errors !== true || hasFailed(record)) &&
    (bucket === undefined || bucket === bucketOfRecord(record)) &&
    (caller === undefined || caller === record.caller) &&
    (requestId === undefined || requestId === record.requestId) &&
    record.durationMs >= minDurationMs
  );
}
