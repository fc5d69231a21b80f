/**
 * The console's upload queue. It deposits a few files at a time, resumes after outages, asks the user before replacing
 * a file, and tracks each file until all its replicas exist.
 */

import { batch, computed, effect, signal, untracked } from "@preact/signals";
import { hexOf, newSha256 } from "../../../client/base/sha256.ts";
import { iterateChunks } from "../../../client/base/source.ts";
import {
  type DepositoClient,
  DepositoProblem,
  type FileRecordJson,
  NodesUnreachable,
  type Retry,
} from "../../../client/index.ts";
import { onFileEvent } from "../events.ts";
import { applyChange } from "../files/listing.ts";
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
import {
  activeStages,
  canStop,
  type Deposit,
  type DepositStage,
  finalStages,
  replicationStage,
  stageOf,
} from "./deposit-stage.ts";
import type { PickedFile } from "./dropped-files.ts";
import { warnBeforeUnload } from "./warn-before-unload.ts";

/** The number of concurrent deposits. A browser has only six connections to a node for all its requests. */
const maxSending = 3;
/** Files of this size or more are sent in parts, so that an interrupted transfer resumes where it stopped. */
const resumableThresholdBytes = 8 * 1024 * 1024;
/** A long retry limit, because giving up would discard the parts that the node has received. */
const resumableRetryTimeoutMs = 10 * 60_000;
/**
 * A deposit fails after this many outages, since it may be their cause: a proxy may abort requests that are too large.
 */
const maxOutages = 3;
const pollMs = 5000;
const refreshAfterMs = 100;

export const deposits = signal<readonly Deposit[]>([]);
/** The replica count for new deposits. If undefined, the default or the count of the replaced file applies. */
export const newFileReplicas = signal<number | undefined>(undefined);

export const finished = computed(() => deposits.value.filter(({ stage }) => finalStages.includes(stage.type)));

/** Whether any deposit is queued or in flight. Leaving the page or signing out would abort it. */
export const isSending = computed(() =>
  deposits.value.some(({ stage }) => stage.type === "waiting" || activeStages.includes(stage.type)),
);
const isReplicating = computed(() => deposits.value.some(({ stage }) => stage.type === "replicating"));

warnBeforeUnload(isSending);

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
    return { ...deposit, replaces, outages: 0, stage: { type: "waiting" }, controller: new AbortController() };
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
  deposits.value = deposits.value.map((deposit) => (deposit.id === id ? { ...deposit, ...changes } : deposit));
}

function sendNext(): void {
  const api = transferClient.value;
  if (api === undefined) return;
  const sending = deposits.value.filter(({ stage }) => activeStages.includes(stage.type)).length;
  const next = deposits.value.filter(({ stage }) => stage.type === "waiting").slice(0, maxSending - sending);
  batch(() => {
    for (const deposit of next) setStage(deposit.id, { type: "sending", sentBytes: 0, bytesPerSecond: 0 });
  });
  for (const deposit of next) void send(deposit, api);
}

async function send(deposit: Deposit, api: DepositoClient): Promise<void> {
  const { id, name, file, replicas, controller, replaces } = deposit;
  const isStopped = () => controller.signal.aborted;
  const resumable = file.size >= resumableThresholdBytes;
  let sentBytes = 0;
  /** The baseline for the transfer rate, reset after each interruption. */
  let rateStart = { atMs: performance.now(), bytes: 0 };
  const onRetry = ({ error }: Retry) => {
    rateStart = { atMs: performance.now(), bytes: sentBytes };
    if (!isStopped()) setStage(id, { type: "sending", sentBytes, bytesPerSecond: 0, retryError: error });
  };
  try {
    const sender = newTransferClient({ onRetry, timeoutMs: resumable ? resumableRetryTimeoutMs : undefined }) ?? api;
    // A slice has no content type. The browser guesses a file's type from its name alone; the node also inspects the
    // bytes.
    const response = await sender.put(name, file.slice(), {
      resumable,
      replicas,
      ifMatch: replaces,
      ifNoneMatch: replaces === undefined ? "*" : undefined,
      signal: controller.signal,
      onProgress: ({ bytes }) => {
        if (isStopped()) return;
        sentBytes = bytes;
        const seconds = Math.max((performance.now() - rateStart.atMs) / 1000, 0.001);
        const bytesPerSecond = Math.max(bytes - rateStart.bytes, 0) / seconds;
        setStage(id, bytes === file.size ? { type: "settling" } : { type: "sending", sentBytes, bytesPerSecond });
      },
    });
    setStage(id, stageOf(response, response));
    applyChange(name, response);
  } catch (error) {
    const next = await afterFailure(error, deposit, api);
    if (!isStopped()) update(id, next);
  } finally {
    sendNext();
    refreshSoon();
  }
}

async function afterFailure(
  error: unknown,
  { id, name, file, controller, replaces, outages }: Deposit,
  api: DepositoClient,
): Promise<Partial<Deposit>> {
  if (isUnauthenticated(error)) {
    if (transferClient.value === api) signOutIfUnauthenticated(error);
    return { stage: { type: "waiting" } };
  }
  if (isOutage(error) && outages < maxOutages && !controller.signal.aborted) {
    setStage(id, { type: "cut-off" });
    await waitUntilAvailable(name, api, controller.signal);
    return { stage: { type: "waiting" }, outages: outages + 1 };
  }
  if (!hasSlug(error, "precondition-failed")) return { stage: { type: "failed", error } };
  try {
    const record = await api.stat(name, { signal: controller.signal });
    if (!controller.signal.aborted) setStage(id, { type: "comparing" });
    if (await isAlreadyStored(file, record, controller.signal))
      return { stage: stageOf({ ...record, outcome: "unchanged" }, record) };
    return { stage: { type: "exists", etag: record.etag, isNewer: replaces !== undefined } };
  } catch (thrown) {
    // The conflicting file was deleted in the meantime, so try again.
    if (hasSlug(thrown, "file-not-found")) return { stage: { type: "waiting" }, replaces: undefined };
    return { stage: { type: "failed", error: thrown } };
  }
}

/** Whether the error would affect every deposit, not only this one. */
function isOutage(error: unknown): boolean {
  return error instanceof NodesUnreachable || hasSlug(error, "no-quorum");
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
  const hash = newSha256();
  for await (const chunk of iterateChunks(file.stream())) {
    signal.throwIfAborted();
    hash.update(chunk);
  }
  return hexOf(hash.digest()) === sha256;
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
      if (!hasSlug(error, "file-not-found")) return; // the next poll tries again
      setStage(id, { type: "done", outcome: response.outcome });
    }
  }
}
