/** The startup steps that open the ports for clients: first one that only says why it must wait, and at last the APIs. */

import { SessionTokens } from "../api/admission/session-tokens.ts";
import { defaultApiLimits } from "../api/options.ts";
import { ShareLinks } from "../api/server/share-links.ts";
import { advertisedAddress, listenAddress } from "../config/port-settings.ts";
import { SealedCursors } from "../service/access/sealed-cursors.ts";
import { endpointOf } from "../service/cluster/node-endpoint.ts";
import type { BuiltService } from "./build-service.ts";
import { type ClusterParticipation } from "./join-cluster.ts";
import type { CloseServer } from "./network.ts";
import { type NodeContext } from "./node-context.ts";

const drainRequestsMs = 10_000;

/** Opens the server that holds the API port during startup. Returns a function that closes it; shutdown also does. */
export async function openStartupServer(context: NodeContext): Promise<CloseServer> {
  const { carryOver, late, resources } = context;
  void carryOver.closeStartupServer?.(drainRequestsMs);
  carryOver.closeStartupServer = undefined;
  const close = await serveUnavailable(context, () =>
    late.waitReason === undefined ? (late.initialCatalogPull?.reasons ?? ["the node is starting"]) : [late.waitReason],
  );
  resources.defer(() => close(0));
  return close;
}

/** Responds to all requests on the API port with the reasons why the node is unavailable. */
function serveUnavailable(context: NodeContext, reasons: () => readonly string[]): Promise<CloseServer> {
  const { nodeConfig, environment, fatal, carryOver } = context;
  const { clock, network } = environment;
  const { certificate } = carryOver;
  const serverOptions = {
    ...context,
    certificate,
    self: nodeConfig.id,
    clock,
    limits: defaultApiLimits,
    onFatal: fatal,
    reasons,
  };
  return network.openStartupServer(listenAddress(nodeConfig.api), serverOptions);
}

/** Replaces the startup server by the HTTP API, and opens the S3 port. */
export async function openPorts(
  context: NodeContext,
  built: BuiltService,
  { gossip }: ClusterParticipation,
  closeStartupServer: CloseServer,
): Promise<void> {
  const { nodeConfig, config, late, resources } = context;
  const { random, network } = context.environment;
  const apiOptions = apiOptionsOf(context, built, gossip);
  // Not awaited: the port is released immediately, and a slow client of the startup server must not delay the API.
  void closeStartupServer(drainRequestsMs);
  // Registered first, so that the API port is closed if the S3 port cannot be opened.
  const closers: CloseServer[] = [];
  resources.defer(async () => {
    const closed = Promise.all(
      closers.map((close) => close(late.isCatalogDamaged || late.isDirectoryForeign ? 0 : drainRequestsMs)),
    );
    // The port is released immediately, so new clients get a response while the requests in flight finish.
    if ((late.isCatalogDamaged || late.catalogReplacement !== undefined) && !context.stop.aborted)
      context.carryOver.closeStartupServer = await serveUnavailable(context, () => [
        "the node is restarting to replace its catalog",
      ]);
    await closed;
  });
  closers.push(await network.openHttpApi(listenAddress(nodeConfig.api), apiOptions));
  const { s3: settings, defaultReplicas } = config;
  if (nodeConfig.s3 !== undefined)
    closers.push(
      await network.openS3Api(listenAddress(nodeConfig.s3), {
        ...apiOptions,
        random,
        settings,
        defaultReplicas,
        isLent: context.isLent,
      }),
    );
}

function apiOptionsOf(context: NodeContext, built: BuiltService, gossip: ClusterParticipation["gossip"]) {
  const { nodeConfig, config, logger, metrics, fatal } = context;
  const { clock, random } = context.environment;
  const { service, replicated, encryption, backups, audit, invitations } = built;
  return {
    ...built.forApis,
    service,
    audit,
    requests: service.requests.local,
    invitations,
    cursors: new SealedCursors({
      ...config,
      clusterId: replicated.roster().clusterId,
      random,
    }),
    sessions: new SessionTokens({ ...config, clusterId: replicated.roster().clusterId, random }),
    replication: replicated,
    readiness: () => encryption.readiness(service),
    endpoints: () => replicated.members().map((member) => endpointOf(member, nodeConfig.id, gossip)),
    backup: () => backups.read(),
    confirmBackup: (index: number) => backups.confirm(index),
    config,
    self: nodeConfig.id,
    metrics,
    logger,
    clock,
    onFatal: fatal,
    limits: defaultApiLimits,
    s3: nodeConfig.s3 && advertisedAddress(nodeConfig.s3),
    shareLinks: nodeConfig.s3 !== undefined && config.s3.linksOnApiPort !== false ? new ShareLinks() : undefined,
    certificate: context.carryOver.certificate,
  };
}
