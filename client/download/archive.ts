import type { Abortable, Connection } from "../connection/connection.ts";
import type { OpenResponse } from "../connection/response-checks.ts";
import { unexpectedResponse } from "../errors.ts";

/** All files whose names begin with `prefix`, or those of these names: 10,000 at most. */
export type ArchiveOptions = Abortable & {
  readonly format: "tar" | "zip";
} & (
    | { readonly prefix: string }
    /** Without `folder`, with which they all begin, in the archive. */
    | { readonly names: readonly string[]; readonly folder?: string | undefined }
  );

/** An archive, as it comes. After a break it begins anew, so the stream fails then. */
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
    throw unexpectedResponse(response, endpoint, "and no archive");
}
