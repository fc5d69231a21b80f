/**
 * Reports the end of each request to the metrics, the log of refusals and the node's recent requests. A record is built
 * only if the request failed or somebody watches, so any other request costs a few additions.
 */

import type { Socket } from "node:net";
import { asExpectedError, hasCode } from "../../base/errors.ts";
import type { ClientId } from "../../base/ids.ts";
import type { RequestRecord } from "../../base/telemetry/request-record.ts";
import { maxNameBytes } from "../../catalog/model/names.ts";
import type { Service } from "../../service/service.ts";
import type { Exchange, Requester } from "../exchange.ts";
import { isoTime } from "../iso-time.ts";
import type { ApiOptions } from "../options.ts";
import { hasCredentials, printable } from "./failed-sign-ins.ts";
import { accountRoute, isDenial, reasonOf, recordText, webdavRoute } from "./failure-reason.ts";
import type { HttpMetrics } from "./http-metrics.ts";
import type { RefusalLog } from "./refusal-log.ts";
import { filesOf } from "./request-audit.ts";

/** What only the protocol knows about a request. */
export interface RequestDescriber {
  readonly api: "http" | "s3";
  /** Must quote nothing of the request. */
  operationOf(exchange: Exchange): string;
  /** The id in the request's credentials, which may be wrong or even a secret. */
  claimedIdOf(exchange: Exchange): string | undefined;
}

export interface RequestRecorderOptions extends Pick<ApiOptions, "clock" | "self" | "requests"> {
  readonly protocol: RequestDescriber;
  /** Omitted while the node is starting, as is `httpMetrics`. */
  readonly service?: Pick<Service, "clientOfId" | "whyInactive"> | undefined;
  readonly httpMetrics?: HttpMetrics | undefined;
}

interface ClaimedKey {
  readonly client: ClientId;
  readonly key: string;
  /** Replaces the reason that the sender was told. */
  readonly reason: string | undefined;
}

/** The sender of an expired or disabled key gets the same response as for an unknown key. */
const unknownKeyCodes: ReadonlySet<string> = new Set(["InvalidAccessKeyId", "InvalidClientTokenId", "unauthenticated"]);

/** Probes, scrapes, the console's files, and the calls that watch requests. */
const routineRoute = /^(?:\/(?:livez|readyz|stopz|metrics|console|v1\/requests\/)|s3 GET \/minio\/)/;

/** The bytes of each connection that earlier requests have accounted for. */
const countedBytes = new WeakMap<Socket, { received: number; sent: number }>();

export class RequestRecorder {
  readonly #options: RequestRecorderOptions;
  readonly #refusals: RefusalLog;

  constructor(options: RequestRecorderOptions, refusals: RefusalLog) {
    this.#options = options;
    this.#refusals = refusals;
  }

  /** Call it once, when the response has closed. The bytes include the headers. */
  end(exchange: Exchange, socket: Socket, address: string, startMs: number): void {
    const { clock, httpMetrics, requests, protocol, self } = this.#options;
    const { request, response } = exchange;
    const { route, failure, requester, requestId } = response.locals;
    const status = response.headersSent ? response.statusCode : 0;
    const durationMs = clock.monotonicMs() - startMs;
    const counted = countedBytesOf(socket);
    const receivedBytes = Math.max(0, socket.bytesRead - counted.received);
    const sentBytes = Math.max(0, socket.bytesWritten - counted.sent);
    counted.received += receivedBytes;
    counted.sent += sentBytes;
    httpMetrics?.recordResponse(
      route,
      request.method,
      status,
      durationMs / 1000,
      receivedBytes,
      sentBytes,
      response.locals.client,
    );
    if (isRoutineRefusal(exchange, status)) return;
    this.#logRefusal(exchange, address);

    const isFailure = failure !== undefined || status === 0 || status >= 400;
    if (requests === undefined || (!isFailure && routineRoute.test(route))) return;
    const claimed = isFailure && requester === undefined ? this.#claimedKey(exchange) : undefined;
    const client = response.locals.client ?? claimed?.client;
    requests.count(client, isFailure, receivedBytes, sentBytes);
    if (!isFailure && !requests.isWatched) return;

    const sender = requester ?? claimed;
    const name = recordedNameOf(exchange);
    const reason = claimed?.reason ?? (failure && reasonOf(failure, exchange, name !== undefined));
    requests.add({
      at: isoTime(clock.wallMs()),
      requestId,
      node: self,
      api: protocol.api,
      client: client ?? null,
      caller: sender === undefined ? null : callerOf(sender),
      address: printable(address) ?? "",
      method: request.method,
      operation: protocol.operationOf(exchange),
      name: name === undefined ? null : recordText(name, maxNameBytes),
      status,
      errorCode: failure?.code ?? null,
      reason: isFailure ? (reason ?? statusReason(status)) : null,
      receivedBytes,
      sentBytes,
      durationMs: Math.round(durationMs * 1000) / 1000,
    });
  }

  /** For a request that the parser has refused, of which nothing else is known. */
  endUnparsed(known: Pick<RequestRecord, "requestId" | "address" | "status" | "errorCode" | "reason">): void {
    const { clock, requests, protocol, self } = this.#options;
    requests?.count(undefined, true, 0, 0);
    requests?.add({
      at: isoTime(clock.wallMs()),
      node: self,
      api: protocol.api,
      client: null,
      caller: null,
      method: "-",
      operation: "unparsed",
      name: null,
      receivedBytes: 0,
      sentBytes: 0,
      durationMs: 0,
      ...known,
    });
  }

  #logRefusal(exchange: Exchange, address: string): void {
    const { failure, requester, requestId } = exchange.response.locals;
    if (failure === undefined) return;
    const fields = { requestId, address: printable(address) };
    if (hasCode(failure.error, "too-many-requests"))
      this.#refusals.logLimit(failure.error.message, { ...fields, ...requester });
    else if (requester !== undefined && isDenial(failure)) {
      // The reason has a file's name, which does not belong in this log. The id leads to the record.
      const operation = this.#options.protocol.operationOf(exchange);
      this.#refusals.logKey(callerOf(requester), { ...fields, operation, code: failure.code });
    }
  }

  /** The key that the request named, if it exists. An id that nobody has may be a secret in the wrong field. */
  #claimedKey(exchange: Exchange): ClaimedKey | undefined {
    const key = exchange.response.locals.tokenParent ?? this.#options.protocol.claimedIdOf(exchange);
    if (key === undefined) return undefined;
    try {
      const client = this.#options.service?.clientOfId(key);
      if (client === undefined) return undefined;
      const isToldUnknown = unknownKeyCodes.has(exchange.response.locals.failure?.code ?? "");
      return { client, key, reason: isToldUnknown ? this.#options.service?.whyInactive(key) : undefined };
    } catch (error) {
      asExpectedError(error); // an unreadable catalog costs the record only its caller
      return undefined;
    }
  }
}

/**
 * File managers ask without credentials first, and look for names such as `._a.txt` and `desktop.ini` in every folder.
 * Those answers are no failures, and would outnumber the real ones.
 */
function isRoutineRefusal({ request, response }: Exchange, status: number): boolean {
  if (status !== 401 && status !== 404) return false;
  const isRoutine = status === 401 ? !hasCredentials(request) : ["PROPFIND", "HEAD"].includes(request.method);
  return isRoutine && webdavRoute.test(response.locals.route);
}

function recordedNameOf(exchange: Exchange): string | undefined {
  const { route, failure } = exchange.response.locals;
  return failure?.name ?? (accountRoute.test(route) ? undefined : filesOf(exchange)[0]?.name);
}

function callerOf(requester: Requester): string {
  return requester.key ?? ("client" in requester ? requester.client : "operator");
}

function countedBytesOf(socket: Socket): { received: number; sent: number } {
  let counted = countedBytes.get(socket);
  if (counted === undefined) {
    counted = { received: 0, sent: 0 };
    countedBytes.set(socket, counted);
  }
  return counted;
}

/** For a failure without an error, such as a probe of a node that is not ready. */
function statusReason(status: number): string {
  return status === 0 ? "the connection closed before the response" : `the response had the status ${status}`;
}
