/** Reads the files in MinIO's own bucket, and turns the refusals of deposito's parsers into problems. */

import { isUtf8 } from "node:buffer";
import { buffer } from "node:stream/consumers";
import type { z } from "zod";
import { DepositoError, hasCode } from "../../base/errors.ts";
import { AdminError } from "../../s3-format/admin/errors.ts";
import { S3Error } from "../../s3-format/errors.ts";
import { systemBucket } from "../format/disks.ts";
import type { StoredObject, Volume } from "../format/types.ts";
import { type ProblemKind, type ReportProblem, UnreadableError } from "../problems.ts";
import { decryptFile } from "./encrypted-file.ts";

/** Far above MinIO's limits for settings. A group of 100,000 members fits. */
const maxFileBytes = 16 * 1024 * 1024;

/** A setting that deposito would accept, but not treat as MinIO did. */
export class Refusal extends Error {}

/** Returns what `read` returns. If that is refused or unreadable, reports why, and returns undefined. */
export async function attempt<Value>(
  report: ReportProblem,
  kind: ProblemKind,
  subject: string,
  read: () => Value | Promise<Value>,
): Promise<Value | undefined> {
  try {
    return await read();
  } catch (error) {
    // A file that this user may not read is whole, so skipping it would lose a setting for no reason.
    if (hasCode(error, "config-invalid")) throw error;
    if (![Refusal, UnreadableError, S3Error, AdminError, DepositoError].some((type) => error instanceof type))
      throw error;
    report({ kind, subject, reason: (error as Error).message });
    return undefined;
  }
}

/** Undefined if there is no such file. @throws {UnreadableError} */
export async function readSystemFile(volume: Volume, path: string): Promise<Buffer | undefined> {
  const file = await volume.object(systemBucket, path);
  return file && (await bytesOf(volume, file));
}

/** The parsed files by name, in sorted order. A file that could not be read was reported, and has the value undefined. */
export interface SystemFolder<Value> {
  readonly files: ReadonlyMap<string, Value | undefined>;
  readonly isComplete: boolean;
}

/** Reads the JSON files that match `pattern`, in which `*` stands for a name. A name may contain slashes. */
export async function readSystemFolder<Value>(
  volume: Volume,
  report: ReportProblem,
  {
    pattern,
    schema,
    kind,
  }: { readonly pattern: string; readonly schema: z.ZodType<Value>; readonly kind: ProblemKind },
): Promise<SystemFolder<Value>> {
  const [prefix = "", suffix = ""] = pattern.split("*");
  let isComplete = true;
  const reportGap: ReportProblem = (problem) => {
    isComplete = false;
    report({ ...problem, kind });
  };
  const files: [string, Value | undefined][] = [];
  for await (const file of volume.objects(systemBucket, reportGap, prefix)) {
    if (!file.key.endsWith(suffix)) continue;
    const read = async () => parseJson(await bytesOf(volume, file), schema);
    const value = await attempt(reportGap, kind, `${systemBucket}/${file.key}`, read);
    files.push([file.key.slice(prefix.length, -suffix.length), value]);
  }
  return { files: new Map(files.sort(([one], [other]) => (one < other ? -1 : 1))), isComplete };
}

/** @throws {UnreadableError} which never quotes the text, because that may hold a secret */
export function parseJson<Value>(bytes: Buffer, schema: z.ZodType<Value>): Value {
  try {
    return schema.parse(JSON.parse(bytes.toString()));
  } catch {
    throw unknownFormat();
  }
}

export function unknownFormat(): UnreadableError {
  return new UnreadableError("damaged", "the file is damaged or has an unknown format");
}

async function bytesOf({ masterKey }: Volume, { key, versions }: StoredObject): Promise<Buffer> {
  const version = versions.at(-1);
  if (version?.unreadable !== undefined) throw new UnreadableError(version.unreadable.kind, version.unreadable.reason);
  if (version === undefined || version.isMarker || version.sizeBytes > maxFileBytes) throw unknownFormat();
  const bytes = await buffer(version.read());
  // Files from before MinIO had a key stay plain JSON.
  return key.startsWith("config/") && !isUtf8(bytes) ? decryptFile(masterKey, key, bytes) : bytes;
}
