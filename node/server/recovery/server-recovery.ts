/** What `deposito backup DIR` and `deposito restore DIR` need to know and to change in a directory of `deposito server`. */

import { randomBytes } from "node:crypto";
import { type NodeId, parseNodeId } from "../../base/ids.ts";
import { type Logger, silentLogger } from "../../base/telemetry/logger.ts";
import type { MemberRecord } from "../../catalog/model/types.ts";
import { machineOf } from "../../catalog/placement/machines.ts";
import { secretVariables } from "../../config/config.ts";
import { readMemberAddresses } from "../../storage/member-addresses-file.ts";
import { chownToDirectoryOwner, firstMissingAncestor } from "../../storage/system/directory-owner.ts";
import { systemDisk } from "../../storage/system/system-disk.ts";
import { founderId } from "../choose-manifest.ts";
import { inspectDirectory } from "../directory/inspect-directory.ts";
import {
  findServerDirectory,
  readSecrets,
  readServerDirectory,
  type ServerDirectory,
  type ServerManifest,
  serverLayout,
} from "../directory/server-directory.ts";
import { lockServerDirectory, writeSecrets, writeServerDirectory } from "../directory/write-directory.ts";
import { refusal } from "../refusal.ts";
import { parseBindAddress } from "../settings/addresses.ts";
import type { Variables } from "../settings/variables.ts";
import type { BackupSource } from "./backup.ts";
import { type RestoreCommandOptions, type RestoredNode, restoreNode } from "./restore.ts";
import { type SalvageRequest, salvageNode } from "./salvage/salvage.ts";

/** `variables` override the stored secrets. @throws {DepositoError} `config-invalid` */
export function backupSourceOf(directory: string, variables: Variables, offline: boolean): BackupSource {
  const { layout, manifest, secrets, lastStart } = readServerDirectory(directory);
  const adminToken = variables["DEPOSITO_ADMIN_TOKEN"] || secrets["DEPOSITO_ADMIN_TOKEN"];
  if (adminToken === undefined && !offline)
    throw refusal(`${layout.secrets} has no admin token: set DEPOSITO_ADMIN_TOKEN as for the server`);
  const self = { id: checkedNodeId(manifest.nodeId), api: lastStart.api, dataDir: layout.data };
  return { self, adminToken: adminToken ?? "", certificate: lastStart.certificate, isOnThisMachine: true };
}

/**
 * Returns the cluster secret that the directory's server will run with. If there is none yet, it is new, and the caller
 * must store `generated`.
 */
export function chooseSecret(directory: string, variables: Variables): { secret: string; generated: Variables } {
  const known = variables["DEPOSITO_SECRET"] || readSecrets(serverLayout(directory))["DEPOSITO_SECRET"];
  const secret = known || randomBytes(32).toString("base64url");
  return { secret, generated: known ? {} : { DEPOSITO_SECRET: secret } };
}

export interface ServerRestoreOptions extends Omit<RestoreCommandOptions, "self" | "beforeCommit"> {
  readonly directory: string;
  /** The other nodes of the new cluster, each as `ID=HOST:PORT` of its peer port; or `all` for those of the backup. */
  readonly others: readonly string[];
  /** Secrets to store in the directory. */
  readonly secrets: Variables;
}

/**
 * Prepares the directory, which may be blank, to found a new cluster at its next start. Also returns advice for the
 * operator.
 * @throws {DepositoError} as `restoreNode` does
 */
export async function restoreServer(
  options: ServerRestoreOptions,
): Promise<RestoredNode & { readonly advice: readonly string[] }> {
  const { directory, logger } = options;
  const layout = serverLayout(directory);
  // An unfinished import would go on in the restored store, and bring back what was deleted or made private.
  const found = findServerDirectory(directory);
  const isUsable = found !== undefined && found.manifest.minioImport?.isFinished !== false;
  const stored = isUsable ? found : (await inspectDirectory(directory, {}, "restore")).stored;
  const isWithAll = options.others.join() === "all";
  const named = isWithAll ? [] : options.others.map(parseOther);
  if (stored === undefined && options.others.length > 0)
    throw refusal(
      `${layout.root} is blank: restore only the machines that kept their directories, and invite this one afterwards`,
    );
  const id = checkedNodeId(stored?.manifest.nodeId ?? founderId);
  const given = Object.entries(options.secrets).filter(([name]) => name in secretVariables);
  const secrets = { ...readSecrets(layout), ...Object.fromEntries(given) };
  let others = named;
  const beforeCommit: RestoreCommandOptions["beforeCommit"] = async (header, members) => {
    if (isWithAll && stored !== undefined) others = await otherMembers(stored, members, logger);
    const own = members.find((member) => member.id === id);
    const founding = {
      cluster: header.clusterName,
      joined: others.length === 0 ? undefined : others,
      // The new cluster would wait for every node that the manifest lists.
      disks: [],
      restoredAs: own && { machine: machineOf(own), zone: own.zone },
      needsRootKey: false,
      mayFound: false,
      isSeparate: undefined,
      foundedAtMs: undefined,
      formerMember: undefined,
    };
    if (stored === undefined) await writeSecrets(layout, secrets);
    else await writeServerDirectory({ layout, secrets, manifest: { ...stored.manifest, ...founding } });
  };
  const self = { id, dataDir: layout.data };
  const { header, access, keyNotes } = await whileLocked(directory, logger, () =>
    restoreNode({ ...options, self, beforeCommit }),
  );
  const left = header.members.filter((member) => member !== id && !others.some((other) => other.id === member));
  const isFile = typeof options.from === "string";
  const hasNewSecret = isFile && stored === undefined && secrets["DEPOSITO_SECRET"] === undefined;
  const advice = [
    others.length > 0 &&
      `restore ${others.map((other) => other.id).join(", ")} from the same ${isFile ? "file" : "backup"} before you start any of them`,
    isFile &&
      left.length > 0 &&
      `the replicas on ${left.join(", ")} will count as lost, except on disks of this machine that are restored too. ` +
        "To keep another machine's, restore again with --with all, or --with ID=HOST:PORT",
    hasNewSecret &&
      keyNotes.length === 0 &&
      "start the server with the old DEPOSITO_SECRET, or else with DEPOSITO_ROOT_USER and DEPOSITO_ROOT_PASSWORD. " +
        "Without the old secret, S3 accepts each other key once it has been used with the HTTP API",
  ];
  return { header, access, keyNotes, advice: advice.filter((line) => line !== false) };
}

/** Returns whether the metadata was replaced. @throws {DepositoError} as `salvageNode` and `restoreServer` do */
export async function salvageServer(
  options: SalvageRequest & Pick<ServerRestoreOptions, "directory" | "logger" | "stop">,
): Promise<boolean> {
  const { directory, logger, report: warn } = options;
  const { layout, manifest } = readServerDirectory(directory);
  const self = { id: checkedNodeId(manifest.nodeId), dataDir: layout.data };
  const configured = [
    ...(manifest.joined ?? []).map(({ id, peer }) => id ?? peer.host),
    ...(manifest.disks ?? []).map(({ nodeId }) => nodeId),
  ];
  const node = { ...options, self, configured, clusterName: manifest.cluster };
  const from = await whileLocked(directory, logger, () => salvageNode(node));
  if (from === undefined) return false;
  await restoreServer({ ...options, from, warn, others: [], secrets: {}, replace: true, isSaved: true });
  return true;
}

/** The backup has the addresses at which the members joined. The directory may know where they have moved since. */
async function otherMembers(
  { layout, manifest }: ServerDirectory,
  members: readonly MemberRecord[],
  logger: Logger,
): Promise<NonNullable<ServerManifest["joined"]>> {
  const known = [
    ...(await readMemberAddresses({ dataDir: layout.data, disk: systemDisk, logger })),
    ...(manifest.joined ?? []),
  ];
  return members
    .filter(({ id, state }) => id !== manifest.nodeId && state !== "lost")
    .map(({ id, peer }) => ({ id, peer: known.find((each) => each.id === id)?.peer ?? peer }));
}

/** If root runs this, what it creates goes to the directory's owner, as whom the server runs. */
async function whileLocked<T>(directory: string, logger: Logger, work: () => Promise<T>): Promise<T> {
  const layout = serverLayout(directory);
  const created = await firstMissingAncestor(layout.state);
  const lock = await lockServerDirectory(layout).catch(async (error: unknown) => {
    await chownToDirectoryOwner(layout.root, silentLogger, layout.lock);
    throw error;
  });
  try {
    if (created !== undefined) await chownToDirectoryOwner(layout.root, logger, created);
    return await work();
  } finally {
    await lock.release();
    for (const path of [layout.lock, layout.manifest, layout.secrets])
      await chownToDirectoryOwner(layout.root, silentLogger, path);
  }
}

function parseOther(text: string): NonNullable<ServerManifest["joined"]>[number] {
  const [, id = "", address = ""] = /^([^=]*)=(.*)$/.exec(text) ?? [];
  const { host, port } =
    parseNodeId(id) === undefined ? { host: undefined, port: 0 } : parseBindAddress(address, `--with ${id}`);
  if (host === undefined)
    throw refusal(
      `--with is ${text}: write a node's id and peer address, such as n2=10.0.0.2:19000, or only --with all`,
    );
  return { id, peer: { host, port } };
}

function checkedNodeId(text: string): NodeId {
  const id = parseNodeId(text);
  if (id === undefined) throw refusal(`server.json is damaged: ${text} is not a node id`);
  return id;
}
