/**
 * Fetches the cluster's records for a list of local files and compares their digests, so that `deposito put`, `check`
 * and `sync` can tell which files differ.
 */

import { hash } from "node:crypto";
import { statSync } from "node:fs";
import { DepositoProblem } from "../../client/errors.ts";
import type { FileRecordJson } from "../../client/index.ts";
import { hashFile, type LocalFile, readIfSmall } from "../fs/local-files.ts";
import type { Session } from "../session.ts";
import { unlessNotFound } from "../stored-files/resolve-name.ts";

/** A local file, and the cluster's record for its name. */
export interface FileWithRecord {
  readonly file: LocalFile;
  readonly record: FileRecordJson | undefined;
  /** When the record was requested, by `performance.now()`. */
  readonly fetchedAtMs: number;
}

/** The result of comparing a local file with the cluster's. */
interface Comparison extends Pick<FileWithRecord, "record"> {
  /** `not-compared`: the node cannot show the digest of an encrypted file, and the sizes do not decide. */
  readonly finding: "same" | "different" | "not-deposited" | "not-compared";
  /** The contents of a small file that is the same. */
  readonly bytes?: Uint8Array | undefined;
}

const maxRecords = 1000;
/** How long a fetched record counts as current. */
const recordTtlMs = 10_000;

/**
 * Yields the files in name order, each with its record. The records come from listing pages, which avoids one request
 * for each file. The first file beyond a page starts the next request.
 */
export async function* withRecords(session: Session, files: readonly LocalFile[]): AsyncGenerator<FileWithRecord> {
  const { signal } = session;
  const client = session.client();
  const sorted = files
    .map((file) => ({ file, key: Buffer.from(file.name) }))
    .sort((one, other) => Buffer.compare(one.key, other.key));
  const last = sorted.at(-1)?.file.name ?? "";
  for (let index = 0; index < sorted.length;) {
    const fetchedAtMs = performance.now();
    const name = sorted[index]?.file.name ?? "";
    const limit = Math.min(maxRecords, 2 * (sorted.length - index));
    const [first, others] = await Promise.all([
      // An exact match sorts first among the names with that prefix.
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

/** Like `withRecords`, for uploads. A key that may add files but not list them sends them without a comparison. */
export async function* withRecordsIfListed(
  session: Session,
  files: readonly LocalFile[],
): AsyncGenerator<FileWithRecord> {
  const remaining = new Set(files);
  try {
    for await (const entry of withRecords(session, files)) {
      remaining.delete(entry.file);
      yield entry;
    }
  } catch (error) {
    if (!(error instanceof DepositoProblem) || error.slug !== "forbidden") throw error;
    for (const file of remaining) yield { file, record: undefined, fetchedAtMs: performance.now() };
  }
}

/**
 * Returns the file's record and whether the cluster has the same bytes. A stale record is fetched again, because the
 * file may have been deleted or lost its replicas. With `verify`, the nodes re-read their replicas.
 */
export async function compareBytes(
  session: Session,
  { file, record, fetchedAtMs }: FileWithRecord,
  { verify = false }: { readonly verify?: boolean | undefined } = {},
): Promise<Comparison> {
  if (record === undefined) return { record, finding: "not-deposited" };
  const { signal } = session;
  // The size of a stream is unknown until its end, and special files report 0.
  const sizeBytes = file.sizeBytes === undefined ? 0 : statSync(file.path).size;
  if (sizeBytes !== 0 && sizeBytes !== record.size) return { record, finding: "different" };
  const bytes = await readIfSmall(file.path, sizeBytes, signal);
  const sha256 = bytes === undefined ? await hashFile(file.path, signal) : hash("sha256", bytes);
  const isFresh = performance.now() - fetchedAtMs < recordTtlMs;
  const client = session.client();
  const shouldVerify = verify && sha256 === record.sha256;
  const fetchRecord = () => (shouldVerify ? client.verify(file.name, { signal }) : client.stat(file.name, { signal }));
  const current = isFresh && !shouldVerify ? record : await unlessNotFound(fetchRecord());
  if (current === undefined) return { record: current, finding: "not-deposited" };
  if (sha256 === current.sha256) return { record: current, finding: "same", bytes };
  return { record: current, finding: current.masked ? "not-compared" : "different" };
}

function commonPrefix(one: string, other: string): string {
  let length = 0;
  while (length < one.length && one[length] === other[length]) length += 1;
  const common = one.slice(0, length);
  return common.isWellFormed() ? common : common.slice(0, -1); // do not split a surrogate pair
}
