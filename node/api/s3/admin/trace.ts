/** The call behind `mc admin trace`: one line of JSON for each request. mc applies most of its filters itself. */

import { z } from "zod";
import { parseGoDurationMs } from "../../../../client/base/go-duration.ts";
import type { RequestFilter } from "../../../../client/base/request-filter.ts";
import { escapeUnprintable } from "../../../../client/display/invisible-characters.ts";
import type { LiveRequestsJson, RequestRecordJson } from "../../../../client/wire/requests.ts";
import { DepositoError } from "../../../base/errors.ts";
import { S3Error } from "../../../s3-format/errors.ts";
import { isoTime } from "../../iso-time.ts";
import { minioNameOf } from "../minio-compat.ts";
import { type AdminCalls, type AdminRequest, adminCall } from "./call.ts";

/** Bits of MinIO's trace types. mc prints the message of a `bootstrap` entry, and expects no request in it. */
const traceTypes = { s3: 1 << 2, bootstrap: 1 << 12 };
const pollMs = 250;
const format = { opening: "", keepAlive: { text: " ", everyMs: 5000 }, breaksAtEnd: false };

const flag = z.enum(["true", "false"]).optional();
const duration = z
  .string()
  .transform(parseGoDurationMs)
  .pipe(z.number({ error: "must be a duration, such as 500ms" }))
  .optional();
const types = z
  .string()
  .regex(/^\d{1,20}$/)
  .optional();
const query = { err: flag, s3: flag, all: flag, types, threshold: duration, "threshold-ttfb": duration };

export const traceCalls: AdminCalls = {
  // Clients send a field for each of MinIO's trace types, and new releases know more of them.
  "GET trace": adminCall({ query, ignoresOtherFields: true, isStream: true }, async (request, fields) => {
    const mask = BigInt(fields.types ?? 0);
    const asksForS3 = mask === 0n ? fields.s3 !== "false" : (mask & BigInt(traceTypes.s3)) !== 0n;
    if (!asksForS3 && fields.all !== "true")
      throw new S3Error("NotImplemented", "only requests are traced: leave out --call, or use deposito status --jobs");
    if (fields["threshold-ttfb"])
      throw new S3Error("NotImplemented", "the time to the first byte is not traced: use --response-duration");
    await streamRequests(request, { errors: fields.err === "true", minDurationMs: fields.threshold });
  }),
};

async function streamRequests({ options, grant, serveStream }: AdminRequest, filter: RequestFilter): Promise<void> {
  const { service, clock, logger } = options;
  const scope = service.requests.scopeOf(grant);
  // An administrator who is demoted keeps valid credentials.
  const isAuthorized = () => {
    try {
      return service.isValid(grant) && service.requests.scopeOf(grant) === scope;
    } catch (error) {
      if (error instanceof DepositoError) return false;
      throw error;
    }
  };
  // The nodes record from here on, so a request that follows the response's header is in the stream.
  const first = await service.requests.live(scope, filter);
  serveStream({ ...format, share: grant.share, isAuthorized }, ({ send, end }) => {
    let isOpen = true;
    const fail = (error: unknown) => {
      logger.warn({ err: error }, "a trace of requests has ended early");
      end();
    };
    const forward = (page: LiveRequestsJson, previous?: LiveRequestsJson): void => {
      const notices = gapsOf(page, previous).map((message) => noticeEntry(message, clock.wallMs()));
      const entries = [...notices, ...page.requests.map(requestEntry)];
      if (entries.length > 0) send(entries.map((entry) => `${JSON.stringify(entry)}\n`).join(""));
      clock.after(pollMs, () => {
        if (isOpen)
          service.requests
            .live(scope, filter, page.cursor)
            .then((later) => forward(later, page))
            .catch(fail);
      });
    };
    forward(first);
    return () => {
      isOpen = false;
    };
  });
}

function gapsOf({ missed, silentNodes }: LiveRequestsJson, previous: LiveRequestsJson | undefined): readonly string[] {
  const silent = silentNodes.filter((node) => !previous?.silentNodes.includes(node));
  return [
    ...(missed > 0 ? [`requests came faster than they were read; not shown: ${missed}`] : []),
    ...silent.map((node) => `the requests of node ${node} are missing: it does not respond`),
  ];
}

function noticeEntry(msg: string, nowMs: number): object {
  return { type: traceTypes.bootstrap, nodename: "deposito", funcname: "trace.Incomplete", time: isoTime(nowMs), msg };
}

/**
 * A record has no headers and no body, so `mc admin trace -v` gets the caller and the reason in their places. mc prints
 * every text as it arrives, so control characters are escaped here.
 */
function requestEntry(record: RequestRecordJson): object {
  const { at, api, method, caller, durationMs, receivedBytes, sentBytes } = record;
  const time = isoTime(Date.parse(at) - Math.round(durationMs));
  const path = escapeUnprintable(`/${record.name ?? ""}`);
  const error = escapeUnprintable([record.errorCode, record.reason].filter(Boolean).join(": "));
  const dur = Math.round(durationMs * 1e6);
  const headers = { Host: [record.node], ...(caller !== null && { "Deposito-Caller": [escapeUnprintable(caller)] }) };
  return {
    type: traceTypes.s3,
    nodename: record.node,
    funcname: `${api}.${minioNameOf(record.operation)}`,
    time,
    path,
    dur,
    bytes: receivedBytes + sentBytes,
    error: error || undefined,
    http: {
      request: { time, method, path, headers, client: escapeUnprintable(record.address) },
      response: {
        time: at,
        statuscode: record.status,
        headers: { "X-Amz-Request-Id": [escapeUnprintable(record.requestId)] },
        body: Buffer.from(error).toString("base64"),
      },
      stats: { inputbytes: receivedBytes, outputbytes: sentBytes, latency: dur },
    },
  };
}
