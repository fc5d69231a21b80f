/** Implements `DepositoClient.archive`: downloads a folder or a list of files as one tar or zip stream. */

import type { Abortable, Connection } from "../connection/connection.ts";
import type { OpenResponse } from "../connection/response-checks.ts";
import { unexpectedResponse } from "../errors.ts";

/** Selects the files to archive: all whose names start with `prefix`, or up to 10,000 `names`. */
export type ArchiveOptions = Abortable & {
  readonly format: "tar" | "zip";
} & (
    | { readonly prefix: string }
    /** `folder` is a prefix of all `names`. It is stripped from the names in the archive. */
    | { readonly names: readonly string[]; readonly folder?: string | undefined }
  );

/** Opens the archive as a stream. An archive cannot be resumed, so the stream fails if the connection breaks. */
export async function openArchive(
  connection: Connection,
  { format, signal, ...selection }: ArchiveOptions,
): Promise<ReadableStream<Uint8Array<ArrayBuffer>>> {
  const query = new URLSearchParams({
    format,
    ...("prefix" in selection ? { prefix: selection.prefix } : {}),
  }).toString();
  const request =
    "prefix" in selection
      ? { method: "GET", path: `/v1/archive?${query}` }
      : { method: "POST", path: `/v1/archive/selection?${query}`, json: selection };
  const { response, onActivity } = await connection.open({ ...request, signal }, requireArchive);
  const tracked = new TransformStream<Uint8Array<ArrayBuffer>, Uint8Array<ArrayBuffer>>({
    transform: (chunk, controller) => {
      onActivity();
      controller.enqueue(chunk);
    },
  });
  return (response.body ?? new Blob([]).stream()).pipeThrough(tracked);
}

function requireArchive({ response, endpoint }: OpenResponse): void {
  if (!/^application\/(?:zip|x-tar)$/.test(response.headers.get("content-type") ?? ""))
    throw unexpectedResponse(response, endpoint, "without an archive");
}
