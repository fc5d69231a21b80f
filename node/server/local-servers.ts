/**
 * Finds the servers on this machine for the client commands. Root sees the processes of all users, and any user can
 * start one that looks like a server and names any address. So each result says whether its address is this user's.
 */

import { realpathSync } from "node:fs";
import { networkInterfaces } from "node:os";
import { isLoopback } from "../base/addresses.ts";
import { DepositoError } from "../base/errors.ts";
import { type LocalServer, readServerDirectory } from "./directory/server-directory.ts";
import { asUser, type User } from "./root/users.ts";
import { findListeners, findOpenFiles, findParent, findRunningNodes } from "./running-nodes.ts";

export interface FoundServer extends LocalServer {
  /** Whether this user runs it, and alone listens at its API address. Any other server may get only its own secrets. */
  readonly isOwn: boolean;
  readonly pid: number;
}

/** Returns the running instances of `deposito server`, one for each disk; with `only`, the one on that directory. */
export function findLocalServers(only?: string): readonly FoundServer[] {
  return findRunningNodes().flatMap((node) => {
    if (node.type !== "directory" || (only !== undefined && !leadsTo(only, node.directory))) return [];
    const server = readAs(node, () => readIfPossible(node.directory));
    if (server === undefined || server.manifest.lent !== undefined) return [];
    return [
      { ...server, pid: node.pid, isOwn: node.uid === process.geteuid?.() && isOwnAddress(server.lastStart.api) },
    ];
  });
}

/** The kernel reports a server's directory without symbolic links. */
function leadsTo(path: string, directory: string): boolean {
  try {
    return realpathSync(path) === directory;
  } catch {
    return false; // missing, or closed to this user
  }
}

/** Whether only processes of this user can accept a connection to the address. */
export function isOwnAddress({ host, port }: LocalServer["lastStart"]["api"]): boolean {
  const isLocal =
    isLoopback(host) || Object.values(networkInterfaces()).some((all) => all?.some(({ address }) => address === host));
  const uids = findListeners(port).map(({ uid }) => uid);
  return isLocal && uids.length > 0 && uids.every((uid) => uid === process.geteuid?.());
}

/**
 * Whether a connection to the address can reach nothing but this server, which this user runs. While a server waits for
 * its peers, another program of the same user, such as a tunnel, may have its port.
 */
export function isOnlyServerAt(
  { isOwn, pid, manifest, lastStart }: FoundServer,
  address: LocalServer["lastStart"]["api"],
): boolean {
  if (!isOwn || address.port !== lastStart.api.port || !isOwnAddress(address)) return false;
  // With several disks, their supervisor has the ports.
  const supervisor = manifest.disks.length > 0 ? findParent(pid) : undefined;
  const held = [pid, supervisor ?? []].flat().flatMap(findOpenFiles);
  const listeners = findListeners(address.port);
  return listeners.length > 0 && listeners.every(({ file }) => held.includes(file));
}

/** The path of a server in a container means nothing outside it. */
function readIfPossible(directory: string): LocalServer | undefined {
  try {
    return readServerDirectory(directory);
  } catch (error) {
    if (error instanceof DepositoError) return undefined;
    throw error;
  }
}

/** Root reads with the rights of the server's user, whose `secrets.env` may be a link to that of another server. */
function readAs<T>(user: User, read: () => T): T | undefined {
  const ownUid = process.geteuid?.();
  if (user.uid === ownUid) return read();
  return ownUid === 0 ? asUser(user, read) : undefined;
}
