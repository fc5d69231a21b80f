/** Pins the streams and calls between members, which run different releases during an upgrade. */
import assert from "node:assert/strict";
import { Readable } from "node:stream";
import { type TestContext, test } from "node:test";
import type { ErrorCode } from "../../node/base/errors.ts";
import type { JobStatus } from "../../node/base/flow/job.ts";
import { type BackupId, logIndex, term, type UploadId } from "../../node/base/ids.ts";
import type { NodeCounters } from "../../node/base/telemetry/node-counters.ts";
import type {
  RecordFilter,
  RequestLogQuery,
  RequestLogResponse,
  RequestRecord,
} from "../../node/base/telemetry/request-record.ts";
import { sortedUploadId, uploadName } from "../../node/catalog/model/multipart-names.ts";
import { secretFingerprint } from "../../node/catalog/model/secret-fingerprint.ts";
import { encodeHello, type Hello, parseHello } from "../../node/peers/calls/hello.ts";
import { decodeStatus, encodeStatus, type NodeStatus } from "../../node/peers/streams/node-status.ts";
import { encodeStreamFrame, type StreamFrame } from "../../node/peers/streams/stream-frames.ts";
import { FrameQueue } from "../../node/peers/transport/frame-queue.ts";
import { type EncodedFrame, frameTypes } from "../../node/peers/transport/frames.ts";
import { isUnknownRefusal } from "../../node/peers/transport/refusal.ts";
import type { RaftMessage } from "../../node/raft/types.ts";
import { carryClaims } from "../../node/service/policy/claims.ts";
import type { SessionLimits } from "../../node/service/policy/session-limits.ts";
import type { FeatureReport } from "../../node/startup/feature-report.ts";
import type { UploadHolder, UploadState } from "../../node/storage/uploads/upload-holder.ts";
import { ann, id, n1, n2, sha } from "../catalog/support/fixture.ts";
import { blobInfoOf } from "../peers/support/nodes.ts";
import { neverAborted, pair, readAll } from "../peers/support/pair.ts";
import { Pins } from "./support/pins.ts";
import {
  address,
  blobId,
  clusterId,
  incarnation,
  member,
  refusedDeposit,
  targetState,
  uploadInfo,
  uploadResults,
} from "./support/values.ts";

const pins = new Pins("peers");
const [index, third] = [logIndex(9), term(3)];

test("Pins: a hello, with each state of a member", () => {
  const states = ["member", "draining", "leaving", "lost"] as const;
  const members = states.map((state) => ({ ...member, state, membershipEpoch: index }));
  const hello: Hello = {
    self: { ...member, role: "storage" },
    roster: { clusterId, clusterName: "test", applied: index, members, lastInvited: 2 },
    restored: "ab".repeat(16) as BackupId,
    level: 6,
    clusterName: "test",
  };
  assert.deepEqual(parseHello(pins.text("hello", encodeHello(hello))), hello);
});

test("Pins: a node's status, with each role", () => {
  const states = ["probe", "replicate", "snapshot"] as const;
  for (const role of ["follower", "pre-candidate", "candidate", "leader"] as const) {
    const status: Required<
      Omit<
        NodeStatus,
        | keyof FeatureReport
        | "catalogReplacedAtMs"
        | "kept"
        | "slowPeers"
        | "incidents"
        | "inodesPercent"
        | "alerts"
        | "measuredReplicaBytes"
        | "reclaimableBytes"
        | "isDeleting"
        | "coverage"
        | "overhead"
        | "diskName"
        | "conversion"
      >
    > = {
      node: n1,
      build: { version: "0.6.0", level: 6 },
      api: address,
      s3: address,
      certificateEndsMs: 1,
      wallMs: 2,
      term: third,
      match: index,
      applied: index,
      appliedTerm: third,
      changes: 3,
      startedAtMs: 4,
      refutedTerm: third,
      lostPromises: false,
      files: 5,
      bytes: 6,
      isCounted: true,
      isCompared: true,
      setAside: { blobs: 1, bytes: 2 },
      rulesResumeAtMs: 7,
      freeBytes: 8,
      totalBytes: 9,
      takesBytes: true,
      checkpoint: { index, digest: "ab" },
      scrub: { roundStartedAt: 2, cursor: blobId, previousRoundStartedAt: 1 },
      door: { atMs: 1, deposits: [1], retrievals: [2] },
      heardReport: { life: index, position: 1, applied: index },
      promises: { incarnation, writes: 1 },
      heardPromises: { incarnation, writes: 2 },
      remotes: [{ id: 9, failure: "why", backupCurrentAt: 1, lastError: { at: 1, code: "code", message: "why" } }],
      trustedPrograms: ["program"],
      trouble: "why",
      encryptionKeys: [{ name: "a-key", fingerprint: "ab" }],
      listedHosts: ["node.test"],
      consensus: {
        role,
        commitIndex: index,
        log: { entries: 1, sizeBytes: 2 },
        syncs: { meanMs: 1, longestMs: 2 },
        elections: { started: 2, won: 1 },
        snapshots: { serving: 1, installing: false },
        queues: { proposals: 1, reads: 2, unwritten: 3, unapplied: 4 },
        followers: states.map((state) => ({ node: n2, matchIndex: index, state, isActive: true })),
      },
    };
    assert.deepEqual(decodeStatus(pins.bytes(`status as ${role}`, encodeStatus(status))), status);
  }
});

test("Pins: the frames of a stream, whose types and fields are numbered by the order of a table", () => {
  const last = { index, term: term(2) };
  const commit = { commitIndex: logIndex(8), commitTerm: term(1) };
  const entries = (["noop", "command", "configuration"] as const).map((kind, at) => ({
    index: logIndex(index + at + 1),
    term: third,
    kind,
    data: Buffer.from("x"),
  }));
  const messages: readonly RaftMessage[] = [
    { type: "pre-vote-request", term: third, last },
    { type: "pre-vote-response", term: third, granted: true },
    { type: "vote-request", term: third, last, transfer: true },
    { type: "vote-response", term: third, granted: true },
    { type: "append-request", term: third, previous: last, commitIndex: logIndex(8), entries },
    { type: "append-response", term: third, result: { type: "matched", matchIndex: index } },
    { type: "append-response", term: third, result: { type: "rejected", previousIndex: logIndex(7), hint: last } },
    { type: "heartbeat-request", term: third, ...commit, round: 5 },
    { type: "heartbeat-response", term: third, round: 5 },
    { type: "install-snapshot-request", term: third, snapshot: last },
    { type: "read-index-request", term: third, position: 5 },
    { type: "read-index-response", term: third, position: 5, readIndex: logIndex(8), lastIndex: index },
    { type: "timeout-now", term: third },
    { type: "transfer-request", term: third, to: n2 },
    { type: "commit-notice", term: third, ...commit },
  ];
  const frames: readonly StreamFrame[] = [
    ...messages.map((message) => ({ type: "raft" as const, message })),
    { type: "proposals", proposals: [Buffer.from("x")] },
    { type: "status-update", update: { wallMs: 1, trafficAtMs: 2, freeBytes: 3 } },
    { type: "ping" },
    { type: "pong" },
  ];
  for (const [at, frame] of frames.entries()) pins.bytes(`frame ${at}`, Buffer.concat(encodeStreamFrame(frame)));
});

test("Pins: the codes of the refusals that a caller tells apart", () => {
  const codes: readonly ErrorCode[] = [
    "blob-not-found",
    "blob-damaged",
    "digest-mismatch",
    "size-mismatch",
    "too-many-requests",
    "not-enough-space",
    "not-a-member",
    "no-catalog",
    "upload-not-found",
    "upload-conflict",
    "checksum-mismatch",
    "invalid-header",
    "no-quorum",
    "upload-aborted",
    "unauthenticated",
  ];
  pins.words(
    "refusal codes",
    codes.filter((code) => !isUnknownRefusal({ code, detail: "" })),
  );
});

/** Returns a function that makes a call, and pins its frames in both directions. */
function watchCalls(t: TestContext) {
  let sent: Buffer[] = [];
  const add: FrameQueue["add"] = Reflect.get(FrameQueue.prototype, "add");
  t.mock.method(FrameQueue.prototype, "add", function (this: FrameQueue, frame: EncodedFrame, lane: never) {
    const bytes = Buffer.concat(frame);
    // Keep-alives depend on timing, and a call's number on which connection it gets.
    const isOfCall = [frameTypes.call, frameTypes.answer, frameTypes.refusal].some((type) => type === bytes[4]);
    if (isOfCall) sent.push(bytes.fill(0, 5, 9));
    return add.call(this, frame, lane);
  });
  return async <T>(name: string, call: () => Promise<T>): Promise<T> => {
    sent = [];
    const result = await call();
    pins.bytes(`call ${name}`, Buffer.concat(sent));
    return result;
  };
}

test("Pins: each call and its response", async (t) => {
  const state: UploadState = {
    uploadId: "u",
    name: "b/c",
    sizeBytes: 3,
    offset: 3,
    metadata: "",
    expiresAt: 1000,
    end: uploadResults[0],
  };
  const respond = async () => state;
  const uploads: UploadHolder = { create: respond, status: respond, append: respond, remove: async () => undefined };
  const lastError = { at: 1, code: "code", message: "why" };
  const job = { name: "job", remote: "far", task: "task", progress: 1, remaining: 2, lastDoneAt: 3, failures: 4 };
  const jobs = (["idle", "running", "retrying", "standby"] as const).map(
    (each): JobStatus => ({ ...job, state: each, lastError }),
  );
  const { coordinator, holder } = await pair({
    uploads,
    jobs: () => jobs,
    prune: async () => ({ blobs: 1, bytes: 2 }),
  });
  const client = coordinator.client();
  const pinCall = watchCalls(t);

  const [to, bytes] = [holder.id, Buffer.from("abc")];
  const info = blobInfoOf(bytes, blobId);
  const upload = { clientId: ann, uploadId: `n2.${id(5)}` as UploadId };
  const provenBy = secretFingerprint(sha("secret"));
  const checksum = { algorithm: "sha256", digest: "c3Vt" } as const;
  const part = { offset: 0, checksum, provenBy, bytes: Readable.from([]) };
  const cursor = { session: "ab".repeat(16), after: bytes, held: [{ through: bytes, digest: "cd" }] };
  assert.deepEqual(await pinCall("jobs", () => client.jobs(to)), jobs);
  assert.deepEqual(await pinCall("prune", () => client.prune(to, true)), { blobs: 1, bytes: 2 });
  assert.deepEqual(await pinCall("create", () => client.uploads(to).create(uploadInfo, undefined, provenBy)), state);
  await pinCall("status", () => client.uploads(to).status(upload));
  await pinCall("append", () => client.uploads(to).append(upload, part));
  await pinCall("remove", () => client.uploads(to).remove(upload));
  await pinCall("snapshot", () => client.snapshotChunk(to, cursor));
  await pinCall("store", () => client.storeSmall(to, [{ info, bytes }]));
  await pinCall("verify", () => client.verify(to, [info], neverAborted));
  await pinCall("read", async () => readAll(await client.readBlob(to, blobId, { start: 1, end: 2 }, neverAborted)));
  await pinCall("read many", () => Array.fromAsync(client.readBlobs(to, [info], neverAborted)));
  await pinCall("discard", () => client.discard(to, [blobId]));
  await pinCall("sink", async () => {
    const sink = await client.openSink(to, blobId, bytes.length);
    await sink.write([bytes]);
    await sink.commit(info);
  });
});

test("Pins: a blank node's request to join", async (t) => {
  const added: unknown[] = [];
  const joining = { addCaller: async (...caller: readonly unknown[]) => void added.push(...caller) };
  const { cluster, coordinator, holder } = await pair({ services: () => ({ joining }) as never });
  const to = cluster.record(holder.id).peer;

  await watchCalls(t)("ask to join", () => coordinator.client().askToJoin(to, address));

  assert.deepEqual(added, [coordinator.id, address]);
});

test("Pins: the fields that level 7 added to a node's status, with each alert", () => {
  const message = "why";
  const status: NodeStatus = {
    ...(decodeStatus(Buffer.from(pins.released("status as follower"), "base64")) ?? assert.fail()),
    certificateRenewByMs: 1,
    certificateFailure: message,
    auditLoss: { at: 2, isFailing: true },
    providerFailure: { at: 3, message },
    failingJobs: [{ name: "job", remote: "far", sinceMs: 4 }],
    providerDigest: "ab",
    untrustedProxy: { address: "192.0.2.1", isLocal: false },
    repeatedSettings: [{ file: "/file", name: "NAME", earlierLine: 1, line: 2 }],
    coverage: { rewrittenAt: 5, backedUpAt: 6 },
    measuredReplicaBytes: 7,
    reclaimableBytes: 8,
    isDeleting: true,
    waitingForSpace: ["job"],
    evictionCausedAt: 9,
    erased: { files: 1, keys: 2 },
    alerts: [
      { code: "node-refused", message, reason: "reason" },
      { code: "voters-damaged", message, nodes: [n2] },
      { code: "voters-blank", message, nodes: [n2], isMajorityGone: true },
      { code: "node-rolled-back", message, node: n2 },
      { code: "node-duplicated", message, node: n2 },
      { code: "rival-store", message, node: n2 },
      { code: "other-store", message, machine: "m2" },
      { code: "listed-machine-refuses", message, machine: "m2" },
      { code: "minio-still-writes", message, path: "/disk", folder: "b" },
      { code: "disk-unused", message, path: "/disk" },
    ],
  };
  assert.deepEqual(decodeStatus(pins.bytes("status with alerts", encodeStatus(status))), status);
});

test("Pins: the call that links parts under a CRC digest", async (t) => {
  const { coordinator, holder } = await pair();
  const [client, bytes] = [coordinator.client(), Buffer.from("abc")];
  const info = blobInfoOf(bytes, id(6));
  await client.storeSmall(holder.id, [{ info, bytes }]);
  const request = { blobId, parts: [info], hashes: false, usesCrc: true };

  await watchCalls(t)("link", async () => {
    const linked = await client.linkParts(holder.id, request, neverAborted);
    await linked.commit({ ...info, blobId }, linked.checksum);
  });
});

test("Pins: the fields that level 8 added to a node's status", () => {
  const status: NodeStatus = {
    ...(decodeStatus(Buffer.from(pins.released("status as follower"), "base64")) ?? assert.fail()),
    repairs: [{ path: "/file", at: 1 }],
    isWaitingToStop: true,
    overhead: { metadataBytes: 2, resumableBytes: 3, ballastBytes: 4, deadBytes: 5 },
  };
  assert.deepEqual(decodeStatus(pins.bytes("status with repairs", encodeStatus(status))), status);
});

test("Pins: the calls to a holder that assembles a multipart upload", async (t) => {
  const digests = [sha("abc"), undefined];
  const { coordinator, holder } = await pair({
    follower: { notePart: async () => undefined, maskedSha256: async () => digests.shift() },
  });
  const [follower, pinCall] = [coordinator.client().follower(holder.id), watchCalls(t)];
  const upload = { clientId: ann, name: uploadName({ id: sortedUploadId("u".repeat(22), 1000), target: "b/c" }) };
  const askForDigest = () => follower.maskedSha256(upload, [blobId, id(6)]);

  await pinCall("note-part", () => follower.notePart(upload, 2));
  assert.equal(await pinCall("digest-of-parts", askForDigest), sha("abc"));
  assert.equal(await pinCall("digest-of-parts, unknown", askForDigest), undefined);
});

test("Pins: the call for a node's counters, with and without a client", async (t) => {
  const counters: NodeCounters = {
    responses: [{ route: "GetObject", status: 200, count: 1 }],
    durations: [0.5, null].map((maxSeconds) => ({ route: "GetObject", maxSeconds, count: 1 })),
    traffic: { receivedBytes: 3, sentBytes: 4 },
    clientTraffic: { receivedBytes: 1, sentBytes: 2 },
    process: { cpuSeconds: 1, residentBytes: 2, openFiles: 3, rchar: 4, wchar: 5, syscr: 6, syscw: 7 },
  };
  const { coordinator, holder } = await pair({ counters: () => counters });
  const [client, pinCall] = [coordinator.client(), watchCalls(t)];

  assert.deepEqual(await pinCall("counters", () => client.counters(holder.id, undefined)), counters);
  await pinCall("counters of a client", () => client.counters(holder.id, ann));
});

test("Pins: each query of a node's request log", async (t) => {
  const record: RequestRecord = {
    at: "2026-01-02T00:00:00.000Z",
    requestId: "request",
    node: n2,
    api: "s3",
    client: ann,
    caller: "ana",
    address: "192.0.2.1",
    method: "GET",
    operation: "GetObject",
    name: "b/c",
    status: 403,
    errorCode: "AccessDenied",
    reason: "why",
    receivedBytes: 1,
    sentBytes: 2,
    durationMs: 3,
  };
  const absent = { client: null, caller: null, name: null, errorCode: null, reason: null };
  const position = { startedAtMs: 1, sequence: 2 };
  const responses: RequestLogResponse = {
    failures: [{ ...record, count: 2, firstAt: "2026-01-01T00:00:00.000Z" }],
    live: { requests: [{ ...record, ...absent, api: "http" }], missed: 1, position },
    activity: [{ requests: 2, errors: 1, receivedBytes: 3, sentBytes: 4 }],
  };
  const filter: RecordFilter = { errors: true, bucket: "b", caller: "ana", requestId: "request", minDurationMs: 1 };
  const queries: readonly RequestLogQuery[] = [
    { type: "failures", scope: ann, filter },
    { type: "live", scope: ann, filter, after: position },
    { type: "activity", scope: ann, nowMs: 5 },
  ];
  const requests = t.mock.fn(({ type }: RequestLogQuery) => ({ [type]: responses[type] }));
  const { coordinator, holder } = await pair({ requests });
  const [client, pinCall] = [coordinator.client(), watchCalls(t)];

  for (const query of queries) {
    const response = await pinCall(`requests, ${query.type}`, () => client.requests(holder.id, query, neverAborted));
    assert.deepEqual(requests.mock.calls.at(-1)?.arguments, [query]);
    assert.deepEqual(response[query.type], responses[query.type]);
  }
});

test("Pins: the calls of a resumable upload with a session's limits", async (t) => {
  const state: UploadState = {
    uploadId: "u",
    name: "b/c",
    sizeBytes: 3,
    offset: 3,
    metadata: "",
    expiresAt: 1000,
    end: uploadResults[0],
  };
  const respond = async () => state;
  const [create, append] = [t.mock.fn<UploadHolder["create"]>(respond), t.mock.fn<UploadHolder["append"]>(respond)];
  const { coordinator, holder } = await pair({
    uploads: { create, append, status: respond, remove: async () => undefined },
  });
  const [uploads, pinCall] = [coordinator.client().uploads(holder.id), watchCalls(t)];
  const claims = carryClaims([{ name: "groups", values: ["a", "b"] }]);
  const limits: SessionLimits = { policy: "{}", policyNames: ["p"], isRole: true, link: { name: "b/c" }, ...claims };
  const [provenBy, sessionLimits] = [secretFingerprint(sha("secret")), JSON.stringify(limits)];
  const part = { offset: 0, checksum: undefined, provenBy, sessionLimits, bytes: Readable.from([]) };

  await pinCall("create with limits", () => uploads.create(uploadInfo, undefined, provenBy, sessionLimits));
  await pinCall("append with limits", () =>
    uploads.append({ clientId: ann, uploadId: `n2.${id(5)}` as UploadId }, part),
  );

  assert.equal(create.mock.calls[0]?.arguments[3], sessionLimits);
  assert.equal(append.mock.calls[0]?.arguments[1].sessionLimits, sessionLimits);
});

test("Pins: the fields that level 9 added to a node's status", () => {
  const tally = { count: 1, firstAt: 2, lastAt: 3 };
  const promises = { incarnation, writes: 1, inSpare: { index, term: third } };
  const status: NodeStatus = {
    ...(decodeStatus(Buffer.from(pins.released("status as follower"), "base64")) ?? assert.fail()),
    promises,
    heardPromises: promises,
    remotes: [{ id: 9, failure: "why", isPointStalled: true, diskName: "sdb" }],
    notifications: { targets: [targetState], isUnreadable: true, pausedFor: "copy" },
    catalogReplacedAtMs: 4,
    kept: { blobs: 5, bytes: 6 },
    inodesPercent: 7,
    incidents: { damagedReplicas: tally, evictedVersions: tally, refusals: [refusedDeposit] },
    diskName: "sda",
  };
  assert.deepEqual(decodeStatus(pins.bytes("status with incidents", encodeStatus(status))), status);
});

test("Pins: the fields that level 10 added to a node's status", () => {
  const refused = { count: 2, blobIds: [blobId], message: "why" };
  const status: NodeStatus = {
    ...(decodeStatus(Buffer.from(pins.released("status as follower"), "base64")) ?? assert.fail()),
    remotes: [{ id: 9, failure: "why", refused, space: { freeBytes: 3, totalBytes: 4 } }],
  };
  assert.deepEqual(decodeStatus(pins.bytes("status with refused files", encodeStatus(status))), status);
});

test("Pins: the query for the uses of keys that the catalog lacks", async (t) => {
  const query: RequestLogQuery = { type: "uses", scope: ann };
  const response: RequestLogResponse = { uses: [{ keyId: id(5), at: 1000 }] };
  const requests = t.mock.fn((_query: RequestLogQuery) => response);
  const { coordinator, holder } = await pair({ requests });
  const ask = () => coordinator.client().requests(holder.id, query, neverAborted);

  assert.deepEqual(await watchCalls(t)("requests, uses", ask), response);
  assert.deepEqual(requests.mock.calls[0]?.arguments, [query]);
});
