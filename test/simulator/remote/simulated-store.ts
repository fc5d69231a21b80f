/** A process's connection to a simulated bucket. A request that was sent arrives, whatever becomes of its sender. */

import { DepositoError } from "../../../node/base/errors.ts";
import type { ByteSpan, RemoteStore } from "../../../node/remote/types.ts";
import type { SimulatedProcess } from "../runtime/simulated-process.ts";
import type { Timeline } from "../runtime/timeline.ts";
import type { Trace } from "../runtime/trace.ts";
import type { BucketObserver, SimulatedBucket } from "./simulated-bucket.ts";

/** A call fails after this long without a response. */
export const remoteDeadlineMs = 15_000;
/** The longest time that a late request travels. */
export const maxLateMs = 30_000;

/** A request, as it leaves its process. */
export interface RemoteRequest {
  readonly bucket: SimulatedBucket;
  readonly process: SimulatedProcess;
  readonly verb: keyof typeof effects;
  /** The keys, or the prefix of a listing. */
  readonly keys: readonly string[];
}

/** Called when a request is sent. What it returns is called just before the request takes effect. */
export type RequestWatcher = (request: RemoteRequest) => (() => void) | undefined;

export const effects = {
  get: "read",
  list: "read",
  "parts of": "read",
  "uploads of": "read",
  put: "write",
  begin: "write",
  "part of": "write",
  complete: "write",
  delete: "delete",
  abort: "delete",
} as const;

interface Surroundings {
  readonly timeline: Timeline;
  readonly trace: Trace;
  readonly observer: () => BucketObserver;
  readonly watch: RequestWatcher;
  /** Tells the clusters of a fork apart in the trace. */
  readonly label: string;
}

export function connectToBucket(
  bucket: SimulatedBucket,
  process: SimulatedProcess,
  surroundings: Surroundings,
): RemoteStore {
  const { memory } = bucket;
  const { observer } = surroundings;
  const never = new AbortController().signal;
  const call = <Result>(
    verb: RemoteRequest["verb"],
    keys: readonly string[],
    signal: AbortSignal,
    request: () => Promise<Result>,
  ) => send({ ...surroundings, bucket, process, verb, keys }, signal, request);
  /** The sender may reuse its buffer once it has given up. */
  const receive = (key: string, bytes: Uint8Array) => {
    observer().onReceived(key, bytes);
    return Buffer.from(bytes);
  };
  return {
    put(key, bytes, signal, options) {
      const copy = receive(key, bytes);
      return call("put", [key], signal, async () => {
        bucket.requireFit(copy);
        return await bucket.write(key, observer(), () => memory.put(key, copy, never, options));
      });
    },
    async *get(key, range, signal) {
      const { chunks, error } = await call("get", [key], signal, () => readAll(memory, key, range));
      for (const chunk of chunks) {
        signal.throwIfAborted();
        yield chunk;
      }
      if (error !== undefined) throw error;
    },
    delete: (keys, signal) =>
      call("delete", keys, signal, () => {
        for (const key of keys) observer().beforeDelete(bucket, key);
        for (const key of keys) bucket.onDeleted(key);
        return memory.delete(keys, never);
      }),
    list: (prefix, after, signal) => call("list", [prefix], signal, () => memory.list(prefix, after, never)),
    beginUpload: (key, signal) => call("begin", [key], signal, () => memory.beginUpload(key, never)),
    putPart(key, uploadId, number, bytes, signal) {
      const copy = receive(key, bytes);
      return call("part of", [key], signal, async () => {
        bucket.requireFit(copy, { uploadId, number });
        return await memory.putPart(key, uploadId, number, copy, never);
      });
    },
    listParts: (key, uploadId, signal) => call("parts of", [key], signal, () => memory.listParts(key, uploadId, never)),
    completeUpload: (key, uploadId, parts, signal) =>
      call("complete", [key], signal, () =>
        bucket.write(key, observer(), () => memory.completeUpload(key, uploadId, parts, never)),
      ),
    abortUpload: (key, uploadId, signal) =>
      call("abort", [key], signal, () => memory.abortUpload(key, uploadId, never)),
    listUploads: (prefix, signal) => call("uploads of", [prefix], signal, () => memory.listUploads(prefix, never)),
    close: async () => undefined,
  };
}

async function send<Result>(
  link: Surroundings & RemoteRequest,
  signal: AbortSignal,
  request: () => Promise<Result>,
): Promise<Result> {
  const { timeline, trace, bucket, process, verb, keys } = link;
  const { random, delayMs } = bucket;
  signal.throwIfAborted();
  const { promise, resolve, reject } = Promise.withResolvers<Result>();
  const travelMs = () => Math.min(random.skewed(delayMs), maxLateMs);
  const respond = (settle: () => void) => timeline.after(travelMs(), () => process.run(settle));
  const onArrival = link.watch(link);
  const arrive = () => {
    trace.record("remote", bucket.name, link.label + process.node, verb, keys.join());
    onArrival?.();
    request().then(
      (result) => respond(() => resolve(result)),
      (error: unknown) => respond(() => reject(error)),
    );
  };
  const giveUp = () => reject(new DepositoError("remote-unreachable", "the remote did not respond in time"));
  const isLate = random.happens(bucket.lateShare);
  if (Number.isFinite(delayMs)) {
    const atMs = timeline.nowMs + (isLate ? random.between(1000, maxLateMs) : travelMs());
    bucket.lastArrivalMs = Math.max(bucket.lastArrivalMs, atMs);
    timeline.at(atMs, arrive);
  }
  // The connection of a late request breaks, so that its sender goes on while it is still under way.
  const cancel = process.clock.after(isLate ? random.between(10, 1000) : remoteDeadlineMs, giveUp);
  const onAbort = () => reject(signal.reason);
  signal.addEventListener("abort", onAbort);
  try {
    return await promise;
  } finally {
    cancel();
    signal.removeEventListener("abort", onAbort);
  }
}

/** A response may fail after some of its bytes. */
async function readAll(store: RemoteStore, key: string, range: ByteSpan | undefined) {
  const chunks: Uint8Array[] = [];
  try {
    for await (const chunk of store.get(key, range, new AbortController().signal)) chunks.push(chunk);
    return { chunks, error: undefined };
  } catch (error) {
    if (!(error instanceof DepositoError)) throw error;
    return { chunks, error };
  }
}
