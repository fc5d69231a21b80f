/**
 * `put` and `get` take only sources, but after `cp` and `mc` people end them with a destination. These functions tell
 * that case from a list of sources, before anything is transferred. An argument that names a source is always one.
 */

import { existsSync, lstatSync, statSync } from "node:fs";
import { shellQuote } from "../../client/display/shell-quote.ts";
import { CommandError } from "../errors/command-error.ts";
import { isGlob } from "../fs/local-files.ts";
import type { Session } from "../session.ts";
import { isForbidden, unlessNotFound } from "../stored-files/resolve-name.ts";

/** No name in the cluster begins with `/`, or has a `.` or `..` segment. */
const onlyLocal = /^\/.|(?:^|\/)\.\.?(?:\/|$)/;

const isLocalFolder = (path: string) => existsSync(path) && statSync(path).isDirectory();
const quoted = (paths: readonly string[]) => paths.map((path) => shellQuote(path)).join(" ");

/**
 * Takes the last argument of `put` for a folder in the cluster, if it names nothing on this machine. If it is more
 * likely a missing source, that is reported as a failure, and the other sources remain.
 */
export function splitPutArguments(
  session: Session,
  paths: readonly string[],
): { sources: readonly string[]; prefix?: string } {
  const [sources, last = ""] = [paths.slice(0, -1), paths.at(-1)];
  if (sources.length === 0 || paths.includes("-") || isGlob(last) || isSource(last)) return { sources: paths };
  const name = last.replace(/^s3:\/\//, "");
  if (name === "" || onlyLocal.test(name)) return { sources: paths };
  // A list of folders is more likely a backup, which must not succeed elsewhere because one of them is missing.
  const hasFolder = sources.some(isLocalFolder);
  if (name.endsWith("/") && !hasFolder) {
    warnOfDestination(session, name, "--prefix");
    return { sources, prefix: name };
  }
  const isNewName = sources.length === 1 && !hasFolder && /\.[^/]+$/.test(name);
  const option = isNewName ? `--name ${shellQuote(name)}` : `--prefix ${shellQuote(name.replace(/\/?$/, "/"))}`;
  const hint = `if it is the destination: deposito put ${quoted(sources)} ${option}`;
  session.fail(new CommandError("notFound", `${last} does not exist on this machine`, hint));
  return { sources };
}

/** Also with `--quiet` and `--json`: a script may have meant a source that is missing today. */
function warnOfDestination({ output }: Session, destination: string, option: string): void {
  output.warning(
    { warning: "taken-as-destination", destination },
    output.texts.takenAsDestination(destination, option),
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
 * Like `splitPutArguments`, for `get`: the destination is a folder on this machine that names nothing in the cluster.
 * @throws {CommandError} `notFound` if the last argument can be neither a source nor such a folder
 */
export async function splitGetArguments(
  session: Session,
  names: readonly string[],
): Promise<{ sources: readonly string[]; output?: string }> {
  const [sources, last = ""] = [names.slice(0, -1), names.at(-1)];
  if (sources.length === 0) return { sources: names };
  const isFolder = last.endsWith("/") || isLocalFolder(last);
  // That includes `.`, which selects all files, and so is no source beside others.
  const isLocal = onlyLocal.test(last);
  const hasFolder = sources.some((name) => name.endsWith("/"));
  // What the key may not see cannot be retrieved. In a list of folders it stays a source, and its refusal is reported.
  const ifForbidden = (error: unknown) => (isForbidden(error) ? hasFolder : Promise.reject(error));
  if (!isLocal && (last === "/" || !isFolder || (await isStored(session, last).catch(ifForbidden))))
    return { sources: names };
  if (isFolder && (isLocal || !hasFolder)) {
    const output = last.replace(/\/?$/, "/");
    if (!isLocal) warnOfDestination(session, output, "--output");
    return { sources, output };
  }
  const hint = `if it is the destination: deposito get ${quoted(sources)} --output ${shellQuote(last)}`;
  // Whoever has made the folder `restore/` and runs `get docs/ restore/` must not have `./docs` overwritten.
  if (isLocal || isLocalFolder(last))
    throw new CommandError("notFound", `${last} does not exist in the cluster, so nothing was retrieved`, hint);
  session.fail(new CommandError("notFound", `${last} does not exist in the cluster`, hint));
  return { sources };
}

async function isStored(session: Session, name: string): Promise<boolean> {
  const { signal } = session;
  const prefix = name.replace(/\/?$/, "/");
  if ((await session.client().page({ prefix, limit: 1, signal })).records.length > 0) return true;
  return name !== prefix && (await unlessNotFound(session.client().stat(name, { signal }))) !== undefined;
}
