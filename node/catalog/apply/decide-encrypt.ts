/** Decides the commands that encrypt existing files: the operator's request, and the swap of one version's blob. */

import type { LogIndex, NodeId } from "../../base/ids.ts";
import type { CommandOf } from "../commands/command-types.ts";
import { dueEncryption } from "../folders/encryption.ts";
import { refuse } from "../model/preconditions.ts";
import { refuseEditedVersion, refuseNeedlessEncryption } from "../model/stored-refusals.ts";
import type { CatalogView, FileRecord, MemberRecord, Outcome, Refusal } from "../model/types.ts";
import { presentNodes } from "../placement/holders.ts";
import { machineOf } from "../placement/machines.ts";
import { storingMembers } from "../placement/members.ts";
import { replicaByRule, rulesOfVersion, withRemoteReplica } from "../remotes/follow-rule.ts";
import type { Draft } from "../tables/draft.ts";
import { encodeEncryptionRun, readEncryptionRun } from "../tables/encryption-run.ts";
import { encryptionRunKey } from "../tables/keys.ts";
import { readFileByBlob } from "../tables/read-rows.ts";
import { deleteUnusedCopies, placeCopies } from "./deposit-copies.ts";

/** Starts a new run, or stops the current one. */
export function decideRequestEncryption(
  draft: Draft,
  index: LogIndex,
  { isRunning }: CommandOf<"request-encryption">,
): Outcome {
  const run = isRunning ? { since: index, failed: 0, failures: [] } : readEncryptionRun(draft);
  if (run !== undefined) draft.write(encryptionRunKey, encodeEncryptionRun({ ...run, isRunning }));
  return { type: "done" };
}

/** The result of a pass counts only for the request that it served, and never undoes a stop. */
export function decideNoteEncryption(draft: Draft, noted: CommandOf<"note-encryption">): Outcome {
  const run = readEncryptionRun(draft);
  if (run?.isRunning === true && run.since === noted.since) draft.write(encryptionRunKey, encodeEncryptionRun(noted));
  return { type: "done" };
}

/** How many copies must exist before a plain blob is given up. Nodes also stand in for the replica on a remote. */
export function copiesToEncrypt({ replicas }: FileRecord, members: readonly MemberRecord[]): number {
  return Math.min(replicas, storingMembers(members).length);
}

/** Only `mayRelease` decides whether a file can do without a remote's replica that no new upload will replace. */
export function refuseLeavingRemote(view: CatalogView, file: FileRecord): Refusal | undefined {
  if (replicaByRule(view, file.remote, rulesOfVersion(view, file))?.state !== "leaving") return undefined;
  return refuse("forbidden", "the file is leaving a remote: try again when it has left");
}

/** Refuses copies on `nodes` if they are on fewer machines than the plain blob, or fewer than a drain waits for. */
export function refuseWeakerCopies(
  file: FileRecord,
  nodes: readonly NodeId[],
  members: readonly MemberRecord[],
): Refusal | undefined {
  const plainOn = presentNodes(file.holders);
  const kept = members.filter(({ id, state }) => plainOn.includes(id) && (state === "member" || state === "draining"));
  const wanted = copiesToEncrypt(file, members);
  if (wanted < Math.min(file.replicas, kept.length))
    return refuse("forbidden", "too few nodes can take over a draining node's replica: add one, or cancel the drain");
  if (nodes.length < wanted) return refuse("too-few-copies", `the encrypted file needs ${wanted} copies`);
  const machinesOf = (holding: readonly MemberRecord[]) => new Set(holding.map(machineOf)).size;
  const machines = Math.min(wanted, machinesOf(storingMembers(kept)));
  if (machinesOf(members.filter(({ id }) => nodes.includes(id))) >= machines) return undefined;
  return refuse("node-busy", `the encrypted file needs copies on ${machines} machines that are up and have space`);
}

/**
 * Gives a version an encrypted blob in place of its plain one, wherever it is by now. Readers get the same bytes and
 * digests, so the record keeps its version and times, and a lock is no obstacle.
 */
export function decideEncryptBlob(draft: Draft, command: CommandOf<"encrypt-blob">): Outcome {
  const { plainId, blobId, sizeBytes, sha256, seal, digests } = command;
  const { members } = draft.cluster;
  const file = readFileByBlob(draft, plainId);
  if (file === undefined || dueEncryption(draft, file) === undefined) return refuseNeedlessEncryption();
  if (file.version !== command.version) return refuseEditedVersion();
  const leaving = refuseLeavingRemote(draft, file);
  if (leaving !== undefined) return leaving;
  // A replica on a remote is sealed with its blob's id, so the new blob is uploaded again.
  const remote = replicaByRule(draft, undefined, rulesOfVersion(draft, file));
  const counted = withRemoteReplica(file, remote, draft.cluster);
  const holders = placeCopies({ ...command, replicas: undefined }, counted.replicas, members);
  if ("type" in holders) return holders;
  const weaker = refuseWeakerCopies(file, presentNodes(holders), members);
  if (weaker !== undefined) return weaker;
  const blob = { blobId, sizeBytes, sha256, seal, plainId };
  const attributes = file.attributes && { ...file.attributes, partChecksums: undefined, ...digests };
  draft.changeFile(file, { ...counted, blob, holders, ...(attributes && { attributes }) });
  deleteUnusedCopies(draft, { ...command, clientId: file.clientId, name: file.name }, holders);
  return { type: "done" };
}
