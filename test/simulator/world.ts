import { type NodeId, parseNodeId } from "../../node/base/ids.ts";
import type { Logger } from "../../node/base/telemetry/logger.ts";
import type { FileRecord } from "../../node/catalog/model/types.ts";
import type { Config } from "../../node/config/config.ts";
import { Checks } from "./checkers/checks.ts";
import { assertCheck, Violation, violationOf } from "./checkers/violation.ts";
import { Coverage } from "./coverage.ts";
import { DamagedNodes } from "./faults/damaged-nodes.ts";
import type { SimulatedHosts } from "./network/hosts.ts";
import { Links } from "./network/links.ts";
import type { Plan } from "./plan.ts";
import { SeededRandom } from "./runtime/seeded-random.ts";
import { SimulatedNode } from "./runtime/simulated-node.ts";
import { Timeline } from "./runtime/timeline.ts";
import { Trace } from "./runtime/trace.ts";
import { createTraceLogger } from "./runtime/trace-logger.ts";

/** The real event loop gets a turn only every so many steps: each step drains its own promises without one. */
const stepsPerTick = 4096;
/** More steps than any world needs: a world that takes more is in an endless loop. */
const maxSteps = 3_000_000;

/** The low-water mark of each disk. */
export const minFreeBytes = 1 << 16;

/** One cluster in virtual time, from the seed of its plan. */
export class World {
  readonly plan: Plan;
  readonly timeline = new Timeline();
  readonly trace: Trace;
  readonly coverage = new Coverage();
  readonly hosts: SimulatedHosts;
  checks: Checks;
  /** Every node that takes part, or once did. */
  readonly nodes: SimulatedNode[];
  /** The blank node, until it is added. */
  readonly spare: SimulatedNode;
  readonly damagedNodes: DamagedNodes<SimulatedNode>;
  /** How many nodes were added and not removed again. Doors whose catalog is behind may list others. */
  spareMembers = 0;
  /**
   * Files may be gone, because a disk with the only copy died, or because they were removed after the backup that names them. Elsewhere
   * they have more replicas than disks may die.
   */
  mayLoseFiles = false;
  /** How long a client waits for an answer: longer than a node takes to give up a peer that is silent. */
  clientTimeoutMs = 12_000;
  /** Told when a leader lets another node stand for election. */
  onLeadershipTransfer: (leader: NodeId) => void = () => undefined;
  steps = 0;
  activeFaults = 0;
  /** Operators that are adding or removing a node, or are about to ask again. */
  membershipChangesInFlight = 0;
  #violation: Violation | undefined;

  constructor(plan: Plan, options: { readonly keepsTrace: boolean }) {
    this.plan = plan;
    this.trace = new Trace(() => this.timeline.nowMs, options.keepsTrace);
    const random = new SeededRandom(plan.seed, "network");
    this.checks = new Checks(this);
    this.hosts = {
      timeline: this.timeline,
      links: new Links(this.timeline, random, plan.network),
      random,
      profile: plan.network,
      drainMs: 0,
      coverage: this.coverage,
      trace: this.trace,
      ports: new Map(),
      apis: new Map(),
      onSent: (from, to, frame) => {
        this.checks.onSent(from, to, frame);
        if (frame.type === "raft" && frame.message.type === "timeout-now") this.onLeadershipTransfer(from);
      },
      onBug: (where, error) => this.fail(violationOf(where, error)),
    };
    const ids = Array.from({ length: plan.nodes }, (_, index) => parseNodeId(`n${index + 1}`) as NodeId);
    const config = configOf(plan, ids);
    this.nodes = ids.map((id) => new SimulatedNode(this, id, config));
    const spareId = parseNodeId(`n${plan.nodes + 1}`) as NodeId;
    this.spare = new SimulatedNode(this, spareId, configOf(plan, [...ids, spareId]));
    this.damagedNodes = new DamagedNodes(this, new SeededRandom(plan.seed, "damaged nodes"));
  }

  get violation(): Violation | undefined {
    return this.#violation;
  }

  /** Where damage lies still, a copy may be the last good one, and bytes may be lost. */
  get hasDamage(): boolean {
    return this.nodes.some(({ isLost, isDamaged, hasRot }) => isLost || isDamaged || hasRot);
  }

  /** The first violation counts; what comes after it is only its consequence. */
  fail(violation: Violation): void {
    this.#violation ??= violation;
  }

  /** Another group begins with these files, and the disks as they are: nothing binds it that the former one promised. */
  resetForNewCluster(files: readonly FileRecord[]): void {
    this.mayLoseFiles = true;
    this.checks = new Checks(this);
    this.checks.replicas.adopt(files);
  }

  /** From now on faults strike it, and clients ask it, like any other. */
  addNode(node: SimulatedNode): void {
    if (!this.nodes.includes(node)) this.nodes.push(node);
  }

  /** No node may go on running when it is over. */
  stop(): void {
    for (const node of this.nodes) node.process?.terminate();
  }

  node(id: NodeId): SimulatedNode {
    const found = this.nodes.find((node) => node.id === id);
    if (found === undefined) throw new RangeError(`no node ${id}`);
    return found;
  }

  loggerOf(node: NodeId): Logger {
    return createTraceLogger(this.trace, node);
  }

  /** Lets virtual time pass until `scenario` has ended, or something was violated. */
  run(scenario: Promise<void>): Promise<void> {
    let isDone = false;
    return new Promise((resolve, reject) => {
      scenario.then(
        () => {
          isDone = true;
        },
        (error: unknown) => {
          isDone = true;
          if (error instanceof Violation) this.fail(error);
          else this.fail(violationOf("the scenario", error));
        },
      );
      // In production it ends the process; here only a bug leaves a promise that is not awaited.
      const onUnhandled = (error: unknown) => this.fail(violationOf("a promise that is not awaited", error));
      process.on("unhandledRejection", onUnhandled);
      const finish = (settle: () => void) => {
        process.off("unhandledRejection", onUnhandled);
        settle();
      };
      const step = () => {
        if (isDone || this.#violation !== undefined) return finish(resolve);
        this.steps += 1;
        try {
          assertCheck("Liveness", this.timeline.step(), () => "nothing will ever happen any more");
          assertCheck("Liveness", this.steps < maxSteps, () => `it goes on for ever: ${maxSteps} steps`);
        } catch (error) {
          if (error instanceof Violation) this.fail(error);
          else return finish(() => reject(error));
        }
        if (this.steps % stepsPerTick === 0) setImmediate(step);
        // From a microtask, so that every promise that this step settles has had its turn before the next tick.
        else queueMicrotask(() => process.nextTick(step));
      };
      step();
    });
  }
}

function configOf(plan: Plan, ids: readonly NodeId[]): Config {
  const zones = new SeededRandom(plan.seed, "zones").pick([2, 3]);
  const isStorage = (index: number) => index >= plan.nodes - plan.storageNodes && index < plan.nodes;
  return {
    cluster: "simulated",
    secret: "the secret of a simulated cluster",
    adminToken: "the token of a simulated operator",
    peerEncryption: "auto",
    registration: "open",
    metrics: "open",
    corsOrigins: [],
    trustedProxies: [],
    s3: { domains: [], storageClasses: {} },
    defaultReplicas: Math.max(2, plan.minReplicas),
    keepVersionsDays: 0,
    nodes: ids.map((id, index) => ({
      id,
      role: isStorage(index) ? "storage" : "voter",
      zone: `z${index % zones}`,
      dataDir: `/${id}`,
      api: { host: id, port: 1 },
      peer: { host: id, port: 2 },
    })),
    raft: plan.raft,
    repair: { graceMs: 5000, scrubIntervalHours: plan.scrubIntervalHours, maxMiBPerSecond: 64 },
    // What may have a MiB is hashed by a thread, which keeps no virtual time.
    limits: { maxFileBytes: 1 << 19, uploadIdleMs: 5000, uploadExpiryMs: 60_000, minFreeBytes },
  };
}
