/**
 * Lists files that are not safe, and files that prevent a node from being emptied. Each page scans a limited number of
 * rows, so it may be short or empty and still have a `next` cursor.
 */

import { DepositoError } from "../../base/errors.ts";
import { type Throttle, throttlePages } from "../../base/flow/background-throttle.ts";
import type { BlobId, NodeId } from "../../base/ids.ts";
import type { CatalogReader } from "../../catalog/model/types.ts";
import type { KeyRange } from "../../catalog/tables/key-space.ts";
import { allFilesRange, blobRange, fileKey, fileRange, parseBlobKey, parseFileKey } from "../../catalog/tables/keys.ts";
import { rangePages } from "../../catalog/tables/range-pages.ts";
import { blobOfRow, fileOfRow, type Row, readFile } from "../../catalog/tables/read-rows.ts";
import {
  type ClusterView,
  fileKindOf,
  isLeftover,
  remedyForCount,
  stateOfCondition,
} from "../../maintenance/health/file-state.ts";
import type { FilesAtRisk, RiskCounter } from "../../maintenance/health/risk-counter.ts";
import type { ThrottledCatalog } from "../../maintenance/holder/throttled-scan.ts";
import type { ServiceOptions } from "../options.ts";
import { scanScope } from "../request/scan-scope.ts";
import type { FileCursor } from "../types.ts";
import { currentCondition, currentNodes, currentReplicaState, healthOf } from "./file-health.ts";
import type { HeldFilesRequest, PageRequest, UnsafeFile, UnsafeFilesRequest, UnsafePage } from "./types.ts";

export type UnsafeFilesOptions = Pick<ServiceOptions, "replication" | "gossip"> & { readonly throttle: Throttle };

const rowsPerRead = 200;
/** The most rows scanned for one page: a few tens of milliseconds of work. */
const rowsPerPage = 20_000;

/**
 * Lists the files that are not safe. If the risk counter is exact, the scan stops once it has found that many.
 * @throws {DepositoError} `upload-aborted` if the client disconnects
 */
export async function unsafeFiles(
  options: UnsafeFilesOptions,
  riskCounter: Pick<RiskCounter, "read">,
  request: UnsafeFilesRequest,
): Promise<UnsafePage<FileCursor>> {
  const { grant, state: wanted, after } = request;
  const { isExact, ...risk } = riskCounter.read();
  const total = isExact ? countInState(wanted, risk) : Number.POSITIVE_INFINITY;
  if (total === 0 || grant?.listsAnything === false) return { files: [], next: undefined };
  // The total covers the whole cluster; a single client or a later page may have fewer matches.
  const maxFiles = grant === undefined && after === undefined ? total : Number.POSITIVE_INFINITY;
  const { catalog } = options.replication;
  const scope = grant === undefined ? { prefix: "", catalog } : scanScope(catalog, grant, "");
  if (scope === undefined) return { files: [], next: undefined };
  const range =
    grant === undefined
      ? allFilesRange(after && fileKey(after.clientId, after.name))
      : fileRange(grant.clientId, scope.prefix, after?.name);
  const inspect = (row: Row): UnsafeFile | undefined => {
    const record = fileOfRow(row);
    const condition = currentCondition(options, record);
    if (isLeftover(fileKindOf(record.name), condition)) return undefined;
    const state = stateOfCondition(condition);
    if (state === "safe" || (wanted !== undefined && state !== wanted)) return undefined;
    return { record, ...healthOf(options, record) };
  };
  return await collectPage({ ...options, replication: scope }, range, request, inspect, parseFileKey, maxFiles);
}

function countInState(state: UnsafeFilesRequest["state"], { short, atRisk, unreadable, lost }: FilesAtRisk): number {
  switch (state) {
    case undefined:
      return short;
    case "short":
      return short - atRisk - unreadable;
    case "at-risk":
      return atRisk;
    case "unreachable":
      return unreadable - lost;
    case "lost":
      return lost;
  }
}

/** Lists the files whose replica must stay on a node until an operator acts, because no other node can take it. */
export async function heldFiles(options: UnsafeFilesOptions, request: HeldFilesRequest): Promise<UnsafePage<BlobId>> {
  const { node, after } = request;
  const { catalog } = options.replication;
  if (!options.replication.members().some(({ id }) => id === node))
    throw new DepositoError("node-not-found", `there is no node ${node} in the cluster`);
  const inspect = (row: Row): UnsafeFile | undefined => {
    const { clientId, name, blob } = blobOfRow(row);
    const record = readFile(catalog, clientId, name);
    if (record?.blob.blobId !== blob.blobId || !record.holders.some((holder) => holder.node === node)) return undefined;
    const health = healthOf(options, record);
    const isUnreachable = currentReplicaState(options, record) === "unreachable";
    const remedy = isUnreachable ? "return-node" : remedyForCount(record, nodesWithout(node, options));
    return remedy === "wait" ? undefined : { record, ...health, remedy };
  };
  return await collectPage(options, blobRange(after), request, inspect, parseBlobKey);
}

function nodesWithout(node: NodeId, options: UnsafeFilesOptions): ClusterView {
  const nodes = currentNodes(options);
  return { ...nodes, members: nodes.members.filter(({ id }) => id !== node) };
}

async function collectPage<Cursor>(
  { replication, throttle }: ThrottledCatalog,
  range: KeyRange,
  { limit, isAborted }: PageRequest<Cursor>,
  inspect: (row: Row) => UnsafeFile | undefined,
  cursorOf: (key: Uint8Array) => Cursor,
  maxFiles = Number.POSITIVE_INFINITY,
): Promise<UnsafePage<Cursor>> {
  const files: UnsafeFile[] = [];
  let seen = 0;
  let lastKey: Uint8Array | undefined;
  for await (const chunk of throttlePages(
    throttle,
    new AbortController().signal,
    scanRows(replication.catalog, range, inspect),
  )) {
    if (isAborted()) throw new DepositoError("upload-aborted", "the client disconnected");
    for (const { key, file } of chunk) {
      if (lastKey !== undefined && (files.length === limit || seen === rowsPerPage))
        return { files, next: cursorOf(lastKey) };
      if (file !== undefined) files.push(file);
      if (files.length === maxFiles) return { files, next: undefined };
      seen += 1;
      lastKey = key;
    }
  }
  return { files, next: undefined };
}

async function* scanRows(
  catalog: CatalogReader,
  range: KeyRange,
  inspect: (row: Row) => UnsafeFile | undefined,
): AsyncGenerator<readonly { readonly key: Uint8Array; readonly file: UnsafeFile | undefined }[]> {
  for await (const rows of rangePages({ catalog }, range, rowsPerRead))
    yield rows.map((row) => ({ key: row.key, file: inspect(row) }));
}
