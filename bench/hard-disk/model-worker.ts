/**
 * A worker thread that serves one file over the kernel's FUSE protocol (`linux/fuse.h`), as slowly as a hard disk would.
 * The disk does one thing at a time and has a write cache, so a journal commit costs two flushes. Reads are not delayed.
 */

import fs from "node:fs";
import { workerData } from "node:worker_threads";

export interface ModelOptions {
  /** The descriptor of `/dev/fuse`. */
  readonly fuse: number;
  /** The file that has the disk's content. */
  readonly image: string;
}

const flushMs = 8;
/** For each further place that a flush writes to. */
const placeMs = 2;
const nearBytes = 128 << 10;
const bytesPerMs = (150 << 20) / 1000;
const maxRequestBytes = 1 << 20;

const { fuse, image } = workerData as ModelOptions;
const fd = fs.openSync(image, "r+");
const request = Buffer.alloc(2 * maxRequestBytes);
const never = new Int32Array(new SharedArrayBuffer(4));
const cached: { readonly start: number; readonly end: number }[] = [];
let freeAtMs = 0;

const offsetOf = (): number => Number(request.readBigUInt64LE(48));
const sizeOf = (): number => request.readUInt32LE(56);

/** A structure of 32-bit words, of which only the given ones are set. */
function words(count: number, values: Readonly<Record<number, number>> = {}): Uint8Array {
  return new Uint8Array(Object.assign(new Uint32Array(count), values).buffer);
}

function spend(durationMs: number): void {
  freeAtMs = Math.max(freeAtMs, performance.now()) + durationMs;
  // A shorter wait would take longer than asked, so it is added to the next one.
  if (freeAtMs - performance.now() > 0.2) Atomics.wait(never, 0, 0, freeAtMs - performance.now());
}

function attributes(): Uint8Array {
  const { size } = fs.fstatSync(fd);
  const [validSeconds, inode, sizeLow, sizeHigh, mode, links] = [0, 4, 6, 7, 19, 20];
  const sizes = { [sizeLow]: size % 2 ** 32, [sizeHigh]: Math.floor(size / 2 ** 32) };
  return words(26, { [validSeconds]: 86_400, [inode]: 1, ...sizes, [mode]: 0o100600, [links]: 1 });
}

function read(): Uint8Array {
  const bytes = Buffer.alloc(sizeOf());
  return bytes.subarray(0, fs.readSync(fd, bytes, 0, bytes.length, offsetOf()));
}

function write(): Uint8Array {
  const [start, sizeBytes] = [offsetOf(), sizeOf()];
  fs.writeSync(fd, request, 80, sizeBytes, start);
  cached.push({ start, end: start + sizeBytes });
  spend(sizeBytes / bytesPerMs);
  return words(2, { 0: sizeBytes });
}

function flush(): Uint8Array {
  const writes = cached.splice(0).sort((one, other) => one.start - other.start);
  const moves = writes.filter(({ start }, at) => Math.abs(start - (writes[at - 1]?.end ?? start)) > nearBytes);
  if (writes.length > 0) spend(flushMs + placeMs * moves.length);
  return words(0);
}

const bypassesPageCache = 1;
const takesLargeWrites = (1 << 5) | (1 << 22);
/** By operation code. */
const operations: Readonly<Record<number, () => Uint8Array>> = {
  3: attributes,
  4: attributes,
  14: () => words(4, { 2: bypassesPageCache }), // open
  15: read,
  16: write,
  17: () => words(20), // statfs
  18: () => words(0), // release
  20: flush,
  26: () => words(16, { 0: 7, 1: 31, 3: takesLargeWrites, 5: maxRequestBytes, 7: maxRequestBytes >> 12 }), // init
};
/** Forget, interrupt and batch forget. */
const unanswered = new Set([2, 36, 42]);
const notImplemented = -38;

function serveRequest(): void {
  fs.readSync(fuse, request);
  const code = request.readUInt32LE(4);
  if (unanswered.has(code)) return;
  const body = operations[code]?.();
  const header = words(4, { 0: 16 + (body?.length ?? 0), 1: body === undefined ? notImplemented : 0 });
  request.copy(header, 8, 8, 16); // the request's id
  fs.writevSync(fuse, [header, body ?? words(0)]);
}

for (let isMounted = true; isMounted;) {
  try {
    serveRequest();
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    // ENODEV follows the unmount, and ENOENT an interrupted request.
    if (code === "ENODEV") isMounted = false;
    else if (code !== "EINTR" && code !== "ENOENT") throw error;
  }
}
