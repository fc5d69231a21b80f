import { DepositoError } from "../base/errors.ts";
import { Turns } from "../base/turns.ts";
import type { FileName } from "../catalog/names.ts";
import { readFile, readFileOf } from "../catalog/tables.ts";
import { agreedTime } from "../consensus/agreed-time.ts";
import { ownerOf } from "../storage/uploads/upload-record.ts";
import { keepReplicas } from "../upkeep/own-replicas.ts";
import { RiskSurvey } from "../upkeep/risk-survey.ts";
import { keyVerbs } from "./access-keys.ts";
import { asAllowed, forbidden } from "./allowed.ts";
import { isAtHand } from "./at-hand.ts";
import { editClient, listClients } from "./client-terms.ts";
import { authenticate, authenticateAhead, isValid, registerClient, replaceSecret, unauthenticated } from "./clients.ts";
import { ClusterEvents } from "./cluster-events.ts";
import { clusterStatus } from "./cluster-status.ts";
import { deposit, foreseeDeposit } from "./deposit.ts";
import { DepositBatches } from "./deposit-batches.ts";
import { edit, planEdit } from "./edit.ts";
import { fileEvents } from "./file-events.ts";
import { nodesNow, standingOf, standingsNow } from "./file-standing.ts";
import { bucketVerbs } from "./folders/buckets.ts";
import { Grant } from "./grant.ts";
import { versionVerbs } from "./history/verbs.ts";
import { moveLeadership } from "./leadership.ts";
import { list } from "./list.ts";
import { inBatches } from "./many/in-batches.ts";
import { addMember, drainMember, raiseLevel, removeMember } from "./members.ts";
import type { DepotOptions } from "./options.ts";
import { publicationVerbs } from "./publications.ts";
import { foreseeQuota } from "./quota.ts";
import { keepingSmall, RecentBlobs } from "./recent-blobs.ts";
import { readRecord } from "./record.ts";
import { remove } from "./remove.ts";
import { formerDeposit } from "./repeated-deposit.ts";
import { retrieve, watched } from "./retrieve.ts";
import { RoomLedger } from "./room-ledger.ts";
import { ruleVerbs } from "./rules.ts";
import { sealAnew } from "./seal-anew.ts";
import { SharedBarrier } from "./shared-barrier.ts";
import { Signers } from "./signers.ts";
import { showStatus } from "./status-metrics.ts";
import type { DepositRequest, EditRequest, RemovalTerms, RunningDepot } from "./types.ts";
import { heldFiles, unsafeFiles } from "./unsafe-files.ts";
import { AnyNodesUploads } from "./uploads/any-nodes-uploads.ts";
import { UploadKeeper, type UploadKeeperOptions } from "./uploads/upload-keeper.ts";
import { usage } from "./usage.ts";
import { verify } from "./verify.ts";
import { whatIf } from "./what-if.ts";
import { whenReplicated } from "./when-replicated.ts";

/** The depot of one node: its verbs, one file each, and the upkeep of this node's own replicas. */
export function createDepot(node: DepotOptions): RunningDepot {
  const { clients, replication, gossip } = node;
  // What clients order has the time of the group: a node whose clock is years ahead would end what is locked.
  const clock = agreedTime({ group: replication, heard: (id) => gossip.of(id), clock: node.clock });
  const options = { ...node, clock };
  const { promptTime } = clients;
  const recent = new RecentBlobs(options.recentBytes);
  const own = keepReplicas(node);
  const turns = new Turns(options.clock);
  const survey = new RiskSurvey({
    ...options,
    group: options.replication,
    isSilent: (node) => nodesNow(options).isSilent(node),
    pace: promptTime,
  });
  const status = () => clusterStatus(options, survey);
  showStatus(options.metrics, status);
  const ledger = new RoomLedger(options);
  const door = { ...options, ledger, recent, buffers: clients.buffers, reportLost: own.reportLost };
  const barrier = new SharedBarrier({ clock, barrier: () => replication.barrier() });
  const signers = new Signers({ ...options, barrier, sealedSecrets: options.sealedSecrets });
  const checked = { replication, clock, barrier, signers };
  const closing = new AbortController();
  let sealing = Promise.resolve();
  const events = new ClusterEvents({ ...options, status });
  const depositing = { ...door, batches: new DepositBatches(door) };
  const depositNow = (request: DepositRequest) =>
    clients.during(() => asAllowed(request, (allowed) => deposit(depositing, allowed)));
  const ownUploads = keepUploads(node, depositNow);
  const uploads = new AnyNodesUploads({
    ...options,
    own: ownUploads,
    foresee: (grant, facts) => foreseeDeposit(options, { ...facts, grant, declaredBytes: facts.sizeBytes }),
  });
  const single = {
    deposit: depositNow,
    edit: (request: EditRequest) => clients.during(() => edit(door, ledger, request)),
    remove: (name: FileName, terms: RemovalTerms) => clients.during(() => remove(options, name, terms)),
  };
  const folders = { ...options, pace: promptTime, turns, files: single };
  return {
    ...single,
    ...inBatches({ replication, clock, turns: new Turns(options.clock, 1) }, single),
    registerClient: (label, asked) => registerClient({ ...options, signers }, label, asked),
    authenticate: (credentials) => authenticate(checked, credentials),
    authenticateAhead: (credentials) => authenticateAhead(checked, credentials),
    isValid: (grant) => isValid(options, grant),
    signer: (accessKey) => signers.signer(accessKey),
    rotateSecret: async (grant, asked) => {
      if (grant.key !== undefined) throw forbidden("not replace a secret: remove the key, and make another");
      return await replaceSecret({ ...options, signers }, { clientId: grant.clientId, grant }, asked);
    },
    giveSecret: (clientId, asked) => replaceSecret({ ...options, signers }, { clientId }, asked),
    ...keyVerbs({ ...options, signers, pace: promptTime, closing: closing.signal }),
    publications: publicationVerbs(folders, barrier),
    buckets: bucketVerbs(folders),
    clients: (page) => listClients(options, page),
    editClient: (clientId, change, asked) => editClient(options, clientId, change, asked),
    formerDeposit: (request) => formerDeposit(options, request),
    uploads,
    rules: ruleVerbs(folders),
    versions: versionVerbs({ ...door, turns, deposit: depositNow }),
    retrieve: async (grant, name) => watched(clients, retrieve(door, grant, name)),
    record: async (grant, name) => readRecord(options.replication.catalog, grant, name),
    standing: (record) => standingOf(options, record),
    standings: () => standingsNow(options),
    verify: (record, signal) => verify(options, own, record, signal),
    planEdit: (request) => planEdit(options, ledger, request),
    list: (request) => clients.during(() => list(options.replication.catalog, turns, request)),
    usage: (request) => usage({ replication, pace: promptTime }, request),
    clusterStatus: async () => {
      await survey.renewed();
      return status();
    },
    unsafeFiles: (request) => unsafeFiles({ ...options, pace: promptTime }, survey, request),
    whatIf: (request) => whatIf({ ...options, pace: promptTime }, survey, request),
    heldFiles: (request) => heldFiles({ ...options, pace: promptTime }, request),
    clusterEvents: (listener) => events.listen(listener),
    fileEvents: (grant, listener) => fileEvents(options, grant, listener),
    whenReplicated: (record, until) => whenReplicated(options, record, until),
    addMember: (id, peer, asked) => addMember(options, id, peer, asked),
    removeMember: (id, how) => removeMember(options, id, how),
    drainMember: (id, how) => drainMember(options, id, how),
    moveLeadership: (to) => moveLeadership(options, to),
    raiseLevel: () => raiseLevel(options),
    start: () => {
      own.start();
      sealing = sealAnew(options, closing.signal);
    },
    reportLost: (lost) => own.reportLost(lost),
    prove: (blobs, signal) => own.prove(blobs, signal),
    scrub: () => own.scrubbed(),
    forPeers: keepingSmall(clients.watched(options.holder), recent),
    ownUploads,
    close: async () => {
      closing.abort();
      await Promise.all([sealing, ...[own, survey, ownUploads].map((part) => part.close())]);
    },
  };
}

/** When an upload is complete, its first request may be long ago, so the barrier is passed again. */
function keepUploads(options: DepotOptions, deposit: UploadKeeperOptions["deposit"]): UploadKeeper {
  const { replication, holder, limits } = options;
  return new UploadKeeper({
    ...options,
    files: options.uploadFiles,
    expiryMs: limits.uploadExpiryMs,
    reserve: (bytes) => holder.reserve(bytes),
    refuseByQuota: (facts, besideBytes) => {
      const grant = Grant.passedOn(replication.catalog, facts.clientId, undefined);
      const refusal =
        grant && foreseeQuota(options, grant, { name: facts.name, sizeBytes: facts.sizeBytes + besideBytes });
      if (refusal?.type !== "refused") return;
      const others = `unfinished uploads take ${besideBytes} more: finish or delete some`;
      throw new DepositoError("not-enough-space", `${refusal.detail}; ${others}`);
    },
    deposit,
    grantOf: async ({ clientId }, provenBy) => {
      await replication.barrier();
      const grant = Grant.passedOn(replication.catalog, clientId, provenBy);
      if (grant === undefined) throw unauthenticated();
      return grant;
    },
    standing: (facts) => readFile(replication.catalog, ownerOf(facts), facts.name),
    fileOf: (blobId) => readFileOf(replication.catalog, blobId),
    isAtHand: (record) => isAtHand(options, record),
  });
}
