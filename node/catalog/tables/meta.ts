/**
 * Encodes and reads the catalog's meta row: the cluster's identity, the last applied log entry, the Raft configuration,
 * the digest and the totals.
 */

import { DepositoError } from "../../base/errors.ts";
import { type ClusterId, type LogIndex, type NodeId, term } from "../../base/ids.ts";
import type { Configuration, LogPosition } from "../../raft/types.ts";
import {
  clusterIdOf,
  decodeFields,
  distinctOf,
  encodeFields,
  type Fields,
  fieldsOf,
  integerOf,
  malformed,
  textOf,
  uuidField,
} from "../codec/fields.ts";
import { distinctNodes, type Field, integer, logIndex, node, repeated, rowOf, verbatim } from "../codec/layouts.ts";
import { fieldsWithExtrasOf } from "../codec/optional-fields.ts";
import type { CatalogTotals, CatalogView, NodeTotals, NoncurrentTotals, Write } from "../model/types.ts";
import type { Digest } from "./digest.ts";
import { metaKey } from "./keys.ts";

/**
 * The row format that this build writes. The first release stored no format number; its catalogs are converted at
 * startup (`format-upgrade.ts`).
 */
export const currentFormat = 2;
const firstFormat = 1;

/** The contents of the meta row, which is written with every batch of applied entries. */
export interface CatalogMeta {
  readonly clusterId: ClusterId;
  readonly clusterName: string;
  /** The last entry whose changes are in the catalog. */
  readonly applied: LogPosition;
  /** The newest configuration among the applied entries. */
  readonly configuration: Configuration;
  /** The digest of all rows except this one. */
  readonly digest: Digest;
  readonly totals: CatalogTotals;
  /** How many changes clients and operators have made since level 5; omitted if none. */
  readonly changes?: number | undefined;
  /** The last entry that changed anything that a restore needs; omitted if there was none since level 9. */
  readonly changedAt?: LogIndex | undefined;
  /** The version of the row format. */
  readonly format: number;
}

/**
 * @throws {DepositoError} `catalog-damaged` if the row is damaged or missing (every founded catalog has one);
 * `data-directory-foreign` if its format needs a newer build.
 */
export function readMeta(view: CatalogView): CatalogMeta {
  const value = view.get(metaKey);
  if (value === undefined) throw new DepositoError("catalog-damaged", "the catalog has no meta row");
  return decodeFields(value, "catalog-damaged", "the meta row", (fields) => {
    // Check the format first, because a newer format may have other fields.
    const format = requireKnownFormat(integerOf(fields[rowLength] ?? firstFormat));
    const [noncurrent = null, capped = null, changes = null, changedAt] = fields.slice(rowLength + 1);
    const values =
      fields.length > rowLength + 1
        ? fieldsOf(fields, Math.min(fields.length, rowLength + 5))
        : fieldsWithExtrasOf(fields, rowLength);
    const meta = row.read(values.slice(0, rowLength));
    return {
      ...meta,
      totals: {
        ...meta.totals,
        ...(noncurrent !== null && { noncurrent: noncurrentTotalsField.read(noncurrent) }),
        ...(capped !== null && { capped: cappedField.read(capped) }),
      },
      ...(changes !== null && { changes: integerOf(changes) }),
      ...(changedAt !== undefined && { changedAt: logIndex.read(changedAt) }),
      format,
    };
  });
}

export function metaWrite(meta: CatalogMeta): Write {
  const { format, totals, changes, changedAt } = meta;
  const noncurrent = totals.noncurrent && noncurrentTotalsField.write(totals.noncurrent);
  const capped = totals.capped && cappedField.write(totals.capped);
  const trailing = format === firstFormat ? [] : [format, noncurrent, capped, changes, changedAt];
  // Earlier releases read the row only without the fields that they do not know.
  const length = trailing.findLastIndex((field) => field !== undefined) + 1;
  return { key: metaKey, value: encodeFields([...(row.write(meta) as Fields), ...trailing.slice(0, length)]) };
}

function requireKnownFormat(format: number): number {
  if (format <= currentFormat) return format;
  throw new DepositoError(
    "data-directory-foreign",
    `the data was written by a newer deposito: it has format ${format}, and this build supports formats up to ${currentFormat}; start a newer release`,
  );
}

const lane = verbatim((value) => {
  const number = integerOf(value);
  if (number >= 2 ** 32) throw malformed("32 bits", value);
  return number;
});
const noncurrentTotalsField = rowOf<NoncurrentTotals>({ files: integer, bytes: integer });
const cappedField = repeated(integer);
const totals = { present: integer, missing: integer, pendingDeletion: integer, bytes: integer, missingBytes: integer };
const nodeTotalsField = rowOf<NodeTotals & { readonly node: NodeId }>({ node, ...totals });
const nodesField: Field<ReadonlyMap<NodeId, NodeTotals>> = {
  // Sorted, so that the row does not depend on how the entries were split into batches.
  write: (nodes) =>
    [...nodes.keys()].sort().map((id) => {
      const { present, missing, pendingDeletion, bytes, missingBytes } = nodes.get(id) as NodeTotals;
      return nodeTotalsField.write({ node: id, present, missing, pendingDeletion, bytes, missingBytes });
    }),
  read: (value) =>
    new Map(
      distinctOf(value, nodeTotalsField.read, (entry) => entry.node).map(({ node: id, ...entry }) => [id, entry]),
    ),
};

const rowLength = 6;
const row = rowOf<Omit<CatalogMeta, "format" | "changes" | "changedAt">>({
  clusterId: { write: uuidField, read: clusterIdOf },
  clusterName: verbatim((value) => textOf(value, 1024)),
  applied: rowOf<LogPosition>({ index: logIndex, term: verbatim((value) => term(integerOf(value))) }),
  configuration: rowOf<Configuration>({
    voters: distinctNodes,
    outgoing: distinctNodes,
    learners: distinctNodes,
    learnersNext: distinctNodes,
  }),
  digest: {
    write: (digest) => digest,
    read(value) {
      const [a, b, c, d] = fieldsOf(value, 4);
      return [lane.read(a), lane.read(b), lane.read(c), lane.read(d)];
    },
  },
  totals: rowOf<Omit<CatalogTotals, "noncurrent" | "capped">>({
    files: integer,
    bytes: integer,
    wanted: integer,
    present: integer,
    missing: integer,
    damaged: integer,
    unplaced: integer,
    short: integer,
    single: integer,
    none: integer,
    surplus: integer,
    nodes: nodesField,
  }),
});
