/**
 * What a server with a list of peers does once the cluster has removed its node.
 *
 * If that happened while it was away, as when its volume was unmounted and another node took its place, it joins as a
 * new node. If it happened while it ran, an operator is shrinking the cluster. It must then not exit, because a service
 * manager would start it again.
 */

import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { rename } from "node:fs/promises";
import { basename, join } from "node:path";
import { shellQuote } from "../../../client/display/shell-quote.ts";
import { hasCode } from "../../base/errors.ts";
import { waitForAbort } from "../../base/flow/abort.ts";
import { syncFolder } from "../../storage/system/atomic-file.ts";
import { removedPrefix, type ServerDirectory, type ServerLayout } from "../directory/server-directory.ts";
import { lockStoredDirectory, removedDirectories, updateManifest } from "../directory/write-directory.ts";
import { nodeIdFor } from "../disks/disk-rules.ts";
import type { OpenServer } from "../open-server.ts";
import { type RunOptions, runServer } from "../run-server.ts";
import { type ListedMachine, peerAddressOf } from "./peer-list.ts";
import { openWaitingPort } from "./waiting-port.ts";

/** `runServer` for the directory that `open` opens, which is called again for a new node. */
export async function runWithPeers(open: () => Promise<OpenServer>, options: RunOptions): Promise<void> {
  const { stop } = options;
  while (!stop.aborted) {
    const server = await open().catch((error: unknown) => (error === stop.reason ? undefined : Promise.reject(error)));
    if (server === undefined) return;
    const { self, settings, directory } = server;
    const logger = options.logger.child({ node: self.id });
    await putRemovedAside(directory);
    for (const warning of removedWarnings(directory.layout)) logger.warn(warning);
    const machines = settings.peerList?.machines ?? [];
    let wasMember = false;
    try {
      return await runServer(server, { ...options, logger, onCaughtUp: () => (wasMember = true) });
    } catch (error) {
      if (!hasCode(error, "not-a-member") || machines.length < 2) throw error;
    }
    if (wasMember) {
      const reason =
        `node ${self.id} was removed from the cluster: take its disk ${directory.layout.root} out of the list, and ` +
        "stop this machine if it has no other. If you restart with this disk instead, it joins as a new node";
      logger.warn(reason);
      await using _port = await openWaitingPort(server, () => reason, options);
      return await waitForAbort(stop);
    }
    logger.warn(`node ${self.id} was removed from the cluster while it was away: joining as a new node`);
    await becomeNewNode(directory.layout, machines);
  }
}

/** The directory keeps the cluster's secrets, so it needs no invitation, and it never counts as blank. */
async function becomeNewNode(layout: ServerLayout, machines: readonly ListedMachine[]): Promise<void> {
  const lock = await lockStoredDirectory(layout);
  try {
    await updateManifest(layout.root, (manifest) => ({
      ...manifest,
      nodeId: nodeIdFor(layout.root, randomBytes(3).toString("hex")),
      removedNodeId: manifest.nodeId,
      joined: machines.map((machine) => ({ peer: peerAddressOf(machine) })),
      needsRootKey: false,
      restoredAs: undefined,
      foundedAtMs: undefined,
    }));
  } finally {
    await lock.release();
  }
}

/** The old data is kept: a node that was removed with `--accept-data-loss` may have the last replica of a file. */
async function putRemovedAside({ layout, manifest: { removedNodeId } }: ServerDirectory): Promise<void> {
  if (removedNodeId === undefined) return;
  if (existsSync(layout.data)) await rename(layout.data, join(layout.state, `${removedPrefix}${removedNodeId}`));
  await syncFolder(layout.state);
  await updateManifest(layout.root, (manifest) => ({ ...manifest, removedNodeId: undefined }));
}

function removedWarnings(layout: ServerLayout): readonly string[] {
  return removedDirectories(layout).map(
    (path) =>
      `the data of the removed node ${basename(path).slice(removedPrefix.length)} still takes space. Once you have ` +
      `seen that the cluster has your newest files, and \`deposito status\` shows no lost ones, run rm -r ${shellQuote(path)}`,
  );
}
