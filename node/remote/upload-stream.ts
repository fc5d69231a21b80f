/** Uploads bytes whose number is not known in advance, and removes what unfinished uploads have left. */

import { ByteReader, type Chunks } from "../base/byte-reader.ts";
import { hasCode } from "../base/errors.ts";
import { type ListedUpload, type RemoteStore, type UploadedPart, uploadLimits } from "./types.ts";

/** Writes the same bytes under each key, holding one part in memory. Returns their size. @throws the errors of `RemoteStore` */
export async function uploadStream(
  store: RemoteStore,
  keys: readonly string[],
  chunks: Chunks,
  signal: AbortSignal,
): Promise<number> {
  await using reader = new ByteReader(chunks);
  let part = await reader.take(uploadLimits.minPartBytes);
  if (part.length < uploadLimits.minPartBytes) {
    for (const key of keys) await store.put(key, part, signal);
    return part.length;
  }
  const uploads: (ListedUpload & { readonly parts: UploadedPart[] })[] = [];
  for (const key of keys) uploads.push({ key, uploadId: await store.beginUpload(key, signal), parts: [] });
  let sizeBytes = 0;
  for (let number = 1; part.length > 0; number++, part = await reader.take(uploadLimits.minPartBytes)) {
    for (const { key, uploadId, parts } of uploads)
      parts.push({ number, etag: await store.putPart(key, uploadId, number, part, signal) });
    sizeBytes += part.length;
  }
  for (const { key, uploadId, parts } of uploads)
    await store.completeUpload(key, uploadId, parts, signal).catch((error: unknown) => {
      // An earlier attempt may have completed it. Reading it back tells.
      if (!hasCode(error, "remote-not-found")) throw error;
    });
  return sizeBytes;
}

/** A key that was accepted before `remote add` tried this request may lack the right. Its uploads then stay. */
export async function listUploads(
  store: RemoteStore,
  prefix: string,
  signal: AbortSignal,
): Promise<readonly ListedUpload[]> {
  try {
    return await store.listUploads(prefix, signal);
  } catch (error) {
    if (hasCode(error, "remote-refused")) return [];
    throw error;
  }
}

export async function abortUploads(store: RemoteStore, prefix: string, signal: AbortSignal): Promise<void> {
  for (const { key, uploadId } of await listUploads(store, prefix, signal))
    await store.abortUpload(key, uploadId, signal);
}
