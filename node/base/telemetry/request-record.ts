/** The record of a finished request, and what nodes ask each other about their records. */

/** `client/wire/requests.ts` describes the fields. */
export interface RequestRecord {
  readonly at: string;
  readonly requestId: string;
  readonly node: string;
  readonly api: "http" | "s3";
  readonly client: string | null;
  readonly caller: string | null;
  readonly address: string;
  readonly method: string;
  readonly operation: string;
  readonly name: string | null;
  readonly status: number;
  readonly errorCode: string | null;
  readonly reason: string | null;
  readonly receivedBytes: number;
  readonly sentBytes: number;
  readonly durationMs: number;
}

/** The latest of `count` similar failures. */
export interface FailedRequest extends RequestRecord {
  readonly count: number;
  readonly firstAt: string;
}

/** A record must meet every condition that is given. */
export interface RecordFilter {
  readonly errors?: boolean | undefined;
  readonly bucket?: string | undefined;
  readonly caller?: string | undefined;
  readonly requestId?: string | undefined;
  readonly minDurationMs?: number | undefined;
}

/** A client's id, or undefined for all requests. */
export type RequestScope = string | undefined;

/** How far a listener has read on one node. */
export interface LivePosition {
  /** When the node started, and so began to number its requests. */
  readonly startedAtMs: number;
  readonly sequence: number;
}

export interface RequestTotals {
  readonly requests: number;
  readonly errors: number;
  readonly receivedBytes: number;
  readonly sentBytes: number;
}

export type RequestLogQuery = { readonly scope?: RequestScope } & (
  | { readonly type: "failures"; readonly filter: RecordFilter }
  | { readonly type: "live"; readonly filter: RecordFilter; readonly after?: LivePosition | undefined }
  | { readonly type: "activity"; readonly nowMs: number }
  | { readonly type: "uses" }
);

/** A use of a key or a client that the catalog does not have yet. */
export interface PendingUse {
  readonly keyId: string;
  readonly at: number;
}

export interface LivePage {
  readonly requests: readonly RequestRecord[];
  readonly missed: number;
  readonly position: LivePosition;
}

/** Has the field that the query's type names. */
export interface RequestLogResponse {
  readonly failures?: readonly FailedRequest[] | undefined;
  readonly live?: LivePage | undefined;
  /** One entry for each minute, oldest first. */
  readonly activity?: readonly RequestTotals[] | undefined;
  readonly uses?: readonly PendingUse[] | undefined;
}
