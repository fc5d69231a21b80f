/**
 * The logic shared by `deposito mv` and `deposito cp`: resolves the source and the destination, and applies the
 * operation to one file or to a folder.
 */

import { shellQuote } from "../../../client/display/shell-quote.ts";
import { CommandError } from "../../errors/command-error.ts";
import type { Session } from "../../session.ts";
import { unlessNotFound, withResolvedName } from "../../stored-files/resolve-name.ts";

/** The part that differs between `mv` and `cp`. */
export interface MoveOrCopy {
  readonly command: "mv" | "cp";
  readonly verb: "moves" | "copies";
  /** Called once, before any file, with the name of the file or folder that will be written. */
  beforeWriting?(to: string): Promise<void>;
  applyToFile(name: string, to: string): Promise<void>;
  applyToFolder(folder: string, to: string): Promise<void>;
}

/**
 * Moves or copies a file, or a whole folder if `name` ends with `/`. If `destination` is a folder or ends with `/`, a
 * file is placed inside it.
 */
export async function moveOrCopy(
  session: Session,
  name: string,
  destination: string,
  operation: MoveOrCopy,
): Promise<void> {
  if (name.endsWith("/")) return await moveOrCopyFolder(name, asFolder(destination), operation);
  const to = (await isFolder(session, destination)) ? asFolder(destination) : destination;
  await operation.beforeWriting?.(to.endsWith("/") ? `${to}${baseName(name)}` : to);
  await withResolvedName(
    session,
    name,
    (resolvedName) => operation.applyToFile(resolvedName, to.endsWith("/") ? `${to}${baseName(resolvedName)}` : to),
    (folder) =>
      `deposito ${operation.command} ${shellQuote(folder)} ${shellQuote(asFolder(to))} ${operation.verb} the files in the folder`,
  );
}

/** Whether the name belongs to a folder and not also to a file. */
async function isFolder(session: Session, name: string): Promise<boolean> {
  const { signal } = session;
  const { records } = await session.client().page({ prefix: asFolder(name), limit: 1, signal });
  return records.length > 0 && (await unlessNotFound(session.client().stat(name, { signal }))) === undefined;
}

async function moveOrCopyFolder(folder: string, to: string, operation: MoveOrCopy): Promise<void> {
  if (to.startsWith(folder))
    throw new CommandError("usage", `the destination ${to} is the source folder ${folder} or is inside it`);
  await operation.beforeWriting?.(to);
  await operation.applyToFolder(folder, to);
}

function asFolder(name: string): string {
  return name.endsWith("/") ? name : `${name}/`;
}

function baseName(name: string): string {
  return name.slice(name.lastIndexOf("/") + 1);
}
