import { CommandError } from "../../errors/command-error.ts";
import { lockText } from "../../output/lock-text.ts";
import { shellQuote } from "../../output/shell-quote.ts";
import { emptyPrefixError, listPrefix } from "../../remote/list-prefix.ts";
import { isForbidden, unlessNotFound, withResolvedName } from "../../remote/resolve-name.ts";
import type { Session } from "../../session.ts";
import { AdaptiveConcurrency, batchConcurrency } from "../../transfer/adaptive-concurrency.ts";
import { inParallel } from "../../transfer/in-parallel.ts";

/** What gives a file of the cluster another name there, or a copy of that name. */
export interface MoveOrCopy {
  readonly command: "mv" | "cp";
  readonly verb: "moves" | "copies";
  applyToFile(name: string, to: string, isInFolder: boolean): Promise<void>;
}

/** Where `destination` is a folder, or ends with `/`, a file goes into it. A name that ends with `/` is a folder, with everything in it. */
export async function moveOrCopy(
  session: Session,
  name: string,
  destination: string,
  operation: MoveOrCopy,
): Promise<void> {
  if (name.endsWith("/")) return await moveOrCopyFolder(session, name, asFolder(destination), operation);
  const to = (await isFolder(session, destination)) ? asFolder(destination) : destination;
  await withResolvedName(
    session,
    name,
    (resolvedName) =>
      operation.applyToFile(resolvedName, to.endsWith("/") ? `${to}${baseName(resolvedName)}` : to, false),
    (folder) =>
      `deposito ${operation.command} ${shellQuote(folder)} ${shellQuote(asFolder(to))} ${operation.verb} what is in it`,
  );
}

/** Whether only a folder has this name. */
async function isFolder(session: Session, name: string): Promise<boolean> {
  const { signal } = session;
  const { records } = await session.client().page({ prefix: asFolder(name), limit: 1, signal });
  return records.length > 0 && (await unlessNotFound(session.client().stat(name, { signal }))) === undefined;
}

async function moveOrCopyFolder(session: Session, folder: string, to: string, operation: MoveOrCopy): Promise<void> {
  if (to.startsWith(folder)) throw new CommandError("usage", `${to} is in ${folder} itself, or the same`);
  if (folder.startsWith(to)) await refuseNested(session, folder, folder.slice(to.length));
  let isEmpty = true;
  // Moves travel in batches, copies one by one.
  const concurrency = operation.command === "mv" ? batchConcurrency : new AdaptiveConcurrency();
  await inParallel(listPrefix(session, folder), concurrency, async (record) => {
    const { name } = record;
    isEmpty = false;
    await session.attempt(name, () =>
      operation.applyToFile(name, `${to}${name.slice(folder.length)}`, true).catch((error: unknown) => {
        const lock = lockText(record, session.output.texts);
        if (operation.command !== "mv" || lock === undefined || !isForbidden(error)) throw error;
        // A 403 that is thrown stops the command, but this one concerns no other file.
        session.fail(new CommandError("refused", session.output.texts.lockedNotRemoved(name, lock)));
      }),
    );
  });
  if (isEmpty) throw emptyPrefixError(session, folder);
}

/** Its files would take the place of those whose turn is still to come, or have two turns. */
async function refuseNested(session: Session, folder: string, last: string): Promise<void> {
  const { signal } = session;
  const { records } = await session.client().page({ prefix: folder + last, limit: 1, signal });
  if (records.length === 0) return;
  const [inside, other] = [folder + last, `${folder}${last.slice(0, -1)}-2/`].map(shellQuote);
  const hint = `deposito mv ${inside} ${other} gives it another name first`;
  throw new CommandError("conflict", `${folder} has a folder ${last} itself, which would take its place`, hint);
}

function asFolder(name: string): string {
  return name.endsWith("/") ? name : `${name}/`;
}

function baseName(name: string): string {
  return name.slice(name.lastIndexOf("/") + 1);
}
