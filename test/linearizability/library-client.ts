import { getGlobalDispatcher } from "undici";
import { DepositoClient, DepositoProblem } from "../../client/index.ts";
import { ApiClient, type Body, type DepositOptions, Reply } from "../support/api-client.ts";
import type { Random } from "../support/seeded-random.ts";

export interface LibraryClientOptions {
  /** The URLs of all nodes by id. */
  readonly nodes: ReadonlyMap<string, string>;
  readonly credentials: ApiClient["credentials"];
  /** As it is now: it may be replaced at any time. */
  readonly secret: () => string;
  readonly random: Random;
  /** The share of answers to changes that get lost on their way. */
  readonly responseLossRate: number;
}

/**
 * The same depositor through the library, with its usual settings: the node that is named is asked first, then the others, and what got no
 * answer is sent again. The answers are told as a node would give them, so that the same recorder takes both.
 */
export class LibraryClient extends ApiClient {
  /** How many answers were lost. */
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
      // Whether there was a file to be removed, a repeated request is not told.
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
      // Of a repeated request, a refusal says nothing of the first attempt.
      if (!(error instanceof DepositoProblem) || (isRetried && error.status !== 404)) return unknownOutcome;
      // The secret was replaced since it began.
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
    throw new TypeError("the answer was lost");
  }
}

/** As of a node that has no majority. */
const unknownOutcome = new Reply(503, {}, Buffer.alloc(0));
/** As of a node that has too much to do. */
const tooManyRequests = new Reply(429, {}, Buffer.alloc(0));
