/**
 * The format of a backup file, which holds a cluster's catalog (its metadata, not the file contents).
 *
 *   "deposito backup 1\n"
 *   frames: u8 kind │ u32 length │ payload │ u32 CRC-32
 *
 *     1 header   JSON, once, first: the cluster, the last applied log entry, the catalog's digest
 *     2 rows     (u32 key length, u32 value length, key, value) × n, in key order, about 1 MiB; repeated as needed
 *     3 end      JSON, once, last: the number of rows
 *
 * Each checksum covers all preceding bytes of the file, so a missing, repeated or reordered frame is detected where it
 * occurs. The catalog's digest also verifies the rows.
 */

import { createHash } from "node:crypto";
import { z } from "zod";
import { DepositoError } from "../base/errors.ts";
import { idSchema } from "../base/id-schema.ts";
import {
  type BackupId,
  type ClusterId,
  logIndex,
  type NodeId,
  parseClusterId,
  parseNodeId,
  term,
} from "../base/ids.ts";
import { parseJson } from "../base/json.ts";
import type { CatalogTotals } from "../catalog/model/types.ts";
import type { Row } from "../catalog/tables/read-rows.ts";
import type { LogPosition } from "../raft/types.ts";

export const magic: Buffer = Buffer.from("deposito backup 1\n", "latin1");
export const frameHeaderBytes = 5;
export const checksumBytes = 4;
/** Far larger than any real frame. The reader rejects a larger length before allocating memory. */
export const maxPayloadBytes = 64 << 20;

/** Rows in key order. */
export type RowPages = AsyncIterable<readonly Row[]> | Iterable<readonly Row[]>;

export type FrameKind = "header" | "rows" | "end";
export const kindCodes: Readonly<Record<FrameKind, number>> = { header: 1, rows: 2, end: 3 };

export function kindOf(code: number): FrameKind | undefined {
  return (Object.keys(kindCodes) as FrameKind[]).find((kind) => kindCodes[kind] === code);
}

export interface BackupHeader {
  readonly clusterId: ClusterId;
  readonly clusterName: string;
  /** The last log entry whose changes the backup contains. */
  readonly applied: LogPosition;
  /** The committed changes of clients and operators; omitted below level 5. */
  readonly changes?: number | undefined;
  /** The catalog's digest, in hex. */
  readonly digest: string;
  readonly members: readonly NodeId[];
  readonly totals: Pick<CatalogTotals, "files" | "bytes">;
  /** The creation time in RFC 3339 format. Informational only. */
  readonly madeAt: string;
}

/** Identifies the state in a backup; two backups of the same state are interchangeable. */
export function backupId({
  clusterId,
  applied,
  digest,
}: Pick<BackupHeader, "clusterId" | "applied" | "digest">): BackupId {
  const identity = JSON.stringify([clusterId, applied.index, applied.term, digest]);
  return createHash("sha256").update(identity).digest("hex").slice(0, 32) as BackupId;
}

/** Returns undefined if the payload is not a valid header. */
export function parseHeader(payload: Buffer): BackupHeader | undefined {
  return headerSchema.safeParse(parseJson(payload.toString())).data;
}

/** Returns the row count of the end frame, or undefined if the payload is invalid. */
export function parseTrailer(payload: Buffer): number | undefined {
  return trailerSchema.safeParse(parseJson(payload.toString())).data?.rows;
}

export function damagedBackupError(reason: string): DepositoError {
  return new DepositoError("backup-damaged", `the backup is damaged: ${reason}; use another one`);
}

const nonNegativeInt = z.int().min(0);
const headerSchema: z.ZodType<BackupHeader> = z.strictObject({
  clusterId: idSchema(parseClusterId),
  clusterName: z.string(),
  applied: z.strictObject({ index: nonNegativeInt.transform(logIndex), term: nonNegativeInt.transform(term) }),
  changes: nonNegativeInt.optional(),
  digest: z.string(),
  members: z.array(idSchema(parseNodeId)),
  totals: z.strictObject({ files: nonNegativeInt, bytes: nonNegativeInt }),
  madeAt: z.string(),
});
const trailerSchema = z.strictObject({ rows: nonNegativeInt });
