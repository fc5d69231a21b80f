import { isAbsolute } from "node:path";
import { CommandError } from "../command-error.ts";

/** The two ends of a sync: a folder here, and what begins with a prefix in the cluster. */
export interface Sides {
  readonly folder: string;
  /** Empty: all files. */
  readonly prefix: string;
  /** From here into the cluster. */
  readonly isUp: boolean;
}

/** @throws {CommandError} `usage` unless one of both is here */
export function sidesOf(from: string, to: string): Sides {
  const isUp = isHere(from);
  if (isUp === isHere(to))
    throw new CommandError(
      "usage",
      `of ${from} and ${to} one must be a folder here, written with ./ or / before it, and the other one in the cluster`,
      "deposito sync ./photos photos/ brings a folder into the cluster, deposito sync photos/ ./photos back",
    );
  const [folder, name] = isUp ? [from, to] : [to, from];
  return { folder, prefix: name === "" || name.endsWith("/") ? name : `${name}/`, isUp };
}

export function isHere(path: string): boolean {
  return isAbsolute(path) || /^\.\.?([/\\]|$)/.test(path);
}
