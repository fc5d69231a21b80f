import { setTimeout as delay } from "node:timers/promises";

/** A request as it goes over the wire. */
export type Request = readonly Uint8Array[];

export interface Part {
  readonly bytes: Buffer;
  /** In hex. */
  readonly sha256: string;
}

/** A system that syncs its files before it responds, in processes of its own on this machine. */
export interface System {
  readonly name: string;
  /** The URLs for clients. */
  readonly urls: readonly string[];
  readonly pids: readonly number[];
  /** The largest file that it takes. */
  readonly maxBytes: number;
  readonly deposit: (name: string, bytes: Buffer) => Request;
  readonly retrieve: (name: string) => Request;
  /** The next thousand names of a folder. */
  readonly list: (folder: string, after: string) => Request;
  /** Undefined where the number of copies is not each file's own. */
  readonly changeCount?: (name: string, replicas: number) => Request;
  /** A multipart upload of S3, from its creation to its completion. */
  readonly uploadInParts?: (name: string, parts: readonly Part[]) => Promise<void>;
  /** Runs the system's own command for a folder of this machine. */
  readonly putFolder?: (folder: string, prefix: string) => Promise<void>;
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

/** Asks until the answer is a success: a system that starts refuses connections, then requests. @throws after a minute. */
export async function fetchWhenReady(url: string, options: RequestInit = {}): Promise<string> {
  const deadlineMs = performance.now() + startTimeoutMs;
  for (;;) {
    const response = await fetch(url, options).catch((error: unknown) => error as Error);
    if (response instanceof Response && response.ok) return await response.text();
    const reason =
      response instanceof Response ? `${response.status} ${await response.text()}` : String(response.cause);
    if (performance.now() > deadlineMs) throw new Error(`${url} does not start: ${reason}`);
    await delay(pollMs);
  }
}
