/** Chooses what `deposito server` remembers: the manifest and secrets at the first start, and their changes at later ones. */

import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { isWildcardAddress } from "../base/addresses.ts";
import { systemClock } from "../base/clock.ts";
import { machineOf } from "../catalog/placement/machines.ts";
import {
  readSecrets,
  type ServerDirectory,
  type ServerLayout,
  type ServerManifest,
} from "./directory/server-directory.ts";
import { findFreePort, type MachineNetwork } from "./machine-network.ts";
import { refusal } from "./refusal.ts";
import { peerPortOffset } from "./settings/addresses.ts";
import type { ServerSettings } from "./settings/server-settings.ts";

/** The id of the node that founds a cluster. */
export const founderId = "n1";

const fallbackPeerPort = 19_000;
const requiredSecrets = ["DEPOSITO_SECRET", "DEPOSITO_ADMIN_TOKEN"] as const;

/** The host that the peer port binds. */
export function peerBindHost({ peer, s3 }: ServerSettings, { wildcard }: MachineNetwork): string {
  return (peer ?? s3).host ?? wildcard;
}

/** The host at which other machines reach this one. `manifest` is undefined at the first start. */
export function advertisedHost(settings: ServerSettings, network: MachineNetwork, manifest?: ServerManifest): string {
  const bound = peerBindHost(settings, network);
  return settings.advertise ?? manifest?.advertise ?? (isWildcardAddress(bound) ? network.ownHost : bound);
}

/** Returns `--peer-address`'s port, or else a free one; in either case none of `reserved`. */
export async function choosePeerPort(
  settings: ServerSettings,
  network: MachineNetwork,
  reserved: readonly number[] = [],
): Promise<number> {
  const { peer, s3, api } = settings;
  if (peer !== undefined && !reserved.includes(peer.port)) return peer.port;
  const preferred = peer?.port ?? s3.port + peerPortOffset;
  const first = preferred <= 65_535 ? preferred : fallbackPeerPort;
  return await findFreePort(peerBindHost(settings, network), first, [s3.port, api.port, ...reserved]);
}

/** The manifest and secrets of a server that founds a cluster. Secrets from the environment are not copied to the disk. */
export async function newServerDirectory(
  layout: ServerLayout,
  settings: ServerSettings,
  network: MachineNetwork,
): Promise<ServerDirectory> {
  const peerPort = await choosePeerPort(settings, network);
  // Data without a manifest was restored from a backup, which has a root key.
  const isNew = !existsSync(layout.data) && !existsSync(layout.lastStart);
  const manifest: ServerManifest = {
    cluster: `deposito-${randomBytes(3).toString("hex")}`,
    nodeId: founderId,
    machine: settings.machine ?? machineOf({ peer: { host: advertisedHost(settings, network), port: peerPort } }),
    zone: settings.zone,
    advertise: settings.advertise,
    peerPort,
    needsRootKey: isNew,
    mayFound: isNew,
    ...(settings.isSeparate && { isSeparate: true }),
    foundedAtMs: isNew && !settings.isSeparate ? systemClock.wallMs() : undefined,
    disks: [],
  };
  const generated = requiredSecrets.filter((name) => settings.secrets[name] === undefined);
  const secrets = Object.fromEntries(generated.map((name) => [name, randomBytes(32).toString("base64url")]));
  return { layout, manifest, secrets: { ...secrets, ...readSecrets(layout, settings.secrets) } };
}

/** Applies the flags of a later start to what is stored. @throws {DepositoError} `config-invalid` */
export function updatedServerDirectory(stored: ServerDirectory, settings: ServerSettings): ServerDirectory {
  const { layout, manifest, secrets } = stored;
  const missing = requiredSecrets.find((name) => (settings.secrets[name] ?? secrets[name]) === undefined);
  if (missing !== undefined)
    throw refusal(
      `${missing} is neither in the environment nor in ${layout.secrets}: set it to the value that it had at the last start`,
    );
  // The cluster keeps the machine and zone that the node joined with. The node warns if these differ.
  const { advertise = manifest.advertise, machine = manifest.machine, zone = manifest.zone, peer } = settings;
  // With several disks, `--peer-address` names the port of only one of them.
  const isOtherDisk = manifest.disks.some(({ peerPort }) => peerPort === peer?.port);
  const peerPort = peer === undefined || isOtherDisk ? manifest.peerPort : peer.port;
  const separate = settings.isSeparate && { isSeparate: true, foundedAtMs: undefined, formerMember: undefined };
  return { ...stored, manifest: { ...manifest, advertise, machine, zone, peerPort, ...separate } };
}
