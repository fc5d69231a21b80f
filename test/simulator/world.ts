/**
 * A world is one simulated cluster with its network, checkers and virtual time. This module builds it from a plan and
 * runs it step by step.
 */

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
import "./remote/load-modules.ts";
import { SimulatedBucket } from "./remote/simulated-bucket.ts";
import { connectToBucket, type RequestWatcher } from "./remote/simulated-store.ts";
import { SeededRandom } from "./runtime/seeded-random.ts";
import { SimulatedNode } from "./runtime/simulated-node.ts";
import { Timeline } from "./runtime/timeline.ts";
import { Trace } from "./runtime/trace.ts";
import { createTraceLogger } from "./runtime/trace-logger.ts";

/** The real event loop runs only once in this many steps. Each step drains its own promises without it. */
const stepsPerTick = 4096;
/** More steps than any run needs. A run that reaches this limit is in an endless loop. */
const maxSteps = 3_000_000;

export const clusterSecret = "the secret of a simulated cluster";
/** The low-water mark of each disk. */
export const minFreeBytes = 1 << 16;

export class World {
  readonly label = "";
  readonly plan: Plan;
  readonly timeline = new Timeline();
  readonly trace: Trace;
  readonly coverage = new Coverage();
  readonly hosts: SimulatedHosts;
  readonly buckets: readonly SimulatedBucket[];
  checks: Checks;
  /** Every current or previous member. */
  readonly nodes: SimulatedNode[];
  /** The blank node, until it is added. */
  readonly spare: SimulatedNode;
  readonly damagedNodes: DamagedNodes<SimulatedNode>;
  /** The number of nodes added minus those removed. A coordinator with a stale catalog may list a different number. */
  spareMembers = 0;
  /**
   * Whether files may be lost, because a disk with the only copy failed or because they were deleted after the restored
   * backup was taken. In other runs, files have more replicas than disks can fail.
   */
  mayLoseFiles = false;
  /** The client's request timeout. It is longer than a node takes to give up on a silent peer. */
  clientTimeoutMs = 12_000;
  /** Called when a leader tells another node to start an election. */
  onLeadershipTransfer: (leader: NodeId) => void = () => undefined;
  watchRequest: RequestWatcher = () => undefined;
  steps = 0;
  activeFaults = 0;
  /** The number of node additions and removals that are in flight or about to be retried. */
  membershipChangesInFlight = 0;
  #violation: Violation | undefined;

  constructor(plan: Plan, options: { readonly keepsTrace: boolean }) {
    this.plan = plan;
    this.trace = new Trace(() => this.timeline.nowMs, options.keepsTrace);
    const random = new SeededRandom(plan.seed, "network");
    this.buckets = Array.from({ length: plan.remotes }, (_, at) => new SimulatedBucket(plan.seed, `r${at + 1}`));
    this.checks = new Checks(this);
    this.checks.remotes.privacy.add("the cluster's secret", Buffer.from(clusterSecret));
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
      receivers: new Map(),
      connectToBucket: (name, process) => {
        const { timeline, trace, label } = this;
        const observer = () => this.checks.bucketObserver;
        const watch: RequestWatcher = (request) => this.watchRequest(request);
        return connectToBucket(this.bucket(name), process, { timeline, trace, label, observer, watch });
      },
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

  /** With latent damage, any copy may be the last intact one, and data may be lost. */
  get hasDamage(): boolean {
    return this.nodes.some(({ isLost, isDamaged, hasRot }) => isLost || isDamaged || hasRot);
  }

  /** Keeps only the first violation, because later ones are its consequences. */
  fail(violation: Violation): void {
    this.#violation ??= violation;
  }

  /**
   * Resets the checkers for a new cluster with these files on the existing disks. Earlier acknowledgements do not bind
   * it.
   */
  resetForNewCluster(files: readonly FileRecord[]): void {
    this.mayLoseFiles = true;
    this.checks = new Checks(this);
    this.checks.replicas.adopt(files);
    this.checks.remotes.adopt(files);
  }

  /** Makes the node a target of faults and clients. */
  addNode(node: SimulatedNode): void {
    if (!this.nodes.includes(node)) this.nodes.push(node);
  }

  /** Terminates all processes at the end of a run. */
  stop(): void {
    for (const node of this.nodes) node.process?.terminate();
  }

  node(id: NodeId): SimulatedNode {
    const found = this.nodes.find((node) => node.id === id);
    if (found === undefined) throw new RangeError(`no node ${id}`);
    return found;
  }

  bucket(name: string): SimulatedBucket {
    const found = this.buckets.find((bucket) => bucket.name === name);
    if (found === undefined) throw new RangeError(`no bucket ${name}`);
    return found;
  }

  /** The nodes that were configured to run on the same machine as `node`, including itself. */
  nodesOnMachineOf(node: SimulatedNode): readonly SimulatedNode[] {
    const machineOf = ({ id }: SimulatedNode) => domainsAt(this.plan, Number(id.slice(1)) - 1).machine ?? id;
    return this.nodes.filter((other) => machineOf(other) === machineOf(node));
  }

  loggerOf(node: NodeId): Logger {
    return createTraceLogger(this.trace, node);
  }

  /** Advances virtual time until `scenario` finishes or a check fails. */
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
      // In production, an unhandled rejection ends the process. Here it is always a bug.
      const onUnhandled = (error: unknown) => this.fail(violationOf("an unhandled rejection", error));
      process.on("unhandledRejection", onUnhandled);
      const finish = (settle: () => void) => {
        process.off("unhandledRejection", onUnhandled);
        settle();
      };
      const step = () => {
        if (isDone || this.#violation !== undefined) return finish(resolve);
        this.steps += 1;
        try {
          assertCheck("Liveness", this.timeline.step(), () => "deadlock: no timer is pending");
          assertCheck("Liveness", this.steps < maxSteps, () => `endless loop: ${maxSteps} steps`);
        } catch (error) {
          if (error instanceof Violation) this.fail(error);
          else return finish(() => reject(error));
        }
        if (this.steps % stepsPerTick === 0) setImmediate(step);
        // Schedule from a microtask, so that every promise settled by this step has run before the next tick.
        else queueMicrotask(() => process.nextTick(step));
      };
      step();
    });
  }
}

/**
 * The zone and machine of the node at `index`. In two of five seeds, nodes share machines, and a machine may span zones
 * as in a local cluster. Otherwise each node is a machine of its own.
 */
function domainsAt({ seed, hasOneZone }: Plan, index: number): { readonly zone: string; readonly machine?: string } {
  if (hasOneZone) return { zone: "z0" };
  const random = new SeededRandom(seed, "machines");
  if (!random.happens(0.4)) return { zone: `z${index % new SeededRandom(seed, "zones").pick([2, 3])}` };
  const [zones, machines] = [random.pick([1, 1, 2, 3]), random.pick([2, 2, 3])];
  return { zone: `z${index % zones}`, machine: `m${new SeededRandom(seed, `machine of ${index}`).int(machines)}` };
}

function configOf(plan: Plan, ids: readonly NodeId[]): Config {
  const encrypts = plan.others.includes("encrypter") || plan.others.includes("joiner");
  const isStorage = (index: number) => index >= plan.nodes - plan.storageNodes && index < plan.nodes;
  return {
    cluster: "simulated",
    secret: clusterSecret,
    adminToken: "the token of a simulated operator",
    ...(encrypts && { encryptionKey: `simulated:${Buffer.alloc(32, 1).toString("base64")}` }),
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
      role: plan.changesRoles ? "auto" : isStorage(index) ? "storage" : "voter",
      ...domainsAt(plan, index),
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
