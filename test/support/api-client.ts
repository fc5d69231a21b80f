/** A minimal client for the HTTP API of a real test cluster, without retries. */

import { createHash } from "node:crypto";
import { Readable } from "node:stream";
import { type Dispatcher, request } from "undici";
import { basicAuth, type Credentials } from "../../cli/local/cluster-api.ts";
import { hangTimeoutMs } from "./cluster-options.ts";

/** A record as the API returns it. */
export interface RecordBody {
  readonly name: string;
  readonly size: number;
  readonly sha256: string;
  readonly contentType: string;
  readonly replicas: number;
  readonly version: number;
  readonly etag: string;
  readonly createdAt: string;
  readonly updatedAt: string;
  readonly outcome?: "created" | "replaced" | "replicas-changed" | "unchanged";
  readonly placement: readonly { readonly node: string; readonly state: "present" | "missing" | "damaged" | "away" }[];
}

/** An error response (RFC 9457). */
export interface ProblemBody {
  readonly type: string;
  readonly title: string;
  readonly status: number;
  readonly detail: string;
}

/** A fully read response. */
export class Reply {
  readonly status: number;
  readonly headers: Dispatcher.ResponseData["headers"];
  readonly bytes: Buffer;

  constructor(status: number, headers: Dispatcher.ResponseData["headers"], bytes: Buffer) {
    this.status = status;
    this.headers = headers;
    this.bytes = bytes;
  }

  header(name: string): string | undefined {
    const value = this.headers[name.toLowerCase()];
    return Array.isArray(value) ? value.join(", ") : value;
  }

  json(): unknown {
    return JSON.parse(this.bytes.toString());
  }

  /** @throws if the response is not a record, with its status and body. */
  get record(): RecordBody {
    if (this.status !== 200 && this.status !== 201)
      throw new Error(`expected a record, got ${this.status}: ${this.bytes.toString()}`);
    return this.json() as RecordBody;
  }

  /** The slug of the error, such as `no-quorum`; undefined if the response is not an error. */
  get slug(): string | undefined {
    if (this.header("content-type")?.startsWith("application/problem+json") !== true) return undefined;
    return (this.json() as ProblemBody).type.replace("/problems/", "");
  }
}

export type Body = Uint8Array | string | AsyncIterable<Uint8Array> | null;

export interface DepositOptions {
  readonly replicas: number;
  readonly contentType: string;
  readonly ifMatch: string;
  readonly ifNoneMatch: string;
  /** Sends `Repr-Digest`; for bodies held in memory only. */
  readonly digest: boolean;
  readonly timeoutMs: number;
}

/** A request that got no complete response within its timeout. */
export interface TimedOutRequest {
  readonly node: string;
  readonly method: string;
  readonly path: string;
  /** From `performance.now()`. */
  readonly startMs: number;
  readonly timeoutMs: number;
}

/** Returns the URL of a node's API. The client calls it for every request. */
export type Locate = (node: string) => string;

/** One client, which can call any node. Every call returns or throws within its timeout, and none is retried. */
export class ApiClient {
  readonly credentials: Credentials;
  readonly #locate: Locate;
  readonly #dispatcher: Dispatcher;
  readonly #onTimeout: (request: TimedOutRequest) => void;

  constructor(
    credentials: Credentials,
    locate: Locate,
    dispatcher: Dispatcher,
    onTimeout: (request: TimedOutRequest) => void = () => undefined,
  ) {
    this.credentials = credentials;
    this.#locate = locate;
    this.#dispatcher = dispatcher;
    this.#onTimeout = onTimeout;
  }

  deposit(node: string, name: string, body: Body, options: Partial<DepositOptions> = {}): Promise<Reply> {
    const headers: Record<string, string> = {};
    if (options.replicas !== undefined) headers["deposito-replicas"] = String(options.replicas);
    if (options.contentType !== undefined) headers["content-type"] = options.contentType;
    if (options.ifMatch !== undefined) headers["if-match"] = options.ifMatch;
    if (options.ifNoneMatch !== undefined) headers["if-none-match"] = options.ifNoneMatch;
    if (options.digest === true && (typeof body === "string" || body instanceof Uint8Array)) {
      headers["repr-digest"] = `sha-256=:${createHash("sha256").update(body).digest("base64")}:`;
    }
    return this.send(node, "PUT", `/v1/files/${encodeName(name)}`, { headers, body, timeoutMs: options.timeoutMs });
  }

  retrieve(node: string, name: string, options: { readonly range?: string; readonly timeoutMs?: number } = {}) {
    const headers = options.range === undefined ? {} : { range: options.range };
    return this.send(node, "GET", `/v1/files/${encodeName(name)}`, { headers, timeoutMs: options.timeoutMs });
  }

  remove(node: string, name: string, options: { readonly ifMatch?: string; readonly timeoutMs?: number } = {}) {
    const headers = options.ifMatch === undefined ? {} : { "if-match": options.ifMatch };
    return this.send(node, "DELETE", `/v1/files/${encodeName(name)}`, { headers, timeoutMs: options.timeoutMs });
  }

  record(node: string, name: string, options: { readonly timeoutMs?: number } = {}): Promise<Reply> {
    return this.send(node, "GET", `/v1/records/${encodeName(name)}`, { timeoutMs: options.timeoutMs });
  }

  /** The record, after every holder has read its replica from disk. */
  verify(node: string, name: string): Promise<Reply> {
    return this.send(node, "GET", `/v1/records/${encodeName(name)}?verify=true`, {});
  }

  edit(
    node: string,
    name: string,
    change: { readonly replicas?: number; readonly contentType?: string },
    options: { readonly ifMatch?: string; readonly timeoutMs?: number } = {},
  ): Promise<Reply> {
    return this.send(node, "PATCH", `/v1/records/${encodeName(name)}`, {
      headers: {
        "content-type": "application/json",
        ...(options.ifMatch === undefined ? {} : { "if-match": options.ifMatch }),
      },
      body: JSON.stringify(change),
      timeoutMs: options.timeoutMs,
    });
  }

  list(node: string, query: Readonly<Record<string, string | number>> = {}): Promise<Reply> {
    const entries = Object.entries(query).map(([key, value]): [string, string] => [key, String(value)]);
    return this.send(node, "GET", `/v1/records?${new URLSearchParams(entries).toString()}`);
  }

  /** Every record, in name order. */
  async allRecords(node: string, prefix = ""): Promise<readonly RecordBody[]> {
    const records: RecordBody[] = [];
    for (let after: string | null | undefined; after !== null;) {
      const reply = await this.list(node, { prefix, limit: 1000, ...(after === undefined ? {} : { after }) });
      if (reply.status !== 200) throw new Error(`listing on ${node} failed: ${reply.status} ${reply.bytes.toString()}`);
      const page = reply.json() as { readonly records: readonly RecordBody[]; readonly next: string | null };
      records.push(...page.records);
      after = page.next;
    }
    return records;
  }

  /** Sends any request, with this client's credentials unless `headers` overrides them. */
  async send(
    node: string,
    method: Dispatcher.HttpMethod,
    path: string,
    options: {
      readonly headers?: Readonly<Record<string, string>>;
      readonly body?: Body;
      readonly timeoutMs?: number | undefined;
    } = {},
  ): Promise<Reply> {
    const { timeoutMs = hangTimeoutMs } = options;
    const startMs = performance.now();
    const signal = AbortSignal.timeout(timeoutMs);
    try {
      const response = await request(`${this.#locate(node)}${path}`, {
        method,
        headers: { authorization: basicAuth(this.credentials), ...options.headers },
        body:
          options.body instanceof Object && Symbol.asyncIterator in options.body
            ? Readable.from(options.body, { objectMode: false })
            : (options.body ?? null),
        dispatcher: this.#dispatcher,
        signal,
      });
      return new Reply(response.statusCode, response.headers, Buffer.from(await response.body.arrayBuffer()));
    } catch (error) {
      if (signal.aborted) this.#onTimeout({ node, method, path, startMs, timeoutMs });
      throw error;
    }
  }
}

/** Percent-encodes each segment of a name for use in a path, and keeps the slashes. */
export function encodeName(name: string): string {
  return name.split("/").map(encodeURIComponent).join("/");
}
