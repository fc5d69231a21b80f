import type { CheckName } from "../checkers/violation.ts";
import { journalMutants } from "./journal.ts";
import { linkedBlobMutants } from "./linked-blobs.ts";
import { lostCopyMutants } from "./lost-copies.ts";
import type { Mutant } from "./mutant.ts";
import { storedModelMutants } from "./stored-model.ts";

/** What was committed or acknowledged is lost, or another thing in its place. */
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
/** Bytes that a record names are gone. */
const lostBlobChecks: readonly CheckName[] = ["OnlySyncedReplicas"];

/** Known ways to get consensus, disks and replicas wrong, each planted in the production code itself when it is loaded. */
export const mutants: readonly Mutant[] = [
  ...lostCopyMutants,
  ...storedModelMutants,
  ...journalMutants,
  ...linkedBlobMutants,
  {
    name: "an entry of an older term is committed by counting (figure 8)",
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
    name: "a vote leaves before it is durable",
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
    name: "term and vote are two writes, and the vote is the later one",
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
    name: "a slot of the hard state is written and not synced",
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
    name: "an acknowledgement leaves before the sync",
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
    name: "reads are served before an entry of the own term is committed",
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
    name: "a read position is used again after a restart",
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
    foundBy: ["ApplyAfterSync", "AckAfterSync", ...lostCommitChecks],
    edits: [
      { file: "raft/log.ts", from: "    if (rewritten || !this.matches(last)) return;\n", to: "    void rewritten;\n" },
    ],
  },
  {
    name: "a sync report is sent as an acknowledgement after the log was rewritten",
    nodes: 5,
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
    name: "a duplicate append truncates what was acknowledged since",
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
    name: "a silent node holds up no level",
    upgrades: true,
    foundBy: ["KnownLevel"],
    edits: [
      {
        file: "maintenance/leader/cluster-level.ts",
        from: 'if (state === "lost") continue;',
        to: 'if (state === "lost" || gossipOf(id)?.alive !== true) continue;',
      },
      // Or the leader would still wait until all have been up for a while.
      { file: "maintenance/leader/cluster-level.ts", from: "const level = allAlive ?", to: "const level = true ?" },
      {
        file: "maintenance/leader/cluster-level.ts",
        from: "const stableGracePeriods = 10;",
        to: "const stableGracePeriods = 0;",
      },
    ],
  },
  {
    name: "a door orders what its group does not know yet",
    upgrades: true,
    foundBy: ["KnownLevel"],
    edits: [
      {
        file: "consensus/replicated-catalog.ts",
        from: "if (levelOfCommand(proposal) > level)",
        to: "if (Number.isNaN(level))",
      },
    ],
  },
  {
    name: "a catalog is converted again at every start",
    upgrades: true,
    foundBy: ["EqualCatalogs"],
    edits: [
      {
        file: "catalog/tables/format-upgrade.ts",
        from: "return readMeta(view).format < currentFormat;",
        to: "return readMeta(view).format <= currentFormat;",
      },
    ],
  },
  {
    name: "a row has a new field before its group has the level for it",
    upgrades: true,
    foundBy: ["KnownLevel"],
    edits: [
      {
        file: "catalog/model/record-updates.ts",
        from: 'isUnchangedForReaders && hasFeature(change.level, "separateModifiedTime");',
        to: "isUnchangedForReaders;",
      },
    ],
  },
  {
    name: "the last row of each page is converted twice",
    upgrades: true,
    foundBy: ["EqualCatalogs"],
    edits: [
      { file: "storage/catalog/format-migration.ts", from: "const rowsPerPage = 2000;", to: "const rowsPerPage = 8;" },
      {
        file: "storage/catalog/format-migration.ts",
        from: "from: keyAfter(last.key)",
        to: "from: last.key",
      },
    ],
  },
  {
    name: "a removed node still counts where the level is raised",
    upgrades: true,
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
    name: "a former version is over when it ends",
    durationMs: 4000,
    foundBy: ["VersionsKept"],
    edits: [
      {
        file: "maintenance/leader/version-expiry.ts",
        from: "if (retentionMs === 0 || endedAt + retentionMs <= this.#options.nowMs) return true;",
        to: "if (retentionMs === 0 || endedAt <= this.#options.nowMs) return true;",
      },
    ],
  },
  {
    name: "former versions stay when no rule keeps them any more",
    durationMs: 4000,
    foundBy: ["VersionsFreed"],
    edits: [
      {
        file: "maintenance/leader/version-expiry.ts",
        from: "historyRetentionMs(rules, record));",
        to: "historyRetentionMs(rules, record) || 1e12);",
      },
    ],
  },
  {
    name: "If-None-Match is only decided by the door",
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
    name: "a door shows a record as it was when it was read last",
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
    name: "a read does not wait until this node has applied so far",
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
    name: "copies are collected behind a late command",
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
    name: "orphaned blobs are collected behind a late command",
    foundBy: lostBlobChecks,
    edits: [
      {
        file: "maintenance/holder/garbage-collector.ts",
        from: "await holder.collect(unreferenced, fence);",
        to: "await holder.collect(unreferenced, holder.lastStaged);",
      },
    ],
  },
  {
    name: "a fence is taken for applied when it is only proposed",
    foundBy: lostBlobChecks,
    edits: [
      {
        file: "maintenance/holder/garbage-collector.ts",
        from: "await this.#advanceFence(upTo);\n      await this.#collectOrphans(signal);",
        to: "void this.#advanceFence(upTo).catch(() => undefined);\n      await this.#collectOrphans(signal, upTo);",
      },
      {
        file: "maintenance/holder/garbage-collector.ts",
        from: "async #collectOrphans(signal: AbortSignal): Promise<Staged | undefined> {",
        to: "async #collectOrphans(signal: AbortSignal, upTo?: Staged): Promise<Staged | undefined> {",
      },
      {
        file: "maintenance/holder/garbage-collector.ts",
        from: "noteRemaining(await this.#collect(difference.blobIds.slice(offset, offset + collectBatchSize)));",
        to: "noteRemaining(await this.#collect(difference.blobIds.slice(offset, offset + collectBatchSize), upTo));",
      },
      {
        file: "maintenance/holder/garbage-collector.ts",
        from: "async #collect(blobIds: readonly BlobId[]): Promise<Staged | undefined> {",
        to: "async #collect(blobIds: readonly BlobId[], upTo?: Staged): Promise<Staged | undefined> {",
      },
      {
        file: "maintenance/holder/garbage-collector.ts",
        from: "await holder.collect(unreferenced, fence);",
        to: "await holder.collect(unreferenced, upTo ?? fence);",
      },
    ],
  },
  {
    name: "a deposit is accepted with a single copy, whatever its count",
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
    name: "a file that a restored group has not found yet counts as missing",
    hurtsCopies: true,
    restores: true,
    durationMs: 4000,
    foundBy: ["RestoredFiles"],
    edits: [
      {
        file: "service/request/read-record.ts",
        from: "if (record === undefined || !grant.coversFile(record)) throw fileNotFound();",
        to: 'if (!record?.holders.some(({ state }) => state === "present")) throw fileNotFound();',
      },
    ],
  },
  {
    name: "a file that was uploaded in parts has a wrong last byte",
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
    name: "a file is called lost whose node does not answer",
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
    name: "a door lists the files as they were when it was asked last",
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
    name: "a list goes on with the files of the next client",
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
    name: "a public name goes to whoever asks last",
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
    name: "everyone is shown what is public by a door that is behind",
    others: ["publishers"],
    durationMs: 4000,
    foundBy: ["Published"],
    edits: [
      { file: "service/folders/publications.ts", from: "      await barrier.pass();\n", to: "      void barrier;\n" },
    ],
  },
  {
    name: "a locked version ends with its rule",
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
    name: "a locked file leaves no version where no rule keeps any",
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
    name: "a file is called safe by replicas on nodes that are away",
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
    name: "one request in fifty is forgotten",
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
    name: "a replica on a silent node is dropped before another is made",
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
    name: "replicas of a silent node are not made elsewhere",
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
    name: "replicas that lie in one zone stay there",
    foundBy: ["Liveness"],
    edits: [
      {
        file: "maintenance/leader/placement-planner.ts",
        from: "inZone(from.zone) - inZone(to.zone) - 1;",
        to: "Math.min(0, inZone(from.zone) - inZone(to.zone) - 1);",
      },
    ],
  },
  {
    name: "a replica without room keeps room from being made",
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
    name: "a newer catalog is installed beside the outdated one without a look at the room",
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
    name: "an outdated catalog stays though it leaves no room for a newer one",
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
    name: "a node that is back is not noticed",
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
    name: "what is left of a segment is not waited for before the segment goes",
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
    name: "a replay ends at the first damaged record",
    fault: "flip a bit and lose power",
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
    name: "the name of a blob is not synced",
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
    name: "a log shorter than promised is trusted",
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
    name: "an entry is applied before it is on the own disk",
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
    name: "a node that lost promises votes for one that lacks them",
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
    name: "heartbeats and pings wait behind an append, however long its link takes",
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
        from: "supportsParts: supportsParts(version)",
        to: "supportsParts: false",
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
    name: "the configuration is lost under a snapshot",
    foundBy: ["ConfigurationKept"],
    edits: [
      {
        file: "consensus/open-replicated-catalog.ts",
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
