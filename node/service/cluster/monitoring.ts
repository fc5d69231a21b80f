/** What a monitoring system reads besides the cluster's status. All of it works without a majority. */

import type { ClientId, NodeId } from "../../base/ids.ts";
import type { NodeCounters } from "../../base/telemetry/node-counters.ts";
import { storingMembers } from "../../catalog/placement/members.ts";
import { cappedReplicaCount } from "../../catalog/placement/replica-count.ts";
import { usableBytesOf } from "../../maintenance/disk/capacity.ts";
import type { NodeStatus } from "../../peers/streams/node-status.ts";
import type { Signers } from "../access/signers.ts";
import { type WebhookFigures, webhookFigures } from "../events/webhook-metrics.ts";
import type { ClusterStatus } from "../health/types.ts";
import type { ServiceOptions } from "../options.ts";
import { askPeer } from "../request/ask-peer.ts";
import type { Signer } from "../types.ts";

export interface Space {
  readonly totalBytes: number;
  readonly freeBytes: number;
}

/** Counts only the nodes that are up. */
export interface Capacity {
  /** The sums over their file systems. */
  readonly raw: Space;
  /** The size of the files that fit with the default replica count, outside the nodes' reserves. */
  readonly usable: Space;
}

export type Monitoring = ReturnType<typeof monitoring>;

export function monitoring(
  { replication, limits, defaultReplicas, self, gossip, peers, clock }: ServiceOptions,
  signers: Pick<Signers, "observer">,
) {
  return {
    /** Like `Service.signer`. Without a majority, when metrics are needed most, it trusts this node's catalog. */
    signer: (accessKey: string): Promise<Signer | undefined> => signers.observer(accessKey),
    webhooks: (): readonly WebhookFigures[] => webhookFigures({ replication }),
    /** Omits a node that does not answer, or is too old to. A zero in its place would look like a restart. */
    async counters(
      nodes: readonly NodeId[],
      client: ClientId | undefined,
      local: () => NodeCounters,
    ): Promise<ReadonlyMap<NodeId, NodeCounters>> {
      const answers = await Promise.all(
        nodes.map(async (node) => {
          const answer =
            node === self ? local() : await askPeer({ gossip, clock }, node, () => peers.counters(node, client));
          return answer === undefined ? [] : [[node, answer] as const];
        }),
      );
      return new Map(answers.flat());
    },
    capacity({ nodes }: Pick<ClusterStatus, "nodes">): Capacity {
      const members = nodes.map(({ member }) => member);
      const disks = nodes.flatMap(({ member, state, status }) =>
        state === "up" && status !== undefined ? { member, ...spaceOf(status) } : [],
      );
      const storing = disks.filter(({ member }) => storingMembers(members).includes(member));
      const replicas = Math.min(cappedReplicaCount(defaultReplicas, members), storing.length);
      const raw = (figure: keyof Space) => sum(disks.map((disk) => disk[figure]));
      const usable = (figure: keyof Space) =>
        replicatedBytes(
          storing.map((disk) => Math.max(0, usableBytesOf(disk[figure], limits))),
          replicas,
        );
      return {
        raw: { totalBytes: raw("totalBytes"), freeBytes: raw("freeBytes") },
        usable: { totalBytes: usable("totalBytes"), freeBytes: usable("freeBytes") },
      };
    },
  };
}

/** An older node does not report the size of its file system, so that is taken to hold nothing but its blobs. */
export function spaceOf({ freeBytes, bytes, totalBytes = bytes + freeBytes }: NodeStatus): Space {
  return { totalBytes, freeBytes };
}

/**
 * How much fits on these disks if each byte is on `replicas` different ones. The largest k disks can take only k of a
 * byte's replicas, so the others must have room for the rest.
 */
function replicatedBytes(disks: readonly number[], replicas: number): number {
  const largestFirst = disks.toSorted((a, b) => b - a);
  const bounds = Array.from({ length: replicas }, (_, k) => sum(largestFirst.slice(k)) / (replicas - k));
  return replicas === 0 ? 0 : Math.floor(Math.min(...bounds));
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
