/** Builds what a member does for machines that join: it issues and redeems invitations, adds nodes, and logs both. */

import { isDeepStrictEqual } from "node:util";
import type { AuditLog } from "../api/observability/audit-log.ts";
import { formatAddress } from "../base/addresses.ts";
import { type Config, schema, secretVariables } from "../config/config.ts";
import { advertisedAddress } from "../config/port-settings.ts";
import { clusterClock } from "../consensus/cluster-clock.ts";
import { InvitationKeys } from "../peers/invitations/token.ts";
import type { JoinServices } from "../peers/peer-port.ts";
import { Invitations } from "../service/cluster/invitations.ts";
import type { Service } from "../service/service.ts";
import type { ClusterParticipation } from "./join-cluster.ts";
import type { NodeContext } from "./node-context.ts";

interface Parts extends Pick<ClusterParticipation, "replicated" | "gossip" | "members"> {
  readonly service: Pick<Service, "addMember">;
  readonly audit: AuditLog | undefined;
}

export function createJoinServices(
  { config, nodeConfig, environment, logger }: NodeContext,
  { service, replicated, gossip, members: directory, audit }: Parts,
): JoinServices & { readonly invitations: Invitations } {
  const invitations = new Invitations({
    self: { id: nodeConfig.id, peer: advertisedAddress(nodeConfig.peer) },
    clusterId: replicated.roster().clusterId,
    isSecure: config.tls !== undefined,
    keys: new InvitationKeys(config),
    replication: replicated,
    gossip,
    directory,
    clock: clusterClock({
      self: nodeConfig.id,
      cluster: replicated,
      gossipOf: (id) => gossip.of(id),
      clock: environment.clock,
    }),
    random: environment.random,
  });
  return {
    invitations,
    addCaller: async (id, peer) => {
      await service.addMember(id, peer, { isOwnRequest: true });
      logger.info({ peer: id, address: formatAddress(peer) }, "added a node at its own request");
      audit?.append({ address: peer.host, change: "add-node", member: id, outcome: "done" });
    },
    redeem: async (invitation, request) => {
      const entry = { address: request.peer.host, change: "use-invitation", invitation: invitation.id } as const;
      const nodeId = await invitations.redeem(invitation, request).catch((error: unknown) => {
        audit?.append({ ...entry, outcome: "refused" });
        throw error;
      });
      if (nodeId === undefined) return undefined;
      logger.info({ peer: nodeId, address: formatAddress(request.peer) }, "an invitation was used");
      audit?.append({ ...entry, member: nodeId, outcome: "done" });
      const members = [...invitations.contacts()];
      const machine = invitations.machineName(nodeId, request.peer);
      const settings = sharedSettings(config);
      return { nodeId, cluster: config.cluster, machine, members, secrets: secretsOf(config), settings };
    },
  };
}

function secretsOf(config: Config): Record<string, string> {
  const entries = Object.entries(secretVariables).map(([variable, setting]) => [variable, config[setting]]);
  return Object.fromEntries(entries.filter(([, value]) => value !== undefined));
}

/** The settings that describe the cluster rather than one machine, besides `registration` and `metrics`. */
const clusterSettings = [
  "peerEncryption",
  "corsOrigins",
  "trustedProxies",
  "s3",
  "defaultReplicas",
  "keepVersionsDays",
  "raft",
  "repair",
  "limits",
] as const;

/** Omits what has its default, so that the joiner follows the defaults of later releases as this node does. */
function sharedSettings(config: Config): Record<string, unknown> {
  const changed = clusterSettings.filter(
    (name) => !isDeepStrictEqual(config[name], schema.shape[name].parse(undefined)),
  );
  // `deposito server` has defaults of its own for these two.
  const { registration, metrics } = config;
  return { registration, metrics, ...Object.fromEntries(changed.map((name) => [name, config[name]])) };
}
