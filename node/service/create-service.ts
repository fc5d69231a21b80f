/**
 * Builds the `Service` of one node: creates the shared state (caches, batcher, read barrier) and connects each
 * operation to its implementation in a subfolder. Also sets up the maintenance of this node's own replicas.
 */

import { asExpectedError, DepositoError, hasCode } from "../base/errors.ts";
import { TickLimiter } from "../base/flow/tick-limiter.ts";
import type { FileName } from "../catalog/model/names.ts";
import { readAccessKey } from "../catalog/tables/access-keys.ts";
import { readFile, readVersionByBlob } from "../catalog/tables/read-rows.ts";
import { clusterClock } from "../consensus/cluster-clock.ts";
import { currentKeys } from "../maintenance/health/key-state.ts";
import { currentRemotes } from "../maintenance/health/remote-state.ts";
import { RiskCounter } from "../maintenance/health/risk-counter.ts";
import { BackupMemory } from "../maintenance/remote-backup/backup-memory.ts";
import { createReplicaMaintenance } from "../maintenance/replica-maintenance.ts";
import { ownerOf } from "../storage/uploads/upload-record.ts";
import { keyOperations } from "./access/access-keys.ts";
import {
  authenticate,
  authenticateOptimistically,
  isValid,
  registerClient,
  replaceSecret,
  unauthenticated,
} from "./access/authentication.ts";
import { ChosenSecrets } from "./access/chosen-secrets.ts";
import { editClient, listClients } from "./access/client-admin.ts";
import { folderLinkOperations } from "./access/folder-links.ts";
import { groupOperations } from "./access/groups.ts";
import { GuessLimit } from "./access/guess-limit.ts";
import { KeyUseRecorder } from "./access/key-use-recorder.ts";
import { policyOperations } from "./access/policies.ts";
import { startResealing } from "./access/reseal-secrets.ts";
import { Signers } from "./access/signers.ts";
import { userOperations } from "./access/users.ts";
import { batchOperations } from "./batch/batch-operations.ts";
import { ClusterEvents } from "./cluster/cluster-events.ts";
import { monitoring } from "./cluster/monitoring.ts";
import { clusterOperations } from "./cluster/operations.ts";
import { registerStatusMetrics } from "./cluster/status-metrics.ts";
import { deposit, precheckDeposit } from "./deposit/deposit.ts";
import { DepositBatcher } from "./deposit/deposit-batcher.ts";
import { LinkRoom } from "./deposit/link-room.ts";
import { storedDeposit } from "./deposit/replay-deposit.ts";
import { hasReadableReplica } from "./deposit/replica-probe.ts";
import { EncryptionJob } from "./encryption/encryption-job.ts";
import { Deliveries } from "./events/deliveries.ts";
import { fileChanges, replicaEvents } from "./events/listen.ts";
import { registerWebhookMetrics } from "./events/webhook-metrics.ts";
import { webhookOperations } from "./events/webhooks.ts";
import { currentNodes } from "./file-health/file-health.ts";
import { bucketOperations } from "./folders/buckets.ts";
import { FolderMoves } from "./folders/folder-moves.ts";
import { publicationOperations } from "./folders/publications.ts";
import { ruleOperations } from "./folders/rules.ts";
import { clusterStatus } from "./health/cluster-status.ts";
import type { Facts } from "./health/facts.ts";
import { FetchedFacts } from "./health/fetched-facts.ts";
import { gatherFacts } from "./health/gather-facts.ts";
import { healthOperations } from "./health/operations.ts";
import { ProblemTracker, watchProblems } from "./health/problem-tracker.ts";
import { forecastStop, StopAnnouncement } from "./health/server-stop.ts";
import { registerJobMetrics } from "./jobs/cluster-jobs.ts";
import { edit, planEdit } from "./modify/edit.ts";
import { remove } from "./modify/remove.ts";
import { LocalFollower } from "./multipart/local-follower.ts";
import { multipartOperations } from "./multipart/operations.ts";
import { Notifier } from "./notifications/notifier.ts";
import { mayHaveHeartbeat } from "./notifications/stored-targets.ts";
import type { NotifierOptions } from "./notifications/types.ts";
import type { ServiceOptions } from "./options.ts";
import { precheckQuota } from "./placement/quota.ts";
import { noteRefusal } from "./placement/refused-deposits.ts";
import { SpaceLedger } from "./placement/space-ledger.ts";
import { reserveFor } from "./placement/undo-reserve.ts";
import { BlobCache, withBlobCache } from "./read/blob-cache.ts";
import { allBucketUsage, bucketTotalsFor } from "./read/bucket-usage.ts";
import { list } from "./read/list.ts";
import { findFile, hasFolder } from "./read/look-up.ts";
import { retrieve, withTrafficTracking } from "./read/retrieve.ts";
import { usage } from "./read/usage.ts";
import { backupStatus } from "./remotes/backup-status.ts";
import { remoteOperations } from "./remotes/operations.ts";
import type { DepositRequest, EditRequest } from "./request/file-requests.ts";
import { Grant } from "./request/grant.ts";
import { maskTags, withMaskedTags } from "./request/masked-tags.ts";
import { depositAsAllowed, forbidden } from "./request/permissions.ts";
import { readRecord } from "./request/read-record.ts";
import { SharedBarrier } from "./request/shared-barrier.ts";
import { ClusterRequests } from "./request-log/cluster-requests.ts";
import type { RunningService } from "./service.ts";
import { spaceOperations } from "./space/operations.ts";
import { spaceLeft } from "./space/space-left.ts";
import type { RemoveRequest } from "./types.ts";
import { LocalUploads, type LocalUploadsOptions } from "./uploads/local-uploads.ts";
import { UploadRouter } from "./uploads/upload-router.ts";
import { versionOperations } from "./versions/operations.ts";
import { DavLocks } from "./webdav/dav-locks.ts";

export function createService(node: NotifierOptions): RunningService {
  const { clients, replication, gossip } = node;
  // Client commands carry the cluster's time. Otherwise a node whose clock is years ahead would make locks expire.
  const clock = clusterClock({
    self: node.self,
    cluster: replication,
    gossipOf: (id) => gossip.of(id),
    clock: node.clock,
  });
  const options = { ...node, clock };
  const { urgentThrottle } = clients;
  const blobCache = new BlobCache(options.blobCacheBytes);
  const backupMemory = new BackupMemory();
  const localReplicas = createReplicaMaintenance({ ...node, backupMemory });
  const ticks = new TickLimiter(options.clock);
  const riskCounter = new RiskCounter({
    ...options,
    cluster: options.replication,
    isSilent: (node) => currentNodes(options).isSilent(node),
    remotes: () => currentRemotes(replication, gossip),
    keys: () => currentKeys(replication, gossip),
    throttle: urgentThrottle,
  });
  const fetched = new FetchedFacts(options);
  const tracker = new ProblemTracker();
  let listed: Facts["listed"] = [];
  const status = () => {
    gossip.refreshLocal();
    const current = clusterStatus(options, gatherFacts(options, riskCounter, fetched.current, listed), tracker);
    listed = current.problems;
    return current;
  };
  registerStatusMetrics(options.metrics, status);
  registerJobMetrics(options.metrics, options.jobs);
  const ledger = new SpaceLedger(options);
  const coordinator = { ...options, ledger, blobCache, buffers: clients.buffers, reportLost: localReplicas.reportLost };
  const barrier = new SharedBarrier({ clock, barrier: () => replication.barrier() });
  const signers = new Signers({ ...options, barrier, sealedSecrets: options.sealedSecrets });
  const chosenSecrets = new ChosenSecrets(clock, options.sealedSecrets);
  const guesses = new GuessLimit({
    clock,
    keyExists: (id) => readAccessKey(replication.catalog, id) !== undefined,
    reportedPrograms: () => replication.members().map(({ id }) => gossip.of(id)?.status.trustedPrograms ?? []),
    onNewProgram: node.sendStatusSoon,
  });
  const authOptions = { replication, clock, barrier, signers, chosenSecrets, guesses, openid: options.openid };
  const closing = new AbortController();
  const uses = new KeyUseRecorder({ ...options, closing: closing.signal });
  const events = new ClusterEvents({ ...options, status });
  const listening = { ...options, barrier, ticks: new TickLimiter(clock) };
  const depositOptions = { ...coordinator, batcher: new DepositBatcher(coordinator) };
  const linkRoom = new LinkRoom(node);
  const runDeposit = (request: DepositRequest) =>
    clients.track(() =>
      depositAsAllowed(options, request, (allowed) =>
        withMaskedTags(options, allowed, (masked) => linkRoom.run(masked, () => deposit(depositOptions, masked))),
      ),
    );
  const localUploads = createLocalUploads(node, linkRoom, runDeposit);
  const uploads = new UploadRouter({
    ...options,
    local: localUploads,
    precheck: (grant, info) => {
      const request = { ...info, grant, declaredBytes: info.sizeBytes };
      try {
        return precheckDeposit(options, { ...request, preconditions: maskTags(options, request) });
      } catch (error) {
        if (hasCode(error, "not-enough-space")) noteRefusal(options, grant, info);
        throw error;
      }
    },
  });
  const fileOperations = {
    deposit: runDeposit,
    edit: (request: EditRequest) => clients.track(() => edit(coordinator, ledger, request)),
    remove: (name: FileName, request: RemoveRequest) => clients.track(() => remove(options, name, request)),
  };
  const follower = new LocalFollower(options);
  const encryption = new EncryptionJob(coordinator);
  const deliveries = new Deliveries({ ...options, mayHaveHeartbeat: () => mayHaveHeartbeat(options) });
  registerWebhookMetrics(options, deliveries);
  const notifier = new Notifier(options);
  const folders = { ...options, throttle: urgentThrottle, ticks, files: fileOperations };
  const batches = batchOperations({ ...options, ticks: new TickLimiter(options.clock, 1) }, fileOperations);
  const rules = ruleOperations(folders);
  const folderLinks = folderLinkOperations({ ...options, signers, chosenSecrets, ticks });
  const moves = new FolderMoves({ ...folders, ...batches, rules, folderLinks });
  const davLocks = new DavLocks(options);
  return {
    ...fileOperations,
    ...clusterOperations({ ...options, riskCounter }, localReplicas),
    ...healthOperations({ ...options, throttle: urgentThrottle }, localReplicas, riskCounter),
    ...batches,
    registerClient: (label, context) => registerClient({ ...options, signers }, label, context),
    authenticate: (credentials, sender) => authenticate(authOptions, credentials, sender),
    authenticateOptimistically: (credentials, sender) => authenticateOptimistically(authOptions, credentials, sender),
    clusterKeys: options.clusterKeys,
    guesses,
    trustedPrograms: () => guesses.trustedPrograms(),
    isValid: (grant) => isValid(options, grant),
    signer: (accessKey) => signers.signer(accessKey),
    rotateSecret: async (grant, context) => {
      if (grant.isRoot) throw forbidden("not replace its secret: start the server with another root password");
      if (grant.key?.isUser) throw forbidden("not replace a secret: change the password with `deposito user password`");
      if (grant.key !== undefined) throw forbidden("not replace a secret: remove the key and create a new one");
      return await replaceSecret({ ...options, signers }, { clientId: grant.clientId, grant }, context);
    },
    resetSecret: (clientId, context) => replaceSecret({ ...options, signers }, { clientId }, context),
    ...keyOperations({ ...options, signers, chosenSecrets, ticks, throttle: urgentThrottle }, uses),
    users: userOperations({ ...options, signers, chosenSecrets, guesses, ticks }),
    folderLinks,
    groups: groupOperations({ ...options, ticks }),
    policies: policyOperations({ ...options, ticks }),
    publications: publicationOperations(folders, barrier),
    buckets: bucketOperations(folders, barrier),
    space: spaceOperations(options),
    spaceLeft: (grant, folder) => spaceLeft(options, ledger, grant, folder),
    bucketTotals: (grant, bucket) => bucketTotalsFor(replication.catalog, grant, bucket),
    allBucketUsage: (request) => allBucketUsage(replication.catalog, request),
    multipart: multipartOperations({ ...folders, follower }),
    clients: (page) => listClients(options, page),
    editClient: (clientId, change, context) => editClient(options, clientId, change, context),
    storedDeposit: (request) => storedDeposit(options, request),
    uploads,
    rules,
    moves,
    davLocks,
    remotes: remoteOperations({ ...options, backupMemory }),
    webhooks: webhookOperations(options),
    notifications: notifier,
    versions: versionOperations({ ...coordinator, ticks, deposit: runDeposit }),
    retrieve: async (grant, name) => withTrafficTracking(clients, retrieve(coordinator, grant, name)),
    record: async (grant, name, purpose) => readRecord(options.replication.catalog, grant, name, purpose),
    findFile: (grant, name) => findFile(replication.catalog, grant, name),
    hasFolder: (grant, folder) => hasFolder(replication.catalog, grant, folder),
    planEdit: (request) => planEdit(options, ledger, request),
    list: (request) => clients.track(() => list(options.replication.catalog, ticks, request)),
    usage: (request) => usage({ replication, throttle: urgentThrottle }, request),
    backupStatus: (grant, bucket) => backupStatus(options, grant, bucket),
    clusterStatus: async () => {
      await riskCounter.waitUntilExact();
      return status();
    },
    refreshFacts: (clientId) => fetched.refresh(clientId),
    refreshLocalFacts: () => fetched.refreshLocal(),
    monitoring: monitoring(options, signers),
    requests: new ClusterRequests(node, uses),
    forecastStop: async () => {
      await riskCounter.waitUntilExact();
      return await forecastStop(options, status(), riskCounter);
    },
    stopAnnouncement: new StopAnnouncement(node.clock),
    clusterEvents: (listener) => events.listen(listener),
    replicaEvents: (grant, listener, onLost) => replicaEvents(listening, grant, listener, onLost),
    fileChanges: (grant, prefix) => fileChanges(listening, grant, prefix),
    start: (prepared) => {
      localReplicas.start();
      encryption.start();
      deliveries.start(prepared);
      const look = () => {
        if (notifier.report() === undefined) fetched.refreshWhileEventsWait();
        else fetched.refreshLocal().catch(asExpectedError).catch(node.onFatal);
        notifier.look(status(), deliveries).catch(asExpectedError).catch(node.onFatal);
        moves.finishAbandoned(closing.signal).catch(asExpectedError).catch(node.onFatal);
        davLocks.removeExpired(closing.signal).catch(asExpectedError).catch(node.onFatal);
      };
      void watchProblems(node.clock, look, closing.signal);
      startResealing(options, closing.signal);
    },
    reportLost: (lost) => localReplicas.reportLost(lost),
    prove: (blobs, signal) => localReplicas.prove(blobs, signal),
    prune: (isDryRun) => localReplicas.prune(isDryRun),
    scrub: () => localReplicas.scrubProgress(),
    peerHolder: withBlobCache(clients.trackHolder(options.holder), blobCache),
    localUploads,
    follower,
    close: async () => {
      closing.abort();
      const parts = [localReplicas, riskCounter, localUploads, follower, encryption, deliveries, notifier];
      await Promise.all(parts.map((part) => part.close()));
    },
  };
}

/** An upload may complete long after its first request, so `grantOf` passes the read barrier again. */
function createLocalUploads(
  options: ServiceOptions,
  linkRoom: LinkRoom,
  deposit: LocalUploadsOptions["deposit"],
): LocalUploads {
  const { replication, holder, limits } = options;
  return new LocalUploads({
    ...options,
    files: options.uploadFiles,
    expiryMs: limits.uploadExpiryMs,
    linkRoom,
    reserve: (bytes, terms) => holder.reserve(bytes, terms),
    checkQuota: (info, otherUploadBytes) => {
      const grant = Grant.forwarded(replication.catalog, info.clientId, undefined, options.clock.wallMs());
      const refusal =
        grant && precheckQuota(options, grant, { name: info.name, sizeBytes: info.sizeBytes + otherUploadBytes });
      // The other uploads may be for other buckets, so they count only towards the client's quota.
      if (refusal?.type !== "refused" || refusal.code === "bucket-full") return;
      const others = `unfinished uploads use another ${otherUploadBytes} bytes: finish or delete some`;
      throw new DepositoError("not-enough-space", `${refusal.detail}; ${others}`);
    },
    sparesUndo: (info) => {
      const grant = Grant.forwarded(replication.catalog, info.clientId, undefined, options.clock.wallMs());
      return grant !== undefined && reserveFor(options, grant) !== undefined;
    },
    deposit,
    grantOf: async ({ clientId }, provenBy, sessionLimits) => {
      await replication.barrier();
      const grant = Grant.forwarded(replication.catalog, clientId, provenBy, options.clock.wallMs(), options.openid);
      if (grant === undefined) throw unauthenticated();
      return sessionLimits === undefined ? grant : grant.within(JSON.parse(sessionLimits));
    },
    existingFile: (info) => readFile(replication.catalog, ownerOf(info), info.name),
    fileOf: (blobId) => readVersionByBlob(replication.catalog, blobId),
    hasReadableReplica: (record) => hasReadableReplica(options, record),
  });
}
