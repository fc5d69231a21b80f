/** Adapts the client library to `ApiClient`, so that its retries are checked for linearizability too. */

import { getGlobalDispatcher } from "undici";
import { DepositoClient, DepositoProblem } from "../../client/index.ts";
import { ApiClient, type Body, type DepositOptions, Reply } from "../support/api-client.ts";
import type { Random } from "../support/seeded-random.ts";

export interface LibraryClientOptions {
  /** The URLs of all nodes by id. */
  readonly nodes: ReadonlyMap<string, string>;
  readonly credentials: ApiClient["credentials"];
  /** Returns the current secret, which may be rotated at any time. */
  readonly secret: () => string;
  readonly random: Random;
  /** The fraction of responses to writes that are dropped. */
  readonly responseLossRate: number;
}

/**
 * Uses the library with its default settings: it tries the given node first, then the others, and retries requests that
 * got no response. Results are converted to HTTP replies, so that the same recorder handles both kinds of client.
 */
export class LibraryClient extends ApiClient {
  lostResponses = 0;
  readonly #options: LibraryClientOptions;

  constructor(options: LibraryClientOptions) {
    super(options.credentials, (node) => options.nodes.get(node) ?? "", getGlobalDispatcher());
    this.#options = options;
  }

  override deposit(node: string, name: string, body: Body, options: Partial<DepositOptions> = {}): Promise<Reply> {
    const { ifMatch, ifNoneMatch } = options;
    return this.#request(node, options, async (client, signal) => {
      const record = await client.put(name, body as Uint8Array<ArrayBuffer>, { ifMatch, ifNoneMatch, signal });
      return new Reply(record.outcome === "created" ? 201 : 200, {}, Buffer.from(JSON.stringify(record)));
    });
  }

  override retrieve(node: string, name: string, options: { readonly timeoutMs?: number } = {}): Promise<Reply> {
    return this.#request(node, options, async (client, signal) => {
      const found = await client.get(name, { signal });
      return new Reply(200, {}, Buffer.from(await found.bytes()));
    });
  }

  override remove(node: string, name: string, options: { readonly timeoutMs?: number } = {}): Promise<Reply> {
    return this.#request(node, options, async (client, signal, wasRetried) => {
      await client.remove(name, { signal });
      // A retried removal does not report whether the file existed.
      return wasRetried() ? unknownOutcome : new Reply(204, {}, Buffer.alloc(0));
    });
  }

  async #request(
    node: string,
    { timeoutMs = 15_000 }: { readonly timeoutMs?: number },
    operation: (client: DepositoClient, signal: AbortSignal, wasRetried: () => boolean) => Promise<Reply>,
  ): Promise<Reply> {
    const { nodes, credentials, secret } = this.#options;
    const first = nodes.get(node) ?? "";
    let isRetried = false;
    const client = new DepositoClient({
      endpoints: [first, ...nodes.values()],
      clientId: credentials.clientId,
      secret: secret(),
      fetch: (...args) => this.#fetch(...args),
      retry: { onRetry: () => (isRetried = true) },
    });
    try {
      return await operation(client, AbortSignal.timeout(timeoutMs), () => isRetried);
    } catch (error) {
      // A refusal of a retry says nothing about the first attempt.
      if (!(error instanceof DepositoProblem) || (isRetried && error.status !== 404)) return unknownOutcome;
      // The secret was rotated after the request started.
      if (error.status === 401) return tooManyRequests;
      return new Reply(error.status, {}, Buffer.from(error.detail));
    }
  }

  async #fetch(...args: Parameters<typeof fetch>): Promise<Response> {
    const response = await fetch(...args);
    const isChange = ["PUT", "DELETE"].includes(args[1]?.method ?? "");
    if (!isChange || this.#options.random() >= this.#options.responseLossRate) return response;
    await response.body?.cancel();
    this.lostResponses += 1;
    throw new TypeError("the response was lost");
  }
}

/** Mimics the response of a node without a majority. */
const unknownOutcome = new Reply(503, {}, Buffer.alloc(0));
/** Mimics the response of an overloaded node. */
const tooManyRequests = new Reply(429, {}, Buffer.alloc(0));
