/** Helpers for server-side copies, which turn an existing file into the body and attributes of a new deposit. */

import { DepositoError } from "../../base/errors.ts";
import { copyTransient } from "../../base/transient-buffers.ts";
import { recordAttributes, storedHeaders } from "../../catalog/model/attributes.ts";
import type { FileAttributes, FileRecord } from "../../catalog/model/types.ts";
import type { DepositRequest, IncomingBody } from "../../service/request/file-requests.ts";
import type { Retrieval } from "../../service/types.ts";
import type { ApiResponse } from "../exchange.ts";
import { delayForRemote } from "./slow-response.ts";

/** Attribute values that clear all of a file's attributes except its tags. */
export const clearedAttributes: FileAttributes = {
  ...Object.fromEntries([...Object.keys(storedHeaders), ...recordAttributes].map((name) => [name, ""])),
  metadata: {},
};

/**
 * The attributes that a copy inherits from its source: all except its lock, its ACL, its upload id and `isScratch`.
 * That flag marks a WebDAV program's temporary file, which skips the trash. A destination that already has the same
 * bytes keeps its version, and must not get the flag.
 */
export function copiedAttributes({ attributes }: Pick<FileRecord, "attributes">): FileAttributes {
  const { isScratch: _, ...others } = attributes ?? {};
  return { ...others, retention: undefined, isHeld: undefined, isPublic: undefined, uploadId: undefined };
}

/**
 * The request fields that make a deposit a copy of a whole file. The holders read their own replicas of the source; the
 * coordinator reads it if it is small, or if none of them can. An encrypted file is copied as it is sealed, which needs
 * no key: the deposit then takes the source's stored attributes, whose digests are hidden.
 */
export function copyDepositFields(
  response: ApiResponse,
  source: Retrieval,
): IncomingBody & Pick<DepositRequest, "reusable" | "seal"> {
  const { blob } = source.record;
  return {
    reusable: { copySource: source.record },
    seal: blob.seal,
    body: readSource(response, { read: source.readBlob }, { start: 0, end: blob.sizeBytes }),
    declaredBytes: blob.sizeBytes,
    declaredSha256: blob.sha256,
    expectsContinue: false,
    sendContinue: () => undefined,
  };
}

/** Streams a range of the source file, and aborts if the client disconnects. Calls `onChunk` for each chunk. */
export async function* readSource(
  response: ApiResponse,
  source: Pick<Retrieval, "read">,
  range: Parameters<Retrieval["read"]>[0],
  onChunk: (chunk: Uint8Array) => void = () => undefined,
): AsyncGenerator<Uint8Array> {
  for await (const chunk of source.read(range, disconnectOf(response), delayForRemote(response))) {
    onChunk(chunk);
    yield copyTransient(chunk);
  }
}

/**
 * The signal that aborts when a response's client disconnects. All reads for one response share it, because a batch
 * reads hundreds of files at once.
 */
const disconnects = new WeakMap<ApiResponse, AbortSignal>();

function disconnectOf(response: ApiResponse): AbortSignal {
  return disconnects.getOrInsertComputed(response, () => {
    const disconnect = new AbortController();
    response.once("close", () =>
      disconnect.abort(new DepositoError("upload-aborted", "the client disconnected before the copy finished")),
    );
    return disconnect.signal;
  });
}
