/**
 * The console's upload queue. It keeps a few requests in flight, batches small files, resumes after outages, asks the
 * user before replacing a file, and tracks each file until all its replicas exist.
 */

import { computed, effect, signal, untracked } from "@preact/signals";
import { hexOf, newSha256 } from "../../../client/base/sha256.ts";
import { iterateChunks } from "../../../client/base/source.ts";
import { isProxyFailure } from "../../../client/connection/classify-error.ts";
import {
  type DepositoClient,
  DepositoProblem,
  type FileRecordJson,
  NodesUnreachable,
  type PausedUpload,
  type PutResult,
  type Retry,
} from "../../../client/index.ts";
import { onFileEvent } from "../events.ts";
import { applyChange } from "../files/listing.ts";
import { markerType } from "../files/names.ts";
import { guestLink } from "../guest/credentials.ts";
import { nextNameInVisit, recallDigest, rememberDigest } from "../guest/visit.ts";
import {
  client,
  hasExpired,
  isUnauthenticated,
  newTransferClient,
  owner,
  refreshAccount,
  signOutIfUnauthenticated,
  transferClient,
} from "../session.ts";
import { forget, recall, remember } from "../tab-storage.ts";
import { nextRequest, putBatch } from "./deposit-batch.ts";
import {
  activeStages,
  canStop,
  type Deposit,
  type DepositStage,
  dateOf,
  finalStages,
  preconditionOf,
  replicationStage,
  stageOf,
} from "./deposit-stage.ts";
import { checkReadable, type PickedFile } from "./dropped-files.ts";
import { warnBeforeUnload } from "./warn-before-unload.ts";

/** The number of files or batches in flight. A browser has only six connections to a node for all its requests. */
const maxSending = 3;
/** Files of this size or more are sent in parts, so that an interrupted transfer resumes where it stopped. */
const resumableThresholdBytes = 8 * 1024 * 1024;
/** A long retry limit, because giving up would discard the parts that the node has received. */
const resumableRetryTimeoutMs = 10 * 60_000;
/**
 * A deposit fails after this many outages, since it may be their cause: a proxy may abort requests that are too large.
 */
const maxOutages = 3;
/** How many files of a batch are compared with the existing ones at a time. */
const comparedTogether = 16;
const pollMs = 5000;
const refreshAfterMs = 100;

export const deposits = signal<readonly Deposit[]>([]);
/** The replica count for new deposits. If undefined, the default or the count of the replaced file applies. */
export const newFileReplicas = signal<number | undefined>(undefined);

export const finished = computed(() => deposits.value.filter(({ stage }) => finalStages.includes(stage.type)));

/** Whether any deposit is queued or in flight. Leaving the page or signing out would abort it. */
export const isSending = computed(() => deposits.value.some(({ stage }) => activeStages.includes(stage.type)));
const isReplicating = computed(() => deposits.value.some(({ stage }) => stage.type === "replicating"));

// What waits for a link that has ended will never be sent.
warnBeforeUnload(computed(() => isSending.value && (guestLink === undefined || owner.value !== undefined)));

/** An upload keeps its slot while it is cut off, so that no other starts during an outage. */
let usedSlots = 0;

// A deposit belongs to the client that queued it. If the session expires, it resumes when that client signs in again.
effect(() => {
  const clientId = owner.value;
  untracked(() => {
    if (clientId === undefined && hasExpired.value) return;
    for (const deposit of deposits.value) if (deposit.owner !== clientId) deposit.controller.abort();
    deposits.value = deposits.value.filter((deposit) => deposit.owner === clientId);
    sendNext();
  });
});

let lastId = 0;

/** Queues dropped or picked files for deposit into `folder`, which is empty or ends with `/`. */
export function depositFiles(files: readonly PickedFile[], folder = ""): void {
  const added = files.map(
    ({ path, file }): Deposit => ({
      id: ++lastId,
      owner: owner.value,
      name: `${folder}${path}`,
      file,
      replicas: newFileReplicas.value,
      stage: { type: "waiting" },
      controller: new AbortController(),
      replaces: undefined,
      outages: 0,
      isAlone: false,
    }),
  );
  // New deposits replace finished ones in the list.
  deposits.value = [...deposits.value.filter(({ stage }) => stage.type !== "done"), ...added];
  sendNext();
}

/** Cancels unfinished deposits. For a name conflict, this keeps the existing file. */
export function stop(targets: readonly Deposit[]): void {
  const stoppableIds = new Set(targets.filter(canStop).map(({ id }) => id));
  for (const { id, controller } of deposits.value) if (stoppableIds.has(id)) controller.abort();
  deposits.value = deposits.value.map((deposit) =>
    stoppableIds.has(deposit.id)
      ? { ...deposit, stage: { type: deposit.stage.type === "exists" ? "kept" : "stopped" } }
      : deposit,
  );
}

/**
 * Restarts failed or conflicting deposits. An existing file is replaced only if it is still the version that the user
 * saw.
 */
export function retry(targets: readonly Deposit[]): void {
  const ids = new Set(targets.map(({ id }) => id));
  deposits.value = deposits.value.map((deposit) => {
    const { id, stage } = deposit;
    if (!ids.has(id) || (stage.type !== "exists" && stage.type !== "failed")) return deposit;
    const replaces = stage.type === "exists" ? stage.etag : deposit.replaces;
    const controller = new AbortController();
    return { ...deposit, replaces, outages: 0, isAlone: false, stage: { type: "waiting" }, controller };
  });
  sendNext();
}

export function dismissFinished(): void {
  deposits.value = deposits.value.filter(({ stage }) => !finalStages.includes(stage.type));
}

function setStage(id: number, stage: DepositStage): void {
  update(id, { stage });
}

function update(id: number, changes: Partial<Deposit>): void {
  updateMany(new Map([[id, changes]]));
}

/** Each update copies the queue, so a batch reports all its files at once. */
function updateMany(changesById: ReadonlyMap<number, Partial<Deposit>>): void {
  if (changesById.size === 0) return;
  deposits.value = deposits.value.map((deposit) => {
    const changes = changesById.get(deposit.id);
    return changes === undefined ? deposit : { ...deposit, ...changes };
  });
}

/** Applies the same changes to those deposits that the user has not stopped. */
function updateAll(targets: readonly Deposit[], changes: Partial<Deposit>): void {
  updateMany(new Map(targets.filter(({ controller }) => !controller.signal.aborted).map(({ id }) => [id, changes])));
}

function sendNext(): void {
  const api = transferClient.value;
  while (api !== undefined && usedSlots < maxSending) {
    const members = nextRequest(deposits.value.filter(({ stage }) => stage.type === "waiting"));
    const [first] = members;
    if (first === undefined) return;
    usedSlots += 1;
    updateAll(members, { stage: { type: "sending", sentBytes: 0, bytesPerSecond: 0 } });
    void (members.length > 1 ? sendBatch(members, api) : send(first, api)).finally(() => {
      usedSlots -= 1;
      sendNext();
      // Batches end several times a second, and each refresh takes time from them.
      if (members.length === 1 || usedSlots === 0) refreshSoon();
    });
  }
}

async function sendBatch(members: readonly Deposit[], api: DepositoClient): Promise<void> {
  // A file can be stopped before the batch is sent, or once it is interrupted. The other files are then queued again.
  const signal = AbortSignal.any(members.map(({ controller }) => controller.signal));
  const onRetry = ({ error }: Retry) =>
    updateAll(members, { stage: { type: "sending", sentBytes: 0, bytesPerSecond: 0, retryError: error } });
  const onSend = () => updateAll(members, { stage: { type: "batched" } });
  let results: readonly PutResult[];
  try {
    results = await putBatch(members, newTransferClient({ onRetry }) ?? api, { signal, onSend });
  } catch {
    return updateAll(members, { stage: { type: "waiting" }, isAlone: !signal.aborted });
  }
  const acknowledged = new Map<number, Partial<Deposit>>();
  const failures: Failure[] = [];
  for (const [index, deposit] of members.entries()) {
    const result = results[index] as PutResult;
    if ("error" in result) failures.push({ deposit, error: result.error });
    else {
      acknowledged.set(deposit.id, { stage: stageOf(result, result) });
      rememberDigest(deposit.name, result.sha256);
      applyChange(deposit.name, result);
    }
  }
  updateMany(acknowledged);
  await afterBatchFailures(failures, api);
}

interface Failure {
  readonly deposit: Deposit;
  readonly error: Error;
}

async function afterBatchFailures(failures: readonly Failure[], api: DepositoClient): Promise<void> {
  const failedWith = (matches: (error: Error) => boolean) =>
    failures.filter(({ error }) => matches(error)).map(({ deposit }) => deposit);
  const conflicts = failedWith(isConflict);
  const cutOff = failedWith(isOutage);
  const expired = failures.find(({ error }) => isUnauthenticated(error));
  if (transferClient.value === api) signOutIfUnauthenticated(expired?.error);
  updateAll(failedWith(isUnauthenticated), { stage: { type: "waiting" } });
  const others = failures.filter(({ error }) => !isConflict(error) && !isOutage(error) && !isUnauthenticated(error));
  updateMany(new Map(afterRefusals(others)));
  updateAll(conflicts, { stage: { type: "comparing" } });
  updateAll(cutOff, { stage: { type: "cut-off" } });
  for (const { name, controller } of cutOff) {
    await waitUntilAvailable(name, api, controller.signal);
    if (!controller.signal.aborted) break;
  }
  const hasRecurred = cutOff.some(({ outages }) => outages > 0);
  updateAll(cutOff, { stage: { type: "waiting" }, outages: 1, isAlone: hasRecurred });
  for (let start = 0; start < conflicts.length; start += comparedTogether) {
    const group = conflicts.slice(start, start + comparedTogether);
    const compared = await Promise.all(group.map(async (each) => [each, await afterConflict(each, api)] as const));
    const unstopped = compared.filter(([{ controller }]) => !controller.signal.aborted);
    updateMany(new Map(unstopped.map(([{ id }, changes]) => [id, changes])));
  }
}

/**
 * A file that the node refused has an error of its own. Files that share an error go again alone, because the batch may
 * be the cause: a proxy may refuse its size.
 */
function afterRefusals(failures: readonly Failure[]): readonly (readonly [number, Partial<Deposit>])[] {
  const byError = Map.groupBy(failures, ({ error }) => error);
  return failures
    .filter(({ deposit }) => !deposit.controller.signal.aborted)
    .map(({ deposit: { id }, error }) => [
      id,
      byError.get(error)?.length === 1
        ? { stage: { type: "failed", error } }
        : { stage: { type: "waiting" }, isAlone: true },
    ]);
}

async function send(deposit: Deposit, api: DepositoClient): Promise<void> {
  const { id, name, file, replicas, controller } = deposit;
  const isStopped = () => controller.signal.aborted;
  const resumable = file.size >= resumableThresholdBytes;
  // Lets the same file resume when it is picked again after a reload. The library compares its digest.
  const pausedName = `upload ${deposit.owner} ${name}`;
  let sentBytes = 0;
  /** The baseline for the transfer rate, reset after each interruption. */
  let rateStart = { atMs: performance.now(), bytes: 0 };
  const onRetry = ({ error }: Retry) => {
    rateStart = { atMs: performance.now(), bytes: sentBytes };
    if (!isStopped()) setStage(id, { type: "sending", sentBytes, bytesPerSecond: 0, retryError: error });
  };
  try {
    await checkReadable(file);
    const sender = newTransferClient({ onRetry, timeoutMs: resumable ? resumableRetryTimeoutMs : undefined }) ?? api;
    // A slice has no content type. The browser guesses a file's type from its name alone; the node also inspects the
    // bytes.
    const response = await sender.put(name, file.slice(), {
      // The library also sends a smaller file in pieces, if one request does not pass.
      resumable: resumable || undefined,
      paused: recall<PausedUpload>(pausedName),
      onStarted: (upload) => remember(pausedName, upload),
      contentType: name.endsWith("/") ? markerType : undefined,
      replicas,
      ...dateOf(deposit),
      ...preconditionOf(deposit),
      signal: controller.signal,
      onProgress: ({ bytes }) => {
        if (isStopped()) return;
        sentBytes = bytes;
        const seconds = Math.max((performance.now() - rateStart.atMs) / 1000, 0.001);
        const bytesPerSecond = Math.max(bytes - rateStart.bytes, 0) / seconds;
        setStage(id, bytes === file.size ? { type: "settling" } : { type: "sending", sentBytes, bytesPerSecond });
      },
    });
    forget(pausedName);
    rememberDigest(name, response.sha256);
    setStage(id, stageOf(response, response));
    applyChange(name, response);
  } catch (error) {
    if (!isOutage(error) && !isUnauthenticated(error)) forget(pausedName);
    const next = await afterFailure(error, deposit, api);
    if (!isStopped()) update(id, next);
  }
}

async function afterFailure(error: unknown, deposit: Deposit, api: DepositoClient): Promise<Partial<Deposit>> {
  const { id, name, controller, outages } = deposit;
  if (isUnauthenticated(error)) {
    if (transferClient.value === api) signOutIfUnauthenticated(error);
    return { stage: { type: "waiting" } };
  }
  if (isOutage(error) && outages < maxOutages && !controller.signal.aborted) {
    setStage(id, { type: "cut-off" });
    await waitUntilAvailable(name, api, controller.signal);
    return { stage: { type: "waiting" }, outages: outages + 1 };
  }
  if (!isConflict(error)) return { stage: { type: "failed", error } };
  updateAll([deposit], { stage: { type: "comparing" } });
  return await afterConflict(deposit, api);
}

/** Compares a deposit with the file that has its name. The user is asked only if they differ. */
async function afterConflict(
  { name, file, controller, replaces }: Deposit,
  api: DepositoClient,
): Promise<Partial<Deposit>> {
  try {
    if (guestLink !== undefined) return await afterGuestConflict(name, file, controller.signal);
    const record = await api.stat(name, { signal: controller.signal });
    if (await isAlreadyStored(file, record, controller.signal))
      return { stage: stageOf({ ...record, outcome: "unchanged" }, record) };
    return { stage: { type: "exists", etag: record.etag, isNewer: replaces !== undefined } };
  } catch (thrown) {
    // The conflicting file was deleted in the meantime, so try again.
    if (hasSlug(thrown, "file-not-found")) return { stage: { type: "waiting" }, replaces: undefined };
    // A user who may only upload cannot compare, and can only replace whichever file has the name.
    if (hasSlug(thrown, "forbidden")) return { stage: { type: "exists", etag: "*", isNewer: false } };
    return { stage: { type: "failed", error: thrown } };
  }
}

/** A guest can neither compare nor replace. In doubt the file is sent under another name: a duplicate loses nothing. */
async function afterGuestConflict(name: string, file: File, signal: AbortSignal): Promise<Partial<Deposit>> {
  const stored = recallDigest(name);
  if (name.endsWith("/") || (stored !== undefined && stored === (await digestOf(file, signal))))
    return { stage: { type: "done", outcome: "unchanged" } };
  return { name: nextNameInVisit(name, file), stage: { type: "waiting" } };
}

function isConflict(error: unknown): boolean {
  return hasSlug(error, "precondition-failed");
}

/** Whether the error would affect every deposit, not only this one. */
function isOutage(error: unknown): boolean {
  return error instanceof NodesUnreachable || isProxyFailure(error) || hasSlug(error, "no-quorum");
}

/**
 * Polls the file's record until the cluster responds. Like a deposit, that read needs a majority. The client's own
 * retries provide the backoff.
 */
async function waitUntilAvailable(name: string, api: DepositoClient, signal: AbortSignal): Promise<void> {
  let isDown = true;
  while (isDown && !signal.aborted) isDown = await api.stat(name, { signal }).then(() => false, isOutage);
}

/**
 * Whether the cluster already has a readable copy of exactly these bytes. The precondition fails for an identical file
 * too, including after a successful deposit whose response was lost.
 */
async function isAlreadyStored(
  file: File,
  { size, sha256, state }: FileRecordJson,
  signal: AbortSignal,
): Promise<boolean> {
  if (size !== file.size || state === "lost" || state === "unreachable") return false;
  return (await digestOf(file, signal)) === sha256;
}

async function digestOf(file: File, signal: AbortSignal): Promise<string> {
  const hash = newSha256();
  for await (const chunk of iterateChunks(file.stream())) {
    signal.throwIfAborted();
    hash.update(chunk);
  }
  return hexOf(hash.digest());
}

function hasSlug(error: unknown, slug: string): boolean {
  return error instanceof DepositoProblem && error.slug === slug;
}

let refreshTimer: ReturnType<typeof setTimeout> | undefined;

/** Refreshes the account totals once for all deposits that finish at about the same time. */
function refreshSoon(): void {
  refreshTimer ??= setTimeout(() => {
    refreshTimer = undefined;
    void refreshAccount().catch(() => undefined); // the header reports connection errors
  }, refreshAfterMs);
}

onFileEvent(({ name, version, present, replicas }) => {
  for (const { id, stage } of deposits.value)
    if (stage.type === "replicating" && stage.response.name === name && stage.response.version <= version)
      setStage(id, replicationStage(stage.response, present, replicas));
});

// Also poll, because events can be missed, and no event reports that a file was deleted or replaced.
effect(() => {
  if (!isReplicating.value) return undefined;
  let isPolling = false;
  const timer = setInterval(async () => {
    if (isPolling) return;
    isPolling = true;
    await pollReplicas();
    isPolling = false;
  }, pollMs);
  return () => clearInterval(timer);
});

async function pollReplicas(): Promise<void> {
  for (const { id, stage } of deposits.value) {
    if (stage.type !== "replicating") continue;
    const { response } = stage;
    try {
      const record = await client.value?.stat(response.name);
      if (record === undefined) return;
      const isSame = record.sha256 === response.sha256;
      setStage(id, isSame ? stageOf(response, record) : { type: "done", outcome: response.outcome });
    } catch (error) {
      if (!hasSlug(error, "file-not-found") && !hasSlug(error, "forbidden")) return; // the next poll tries again
      setStage(id, { type: "done", outcome: response.outcome });
    }
  }
}
