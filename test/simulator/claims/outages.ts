/** Faults that last until an operator ends them: dead nodes, missing or wrong keys, full disks and dead remotes. */

import type { SimulatedBucket } from "../remote/simulated-bucket.ts";
import { SeededRandom } from "../runtime/seeded-random.ts";
import { capacityBytes, type SimulatedNode } from "../runtime/simulated-node.ts";
import { settleTimeoutMs, waitUntil } from "../scenarios/wait-until.ts";
import type { World } from "../world.ts";

const rightKey = `right:${Buffer.alloc(32, 1).toString("base64")}`;
const wrongKey = `wrong:${Buffer.alloc(32, 2).toString("base64")}`;
/** A full disk keeps half of this for its log. Otherwise its node could exit, a new fault that no claim foresees. */
const minFreeBytes = 16 << 20;

export class Outages {
  readonly hasKey: boolean;
  readonly #world: World;
  readonly #random: SeededRandom;
  readonly #full = new Set<SimulatedNode>();

  /** Changes the configuration of the nodes, which must not have started. */
  constructor(world: World) {
    this.#world = world;
    this.#random = new SeededRandom(world.plan.seed, "outages");
    this.hasKey = this.#random.happens(0.75);
    for (const node of [...world.nodes, world.spare]) {
      const limits = { ...node.config.limits, minFreeBytes };
      node.config = { ...node.config, limits, ...(this.hasKey && { encryptionKey: rightKey }) };
    }
  }

  /**
   * Injects one or two kinds of fault. Each hits one running node, all but one, or any number. Nodes die first, and get
   * no second fault, because the others could not know of that when they advise to start them.
   */
  async inject(): Promise<void> {
    const { nodes, buckets, trace } = this.#world;
    const random = this.#random;
    const onNodes = (shareOfOne: number, hit: (node: SimulatedNode) => void | Promise<void>) => async () => {
      const running = random.shuffled(nodes.filter(({ isKeptDown }) => !isKeptDown));
      const many = random.happens(0.7) ? running.length - 1 : 1 + random.int(nodes.length);
      for (const node of running.slice(0, random.happens(shareOfOne) ? 1 : many)) await hit(node);
    };
    const takeKey = (node: SimulatedNode) => this.#restartWith(node, random.happens(0.7) ? undefined : wrongKey);
    const kinds = [onNodes(0.75, (node) => this.#kill(node)), onNodes(0.6, (node) => this.#fill(node))];
    if (this.hasKey) kinds.push(onNodes(0.15, takeKey));
    if (buckets.length > 0) kinds.push(async () => this.#failRemote(random.pick(buckets)));
    const drawn = random.shuffled(kinds).slice(0, random.pick([1, 2, 2]));
    for (const inject of kinds) if (drawn.includes(inject)) await inject();
    trace.record("outages", this.describe());
  }

  /** Shuts a node down in order, and keeps it down. */
  async stop(node: SimulatedNode): Promise<void> {
    node.isKeptDown = true;
    node.stop();
    await waitUntil(this.#world, `${node.id} stops`, settleTimeoutMs, () => node.process === undefined);
  }

  start(node: SimulatedNode): void {
    node.isKeptDown = false;
    node.start();
  }

  freeSpace(node: SimulatedNode): void {
    this.#full.delete(node);
    node.disk.capacityBytes = capacityBytes;
  }

  async giveKey(node: SimulatedNode): Promise<void> {
    if (this.#lacksKey(node)) await this.#restartWith(node, rightKey);
  }

  async endAll(): Promise<void> {
    for (const bucket of this.#world.buckets) bucket.heal();
    for (const node of this.#world.nodes) {
      this.freeSpace(node);
      await this.giveKey(node);
      this.start(node);
    }
  }

  describe(): string {
    const { nodes, buckets } = this.#world;
    const faults = [
      ...nodes.filter(({ isKeptDown }) => isKeptDown).map(({ id }) => `${id} is down`),
      ...[...this.#full].map(({ id }) => `${id} is full`),
      ...nodes.filter((node) => this.#lacksKey(node)).map(({ id }) => `${id} lacks the key`),
      ...buckets.flatMap(({ name, memory }) => [...memory.faults.keys()].map((fault) => `${name} is ${fault}`)),
    ];
    return faults.join(", ") || "nothing is wrong";
  }

  #lacksKey({ config }: SimulatedNode): boolean {
    return this.hasKey && config.encryptionKey !== rightKey;
  }

  #kill(node: SimulatedNode): void {
    node.isKeptDown = true;
    node.crash("kill");
  }

  #fill(node: SimulatedNode): void {
    this.#full.add(node);
    node.disk.fill(minFreeBytes / 2);
  }

  #failRemote({ memory }: SimulatedBucket): void {
    memory.faults.set(this.#random.pick(["down", "refusing"] as const), 1);
  }

  async #restartWith(node: SimulatedNode, encryptionKey: string | undefined): Promise<void> {
    const { encryptionKey: _, ...config } = node.config;
    node.config = encryptionKey === undefined ? config : { ...config, encryptionKey };
    await this.stop(node);
    this.start(node);
  }
}
