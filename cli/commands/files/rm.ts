/**
 * `deposito rm`: removes files and folders, asking for confirmation before it removes a folder. With `--forever`,
 * `purge.ts` also deletes their version histories.
 */

import type { Command } from "commander";
import { shellQuote, shellQuoteAscii } from "../../../client/display/shell-quote.ts";
import type { DepositoClient, FileRecordJson, FileVersion } from "../../../client/index.ts";
import type { PartialMark } from "../../../client/wire.ts";
import { clusterCommand } from "../../cluster-command.ts";
import { CommandError } from "../../errors/command-error.ts";
import { parseEntityTag } from "../../options/common-options.ts";
import { requireConsent } from "../../output/confirm.ts";
import { lockText } from "../../output/lock-text.ts";
import type { CommonOptions, Session } from "../../session.ts";
import { emptyPrefixError, hasAny, listPrefix } from "../../stored-files/list-prefix.ts";
import {
  findSimilarName,
  isForbidden,
  isNotFound,
  isPreconditionFailure,
  unlessNotFound,
} from "../../stored-files/resolve-name.ts";
import { batchConcurrency } from "../../transfer/adaptive-concurrency.ts";
import { inParallel } from "../../transfer/in-parallel.ts";
import {
  concurrentChangeError,
  losesEarlierNames,
  purgeFolder,
  purgeHistory,
  purgeIfAllowed,
  purgeNames,
  purgeUnlessTrashed,
  removeVersions,
} from "./purge.ts";

interface RmOptions extends CommonOptions {
  readonly recursive?: boolean;
  readonly force?: boolean;
  readonly ifMatch?: string;
  readonly forever?: boolean | undefined;
}

export function addRm(program: Command): void {
  clusterCommand(
    program
      .command("rm <name...>")
      .summary("remove files")
      .description(
        "Removes files. With --recursive, a name selects both the file and the folder of that name; " +
          "a name that ends with / selects only the folder.",
      )
      .option("-r, --recursive", "remove folders with their contents and links; asks first unless --force is given")
      .option("-f, --force", "skip the confirmation and ignore missing files")
      .option("--forever", "also delete the versions that deposito history lists, even if the file was already removed")
      .option("--if-match <etag>", "remove the file only if it has this ETag", parseEntityTag),
    { "--recursive": "always", "--force": "always", "--forever": "always", "--if-match": "always" },
  ).run(rm);
}

async function rm(session: Session, names: readonly string[], options: RmOptions): Promise<void> {
  for (const name of names)
    await session.attempt(name, () =>
      name.endsWith("/") ? removeFolder(session, name, options) : removeFileOrFolder(session, name, options),
    );
}

/**
 * Removes a file and, with `--recursive`, the folder of the same name. If the file is missing, a name that only looks
 * the same (such as `é` in another Unicode form) is suggested but never removed. Otherwise running the command twice
 * would remove both files.
 * @throws {CommandError} `notFound`, with a hint that names the lookalike
 */
async function removeFileOrFolder(session: Session, name: string, options: RmOptions): Promise<void> {
  const { signal } = session;
  try {
    const hasFolder = async () =>
      (await session.client().page({ prefix: `${name}/`, limit: 1, signal })).records.length > 0 ||
      (shouldPurge(options) && (await hasAny(session.client().versions.list({ prefix: `${name}/`, signal }))));
    if (options.recursive === true && (await hasFolder()))
      return await removeFolder(session, `${name}/`, options, name);
    const record = await unlessNotFound(session.client().stat(name, { signal }));
    if (!shouldPurge(options)) await removeOne(session, record ?? { name }, options);
    else if (record === undefined) await purgeHistory(session, name);
    else await removeIfUnchanged(session, record, options, session.client());
  } catch (error) {
    if (!isNotFound(error)) throw error;
    const alternative = await findSimilarName(session, name);
    if (alternative === `${name}/`) return await removeFolder(session, alternative, options);
    if (options.force === true) return;
    if (alternative === undefined) throw error;
    throw new CommandError(
      "notFound",
      `${name} does not exist, but a file with a name that looks the same does`,
      `deposito rm ${shellQuoteAscii(alternative)} removes that file`,
    );
  }
}

/** Removes a folder's contents and, if given, the file `name` (the folder's name without its `/`). */
async function removeFolder(session: Session, prefix: string, options: RmOptions, name?: string): Promise<void> {
  const { output, signal } = session;
  const { texts } = output;
  if (options.recursive !== true)
    throw new CommandError("usage", texts.needsRecursive(prefix), texts.needsRecursiveHint(shellQuote(prefix)));
  const file = name === undefined ? undefined : await unlessNotFound(session.client().stat(name, { signal }));
  const confirmedUpTo = await confirmUpTo(session, prefix, options, { name, exists: file !== undefined });
  const client = session.batch();
  if (file !== undefined) await removeIfUnchanged(session, file, options, client);
  else if (name !== undefined && shouldPurge(options))
    await purgeNames(session, session.client().versions.history(name, { signal }), { confirmedUpTo });
  const purged = shouldPurge(options) ? await purgeUnlessTrashed(session, prefix, confirmedUpTo) : [];
  const removed = new Set<string>();
  let isEmptied = true;
  // `purgeFolder` deletes the versions afterwards, so this loop removes only the current files. A key that may not purge the whole folder purges each file instead.
  const fileOptions = shouldPurge(options) && purged !== undefined ? { ...options, forever: false } : options;
  await inParallel(listPrefix(session, prefix, { deletes: true }), batchConcurrency, async (record) => {
    if (record.version > confirmedUpTo) session.fail(concurrentChangeError(record), record.name);
    const isRemoved =
      record.version <= confirmedUpTo && (await removeIfUnchanged(session, record, fileOptions, client));
    if (!isRemoved) isEmptied = false;
    else if (shouldPurge(options)) removed.add(record.name);
  });
  if (prefix !== "/") await endLinks(session, prefix);
  if (shouldPurge(options)) await purgeFolder(session, prefix, { confirmedUpTo, removed, isEmptied, purged });
}

/** A key that may delete nothing in the folder has been told so for each file. */
async function endLinks(session: Session, folder: string): Promise<void> {
  await session
    .client()
    .folderLinks.endWithFolder(folder, { signal: session.signal })
    .catch((error: unknown) => {
      if (!isForbidden(error)) throw error;
    });
}

/**
 * Counts what the removal of a folder would delete, asks unless `--force` is given, and returns the highest version
 * number that may be deleted. A file that is written after the count has a higher number, so neither the user's
 * confirmation nor a purge extends to that file.
 */
async function confirmUpTo(
  session: Session,
  prefix: string,
  options: RmOptions,
  file: { readonly name: string | undefined; readonly exists: boolean },
): Promise<number> {
  const isPurge = shouldPurge(options);
  if (options.force === true && !isPurge) return Number.POSITIVE_INFINITY;
  const { signal } = session;
  const { versions } = session.client();
  const onPartial = (mark: PartialMark) => session.reportPartial(prefix, mark, { deletes: true });
  const files = await tally(listPrefix(session, prefix, { deletes: true }));
  const ofFile = await tally(isPurge && file.name !== undefined ? earlierVersions(session, file.name) : []);
  const stored = await tally(isPurge ? versions.list({ prefix, signal, onPartial }) : []);
  if (options.force !== true) {
    if (files.count + ofFile.count + stored.count === 0) throw emptyPrefixError(session, prefix);
    // A purge follows files through their moves, so it may take other versions than those stored in the folder.
    const purge = isPurge ? await purgeIfAllowed(session, { prefix, dryRun: true }) : undefined;
    const counts = {
      files: files.count,
      versions: ofFile.count + (purge?.versions ?? stored.count),
      isForever: options.forever === true,
    };
    await confirmRemoval(session, prefix, counts, file.exists ? file.name : undefined);
  }
  return Math.max(files.newest, ofFile.newest, stored.newest);
}

/**
 * Whether to purge: to delete whole histories, including those of files that are already deleted. With `--if-match`,
 * `--forever` applies only to the files that match, and a deleted file matches no ETag.
 */
function shouldPurge({ forever, ifMatch }: RmOptions): boolean {
  return forever === true && ifMatch === undefined;
}

/** The noncurrent versions of a file, also under its earlier names. */
async function* earlierVersions(session: Session, name: string): AsyncGenerator<FileVersion> {
  for await (const entry of session.client().versions.entries(name, { followMoves: true, signal: session.signal }))
    if (!("type" in entry) && entry.ended !== null) yield entry;
}

async function tally(
  items: AsyncIterable<{ readonly version: number }> | [],
): Promise<{ readonly count: number; readonly newest: number }> {
  let [count, newest] = [0, 0];
  for await (const { version } of items) [count, newest] = [count + 1, Math.max(newest, version)];
  return { count, newest };
}

/** Removes a file only if it is unchanged since it was listed. Otherwise reports the failure and returns false. */
async function removeIfUnchanged(
  session: Session,
  record: Pick<FileRecordJson, "name" | "etag" | "version" | "lockedUntil">,
  { ifMatch, forever }: RmOptions,
  client: Remover,
): Promise<boolean> {
  const { name, etag } = record;
  let isRemoved = false;
  await session.attempt(name, async () => {
    await removeOne(session, record, { ifMatch: ifMatch ?? etag, forever }, client).catch((error: unknown) => {
      if (isNotFound(error)) return; // another client removed it first
      if (ifMatch !== undefined || !isPreconditionFailure(error)) throw error;
      throw concurrentChangeError(record);
    });
    isRemoved = true;
  });
  return isRemoved;
}

type Remover = Pick<DepositoClient, "remove">;

async function removeOne(
  session: Session,
  { name, ...seen }: Pick<FileRecordJson, "name" | "lockedUntil"> & Partial<Pick<FileRecordJson, "version" | "etag">>,
  { ifMatch, forever }: RmOptions,
  client: Remover = session.client(),
): Promise<void> {
  const { output, signal } = session;
  const { version, etag } = seen;
  if (forever && version !== undefined && ifMatch === etag && (await losesEarlierNames(session, name)))
    if ((await unlessNotFound(removeVersions(session, name, version))) === false) return;
  const removal = client.remove(name, { ifMatch, signal });
  // `--forever` deletes the versions up to the one that this command has seen. If it has seen no file, it deletes none.
  if (forever !== true || seen.version === undefined) await removal;
  else {
    const existed = await unlessNotFound(removal.then(() => true));
    const versions = removeVersions(session, name, seen.version);
    // If the file existed, finding no noncurrent versions is not an error.
    if ((await (existed ? unlessNotFound(versions) : versions)) === false) return;
  }
  const lock = lockText(seen, output.texts);
  const lockNote = lock === undefined ? "" : `  (${output.texts.keptAsLockedVersion(lock)})`;
  output.result({ name, outcome: "removed" }, `${output.texts.outcomes.removed}  ${name}${lockNote}`);
}

async function confirmRemoval(
  session: Session,
  prefix: string,
  { files, versions, isForever }: { readonly files: number; readonly versions: number; readonly isForever: boolean },
  file: string | undefined,
): Promise<void> {
  const { texts } = session.output;
  const ambiguityHint = file === undefined ? undefined : texts.fileOrFolder(shellQuote(file), shellQuote(prefix));
  const forever = versions === 0 ? [] : [texts.versionsDeletedPermanently(versions)];
  await requireConsent(
    session,
    [texts.buckets.removalCount(prefix, files, file, isForever), ...forever],
    ambiguityHint,
  );
}
