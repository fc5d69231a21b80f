/** The user to whom the container image drops root, and the ways in which root acts as another user. Linux only. */

import type { SpawnSyncReturns } from "node:child_process";
import { refusal } from "../refusal.ts";

export interface User {
  readonly uid: number;
  readonly gid: number;
}

/** Whether the image has started this process as root. */
export function isImageRoot(): boolean {
  return process.env["DEPOSITO_RUN_AS"] !== undefined && process.getuid?.() === 0;
}

/**
 * Returns the user in `DEPOSITO_RUN_AS`, unless the operator has asked for root: by emptying that variable, or with
 * another group than the image's, as in `user: "0:0"`. In Kubernetes the group shows nothing, because the kubelet
 * passes on only the image's uid.
 * @throws {DepositoError} `config-invalid`
 */
export function imageUser(): User | undefined {
  const text = process.env["DEPOSITO_RUN_AS"];
  if (!text || !isImageRoot()) return undefined;
  const [, uid, gid] = /^([1-9]\d{0,8}):(\d{1,9})$/.exec(text) ?? [];
  if (uid === undefined) throw refusal(`DEPOSITO_RUN_AS is ${text}: unset it, and choose the container's user instead`);
  const isDefault = process.getgid?.() === Number(gid) || Boolean(process.env["KUBERNETES_SERVICE_HOST"]);
  return isDefault ? { uid: Number(uid), gid: Number(gid) } : undefined;
}

/** As `chown` and a compose file write it. */
export function userText({ uid, gid }: User): string {
  return `${uid}:${gid}`;
}

/** Keeps the groups that the operator has added, as with `group_add` or `fsGroup`, but not root's. */
export function groupsOf({ gid }: User): readonly number[] {
  const added = process.getgroups?.().filter((group) => group !== 0 && group !== process.getgid?.()) ?? [];
  return [...new Set([gid, ...added])];
}

/**
 * Whether root can become the user, and the shell's `test` then succeeds. It asks a child, because a process that has
 * once changed its user is hidden from `findRunningNodes`.
 */
export function testAs(user: User, ...expression: readonly string[]): boolean {
  return runAs(user, ["/bin/sh", "-c", 'test "$@"', "test", ...expression]).status === 0;
}

/** Runs a program as the user, and kills it after `timeoutMs`. */
export function runAs(user: User, command: readonly string[], timeoutMs?: number): SpawnSyncReturns<string> {
  const ids = [`--reuid=${user.uid}`, `--regid=${user.gid}`, `--groups=${groupsOf(user).join()}`];
  // Loaded here, because a health check starts no process.
  const { spawnSync } = process.getBuiltinModule("node:child_process");
  return spawnSync("/usr/bin/setpriv", [...ids, ...command], {
    env: {},
    cwd: "/",
    stdio: ["ignore", "pipe", "ignore"],
    encoding: "utf8",
    timeout: timeoutMs,
  });
}

/**
 * From now on, opens files with only the rights of the user. `access` still answers for root, so a folder that root
 * would prepare for the user counts as writable.
 */
export function readAs(user: User): void {
  process.setgroups?.([...groupsOf(user)]);
  process.setegid?.(user.gid);
  process.seteuid?.(user.uid);
}

/** Lets root do synchronous work with only the rights of the user. */
export function asUser<T>({ uid, gid }: User, work: () => T): T {
  const ownGid = process.getegid?.() ?? 0;
  try {
    process.setegid?.(gid);
    process.seteuid?.(uid);
    return work();
  } finally {
    process.seteuid?.(0);
    process.setegid?.(ownGid);
  }
}
