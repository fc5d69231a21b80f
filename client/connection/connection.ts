import { orAborted, sleep } from "../base/abortable.ts";
import { DepositoProblem, readProblem, unexpectedResponse } from "../errors.ts";
import { fetchTransport } from "../transport/fetch.ts";
import { platformTransport } from "../transport/platform.ts";
import { isStreamed, type OutgoingRequest, type Transport } from "../transport/request.ts";
import type { OnActivity } from "../upload/keep-alive-stream.ts";
import { isOutcomeUnknown, isPermanent, networkError } from "./classify-error.ts";
import { detectCorsRefusal } from "./cors-refusal.ts";
import { Endpoints } from "./endpoints.ts";
import { newIdempotencyKey } from "./idempotency-key.ts";
import { IdleTimer } from "./idle-timer.ts";
import { account, hasNodeHeaders, hasShape, type OpenResponse, type Shape } from "./response-checks.ts";
import { type FailedAttempt, type RetryOptions, RetryPolicy } from "./retry-policy.ts";

/** The nodes, and how to talk to them. */
export interface ConnectionOptions {
  /** The URLs of one or more nodes. The first is used as long as it answers, then the next. */
  readonly endpoints: readonly string[];
  /** Replaces the runtime's own `fetch`. */
  readonly fetch?: typeof globalThis.fetch | undefined;
  readonly retry?: RetryOptions | undefined;
}

/** Options of every call that can be aborted: it then throws the signal's reason. */
export interface Abortable {
  readonly signal?: AbortSignal | undefined;
}

/** A request for any node, and how it may be repeated. */
export interface RequestOptions {
  readonly method: string;
  readonly path: string;
  /** Fields without a value are left out. */
  readonly headers?: Readonly<Record<string, string | number | undefined>>;
  readonly json?: unknown;
  /**
   * Instead of `json`: opened for each attempt before a node is asked; it must call `onActivity` with every piece that
   * leaves.
   */
  readonly body?: (onActivity: OnActivity) => Promise<OutgoingRequest["body"]>;
  /** Whether it changes something; then it gets a key, so that it counts once after a lost response. */
  readonly isChange?: boolean;
  /** How long the node may wait for missing replicas before it answers. */
  readonly waitSeconds?: number | undefined;
  readonly signal?: AbortSignal | undefined;
  /** A shorter time limit for retries than usual. */
  readonly limitMs?: number;
  /** Whether to repeat it after a failure, by whether the failed attempt may have had an effect; true if left out. */
  readonly mayRetry?: (mayHaveHappened: boolean) => boolean;
}

const defaultIdleTimeoutMs = 30_000;
/** Shorter answers arrive in one piece. */
const largeBytes = 64 * 1024;
/** A node that is up answers a probe within this time. */
const probeTimeoutMs = 1000;

/** Sends requests to one node after the other until one answers, or the time limit is reached. */
export class Connection {
  readonly #endpoints: Endpoints;
  readonly #authorization: string | undefined;
  readonly #transport: Transport;
  readonly #retry: RetryOptions;
  /** Probes under way, by endpoint. */
  readonly #probes = new Map<string, Promise<boolean>>();

  constructor(options: ConnectionOptions, authorization?: string) {
    this.#endpoints = new Endpoints(options.endpoints);
    this.#authorization = authorization;
    this.#transport = options.fetch === undefined ? platformTransport() : fetchTransport(options.fetch);
    this.#retry = options.retry ?? {};
  }

  /**
   * Returns the result of `read` for the answer; an answer that breaks off while it is read counts as none.
   * @throws {DepositoProblem} a refusal; {NodesUnreachable}; the signal's reason.
   */
  async request<T>(request: RequestOptions, read: (open: OpenResponse) => Promise<T>): Promise<T> {
    const retryPolicy = this.retryPolicy(request.limitMs);
    let mayHaveHappened = false;
    let key: string | undefined;
    for (;;) {
      // A request that certainly had no effect gets a new key, because under the former one it may count as refused.
      if (request.isChange === true && !mayHaveHappened) key = newIdempotencyKey();
      const attempt = await this.attempt({ ...request, headers: { "idempotency-key": key, ...request.headers } }, read);
      if ("value" in attempt) return attempt.value;
      const { error } = attempt;
      if (isPermanent(error)) throw error;
      mayHaveHappened ||= isOutcomeUnknown(error);
      await this.failOver(attempt, retryPolicy, { ...request, mayRetry: request.mayRetry?.(mayHaveHappened) ?? true });
    }
  }

  /**
   * Asks one node once, the present one if left out.
   * @throws the signal's reason; an error for a request that cannot be sent at all.
   */
  async attempt<T>(
    request: RequestOptions,
    read: (open: OpenResponse) => Promise<T>,
    node?: string,
  ): Promise<{ readonly value: T } | FailedAttempt> {
    const headers = this.#headersOf(request);
    const watch: { idleTimer?: IdleTimer } = {};
    const onActivity = (graceMs?: number) => watch.idleTimer?.reset(graceMs);
    const opened = request.json === undefined ? request.body?.(onActivity) : JSON.stringify(request.json);
    const body = opened instanceof Promise ? await orAborted(opened, request.signal) : opened;
    const endpoint = node ?? this.#endpoints.current;
    // A request that cannot be repeated does not leave its node early.
    const maySwitch = () => request.mayRetry?.(true) ?? true;
    const idleTimer = this.startIdleTimer(endpoint, {
      caller: request.signal,
      extraMs: 1000 * (request.waitSeconds ?? 0),
      maySwitch,
    });
    watch.idleTimer = idleTimer;
    let response: Response | undefined;
    try {
      const url = `${endpoint}${request.path}`;
      const { signal } = idleTimer;
      const outgoing = { method: request.method, url, headers, body, signal, onActivity: () => idleTimer.touch() };
      response = await this.#transport(outgoing);
      this.#endpoints.markResponsive(endpoint);
      if (!response.ok && response.status !== 304) throw await readProblem(response, endpoint);
      return { value: await read({ response, endpoint, onActivity }) };
    } catch (thrown) {
      if (response?.bodyUsed === false) response.body?.cancel().catch(() => undefined); // broken already: as good as cancelled
      request.signal?.throwIfAborted();
      const { idleMs } = idleTimer;
      if (thrown instanceof DepositoProblem) return { endpoint, error: thrown, idleMs };
      const refusal = this.#endpoints.hasResponded(endpoint) ? undefined : await detectCorsRefusal(endpoint);
      return { endpoint, error: refusal ?? networkError(thrown, idleTimer.signal), idleMs };
    } finally {
      idleTimer.stop();
      if (isStreamed(body)) body.close();
    }
  }

  /** Watches for silence of the node during a transfer. If there are other nodes, it is also probed. */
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

  /** Whether a node answers at all; one that does not is avoided for a while. */
  #probe(endpoint: string): Promise<boolean> {
    const inFlight = this.#probes.get(endpoint);
    if (inFlight !== undefined) return inFlight;
    const signal = AbortSignal.timeout(probeTimeoutMs);
    const outgoing = { method: "GET", url: `${endpoint}/livez`, headers: new Headers(), body: undefined, signal };
    const probe = this.#transport(outgoing)
      .then(
        (response) => {
          response.body?.cancel().catch(() => undefined); // broken already: as good as cancelled
          return true;
        },
        () => {
          this.#endpoints.markUnresponsive(endpoint);
          return false;
        },
      )
      .finally(() => this.#probes.delete(endpoint));
    this.#probes.set(endpoint, probe);
    return probe;
  }

  /** For answers that are JSON, with at least the members of `shape`. */
  requestJson<T>(request: RequestOptions, shape: Shape<T>): Promise<T> {
    return this.request(request, (open) => readJson(open, shape));
  }

  /** For answers without a body. */
  requestNoContent(request: RequestOptions): Promise<void> {
    return this.request(request, async ({ response, endpoint }) => {
      if (response.status !== 204) throw unexpectedResponse(response, endpoint, "and no confirmation");
      if (hasNodeHeaders(response)) return;
      // Proxies may change its header fields. Only a node knows the client.
      const accountRequest = { method: "GET", path: "/v1/clients/me", signal: request.signal };
      const known = await this.attempt(accountRequest, (open) => readJson(open, account), endpoint);
      if ("error" in known) throw known.error;
    });
  }

  /** For long answers, once `check` has let them pass; the caller reads the body to the end or cancels it. */
  open(request: RequestOptions, check: (open: OpenResponse) => void): Promise<OpenResponse> {
    return this.request(request, async (open) => {
      check(open);
      return open;
    });
  }

  /**
   * Changes to the next node, and resolves when it is time to ask it. @throws when the time limit is reached; the
   * signal's reason.
   */
  async failOver(
    failure: FailedAttempt,
    retryPolicy: RetryPolicy,
    { signal, mayRetry = true }: { readonly signal?: AbortSignal | undefined; readonly mayRetry?: boolean },
  ): Promise<void> {
    this.switchFrom(failure.endpoint);
    await sleep(retryPolicy.pauseAfter(failure, mayRetry), signal);
  }

  /** The next node is asked from now on. */
  switchFrom(endpoint: string): void {
    this.#endpoints.switchFrom(endpoint);
  }

  /** The retry policy for one request, or for one stalled transfer; `limitMs` can shorten its time limit. */
  retryPolicy(limitMs = Number.POSITIVE_INFINITY): RetryPolicy {
    return new RetryPolicy(this.#retry, this.#endpoints.all.length, limitMs);
  }

  /** How long a node may neither take nor send anything. */
  get idleTimeoutMs(): number {
    return this.#retry.silenceMs ?? defaultIdleTimeoutMs;
  }

  #headersOf({ headers, json, waitSeconds }: RequestOptions): Headers {
    const fields = {
      authorization: this.#authorization,
      "content-type": json === undefined ? undefined : "application/json",
      prefer: waitSeconds === undefined ? undefined : `wait=${waitSeconds}`,
      ...headers,
    };
    const given = Object.entries(fields).filter(([, value]) => value !== undefined);
    return new Headers(given.map(([name, value]) => [name, String(value)]));
  }
}

export async function readJson<T>(open: OpenResponse, shape: Shape<T>): Promise<T> {
  const { response, endpoint } = open;
  if (response.headers.get("content-type")?.startsWith("application/json") !== true)
    throw unexpectedResponse(response, endpoint, "and no JSON");
  const value: unknown = JSON.parse(await readText(open));
  if (!hasShape(value, shape)) throw unexpectedResponse(response, endpoint, "and JSON that is no node's");
  return value;
}

/** The text of an answer; a long one may take any time, as long as bytes arrive. */
async function readText({ response, onActivity }: OpenResponse): Promise<string> {
  if (Number(response.headers.get("content-length") ?? largeBytes) < largeBytes) return await response.text();
  const reader = response.body?.getReader();
  const decoder = new TextDecoder();
  let text = "";
  for (;;) {
    const { value } = (await reader?.read()) ?? {};
    if (value === undefined) return text + decoder.decode();
    onActivity();
    text += decoder.decode(value, { stream: true });
  }
}
