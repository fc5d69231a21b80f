/**
 * The logic shared by `deposito mv` and `deposito cp`: resolves the source and the destination, and applies the
 * operation to one file or to every file in a folder.
 */

import { shellQuote } from "../../../client/display/shell-quote.ts";
import { CommandError } from "../../errors/command-error.ts";
import { lockText } from "../../output/lock-text.ts";
import type { Session } from "../../session.ts";
import { emptyPrefixError, listPrefix } from "../../stored-files/list-prefix.ts";
import { isForbidden, unlessNotFound, withResolvedName } from "../../stored-files/resolve-name.ts";
import { AdaptiveConcurrency, batchConcurrency } from "../../transfer/adaptive-concurrency.ts";
import { inParallel } from "../../transfer/in-parallel.ts";

/** The part that differs between `mv` and `cp`. */
export interface MoveOrCopy {
  readonly command: "mv" | "cp";
  readonly verb: "moves" | "copies";
  /** Called once, before any file, with the name of the file or folder that will be written. */
  beforeWriting?(to: string): Promise<void>;
  applyToFile(name: string, to: string, isInFolder: boolean): Promise<void>;
  /**
   * Wraps the work on a folder's files. Both it and `applyToFiles` return whether the folder had anything to work on.
   */
  aroundFolder?(folder: string, to: string, applyToFiles: () => Promise<boolean>): Promise<boolean>;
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
  if (name.endsWith("/")) return await moveOrCopyFolder(session, name, asFolder(destination), operation);
  const to = (await isFolder(session, destination)) ? asFolder(destination) : destination;
  await operation.beforeWriting?.(to.endsWith("/") ? `${to}${baseName(name)}` : to);
  await withResolvedName(
    session,
    name,
    (resolvedName) =>
      operation.applyToFile(resolvedName, to.endsWith("/") ? `${to}${baseName(resolvedName)}` : to, false),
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

async function moveOrCopyFolder(session: Session, folder: string, to: string, operation: MoveOrCopy): Promise<void> {
  if (to.startsWith(folder))
    throw new CommandError("usage", `the destination ${to} is the source folder ${folder} or is inside it`);
  if (folder.startsWith(to)) await refuseNested(session, folder, folder.slice(to.length));
  await operation.beforeWriting?.(to);
  const apply = () => applyToFiles(session, folder, to, operation);
  if (!(await (operation.aroundFolder?.(folder, to, apply) ?? apply()))) throw emptyPrefixError(session, folder);
}

/** Returns whether the folder had any files. */
async function applyToFiles(session: Session, folder: string, to: string, operation: MoveOrCopy): Promise<boolean> {
  let isEmpty = true;
  // Moves are sent in batches, copies one by one.
  const concurrency = operation.command === "mv" ? batchConcurrency : new AdaptiveConcurrency();
  const records = listPrefix(session, folder, { deletes: operation.command === "mv" });
  await inParallel(records, concurrency, async (record) => {
    const { name } = record;
    isEmpty = false;
    await session.attempt(name, () =>
      operation.applyToFile(name, `${to}${name.slice(folder.length)}`, true).catch((error: unknown) => {
        const lock = lockText(record, session.output.texts);
        if (operation.command !== "mv" || lock === undefined || !isForbidden(error)) throw error;
        // Throwing a 403 would stop the whole command, but this one affects only the locked file.
        session.fail(new CommandError("refused", session.output.texts.lockedNotRemoved(name, lock)));
      }),
    );
  });
  return !isEmpty;
}

/**
 * Refuses to move or copy `a/b/` to `a/` if `a/b/b/` exists. The nested files would overwrite files that have not been
 * processed yet, or be processed twice.
 */
async function refuseNested(session: Session, folder: string, last: string): Promise<void> {
  const { signal } = session;
  const { records } = await session.client().page({ prefix: folder + last, limit: 1, signal });
  if (records.length === 0) return;
  const [inside, other] = [folder + last, `${folder}${last.slice(0, -1)}-2/`].map(shellQuote);
  const hint = `rename the subfolder first: deposito mv ${inside} ${other}`;
  throw new CommandError("conflict", `${folder} contains a subfolder ${last}, which would overwrite it`, hint);
}

function asFolder(name: string): string {
  return name.endsWith("/") ? name : `${name}/`;
}

function baseName(name: string): string {
  return name.slice(name.lastIndexOf("/") + 1);
}
