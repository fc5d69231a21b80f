import { DepositoError } from "../base/errors.ts";
import { TickLimiter } from "../base/turns.ts";
import type { FileName } from "../catalog/names.ts";
import { readFile, readFileByBlob } from "../catalog/tables.ts";
import { clusterClock } from "../consensus/agreed-time.ts";
import { ownerOf } from "../storage/uploads/upload-record.ts";
import { createReplicaMaintenance } from "../upkeep/own-replicas.ts";
import { RiskCounter } from "../upkeep/risk-survey.ts";
import { keyOperations } from "./access-keys.ts";
import { forbidden, withDepositPermissions } from "./allowed.ts";
import { hasReadableReplica } from "./at-hand.ts";
import { editClient, listClients } from "./client-terms.ts";
import {
  authenticate,
  authenticateOptimistically,
  isValid,
  registerClient,
  replaceSecret,
  unauthenticated,
} from "./clients.ts";
import { ClusterEvents } from "./cluster-events.ts";
import { clusterStatus } from "./cluster-status.ts";
import { deposit, precheckDeposit } from "./deposit.ts";
import { DepositBatcher } from "./deposit-batches.ts";
import { edit, planEdit } from "./edit.ts";
import { fileEvents } from "./file-events.ts";
import { currentHealthView, currentNodes, healthOf } from "./file-standing.ts";
import { bucketOperations } from "./folders/buckets.ts";
import { Grant } from "./grant.ts";
import { versionOperations } from "./history/verbs.ts";
import { moveLeadership } from "./leadership.ts";
import { list } from "./list.ts";
import { batchOperations } from "./many/in-batches.ts";
import { addMember, drainMember, raiseLevel, removeMember } from "./members.ts";
import type { ServiceOptions } from "./options.ts";
import { publicationOperations } from "./publications.ts";
import { precheckQuota } from "./quota.ts";
import { BlobCache, withBlobCache } from "./recent-blobs.ts";
import { readRecord } from "./record.ts";
import { remove } from "./remove.ts";
import { storedDeposit } from "./repeated-deposit.ts";
import { retrieve, withTrafficTracking } from "./retrieve.ts";
import { SpaceLedger } from "./room-ledger.ts";
import { ruleOperations } from "./rules.ts";
import { resealSecrets } from "./seal-anew.ts";
import { SharedBarrier } from "./shared-barrier.ts";
import { Signers } from "./signers.ts";
import { registerStatusMetrics } from "./status-metrics.ts";
import type { DepositRequest, EditRequest, RemoveRequest, RunningService } from "./types.ts";
import { heldFiles, unsafeFiles } from "./unsafe-files.ts";
import { UploadRouter } from "./uploads/any-nodes-uploads.ts";
import { LocalUploads, type LocalUploadsOptions } from "./uploads/upload-keeper.ts";
import { usage } from "./usage.ts";
import { verify } from "./verify.ts";
import { whatIf } from "./what-if.ts";
import { whenReplicated } from "./when-replicated.ts";

/** The depot of one node: its verbs, one file each, and the upkeep of this node's own replicas. */
export function createService(node: ServiceOptions): RunningService {
  const { clients, replication, gossip } = node;
  // What clients order has the time of the group: a node whose clock is years ahead would end what is locked.
  const clock = clusterClock({ cluster: replication, gossipOf: (id) => gossip.of(id), clock: node.clock });
  const options = { ...node, clock };
  const { urgentThrottle } = clients;
  const blobCache = new BlobCache(options.blobCacheBytes);
  const localReplicas = createReplicaMaintenance(node);
  const ticks = new TickLimiter(options.clock);
  const survey = new RiskCounter({
    ...options,
    cluster: options.replication,
    isSilent: (node) => currentNodes(options).isSilent(node),
    throttle: urgentThrottle,
  });
  const status = () => clusterStatus(options, survey);
  registerStatusMetrics(options.metrics, status);
  const ledger = new SpaceLedger(options);
  const coordinator = { ...options, ledger, blobCache, buffers: clients.buffers, reportLost: localReplicas.reportLost };
  const barrier = new SharedBarrier({ clock, barrier: () => replication.barrier() });
  const signers = new Signers({ ...options, barrier, sealedSecrets: options.sealedSecrets });
  const authOptions = { replication, clock, barrier, signers };
  const closing = new AbortController();
  let resealing = Promise.resolve();
  const events = new ClusterEvents({ ...options, status });
  const depositOptions = { ...coordinator, batcher: new DepositBatcher(coordinator) };
  const runDeposit = (request: DepositRequest) =>
    clients.track(() => withDepositPermissions(request, (allowed) => deposit(depositOptions, allowed)));
  const localUploads = createLocalUploads(node, runDeposit);
  const uploads = new UploadRouter({
    ...options,
    local: localUploads,
    precheck: (grant, info) => precheckDeposit(options, { ...info, grant, declaredBytes: info.sizeBytes }),
  });
  const fileOperations = {
    deposit: runDeposit,
    edit: (request: EditRequest) => clients.track(() => edit(coordinator, ledger, request)),
    remove: (name: FileName, terms: RemoveRequest) => clients.track(() => remove(options, name, terms)),
  };
  const folders = { ...options, throttle: urgentThrottle, ticks, files: fileOperations };
  return {
    ...fileOperations,
    ...batchOperations({ replication, clock, ticks: new TickLimiter(options.clock, 1) }, fileOperations),
    registerClient: (label, context) => registerClient({ ...options, signers }, label, context),
    authenticate: (credentials) => authenticate(authOptions, credentials),
    authenticateOptimistically: (credentials) => authenticateOptimistically(authOptions, credentials),
    isValid: (grant) => isValid(options, grant),
    signer: (accessKey) => signers.signer(accessKey),
    rotateSecret: async (grant, context) => {
      if (grant.key !== undefined) throw forbidden("not replace a secret: remove the key, and make another");
      return await replaceSecret({ ...options, signers }, { clientId: grant.clientId, grant }, context);
    },
    resetSecret: (clientId, context) => replaceSecret({ ...options, signers }, { clientId }, context),
    ...keyOperations({ ...options, signers, throttle: urgentThrottle, closing: closing.signal }),
    publications: publicationOperations(folders, barrier),
    buckets: bucketOperations(folders),
    clients: (page) => listClients(options, page),
    editClient: (clientId, change, context) => editClient(options, clientId, change, context),
    storedDeposit: (request) => storedDeposit(options, request),
    uploads,
    rules: ruleOperations(folders),
    versions: versionOperations({ ...coordinator, ticks, deposit: runDeposit }),
    retrieve: async (grant, name) => withTrafficTracking(clients, retrieve(coordinator, grant, name)),
    record: async (grant, name) => readRecord(options.replication.catalog, grant, name),
    health: (record) => healthOf(options, record),
    healthView: () => currentHealthView(options),
    verify: (record, signal) => verify(options, localReplicas, record, signal),
    planEdit: (request) => planEdit(options, ledger, request),
    list: (request) => clients.track(() => list(options.replication.catalog, ticks, request)),
    usage: (request) => usage({ replication, throttle: urgentThrottle }, request),
    clusterStatus: async () => {
      await survey.waitUntilExact();
      return status();
    },
    unsafeFiles: (request) => unsafeFiles({ ...options, throttle: urgentThrottle }, survey, request),
    whatIf: (request) => whatIf({ ...options, throttle: urgentThrottle }, survey, request),
    heldFiles: (request) => heldFiles({ ...options, throttle: urgentThrottle }, request),
    clusterEvents: (listener) => events.listen(listener),
    fileEvents: (grant, listener) => fileEvents(options, grant, listener),
    whenReplicated: (record, until) => whenReplicated(options, record, until),
    addMember: (id, peer, context) => addMember(options, id, peer, context),
    removeMember: (id, how) => removeMember(options, id, how),
    drainMember: (id, how) => drainMember(options, id, how),
    moveLeadership: (to) => moveLeadership(options, to),
    raiseLevel: () => raiseLevel(options),
    start: () => {
      localReplicas.start();
      resealing = resealSecrets(options, closing.signal);
    },
    reportLost: (lost) => localReplicas.reportLost(lost),
    prove: (blobs, signal) => localReplicas.prove(blobs, signal),
    scrub: () => localReplicas.scrubProgress(),
    peerHolder: withBlobCache(clients.trackHolder(options.holder), blobCache),
    localUploads,
    close: async () => {
      closing.abort();
      await Promise.all([resealing, ...[localReplicas, survey, localUploads].map((part) => part.close())]);
    },
  };
}

/** When an upload is complete, its first request may be long ago, so the barrier is passed again. */
function createLocalUploads(options: ServiceOptions, deposit: LocalUploadsOptions["deposit"]): LocalUploads {
  const { replication, holder, limits } = options;
  return new LocalUploads({
    ...options,
    files: options.uploadFiles,
    expiryMs: limits.uploadExpiryMs,
    reserve: (bytes) => holder.reserve(bytes),
    checkQuota: (info, otherUploadBytes) => {
      const grant = Grant.forwarded(replication.catalog, info.clientId, undefined);
      const refusal =
        grant && precheckQuota(options, grant, { name: info.name, sizeBytes: info.sizeBytes + otherUploadBytes });
      if (refusal?.type !== "refused") return;
      const others = `unfinished uploads take ${otherUploadBytes} more: finish or delete some`;
      throw new DepositoError("not-enough-space", `${refusal.detail}; ${others}`);
    },
    deposit,
    grantOf: async ({ clientId }, provenBy) => {
      await replication.barrier();
      const grant = Grant.forwarded(replication.catalog, clientId, provenBy);
      if (grant === undefined) throw unauthenticated();
      return grant;
    },
    existingFile: (info) => readFile(replication.catalog, ownerOf(info), info.name),
    fileOf: (blobId) => readFileByBlob(replication.catalog, blobId),
    hasReadableReplica: (record) => hasReadableReplica(options, record),
  });
}
