/**
 * The library's HTTP layer, through which every call goes. It adds credentials and idempotency keys, detects
 * unresponsive nodes, and retries with failover to the next endpoint.
 */

import { orAborted, sleep } from "../base/abortable.ts";
import {
  ConsentRequired,
  CorsRefusal,
  DepositoProblem,
  NodesUnreachable,
  readProblem,
  UploadCutOff,
  unexpectedResponse,
} from "../errors.ts";
import { fetchTransport } from "../transport/fetch.ts";
import { platformTransport } from "../transport/platform.ts";
import {
  headersOf,
  type IncomingResponse,
  isStreamed,
  type OutgoingRequest,
  type Transport,
} from "../transport/request.ts";
import type { OnActivity } from "../upload/keep-alive-stream.ts";
import type { Consequence } from "../wire/consequence.ts";
import { BodyLimit, BodyTooLarge, minBytes, targetMs } from "./body-limit.ts";
import { isOutcomeUnknown, isPermanent, isProxyFailure, isSizeRefusal, networkError } from "./classify-error.ts";
import { Endpoints } from "./endpoints.ts";
import { newIdempotencyKey } from "./idempotency-key.ts";
import { IdleTimer } from "./idle-timer.ts";
import { type Paged, pagesOf, type Query, queryOf } from "./paging.ts";
import { account, hasNodeHeaders, hasShape, type OpenResponse, type Shape } from "./response-checks.ts";
import { type AttemptFailure, type RetryOptions, RetryPolicy, retrySettingsOf } from "./retry-policy.ts";

/** Which nodes to connect to, and how. */
export interface ConnectionOptions {
  /** The URLs of one or more nodes. The library uses the first until it fails, then the next. */
  readonly endpoints: readonly string[];
  /** Replaces the runtime's `fetch`. */
  readonly fetch?: typeof globalThis.fetch | undefined;
  /**
   * Replaces the platform's choice of transports, unless `fetch` is given.
   * @internal
   */
  readonly transport?: Transport | undefined;
  /**
   * Lets several clients of the same endpoints share what they learn about a proxy's limit on request bodies.
   * @internal
   */
  readonly bodyLimit?: BodyLimit | undefined;
  readonly retry?: RetryOptions | undefined;
  /**
   * Called with the consequences of a call that does more harm than it names, such as a move that replaces files.
   * Return `true` to accept the listed ones; the function is called again if the list has grown meanwhile. Return
   * `"all"` to accept any further ones too. After any other answer, and without this option, the call throws
   * `ConsentRequired`.
   */
  readonly confirm?: Confirm | undefined;
}

type Answer = boolean | "all";
export type Confirm = (consequences: readonly Consequence[]) => Answer | Promise<Answer>;

/** Options of a call that can be aborted. An aborted call throws the signal's reason. */
export interface Abortable {
  readonly signal?: AbortSignal | undefined;
}

/** A request that any node can serve, with its retry settings. */
export interface RequestOptions {
  readonly method: string;
  readonly path: string;
  /** Headers whose value is undefined are omitted. */
  readonly headers?: Readonly<Record<string, string | number | undefined>>;
  readonly json?: unknown;
  /**
   * An alternative to `json`. Called before each attempt to open the body, which must call `onActivity` for every chunk
   * sent.
   */
  readonly body?: (onActivity: OnActivity) => Promise<OutgoingRequest["body"]>;
  /**
   * The size of the body, if the caller can send it in smaller requests instead. The request then throws `BodyTooLarge`
   * if a proxy does not let that size through.
   */
  readonly splittableBytes?: number | undefined;
  /**
   * Whether the request changes state. If so, it gets an idempotency key, which makes a retry after a lost response
   * safe.
   */
  readonly isChange?: boolean;
  /** How long the node may wait for missing replicas before it responds. */
  readonly waitSeconds?: number | undefined;
  readonly signal?: AbortSignal | undefined;
  /** Replaces the option `confirm` for this request. */
  readonly confirm?: Confirm | undefined;
  /** Shortens the retry timeout for this request. */
  readonly limitMs?: number;
  /** Decides whether to retry, given whether a failed attempt may have taken effect. Default: always retry. */
  readonly mayRetry?: (mayHaveHappened: boolean) => boolean;
}

/**
 * A response below this size is read in one call, without resetting the idle timer. A request below this size is never
 * suspected of being cut off by a proxy's size limit (`isCutOff`).
 */
const largeBytes = 64 * 1024;
/** A healthy node responds to a probe within this time. */
const probeTimeoutMs = 1000;

/**
 * How often `confirm` is asked for one call. While others write, the list of consequences can grow after every answer.
 */
const maxQuestions = 5;

/** Sends each request to one node after another until a node responds or the retry timeout expires. */
export class Connection {
  readonly #endpoints: Endpoints;
  readonly #authorization: string | undefined;
  readonly #transport: Transport;
  readonly #retry: RetryOptions;
  readonly #confirm: ConnectionOptions["confirm"];
  readonly #bodyLimit: BodyLimit;
  /** Probes in flight, by endpoint. */
  readonly #probes = new Map<string, Promise<boolean>>();

  constructor(options: ConnectionOptions, authorization?: string) {
    this.#endpoints = new Endpoints(options.endpoints);
    this.#authorization = authorization;
    this.#transport =
      options.fetch === undefined ? (options.transport ?? platformTransport()) : fetchTransport(options.fetch);
    this.#retry = options.retry ?? {};
    this.#confirm = options.confirm;
    this.#bodyLimit = options.bodyLimit ?? new BodyLimit();
  }

  /**
   * Sends a request, with retries, and returns what `read` makes of the response. A response that breaks off during
   * `read` counts as a failed attempt.
   * @throws {DepositoProblem} a refusal; {NodesUnreachable}; the signal's reason.
   */
  async request<T>(request: RequestOptions, read: (open: OpenResponse) => Promise<T>): Promise<T> {
    for (let questions = 0, next = request; ; questions++)
      try {
        return await this.#requestWithRetries(next, read);
      } catch (error) {
        if (!(error instanceof ConsentRequired) || questions === maxQuestions) throw error;
        const confirm = request.confirm ?? this.#confirm;
        const answer = await orAborted(Promise.resolve(confirm?.(error.consequences)), request.signal);
        if (answer !== true && answer !== "all") throw error;
        const consent = answer === "all" ? "*" : error.consent;
        next = { ...request, headers: { ...request.headers, "deposito-consent": consent } };
      }
  }

  async #requestWithRetries<T>(request: RequestOptions, read: (open: OpenResponse) => Promise<T>): Promise<T> {
    const retryPolicy = this.retryPolicy(request.limitMs);
    let mayHaveHappened = false;
    let key: string | undefined;
    const { splittableBytes = 0 } = request;
    const maySplit = splittableBytes > minBytes;
    if (maySplit && !this.#bodyLimit.allows(splittableBytes)) throw new BodyTooLarge(undefined);
    const tooLarge = () => {
      this.#bodyLimit.lowerBelow(splittableBytes);
      return new BodyTooLarge(mayHaveHappened ? key : undefined);
    };
    for (let isRepeated = false; ; isRepeated = true) {
      const startMs = performance.now();
      // Use a new key if no attempt can have taken effect, because the cluster may have stored a refusal under the old
      // key.
      if (request.isChange === true && !mayHaveHappened) key = newIdempotencyKey();
      const attempt = await this.attempt({ ...request, headers: { "idempotency-key": key, ...request.headers } }, read);
      if ("value" in attempt) return attempt.value;
      const { error } = attempt;
      if (isPermanent(error)) throw error;
      if (maySplit && isSizeRefusal(error)) throw tooLarge();
      const wasSlow = performance.now() - startMs > targetMs;
      mayHaveHappened ||= isOutcomeUnknown(error);
      await this.failOver(attempt, retryPolicy, { ...request, mayRetry: request.mayRetry?.(mayHaveHappened) ?? true });
      if (maySplit && (await this.#pointsToSize(attempt, { wasSlow, isRepeated }))) throw tooLarge();
    }
  }

  /**
   * Whether a failed request should be split, because its size is the likely cause. That is so if it broke off after a
   * long time, or if a retry broke off too although the node answers other requests.
   */
  async #pointsToSize(
    { endpoint, error, isCutOff = false }: AttemptFailure,
    { wasSlow, isRepeated }: { readonly wasSlow: boolean; readonly isRepeated: boolean },
  ): Promise<boolean> {
    if (wasSlow) return isProxyFailure(error) || !(error instanceof DepositoProblem);
    return isRepeated && (isCutOff || isProxyFailure(error)) && (await this.#isLive(endpoint));
  }

  /**
   * Makes a single attempt on `node`, or on the current endpoint by default.
   * @throws the signal's reason; an error if the request cannot be sent at all.
   */
  async attempt<T>(
    request: RequestOptions,
    read: (open: OpenResponse) => Promise<T>,
    node?: string,
  ): Promise<{ readonly value: T } | AttemptFailure> {
    const headers = this.#headersOf(request);
    const watch: { idleTimer?: IdleTimer } = {};
    const onActivity = (graceMs?: number) => watch.idleTimer?.reset(graceMs);
    const opened = request.json === undefined ? request.body?.(onActivity) : JSON.stringify(request.json);
    const body = opened instanceof Promise ? await awaitBody(opened, request.signal) : opened;
    const endpoint = node ?? this.#endpoints.current;
    // A request that cannot be retried waits for the full idle timeout instead of failing over early.
    const maySwitch = () => request.mayRetry?.(true) ?? true;
    const idleTimer = this.startIdleTimer(endpoint, {
      caller: request.signal,
      extraMs: 1000 * (request.waitSeconds ?? 0),
      maySwitch,
    });
    watch.idleTimer = idleTimer;
    let response: IncomingResponse | undefined;
    try {
      const url = `${endpoint}${request.path}`;
      const { signal } = idleTimer;
      const outgoing = { method: request.method, url, headers, body, signal, onActivity: () => idleTimer.touch() };
      response = await this.#transport(outgoing);
      this.#endpoints.markResponsive(endpoint);
      if (!response.ok && response.status !== 304) throw await readProblem(response, endpoint);
      return { value: await read({ response, endpoint, onActivity }) };
    } catch (thrown) {
      if (response?.bodyUsed === false) response.body?.cancel().catch(() => undefined); // a broken stream needs no cancelling
      request.signal?.throwIfAborted();
      const { idleMs } = idleTimer;
      if (thrown instanceof DepositoProblem) return { endpoint, error: thrown, idleMs };
      const refusal = this.#endpoints.hasResponded(endpoint) ? undefined : await detectCorsRefusal(endpoint);
      const error = refusal ?? networkError(thrown, idleTimer.signal);
      const isLarge = request.body !== undefined && Number(headers["content-length"] ?? largeBytes) >= largeBytes;
      const isCutOff = isLarge && response === undefined && !idleTimer.signal.aborted && isOutcomeUnknown(error);
      return { endpoint, error, idleMs, isCutOff };
    } finally {
      idleTimer.stop();
      if (isStreamed(body)) body.close();
    }
  }

  /**
   * Starts the idle timer for a transfer. If there is another node to fail over to, the timer also probes an idle node.
   */
  startIdleTimer(
    endpoint: string,
    options: {
      readonly caller?: AbortSignal | undefined;
      readonly extraMs?: number;
      readonly maySwitch?: () => boolean;
    } = {},
  ): IdleTimer {
    const { caller, extraMs = 0, maySwitch = () => true } = options;
    const isAlive = async () => !maySwitch() || !this.#endpoints.hasOther(endpoint) || (await this.#probe(endpoint));
    return new IdleTimer({ limitMs: this.idleTimeoutMs + extraMs, caller, isAlive });
  }

  /** Checks whether a node responds at all. An unresponsive node is avoided for a while. */
  #probe(endpoint: string): Promise<boolean> {
    const inFlight = this.#probes.get(endpoint);
    if (inFlight !== undefined) return inFlight;
    const probe = this.#statusOfLivez(endpoint)
      .then((status) => {
        if (status === undefined) this.#endpoints.markUnresponsive(endpoint);
        return status !== undefined;
      })
      .finally(() => this.#probes.delete(endpoint));
    this.#probes.set(endpoint, probe);
    return probe;
  }

  /** Sends a request whose response is JSON with at least the members of `shape`. */
  requestJson<T>(request: RequestOptions, shape: Shape<T>): Promise<T> {
    return this.request(request, (open) => readJson(open, shape));
  }

  /** Yields the pages of a listing. Each request has `query`, and the previous page's `next` as `after`. */
  pages<T extends Paged>(request: RequestOptions, query: Query, shape: Shape<T>): AsyncGenerator<T> {
    return pagesOf((after) =>
      this.requestJson({ ...request, path: request.path + queryOf({ ...query, after }) }, shape),
    );
  }

  /** Sends a request whose response has no body. */
  requestNoContent(request: RequestOptions): Promise<void> {
    return this.request(request, async ({ response, endpoint }) => {
      if (response.status !== 204) throw unexpectedResponse(response, endpoint, "instead of 204");
      if (hasNodeHeaders(response)) return;
      // A proxy may have changed the headers. Confirm that this is a node by fetching the account, which only a node
      // knows.
      const accountRequest = { method: "GET", path: "/v1/clients/me", signal: request.signal };
      const known = await this.attempt(accountRequest, (open) => readJson(open, account), endpoint);
      if ("error" in known) throw known.error;
    });
  }

  /**
   * Sends a request with a streamed response, and returns the response once `check` accepts it. The caller must read
   * the body to the end or cancel it.
   */
  open(request: RequestOptions, check: (open: OpenResponse) => void): Promise<OpenResponse> {
    return this.request(request, async (open) => {
      check(open);
      return open;
    });
  }

  /**
   * Switches to the next node and waits out the backoff.
   * @throws if the retry timeout has expired; the signal's reason.
   */
  async failOver(
    failure: AttemptFailure,
    retryPolicy: RetryPolicy,
    { signal, mayRetry = true }: { readonly signal?: AbortSignal | undefined; readonly mayRetry?: boolean },
  ): Promise<void> {
    this.switchFrom(failure.endpoint);
    try {
      await sleep(retryPolicy.pauseAfter(failure, mayRetry), signal);
    } catch (error) {
      // A proxy that refuses a size may close the connection before its 413 is read. A browser also hides a 413 that
      // lacks CORS headers.
      const { endpoint, isCutOff = false } = failure;
      const isUp = error instanceof NodesUnreachable && isCutOff && (await this.#isLive(endpoint));
      throw isUp ? new UploadCutOff(error, endpoint) : error;
    }
  }

  /** Whether the node itself answers. `#probe` accepts any response, even the error of a proxy whose node is down. */
  async #isLive(endpoint: string): Promise<boolean> {
    return (await this.#statusOfLivez(endpoint)) === 200;
  }

  /** Undefined if there is no response in time. */
  async #statusOfLivez(endpoint: string): Promise<number | undefined> {
    const signal = AbortSignal.timeout(probeTimeoutMs);
    const outgoing = { method: "GET", url: `${endpoint}/livez`, headers: {}, body: undefined, signal };
    const response = await this.#transport(outgoing).catch(() => undefined);
    response?.body?.cancel().catch(() => undefined); // a broken stream needs no cancelling
    return response?.status;
  }

  /** Sends further requests to the node after `endpoint`. */
  switchFrom(endpoint: string): void {
    this.#endpoints.switchFrom(endpoint);
  }

  /** Creates the retry state for one request or one stalled transfer. `limitMs` can shorten the retry timeout. */
  retryPolicy(limitMs = Number.POSITIVE_INFINITY): RetryPolicy {
    return new RetryPolicy(retrySettingsOf(this.#retry), this.#endpoints.all.length, limitMs);
  }

  /** How long a connection may go without sending or receiving a byte. */
  get idleTimeoutMs(): number {
    return retrySettingsOf(this.#retry).idleTimeoutMs;
  }

  #headersOf({ headers, json, waitSeconds }: RequestOptions): OutgoingRequest["headers"] {
    return headersOf({
      authorization: this.#authorization,
      "content-type": json === undefined ? undefined : "application/json",
      prefer: waitSeconds === undefined ? undefined : `wait=${waitSeconds}`,
      ...headers,
    });
  }
}

export async function readJson<T>(open: OpenResponse, shape: Shape<T>): Promise<T> {
  const { response, endpoint } = open;
  if (response.headers.get("content-type")?.startsWith("application/json") !== true)
    throw unexpectedResponse(response, endpoint, "without JSON");
  const value: unknown = JSON.parse(await readText(open));
  if (!hasShape(value, shape)) throw unexpectedResponse(response, endpoint, "with unexpected JSON");
  return value;
}

/** Reads a response as text. A large response may take any time, as long as bytes keep arriving. */
async function readText(open: OpenResponse): Promise<string> {
  const { response } = open;
  if (Number(response.headers.get("content-length") ?? largeBytes) < largeBytes) return await response.text();
  const decoder = new TextDecoder();
  let text = "";
  for await (const chunk of readChunks(open)) text += decoder.decode(chunk, { stream: true });
  return text + decoder.decode();
}

/** Yields the body, and resets the idle timer at each chunk. */
export async function* readChunks({ response, onActivity }: OpenResponse): AsyncGenerator<Uint8Array> {
  const reader = response.body?.getReader();
  for (;;) {
    const { value } = (await reader?.read()) ?? {};
    if (value === undefined) return;
    onActivity();
    yield value;
  }
}

/** Waits for a body to open. If the signal aborts first, closes the body once it has opened, to release its source. */
async function awaitBody<T extends OutgoingRequest["body"]>(opening: Promise<T>, signal?: AbortSignal): Promise<T> {
  try {
    return await orAborted(opening, signal);
  } catch (error) {
    opening.then((body) => isStreamed(body) && body.close()).catch(() => undefined);
    throw error;
  }
}

/**
 * Returns an error if the server is up but does not allow this page's origin, and undefined otherwise. A browser
 * reports a CORS failure exactly like a dead server, but a `no-cors` request still succeeds if the server is up.
 */
async function detectCorsRefusal(endpoint: string): Promise<CorsRefusal | undefined> {
  const { location } = globalThis as { readonly location?: { readonly origin: string } };
  if (location === undefined || location.origin === new URL(endpoint).origin) return undefined;
  const signal = AbortSignal.timeout(probeTimeoutMs);
  const responds = (mode: "cors" | "no-cors") =>
    fetch(`${endpoint}/livez`, { mode, credentials: "omit", signal }).then(
      () => true,
      () => false,
    );
  if (!(await responds("no-cors")) || (await responds("cors")) || signal.aborted) return undefined;
  return new CorsRefusal({
    slug: "forbidden",
    status: 403,
    title: "The node does not allow this origin",
    detail: `${endpoint} does not accept requests from ${location.origin}; add that origin to corsOrigins in the node's configuration`,
    endpoint,
  });
}
