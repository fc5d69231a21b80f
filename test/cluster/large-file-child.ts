/**
 * The child process of large-file.test.ts. It runs one transfer with only the client library loaded, so that its peak
 * memory can be measured.
 */

import { once } from "node:events";
import { DepositoClient } from "../../client/index.ts";
import { pseudoBytes } from "../client/support/pseudo-bytes.ts";

/** The transfer to run, passed as JSON in the first argument. */
export interface Transfer {
  readonly direction: "put" | "get";
  readonly endpoints: readonly string[];
  readonly clientId: string;
  readonly secret: string;
  readonly sizeBytes: number;
}

/** What the process reports to its parent when it finishes. */
export interface TransferReport {
  readonly sizeBytes: number;
  readonly sha256: string;
  readonly retries: number;
  readonly peakMiB: number;
}

const name = "large";
const transfer = JSON.parse(process.argv[2] ?? "") as Transfer;
let retries = 0;
const client = new DepositoClient({ ...transfer, retry: { onRetry: () => retries++ } });

/** The first time it is halfway through, the process notifies its parent and waits for a reply. */
let hasReportedHalf = false;
async function* pauseAtHalf(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let bytes = 0;
  for await (const chunk of chunks) {
    yield chunk;
    bytes += chunk.byteLength;
    if (bytes < transfer.sizeBytes / 2 || hasReportedHalf) continue;
    hasReportedHalf = true;
    process.send?.("half");
    await once(process, "message");
  }
}

async function put(): Promise<{ readonly sizeBytes: number; readonly sha256: string }> {
  const { sizeBytes } = transfer;
  const open = () => pauseAtHalf(pseudoBytes(sizeBytes));
  const { size, sha256 } = await client.put(name, open, { replicas: 2, size: sizeBytes });
  return { sizeBytes: size, sha256 };
}

async function get(): Promise<{ readonly sizeBytes: number; readonly sha256: string }> {
  const { stream, sha256 } = await client.get(name);
  let sizeBytes = 0;
  for await (const chunk of pauseAtHalf(stream)) sizeBytes += chunk.byteLength;
  return { sizeBytes, sha256 }; // the library has verified any stream that ends without an error
}

const done = await (transfer.direction === "put" ? put() : get());
const report: TransferReport = { ...done, retries, peakMiB: process.resourceUsage().maxRSS / 1024 };
process.send?.(report);
process.disconnect?.();
