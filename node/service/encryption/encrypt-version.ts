/**
 * Encrypts one plain version:
 *
 *   read and hash ──► seal ──► sync every copy ──► read each back, decrypt and hash ──► `encrypt-blob`
 *
 * Until that command is decided the new copies are orphaned blobs, and the version is unchanged.
 */

import { BufferAccount } from "../../base/buffer-pool.ts";
import { DepositoError } from "../../base/errors.ts";
import { sleep, unlessAborted } from "../../base/flow/abort.ts";
import type { ByteThrottle } from "../../base/flow/byte-throttle.ts";
import { crcScheme, DigestVerifier, schemeOf } from "../../base/hash/blob-digest.ts";
import { type NodeId, newBlobId } from "../../base/ids.ts";
import { copyTransient } from "../../base/transient-buffers.ts";
import { copiesToEncrypt, refuseLeavingRemote, refuseWeakerCopies } from "../../catalog/apply/prechecks.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import type { FileBlob, FileRecord, Seal } from "../../catalog/model/types.ts";
import { intactLocation } from "../../catalog/placement/remote-replica.ts";
import { readRemote } from "../../catalog/remotes/read-remotes.ts";
import { readFileByBlob } from "../../catalog/tables/read-rows.ts";
import { hideDigests } from "../../encryption/digests.ts";
import { openRange, PartSealer } from "../../encryption/sealed-file.ts";
import type { FileEncryption } from "../../encryption/types.ts";
import { sealedSize } from "../../remote/format/sealed-blob.ts";
import { BodyReader } from "../deposit/body-reader.ts";
import { type CopyPlan, type DurableCopies, discardCopies, tryEach } from "../deposit/copies.ts";
import { streamCopies } from "../deposit/stream-copies.ts";
import { chooseNodes, requireCandidates } from "../placement/choose-nodes.ts";
import { type RetrieveOptions, retrievalOf } from "../read/retrieve.ts";
import { hasRoomForCopy, NoRoomError } from "./job-space.ts";

export interface EncryptOptions extends RetrieveOptions {
  readonly bandwidth: ByteThrottle;
  readonly signal: AbortSignal;
}

interface SealedCopies extends DurableCopies {
  readonly seal: Seal;
}

/** Limits the proposals for a version that clients keep editing. */
const maxAttempts = 4;
const reportPollMs = 500;

/** @throws {DepositoError} why the version is still plain, or gone */
export async function encryptVersion(
  options: EncryptOptions,
  file: FileRecord,
  encryption: FileEncryption,
): Promise<void> {
  const { replication, jobs, clock, signal } = options;
  const leaving = refuseLeavingRemote(replication.catalog, file);
  if (leaving !== undefined) throw refusalError(leaving);
  requireWritableRemote(options, file);
  let plan = planCopies(options, file);
  while (plan === undefined) {
    await sleep(clock, reportPollMs, signal);
    signal.throwIfAborted();
    plan = planCopies(options, file);
  }
  // A copy may go to any candidate.
  const replicas = { nodes: plan.candidates, sizeBytes: sealedSize(file.blob.sizeBytes) };
  await jobs.temporaryCopies.whileCopyingReplicas(replicas, () => replaceBlob(options, plan, file, encryption));
}

async function replaceBlob(
  options: EncryptOptions,
  plan: CopyPlan,
  file: FileRecord,
  encryption: FileEncryption,
): Promise<void> {
  const { replication } = options;
  const sealed = await writeCopies(options, plan, file, encryption);
  const { blob, copies, seal } = sealed;
  const { failed } = await tryEach(copies, ({ node }) => verifyCopy(options, node, sealed, file.blob, encryption));
  let error = failed[0]?.error;
  for (let attempt = 1; error === undefined; attempt++) {
    const plainId = file.blob.blobId;
    const { version, attributes: { s3Tag, checksum, partChecksums } = {} } =
      readFileByBlob(replication.catalog, plainId) ?? file;
    const digests = hideDigests(encryption, { s3Tag, checksum, partChecksums });
    // If this throws, the command may still be applied, so the copies are left to garbage collection.
    const outcome = await replication.propose({
      type: "encrypt-blob",
      ...blob,
      plainId,
      seal,
      copies,
      ranking: plan.ranking,
      version,
      ...((s3Tag ?? checksum ?? partChecksums) !== undefined && { digests }),
    });
    if (outcome.type !== "refused") return;
    if (outcome.code === "expired") throw refusalError(outcome);
    if (outcome.code !== "precondition-failed" || attempt === maxAttempts) error = refusalError(outcome);
  }
  await discardCopies(options, sealed);
  throw error;
}

/** The replica on a remote is given up before the encrypted one is uploaded, so that upload must be able to follow. */
function requireWritableRemote({ replication, remotes }: EncryptOptions, file: FileRecord): void {
  const remote = intactLocation(file) && file.remote && readRemote(replication.catalog, file.remote.id);
  if (remote === undefined) return;
  if (remote.isReadOnly === true)
    throw new DepositoError("forbidden", `this cluster only reads from the remote ${remote.name}: take it over first`);
  if (remotes.states().some(({ id, failure }) => id === remote.id && failure !== undefined))
    throw new DepositoError("not-enough-nodes", `the remote ${remote.name} is failing: deposito status says why`);
}

/**
 * Unlike a deposit, this does not settle for a quorum of copies, because it gives up a complete set.
 * Returns undefined if the room is uncertain until the nodes have reported the job's latest writes.
 */
function planCopies(options: EncryptOptions, file: FileRecord): CopyPlan | undefined {
  const { temporaryCopies } = options.jobs;
  const members = options.replication.members();
  const count = copiesToEncrypt(file, members);
  const [blobId, sizeBytes] = [newBlobId(options.random), sealedSize(file.blob.sizeBytes)];
  const chosen = chooseNodes(options, blobId, sizeBytes);
  requireCandidates(options, chosen, count, sizeBytes);
  const { ranking, epochs } = chosen;
  const weaker = refuseWeakerCopies(file, chosen.candidates.slice(0, count), members);
  if (weaker !== undefined) throw refusalError(weaker);
  const withRoom = chosen.candidates.filter((node) => hasRoomForCopy(options, node, sizeBytes));
  const areEnough = (nodes: readonly NodeId[]) =>
    nodes.length >= count && refuseWeakerCopies(file, nodes.slice(0, count), members) === undefined;
  if (!areEnough(withRoom)) throw new NoRoomError(chosen.candidates.filter((node) => !withRoom.includes(node)));
  const candidates = withRoom.filter((node) =>
    hasRoomForCopy(options, node, sizeBytes + temporaryCopies.replicaBytes(node)),
  );
  if (!areEnough(candidates)) return undefined;
  return { share: "encryption", blobId, candidates, ranking, epochs, count, minCopies: count };
}

async function writeCopies(
  options: EncryptOptions,
  plan: CopyPlan,
  file: FileRecord,
  encryption: FileEncryption,
): Promise<SealedCopies> {
  const { sizeBytes, sha256 } = file.blob;
  const declared = { declaredBytes: sizeBytes, declaredSha256: sha256, metadata: { contentType: file.contentType } };
  const body = new BodyReader({ ...declared, body: readPaced(options, file) }, sizeBytes);
  body.digestBy(schemeOf(sha256));
  const sealer = new PartSealer(encryption, options.random);
  try {
    const sealed = body.sealedBy(sealer, crcScheme(plan.blobId));
    const durable = await streamCopies(options, plan, sealed, sealedSize(sizeBytes));
    return { ...durable, seal: sealer.sealFor(body.info) };
  } finally {
    body.close().catch((error: unknown) => options.logger.debug({ err: error }, "could not close a plain file"));
  }
}

async function* readPaced(options: EncryptOptions, file: FileRecord): AsyncGenerator<Uint8Array> {
  const { bandwidth, signal } = options;
  for await (const chunk of retrievalOf(options, file).read({ start: 0, end: file.blob.sizeBytes }, signal)) {
    await unlessAborted(signal, bandwidth.acquire(chunk.length));
    yield copyTransient(chunk);
  }
}

/** Not paced, because garbage collection takes copies that wait too long for their command. */
async function verifyCopy(
  { self, holder, peers, signal }: EncryptOptions,
  node: NodeId,
  { blob: { blobId, sizeBytes }, seal }: SealedCopies,
  plain: FileBlob,
  { key }: FileEncryption,
): Promise<void> {
  const all = { start: 0, end: sizeBytes };
  const chunks = await (node === self
    ? holder.read(blobId, all, new BufferAccount("readers"))
    : peers.readBlob(node, blobId, all, signal));
  const digest = new DigestVerifier(schemeOf(plain.sha256));
  for await (const block of openRange(key, seal, { start: 0, end: plain.sizeBytes }, chunks)) {
    signal.throwIfAborted();
    digest.update(block);
  }
  if (!digest.matches(plain.sha256))
    throw new DepositoError("blob-damaged", `the encrypted copy on ${node} differs from the plain file`);
}
