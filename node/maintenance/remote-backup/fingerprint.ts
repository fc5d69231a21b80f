/**
 * Stands for the level, the keys and the least rank under which a backup is made. When they change, a new backup follows at once, and
 * shares no run with earlier ones: those hold the rows that a rotation or an encryption is meant to leave behind.
 */

import { hash } from "node:crypto";
import type { RemoteRecord } from "../../catalog/model/remote-types.ts";
import type { CatalogView } from "../../catalog/model/types.ts";
import { readClusterKeys } from "../../catalog/tables/cluster-keys.ts";
import { readEncryptionRun } from "../../catalog/tables/encryption-run.ts";
import { readLevel } from "../../catalog/tables/read-rows.ts";

export function fingerprintOf(view: CatalogView, { keyCheck, minRank }: RemoteRecord): string {
  const run = readEncryptionRun(view);
  const facts = [readLevel(view), keyCheck, readClusterKeys(view).revision, run?.since, run?.isRunning];
  return hash("sha256", facts.concat(minRank ?? []).join()).slice(0, 12);
}
