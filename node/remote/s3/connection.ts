/**
 * Signs and sends requests to one bucket, and retries them. It contacts only the given endpoint, directly or through
 * the environment's proxy, with the given credentials: it follows no redirect, and takes none from the environment.
 */

import { hash } from "node:crypto";
import http, { type IncomingMessage } from "node:http";
import { setTimeout } from "node:timers/promises";
import { urlToHttpOptions } from "node:url";
import aws4 from "aws4";
import { DepositoError } from "../../base/errors.ts";
import { createConnector } from "../../base/outbound/connector.ts";
import { proxyFor } from "../../base/outbound/proxy.ts";
import { parseSpace, spaceHeader } from "../../base/space-header.ts";
import type { DiskSpace, RemoteAddress, RemoteStoreSettings } from "../types.ts";
import { Exchange } from "./exchange.ts";
import { failureOf, notS3, quote, Throttling, TransientFailure } from "./failures.ts";
import { parseXml, type XmlElement } from "./xml.ts";

export interface S3Request {
  readonly method: "GET" | "PUT" | "POST" | "DELETE";
  /** The whole key, with the remote's prefix. Undefined for a request to the bucket. */
  readonly key?: string;
  readonly query?: Readonly<Record<string, string | number | undefined>>;
  readonly headers?: Readonly<Record<string, string>>;
  /** Text is XML. */
  readonly body?: Uint8Array | string;
}

export type S3Tuning = Readonly<typeof defaultS3Tuning>;

export const defaultS3Tuning = {
  /** The longest wait without progress. A store may assemble an upload for minutes before it answers a POST. */
  stallMs: { GET: 10_000, PUT: 60_000, POST: 120_000, DELETE: 30_000 },
  maxAttempts: 4,
  /** The longest pause before the first retry. It doubles with each further one. */
  backoffMs: 200,
  /** No retry starts later than this after the first attempt. */
  retryForMs: 15_000,
  /** With `onThrottled`: how long the store may throttle every request, and the longest pause meanwhile. */
  throttledForMs: 180_000,
  throttledPauseMs: 5000,
};

/** A page of 1,000 keys of 1,024 bytes, percent-encoded. */
const maxDocumentBytes = 4 * 1024 ** 2;
const maxErrorBytes = 64 * 1024;
/** From this size on the store may refuse a body before it is sent, so its reason is not lost in a broken connection. */
const minExpectBytes = 1024 ** 2;

/** Returns the URL of the bucket, whose path ends in a slash. */
export function bucketUrl({ url, bucket, addressing }: RemoteAddress): URL {
  const { protocol, host, hostname } = new URL(url);
  // Amazon's wildcard certificates do not cover a bucket with dots.
  const suitsHost = /\.amazonaws\.com(\.cn)?$/.test(hostname) && /^[a-z0-9-]+$/.test(bucket);
  if (addressing === "path" || (addressing === undefined && !suitsHost))
    return new URL(`${protocol}//${host}/${encodeURIComponent(bucket)}/`);
  const inHost = /^[a-z0-9][a-z0-9.-]*$/.test(bucket) ? URL.parse(`${protocol}//${bucket}.${host}/`) : null;
  if (inHost !== null) return inHost;
  throw new DepositoError("remote-refused", `${quote(`${bucket}.${host}`)} is not a host name: use path addressing`);
}

export class S3Connection {
  /** What the last successful response said. Only a lent disk tells. */
  space: DiskSpace | undefined;
  readonly #settings: RemoteStoreSettings;
  readonly #tuning: S3Tuning;
  readonly #url: URL;
  readonly #agent: http.Agent;
  readonly #route: string;
  /** Shared by all calls, so that a store which never recovers does not make each of them wait in turn. */
  #throttledSinceMs: number | undefined;

  constructor(settings: RemoteStoreSettings, tuning: S3Tuning) {
    this.#settings = settings;
    this.#tuning = tuning;
    this.#url = bucketUrl(settings);
    const proxy = proxyFor(this.#url, settings.proxyVariables ?? process.env, "remote-refused");
    const { caCertificate } = settings;
    const { agent, route } = createConnector(this.#url, { proxy, keepAlive: true, caCertificate });
    this.#agent = agent;
    this.#route = route;
  }

  /** Sends a request with retries, and returns the head of a response whose status is 2xx or in `alsoAccepted`. */
  call(request: S3Request, signal: AbortSignal, alsoAccepted: readonly number[] = []): Promise<IncomingMessage> {
    return this.#retrying(signal, async () => {
      using exchange = this.start(request, signal);
      const response = await this.send(exchange, request, alsoAccepted);
      await exchange.text(maxErrorBytes);
      return response;
    });
  }

  /** Sends a request with retries, and returns the response's root element. `findError` may fail an attempt. */
  document(
    request: S3Request,
    root: string,
    signal: AbortSignal,
    findError?: (document: XmlElement) => XmlElement | undefined,
  ) {
    return this.#retrying(signal, async () => {
      using exchange = this.start(request, signal);
      const response = await this.send(exchange, request);
      const document = parseXml(await exchange.text(maxDocumentBytes));
      // A slow operation sends its status before it knows the result.
      if (document?.name === "Error" || document?.name === "ListAllMyBucketsResult")
        throw this.#failureOf(request, response, document);
      if (document?.name !== root) throw notS3(`something other than a ${root}`);
      const error = findError?.(document);
      if (error !== undefined) throw this.#failureOf(request, response, error);
      return document;
    });
  }

  /** Opens one attempt. */
  start({ method, key, query = {}, headers, body }: S3Request, signal: AbortSignal): Exchange {
    signal.throwIfAborted();
    const { region, credentials, clock } = this.#settings;
    const { pathname, host } = this.#url;
    const encode = (text: string | number) =>
      encodeURIComponent(String(text).toWellFormed()).replace(
        /[!'()*]/g,
        (c) => `%${c.charCodeAt(0).toString(16).toUpperCase()}`,
      );
    const path =
      key === undefined ? pathname.replace(/(?<=.)\/$/, "") : pathname + key.split("/").map(encode).join("/");
    const fields = Object.entries(query).flatMap(([name, value]) =>
      value === undefined ? [] : `${name}=${encode(value)}`,
    );
    const unsigned = {
      service: "s3",
      region,
      method,
      host,
      path: fields.length === 0 ? path : `${path}?${fields.join("&")}`,
      headers: {
        ...headers,
        ...bodyHeaders(body),
        "x-amz-date": new Date(clock.wallMs()).toISOString().replace(/[-:]|\.\d+/g, ""),
      },
    };
    const { accessKeyId, secretAccessKey, sessionToken = "" } = credentials;
    const signed = aws4.sign(unsigned, { accessKeyId, secretAccessKey, sessionToken });
    const target = { ...urlToHttpOptions(this.#url), method, path: signed.path, headers: signed.headers };
    try {
      return new Exchange(
        http.request({ ...target, agent: this.#agent }),
        clock,
        this.#tuning.stallMs[method],
        this.#route,
        signal,
      );
    } catch (cause) {
      throw new DepositoError("remote-refused", "the remote's credentials or region have invalid characters", {
        cause,
      });
    }
  }

  /** Sends the body, and returns the head of a response whose status is 2xx or in `alsoAccepted`. */
  async send(exchange: Exchange, request: S3Request, alsoAccepted: readonly number[] = []): Promise<IncomingMessage> {
    const { body } = request;
    const response = await exchange.send(typeof body === "string" ? Buffer.from(body) : body, this.#settings.rateLimit);
    const { statusCode: status = 0 } = response;
    if ((status >= 200 && status < 300) || alsoAccepted.includes(status)) {
      this.#throttledSinceMs = undefined;
      this.space = parseSpace(response.headers[spaceHeader]);
      return response;
    }
    const text = await exchange.text(maxErrorBytes);
    throw this.#failureOf(request, response, parseXml(text), text);
  }

  /** Returns a function that waits before the next attempt, or throws the error if there should be none. */
  newRetries(signal: AbortSignal): (error: unknown) => Promise<void> {
    const { clock, random, onThrottled } = this.#settings;
    const { maxAttempts, backoffMs, retryForMs, throttledForMs, throttledPauseMs } = this.#tuning;
    const pause = async (error: TransientFailure, longestMs: number, endMs: number) => {
      const pauseMs = Math.max(random() * longestMs, 1000 * (error.retryAfterSeconds ?? 0));
      if (clock.monotonicMs() + pauseMs > endMs) throw error;
      // Not the clock's timer, which would let a command such as `restore` exit during the pause.
      await setTimeout(pauseMs, undefined, { signal }).catch(() => signal.throwIfAborted());
    };
    let deadlineMs = clock.monotonicMs() + retryForMs;
    let [failures, throttles] = [0, 0];
    let throttledUntilMs: number | undefined;
    return async (error) => {
      if (error instanceof Throttling && onThrottled !== undefined) {
        this.#throttledSinceMs ??= clock.monotonicMs();
        throttledUntilMs ??= this.#throttledSinceMs + throttledForMs;
        if (++throttles === maxAttempts) onThrottled(error);
        await pause(error, Math.min(throttledPauseMs, backoffMs * 2 ** (throttles - 1)), throttledUntilMs);
        deadlineMs = clock.monotonicMs() + retryForMs;
        return;
      }
      if (!(error instanceof TransientFailure) || ++failures >= maxAttempts) throw error;
      await pause(error, backoffMs * 2 ** (failures - 1), deadlineMs);
    };
  }

  /** Closes idle connections, and each busy one when its request ends. */
  close(): void {
    this.#agent.maxFreeSockets = 0;
    for (const sockets of Object.values(this.#agent.freeSockets)) for (const socket of sockets ?? []) socket.destroy();
  }

  #failureOf({ method, query }: S3Request, response: IncomingMessage, error: XmlElement | undefined, body = "") {
    const { statusCode: status = 0, headers } = response;
    const answered = { address: this.#settings, isListing: query?.["list-type"] !== undefined, status, headers, body };
    return failureOf({ ...answered, method, nowMs: this.#settings.clock.wallMs(), route: this.#route }, error);
  }

  async #retrying<Result>(signal: AbortSignal, attempt: () => Promise<Result>): Promise<Result> {
    const retry = this.newRetries(signal);
    for (;;) {
      try {
        return await attempt();
      } catch (error) {
        await retry(error);
      }
    }
  }
}

function bodyHeaders(body: S3Request["body"]): Record<string, string> {
  if (body === undefined) return {};
  const length = { "content-length": String(Buffer.byteLength(body)) };
  if (typeof body === "string")
    return {
      ...length,
      "content-type": "application/xml",
      "content-md5": hash("md5", body, "base64"), // DeleteObjects requires it
      "x-amz-content-sha256": hash("sha256", body),
    };
  // Objects are authenticated by their format and read back, so a hash for the signature would only cost time.
  return {
    ...length,
    "x-amz-content-sha256": "UNSIGNED-PAYLOAD",
    ...(body.length >= minExpectBytes && { expect: "100-continue" }),
  };
}
