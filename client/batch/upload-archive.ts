/**
 * Reads small files into memory and packs them into the tar archive that `putMany` uploads. Each file's metadata,
 * preconditions and sha256 go into pax records.
 */

import { type FileMetadata, metadataFields, metadataHeaderNames } from "../base/file-metadata.ts";
import { checkName } from "../base/names.ts";
import { parseSha256, sha256Of } from "../base/sha256.ts";
import { openSource, type Source } from "../base/source.ts";
import { recordPrefix, sha256Keyword } from "../tar/digests.ts";
import { paddingOf, type TarHeader } from "../tar/format.ts";
import { TarHead, tarEnd } from "../tar/write.ts";
import type { PutOptions } from "../upload/deposit.ts";

/** One file for `putMany`. Options that it does not set are taken from the options of the call. */
export interface FileToPut extends FileMetadata, Pick<PutOptions, "ifMatch" | "ifNoneMatch" | "sha256"> {
  readonly name: string;
  readonly source: Source;
  /** The size of a stream or a function, if known. A function with a small size can be batched. */
  readonly size?: number | undefined;
}

/** A small file that has been read into memory. */
export interface SmallFile {
  readonly name: string;
  readonly file: FileToPut;
  readonly bytes: Uint8Array<ArrayBuffer>;
  /** The digest of `bytes`, in hex. */
  readonly sha256: string;
}

/** The largest file that is batched. Above this size, the transfer costs more than the request overhead. */
export const smallBytes = 64 * 1024;

/**
 * Reads a file into memory, or returns undefined if it must be uploaded on its own.
 * @throws {DepositoProblem} `invalid-name`; also any error of the source.
 */
export async function readSmall(file: FileToPut): Promise<SmallFile | undefined> {
  checkName(file.name);
  const opened = openSource(file.source, file.size);
  const { sizeBytes = smallBytes + 1, isRepeatable } = opened;
  // In an archive, a leading slash would change the name, and a trailing slash would mark a folder.
  if (/^\/|\/$/.test(file.name) || sizeBytes > smallBytes || !isRepeatable) return undefined;
  const bytes = opened.bytes ?? (await readAll(opened.open(), sizeBytes));
  return { name: file.name, file, bytes, sha256: parseSha256(file.sha256) ?? sha256Of(bytes) };
}

async function readAll(chunks: AsyncIterable<Uint8Array>, sizeBytes: number): Promise<Uint8Array<ArrayBuffer>> {
  const bytes = new Uint8Array(sizeBytes);
  let count = 0;
  for await (const chunk of chunks) {
    if (count + chunk.length <= sizeBytes) bytes.set(chunk, count);
    count += chunk.length;
  }
  if (count === sizeBytes) return bytes;
  throw new RangeError(`size: expected ${sizeBytes} bytes, but the source has ${count}`);
}

/** Builds the archive. `common` supplies the metadata that a file does not set itself. */
export function buildArchive(files: readonly SmallFile[], common: FileMetadata): Uint8Array<ArrayBuffer> {
  const entries = files.map(({ name, file, bytes, sha256 }) => {
    const records = recordsOf(file, common).set(sha256Keyword, sha256);
    const { modifiedMs, mode } = extractFsAttributes(records);
    const head = new TarHead({ name, sizeBytes: bytes.length, modifiedMs, mode, records });
    return { head, bytes, sizeBytes: head.sizeBytes + bytes.length + paddingOf(bytes.length) };
  });
  const archive = new Uint8Array(entries.reduce((sum, { sizeBytes }) => sum + sizeBytes, tarEnd.length));
  let offset = 0;
  for (const { head, bytes, sizeBytes } of entries) {
    head.writeTo(archive, offset);
    archive.set(bytes, offset + head.sizeBytes);
    offset += sizeBytes;
  }
  return archive;
}

/**
 * Moves the modification time and the mode from `records` to the tar header, if both are set and the time is not before
 * 1970. Mode 0 in the header means that the header has neither.
 */
function extractFsAttributes(records: Map<string, string>): Pick<TarHeader, "modifiedMs" | "mode"> {
  const [time, permissions] = [
    `${recordPrefix}${metadataHeaderNames.sourceModifiedAt}`,
    `${recordPrefix}${metadataHeaderNames.sourceMode}`,
  ];
  const modifiedMs = Date.parse(records.get(time) ?? "");
  const mode = Number.parseInt(/^[0-7]{4}$/.exec(records.get(permissions) ?? "")?.[0] ?? "0", 8);
  if (mode === 0 || !(modifiedMs >= 0)) return { modifiedMs: 0, mode: 0 };
  records.delete(time);
  records.delete(permissions);
  return { modifiedMs, mode };
}

function recordsOf(file: FileToPut, common: FileMetadata): Map<string, string> {
  const records = new Map<string, string>();
  const addRecord = (field: string, value: string | number | undefined) => {
    if (value !== undefined) records.set(`${recordPrefix}${field}`, String(value));
  };
  for (const name of metadataFields) addRecord(metadataHeaderNames[name], file[name] ?? common[name]);
  addRecord("If-Match", file.ifMatch);
  addRecord("If-None-Match", file.ifNoneMatch);
  return records;
}
