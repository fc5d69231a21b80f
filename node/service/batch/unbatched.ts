/**
 * Runs the items of a batch request through the single-file operations. `batch-operations.ts` uses these adapters for
 * every item, and falls back to `unbatchedOperations` if the cluster's level does not support batch commands.
 */

import { DepositoError } from "../../base/errors.ts";
import type { Preconditions } from "../../catalog/commands/command-types.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { Body, FileOperations } from "../request/file-requests.ts";
import type { DepositResult, RequestContext } from "../types.ts";
import type { BatchContext, BatchOperations, ChangeResult, FileChange, ItemResult, SmallDeposit } from "./types.ts";

/** Proposes each change as its own log entry. The changes run concurrently, so they still share Raft round trips. */
export function unbatchedOperations(service: FileOperations): BatchOperations {
  return {
    depositBatch: (context, files) =>
      settleEach(files, (file) => depositOne(service, contextForFile(context, "deposit", file), file)),
    changeBatch: (context, changes) =>
      settleEach(changes, (change) => changeOne(service, contextForFile(context, change.type, change), change)),
  };
}

/**
 * Runs all items concurrently. Expected failures become results; a client disconnect and all other errors are thrown.
 */
export async function settleEach<Item, Value>(
  items: readonly Item[],
  run: (item: Item) => Promise<Value>,
): Promise<readonly ItemResult<Value>[]> {
  return await Promise.all(
    items.map(async (item) => {
      try {
        return { value: await run(item) };
      } catch (error) {
        if (!(error instanceof DepositoError) || error.code === "upload-aborted") throw error;
        return { refusal: error };
      }
    }),
  );
}

export async function depositOne(
  service: FileOperations,
  context: RequestContext,
  { bytes, declaredSha256, ...file }: SmallDeposit,
): Promise<DepositResult> {
  return await service.deposit({
    ...context,
    ...file,
    declaredBytes: bytes.length,
    declaredSha256,
    body: bodyOf(bytes),
    expectsContinue: false,
    sendContinue: () => undefined,
  });
}

function bodyOf(bytes: Uint8Array): Body {
  return {
    takeBuffered: () => bytes,
    async *[Symbol.asyncIterator]() {
      yield bytes;
    },
  };
}

export async function changeOne(
  service: FileOperations,
  context: RequestContext,
  change: FileChange,
): Promise<ChangeResult> {
  switch (change.type) {
    case "deposit":
      return await depositWithoutBytes(service, context, change);
    case "edit":
      return { type: "edited", record: await service.edit({ ...context, ...change }) };
    case "remove": {
      const request = { ...context, ...change.preconditions, needsNoFile: change.needsNoFile };
      return { type: "removed", ...(await service.remove(change.name, request)) };
    }
  }
}

/** Signals that a deposit by digest tried to read its body. */
class BytesNeededError extends Error {}

async function depositWithoutBytes(
  service: FileOperations,
  context: RequestContext,
  { name, metadata, preconditions, sha256, sizeBytes }: Extract<FileChange, { type: "deposit" }>,
): Promise<ChangeResult> {
  const body = { [Symbol.asyncIterator]: () => ({ next: () => Promise.reject(new BytesNeededError()) }) };
  const fields = { name, metadata, preconditions, declaredBytes: sizeBytes, declaredSha256: sha256 };
  try {
    const request = { ...context, ...fields, body, expectsContinue: true, sendContinue: () => undefined };
    return { type: "deposited", ...(await service.deposit(request)) };
  } catch (error) {
    if (error instanceof BytesNeededError) return { type: "bytes-needed" };
    throw error;
  }
}

interface FileIdentity {
  readonly name: FileName;
  readonly preconditions: Preconditions;
  readonly newName?: FileName | undefined;
}

/** The context for one file of a batch request. Each file gets its own command ids, which a retry finds again. */
export function contextForFile(
  { idempotency: batchIdempotency, ...context }: BatchContext,
  operation: "deposit" | "edit" | "remove",
  { name, preconditions, newName }: FileIdentity,
): RequestContext {
  const fingerprint = JSON.stringify([preconditions, newName]);
  return { ...context, idempotency: batchIdempotency?.forFile({ name, operation, fingerprint }) };
}
