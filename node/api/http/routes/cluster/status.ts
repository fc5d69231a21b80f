/**
 * HTTP routes that report the cluster's status (nodes, leader, replica and file counts) and its recent request rates
 * and latencies. Both clients and operators may call them.
 */

import type { DomainCostJson, FailureCostJson } from "../../../../../client/wire/health.ts";
import type { MirrorStatusJson, RemoteStatusJson } from "../../../../../client/wire/remote-status.ts";
import {
  type ClusterNodeJson,
  type ClusterStatusJson,
  type ClusterTrafficJson,
  clusterStatus,
  clusterTraffic,
  trafficQuery,
} from "../../../../../client/wire.ts";
import { baseUrlOf } from "../../../../base/addresses.ts";
import { approximateBytes } from "../../../../base/approximate-bytes.ts";
import type { NoncurrentTotals } from "../../../../catalog/model/types.ts";
import { machineOf } from "../../../../catalog/placement/machines.ts";
import { isStandby } from "../../../../catalog/remotes/standby.ts";
import { oldestVerifiedAt, roundRatio } from "../../../../maintenance/scrub-progress.ts";
import type { NodeStatus } from "../../../../peers/streams/node-status.ts";
import { isFolder } from "../../../../remote/types.ts";
import type { NodeEndpoint } from "../../../../service/cluster/node-endpoint.ts";
import { type RequestRate, sampleEveryMs } from "../../../../service/cluster/traffic-history.ts";
import type { FollowerProgress } from "../../../../service/health/facts.ts";
import type { FailureCost } from "../../../../service/health/failure-cost.ts";
import { forecast, neededCopies, type Quorums } from "../../../../service/health/forecast.ts";
import type { ClusterStatus } from "../../../../service/health/types.ts";
import type { MirrorStatus } from "../../../../service/remotes/mirror-status.ts";
import { mirrorsOf, type RemoteStatus } from "../../../../service/remotes/remote-status.ts";
import type { Grant } from "../../../../service/request/grant.ts";
import type { ScrubProgress } from "../../../../storage/types.ts";
import { largeResponseBytes } from "../../../admission/request-queue.ts";
import { isoTime } from "../../../iso-time.ts";
import type { ApiOptions } from "../../../options.ts";
import { eitherRoute } from "../../declare-route.ts";
import { backupField } from "../../json/backup-json.ts";
import type { Route, RouteOptions } from "../../route.ts";
import { linkAddress, s3Url } from "../../s3-url.ts";
import { endpointOf, machineNamer } from "./machine-names.ts";
import { problemsJson } from "./problems-json.ts";
import { storeSettingsJson } from "./settings.ts";
import { webhookJson } from "./webhooks.ts";

export function clusterStatusRoute(options: ApiOptions): Route {
  const { service, endpoints } = options;
  return eitherRoute("readCluster", "get", "/v1/cluster", ["s3:ListBucket"])
    .describe("Get the cluster's status")
    .json(200, "The status as seen by this node", clusterStatus, async ({ exchange, grant }) => {
      const links = linkAddress(options, exchange.request);
      await service.refreshFacts(grant?.clientId);
      const current = await service.clusterStatus();
      const webhooks = grant === undefined ? current.webhooks : [];
      const problems = current.problems.filter(
        ({ owner, subject }) =>
          grant === undefined ||
          owner === undefined ||
          (owner === grant.clientId && service.publications.showsWrites(grant, subject)),
      );
      const status = {
        ...clusterStatusJson({ ...current, problems }, endpoints?.() ?? [], grant),
        ...(webhooks.length > 0 && { webhooks: webhooks.map(webhookJson) }),
        ...backupField(service.backupStatus(grant)),
        s3: s3Url(options, exchange.request.headers.host),
        consoleUrl: options.config.consoleUrl,
        ...(links?.isConfigured ? { shareUrl: links.signedUrl } : { proxyShareUrl: links?.signedUrl }),
      };
      return grant === undefined ? status : roundForClients(status);
    });
}

function clusterStatusJson(
  {
    cluster,
    leader,
    term,
    commitIndex,
    level,
    nodes,
    totals,
    files,
    folderMarkers,
    uploads,
    settings,
    replicas,
    risk,
    quorums,
    failureCost,
    remotes,
    problems,
    trouble,
  }: ClusterStatus,
  endpoints: readonly NodeEndpoint[],
  grant: Grant | undefined,
): ClusterStatusJson {
  const { short, colocated, atRisk, unreadable, lost, isExact } = risk;
  const members = nodes.map(({ member }) => member);
  const nameOf = machineNamer(members, endpoints, grant);
  const mirrors = mirrorsOf(remotes).map((mirror) => mirrorJson(mirror, grant === undefined));
  return {
    cluster,
    leader: leader ?? null,
    term,
    commitIndex,
    level,
    nodes: nodes.map((node) => nodeJson(node, endpointOf(node.member, endpoints), nameOf(machineOf(node.member)))),
    replicas,
    formerVersions: noncurrentTotalsJson(totals.noncurrent),
    files: {
      total: files,
      ...(folderMarkers > 0 && { folderMarkers }),
      short,
      colocated,
      atRisk,
      unreadable,
      lost,
      isExact,
    },
    ...(uploads && { unfinishedUploads: { count: uploads.uploads, parts: uploads.parts, bytes: uploads.bytes } }),
    settings: storeSettingsJson(settings),
    writes: writesJson(quorums),
    failureCost: failureCostJson(failureCost, nameOf),
    sizesRounded: false,
    ...(remotes.length > 0 && { remotes: remotes.map((remote) => remoteJson(remote, grant === undefined)) }),
    ...(mirrors.length > 0 && { mirrors }),
    problems: problemsJson(problems, grant === undefined),
    trouble: trouble ?? null,
  };
}

/** A client gets rounded sizes, and no error message, which may contain the remote's address. */
function remoteJson(remote: RemoteStatus, isOperator: boolean): RemoteStatusJson {
  const { record, condition, stored, backlog, damagedFiles, lastBackup, lastError, history } = remote;
  const sizeOf = (bytes: number) => (isOperator ? bytes : approximateBytes(bytes));
  return {
    name: record.name,
    state: condition,
    ...(record.isBackup && { backup: true }),
    ...(isStandby(record) && { standby: record.standby }),
    ...(isFolder(record) && { folder: true }),
    draining: record.state !== "active",
    files: stored.files,
    bytes: sizeOf(stored.bytes),
    backlog: { files: backlog.files, bytes: sizeOf(backlog.bytes) },
    damaged: damagedFiles,
    lastBackupAt: lastBackup === undefined ? null : isoTime(lastBackup.at),
    ...(remote.isBackupOverdue && { backupOverdue: true }),
    ...(remote.isPointStalled && { pointStalled: true }),
    ...(history && { history: { since: isoTime(history.since), bytes: sizeOf(history.bytes) } }),
    ...(isOperator && record.contestedAt !== undefined && { contested: true }),
    ...(isOperator && record.unknown && { unknown: record.unknown }),
    lastError: errorJson(lastError, isOperator),
  };
}

function mirrorJson(mirror: MirrorStatus, isOperator: boolean): MirrorStatusJson {
  const { record, condition, until, missingFiles, isOverdue, lastError } = mirror;
  const { name, state, behindSince, promotion } = record;
  return {
    name,
    state: condition,
    ...(isFolder(record) && { folder: true }),
    ...(until !== undefined && { until: isoTime(until) }),
    ...(isOperator && missingFiles > 0 && { missingFiles }),
    ...(behindSince !== undefined && { behindSince: isoTime(behindSince) }),
    ...(isOverdue && { overdue: true }),
    ...(record.isArchived && { archived: true }),
    ...(state === "emptying" && { emptying: true }),
    ...(promotion && {
      promotion: { since: isoTime(promotion.at), standby: promotion.isStandby, switching: state === "switching" },
    }),
    lastError: errorJson(lastError, isOperator),
  };
}

function errorJson(error: RemoteStatus["lastError"], isOperator: boolean): RemoteStatusJson["lastError"] {
  if (error === undefined) return null;
  return { at: isoTime(error.at), code: error.code, ...(isOperator && { message: error.message }) };
}

export function noncurrentTotalsJson({ files, bytes }: NoncurrentTotals = { files: 0, bytes: 0 }) {
  return { count: files, bytes };
}

function writesJson(quorums: Quorums): ClusterStatusJson["writes"] {
  const { hasMajority, hasKey, acceptsWrites } = forecast({ quorums });
  return {
    blockedBy: acceptsWrites ? null : hasMajority ? "nodes" : "majority",
    neededNodes: neededCopies(quorums),
    usableNodes: hasKey ? quorums.writable.length : 0,
  };
}

function failureCostJson(cost: FailureCost, nameOf: (machine: string) => string): FailureCostJson {
  const { isExact, spareMachines, machines, disks, remotes } = cost;
  return {
    // A disk's loss is part of its machine's.
    costsNothing: isExact && machines.length === 0 && remotes.length === 0,
    isExact,
    spareMachines,
    machines: machines.map((machine) => ({ ...machine, name: nameOf(machine.name) })),
    disks: [...disks],
    ...(remotes.length > 0 && { remotes: [...remotes] }),
  };
}

/** Rounds all byte counts, because exact values would reveal the size of other clients' deposits. */
function roundForClients(status: ClusterStatusJson): ClusterStatusJson {
  const { nodes, formerVersions: versions, unfinishedUploads: uploads, failureCost: cost } = status;
  const round = (domain: DomainCostJson) => ({ ...domain, bytes: approximateBytes(domain.bytes) });
  return {
    ...status,
    sizesRounded: true,
    nodes: nodes.map(roundNode),
    formerVersions: versions && { ...versions, bytes: approximateBytes(versions.bytes) },
    unfinishedUploads: uploads && { ...uploads, bytes: approximateBytes(uploads.bytes) },
    failureCost: cost && {
      ...cost,
      machines: cost.machines.map(round),
      disks: cost.disks.map(round),
      remotes: cost.remotes?.map(round),
    },
  };
}

function nodeJson(
  {
    member,
    membership,
    state,
    condition,
    replicas: { present, missing, pendingDeletion: doomed },
    status,
    progress,
    lastSeenWallMs,
  }: ClusterStatus["nodes"][number],
  { api, isSecure }: Omit<NodeEndpoint, "id">,
  machine: string,
): ClusterNodeJson {
  return {
    id: member.id,
    role: member.role,
    automaticRole: member.isAutomatic === true,
    membership,
    zone: member.zone,
    machine,
    api: { host: api.host, port: api.port },
    url: baseUrlOf(api, { isSecure }),
    certificateEnds: status?.certificateEndsMs === undefined ? null : isoTime(status.certificateEndsMs),
    version: status?.build?.version ?? null,
    level: status?.build?.level ?? null,
    state,
    condition,
    replicas: { present, missing, doomed },
    raft: status === undefined ? null : consensusJson(status),
    progress: progress === undefined ? null : progressJson(progress),
    files: status?.files ?? null,
    bytes: status?.bytes ?? null,
    ...(status?.setAside !== undefined && status.setAside.blobs > 0 && { setAside: status.setAside }),
    ...(status?.rulesResumeAtMs !== undefined && { rulesResumeAt: isoTime(status.rulesResumeAtMs) }),
    freeBytes: status?.freeBytes ?? null,
    takesBytes: status?.takesBytes ?? null,
    scrub: status?.scrub === undefined ? null : scrubJson(status.scrub),
    lastSeen: lastSeenWallMs === undefined ? null : isoTime(lastSeenWallMs),
  };
}

/** What is set aside concerns only operators. */
function roundNode({ setAside: _, ...node }: ClusterNodeJson): ClusterNodeJson {
  const { bytes, freeBytes, raft } = node;
  return {
    ...node,
    bytes: bytes === null ? null : approximateBytes(bytes),
    freeBytes: freeBytes === null ? null : approximateBytes(freeBytes),
    raft: raft === null ? null : { ...raft, log: { ...raft.log, bytes: approximateBytes(raft.log.bytes) } },
  };
}

function consensusJson({ match, applied, lostPromises, consensus }: NodeStatus): ClusterNodeJson["raft"] {
  const { role, commitIndex, log, syncs, elections, snapshots, queues } = consensus;
  return {
    match,
    applied,
    role,
    commitIndex,
    lostPromises,
    log: { entries: log.entries, bytes: log.sizeBytes },
    syncs,
    elections,
    snapshots,
    queues,
  };
}

function progressJson({ matchIndex, lagEntries, state, isActive }: FollowerProgress): ClusterNodeJson["progress"] {
  return { match: matchIndex, lag: lagEntries, state, isActive };
}

function scrubJson(progress: ScrubProgress): ClusterNodeJson["scrub"] {
  return {
    roundStartedAt: isoTime(progress.roundStartedAt),
    done: Math.round(roundRatio(progress) * 1000) / 1000,
    uncheckedSince: isoTime(oldestVerifiedAt(progress)),
  };
}

export function clusterTrafficRoute({ traffic, largeRequests }: RouteOptions): Route {
  return eitherRoute("readTraffic", "get", "/v1/cluster/traffic", ["s3:ListBucket"])
    .describe("Get recent request rates and latencies across all nodes")
    .query(trafficQuery)
    .largeJson(
      "The samples that this node has collected in the last 15 minutes",
      clusterTraffic,
      async ({ exchange, grant, query: { after } }) => {
        if (grant !== undefined) await largeRequests.acquire(grant.share, exchange.response, largeResponseBytes);
        const samples = traffic.after(after === undefined ? undefined : Date.parse(after));
        return {
          everyMs: sampleEveryMs,
          samples: samples.map(({ at, deposits, retrievals }) => ({
            at: isoTime(at),
            deposits: rateJson(deposits),
            retrievals: rateJson(retrievals),
          })),
        };
      },
    );
}

function rateJson({
  count,
  perSecond,
  medianMs,
  p99Ms,
}: RequestRate): ClusterTrafficJson["samples"][number]["deposits"] {
  const rounded = (value: number) => Number(value.toPrecision(3));
  return {
    count,
    perSecond: rounded(perSecond),
    medianMs: medianMs === undefined ? null : rounded(medianMs),
    p99Ms: p99Ms === undefined ? null : rounded(p99Ms),
  };
}
