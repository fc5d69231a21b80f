/**
 * The leader's job that encrypts the existing plain versions, once an operator has asked for it. It makes passes over
 * all files until one finds nothing that it can do, and stores no position: what is done is no longer plain.
 */

import { asExpectedError, type DepositoError, type ErrorCode, hasCode, isFatalError } from "../../base/errors.ts";
import { sleep } from "../../base/flow/abort.ts";
import { ByteThrottle } from "../../base/flow/byte-throttle.ts";
import type { Job } from "../../base/flow/job.ts";
import type { BlobId, LogIndex } from "../../base/ids.ts";
import { dueEncryption } from "../../catalog/folders/encryption.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import { readRemoteTotals } from "../../catalog/remotes/read-remotes.ts";
import { type EncryptionFailure, maxReasonLength, readEncryptionRun } from "../../catalog/tables/encryption-run.ts";
import { allFilesRange } from "../../catalog/tables/keys.ts";
import { readFileByBlob } from "../../catalog/tables/read-rows.ts";
import { throttledScan } from "../../maintenance/holder/throttled-scan.ts";
import { inParallel } from "../../storage/blobs/in-parallel.ts";
import type { RetrieveOptions } from "../read/retrieve.ts";
import { type EncryptOptions, encryptVersion } from "./encrypt-version.ts";
import { NoRoomError } from "./job-space.ts";
import { plainFileOfRow } from "./plain-files.ts";

/** Small files go several at a time, to share syncs. Larger ones go singly, to need space for only one. */
const smallBytes = 256 * 1024;
const smallAtOnce = 8;
const maxFailuresListed = 10;
/** Time for the holders to delete the plain replicas, and to report the space. */
const passPauseMs = 10_000;
const maxPauseMs = 1000;
/** The nodes hold a remote's files until they are uploaded again, and may not have space for all of them. */
const maxAwaitingUploadBytes = 1 << 30;
/** Failures that waiting does not cure. After any other, the job keeps trying. */
const finalCodes: readonly ErrorCode[] = ["file-lost", "digest-mismatch", "not-enough-space", "forbidden"];

interface Pass {
  encrypted: number;
  failed: number;
  readonly failures: EncryptionFailure[];
  passingError?: DepositoError;
  lacksRoom?: true;
}

/** Has a job while this node leads and a request is open, and no timer otherwise. */
export class EncryptionJob {
  readonly #options: RetrieveOptions;
  #waitsForSpace = false;
  #running: { readonly since: LogIndex; readonly job: Job } | undefined;
  #closed: Promise<unknown> = Promise.resolve();
  #task: string | undefined;
  #unsubscribe: (() => void) | undefined;

  constructor(options: RetrieveOptions) {
    this.#options = options;
  }

  start(): void {
    this.#unsubscribe ??= this.#options.replication.onClusterChange(() => this.#serve(this.#openRequest()));
    this.#serve(this.#openRequest());
  }

  async close(): Promise<void> {
    this.#unsubscribe?.();
    this.#serve(undefined);
    await this.#closed;
  }

  #openRequest(): LogIndex | undefined {
    const { replication, onFatal } = this.#options;
    try {
      const run = replication.raft().role === "leader" ? readEncryptionRun(replication.catalog) : undefined;
      return run?.isRunning === true ? run.since : undefined;
    } catch (error) {
      // The catalog closes before this does when the node stops.
      if (!hasCode(error, "no-quorum")) onFatal(error);
      return undefined;
    }
  }

  #serve(since: LogIndex | undefined): void {
    if (since === this.#running?.since) return;
    this.#closed = Promise.all([this.#closed, this.#running?.job.close()]);
    this.#running = undefined;
    this.#waitsForSpace = false;
    if (since === undefined) return;
    const job = this.#options.jobs.add({
      name: "encryption",
      step: (signal) => this.#step(since, signal),
      backoff: () => ({ firstMs: passPauseMs, maxMs: 10 * 60_000 }),
      waitsForSpace: () => this.#waitsForSpace,
      details: () => ({ task: this.#task }),
    });
    this.#running = { since, job };
    job.wake();
  }

  async #step(since: LogIndex, signal: AbortSignal): Promise<number> {
    const { replication, clock, repair, clients } = this.#options;
    const options = {
      ...this.#options,
      signal,
      bandwidth: new ByteThrottle(clock, repair.maxMiBPerSecond),
    };
    const pass: Pass = { encrypted: 0, failed: 0, failures: [] };
    await replication.barrier();
    const pages = throttledScan(
      { replication, throttle: clients.backgroundThrottle },
      { signal, range: allFilesRange(undefined), read: (row) => plainFileOfRow(replication.catalog, row) },
    );
    const isSmall = ({ blob }: FileRecord) => blob.sizeBytes <= smallBytes;
    for await (const files of pages) {
      const encrypt = ({ blob }: FileRecord) => this.#encrypt(options, blob.blobId, pass);
      await inParallel(files.filter(isSmall), smallAtOnce, encrypt);
      for (const file of files) if (!isSmall(file)) await encrypt(file);
    }
    const { encrypted, failed, failures, passingError } = pass;
    this.#waitsForSpace = encrypted === 0 && pass.lacksRoom === true;
    // Another pass finds the files that were moved behind this one, and those for which there is space now.
    const isRunning = encrypted > 0 || passingError !== undefined;
    await replication.propose({ type: "note-encryption", since, isRunning, failed, failures });
    if (encrypted === 0 && passingError !== undefined) throw passingError;
    return failed > 0 || pass.lacksRoom === true ? passPauseMs : 0;
  }

  async #encrypt(options: EncryptOptions, blobId: BlobId, pass: Pass): Promise<void> {
    const { replication, clusterKeys, clients, clock, signal } = options;
    const { catalog } = replication;
    signal.throwIfAborted();
    const file = readFileByBlob(catalog, blobId);
    const kind = file && dueEncryption(catalog, file);
    if (file === undefined || kind === undefined) return;
    const encryption = { kind, key: clusterKeys.current() };
    await this.#waitForUploads(options, file);
    const startMs = clock.monotonicMs();
    try {
      await encryptVersion(options, file, encryption);
      pass.encrypted += 1;
    } catch (error) {
      if (signal.aborted || isFatalError(error)) throw error;
      const current = readFileByBlob(catalog, blobId);
      const cause = asExpectedError(error);
      if (current !== undefined && dueEncryption(catalog, current) !== undefined) noteFailure(pass, current, cause);
    }
    if (!clients.isIdle) await sleep(clock, Math.min(clock.monotonicMs() - startMs, maxPauseMs), signal);
  }

  async #waitForUploads({ replication, clock, signal }: EncryptOptions, { remote }: FileRecord): Promise<void> {
    if (remote?.state !== "present") return;
    while (!signal.aborted && readRemoteTotals(replication.catalog, remote.id).missingBytes > maxAwaitingUploadBytes) {
      this.#task = "waiting for uploads to a remote";
      await sleep(clock, passPauseMs, signal);
    }
    this.#task = undefined;
    signal.throwIfAborted();
  }
}

function noteFailure(pass: Pass, { clientId, blob: { blobId } }: FileRecord, error: DepositoError): void {
  if (error instanceof NoRoomError) {
    pass.lacksRoom = true;
    // What this pass has encrypted makes room for the next one.
    if (pass.encrypted > 0) return;
  }
  pass.failed += 1;
  if (error instanceof NoRoomError || !finalCodes.includes(error.code)) pass.passingError = error;
  const reason = error.message.slice(0, maxReasonLength).toWellFormed();
  if (pass.failures.length < maxFailuresListed) pass.failures.push({ clientId, blobId, reason });
}
