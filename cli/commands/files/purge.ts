/**
 * Permanently deletes version histories for `deposito rm --forever`, sparing any version created after the
 * command has looked.
 */
import { ruleFor } from "../../../client/display/folder-rules.ts";
import { shellQuote } from "../../../client/display/shell-quote.ts";
import type { FileVersion } from "../../../client/index.ts";
import type { PurgeSums } from "../../../client/operations/versions.ts";
import { CommandError } from "../../errors/command-error.ts";
import { lockText } from "../../output/lock-text.ts";
import type { Session } from "../../session.ts";
import { readRules } from "../../stored-files/move-effects.ts";
import { isForbidden, unlessNotFound } from "../../stored-files/resolve-name.ts";
import { AdaptiveConcurrency } from "../../transfer/adaptive-concurrency.ts";
import { inParallel } from "../../transfer/in-parallel.ts";

interface PurgeScope {
  /** The newest version that the command has counted, and so the newest that a confirmation covers. */
  readonly confirmedUpTo: number;
  /** The names that this command has already removed and reported. */
  readonly removed?: ReadonlySet<string>;
}

/**
 * Without a trash, a removal destroys the only entry that leads to the file's earlier names. So such a folder is also
 * purged before its files are removed. Returns the names that had versions until then, or undefined if the key may not
 * purge the whole folder.
 */
export async function purgeUnlessTrashed(
  session: Session,
  prefix: string,
  upTo: number,
): Promise<readonly string[] | undefined> {
  const { signal } = session;
  const { versions } = session.client();
  const rules = await readRules(session, [prefix]);
  const folders = [prefix, ...rules.map(({ folder }) => folder).filter((folder) => folder.startsWith(prefix))];
  if (folders.every((folder) => ruleFor(rules, folder, "keepVersionsDays")?.value)) return [];
  const names = await Array.fromAsync(versions.list({ prefix, signal }), ({ name }) => name);
  return (await purgeIfAllowed(session, { prefix, upTo })) && names;
}

/** Returns undefined if the key may not purge every file of the folder. It may still purge some, one by one. */
export async function purgeIfAllowed(
  session: Session,
  scope: { readonly prefix: string; readonly upTo?: number; readonly dryRun?: boolean },
): Promise<PurgeSums | undefined> {
  try {
    return await session.client().versions.purge({ ...scope, signal: session.signal });
  } catch (error) {
    if (!isForbidden(error)) throw error;
    return undefined;
  }
}

/**
 * Deletes the histories in a folder after its files were removed. `isEmptied` is true if no file remains. `purged` comes
 * from `purgeUnlessTrashed`.
 */
export async function purgeFolder(
  session: Session,
  prefix: string,
  purge: PurgeScope & { readonly isEmptied: boolean; readonly purged: readonly string[] | undefined },
): Promise<void> {
  const { signal } = session;
  const { versions } = session.client();
  const names = new Set(purge.purged);
  let isAllConfirmed = purge.isEmptied;
  for await (const { name, version } of versions.list({ prefix, signal })) {
    if (version > purge.confirmedUpTo) isAllConfirmed = false;
    names.add(name);
  }
  // Purging the whole prefix would also delete the histories of remaining files, and unconfirmed versions.
  const sums = isAllConfirmed ? await purgeIfAllowed(session, { prefix, upTo: purge.confirmedUpTo }) : undefined;
  if (sums === undefined) return await purgeNames(session, versions.list({ prefix, signal }), purge);
  const kept = await reportKept(session, prefix, { locked: sums.locked, upTo: purge.confirmedUpTo });
  for (const name of names) if (!kept.has(name) && purge.removed?.has(name) !== true) reportRemoved(session, name);
}

/** Says why versions are left after a folder's purge, and returns their names. */
async function reportKept(
  session: Session,
  prefix: string,
  { locked, upTo }: { readonly locked: number; readonly upTo: number },
): Promise<ReadonlySet<string>> {
  const { output, signal } = session;
  const { texts } = output;
  const refuse = (message: string) => session.fail(new CommandError("refused", message));
  const names = new Set<string>();
  let [unnamed, hasMovedFiles] = [locked, false];
  if (locked > 0) session.setExitReason("refused");
  for await (const version of session.client().versions.list({ prefix, signal })) {
    names.add(version.name);
    if (locked > 0 && version.lockedUntil !== undefined) {
      const subject = texts.versionOf(version.name, version.version);
      refuse(texts.lockedNotRemoved(subject, lockText(version, texts) ?? texts.locked));
      unnamed -= 1;
    } else hasMovedFiles ||= version.version <= upTo;
  }
  if (unnamed > 0) refuse(texts.users.leftBehind.lockedElsewhere(unnamed));
  if (hasMovedFiles) output.note(texts.users.leftBehind.ofMovedFiles(shellQuote(prefix)));
  return names;
}

/**
 * Deletes the history of each name that has no current file, one request per name. `versions` must be sorted by name,
 * newest first.
 */
export async function purgeNames(
  session: Session,
  versions: AsyncIterable<FileVersion>,
  { confirmedUpTo, removed }: PurgeScope,
): Promise<void> {
  const { signal } = session;
  async function* newestOfEach(): AsyncGenerator<FileVersion> {
    let last: string | undefined;
    for await (const version of versions) {
      if (version.name !== last) yield version;
      last = version.name;
    }
  }
  await inParallel(newestOfEach(), new AdaptiveConcurrency(), ({ name, version }) =>
    session.attempt(name, async () => {
      if ((await unlessNotFound(session.client().stat(name, { signal }))) !== undefined) return;
      if (version > confirmedUpTo) throw concurrentChangeError({ name });
      const isPurged = await unlessNotFound(removeVersions(session, name, version));
      if (isPurged === true && removed?.has(name) !== true) reportRemoved(session, name);
    }),
  );
}

/** Deletes the history of a name that has no current file. @throws {DepositoProblem} `file-not-found` */
export async function purgeHistory(session: Session, name: string): Promise<void> {
  const newest = async () => {
    for await (const { version, ended } of session.client().versions.history(name, { signal: session.signal }))
      if (ended !== null) return version;
    return undefined;
  };
  if (await removeVersions(session, name, (await unlessNotFound(newest())) ?? 0)) reportRemoved(session, name);
}

/**
 * Whether a file must be purged before it is removed. Without a trash, the removal destroys the only entry that leads to
 * the file's earlier names. With a trash, one purge is safer: it may delete the entry at which the history ends.
 */
export async function losesEarlierNames(session: Session, name: string): Promise<boolean> {
  if (!(await unlessNotFound(hasEarlierNames(session, name)))) return false;
  return !ruleFor(await readRules(session, [name]), name, "keepVersionsDays")?.value;
}

/** Whether versions of the file are kept under names that it had before. */
async function hasEarlierNames(session: Session, name: string): Promise<boolean> {
  for await (const entry of session.client().versions.entries(name, { followMoves: true, signal: session.signal }))
    if (entry.name !== name && !("type" in entry)) return true;
  return false;
}

/**
 * Deletes a name's versions up to the one that was seen. If some are locked, reports that and returns false,
 * because throwing the 403 would stop the whole command.
 */
export async function removeVersions(session: Session, name: string, upTo: number): Promise<boolean> {
  try {
    await session.client().versions.remove(name, { upTo, signal: session.signal });
    return true;
  } catch (error) {
    if (!isForbidden(error)) throw error;
    session.fail(error, name);
    return false;
  }
}

export function concurrentChangeError({ name }: { readonly name: string }): CommandError {
  return new CommandError(
    "conflict",
    `${name} was replaced concurrently and was not removed`,
    "run the command again to remove it",
  );
}

function reportRemoved({ output }: Session, name: string): void {
  output.result({ name, outcome: "removed" }, `${output.texts.outcomes.removed}  ${name}`);
}
