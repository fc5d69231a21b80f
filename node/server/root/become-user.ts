/** Gives up root for good, and leaves the process as if the container had been started as the user. */

import { fchownSync, fstatSync } from "node:fs";
import { userInfo } from "node:os";
import { isatty } from "node:tty";
import { findRunningNodes } from "../running-nodes.ts";
import { asUser, groupsOf, imageUser, testAs, type User } from "./users.ts";

/** For a command that opens no data directory: becomes the user of the running node, or else the image's, if it can. */
export function becomeClientUser(become: (user: User) => void): void {
  const user = findRunningNodes()[0] ?? imageUser();
  if (user !== undefined && user.uid !== 0 && canActAs(user)) become(user);
}

/** `canBecome` without the cost of a child, for a process that `findRunningNodes` need not find afterwards. */
function canActAs(user: User): boolean {
  try {
    process.setgroups?.(process.getgroups?.() ?? []);
    return asUser(user, () => true);
  } catch {
    return false;
  }
}

/** Root cannot if the container has dropped its capabilities, or has no other users. */
export function canBecome(user: User): boolean {
  return testAs(user, "-e", "/");
}

export function becomeUser(user: User): void {
  for (const descriptor of [0, 1, 2]) shareStream(descriptor, user);
  process.setgroups?.([...groupsOf(user)]);
  process.setgid?.(user.gid);
  process.setuid?.(user.uid);
  if (process.env["HOME"] === "/root") process.env["HOME"] = accountHome();
}

/** As container engines do for the first user. Otherwise a path such as /dev/stdout could not be opened. */
function shareStream(descriptor: number, { uid }: User): void {
  try {
    if (fstatSync(descriptor).isFIFO() || isatty(descriptor)) fchownSync(descriptor, uid, -1);
  } catch {
    // The open descriptor still works.
  }
}

/** Container engines give `/` to a user without an account. */
function accountHome(): string {
  try {
    return userInfo().homedir;
  } catch {
    return "/";
  }
}
