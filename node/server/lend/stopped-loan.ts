/** Reads the bucket of a `deposito lend` that is not running, as an export reads a stopped server. It writes nothing there. */

import { randomUUID } from "node:crypto";
import { join } from "node:path";
import { DepositoError, hasCode } from "../../base/errors.ts";
import type { ClientId } from "../../base/ids.ts";
import { prefixOf } from "../../catalog/model/object-names.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import { fileRange } from "../../catalog/tables/keys.ts";
import { fileOfRow } from "../../catalog/tables/read-rows.ts";
import type { ByteSpan, RemoteStore } from "../../remote/types.ts";
import { withDirectorySource } from "../recovery/export/directory-source.ts";
import { selectedClients } from "../recovery/export/selection.ts";
import type { DirectorySource, ExportContext } from "../recovery/export/types.ts";
import { Scratch } from "../recovery/salvage/scratch.ts";
import { lentBucket } from "./loan.ts";

const pageKeys = 1000;

export async function withStoppedLoan<Result>(
  { report, stop, scratch: given }: Pick<ExportContext, "report" | "stop"> & Partial<ExportContext>,
  directory: string,
  use: (store: RemoteStore) => Promise<Result>,
): Promise<Result> {
  await using scratch = new Scratch(join(given?.folder ?? ".", `.deposito-${randomUUID()}`), stop);
  return await withDirectorySource({ report, stop, scratch, selection: {} }, [directory], async (source) => {
    const [borrower] = await selectedClients(source.catalog, {});
    if (borrower === undefined) throw new DepositoError("remote-not-found", `${directory} is lent, but has no backup`);
    return await use(storeOf(source, borrower.clientId));
  });
}

function storeOf(source: DirectorySource, clientId: ClientId): RemoteStore {
  const folder = prefixOf(lentBucket);
  const filesUnder = async (prefix: string, after: string | undefined, limit: number) =>
    (await source.catalog.range({ ...fileRange(clientId, folder + prefix, after && folder + after), limit })).map(
      fileOfRow,
    );
  const refuse = () =>
    Promise.reject(new DepositoError("remote-full", "a lent disk takes writes only from deposito lend"));
  return {
    async list(prefix, after) {
      const files = await filesUnder(prefix, after, pageKeys + 1);
      const objects = files.map(({ name, blob }) => ({ key: name.slice(folder.length), sizeBytes: blob.sizeBytes }));
      return { objects: objects.slice(0, pageKeys), isTruncated: objects.length > pageKeys };
    },
    async *get(key, range) {
      const [file] = await filesUnder(key, undefined, 1);
      if (file?.name !== folder + key) throw new DepositoError("remote-not-found", `the lent disk has no ${key}`);
      yield* readSpan(source, file, range ?? { offset: 0, length: file.blob.sizeBytes });
    },
    put: refuse,
    delete: refuse,
    beginUpload: refuse,
    putPart: refuse,
    listParts: refuse,
    completeUpload: refuse,
    abortUpload: refuse,
    listUploads: refuse,
    close: async () => undefined,
  };
}

async function* readSpan(source: DirectorySource, file: FileRecord, span: ByteSpan): AsyncGenerator<Uint8Array> {
  const end = span.offset + span.length;
  let start = span.offset;
  let cause: unknown;
  for await (const { copies } of end > file.blob.sizeBytes ? [] : source.read([file], { start, end }))
    for (const copy of copies)
      try {
        for await (const chunk of copy) {
          start += chunk.length;
          // The source frees its chunk when the next is asked for, and a store's reader may keep it.
          yield Buffer.from(chunk);
        }
        return;
      } catch (error) {
        if (!hasCode(error, "blob-not-found") && !hasCode(error, "blob-damaged")) throw error;
        cause ??= error;
        if (start > span.offset) break;
      }
  throw new DepositoError("remote-damaged", `${file.name} on the lent disk is damaged or too short`, { cause });
}
