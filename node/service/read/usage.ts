/**
 * Sums the number and size of a client's files under a prefix, in total and per folder, by a throttled catalog scan.
 */

import type { Throttle } from "../../base/flow/background-throttle.ts";
import { isFolderMarker } from "../../catalog/model/names.ts";
import { modifiedAtOf } from "../../catalog/model/record-updates.ts";
import { sizeOf } from "../../catalog/model/seal.ts";
import type { ClientTotals, FileRecord } from "../../catalog/model/types.ts";
import { fileRange } from "../../catalog/tables/keys.ts";
import { listedFile } from "../../catalog/tables/listed-file.ts";
import type { Row } from "../../catalog/tables/read-rows.ts";
import { addToClient, clientTotalsOf, noClientTotals } from "../../catalog/tables/totals.ts";
import type { Replication } from "../../consensus/types.ts";
import { throttledScan } from "../../maintenance/holder/throttled-scan.ts";
import { scanScope } from "../request/scan-scope.ts";
import { groupOf } from "./list.ts";
import type { FolderUsage, ListRequest, UsagePage } from "./list-types.ts";

interface UsageOptions {
  readonly replication: Pick<Replication, "catalog">;
  readonly throttle: Throttle;
}

/** The most files that one request reads: a few tenths of a second of work. */
const maxFiles = 100_000;

/**
 * Returns one page of sums. The folders are the groups that `list` would return for the same request.
 *
 * A page covers at most `limit` folders and `maxFiles` files. A large folder may therefore continue on the next page,
 * and the caller must add up the pages.
 * @throws {DepositoError} `upload-aborted` if the client disconnects.
 */
export async function usage(
  options: UsageOptions,
  request: ListRequest,
  filesPerPage: number = maxFiles,
): Promise<UsagePage> {
  const { clientId } = request.grant;
  const scope = scanScope(options.replication.catalog, request.grant, request.prefix);
  let sum = noClientTotals;
  const folders = new Map<string, FolderUsage>();
  const page = (next?: string): UsagePage => ({ ...sum, folders: [...folders.values()], next });
  if (scope === undefined) return page();
  const range = fileRange(clientId, scope.prefix, request.after);
  const scan = { range, isAborted: request.isAborted, read: (row: Row) => listedFile(clientId, row) };
  let last: string | undefined;
  let scanned = 0;
  for await (const files of throttledScan({ throttle: options.throttle, replication: scope }, scan)) {
    for (const file of files) {
      const isWanted = request.filter?.(file) !== false;
      const prefix = isWanted ? groupOf(file.name, request) : undefined;
      const exceedsLimit = prefix !== undefined && !folders.has(prefix) && folders.size === request.limit;
      if (exceedsLimit || scanned === filesPerPage) return page(last);
      scanned += 1;
      if (isWanted) sum = add(sum, file);
      if (prefix !== undefined) folders.set(prefix, withFile(folders.get(prefix), prefix, file));
      last = file.name;
    }
  }
  return page();
}

function withFile(folder: FolderUsage | undefined, prefix: string, file: FileRecord): FolderUsage {
  const modifiedAt = Math.max(folder?.modifiedAt ?? 0, modifiedAtOf(file));
  const isMarker = isFolderMarker(file.name, sizeOf(file));
  const folderMarkers = (folder?.folderMarkers ?? 0) + (isMarker ? 1 : 0);
  return { prefix, ...add(folder, file), ...(folderMarkers > 0 && { folderMarkers }), modifiedAt };
}

function add({ files, bytes, replicaBytes }: ClientTotals = noClientTotals, file: FileRecord): ClientTotals {
  return addToClient({ files, bytes, replicaBytes }, clientTotalsOf(file), 1);
}
