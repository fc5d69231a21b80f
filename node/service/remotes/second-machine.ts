/** Keeps a cluster on one machine while it backs up to a folder: a leader elsewhere would find the folder away. */

import { DepositoError } from "../../base/errors.ts";
import type { CatalogView } from "../../catalog/model/types.ts";
import { isFolder } from "../../remote/types.ts";
import { listStores } from "./find-remote.ts";

/** @throws {DepositoError} `node-mismatch` */
export function requireNoFolderRemote(catalog: CatalogView): void {
  const { record, mirror } = listStores(catalog).find((each) => isFolder(each.record)) ?? {};
  if (record === undefined) return;
  const { name } = record;
  const move =
    "add a bucket with deposito remote add --mirror, make it the backup with deposito remote promote, and then ";
  throw new DepositoError(
    "node-mismatch",
    `the remote ${name} is a folder, which a second machine cannot reach: ${mirror ? "" : move}run deposito remote remove ${name}, which leaves the folder as it is`,
  );
}
