/**
 * Lists files that are not safe, and files that keep a node from being emptied. No record is read beyond those that there are by
 * the counts, and a limited number for each page, so a page may be short or empty and still have a next.
 */
import { DepositoError } from "../base/errors.ts";
import type { BlobId, NodeId } from "../base/ids.ts";
import { inPieces, type Pace } from "../base/spare-time.ts";
import type { KeyRange } from "../catalog/key-space.ts";
import { blobRange, everyFile, fileKey, fileRange, keyAfter, parseBlobKey, parseFileKey } from "../catalog/keys.ts";
import { blobOfRow, fileOfRow, readFile } from "../catalog/tables.ts";
import type { CatalogReader } from "../catalog/types.ts";
import { type Nodes, remedyForCount } from "../upkeep/file-state.ts";
import type { FilesAtRisk, RiskSurvey } from "../upkeep/risk-survey.ts";
import { nodesNow, standingOf, stateNow } from "./file-standing.ts";
import type { DepotOptions } from "./options.ts";
import type { FilePlace, HeldFilesRequest, PageRequest, UnsafeFile, UnsafeFilesRequest, UnsafePage } from "./types.ts";

export type UnsafeFilesOptions = Pick<DepotOptions, "replication" | "gossip"> & { readonly pace: Pace };

const rowsAtOnce = 200;
/** The rows that are read for one page: some hundredths of a second of work. */
const rowsPerPage = 20_000;

/** @throws {DepositoError} `upload-aborted` once the client has left. */
export async function unsafeFiles(
  options: UnsafeFilesOptions,
  survey: Pick<RiskSurvey, "read">,
  request: UnsafeFilesRequest,
): Promise<UnsafePage<FilePlace>> {
  const { grant, state: wanted, after } = request;
  const { isExact, ...risk } = survey.read();
  const all = isExact ? filesIn(wanted, risk) : Number.POSITIVE_INFINITY;
  if (all === 0) return { files: [], next: undefined };
  // Of one client, or behind the first page, there may be fewer.
  const most = grant === undefined && after === undefined ? all : Number.POSITIVE_INFINITY;
  const range =
    grant === undefined
      ? everyFile(after && fileKey(after.clientId, after.name))
      : fileRange(grant.clientId, grant.folder, after?.name);
  const look = (row: Row): UnsafeFile | undefined => {
    const record = fileOfRow(row);
    const state = stateNow(options, record);
    if (state === "safe" || (wanted !== undefined && state !== wanted)) return undefined;
    return { record, ...standingOf(options, record) };
  };
  return await gather(options, range, request, look, parseFileKey, most);
}

function filesIn(state: UnsafeFilesRequest["state"], { short, atRisk, unreadable, lost }: FilesAtRisk): number {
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

/** The files whose replica a node keeps until an operator acts, because no other node can take it. */
export async function heldFiles(options: UnsafeFilesOptions, request: HeldFilesRequest): Promise<UnsafePage<BlobId>> {
  const { node, after } = request;
  const { catalog } = options.replication;
  if (!options.replication.members().some(({ id }) => id === node))
    throw new DepositoError("node-not-found", `there is no node ${node} in the group`);
  const look = (row: Row): UnsafeFile | undefined => {
    const { clientId, name, blob } = blobOfRow(row);
    const record = readFile(catalog, clientId, name);
    if (record?.blob.blobId !== blob.blobId || !record.holders.some((holder) => holder.node === node)) return undefined;
    const standing = standingOf(options, record);
    const remedy = standing.state === "unreachable" ? standing.remedy : remedyForCount(record, without(node, options));
    return remedy === "wait" ? undefined : { record, ...standing, remedy };
  };
  return await gather(options, blobRange(after), request, look, parseBlobKey);
}

function without(node: NodeId, options: UnsafeFilesOptions): Nodes {
  const nodes = nodesNow(options);
  return { ...nodes, members: nodes.members.filter(({ id }) => id !== node) };
}

type Row = Awaited<ReturnType<CatalogReader["range"]>>[number];

async function gather<Place>(
  { replication, pace }: UnsafeFilesOptions,
  range: KeyRange,
  { limit, hasLeft }: PageRequest<Place>,
  look: (row: Row) => UnsafeFile | undefined,
  placeOf: (key: Uint8Array) => Place,
  most = Number.POSITIVE_INFINITY,
): Promise<UnsafePage<Place>> {
  const files: UnsafeFile[] = [];
  let seen = 0;
  let lastKey: Uint8Array | undefined;
  for await (const some of inPieces(pace, new AbortController().signal, lookedAt(replication.catalog, range, look))) {
    if (hasLeft()) throw new DepositoError("upload-aborted", "the client went away");
    for (const { key, file } of some) {
      if (lastKey !== undefined && (files.length === limit || seen === rowsPerPage))
        return { files, next: placeOf(lastKey) };
      if (file !== undefined) files.push(file);
      if (files.length === most) return { files, next: undefined };
      seen += 1;
      lastKey = key;
    }
  }
  return { files, next: undefined };
}

async function* lookedAt(
  catalog: CatalogReader,
  { from, before }: KeyRange,
  look: (row: Row) => UnsafeFile | undefined,
): AsyncGenerator<readonly { readonly key: Uint8Array; readonly file: UnsafeFile | undefined }[]> {
  let next: Uint8Array | undefined = from;
  while (next !== undefined) {
    const rows: readonly Row[] = await catalog.range({ from: next, before, limit: rowsAtOnce });
    yield rows.map((row) => ({ key: row.key, file: look(row) }));
    const last = rows.length < rowsAtOnce ? undefined : rows.at(-1);
    next = last && keyAfter(last.key);
  }
}
