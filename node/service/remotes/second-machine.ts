/** Keeps a cluster on one machine while it backs up to a folder: a leader elsewhere would find the folder away. */

import { DepositoError } from "../../base/errors.ts";
import type { CatalogView } from "../../catalog/model/types.ts";
import { readMirrors } from "../../catalog/remotes/mirrors.ts";
import { readRemotes } from "../../catalog/remotes/read-remotes.ts";
import { isFolder } from "../../remote/types.ts";

/** @throws {DepositoError} `node-mismatch` */
export function requireNoFolderRemote(catalog: CatalogView): void {
  const mirror = readMirrors(catalog).find((each) => isFolder(each.mirror))?.mirror.name;
  const name = readRemotes(catalog).find(isFolder)?.name ?? mirror;
  if (name === undefined) return;
  const move =
    "add a bucket with deposito remote add --mirror, make it the backup with deposito remote promote, and then ";
  throw new DepositoError(
    "node-mismatch",
    `the remote ${name} is a folder, which a second machine cannot reach: ${name === mirror ? "" : move}run deposito remote remove ${name}, which leaves the folder as it is`,
  );
}
