/**
 * `put` and `get` take only sources, but after `cp` and `mc` people end them with a destination. These functions tell
 * that case from a list of sources, before anything is transferred. An argument that names a source is always one.
 */

import { existsSync, lstatSync, statSync } from "node:fs";
import { shellQuote } from "../../client/display/shell-quote.ts";
import { CommandError } from "../errors/command-error.ts";
import { isGlob } from "../fs/local-files.ts";
import { isForbidden, unlessNotFound } from "../remote/resolve-name.ts";
import type { Session } from "../session.ts";

/** No name in the cluster begins with `/`, or has a `.` or `..` segment. */
const onlyLocal = /^\/.|(?:^|\/)\.\.?(?:\/|$)/;

const isLocalFolder = (path: string) => existsSync(path) && statSync(path).isDirectory();
const quoted = (paths: readonly string[]) => paths.map((path) => shellQuote(path)).join(" ");

/**
 * Returns the folder in the cluster that the last argument of `put` names, if it names nothing on this machine.
 * @throws {CommandError} `notFound` if it may as well be a missing source
 */
export function putDestination(paths: readonly string[]): string | undefined {
  const [sources, last = ""] = [paths.slice(0, -1), paths.at(-1)];
  if (sources.length === 0 || paths.includes("-") || isGlob(last)) return undefined;
  if (isSource(last)) return undefined;
  const name = last.replace(/^s3:\/\//, "");
  const isName = name !== "" && !onlyLocal.test(name);
  // A list of folders is more likely a backup, which must not succeed elsewhere because one of them is missing.
  const hasFolder = sources.some(isLocalFolder);
  if (isName && name.endsWith("/") && !hasFolder) return name;
  // Such a backup still stores the others, and then fails.
  if (hasFolder && (!isName || (sources.length > 1 && !name.endsWith("/")))) return undefined;
  const isNewName = sources.length === 1 && !hasFolder && /\.[^/]+$/.test(name);
  const option = isNewName ? `--name ${shellQuote(name)}` : `--prefix ${shellQuote(name.replace(/\/?$/, "/"))}`;
  throw new CommandError(
    "notFound",
    `${last} does not exist on this machine, so nothing was deposited`,
    isName
      ? `if it is the destination: deposito put ${quoted(sources)} ${option}`
      : "to name a folder in the cluster, use --prefix, such as --prefix docs/",
  );
}

/** A link to nothing is one, and so is a path that may not be read: both will be reported. `app/` is not the file `app`. */
function isSource(path: string): boolean {
  const bare = path.replace(/(?<=.)\/$/, "");
  try {
    if (lstatSync(bare, { throwIfNoEntry: false }) === undefined) return false;
    return bare === path || statSync(bare).isDirectory();
  } catch {
    return true;
  }
}

/**
 * Returns the folder on this machine that the last argument of `get` names, if it names nothing in the cluster.
 * @throws {CommandError} `notFound` if it may as well be a missing source
 */
export async function getDestination(session: Session, names: readonly string[]): Promise<string | undefined> {
  const [sources, last = ""] = [names.slice(0, -1), names.at(-1)];
  if (sources.length === 0) return undefined;
  const isFolder = last.endsWith("/") || isLocalFolder(last);
  // That includes `.`, which selects all files, and so is no source beside others.
  const isLocal = onlyLocal.test(last);
  const hasFolder = sources.some((name) => name.endsWith("/"));
  // What the key may not see cannot be retrieved. In a list of folders it stays a source, and its refusal is reported.
  const ifForbidden = (error: unknown) => (isForbidden(error) ? hasFolder : Promise.reject(error));
  if (!isLocal && (last === "/" || !isFolder || (await isStored(session, last).catch(ifForbidden)))) return undefined;
  if (isFolder && (isLocal || !hasFolder)) return last.replace(/\/?$/, "/");
  throw new CommandError(
    "notFound",
    `${last} does not exist in the cluster, so nothing was retrieved`,
    `if it is the destination: deposito get ${quoted(sources)} --output ${shellQuote(last)}`,
  );
}

async function isStored(session: Session, name: string): Promise<boolean> {
  const { signal } = session;
  const prefix = name.replace(/\/?$/, "/");
  if ((await session.client().page({ prefix, limit: 1, signal })).records.length > 0) return true;
  return name !== prefix && (await unlessNotFound(session.client().stat(name, { signal }))) !== undefined;
}
