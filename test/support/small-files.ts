/** Deposits many small files in a test cluster, and checks them through the API and on disk. */

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { inParallel } from "../../node/storage/blobs/in-parallel.ts";
import type { ApiClient, RecordBody } from "./api-client.ts";
import type { Cluster } from "./cluster.ts";
import { replicasIn } from "./replicas-on-disk.ts";
import { sha256Of } from "./sha256.ts";

const concurrency = 16;

/** Tracks the small files that were acknowledged and not removed since. Each has a replica on every node. */
export class SmallFiles {
  /** Digests by name. */
  readonly existing = new Map<string, string>();
  readonly #cluster: Cluster;
  readonly #client: ApiClient;
  readonly #replicas: number;
  #next = 0;

  constructor(cluster: Cluster, client: ApiClient, replicas = 3) {
    this.#cluster = cluster;
    this.#client = client;
    this.#replicas = replicas;
  }

  /** Deposits files of 0 to `maxBytes` bytes through all nodes, round robin. */
  async deposit(count: number, maxBytes = 20_000): Promise<void> {
    const coordinators = this.#cluster.members.map(({ id }) => id);
    await inParallel(
      Array.from({ length: count }, () => this.#next++),
      concurrency,
      async (at) => {
        const [name, bytes] = [`small/${at}`, randomBytes(at % 7 === 0 ? at % 3 : Math.ceil(Math.random() * maxBytes))];
        const reply = await this.#client.deposit(coordinators[at % coordinators.length] ?? "n1", name, bytes, {
          replicas: this.#replicas,
        });
        assert.equal(reply.status, 201, `${name}: ${reply.slug}`);
        this.existing.set(name, sha256Of(bytes));
      },
    );
  }

  /** Removes every nth existing file. */
  async removeEvery(nth: number): Promise<void> {
    const names = [...this.existing.keys()].filter((_, at) => at % nth === 0);
    await inParallel(names, concurrency, async (name) => {
      assert.equal((await this.#client.remove("n1", name)).status, 204);
      this.existing.delete(name);
    });
  }

  /** Reads every file through `node`, and checks its digest. */
  async assertServedBy(node: string): Promise<void> {
    await inParallel([...this.existing], concurrency, async ([name, sha256]) => {
      const reply = await this.#client.retrieve(node, name);
      assert.equal(reply.status, 200, `${name} from ${node}: ${reply.slug}`);
      assert.equal(sha256Of(reply.bytes), sha256, `${name} from ${node} has the wrong content`);
    });
  }

  /**
   * Waits until each node has an intact replica of every file on disk, and counts no others. It checks the count
   * because a removed replica stays in its segment until compaction.
   */
  async waitExact(nodes: readonly string[]): Promise<void> {
    const expected = [...this.existing.values()];
    let found = "";
    await this.#cluster.eventually(
      "the disks hold exactly the existing files",
      async () => {
        for (const node of nodes) {
          const member = this.#cluster.node(node);
          const intact = new Set(
            (await replicasIn(member.dataDir)).filter((each) => each.intact).map((each) => each.sha256),
          );
          const present = expected.filter((sha256) => intact.has(sha256)).length;
          const counted = (await this.#cluster.statusOf(member))?.nodes.find(({ id }) => id === node)?.files;
          found = `${node} has ${present} of ${expected.length}, and counts ${counted}`;
          if (present < expected.length || counted !== expected.length) return undefined;
        }
        return true;
      },
      () => found,
    );
    await this.#cluster.waitFullyReplicated();
  }
}

/** The files whose records list a replica on the node that its disk lacks. Works whether the node is running or not. */
export async function missingOn(
  { id, dataDir }: { readonly id: string; readonly dataDir: string },
  records: readonly RecordBody[],
): Promise<readonly string[]> {
  const intact = new Set((await replicasIn(dataDir)).filter((each) => each.intact).map(({ sha256 }) => sha256));
  return records
    .filter(({ placement }) => placement.some(({ node, state }) => node === id && state === "present"))
    .filter(({ sha256 }) => !intact.has(sha256))
    .map(({ name }) => name);
}

/**
 * How many replicas a node has found damaged or missing since it started. Waits until it has compared its disk with the
 * catalog.
 */
export async function lostReplicaCount(cluster: Cluster, node: string): Promise<number> {
  return cluster.eventually(`${node} has checked its replicas`, async () => {
    const text = await cluster.metricsOf(node);
    const checks = Number(/^deposito_sweep_looks_total (\d+)$/m.exec(text)?.[1] ?? 0);
    if (checks < 2) return undefined;
    return [...text.matchAll(/^deposito_replicas_lost_total\{.*\} (\d+)$/gm)].reduce(
      (sum, [, n]) => sum + Number(n),
      0,
    );
  });
}
