/**
 * Finds the nodes that run on this machine, in Linux's /proc. The image's HEALTHCHECK is fixed when the image is built,
 * so it cannot name the directory or configuration file that a container's command uses.
 */

import { readdirSync, readFileSync, readlinkSync } from "node:fs";
import { basename, resolve } from "node:path";
import { parseArgs } from "node:util";
import { serverLayout, stateFolder } from "./directory/server-layout.ts";
import { asUser, type User } from "./root/users.ts";

export type RunningNode =
  /** `deposito server` or `deposito lend` */
  | { readonly type: "directory"; readonly directory: string }
  /** `deposito serve` */
  | { readonly type: "file"; readonly config: string; readonly node: string; readonly secrets: string | undefined };

/** Returns the nodes among the processes that this user may inspect; none on a system without /proc. */
export function findRunningNodes(): readonly (RunningNode & User & { readonly pid: number })[] {
  const pids = ifReadable(() => readdirSync("/proc"))?.filter((name) => /^\d+$/.test(name)) ?? [];
  return pids
    .map(Number)
    .flatMap((pid) => ifReadable(() => nodesWithUser(`/proc/${pid}`))?.map((node) => ({ ...node, pid })) ?? []);
}

function nodesWithUser(folder: string): readonly (RunningNode & User)[] {
  const args = argumentsOf(folder);
  // Flags may precede `server`.
  if (args[0] !== "serve" && args[0] !== "lend" && !args.includes("server")) return [];
  const user = realUserOf(folder);
  const read = () => ifReadable(() => nodesOf(folder, args)) ?? [];
  const nodes = read();
  // In a container, root lacks the capability to inspect another user's process, but may act as that user.
  const mayBeHidden = nodes.length === 0 && user.uid !== 0 && process.geteuid?.() === 0;
  return (mayBeHidden ? asUser(user, read) : nodes).map((node) => ({ ...node, ...user }));
}

/** Not the owner of the folder, which a process can turn into root (proc(5), `PR_SET_DUMPABLE`). */
function realUserOf(folder: string): User {
  const [, uid, gid] = /^Uid:\s+(\d+).*\nGid:\s+(\d+)/m.exec(readFileSync(`${folder}/status`, "utf8")) ?? [];
  return { uid: Number(uid), gid: Number(gid) };
}

/** Returns each socket that listens on the TCP port, at any address. */
export function findListeners(port: number): readonly { readonly uid: number; readonly file: string }[] {
  const listening = "0A";
  return ["tcp", "tcp6"]
    .flatMap((table) => ifReadable(() => readFileSync(`/proc/net/${table}`, "utf8").split("\n")) ?? [])
    .flatMap((line) => {
      const [, address = "", , state, , , , uid, , inode] = line.trim().split(/\s+/);
      return state === listening && Number.parseInt(address.split(":")[1] ?? "", 16) === port
        ? [{ uid: Number(uid), file: `socket:[${inode}]` }]
        : [];
    });
}

/** Returns the paths and sockets that a process has open; none if it has exited. */
export function findOpenFiles(pid: number): readonly string[] {
  return ifReadable(() => openFiles(`/proc/${pid}`)) ?? [];
}

export function findParent(pid: number): number | undefined {
  const [, parent] = /^PPid:\s+(\d+)/m.exec(ifReadable(() => readFileSync(`/proc/${pid}/status`, "utf8")) ?? "") ?? [];
  return parent === undefined ? undefined : Number(parent);
}

function openFiles(folder: string): readonly string[] {
  return readdirSync(`${folder}/fd`).flatMap(
    (descriptor) => ifReadable(() => readlinkSync(`${folder}/fd/${descriptor}`)) ?? [],
  );
}

/** Empty if the process is another program. */
function argumentsOf(folder: string): readonly string[] {
  const words = readFileSync(`${folder}/cmdline`, "utf8").split("\0");
  const at = words.findIndex((word) => /^(?:deposito|main\.[jt]s)$/.test(basename(word)));
  return at < 0 ? [] : words.slice(at + 1);
}

function nodesOf(folder: string, args: readonly string[]): readonly RunningNode[] {
  if (args[0] !== "serve") return lockedDirectories(folder).map((directory) => ({ type: "directory", directory }));
  const text = { type: "string" } as const;
  const { values } = parseArgs({ args, options: { config: text, node: text, secrets: text }, strict: false });
  const { config, node, secrets } = values;
  if (typeof config !== "string" || typeof node !== "string") return [];
  const absolute = (path: string) => resolve(readlinkSync(`${folder}/cwd`), path);
  return [
    {
      type: "file",
      config: absolute(config),
      node,
      secrets: typeof secrets === "string" ? absolute(secrets) : undefined,
    },
  ];
}

/** A server holds the lock of its directory, whether an argument or a variable named it. */
function lockedDirectories(folder: string): readonly string[] {
  const directories = openFiles(folder).flatMap((path) => {
    const directory = path.slice(0, path.lastIndexOf(`/${stateFolder}/`) + 1);
    return directory !== "" && path.startsWith(serverLayout(directory).lock) ? [resolve(directory)] : [];
  });
  return [...new Set(directories)];
}

/** A process may exit or close a file at any time, and those of other users cannot be read. */
function ifReadable<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (/^(?:ENOENT|ESRCH|EACCES|EPERM)$/.test((error as NodeJS.ErrnoException).code ?? "")) return undefined;
    throw error;
  }
}
