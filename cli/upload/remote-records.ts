import { hash } from "node:crypto";
import { statSync } from "node:fs";
import type { FileRecordJson } from "../../client/index.ts";
import { hashFile, type LocalFile, readIfSmall } from "../fs/local-files.ts";
import { unlessNotFound } from "../remote/resolve-name.ts";
import type { Session } from "../session.ts";

/** A file here, and what the cluster has under its name. */
export interface FileWithRecord {
  readonly file: LocalFile;
  readonly record: FileRecordJson | undefined;
  /** When the record was requested, by `performance.now()`. */
  readonly fetchedAtMs: number;
}

const maxRecords = 1000;
/** How long a record is taken as current. */
const recordTtlMs = 10_000;

/**
 * The files in the order of their names, each with its record. The records come from listings, which saves a request
 * for each file; a file that a listing does not reach is requested by itself.
 */
export async function* withRecords(session: Session, files: readonly LocalFile[]): AsyncGenerator<FileWithRecord> {
  const { signal } = session;
  const client = session.client();
  const sorted = files
    .map((file) => ({ file, key: Buffer.from(file.name) }))
    .sort((one, other) => Buffer.compare(one.key, other.key));
  const last = sorted.at(-1)?.file.name ?? "";
  for (let index = 0; index < sorted.length; ) {
    const fetchedAtMs = performance.now();
    const name = sorted[index]?.file.name ?? "";
    const limit = Math.min(maxRecords, 2 * (sorted.length - index));
    const [first, others] = await Promise.all([
      // Of all that begin with a name, the name itself comes first.
      client.page({ prefix: name, limit: 1, signal }),
      last === name ? undefined : client.page({ prefix: commonPrefix(name, last), after: name, limit, signal }),
    ]);
    const records = [...first.records, ...(others?.records ?? [])];
    const found = new Map(records.map((record) => [record.name, record]));
    const listedTo = Buffer.from(others === undefined ? name : (others.next ?? last));
    for (
      let next = sorted[index];
      next !== undefined && Buffer.compare(next.key, listedTo) <= 0;
      next = sorted[++index]
    )
      yield { file: next.file, record: found.get(next.file.name), fetchedAtMs };
  }
}

/**
 * The record of a file's name, and whether the cluster has the same bytes. If the record is not current any more, it is
 * requested again, because the file may have been removed meanwhile, or have lost its replicas. With `verify` the nodes
 * read their replicas again. `bytes`: of a small file that is the same.
 */
export async function compareBytes(
  session: Session,
  { file, record, fetchedAtMs }: FileWithRecord,
  { verify = false }: { readonly verify?: boolean | undefined } = {},
): Promise<Pick<FileWithRecord, "record"> & { readonly isSame: boolean; readonly bytes?: Uint8Array | undefined }> {
  if (record === undefined) return { record, isSame: false };
  const { signal } = session;
  // A stream has no size before its end, and special files report 0.
  const sizeBytes = file.sizeBytes === undefined ? 0 : statSync(file.path).size;
  if (sizeBytes !== 0 && sizeBytes !== record.size) return { record, isSame: false };
  const bytes = await readIfSmall(file.path, sizeBytes, signal);
  const sha256 = bytes === undefined ? await hashFile(file.path, signal) : hash("sha256", bytes);
  const isFresh = performance.now() - fetchedAtMs < recordTtlMs;
  const client = session.client();
  const shouldVerify = verify && sha256 === record.sha256;
  const fetchRecord = () => (shouldVerify ? client.verify(file.name, { signal }) : client.stat(file.name, { signal }));
  const current = isFresh && !shouldVerify ? record : await unlessNotFound(fetchRecord());
  return sha256 === current?.sha256 ? { record: current, isSame: true, bytes } : { record: current, isSame: false };
}

function commonPrefix(one: string, other: string): string {
  let length = 0;
  while (length < one.length && one[length] === other[length]) length += 1;
  const common = one.slice(0, length);
  return common.isWellFormed() ? common : common.slice(0, -1); // half a character is no prefix
}
