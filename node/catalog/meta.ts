import { DepositoError } from "../base/errors.ts";
import { type ClusterId, type NodeId, term } from "../base/ids.ts";
import type { Configuration, LogPosition } from "../raft/types.ts";
import type { Digest } from "./digest.ts";
import {
  clusterIdOf,
  decodeFields,
  distinctOf,
  encodeFields,
  type Fields,
  fieldsOf,
  malformed,
  textOf,
  uuidField,
  wholeOf,
} from "./fields.ts";
import { metaKey } from "./keys.ts";
import { distinctNodes, type Field, logIndex, node, rowOf, same, whole } from "./layouts.ts";
import { openFieldsOf } from "./optional-fields.ts";
import type { CatalogTotals, CatalogView, FormerTotals, NodeTotals, Write } from "./types.ts";

/** Of the rows that this build writes. The first release had none: its catalogs get this one at their first start (`first-format.ts`). */
export const presentFormat = 2;
const firstFormat = 1;

/** Facts about the whole catalog: one row, written with every apply. */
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
  /** How its rows are written. */
  readonly format: number;
}

/**
 * @throws {DepositoError} `catalog-damaged`, also when there is none: every founded catalog has one;
 *   `data-directory-foreign`: only a newer build knows its format.
 */
export function readMeta(view: CatalogView): CatalogMeta {
  const value = view.get(metaKey);
  if (value === undefined) throw new DepositoError("catalog-damaged", "the catalog has no meta row");
  return decodeFields(value, "catalog-damaged", "the meta row", (fields) => {
    // First, because a newer format may have other fields.
    const [format, former] = [knownFormat(wholeOf(fields[rowLength] ?? firstFormat)), fields[rowLength + 1]];
    const all = former === undefined ? openFieldsOf(fields, rowLength) : fieldsOf(fields, rowLength + 2);
    const meta = row.read(all.slice(0, rowLength));
    return {
      ...meta,
      totals: { ...meta.totals, ...(former !== undefined && { former: ofFormer.read(former) }) },
      format,
    };
  });
}

export function metaWrite(meta: CatalogMeta): Write {
  const { format, totals } = meta;
  const former = totals.former === undefined ? [] : [ofFormer.write(totals.former)];
  const behind = format === firstFormat ? [] : [format, ...former];
  return { key: metaKey, value: encodeFields([...(row.write(meta) as Fields), ...behind]) };
}

function knownFormat(format: number): number {
  if (format <= presentFormat) return format;
  throw new DepositoError(
    "data-directory-foreign",
    `the data is of a newer deposito: format ${format}, and this one knows formats up to ${presentFormat}; start a newer one`,
  );
}

const lane = same((value) => {
  const number = wholeOf(value);
  if (number >= 2 ** 32) throw malformed("32 bits", value);
  return number;
});
const ofFormer = rowOf<FormerTotals>({ files: whole, bytes: whole });
const totals = { present: whole, missing: whole, doomed: whole, bytes: whole, missingBytes: whole };
const ofNode = rowOf<NodeTotals & { readonly node: NodeId }>({ node, ...totals });
const ofNodes: Field<ReadonlyMap<NodeId, NodeTotals>> = {
  // In one order, however entries were cut into batches.
  write: (nodes) =>
    [...nodes.keys()].sort().map((id) => {
      const { present, missing, doomed, bytes, missingBytes } = nodes.get(id) as NodeTotals;
      return ofNode.write({ node: id, present, missing, doomed, bytes, missingBytes });
    }),
  read: (value) =>
    new Map(distinctOf(value, ofNode.read, (each) => each.node).map(({ node: id, ...each }) => [id, each])),
};

const rowLength = 6;
const row = rowOf<Omit<CatalogMeta, "format">>({
  clusterId: { write: uuidField, read: clusterIdOf },
  clusterName: same((value) => textOf(value, 1024)),
  applied: rowOf<LogPosition>({ index: logIndex, term: same((value) => term(wholeOf(value))) }),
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
  totals: rowOf<Omit<CatalogTotals, "former">>({
    files: whole,
    bytes: whole,
    wanted: whole,
    present: whole,
    missing: whole,
    damaged: whole,
    unplaced: whole,
    short: whole,
    single: whole,
    none: whole,
    surplus: whole,
    nodes: ofNodes,
  }),
});
