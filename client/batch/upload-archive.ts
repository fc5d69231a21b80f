import { type FileMetadata, metadataFields, metadataHeaderNames } from "../base/file-metadata.ts";
import { checkName } from "../base/names.ts";
import { parseSha256, sha256Of } from "../base/sha256.ts";
import { openSource, type Source } from "../base/source.ts";
import { recordPrefix, sha256Keyword } from "../tar/digests.ts";
import { paddingOf, type TarHeader } from "../tar/format.ts";
import { TarHead, tarEnd } from "../tar/write.ts";
import type { PutOptions } from "../upload/deposit.ts";

/** A file to deposit among others; what it does not say is said for all. */
export interface FileToPut extends FileMetadata, Pick<PutOptions, "ifMatch" | "ifNoneMatch" | "sha256"> {
  readonly name: string;
  readonly source: Source;
  /** The size of a stream or a function, if known: small ones travel together. */
  readonly size?: number | undefined;
}

/** One that is in memory. */
export interface SmallFile {
  readonly name: string;
  readonly file: FileToPut;
  readonly bytes: Uint8Array<ArrayBuffer>;
  /** Of `bytes`, in hex. */
  readonly sha256: string;
}

/** Of larger files the bytes cost more than the request. */
export const smallBytes = 64 * 1024;

/** Undefined: the file goes by itself. @throws {DepositoProblem} `invalid-name`; what its source throws */
export async function readSmall(file: FileToPut): Promise<SmallFile | undefined> {
  checkName(file.name);
  const opened = openSource(file.source, file.size);
  const { sizeBytes = smallBytes + 1, isRepeatable } = opened;
  // In an archive these would be other names, or folders.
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
  throw new RangeError(`size: ${sizeBytes} bytes were announced, and the source has ${count}`);
}

/** The archive that deposits the files, with what each says of itself or `common` of all. */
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

/** The entry itself says when a file was changed, from 1970 on, and its permissions; one without a mode says neither. */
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
