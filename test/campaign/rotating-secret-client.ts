import { setTimeout as delay } from "node:timers/promises";
import { getGlobalDispatcher } from "undici";
import { basicAuth, type Credentials } from "../../cli/local/cluster-api.ts";
import { DepositoClient } from "../../client/index.ts";
import { LibraryClient } from "../linearizability/library-client.ts";
import { ApiClient, Reply, type TimedOutRequest } from "../support/api-client.ts";
import { between, type Random } from "../support/seeded-random.ts";

const rotationIntervalMs = { from: 5000, to: 25_000 };
/** A new secret is of use only to who learns of it: it is asked for until a node answers, however long the faults last. */
const retryPolicy = { limitMs: 600_000 };
const probeTimeoutMs = 5000;

export interface RotatingSecretClientOptions {
  readonly credentials: Credentials;
  /** The URLs of all nodes by id. */
  readonly nodes: ReadonlyMap<string, string>;
  readonly onUnanswered: (request: TimedOutRequest) => void;
}

/** A depositor whose secret is replaced now and then, while its requests are under way. */
export class RotatingSecretClient extends ApiClient {
  /** Nodes that took a secret that had been replaced, in words. */
  readonly unexpectedResponses: string[] = [];
  readonly #nodes: ReadonlyMap<string, string>;
  #secret: string;
  #rotation: Promise<unknown> = Promise.resolve();

  constructor({ credentials, nodes, onUnanswered }: RotatingSecretClientOptions) {
    super(credentials, (node) => nodes.get(node) ?? "", getGlobalDispatcher(), onUnanswered);
    this.#nodes = nodes;
    this.#secret = credentials.secret;
  }

  /** The same depositor by the library, which loses some of the answers. */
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

  /** Replaces the secret again and again until `stop`; the last one is known when this resolves. */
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

  /** What was replaced must open nothing, wherever it is tried. */
  async #probe(node: string, previous: Credentials): Promise<void> {
    const headers = { authorization: basicAuth(previous) };
    const reply = await super
      .send(node, "GET", "/v1/clients/me", { headers, timeoutMs: probeTimeoutMs })
      .catch(() => undefined); // it is down, or paused
    if (reply?.status === 200) this.unexpectedResponses.push(`${node} takes a secret that was replaced`);
  }
}

/** As of a node that has too much to do. */
const tooManyRequests = new Reply(429, {}, Buffer.alloc(0));
