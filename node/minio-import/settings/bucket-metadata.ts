/** Decodes `.minio.sys/buckets/BUCKET/.metadata.bin`: four bytes of version, then a MessagePack map of S3 documents. */

import { addExtension, Unpackr } from "msgpackr";
import { z } from "zod";
import type { Volume } from "../format/types.ts";
import { readSystemFile, unknownFormat } from "./system-files.ts";

export interface BucketMetadata {
  readonly createdAt: number | undefined;
  readonly hasLocks: boolean;
  /** The documents that are set, by MinIO's field names, such as `TaggingConfigXML`. */
  readonly documents: Readonly<Record<string, string>>;
}

const header = Buffer.from([1, 0, 1, 0]);
const fieldsSchema = z.looseObject({ Created: z.date(), LockEnabled: z.boolean() });

// Go's library writes a time as this extension: seconds in 8 bytes, and nanoseconds in 4.
addExtension({
  type: 5,
  unpack(bytes: Uint8Array): Date {
    const time = Buffer.from(bytes);
    return new Date(Number(time.readBigInt64BE(0)) * 1000 + Math.floor(time.readUInt32BE(8) / 1e6));
  },
});

/** A bucket that was made with `mkdir` has no such file, and so no settings. @throws {UnreadableError} */
export async function readBucketMetadata(volume: Volume, bucket: string): Promise<BucketMetadata> {
  const bytes = await readSystemFile(volume, `buckets/${bucket}/.metadata.bin`);
  if (bytes === undefined) return { createdAt: undefined, hasLocks: false, documents: {} };
  if (!header.equals(bytes.subarray(0, header.length))) throw unknownFormat();
  const { Created, LockEnabled, ...fields } = decode(bytes.subarray(header.length));
  const documents = Object.fromEntries(
    Object.entries(fields).flatMap(([name, value]) =>
      value instanceof Uint8Array && value.length > 0 ? [[name, Buffer.from(value).toString()]] : [],
    ),
  );
  const createdAt = Created.getTime() > 0 ? Created.getTime() : undefined;
  return { createdAt, hasLocks: LockEnabled || "ObjectLockConfigXML" in documents, documents };
}

function decode(bytes: Buffer): z.infer<typeof fieldsSchema> {
  try {
    return fieldsSchema.parse(new Unpackr({ useRecords: false, structuredClone: false }).unpack(bytes));
  } catch {
    throw unknownFormat();
  }
}
