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

/** So many are sent at a time; a browser has six connections for all it does with one node. */
const maxSending = 3;
/** From this size on files go in parts: after a break only the rest is sent again. */
const multipartThresholdBytes = 8 * 1024 * 1024;
/** What a node has of such a file is worth waiting for it. */
const multipartRetryLimitMs = 10 * 60_000;
/** A deposit that is cut off more often may itself be the reason, as where a proxy breaks off what is too large for it. */
const maxOutages = 3;
const pollMs = 5000;
const refreshAfterMs = 100;

export const deposits = signal<readonly Deposit[]>([]);
/** Of new files; undefined: as the cluster or the file itself has it. */
export const newFileReplicas = signal<number | undefined>(undefined);

export const finished = computed(() => deposits.value.filter(({ stage }) => finalStages.includes(stage.type)));

/** Leaving the page or the session would end them. */
export const isSending = computed(() =>
  deposits.value.some(({ stage }) => stage.type === "waiting" || activeStages.includes(stage.type)),
);
const isReplicating = computed(() => deposits.value.some(({ stage }) => stage.type === "replicating"));

warnBeforeUnload(isSending);

// Files are only deposited for the client that added them. After a new sign-in of that client they continue.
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

/** Deposits what was dropped or chosen into `folder`, which is empty or ends with `/`. */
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

/** Gives up what was not deposited yet. Where another file has the name, that one stays. */
export function stop(targets: readonly Deposit[]): void {
  const stoppableIds = new Set(targets.filter(canStop).map(({ id }) => id));
  for (const { id, controller } of deposits.value) if (stoppableIds.has(id)) controller.abort();
  deposits.value = deposits.value.map((deposit) =>
    stoppableIds.has(deposit.id)
      ? { ...deposit, stage: { type: deposit.stage.type === "exists" ? "kept" : "stopped" } }
      : deposit,
  );
}

/** Deposits again from the start, and replaces a file of that name only if it is still the one that was shown. */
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
  const inParts = file.size >= multipartThresholdBytes;
  let sentBytes = 0;
  /** Since the last break, for the speed. */
  let rateStart = { atMs: performance.now(), bytes: 0 };
  const onRetry = ({ error }: Retry) => {
    rateStart = { atMs: performance.now(), bytes: sentBytes };
    if (!isStopped()) setStage(id, { type: "sending", sentBytes, bytesPerSecond: 0, retryError: error });
  };
  try {
    const sender = newTransferClient({ onRetry, limitMs: inParts ? multipartRetryLimitMs : undefined }) ?? api;
    // A slice has no type. A browser would send that of the file, which it guesses by the name alone: the node looks at the bytes, too.
    const response = await sender.put(name, file.slice(), {
      inParts,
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
    // Deleted meanwhile: nothing is in the way any more.
    if (hasSlug(thrown, "file-not-found")) return { stage: { type: "waiting" }, replaces: undefined };
    return { stage: { type: "failed", error: thrown } };
  }
}

/** Whether no deposit can succeed now, whatever it is of. */
function isOutage(error: unknown): boolean {
  return error instanceof NodesUnreachable || hasSlug(error, "no-quorum");
}

/** Reads the name's record, which takes a majority like a deposit. Each request is repeated for a while, with pauses. */
async function waitUntilAvailable(name: string, api: DepositoClient, signal: AbortSignal): Promise<void> {
  let isDown = true;
  while (isDown && !signal.aborted) isDown = await api.stat(name, { signal }).then(() => false, isOutage);
}

/**
 * Whether the cluster has these very bytes, and a node to read them from: an earlier deposit of them is refused like one of another file,
 * also when only its answer was lost.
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

/** Refreshes once for all deposits that end together. */
function refreshSoon(): void {
  refreshTimer ??= setTimeout(() => {
    refreshTimer = undefined;
    void refreshAccount().catch(() => undefined); // the header shows whether the node answers
  }, refreshAfterMs);
}

onFileEvent(({ name, version, present, replicas }) => {
  for (const { id, stage } of deposits.value)
    if (stage.type === "replicating" && stage.response.name === name && stage.response.version <= version)
      setStage(id, replicationStage(stage.response, present, replicas));
});

// An event can be missed, and none tells that a file was deleted or is another one now.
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
      if (!hasSlug(error, "file-not-found")) return; // the next look may have an answer
      setStage(id, { type: "done", outcome: response.outcome });
    }
  }
}
