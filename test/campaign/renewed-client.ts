import { setTimeout as delay } from "node:timers/promises";
import { getGlobalDispatcher } from "undici";
import { basicAuth, type Credentials } from "../../cli/local/cluster-api.ts";
import { DepositoClient } from "../../client/index.ts";
import { LibraryClient } from "../linearizability/library-client.ts";
import { ApiClient, Reply, type UnansweredRequest } from "../support/api-client.ts";
import { between, type Random } from "../support/seeded-random.ts";

const everyMs = { from: 5000, to: 25_000 };
/** A new secret is of use only to who learns of it: it is asked for until a node answers, however long the faults last. */
const patience = { limitMs: 600_000 };
const probeLimitMs = 5000;

export interface RenewedClientOptions {
  readonly credentials: Credentials;
  /** The URLs of all nodes by id. */
  readonly nodes: ReadonlyMap<string, string>;
  readonly onUnanswered: (request: UnansweredRequest) => void;
}

/** A depositor whose secret is replaced now and then, while its requests are under way. */
export class RenewedClient extends ApiClient {
  /** Nodes that took a secret that had been replaced, in words. */
  readonly surprises: string[] = [];
  readonly #nodes: ReadonlyMap<string, string>;
  #secret: string;
  #renewal: Promise<unknown> = Promise.resolve();

  constructor({ credentials, nodes, onUnanswered }: RenewedClientOptions) {
    super(credentials, (node) => nodes.get(node) ?? "", getGlobalDispatcher(), onUnanswered);
    this.#nodes = nodes;
    this.#secret = credentials.secret;
  }

  /** The same depositor by the library, which loses some of the answers. */
  byLibrary(random: Random): LibraryClient {
    const { credentials } = this;
    return new LibraryClient({ nodes: this.#nodes, credentials, secret: () => this.#secret, random, lostShare: 0.1 });
  }

  override async send(...[node, method, path, options]: Parameters<ApiClient["send"]>): Promise<Reply> {
    const secret = this.#secret;
    const authorization = basicAuth({ ...this.credentials, secret });
    const reply = await super.send(node, method, path, { ...options, headers: { authorization, ...options?.headers } });
    if (reply.status !== 401) return reply;
    await this.#renewal;
    return secret === this.#secret ? reply : nothingDone;
  }

  /** Replaces the secret again and again until `end`; the last one is known when this resolves. */
  async renew(random: Random, end: AbortSignal): Promise<void> {
    for (;;) {
      await delay(between(everyMs, random), undefined, { signal: end }).catch(() => undefined);
      if (end.aborted) return;
      const former = { ...this.credentials, secret: this.#secret };
      const client = new DepositoClient({ ...former, endpoints: [...this.#nodes.values()], retry: patience });
      const renewal = client.rotateSecret().then(({ secret }) => (this.#secret = secret));
      this.#renewal = renewal;
      await renewal;
      await Promise.all([...this.#nodes.keys()].map((node) => this.#probe(node, former)));
    }
  }

  /** What was replaced must open nothing, wherever it is tried. */
  async #probe(node: string, former: Credentials): Promise<void> {
    const headers = { authorization: basicAuth(former) };
    const reply = await super
      .send(node, "GET", "/v1/clients/me", { headers, limitMs: probeLimitMs })
      .catch(() => undefined); // it is down, or paused
    if (reply?.status === 200) this.surprises.push(`${node} takes a secret that was replaced`);
  }
}

/** As of a node that has too much to do. */
const nothingDone = new Reply(429, {}, Buffer.alloc(0));
