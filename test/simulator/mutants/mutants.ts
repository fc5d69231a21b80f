/**
 * All mutants: known bugs in consensus, storage and replication, each planted in the production code as it is loaded.
 */

import { oldestServedLevel } from "../../../node/catalog/model/level.ts";
import type { CheckName } from "../checkers/violation.ts";
import { encryptionMutants } from "./encryption.ts";
import { eventMutants } from "./events.ts";
import { healthMutants } from "./health.ts";
import { journalMutants } from "./journal.ts";
import { linkedBlobMutants } from "./linked-blobs.ts";
import { lostCopyMutants } from "./lost-copies.ts";
import { mirrorMutants } from "./mirrors.ts";
import type { Mutant } from "./mutant.ts";
import { pointMutants } from "./points.ts";
import { remoteMutants } from "./remotes.ts";
import { roleMutants } from "./roles.ts";
import { spareMutants } from "./spares.ts";
import { storedModelMutants } from "./stored-model.ts";

/** The checks that detect a lost or replaced committed entry. */
const lostCommitChecks: readonly CheckName[] = [
  "CommittedStays",
  "DurableMajority",
  "EqualCatalogs",
  "LeaderCompleteness",
  "Linearizable",
  "LogMatching",
  "StateMachineSafety",
];
const staleReadChecks: readonly CheckName[] = ["LinearizableReads", "Linearizable", "MonotonicReads"];
/** The checks that detect a missing blob that a record lists as present. */
const lostBlobChecks: readonly CheckName[] = ["OnlySyncedReplicas"];

export const mutants: readonly Mutant[] = [
  ...lostCopyMutants,
  ...storedModelMutants,
  ...journalMutants,
  ...linkedBlobMutants,
  ...encryptionMutants,
  ...healthMutants,
  ...spareMutants,
  ...pointMutants,
  ...mirrorMutants,
  ...eventMutants,
  ...roleMutants,
  ...remoteMutants,
  {
    name: "an entry of an older term is committed by counting replicas (figure 8)",
    foundBy: ["CommitOwnTerm", ...lostCommitChecks],
    edits: [
      {
        file: "raft/leader.ts",
        from: "reached <= commitIndex || log.termAt(reached) !== state.term",
        to: "reached <= commitIndex",
      },
    ],
  },
  {
    name: "a vote is sent before it is durable",
    foundBy: ["VoteAfterSync", "OneVotePerTerm", "ElectionSafety"],
    edits: [
      {
        file: "raft/election.ts",
        from: 'sendAfterSync(state, from, { type: "vote-response", term: state.term, granted });',
        to: 'send(state, from, { type: "vote-response", term: state.term, granted });',
      },
    ],
  },
  {
    name: "the term and the vote are written separately, the vote last",
    foundBy: ["VoteAfterSync", "OneVotePerTerm", "ElectionSafety"],
    edits: [
      {
        file: "storage/log/hard-state-file.ts",
        from: "await this.#write(next, counts);\n    if (",
        to: "await this.#write(next.term > this.#state.term ? { ...next, votedFor: undefined } : next, counts);\n    if (next.term === this.#state.term && ",
      },
    ],
  },
  {
    name: "a hard-state slot is written but not synced",
    foundBy: ["VoteAfterSync", "OneVotePerTerm", "ElectionSafety", "PromisesSurvive"],
    edits: [
      {
        file: "storage/log/hard-state-file.ts",
        from: "this.#disk.writeSynced(this.#fd,",
        to: "this.#disk.write(this.#fd,",
      },
    ],
  },
  {
    name: "an acknowledgement is sent before the sync",
    foundBy: ["AckAfterSync", "VoteAfterSync", "PromisesSurvive", ...lostCommitChecks],
    edits: [
      {
        file: "consensus/log/driver.ts",
        from: "queue.push(effects)",
        to: "queue.push({ ...effects, messagesAfterSync: [] })",
      },
      {
        file: "consensus/log/driver.ts",
        from: "for (const envelope of effects.messages) this",
        to: "for (const envelope of [...effects.messages, ...effects.messagesAfterSync]) this",
      },
    ],
  },
  {
    name: "a deposed leader serves reads",
    foundBy: staleReadChecks,
    edits: [
      {
        file: "raft/leader.ts",
        from: "reads.takeConfirmed(reachedByQuorum(configurations.current, confirmedBy))",
        to: "reads.takeConfirmed(Math.max(reads.round, reachedByQuorum(configurations.current, confirmedBy)))",
      },
    ],
  },
  {
    name: "reads are served before an entry of the current term is committed",
    foundBy: staleReadChecks,
    edits: [
      {
        file: "raft/leader.ts",
        from: "return log.termAt(commitIndex) === term;",
        to: "return true;",
      },
    ],
  },
  {
    name: "a read position is reused after a restart",
    foundBy: ["ReadPositions", ...staleReadChecks],
    edits: [
      {
        file: "consensus/requests/pending-requests.ts",
        from: "firstPosition: boots * maxPositionsPerBoot",
        to: "firstPosition: 1",
      },
    ],
  },
  {
    name: "a sync report counts after the log was rewritten",
    faults: ["strand the leader"],
    hasNoOtherFaults: true,
    durationMs: 8000,
    foundBy: ["ApplyAfterSync", "AckAfterSync", ...lostCommitChecks],
    edits: [
      { file: "raft/log.ts", from: "    if (rewritten || !this.matches(last)) return;\n", to: "    void rewritten;\n" },
    ],
  },
  {
    name: "a sync report is sent as an acknowledgement after the log was rewritten",
    faults: ["strand the leader"],
    hasNoOtherFaults: true,
    durationMs: 8000,
    foundBy: ["AckAfterSync", "PromisesSurvive", ...lostCommitChecks],
    edits: [
      {
        file: "raft/raft.ts",
        from: "        return state.log.markSynced(input.last);",
        to:
          "        state.log.markSynced(input.last);\n" +
          "        if (state.role !== 'follower' || state.leader === undefined) return;\n" +
          "        return send(state, state.leader, { type: 'append-response', term: state.term,\n" +
          "          result: { type: 'matched', matchIndex: input.last.index } });",
      },
    ],
  },
  {
    name: "a duplicate vote counts twice",
    nodes: 5,
    foundBy: ["ElectedByMajority", "ElectionSafety", ...lostCommitChecks],
    edits: [
      {
        file: "raft/election.ts",
        from: "if (!state.votes.has(from)) state.votes.set(from, response.granted);",
        to: "state.votes.set(state.votes.has(from) ? (otherVoters(state).find((each) => !state.votes.has(each)) ?? from) : from, response.granted);",
      },
    ],
  },
  {
    name: "a duplicate append truncates entries that were acknowledged since",
    foundBy: ["OnlyConflictsTruncate", ...lostCommitChecks],
    edits: [
      {
        file: "raft/follower.ts",
        from: "if (firstNew >= 0) replaceFrom(state, entries.slice(firstNew));",
        to: "if (firstNew >= 0 || entries.length > 0) replaceFrom(state, entries);",
      },
    ],
  },
  {
    name: "a retry is applied twice",
    foundBy: ["DecidedOnce"],
    edits: [
      {
        file: "catalog/apply/apply.ts",
        from: "if (!this.#journal.has(proposal.id))",
        to: "",
      },
    ],
  },
  {
    name: "an unreachable node does not block raising the level",
    upgradesFrom: oldestServedLevel,
    foundBy: ["KnownLevel"],
    edits: [
      {
        file: "maintenance/leader/cluster-level.ts",
        from: 'if (state === "lost") continue;',
        to: 'if (state === "lost" || gossipOf(id)?.alive !== true) continue;',
      },
      // Otherwise the leader would still wait until all nodes have been up for a while.
      { file: "maintenance/leader/cluster-level.ts", from: "const level = allAlive ?", to: "const level = true ?" },
      {
        file: "maintenance/leader/cluster-level.ts",
        from: "const stableGracePeriods = 10;",
        to: "const stableGracePeriods = 0;",
      },
    ],
  },
  {
    name: "a removed node still blocks raising the level",
    upgradesFrom: oldestServedLevel,
    foundBy: ["Liveness"],
    edits: [
      {
        file: "maintenance/leader/cluster-level.ts",
        from: 'for (const { id, state } of members) {\n    if (state === "lost") continue;',
        to:
          "const { known } = Object.assign(gossipOf, { known: new Set(), ...gossipOf });\n" +
          "  for (const { id } of members) known.add(id);\n  for (const id of known) {",
      },
    ],
  },
  {
    name: "a version expires as soon as it becomes noncurrent",
    durationMs: 4000,
    foundBy: ["VersionsKept"],
    edits: [
      {
        file: "maintenance/leader/version-expiry.ts",
        from: "if (expiresAt(endedAt, periodMs) <= this.#options.nowMs) return true;",
        to: "if (expiresAt(endedAt, 0) <= this.#options.nowMs) return true;",
      },
      // `decide` refuses a removal that is marked as an expiry and comes too early.
      {
        file: "maintenance/leader/version-expiry.ts",
        from: "isExpired || undefined]",
        to: "undefined]",
      },
    ],
  },
  {
    name: "noncurrent versions remain although no rule keeps them",
    durationMs: 4000,
    foundBy: ["VersionsFreed"],
    edits: [
      {
        file: "maintenance/leader/version-expiry.ts",
        from: "periodOf(cluster.catalog, record));",
        to: "periodOf(cluster.catalog, record) || 1e12);",
      },
    ],
  },
  {
    name: "If-None-Match is checked only by the coordinator",
    foundBy: ["SoleWinner", "Linearizable"],
    edits: [
      {
        file: "catalog/apply/decide-deposit.ts",
        from: "refuseByFile(deposit.preconditions, current, cluster.level)",
        to: "refuseByFile({ ...deposit.preconditions, ifNoneMatch: undefined }, current, cluster.level)",
      },
    ],
  },
  {
    name: "a coordinator returns the record from its previous read",
    foundBy: ["MonotonicReads", "Linearizable"],
    edits: [
      {
        file: "service/read/retrieve.ts",
        from: "  const record = readRecord(options.replication.catalog, grant, name);\n",
        to:
          "  const { seen } = Object.assign(options, { seen: new Map(), ...options });\n" +
          "  const now = readRecord(options.replication.catalog, grant, name);\n" +
          "  const record = seen.get(name) ?? now;\n  seen.set(name, now);\n",
      },
    ],
  },
  {
    name: "a read does not wait until the node has applied the read index",
    foundBy: ["Contract", ...staleReadChecks],
    edits: [
      {
        file: "consensus/requests/read-barrier.ts",
        from: "if (readIndex <= applied) this",
        to: "if (readIndex <= applied + 1) this",
      },
    ],
  },
  {
    name: "copies are discarded while their command may still commit",
    foundBy: lostBlobChecks,
    edits: [
      {
        file: "service/deposit/commit-deposit.ts",
        from: "for (const [at, item] of proposed.entries()) {",
        to: "for (const [at, item] of proposed.entries()) {\n    if (results[at] instanceof DepositoError) await discardCopies(options, item.durable);",
      },
    ],
  },
  {
    name: "orphaned blobs are collected while their command may still commit",
    foundBy: lostBlobChecks,
    edits: [
      {
        file: "maintenance/holder/garbage-collector.ts",
        from: "await holder.collect(unreferenced, belowEveryBlob);",
        to: "await holder.collect(unreferenced, holder.lastWriteSequence);",
      },
    ],
  },
  {
    name: "a fence is treated as applied when it is only proposed",
    foundBy: lostBlobChecks,
    edits: [
      {
        file: "maintenance/holder/garbage-collector.ts",
        from: "await this.#advanceFence(upTo);\n      await this.#collectOrphans(from, signal);",
        to: "void this.#advanceFence(upTo).catch(() => undefined);\n      await this.#collectOrphans(from, signal, upTo);",
      },
      {
        file: "maintenance/holder/garbage-collector.ts",
        from: "async #collectOrphans(from: BlobId, signal: AbortSignal): Promise<WriteSequence | undefined> {",
        to: "async #collectOrphans(from: BlobId, signal: AbortSignal, upTo?: WriteSequence): Promise<WriteSequence | undefined> {",
      },
      {
        file: "maintenance/holder/garbage-collector.ts",
        from: "await holder.collect(unreferenced, belowEveryBlob);",
        to: "await holder.collect(unreferenced, upTo ?? belowEveryBlob);",
      },
    ],
  },
  {
    name: "a deposit is accepted with a single copy regardless of its replica count",
    foundBy: ["EnoughCopies"],
    edits: [
      {
        file: "catalog/placement/replica-count.ts",
        from: "return Math.floor(Math.min(replicas, storingMembers(members).length) / 2) + 1;",
        to: "return Math.min(replicas, members.length, 1);",
      },
    ],
  },
  {
    name: "a file whose replicas a restored cluster has not located yet is reported as not found",
    hurtsCopies: true,
    restores: true,
    durationMs: 4000,
    foundBy: ["RestoredFiles"],
    edits: [
      {
        file: "service/request/read-record.ts",
        from: "if (record === undefined) throw fileNotFound();",
        to: 'if (!record?.holders.some(({ state }) => state === "present")) throw fileNotFound();',
      },
    ],
  },
  {
    name: "a resumable upload is deposited with a wrong last byte",
    hurtsCopies: true,
    foundBy: ["Oracle"],
    edits: [
      {
        file: "service/uploads/deposit-upload.ts",
        from: "  yield last;\n",
        to: "  yield new Uint8Array(last.length);\n",
      },
    ],
  },
  {
    name: "a file is reported as lost when its holder is unreachable",
    hurtsCopies: true,
    foundBy: ["LostIsLost"],
    edits: [
      {
        file: "service/read/retrieve.ts",
        from: 'return code === "blob-damaged" || code === "blob-not-found";',
        to: 'return code === "blob-damaged" || code === "blob-not-found" || code === "peer-unreachable";',
      },
    ],
  },
  {
    name: "a coordinator returns the listing from its previous request",
    foundBy: ["MonotonicReads"],
    edits: [
      {
        file: "service/create-service.ts",
        from: "list: (request) => clients.track(() => list(options.replication.catalog, ticks, request)),",
        to:
          "list: async (request) => {\n" +
          "      const { listed } = Object.assign(options, { listed: new Map(), ...options });\n" +
          "      const now = await list(options.replication.catalog, ticks, request);\n" +
          "      const page = listed.get(request.limit) ?? now;\n      listed.set(request.limit, now);\n" +
          "      return page;\n    },",
      },
    ],
  },
  {
    name: "a listing continues into the next client's files",
    foundBy: ["Private"],
    edits: [
      {
        file: "catalog/tables/keys.ts",
        from: "const range = { from, before };",
        to: "const range = { from, before: prefixRange(Buffer.of(table.file)).before };",
      },
    ],
  },
  {
    name: "a public name goes to the last client that requests it",
    others: ["publishers"],
    durationMs: 4000,
    foundBy: ["OneOwner", "Published"],
    edits: [
      {
        file: "catalog/apply/decide-folders.ts",
        from: "&& readPublicNameOwner(draft, name) !== undefined)",
        to: "&& readPublicNameOwner(draft, name) === null)",
      },
    ],
  },
  {
    name: "a lagging coordinator serves anonymous reads from its stale catalog",
    others: ["publishers"],
    durationMs: 4000,
    foundBy: ["Published"],
    edits: [
      { file: "service/folders/publications.ts", from: "      await barrier.pass();\n", to: "      void barrier;\n" },
    ],
  },
  {
    name: "a locked noncurrent version is deleted when its rule expires it",
    others: ["archivist"],
    durationMs: 4000,
    foundBy: ["LocksHold"],
    edits: [
      {
        file: "catalog/apply/destruction-guards.ts",
        from: "return refuseByLock(file, request);",
        to: "return file.ended === undefined ? refuseByLock(file, request) : undefined;",
      },
    ],
  },
  {
    name: "a locked file is not kept as a version unless a rule keeps versions",
    others: ["archivist"],
    durationMs: 4000,
    foundBy: ["LocksHold"],
    edits: [
      {
        file: "catalog/versions/write-history.ts",
        from: "if (!isKept && !isLocked(current, expiryTime(time))) return undefined;",
        to: "if (!isKept) return undefined;",
      },
    ],
  },
  {
    name: "a file is reported as safe by counting replicas on nodes that are away",
    foundBy: ["SafeIsSafe"],
    edits: [
      {
        file: "maintenance/health/file-state.ts",
        from: 'if (nodeState === "here") reachable += 1;',
        to: 'if (nodeState !== "gone") reachable += 1;',
      },
    ],
  },
  {
    name: "one request in fifty never completes",
    durationMs: 4000,
    foundBy: ["Answered"],
    edits: [
      {
        file: "service/request/shared-barrier.ts",
        from: "    return this.#pending;\n",
        to:
          "    const { passed = 0 } = this as { passed?: number };\n    Object.assign(this, { passed: passed + 1 });\n" +
          "    return passed % 50 === 49 ? new Promise(() => undefined) : this.#pending;\n",
      },
    ],
  },
  {
    name: "a replica is dropped before another is added",
    foundBy: ["AddBeforeDrop"],
    edits: [
      {
        file: "catalog/placement/holders.ts",
        from: "return [...rankedPresent, ...rankedMissing].map(({ holder }) => holder);",
        to: "return [...rankedMissing, ...rankedPresent].map(({ holder }) => holder);",
      },
    ],
  },
  {
    name: "a replica on an unreachable node is dropped before another is created",
    foundBy: ["AddBeforeDrop"],
    edits: [
      {
        file: "catalog/placement/holders.ts",
        from: "return isPresent ? verified < wanted : unassigned-- > 0;",
        to: "return isPresent ? verified > wanted : unassigned-- > 0;",
      },
    ],
  },
  {
    name: "replicas on an unreachable node are not repaired on other nodes",
    foundBy: ["Liveness"],
    edits: [
      {
        file: "maintenance/leader/placement-planner.ts",
        from: "return member !== undefined && isAvailable(member);",
        to: 'return member !== undefined && member.state !== "lost";',
      },
    ],
  },
  {
    name: "replicas in a single zone are not spread over zones",
    foundBy: ["Liveness"],
    edits: [
      {
        file: "catalog/placement/spread.ts",
        from: "inZone(from) - inZone(to) - 1;",
        to: "Math.min(0, inZone(from) - inZone(to) - 1);",
      },
    ],
  },
  {
    name: "replicas on one machine are not moved apart",
    foundBy: ["Liveness"],
    edits: [
      {
        file: "maintenance/leader/placement-scanner.ts",
        from: 'if (planned?.purpose !== "repair") continue;',
        to: 'if (planned?.purpose !== "repair" || rows.length > 0) continue;',
      },
    ],
  },
  {
    name: "a file whose replicas share a machine is reported as safe",
    foundBy: ["SafeIsSafe"],
    edits: [
      {
        file: "maintenance/health/file-state.ts",
        from: "if (!allowsColocation) return false;",
        to: "if (allowsColocation) return false;",
      },
    ],
  },
  {
    name: "a replica that does not fit on a full disk blocks rebalancing",
    foundBy: ["Liveness"],
    edits: [
      {
        file: "maintenance/leader/placement-scanner.ts",
        from: "if (disks.length < placementMembers(this.#options.cluster.members()).length) return undefined;",
        to: "if (this.#options.cluster.totals().short > 0) return undefined;",
      },
    ],
  },
  {
    name: "a newer catalog is installed next to the outdated one without checking free space",
    foundBy: ["Liveness"],
    durationMs: 4000,
    edits: [
      {
        file: "storage/open-stores.ts",
        from: "else if (current !== undefined) await requireSpace(context, hardState.state.catalogGeneration, fetching);",
        to: "",
      },
      {
        file: "storage/catalog/catalog-installer.ts",
        from: "await requireFreeSpace(context, batchBytes + spareBytesFor(catalogBytes, context.tuning));",
        to: "",
      },
    ],
  },
  {
    name: "an outdated catalog is kept although it leaves no space for a newer one",
    foundBy: ["Liveness"],
    durationMs: 4000,
    edits: [
      {
        file: "consensus/snapshot/catalog-fetch.ts",
        from: 'if (hasCode(error, "not-enough-space")) this.#dropCatalogForSpace(source);',
        to: "",
      },
    ],
  },
  {
    name: "a node stays marked as away after it returns",
    foundBy: ["Liveness"],
    edits: [
      {
        file: "maintenance/leader/away-detector.ts",
        from: "const away = !isUp && (wasAway || silentMs >= this.#graceMs);",
        to: "const away = wasAway || (!isUp && silentMs >= this.#graceMs);",
      },
    ],
  },
  {
    name: "a small blob is acknowledged without a sync",
    foundBy: ["OnlySyncedReplicas"],
    edits: [
      {
        file: "storage/blobs/segments/segment-appender.ts",
        from: "disk.writeSynced(syncedFd,",
        to: "disk.write(syncedFd,",
      },
    ],
  },
  {
    name: "a compacted segment is deleted before its live blobs have been moved",
    foundBy: ["OnlySyncedReplicas"],
    edits: [
      {
        file: "storage/blobs/segments/segment-compactor.ts",
        from: "if (batch.length > 0) await this.#append(batch);",
        to: "if (batch.length > 0) void this.#append(batch);",
      },
      {
        file: "storage/blobs/segments/segment-compactor.ts",
        from: "    if (usage.liveIn(segment).count > 0) await this.#moveRest(segment, moved);\n",
        to: "",
      },
      {
        file: "storage/blobs/segments/segment-compactor.ts",
        from: "    if (usage.liveIn(segment).count > 0) return;\n",
        to: "",
      },
    ],
  },
  {
    name: "segment replay stops at the first damaged record",
    faults: ["flip a bit and lose power"],
    hasNoOtherFaults: true,
    durationMs: 10_000,
    foundBy: ["FoundAgain"],
    edits: [
      {
        file: "storage/blobs/segments/segment-replay.ts",
        from: "      from += lengthBytes ?? step;\n",
        to: "      if (lengthBytes === undefined) return yield events;\n      from += lengthBytes;\n",
      },
    ],
  },
  {
    name: "the directory entry of a blob is not synced",
    foundBy: ["OnlySyncedReplicas"],
    edits: [
      {
        file: "storage/blobs/shards/shard.ts",
        from: "        if (areNamesChanged) await this.#sync();\n",
        to: "",
      },
    ],
  },
  {
    name: "a log that is shorter than its acknowledged position is trusted",
    foundBy: ["PromisesSurvive", ...lostCommitChecks],
    edits: [
      {
        file: "storage/log/log-store.ts",
        from: "lostAcks: !isUpToDateWith(found.last, found.promised),",
        to: "lostAcks: false,",
      },
    ],
  },
  {
    name: "an entry is applied before it is on the local disk",
    foundBy: ["ApplyAfterSync"],
    edits: [
      {
        file: "raft/raft.ts",
        from: "logIndex(Math.min(state.commitIndex, state.log.persisted))",
        to: "logIndex(state.commitIndex)",
      },
    ],
  },
  {
    name: "a node that lost acknowledged entries votes for a candidate that lacks them",
    faults: ["flip a bit of a log", "cut off one node", "kill all nodes"],
    hasNoOtherFaults: true,
    durationMs: 8000,
    foundBy: ["NoDoubtfulVote"],
    edits: [
      {
        file: "raft/lost-acks.ts",
        from: "log.isAtOrBehind(last) && (lostAck === undefined || isUpToDateWith(last, lostAck));",
        to: "log.isAtOrBehind(last);",
      },
    ],
  },
  {
    name: "heartbeats and pings queue behind an append on a slow link",
    foundBy: ["Liveness"],
    durationMs: 4000,
    edits: [
      {
        file: "peers/streams/stream-frames.ts",
        from: 'frame.message.type === "append-request");',
        to: "/-request$|-notice$/.test(frame.message.type));",
      },
      {
        file: "peers/streams/outgoing-stream.ts",
        from: "splitsBulk: true",
        to: "splitsBulk: false",
      },
      {
        file: "peers/streams/peer-streams.ts",
        from: 'connection.queue.offer(encodeFrame("working", 0), "urgent");',
        to: "void encodeFrame;",
      },
    ],
  },
  {
    name: "a learner counts in a quorum",
    foundBy: ["DurableMajority", "ElectedByMajority", ...lostCommitChecks],
    edits: [
      {
        file: "raft/quorum.ts",
        from: "const incoming = reachedByMajority(voters, valueOf);",
        to: "const { learners = [] } = configuration as { learners?: readonly NodeId[] };\n  const incoming = [...voters, ...learners].map(valueOf).sort((a, b) => b - a)[majority(voters.length) - 1] ?? 0;",
      },
    ],
  },
  {
    name: "the configuration in an installed snapshot is ignored",
    foundBy: ["ConfigurationKept"],
    edits: [
      {
        file: "consensus/replicated-catalog.ts",
        from: "const core = new Raft(raftOptions);",
        to: "const before = (globalThis.configurations ??= new Map());\n          if (options.wasCatalogReplaced) raftOptions.configuration = before.get(options.incarnation) ?? raftOptions.configuration;\n          before.set(options.incarnation, raftOptions.configuration);\n          const core = new Raft(raftOptions);",
      },
    ],
  },
  {
    name: "a candidate with a shorter log gets votes",
    foundBy: ["ElectionRestriction", ...lostCommitChecks],
    edits: [
      {
        file: "raft/election.ts",
        from: "canVote && isCandidateUpToDate(state, request.last);",
        to: "canVote;",
      },
    ],
  },
];
