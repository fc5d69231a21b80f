/**
 * Runs a simulated cluster without random faults or clients, so that a test can script what happens to it. The nodes
 * are whole, time is virtual, and the simulator's checks apply.
 */

import assert from "node:assert/strict";
import type { NodeId } from "../../node/base/ids.ts";
import type { Metrics } from "../../node/base/telemetry/metrics.ts";
import { defaultTuning, type ReplicationTuning } from "../../node/consensus/options.ts";
import { ReplicatedCatalog } from "../../node/consensus/replicated-catalog.ts";
import type { Service } from "../../node/service/service.ts";
import { callNode } from "./clients/call-node.ts";
import type { ApiListener } from "./network/hosts.ts";
import { drawPlan, type Plan, withoutFaults } from "./plan.ts";
import type { SimulatedNode } from "./runtime/simulated-node.ts";
import { World } from "./world.ts";

/** Virtual time, far more than any script needs. */
const timeoutMs = 300_000;

/** A short log, so that a node that was away needs a snapshot, however small the catalog is. */
const shortLog = { syncEveryEntries: 16, keepEntries: 8, awayPeerCatalogRatio: 0, checkpointEntries: 16 };

export interface ScriptOptions extends Pick<Plan, "hasOneZone"> {
  /** Default: 3. */
  readonly nodes?: number;
  readonly tuning?: Partial<ReplicationTuning>;
  /** The level of the release that the nodes start with. Default: the current one. */
  readonly level?: number;
}

/** Starts a cluster and runs `script` once all nodes are ready. Throws what the script throws, or a failed check. */
export async function simulate(options: ScriptOptions, script: (world: ScriptedWorld) => Promise<void>): Promise<void> {
  const scripted = new ScriptedWorld(planOf(options));
  const { world } = scripted;
  await world.run(scripted.start(...scripted.nodes).then(() => scripted.ready().then(() => script(scripted))));
  world.stop();
  const { violation } = world;
  if (violation !== undefined) throw violation.cause instanceof Error ? violation.cause : violation;
}

function planOf({ nodes = 3, tuning, level, hasOneZone }: ScriptOptions): Plan {
  const plan = drawPlan(1, { nodes, remotes: false, hurtsCopies: false, upgrades: false, upgradesFrom: level });
  return {
    ...withoutFaults(plan),
    hasOneZone,
    others: [],
    storageNodes: 0,
    changesRoles: false,
    tuning: { ...defaultTuning, ...shortLog, ...tuning },
  };
}

/** A node as a script sees it. While the node is down or restarting, its parts are those that it had last. */
export class ScriptedNode {
  readonly id: NodeId;
  readonly machine: SimulatedNode;
  readonly #apis: ReadonlyMap<NodeId, ApiListener>;
  #last: ApiListener | undefined;

  constructor(machine: SimulatedNode, apis: ReadonlyMap<NodeId, ApiListener>) {
    this.id = machine.id;
    this.machine = machine;
    this.#apis = apis;
  }

  get isServing(): boolean {
    return this.#apis.has(this.id);
  }

  get replicated(): ReplicatedCatalog {
    const { replication } = this.#parts;
    assert.ok(replication instanceof ReplicatedCatalog);
    return replication;
  }

  get service(): Service {
    return this.#parts.service;
  }

  get metrics(): Metrics {
    return this.#parts.metrics;
  }

  get #parts(): ApiListener["options"] {
    this.#last = this.#apis.get(this.id) ?? this.#last;
    return this.#last?.options ?? assert.fail(`${this.id} has never served`);
  }
}

export class ScriptedWorld {
  readonly world: World;
  /** The founders, and the nodes that were added. */
  readonly nodes: ScriptedNode[];
  /** A blank node that is not running. */
  readonly spare: ScriptedNode;
  readonly #disconnected = new Set<ScriptedNode>();

  constructor(plan: Plan) {
    this.world = new World(plan, { keepsTrace: false });
    const { nodes, spare, hosts } = this.world;
    this.nodes = nodes.map((node) => new ScriptedNode(node, hosts.apis));
    this.spare = new ScriptedNode(spare, hosts.apis);
  }

  /** Resolves when the nodes have opened their ports, which needs no majority. */
  async start(...nodes: readonly ScriptedNode[]): Promise<void> {
    for (const { machine } of nodes) machine.start();
    await this.until("the nodes serve", () => {
      for (const { machine } of nodes) assert.ifError(machine.exitError);
      return nodes.every(({ isServing }) => isServing);
    });
  }

  /** Shuts the nodes down in order, as a service manager would. */
  async stop(...nodes: readonly ScriptedNode[]): Promise<void> {
    for (const { machine } of nodes) machine.stop();
    for (const node of nodes) assert.equal(await this.exitOf(node), undefined);
  }

  /** Resolves when the node's process has ended, with its error if it ended by itself. */
  async exitOf({ id, machine }: ScriptedNode): Promise<unknown> {
    await this.until(`${id} has exited`, () => machine.process === undefined);
    return machine.exitError;
  }

  /** Starts a blank node, and has `coordinator` add it. */
  async add(coordinator: ScriptedNode, node = this.spare): Promise<void> {
    const { id, machine } = node;
    if (!this.nodes.includes(node)) this.nodes.push(node);
    this.world.addNode(machine);
    machine.start();
    const add = () => callNode(this.world, coordinator.id, (service) => service.addMember(id, { host: id, port: 2 }));
    await this.until(`${id} is added`, async () => (await add()).type === "done");
  }

  /** Drops all traffic to and from the node. */
  disconnect(node: ScriptedNode): void {
    this.#disconnected.add(node);
    for (const [from, to] of this.#linksOf(node)) this.world.hosts.links.cut(from, to);
  }

  /** Disconnects the node for so long that the others no longer keep their logs for it. */
  async abandon(node: ScriptedNode): Promise<void> {
    this.disconnect(node);
    await this.world.timeline.sleep(61_000);
  }

  reconnect(node: ScriptedNode): void {
    this.#disconnected.delete(node);
    for (const [from, to] of this.#linksOf(node)) this.world.hosts.links.heal(from, to);
  }

  #linksOf({ id }: ScriptedNode): readonly (readonly [NodeId, NodeId])[] {
    return this.nodes.flatMap((peer) => (peer.id === id ? [] : [[id, peer.id] as const, [peer.id, id] as const]));
  }

  get #reachable(): readonly ScriptedNode[] {
    return this.nodes.filter((node) => node.machine.process !== undefined && !this.#disconnected.has(node));
  }

  /** Resolves when all running, connected nodes are ready and follow one of them. */
  async ready(): Promise<void> {
    await this.until("the nodes are ready", () => {
      const nodes = this.#reachable;
      if (!nodes.every((node) => node.isServing && node.replicated.readiness().ready)) return false;
      return nodes.some(({ id }) => nodes.every(({ replicated }) => replicated.raft().leader === id));
    });
  }

  /** The running, connected nodes, the leader first. The type suits three; a script that has fewer takes fewer. */
  get roles(): readonly [leader: ScriptedNode, ScriptedNode, ScriptedNode, ...ScriptedNode[]] {
    const rank = ({ replicated }: ScriptedNode) => (replicated.raft().role === "leader" ? 0 : 1);
    return this.#reachable.toSorted((one, other) => rank(one) - rank(other)) as never;
  }

  /** Resolves when all running, connected nodes have applied what `node` has now. */
  async caughtUp(node: ScriptedNode): Promise<void> {
    const { applied } = node.replicated;
    await this.until(`all nodes have applied index ${applied}`, () =>
      this.#reachable.every((each) => each.isServing && each.replicated.applied >= applied),
    );
  }

  async until(description: string, isTrue: () => boolean | Promise<boolean>): Promise<void> {
    const { timeline } = this.world;
    const deadlineMs = timeline.nowMs + timeoutMs;
    while (!(await isTrue())) {
      assert.ok(timeline.nowMs < deadlineMs, `never happened: ${description}`);
      await timeline.sleep(10);
    }
  }
}
