/**
 * The interface that each benchmarked system (deposito, MinIO, SeaweedFS, etcd) implements, and the HTTP helpers that
 * they share.
 */

import { randomBytes } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";

/** The raw bytes of an HTTP request. */
export type Request = readonly Uint8Array[];

export interface Part {
  readonly bytes: Buffer;
  /** In hex. */
  readonly sha256: string;
  /** In Base64. */
  readonly crc64: string;
}

/** How a client sends the parts of an upload. */
export interface PartSchedule {
  readonly concurrency: number;
  /** A part does not start before the earlier parts would have arrived at this rate. */
  readonly bytesPerSecond: number;
}

export interface CommandLine {
  readonly words: readonly [program: string, ...args: string[]];
  readonly environment: Readonly<Record<string, string>>;
}

/** A running storage system on this machine. It syncs each file before it responds. */
export interface System {
  readonly name: string;
  /** The URLs for clients. */
  readonly urls: readonly string[];
  /** In a cluster of deposito or MinIO, in the order of `urls`. */
  readonly pids: readonly number[];
  /** Returns the leader's index in `urls`. Undefined if the system has no leader. */
  readonly findLeader?: () => Promise<number>;
  /** The largest file that the system accepts. */
  readonly maxBytes: number;
  readonly deposit: (name: string, bytes: Buffer) => Request;
  readonly retrieve: (name: string) => Request;
  /** Adds a user, and returns `retrieve` for the user's own key or for a temporary one. */
  readonly retrieveAsUser?: (key: "own" | "temporary") => Promise<System["retrieve"]>;
  /** Whether it has `encryptedBucket`. */
  readonly hasKey?: boolean;
  /** Lists the next 1,000 names in a folder. */
  readonly list: (folder: string, after: string) => Request;
  /** Reads the bytes `[start, end)` of a file. */
  readonly retrieveRange?: (name: string, start: number, end: number) => Request;
  /** Lists the subfolders of a top-level folder. */
  readonly listFolders?: (folder: string) => Request;
  /** Undefined if the system has no replica count per file. */
  readonly changeCount?: (name: string, replicas: number) => Request;
  /** Creates an S3 multipart upload and sends its parts. Returns the function that completes it. */
  readonly uploadParts?: (name: string, parts: readonly Part[], schedule: PartSchedule) => Promise<() => Promise<void>>;
  /** The program, arguments and variables with which the system's own CLI lists a folder. */
  readonly listCommand?: (folder: string) => CommandLine;
  /** Uploads a local folder with the system's own CLI. */
  readonly putFolder?: (folder: string, prefix: string) => Promise<void>;
}

/** How a server is started, if not with its defaults. */
export interface ServerSettings {
  readonly certsDir?: string;
  /** With a key, the server encrypts the files of `encryptedBucket` by the bucket's default (SSE-S3). */
  readonly hasKey?: boolean;
  /** Such as `256MiB`. The server is told of this limit, but nothing enforces it. */
  readonly memoryLimit?: string;
  /** Random by default. */
  readonly rootPassword?: string;
  /** For the Node that runs deposito, such as `--cpu-prof`. */
  readonly nodeFlags?: readonly string[];
}

export const encryptedBucket = "encrypted";

/** The variable that gives either server its key. */
export function keyEnvironment({ hasKey }: ServerSettings): Readonly<Record<string, string>> {
  return hasKey === true ? { MINIO_KMS_SECRET_KEY: `bench:${randomBytes(32).toString("base64")}` } : {};
}

export const pageLimit = 1000;

export function requestOf(
  method: string,
  path: string,
  fields: Readonly<Record<string, string>>,
  body: Buffer = Buffer.alloc(0),
): Request {
  const lines = Object.entries({ host: "bench", ...fields, "content-length": `${body.length}` });
  const head = `${method} ${path} HTTP/1.1\r\n${lines.map(([name, value]) => `${name}: ${value}\r\n`).join("")}\r\n`;
  return [Buffer.from(head, "latin1"), body];
}

const startTimeoutMs = 60_000;
const pollMs = 100;

/**
 * Retries until the request succeeds, because a starting system refuses first connections and then requests.
 * @throws after a minute.
 */
export async function fetchWhenReady(
  url: string,
  options: RequestInit = {},
  timeoutMs = startTimeoutMs,
): Promise<string> {
  const deadlineMs = performance.now() + timeoutMs;
  for (;;) {
    const response = await fetch(url, options).catch((error: unknown) => error as Error);
    if (response instanceof Response && response.ok) return await response.text();
    const reason =
      response instanceof Response ? `${response.status} ${await response.text()}` : String(response.cause);
    if (performance.now() > deadlineMs) throw new Error(`${url} did not become ready: ${reason}`);
    await delay(pollMs);
  }
}
