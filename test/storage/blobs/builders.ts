/** Builds, writes and reads test blobs, and provides other small helpers for the blob store tests. */

import assert from "node:assert/strict";
import { hash, randomBytes } from "node:crypto";
import { readdirSync, readlinkSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type ErrorCode, hasCode } from "../../../node/base/errors.ts";
import { newBlobId, type Sha256 } from "../../../node/base/ids.ts";
import type { BlobInfo } from "../../../node/catalog/model/types.ts";
import type { BlobStore } from "../../../node/storage/types.ts";

/** A blob before it is stored. */
export interface TestBlob {
  readonly info: BlobInfo;
  readonly bytes: Buffer;
}

/** A blob with a new id and the given bytes, or the given number of random bytes. */
export function blobOf(content: Buffer | number): TestBlob {
  const bytes = typeof content === "number" ? randomBytes(content) : content;
  const sha256 = hash("sha256", bytes, "hex") as Sha256;
  return { info: { blobId: newBlobId(), sizeBytes: bytes.length, sha256 }, bytes };
}

/** Streams a blob into the store in chunks of `chunkBytes`. */
export async function stream(store: BlobStore, { info, bytes }: TestBlob, chunkBytes = 100_000) {
  const writer = await store.stage(info.blobId, info.sizeBytes);
  for (let at = 0; at < bytes.length; at += chunkBytes) await writer.write(bytes.subarray(at, at + chunkBytes));
  return await writer.commit(info);
}

/** The bytes of a range, or of the whole blob. */
export async function readBack(store: BlobStore, blobId: BlobInfo["blobId"], range?: { start: number; end: number }) {
  const reader = await store.open(blobId);
  const chunks: Uint8Array[] = [];
  for await (const chunk of reader.read(range ?? { start: 0, end: reader.blob.sizeBytes })) chunks.push(chunk);
  return Buffer.concat(chunks);
}

/** Creates a temporary directory and returns it with a function that removes it. */
export async function temporaryFolder(): Promise<{ path: string; remove: () => Promise<void> }> {
  const path = await mkdtemp(join(tmpdir(), "deposito-blobs-"));
  return { path, remove: () => rm(path, { recursive: true, force: true }) };
}

/** The number of files under `folder` that this process has open; undefined except on Linux. */
export function openFilesBelow(folder: string): number | undefined {
  if (process.platform !== "linux") return undefined;
  return readdirSync("/proc/self/fd").filter((fd) => {
    try {
      return readlinkSync(`/proc/self/fd/${fd}`).startsWith(folder);
    } catch {
      return false; // the descriptor used to list /proc/self/fd, which is closed by now
    }
  }).length;
}

/** Asserts that `call` rejects with the error code `code`. */
export async function rejectsWith(code: ErrorCode, call: Promise<unknown>): Promise<void> {
  await assert.rejects(call, (error: unknown) => {
    if (!hasCode(error, code)) throw error;
    return true;
  });
}
