import { DepositoError } from "../../base/errors.ts";
import { copyTransient } from "../../base/transient-buffers.ts";
import { recordAttributes } from "../../catalog/model/attributes.ts";
import type { FileAttributes, FileRecord } from "../../catalog/model/types.ts";
import type { DepositRequest } from "../../service/request/file-requests.ts";
import type { Retrieval } from "../../service/types.ts";
import type { ApiResponse } from "../exchange.ts";
import { storedHeaders } from "../headers/file-headers.ts";

/** What takes away all that was said of a file, but for its tags. */
export const clearedAttributes: FileAttributes = {
  ...Object.fromEntries([...Object.keys(storedHeaders), ...recordAttributes].map((name) => [name, ""])),
  metadata: {},
};

/** What a copy has of its source: no lock. */
export function copiedAttributes({ attributes }: Pick<FileRecord, "attributes">): FileAttributes {
  return { ...attributes, retention: undefined, isHeld: undefined };
}

/** What makes a deposit a copy of a whole file. Its holders read their own replicas, and the door only where none can. */
export function copyDepositFields(
  response: ApiResponse,
  source: Retrieval,
): Pick<
  DepositRequest,
  "copySource" | "body" | "declaredBytes" | "declaredSha256" | "expectsContinue" | "requestBody"
> {
  const { blob } = source.record;
  return {
    copySource: source.record,
    body: readSource(response, source, { start: 0, end: blob.sizeBytes }),
    declaredBytes: blob.sizeBytes,
    declaredSha256: blob.sha256,
    expectsContinue: false,
    requestBody: () => undefined,
  };
}

/** The bytes of a file for another one, for as long as the client is here; each piece is shown to `onChunk` on the way. */
export async function* readSource(
  response: ApiResponse,
  source: Retrieval,
  range: Parameters<Retrieval["read"]>[0],
  onChunk: (chunk: Uint8Array) => void = () => undefined,
): AsyncGenerator<Uint8Array> {
  const disconnect = new AbortController();
  response.once("close", () =>
    disconnect.abort(new DepositoError("upload-aborted", "the client went away before its copy")),
  );
  for await (const chunk of source.read(range, disconnect.signal)) {
    onChunk(chunk);
    yield copyTransient(chunk);
  }
}
