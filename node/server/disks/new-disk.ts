/** Chooses what a blank directory stores when it becomes a further disk of a machine. */

import { randomBytes } from "node:crypto";
import { isWildcardAddress } from "../../base/addresses.ts";
import { peerBindHost } from "../choose-manifest.ts";
import type { ServerDirectory, ServerManifest } from "../directory/server-directory.ts";
import type { MachineNetwork } from "../machine-network.ts";
import type { ServerSettings } from "../settings/server-settings.ts";
import { nodeIdFor } from "./disk-rules.ts";
import type { KnownDisk } from "./messages.ts";

/** The new node asks the `known` disks to add it. `sibling` is one of them. */
export function newDiskDirectory(
  { path, peerPort }: Omit<KnownDisk, "nodeId">,
  machine: { readonly sibling: ServerDirectory; readonly known: readonly KnownDisk[] },
  settings: ServerSettings,
  network: MachineNetwork,
): Omit<ServerDirectory, "layout"> {
  const { sibling, known } = machine;
  const nodeId = nodeIdFor(path, randomBytes(3).toString("hex"));
  const bound = peerBindHost(settings, network);
  const host = isWildcardAddress(bound) ? "127.0.0.1" : bound;
  const joined = known.map((disk) => ({ id: disk.nodeId, peer: { host, port: disk.peerPort } }));
  const manifest = { ...sibling.manifest, nodeId, peerPort, needsRootKey: false, restoredAs: undefined, joined };
  return { manifest, secrets: sibling.secrets };
}

/** `--peer-address` gives every disk its host, but only one its port. */
export function withPeerPort(settings: ServerSettings, port: number): ServerSettings {
  return { ...settings, peer: settings.peer && { ...settings.peer, port } };
}

export function withDisks(manifest: ServerManifest, disks: readonly KnownDisk[]): ServerManifest {
  return { ...manifest, disks: disks.filter(({ nodeId }) => nodeId !== manifest.nodeId) };
}
