/** A campaign client that rotates its secret under load, and checks that no node accepts an old one. */

import { setTimeout as delay } from "node:timers/promises";
import { getGlobalDispatcher } from "undici";
import { basicAuth, type Credentials } from "../../cli/local/cluster-api.ts";
import { DepositoClient } from "../../client/index.ts";
import { LibraryClient } from "../linearizability/library-client.ts";
import { ApiClient, Reply, type TimedOutRequest } from "../support/api-client.ts";
import { between, type Random } from "../support/seeded-random.ts";

const rotationIntervalMs = { from: 5000, to: 25_000 };
/**
 * The client must learn its new secret, so the rotation is retried until a node responds, however long the faults last.
 */
const retryPolicy = { timeoutMs: 600_000 };
const probeTimeoutMs = 5000;

export interface RotatingSecretClientOptions {
  readonly credentials: Credentials;
  /** The URLs of all nodes by id. */
  readonly nodes: ReadonlyMap<string, string>;
  readonly onUnanswered: (request: TimedOutRequest) => void;
}

/** An API client whose secret is rotated periodically while its requests are in flight. */
export class RotatingSecretClient extends ApiClient {
  /** Descriptions of nodes that accepted an old secret. */
  readonly unexpectedResponses: string[] = [];
  readonly #nodes: ReadonlyMap<string, string>;
  #secret: string;
  #rotation: Promise<unknown> = Promise.resolve();

  constructor({ credentials, nodes, onUnanswered }: RotatingSecretClientOptions) {
    super(credentials, (node) => nodes.get(node) ?? "", getGlobalDispatcher(), onUnanswered);
    this.#nodes = nodes;
    this.#secret = credentials.secret;
  }

  /** A library client for the same account, which drops some of its responses. */
  createLibraryClient(random: Random): LibraryClient {
    const { credentials } = this;
    return new LibraryClient({
      nodes: this.#nodes,
      credentials,
      secret: () => this.#secret,
      random,
      responseLossRate: 0.1,
    });
  }

  override async send(...[node, method, path, options]: Parameters<ApiClient["send"]>): Promise<Reply> {
    const secret = this.#secret;
    const authorization = basicAuth({ ...this.credentials, secret });
    const reply = await super.send(node, method, path, { ...options, headers: { authorization, ...options?.headers } });
    if (reply.status !== 401) return reply;
    await this.#rotation;
    return secret === this.#secret ? reply : tooManyRequests;
  }

  /** Rotates the secret repeatedly until `stop`. The latest secret is known when this resolves. */
  async rotateSecrets(random: Random, stop: AbortSignal): Promise<void> {
    for (;;) {
      await delay(between(rotationIntervalMs, random), undefined, { signal: stop }).catch(() => undefined);
      if (stop.aborted) return;
      const previous = { ...this.credentials, secret: this.#secret };
      const client = new DepositoClient({ ...previous, endpoints: [...this.#nodes.values()], retry: retryPolicy });
      const rotation = client.rotateSecret().then(({ secret }) => (this.#secret = secret));
      this.#rotation = rotation;
      await rotation;
      await Promise.all([...this.#nodes.keys()].map((node) => this.#probe(node, previous)));
    }
  }

  /** Checks that the node rejects the old secret. */
  async #probe(node: string, previous: Credentials): Promise<void> {
    const headers = { authorization: basicAuth(previous) };
    const reply = await super
      .send(node, "GET", "/v1/clients/me", { headers, timeoutMs: probeTimeoutMs })
      .catch(() => undefined); // the node is down or paused
    if (reply?.status === 200) this.unexpectedResponses.push(`${node} accepts an old secret`);
  }
}

/** Mimics an overloaded node's response, which means that the request had no effect. */
const tooManyRequests = new Reply(429, {}, Buffer.alloc(0));
