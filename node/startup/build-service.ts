/** The startup step that builds the service and its jobs, and lets the peers call it. It starts nothing. */

import { requesterOf } from "../api/exchange.ts";
import { IdentityProvider } from "../api/identity/identity-provider.ts";
import { createSender } from "../api/notifications/send.ts";
import { AuditLog } from "../api/observability/audit-log.ts";
import { HttpMetrics } from "../api/observability/http-metrics.ts";
import { createAdmissionControl, defaultApiLimits } from "../api/options.ts";
import { BackupSource } from "../consensus/snapshot/backup-source.ts";
import { SealedSecrets } from "../encryption/sealed-secrets.ts";
import { secretKeysOf } from "../encryption/secret-keys.ts";
import type { SpareCatalogJob } from "../maintenance/disk/spare-catalog-job.ts";
import type { PeerClient } from "../peers/types.ts";
import { Remotes } from "../remote/remotes.ts";
import { RequestLatencies } from "../service/cluster/request-latencies.ts";
import { TrafficHistory } from "../service/cluster/traffic-history.ts";
import { createService } from "../service/create-service.ts";
import { ErasureJob } from "../service/encryption/erasure-job.ts";
import type { RunningService } from "../service/service.ts";
import type { DataDirectory } from "../storage/types.ts";
import { featureReport } from "./feature-report.ts";
import { type ClusterParticipation } from "./join-cluster.ts";
import { createJoinServices } from "./join-services.ts";
import { type LocalDisk, type NodeContext, secretsOf } from "./node-context.ts";
import { EncryptionSetup } from "./prepare-encryption.ts";

interface Parts {
  readonly directory: DataDirectory;
  readonly peers: PeerClient;
  readonly disk: LocalDisk;
  readonly cluster: ClusterParticipation;
  readonly spare: SpareCatalogJob;
}

export type BuiltService = ReturnType<typeof buildService>;

export function buildService(context: NodeContext, parts: Parts) {
  const { nodeConfig, config, logger, metrics, clientTraffic, environment, late, resources } = context;
  const { clock, random, network } = environment;
  const { disk, cluster, spare } = parts;
  const { replicated, gossip, streams } = cluster;
  const { holder } = disk;
  const encryption = new EncryptionSetup(context, replicated, gossip);
  const encryptionKeys = secretKeysOf(encryption.keyring);
  const remotes = new Remotes({
    ...secretsOf(config),
    clusterId: () => replicated.roster().clusterId,
    connect: (settings) => network.remoteStore(settings),
    deriveKeys: environment.deriveKeys,
    encryptionKeys,
    clock,
    random,
    metrics,
  });
  resources.defer(() => remotes.close());
  const audit = AuditLog.open({ file: config.auditLog, node: nodeConfig.id, clock, logger, metrics });
  resources.defer(() => audit?.close());
  const service = createNodeService(context, parts, { encryption, remotes, encryptionKeys, audit });
  const { snapshots } = replicated;
  const backups = new BackupSource({
    store: () => replicated.catalog,
    barrier: () => replicated.barrier(),
    clock,
    onSaved: (backedUpAt) => disk.coverage.raise({ backedUpAt }),
  });
  const joining = createJoinServices(context, { ...cluster, service, audit });
  const httpMetrics = new HttpMetrics(metrics);
  late.services = {
    holder: service.peerHolder,
    buffers: clientTraffic.buffers,
    verify: (blobs, signal) => service.prove(blobs, signal),
    uploads: service.localUploads,
    follower: service.follower,
    snapshots,
    counters: (client) => httpMetrics.counters(client),
    jobs: () => context.jobs.list(),
    requests: (query) => service.requests.local.read(query),
    prune: service.prune,
    streams,
    joining,
    reportLost: (lost) => service.reportLost(lost),
  };
  // Closed concurrently: the service waits for its blob pulls, which only closing the holder aborts.
  resources.defer(async () => {
    await Promise.all([holder.close(), service.close()]);
  });
  const erasure = createErasureJob(context, parts);
  resources.defer(() => erasure.close());
  const latencies = new RequestLatencies(clock);
  const traffic = new TrafficHistory({ replication: replicated, gossip, clock });
  resources.defer(traffic.start());
  const identity = config.openid && new IdentityProvider(config.openid, { clock, logger });
  const admission = createAdmissionControl({ clock, limits: defaultApiLimits }, clientTraffic.bufferMemory);
  const reporters = {
    overload: admission.overload,
    proxies: admission.untrustedProxies,
    certificate: context.carryOver.certificate,
    audit,
    identity,
    openid: config.openid,
    replication: replicated,
    clock,
    jobs: context.jobs,
    erasureFile: disk.erasureFile,
    repairs: context.repairs,
    repeatedSettings: context.repeatedSettings,
    stopAnnouncement: service.stopAnnouncement,
    notifications: service.notifications,
  };
  late.serviceStatus = () => {
    const [states, trustedPrograms] = [remotes.states(), service.trustedPrograms()];
    return {
      ...featureReport(reporters),
      scrub: service.scrub(),
      door: latencies.report(),
      ...(states.length > 0 && { remotes: states }),
      ...(trustedPrograms.length > 0 && { trustedPrograms }),
      trouble: encryption.trouble,
    };
  };
  return {
    service,
    replicated,
    encryption,
    remotes,
    backups,
    audit,
    invitations: joining.invitations,
    forApis: { latencies, traffic, identity, httpMetrics, admission },
    start(prepared: Promise<void>): void {
      replicated.start();
      service.start(prepared);
      spare.start();
      erasure.start();
    },
  };
}

function createNodeService(
  context: NodeContext,
  { directory, peers, disk, cluster, spare }: Parts,
  built: {
    readonly encryption: EncryptionSetup;
    readonly remotes: Remotes;
    readonly encryptionKeys: ReturnType<typeof secretKeysOf>;
    readonly audit: AuditLog | undefined;
  },
): RunningService {
  const { nodeConfig, config, logger, metrics, clientTraffic, environment, late, fatal } = context;
  const { clock, random, gcSettings, blobCacheBytes } = environment;
  const { encryption, remotes, encryptionKeys, audit } = built;
  const { replicated, gossip } = cluster;
  const { holder } = disk;
  return createService({
    self: nodeConfig.id,
    replication: replicated,
    holder,
    peers,
    delays: cluster.delays,
    remotes,
    clusterKeys: encryption.keyring,
    operatorKey: context.operatorKeys[0],
    gossip,
    clock,
    clients: clientTraffic,
    jobs: context.jobs,
    random,
    logger,
    auditMove: audit && ((grant, line) => audit.append({ ...requesterOf(grant), route: "/v1/moves", ...line })),
    openid: config.openid,
    defaultReplicas: config.defaultReplicas,
    newClientTrashMs: config.keepVersionsDays * 86_400_000,
    limits: config.limits,
    repair: config.repair,
    gc: gcSettings,
    remoteTuning: environment.remoteTuning,
    blobCacheBytes,
    minLinkedBytes: environment.minLinkedBytes,
    metrics,
    snapshotCatalog: () => replicated.catalog.snapshot(),
    checkSpares: () => spare.check(),
    scanProgress: disk.scrubFile,
    setAside: disk.setAside,
    incidents: disk.incidents,
    counts: disk.counts,
    uploadFiles: disk.uploadFiles,
    postEvent: environment.postEvent,
    notifications: {
      targets: context.notifyTargets ?? [],
      file: disk.notifiedFile,
      send: createSender(environment, config.consoleUrl),
    },
    region: config.s3.region,
    copiedDirectory: disk.copied,
    sendStatusSoon: cluster.sendStatusSoon,
    peerAddressOf: (member) => cluster.members.withLastKnownAddress(member).peer,
    sealedSecrets: config.nodes.some(({ s3 }) => s3 !== undefined)
      ? new SealedSecrets({ ...config, random, encryptionKeys })
      : undefined,
    freeBytes: disk.freeBytes,
    onDiskCompared: late.isCompared ? undefined : () => void (late.isCompared = true),
    onReplicasCompared: directory.restored === undefined ? undefined : () => directory.markReplicasCompared(),
    onFatal: fatal,
  });
}

function createErasureJob(
  context: NodeContext,
  { disk, cluster: { replicated, levelBackup }, spare }: Parts,
): ErasureJob {
  const { nodeConfig, config, logger, clientTraffic, fatal } = context;
  const { clock } = context.environment;
  return new ErasureJob({
    ...disk,
    self: nodeConfig.id,
    replication: replicated,
    spare,
    levelBackup,
    file: disk.erasureFile,
    // Unlike the last measurement, this allows for the latest writes.
    freeBytes: () => disk.holder.freeBytes(),
    limits: config.limits,
    clients: clientTraffic,
    jobs: context.jobs,
    clock,
    logger,
    onFatal: fatal,
  });
}
