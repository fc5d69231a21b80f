/** Looks up remotes in the local catalog. */

import { DepositoError } from "../../base/errors.ts";
import type { RemoteRecord } from "../../catalog/model/remote-types.ts";
import type { CatalogView } from "../../catalog/model/types.ts";
import { type FoundMirror, readMirrorByName, readMirrors } from "../../catalog/remotes/mirrors.ts";
import { isDetaching } from "../../catalog/remotes/protection.ts";
import { readRemoteByName, readRemotes, readRemoteTotals } from "../../catalog/remotes/read-remotes.ts";
import { describeHistory } from "../cluster/remote-status.ts";
import type { RemoteSummary } from "./types.ts";

/** @throws {DepositoError} `remote-unknown`, which lists the names */
export function findRemote(catalog: CatalogView, name: string): RemoteRecord {
  const remote = readRemoteByName(catalog, name);
  if (remote !== undefined) return remote;
  const found = readMirrorByName(catalog, name);
  if (found !== undefined)
    throw new DepositoError(
      "remote-unknown",
      `${found.mirror.name} is a mirror, which only follows the backup: name ${found.backup.name} instead`,
    );
  const names = readRemotes(catalog).map((each) => each.name);
  const others =
    names.length === 0 ? "an operator adds one with deposito remote add" : `use one of ${names.join(", ")}`;
  throw new DepositoError("remote-unknown", `no remote is named '${name.slice(0, 64)}': ${others}`);
}

/** @throws {DepositoError} `remote-unknown`, which lists the names */
export function findMirror(catalog: CatalogView, name: string): FoundMirror {
  const found = readMirrorByName(catalog, name);
  if (found !== undefined) return found;
  const names = readMirrors(catalog).map(({ mirror }) => mirror.name);
  const others = names.length === 0 ? "add one with deposito remote add --mirror" : `use one of ${names.join(", ")}`;
  throw new DepositoError("remote-unknown", `no mirror is named '${name.slice(0, 64)}': ${others}`);
}

export function summaryOf(catalog: CatalogView, record: RemoteRecord): RemoteSummary {
  const totals = readRemoteTotals(catalog, record.id);
  return {
    record,
    stored: { files: totals.presentFiles + totals.leavingFiles, bytes: totals.presentBytes + totals.leavingBytes },
    pending: { files: totals.missingFiles, bytes: totals.missingBytes },
    history: describeHistory(record, totals),
    leavesObjects:
      (record.isForeign ?? record.isReadOnly ?? record.unknown) !== undefined ||
      isDetaching(catalog, record) ||
      readRemotes(catalog).some(({ unknown }) => (unknown?.backups ?? 0) > 0),
  };
}
