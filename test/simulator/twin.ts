/**
 * The second cluster of a fork. It shares time and buckets with the world, and has a network of its own. Its log does
 * not start at the beginning, so of the world's checks it has only those of remote replicas.
 */

import type { NodeId } from "../../node/base/ids.ts";
import type { Logger } from "../../node/base/telemetry/logger.ts";
import { currentLevel } from "../../node/catalog/model/level.ts";
import type { Config } from "../../node/config/config.ts";
import { LastCopyChecks } from "./checkers/last-copies.ts";
import { RemoteChecks } from "./checkers/remotes.ts";
import { guard, type Violation } from "./checkers/violation.ts";
import type { SimulatedHosts } from "./network/hosts.ts";
import { Links } from "./network/links.ts";
import type { BucketObserver, SimulatedBucket } from "./remote/simulated-bucket.ts";
import { connectToBucket, type RequestWatcher } from "./remote/simulated-store.ts";
import { SeededRandom } from "./runtime/seeded-random.ts";
import { type NodeWorld, SimulatedNode } from "./runtime/simulated-node.ts";
import { createTraceLogger } from "./runtime/trace-logger.ts";
import type { World } from "./world.ts";

const ignore = () => undefined;

export interface Twin extends NodeWorld, Pick<World, "nodes" | "clientTimeoutMs" | "watchRequest"> {
  readonly checks: NodeWorld["checks"] & Pick<World["checks"], "remotes" | "copies">;
  /** The last log entry that any node has applied. */
  applied: number;
}

interface TwinOptions {
  /** Each twin of a world needs its own, or they would draw the same ids. */
  readonly label?: string;
  /** A copy of a bucket stands in for the world's bucket of that name. */
  readonly buckets?: readonly SimulatedBucket[];
}

/** The nodes are stopped and have blank disks. The checks ignore what they apply before `fromIndex`. */
export function createTwin(
  world: World,
  members: readonly { readonly id: NodeId; readonly config: Config }[],
  fromIndex: number,
  { label = "twin-", buckets = world.buckets }: TwinOptions = {},
): Twin {
  const { plan, timeline, trace, coverage, damagedNodes, clientTimeoutMs } = world;
  const bucketOf = (name: string) => buckets.find((each) => each.name === name) ?? world.bucket(name);
  const nodes: SimulatedNode[] = [];
  const copies: LastCopyChecks = new LastCopyChecks(
    () => nodes,
    (blobId) => remotes.fileOf(blobId),
    (blobId) => remotes.hasIntactCopy(blobId),
  );
  const remotes = new RemoteChecks({
    coverage,
    buckets,
    holdersOf: (blobId) => copies.holdersOf(blobId),
    mayLoseFiles: () => false,
  });
  const observer: BucketObserver = {
    ...world.checks.bucketObserver,
    beforeDelete: (bucket, key) => guard(world, () => remotes.beforeDelete(bucket, key)),
  };
  const random = new SeededRandom(plan.seed, `${label}network`);
  const watch: RequestWatcher = (request) => twin.watchRequest(request);
  const hosts: SimulatedHosts = {
    ...world.hosts,
    links: new Links(timeline, random, plan.network),
    random,
    ports: new Map(),
    apis: new Map(),
    connectToBucket: (name, process) =>
      connectToBucket(bucketOf(name), process, { timeline, trace, label, observer: () => observer, watch }),
    onSent: ignore,
  };
  const twin: Twin = {
    label,
    plan,
    timeline,
    trace,
    coverage,
    hosts,
    nodes,
    damagedNodes,
    clientTimeoutMs,
    mayLoseFiles: false,
    watchRequest: ignore,
    applied: fromIndex,
    checks: {
      remotes,
      copies,
      onStart: ignore,
      onExit: ignore,
      checkReplicasDurable: ignore,
      beforeDestroy: (destruction) => guard(world, () => copies.beforeDestroy(destruction)),
      observerFor: () => ({
        watch: (core) => core,
        applied: ({ applied }, { catalog }) => {
          twin.applied = Math.max(twin.applied, applied);
          if (applied >= fromIndex) guard(world, () => remotes.onApplied(applied, [], catalog));
        },
        installed: ignore,
        firstCatalogInstalled: ignore,
      }),
    },
    loggerOf: (id: NodeId): Logger => createTraceLogger(trace, (label + id) as NodeId),
    fail: (violation: Violation) => world.fail(violation),
  };
  for (const { id, config } of members) nodes.push(new SimulatedNode(twin, id, config));
  for (const node of nodes) node.installedLevel = currentLevel;
  return twin;
}

/** The only member of a cluster that is restored on this node's machine. */
export function soleMember({ id, config }: SimulatedNode): Pick<SimulatedNode, "id" | "config"> {
  const nodes = config.nodes.filter((node) => node.id === id).map((node) => ({ ...node, role: "voter" as const }));
  return { id, config: { ...config, nodes, defaultReplicas: 1 } };
}
