/**
 * The leader's job that brings files into line with the remotes that their rules name, after a rule has changed or a
 * remote has begun or stopped draining. It also clears the rows of a remote that was given up, and then removes it.
 * A rule whose remote is gone would keep its folder off every remote, so the job first removes such rules.
 *
 * The catalog records that a scan is due, so the job reads no file otherwise, and the next leader finds the same work.
 * It scans by blob id, because a file that is moved or replaced during the scan keeps its place in that order.
 */

import type { ClientId, LogIndex } from "../../base/ids.ts";
import { uuidText } from "../../catalog/codec/uuid-bytes.ts";
import { decodeFolder } from "../../catalog/folders/folder.ts";
import { hasFeature } from "../../catalog/model/level.ts";
import type { RemoteRecord } from "../../catalog/model/remote-types.ts";
import { replicaByRule, rulesOfVersion } from "../../catalog/remotes/follow-rule.ts";
import { namesGoneRemote } from "../../catalog/remotes/opt-outs.ts";
import { objectOfRow, readRemoteScanDue, readRemotes } from "../../catalog/remotes/read-remotes.ts";
import { prefixRange, table } from "../../catalog/tables/key-space.ts";
import { blobRange, textAfterClient } from "../../catalog/tables/keys.ts";
import { rangePages } from "../../catalog/tables/range-pages.ts";
import { blobOfRow, readFile, readLevel } from "../../catalog/tables/read-rows.ts";
import { objectRange } from "../../catalog/tables/remote-keys.ts";
import type { Replication } from "../../consensus/types.ts";
import { inSteps, type ScanStep } from "./in-steps.ts";

type ClusterView = Pick<Replication, "catalog" | "propose">;

/** Kept small: every node applies a command in one step, and clients wait meanwhile. */
const pageRows = 128;

export function remoteAssignment({ cluster }: { readonly cluster: ClusterView }): ScanStep {
  return inSteps({
    pass: () => runPass(cluster),
    isWanted: () => readRemoteScanDue(cluster.catalog) !== undefined || readRemotes(cluster.catalog).some(isLost),
  });
}

async function* runPass(cluster: ClusterView): AsyncGenerator<void, void> {
  const { catalog } = cluster;
  // Read together: the scan takes the files off exactly those remotes that were lost before it began.
  const lost = readRemotes(catalog).filter(isLost);
  const dueSince = readRemoteScanDue(catalog);
  if (dueSince !== undefined) yield* removeRules(cluster);
  if (dueSince !== undefined) yield* assignFiles(cluster, dueSince);
  for (const remote of lost) yield* forget(cluster, remote);
}

async function* removeRules(cluster: ClusterView): AsyncGenerator<void, void> {
  const { catalog } = cluster;
  if (!hasFeature(readLevel(catalog), "harmlessRemovals")) return;
  for await (const rows of rangePages(cluster, prefixRange(Buffer.of(table.folder)), pageRows)) {
    const folders = rows.flatMap(({ key, value }) => {
      const folder = textAfterClient(key);
      const clientId = uuidText(Buffer.from(key), 1) as ClientId;
      return namesGoneRemote(catalog, decodeFolder(folder, value)) ? { clientId, folder } : [];
    });
    if (folders.length > 0) await cluster.propose({ type: "assign-remote", blobIds: [], folders });
    yield;
  }
}

async function* assignFiles(cluster: ClusterView, dueSince: LogIndex): AsyncGenerator<void, void> {
  const { catalog } = cluster;
  for await (const rows of rangePages(cluster, blobRange(undefined), pageRows)) {
    const blobIds = rows.map(blobOfRow).flatMap(({ blob, clientId, name }) => {
      const file = readFile(catalog, clientId, name);
      // A file that has been renamed since its page was read is left to `decide`, which finds it by its blob.
      const isInLine =
        file?.blob.blobId === blob.blobId &&
        replicaByRule(catalog, file.remote, rulesOfVersion(catalog, file)) === file.remote;
      return isInLine ? [] : blob.blobId;
    });
    if (blobIds.length > 0) await cluster.propose({ type: "assign-remote", blobIds });
    yield;
  }
  await cluster.propose({ type: "finish-remote-scan", dueSince });
}

async function* forget(cluster: ClusterView, { id: remoteId }: RemoteRecord): AsyncGenerator<void, void> {
  for await (const rows of rangePages(cluster, objectRange(remoteId), pageRows)) {
    const objectIds = rows.map((row) => objectOfRow(row).objectId);
    if (objectIds.length > 0) await cluster.propose({ type: "forget-objects", remoteId, objectIds });
    yield;
  }
  await cluster.propose({ type: "forget-remote", remoteId, acceptLoss: true });
}

function isLost({ state }: RemoteRecord): boolean {
  return state === "lost";
}
