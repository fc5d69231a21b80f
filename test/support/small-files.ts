import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { inParallel } from "../../node/storage/blobs/in-parallel.ts";
import type { ApiClient, RecordBody } from "./api-client.ts";
import type { Cluster } from "./cluster.ts";
import { replicasIn } from "./replicas-on-disk.ts";
import { sha256Of } from "./sha256.ts";

const atOnce = 16;

/** Small files that were acknowledged, and not removed since; each has a replica on every node. */
export class SmallFiles {
  /** Digests by name. */
  readonly standing = new Map<string, string>();
  readonly #cluster: Cluster;
  readonly #client: ApiClient;
  readonly #replicas: number;
  #next = 0;

  constructor(cluster: Cluster, client: ApiClient, replicas = 3) {
    this.#cluster = cluster;
    this.#client = client;
    this.#replicas = replicas;
  }

  /** Deposits through all nodes in turn; from nothing to `maxBytes`. */
  async deposit(count: number, maxBytes = 20_000): Promise<void> {
    const doors = this.#cluster.members.map(({ id }) => id);
    await inParallel(
      Array.from({ length: count }, () => this.#next++),
      atOnce,
      async (at) => {
        const [name, bytes] = [`small/${at}`, randomBytes(at % 7 === 0 ? at % 3 : Math.ceil(Math.random() * maxBytes))];
        const reply = await this.#client.deposit(doors[at % doors.length] ?? "n1", name, bytes, {
          replicas: this.#replicas,
        });
        assert.equal(reply.status, 201, `${name}: ${reply.slug}`);
        this.standing.set(name, sha256Of(bytes));
      },
    );
  }

  /** Removes every so many-th of those that stand. */
  async removeEach(nth: number): Promise<void> {
    const names = [...this.standing.keys()].filter((_, at) => at % nth === 0);
    await inParallel(names, atOnce, async (name) => {
      assert.equal((await this.#client.remove("n1", name)).status, 204);
      this.standing.delete(name);
    });
  }

  /** Reads each of them through a node. */
  async assertServedBy(node: string): Promise<void> {
    await inParallel([...this.standing], atOnce, async ([name, sha256]) => {
      const reply = await this.#client.retrieve(node, name);
      assert.equal(reply.status, 200, `${name} from ${node}: ${reply.slug}`);
      assert.equal(sha256Of(reply.bytes), sha256, `${name} from ${node} has other bytes`);
    });
  }

  /**
   * Waits until the nodes' disks have an intact replica of each, and the nodes count no others: a removed one lies in its
   * segment until that is rewritten.
   */
  async waitExact(nodes: readonly string[]): Promise<void> {
    const wanted = [...this.standing.values()];
    let found = "";
    await this.#cluster.eventually(
      "the disks have what stands and nothing else",
      async () => {
        for (const node of nodes) {
          const member = this.#cluster.node(node);
          const intact = new Set(
            (await replicasIn(member.dataDir)).filter((each) => each.intact).map((each) => each.sha256),
          );
          const present = wanted.filter((sha256) => intact.has(sha256)).length;
          const counted = (await this.#cluster.statusOf(member))?.nodes.find(({ id }) => id === node)?.files;
          found = `${node} has ${present} of ${wanted.length}, and counts ${counted}`;
          if (present < wanted.length || counted !== wanted.length) return undefined;
        }
        return true;
      },
      () => found,
    );
    await this.#cluster.waitWhole();
  }
}

/** Replicas that the records name on a node and that its disk lacks, whether the node runs or not. */
export async function lackingOn(
  { id, dataDir }: { readonly id: string; readonly dataDir: string },
  records: readonly RecordBody[],
): Promise<readonly string[]> {
  const intact = new Set((await replicasIn(dataDir)).filter((each) => each.intact).map(({ sha256 }) => sha256));
  return records
    .filter(({ placement }) => placement.some(({ node, state }) => node === id && state === "present"))
    .filter(({ sha256 }) => !intact.has(sha256))
    .map(({ name }) => name);
}

/** How many replicas a node has found damaged or gone since it started; asked once it has compared its disk with the catalog. */
export async function lostBy(cluster: Cluster, node: string): Promise<number> {
  return cluster.eventually(`${node} has looked at its replicas`, async () => {
    const text = await cluster.metricsOf(node);
    const looks = Number(/^deposito_sweep_looks_total (\d+)$/m.exec(text)?.[1] ?? 0);
    if (looks < 2) return undefined;
    return [...text.matchAll(/^deposito_replicas_lost_total\{.*\} (\d+)$/gm)].reduce(
      (sum, [, n]) => sum + Number(n),
      0,
    );
  });
}
