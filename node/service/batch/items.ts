/** Runs the items of a batch request through the single-file operations. */

import { DepositoError } from "../../base/errors.ts";
import type { Body, FileOperations } from "../request/file-requests.ts";
import type { DepositResult, RequestContext } from "../types.ts";
import type { BatchContext, ChangeResult, FileChange, ItemResult, SmallDeposit } from "./types.ts";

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
  context: RequestContext & Pick<BatchContext, "onCopy">,
  change: FileChange,
): Promise<ChangeResult> {
  switch (change.type) {
    case "deposit":
      return await depositWithoutBytes(service, context, change);
    case "copy": {
      const { name, preconditions } = change;
      context.onCopy?.();
      const request = { ...context, ...(await change.describe()), name, preconditions };
      return { type: "deposited", ...(await service.deposit(request)) };
    }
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

/** The context for a file that is too large for a batch. It gets its own command ids, which a retry finds again. */
export function contextForFile(
  { idempotency: batchIdempotency, ...context }: BatchContext,
  { name, preconditions }: Pick<SmallDeposit, "name" | "preconditions">,
): RequestContext {
  // The fingerprint is a part of stored ids, so its form must not change.
  const fingerprint = JSON.stringify([preconditions, null]);
  return { ...context, idempotency: batchIdempotency?.forFile({ name, operation: "deposit", fingerprint }) };
}
