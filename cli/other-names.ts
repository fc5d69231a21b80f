import { CommandError } from "./command-error.ts";
import { byName, isForbidden, unlessMissing } from "./found-name.ts";
import { inParallel } from "./in-parallel.ts";
import { listUnder, noneUnder } from "./list-under.ts";
import { lockText } from "./lock-text.ts";
import { Pace, togetherAtOnce } from "./pace.ts";
import type { Session } from "./session.ts";
import { shellWord } from "./shell-word.ts";

/** What gives a file of the cluster another name there, or a copy of that name. */
export interface Renaming {
  readonly command: "mv" | "cp";
  readonly does: "moves" | "copies";
  one(name: string, to: string, isInFolder: boolean): Promise<void>;
}

/** Where `given` is a folder, or ends with `/`, a file goes into it. A name that ends with `/` is a folder, with everything in it. */
export async function toOtherNames(session: Session, name: string, given: string, renaming: Renaming): Promise<void> {
  if (name.endsWith("/")) return await folderTo(session, name, asFolder(given), renaming);
  const to = (await isFolder(session, given)) ? asFolder(given) : given;
  await byName(
    session,
    name,
    (found) => renaming.one(found, to.endsWith("/") ? `${to}${lastPart(found)}` : to, false),
    (folder) =>
      `deposito ${renaming.command} ${shellWord(folder)} ${shellWord(asFolder(to))} ${renaming.does} what is in it`,
  );
}

/** Whether only a folder has this name. */
async function isFolder(session: Session, name: string): Promise<boolean> {
  const { signal } = session;
  const { records } = await session.client().page({ prefix: asFolder(name), limit: 1, signal });
  return records.length > 0 && (await unlessMissing(session.client().stat(name, { signal }))) === undefined;
}

async function folderTo(session: Session, folder: string, to: string, renaming: Renaming): Promise<void> {
  if (to.startsWith(folder)) throw new CommandError("usage", `${to} is in ${folder} itself, or the same`);
  if (folder.startsWith(to)) await refuseNested(session, folder, folder.slice(to.length));
  let isEmpty = true;
  // Moves travel in batches, copies one by one.
  const atOnce = renaming.command === "mv" ? togetherAtOnce : new Pace();
  await inParallel(listUnder(session, folder), atOnce, async (record) => {
    const { name } = record;
    isEmpty = false;
    await session.attempt(name, () =>
      renaming.one(name, `${to}${name.slice(folder.length)}`, true).catch((error: unknown) => {
        const lock = lockText(record, session.output.texts);
        if (renaming.command !== "mv" || lock === undefined || !isForbidden(error)) throw error;
        // A 403 that is thrown stops the command, but this one concerns no other file.
        session.fail(new CommandError("refused", session.output.texts.lockedStays(name, lock)));
      }),
    );
  });
  if (isEmpty) throw noneUnder(session, folder);
}

/** Its files would take the place of those whose turn is still to come, or have two turns. */
async function refuseNested(session: Session, folder: string, last: string): Promise<void> {
  const { signal } = session;
  const { records } = await session.client().page({ prefix: folder + last, limit: 1, signal });
  if (records.length === 0) return;
  const [inside, other] = [folder + last, `${folder}${last.slice(0, -1)}-2/`].map(shellWord);
  const hint = `deposito mv ${inside} ${other} gives it another name first`;
  throw new CommandError("conflict", `${folder} has a folder ${last} itself, which would take its place`, hint);
}

function asFolder(name: string): string {
  return name.endsWith("/") ? name : `${name}/`;
}

function lastPart(name: string): string {
  return name.slice(name.lastIndexOf("/") + 1);
}
