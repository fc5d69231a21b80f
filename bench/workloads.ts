/**
 * The workloads of `npm run bench`: deposits, retrievals, listings and replica-count changes, with various file sizes
 * and numbers of clients.
 */

import { execFile } from "node:child_process";
import { randomBytes, randomUUID } from "node:crypto";
import { existsSync, mkdtempSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { Connection } from "./load/connection.ts";
import { type Outcome, repeat, run } from "./load/run.ts";
import { makeSmallFiles } from "./small-files.ts";
import { partOf } from "./systems/s3.ts";
import { encryptedBucket, type Part, type PartSchedule, type Request, type System } from "./systems/system.ts";
import { exitedChildrenCpuMs } from "./usage.ts";

/**
 * Runs for about `seconds`. The first outcome is the one reported; the others belong to background clients.
 * `commandCpuMs` is reported instead of the servers' processor time.
 */
export type Measurement = (seconds: number) => Promise<readonly (Outcome & { readonly commandCpuMs?: number })[]>;

export interface Workload {
  readonly title: string;
  /** The other systems to compare with. Every workload is also used to compare two checkouts of deposito. */
  readonly peers: readonly Peer[];
  /** Stores the files that the workload needs. Returns undefined if the system does not support the operation. */
  readonly prepare: (system: System, scratchFolder: string) => Promise<Measurement | undefined>;
}

/** etcd runs the same workloads as SeaweedFS. */
export type Peer = "MinIO" | "MinIO with TLS" | "MinIO with a key" | "MinIO on a hard disk" | "SeaweedFS";

type Operation = (system: System) => Promise<(() => Request) | undefined>;

const [kib, mib] = [1024, 1024 * 1024];
const smallBytes = 1024;
const largeBytes = 16 * 1024 * 1024;
const hugeBytes = 256 * 1024 * 1024;
const [partBytes, partCount] = [8 * 1024 * 1024, 16];
const concurrentParts: PartSchedule = { concurrency: 4, bytesPerSecond: Infinity };
const pacedParts: PartSchedule = { concurrency: 1, bytesPerSecond: 64 * mib };
const smallFiles = 2000;
const largeFiles = 8;
const [tableFiles, tableFileBytes, footerBytes, columnBytes] = [60, 800_000, 16 * kib, 196_000];
const folderFiles = 10_000;
/** A prime, so that files are read in an order that no cache predicts. */
const stride = 7919;
const storeAttempts = 5;

const depositNew =
  (sizeBytes: number): Operation =>
  async (system) =>
    sizeBytes > system.maxBytes ? undefined : newFiles(system, sizeBytes);
const depositSmall = depositNew(smallBytes);

/** A store in use has its 256 directories of large blobs. Creating one costs a journal commit. */
const depositIntoUsedStore: Operation = async (system) => {
  await store(system, (at) => nameOf("large/used", at), 300 * kib, 768);
  return await depositNew(mib)(system);
};

/** Overwrites a fixed set of files, so that the disk has space for all rounds. */
const replace =
  (sizeBytes: number, files: number): Operation =>
  async (system) =>
    sizeBytes > system.maxBytes
      ? undefined
      : counted((at) => system.deposit(nameOf(`replaced/${sizeBytes}`, at % files), contentOf(sizeBytes, at)));

const retrieveSmall: Operation = async (system) => storedSmallFiles(system);

const retrieveAsUser =
  (key: "own" | "temporary"): Operation =>
  async (system) => {
    const get = await system.retrieveAsUser?.(key);
    return get && (await retrieveSmall({ ...system, retrieve: get }));
  };

const retrieve =
  (sizeBytes: number, files: number): Operation =>
  async (system) => {
    if (sizeBytes > system.maxBytes) return undefined;
    await store(system, (at) => nameOf(`large/${sizeBytes}`, at), sizeBytes, files);
    return counted((at) => system.retrieve(nameOf(`large/${sizeBytes}`, (at * stride) % files)));
  };

/** The ranges begin inside blocks, as those of a Parquet reader or a video player do. */
const retrieveRanges =
  (sizeBytes: number): Operation =>
  async (system) => {
    const { retrieveRange } = system;
    if (retrieveRange === undefined) return undefined;
    const name = `large/ranges-${sizeBytes}`;
    await store(system, () => name, hugeBytes, 1);
    return counted((at) => {
      const start = (at * stride * stride) % (hugeBytes - sizeBytes);
      return retrieveRange(name, start, start + sizeBytes);
    });
  };

const listFolders =
  (parent: string, folders: number, filesEach: number): Operation =>
  async (system) => {
    const { listFolders: request } = system;
    if (request === undefined) return undefined;
    await store(system, (at) => nameOf(`${parent}/${at % folders}`, at), smallBytes, folders * filesEach);
    return () => request(parent);
  };

/** Starts in the first half of the files, so that every page is full. */
const list: Operation = async (system) =>
  counted((at) => system.list("small", numberText((at * stride) % (smallFiles / 2))));

/** All files get two replicas, then three again, and so on. */
const changeCounts: Operation = async ({ changeCount }) =>
  changeCount && counted((at) => changeCount(nameOf("small", at % smallFiles), 2 + (Math.floor(at / smallFiles) % 2)));

/** Runs the operation on files in the bucket that encrypts them. */
const encrypted =
  (operation: Operation): Operation =>
  async (system) => {
    const { hasKey, deposit, retrieve: get, retrieveRange } = system;
    if (hasKey !== true || retrieveRange === undefined) return undefined;
    return await operation({
      ...system,
      deposit: (name, bytes) => deposit(`${encryptedBucket}/${name}`, bytes),
      retrieve: (name) => get(`${encryptedBucket}/${name}`),
      retrieveRange: (name, start, end) => retrieveRange(`${encryptedBucket}/${name}`, start, end),
    });
  };

const all: readonly Peer[] = ["MinIO", "SeaweedFS"];
const minio: readonly Peer[] = ["MinIO"];
const alsoWithTls: readonly Peer[] = ["MinIO", "MinIO with TLS"];
const onHardDisk: readonly Peer[] = ["MinIO on a hard disk"];
const withKey: readonly Peer[] = ["MinIO with a key"];

/** `storeSmallFiles` must run before any of these. */
export const workloads: readonly Workload[] = [
  { title: "deposit 1 KiB, 1 client", peers: [...all, ...onHardDisk], prepare: clients([1, depositSmall]) },
  { title: "deposit 1 KiB, 64 clients", peers: [...all, ...onHardDisk], prepare: clients([64, depositSmall]) },
  { title: "deposit 200 KiB, 1 client", peers: onHardDisk, prepare: clients([1, depositNew(200 * kib)]) },
  { title: "deposit 1 MiB, 1 client", peers: onHardDisk, prepare: clients([1, depositIntoUsedStore]) },
  { title: "deposit 64 KiB, 16 clients", peers: minio, prepare: clients([16, replace(64 * kib, 1000)]) },
  { title: "deposit 1 MiB, 16 clients", peers: alsoWithTls, prepare: clients([16, replace(mib, 128)]) },
  {
    title: "deposit 10 MiB, 4 clients",
    peers: [...alsoWithTls, ...withKey],
    prepare: clients([4, replace(10 * mib, largeFiles)]),
  },
  {
    title: "deposit 10 MiB encrypted, 4 clients",
    peers: withKey,
    prepare: clients([4, encrypted(replace(10 * mib, largeFiles))]),
  },
  { title: "deposit 16 MiB, 4 clients", peers: ["SeaweedFS"], prepare: clients([4, replace(largeBytes, largeFiles)]) },
  { title: "deposit 256 MiB, 1 client", peers: [], prepare: clients([1, replace(hugeBytes, 1)]) },
  {
    title: "deposit 256 MiB encrypted, 1 client",
    peers: withKey,
    prepare: clients([1, encrypted(replace(hugeBytes, 1))]),
  },
  { title: "128 MiB in 16 parts, 4 at a time", peers: [...alsoWithTls, ...withKey], prepare: uploadInParts() },
  {
    title: "128 MiB in 16 parts encrypted, 4 at a time",
    peers: withKey,
    prepare: uploadInParts({ isEncrypted: true }),
  },
  {
    title: "128 MiB in 16 parts, paced (latency of the completion)",
    peers: ["MinIO with TLS"],
    prepare: uploadInParts({ isPaced: true }),
  },
  {
    title: "10 MiB written and read at once (latency of the read)",
    peers: minio,
    prepare: readAfterWrite(10 * mib),
  },
  { title: "`deposito put` of 10,000 small files", peers: [], prepare: putFolder },
  { title: "retrieve 1 KiB, 64 clients", peers: all, prepare: clients([64, retrieveSmall]) },
  {
    title: "retrieve 1 KiB with a user's key, 64 clients",
    peers: minio,
    prepare: clients([64, retrieveAsUser("own")]),
  },
  {
    title: "retrieve 1 KiB with a temporary key, 64 clients",
    peers: minio,
    prepare: clients([64, retrieveAsUser("temporary")]),
  },
  { title: "retrieve 64 KiB, 16 clients", peers: minio, prepare: clients([16, retrieve(64 * kib, 1000)]) },
  { title: "retrieve 1 MiB, 16 clients", peers: alsoWithTls, prepare: clients([16, retrieve(mib, 64)]) },
  {
    title: "retrieve 10 MiB, 4 clients",
    peers: [...alsoWithTls, ...withKey],
    prepare: clients([4, retrieve(10 * mib, largeFiles)]),
  },
  {
    title: "retrieve 10 MiB encrypted, 4 clients",
    peers: withKey,
    prepare: clients([4, encrypted(retrieve(10 * mib, largeFiles))]),
  },
  {
    title: "retrieve 16 MiB, 4 clients",
    peers: ["SeaweedFS"],
    prepare: clients([4, retrieve(largeBytes, largeFiles)]),
  },
  {
    title: "ranges of 64 KiB, 16 clients",
    peers: [...minio, ...withKey],
    prepare: clients([16, retrieveRanges(64 * kib)]),
  },
  {
    title: "ranges of 64 KiB encrypted, 16 clients",
    peers: withKey,
    prepare: clients([16, encrypted(retrieveRanges(64 * kib))]),
  },
  { title: "ranges of 1 MiB, 16 clients", peers: minio, prepare: clients([16, retrieveRanges(mib)]) },
  { title: "a column of 60 Parquet files, 1 client", peers: minio, prepare: scanColumn },
  { title: "list 200 folders, 8 clients", peers: minio, prepare: clients([8, listFolders("tree", 200, 5)]) },
  { title: "list 100 full folders, 8 clients", peers: minio, prepare: clients([8, listFolders("full", 100, 100)]) },
  { title: "list 1,000 files, 8 clients", peers: all, prepare: clients([8, list]) },
  { title: "`ls` of 10 files (processor time of the command)", peers: minio, prepare: listByCommand },
  { title: "change replica counts, 16 clients", peers: [], prepare: clients([16, changeCounts]) },
  {
    title: "64 clients retrieve while 16 change replica counts",
    peers: [],
    prepare: clients([64, retrieveSmall], [16, changeCounts]),
  },
];

/** These run in this order on a system that has just started, and take as long as their requests do. */
export const firstWorkloads: readonly Workload[] = [
  { title: "the first 100 deposits of 1 KiB, 1 client", peers: all, prepare: firstRequests(100, 1, depositSmall) },
  {
    title: "the first 12 deposits of 10 MiB, 4 clients",
    peers: alsoWithTls,
    prepare: firstRequests(12, 4, depositNew(10 * mib)),
  },
];

/** Writes of new files, and reads of those from `storeSmallFiles`, none of them twice in 2,000 requests. */
export function smallRequests(system: System): readonly { readonly title: string; readonly request: () => Request }[] {
  return [
    { title: "deposit 1 KiB", request: newFiles(system, smallBytes) },
    { title: "retrieve 1 KiB", request: storedSmallFiles(system) },
  ];
}

/** Deposits the files that are retrieved, listed and changed. */
export function storeSmallFiles(system: System): Promise<void> {
  return store(system, (at) => nameOf("small", at), smallBytes, smallFiles);
}

function clients(...groups: readonly (readonly [count: number, Operation])[]): Workload["prepare"] {
  return async (system) => {
    const loads: ((seconds: number) => Promise<Outcome>)[] = [];
    for (const [count, operation] of groups) {
      const request = await operation(system);
      if (request === undefined) return undefined;
      loads.push((seconds) => run({ urls: system.urls, clients: count, seconds, request }));
    }
    return (seconds) => Promise.all(loads.map((load) => load(seconds)));
  };
}

function firstRequests(maxRequests: number, clientCount: number, operation: Operation): Workload["prepare"] {
  return async (system) => {
    const request = await operation(system);
    if (request === undefined) return undefined;
    return async () => [
      await run({ urls: system.urls, clients: clientCount, seconds: Infinity, maxRequests, request }),
    ];
  };
}

/** One client reads each file from the node that has just acknowledged it. A write need not leave it in the page cache. */
function readAfterWrite(sizeBytes: number): Workload["prepare"] {
  return async ({ urls, deposit, retrieve: get }) => {
    let number = 0;
    const job = async (resetLatency: () => void) => {
      const name = nameOf("replaced/read-at-once", ++number % largeFiles);
      const connection = await Connection.open(urls[number % urls.length] ?? "");
      await connection.send(deposit(name, contentOf(sizeBytes, number)));
      resetLatency();
      await connection.send(get(name));
      connection.close();
    };
    return async (seconds) => [await repeat(seconds, job)];
  };
}

let parts: readonly Part[] | undefined;

/** The latency of a paced upload is that of its completion alone, because the pace decides the rest. */
function uploadInParts({ isEncrypted = false, isPaced = false } = {}): Workload["prepare"] {
  const name = `${isEncrypted ? encryptedBucket : "parts"}/${isPaced ? "paced" : "concurrent"}`;
  return async ({ uploadParts, hasKey }) => {
    if (uploadParts === undefined || (isEncrypted && hasKey !== true)) return undefined;
    parts ??= Array.from({ length: partCount }, (_, at) => partOf(contentOf(partBytes, at)));
    let order = parts;
    const job = async (resetLatency: () => void) => {
      order = [...order.slice(1), ...order.slice(0, 1)]; // so that the file differs from the one that it replaces
      const complete = await uploadParts(name, order, isPaced ? pacedParts : concurrentParts);
      if (isPaced) resetLatency();
      await complete();
    };
    return async (seconds) => [await repeat(seconds, job)];
  };
}

/**
 * Sends DuckDB's requests for a query of one column: a listing, and then each file's footer and that column, with a new
 * connection for each file.
 */
async function scanColumn(system: System): Promise<Measurement | undefined> {
  const { retrieveRange, urls } = system;
  if (retrieveRange === undefined) return undefined;
  await store(system, (at) => nameOf("table", at), tableFileBytes, tableFiles);
  const send = async (url: string, requests: readonly Request[]) => {
    const request = (at: number) => requests[at] ?? [];
    const { failures } = await run({
      urls: [url],
      clients: 1,
      seconds: Infinity,
      maxRequests: requests.length,
      request,
    });
    if (failures[0] !== undefined) throw new Error(failures[0].reason);
  };
  const job = async () => {
    await send(urls[0] ?? "", [system.list("table", "0")]);
    for (let at = 0; at < tableFiles; at++)
      await send(urls[at % urls.length] ?? "", [
        retrieveRange(nameOf("table", at), tableFileBytes - footerBytes, tableFileBytes),
        retrieveRange(nameOf("table", at), columnBytes, 2 * columnBytes),
      ]);
  };
  return async (seconds) => [await repeat(seconds, job)];
}

/** Measures the start of the system's own CLI. The warm-up fills its caches, which are in a new home folder. */
async function listByCommand(system: System, scratchFolder: string): Promise<Measurement | undefined> {
  if (system.listCommand === undefined) return undefined;
  await store(system, (at) => nameOf("new/listed", at), smallBytes, 10);
  const {
    words: [program, ...args],
    environment,
  } = system.listCommand("new/listed");
  const env = { PATH: process.env["PATH"], HOME: mkdtempSync(join(scratchFolder, "home-")), ...environment };
  const job = async () => {
    const { stdout } = await promisify(execFile)(program, args, { env });
    if (!stdout.includes(numberText(9))) throw new Error("the listing is incomplete");
  };
  return async (seconds) => {
    const beforeMs = exitedChildrenCpuMs();
    const outcome = await repeat(seconds, job);
    return [{ ...outcome, commandCpuMs: exitedChildrenCpuMs() - beforeMs }];
  };
}

async function putFolder({ putFolder: put }: System, scratchFolder: string): Promise<Measurement | undefined> {
  if (put === undefined) return undefined;
  const folder = join(scratchFolder, "folder");
  if (!existsSync(folder)) makeSmallFiles(folder, folderFiles);
  return async () => [await repeat(0, () => put(folder, `put/${randomUUID().slice(0, 8)}/`))];
}

/** @throws if a file fails on every attempt. */
async function store(
  system: System,
  name: (number: number) => string,
  sizeBytes: number,
  files: number,
): Promise<void> {
  let missing = Array.from({ length: files }, (_, at) => at);
  for (let attempt = 1; missing.length > 0; attempt++) {
    const numbers = missing;
    const request = (at: number) => system.deposit(name(numbers[at] ?? 0), contentOf(sizeBytes, numbers[at] ?? 0));
    const clientCount = sizeBytes > smallBytes ? 4 : 32;
    const load = { urls: system.urls, clients: clientCount, seconds: Infinity, maxRequests: numbers.length, request };
    const { failures } = await run(load);
    if (failures.length > 0 && attempt === storeAttempts)
      throw new Error(`${system.name} failed to store files: ${failures[0]?.reason}`);
    missing = failures.map(({ number }) => numbers[number] ?? 0);
  }
}

function newFiles(system: System, sizeBytes: number): () => Request {
  const folder = `new/${randomUUID().slice(0, 8)}`;
  return counted((at) => system.deposit(nameOf(folder, at), contentOf(sizeBytes, at)));
}

function storedSmallFiles(system: System): () => Request {
  return counted((at) => system.retrieve(nameOf("small", (at * stride) % smallFiles)));
}

function counted(request: (number: number) => Request): () => Request {
  let number = 0;
  return () => request(number++);
}

function nameOf(folder: string, number: number): string {
  return `${folder}/${numberText(number)}`;
}

function numberText(number: number): string {
  return String(number).padStart(8, "0");
}

const bases = new Map<number, Buffer>();

/** Returns different bytes for each number, so that no system already has the content. */
function contentOf(sizeBytes: number, number: number): Buffer {
  const base = bases.get(sizeBytes) ?? randomBytes(sizeBytes);
  bases.set(sizeBytes, base);
  const content = Buffer.from(base);
  content.writeUInt32LE(number);
  return content;
}
