import type { Command } from "commander";
import type { DepositoClient, FileRecordJson, FileVersion } from "../../../client/index.ts";
import { CommandError } from "../../errors/command-error.ts";
import { parseEntityTag, withCommonOptions } from "../../options/common-options.ts";
import { canPrompt, confirm } from "../../output/confirm.ts";
import { lockText } from "../../output/lock-text.ts";
import { shellQuote, shellQuoteAscii } from "../../output/shell-quote.ts";
import { emptyPrefixError, hasAny, listPrefix } from "../../remote/list-prefix.ts";
import { findSimilarName, isNotFound, isPreconditionFailure, unlessNotFound } from "../../remote/resolve-name.ts";
import { type CommonOptions, inSession, type Session } from "../../session.ts";
import { batchConcurrency } from "../../transfer/adaptive-concurrency.ts";
import { inParallel } from "../../transfer/in-parallel.ts";
import { concurrentChangeError, purgeFolder, purgeNames, removeVersions } from "./purge.ts";

interface RmOptions extends CommonOptions {
  readonly recursive?: boolean;
  readonly force?: boolean;
  readonly ifMatch?: string;
  readonly forever?: boolean | undefined;
}

export function addRm(program: Command): void {
  withCommonOptions(
    program
      .command("rm <name...>")
      .summary("remove files")
      .description(
        "Removes files. With --recursive a name stands for the file and for everything in the folder of that name;\n" +
          "one that ends with / for the folder alone.",
      )
      .option("-r, --recursive", "folders with everything under them; asks first, unless --force is given")
      .option("-f, --force", "do not ask, and do not mind what is not there")
      .option("--forever", "with all former versions, so that nothing can be had back; also of files that are removed")
      .option("--if-match <etag>", "only while the file has this entity tag", parseEntityTag),
    { "--recursive": "always", "--force": "always", "--forever": "always", "--if-match": "always" },
  ).action((names: string[], options: RmOptions) => inSession(options, (session) => rm(session, names, options)));
}

async function rm(session: Session, names: readonly string[], options: RmOptions): Promise<void> {
  for (const name of names)
    await session.attempt(name, () =>
      name.endsWith("/") ? removeFolder(session, name, options) : removeNamed(session, name, options),
    );
}

/**
 * Removes a file; with `--recursive`, what is in a folder of that name too. A file whose name only looks the same stays,
 * because a repeated command would otherwise remove both.
 * @throws {CommandError} `notFound` with a hint that names it
 */
async function removeNamed(session: Session, name: string, options: RmOptions): Promise<void> {
  const { signal } = session;
  try {
    const hasFolder = async () =>
      (await session.client().page({ prefix: `${name}/`, limit: 1, signal })).records.length > 0 ||
      (await hasAny(versionsToDelete(session, `${name}/`, options)));
    if (options.recursive === true && (await hasFolder()))
      return await removeFolder(session, `${name}/`, options, name);
    const record = await unlessNotFound(session.client().stat(name, { signal }));
    // A file that does not exist matches no entity tag, so its versions stay.
    const isUnmatched = record === undefined && options.ifMatch !== undefined;
    await removeOne(session, record ?? { name }, isUnmatched ? { ...options, forever: false } : options);
  } catch (error) {
    if (!isNotFound(error)) throw error;
    const alternative = await findSimilarName(session, name);
    if (alternative === `${name}/`) return await removeFolder(session, alternative, options);
    if (options.force === true) return;
    if (alternative === undefined) throw error;
    throw new CommandError(
      "notFound",
      `there is no ${name}, but one that looks the same`,
      `deposito rm ${shellQuoteAscii(alternative)} means that one`,
    );
  }
}

/** Removes what is in a folder, and the file `name`, which is the folder's name without its `/`. */
async function removeFolder(session: Session, prefix: string, options: RmOptions, name?: string): Promise<void> {
  const { output, signal } = session;
  const { texts } = output;
  if (options.recursive !== true)
    throw new CommandError("usage", texts.needsRecursive(prefix), texts.needsRecursiveHint(shellQuote(prefix)));
  const file = name === undefined ? undefined : await unlessNotFound(session.client().stat(name, { signal }));
  const versions = () => versionsToDelete(session, prefix, options, name);
  // A file that came or changed after the question was asked is not what was confirmed.
  let confirmedUpTo = Number.POSITIVE_INFINITY;
  if (options.force !== true) {
    const [files, noncurrent] = [await tally(listPrefix(session, prefix)), await tally(versions())];
    if (files.count + noncurrent.count === 0) throw emptyPrefixError(session, prefix);
    if (!(await confirmRemoval(session, prefix, { files: files.count, versions: noncurrent.count }, file?.name)))
      return;
    confirmedUpTo = Math.max(files.newest, noncurrent.newest);
  }
  const client = session.batch();
  if (file !== undefined) await removeListed(session, file, options, client);
  else if (name !== undefined && shouldPurge(options))
    await purgeNames(session, session.client().versions.history(name, { signal }), { confirmedUpTo });
  const removed = new Set<string>();
  let isEmptied = true;
  const fileOptions = shouldPurge(options) ? { ...options, forever: false } : options;
  await inParallel(listPrefix(session, prefix), batchConcurrency, async (record) => {
    if (record.version > confirmedUpTo) session.fail(concurrentChangeError(record), record.name);
    const isRemoved = record.version <= confirmedUpTo && (await removeListed(session, record, fileOptions, client));
    if (!isRemoved) isEmptied = false;
    else if (shouldPurge(options)) removed.add(record.name);
  });
  if (shouldPurge(options)) await purgeFolder(session, prefix, { confirmedUpTo, removed, isEmptied });
}

/** Whether the histories of names without a file go too. A deleted file matches no `--if-match`. */
function shouldPurge({ forever, ifMatch }: RmOptions): boolean {
  return forever === true && ifMatch === undefined;
}

/** The noncurrent versions that `--forever` deletes, by name and newest first. */
async function* versionsToDelete(
  session: Session,
  prefix: string,
  options: RmOptions,
  name?: string,
): AsyncGenerator<FileVersion> {
  if (!shouldPurge(options)) return;
  const { signal } = session;
  const { versions } = session.client();
  if (name !== undefined)
    for await (const version of versions.history(name, { signal })) if (version.ended !== null) yield version;
  yield* versions.list({ prefix, signal });
}

async function tally(
  items: AsyncIterable<{ readonly version: number }>,
): Promise<{ readonly count: number; readonly newest: number }> {
  let [count, newest] = [0, 0];
  for await (const { version } of items) [count, newest] = [count + 1, Math.max(newest, version)];
  return { count, newest };
}

/** Removes a file as it was listed, and reports where it stays. False: it stays. */
async function removeListed(
  session: Session,
  record: Pick<FileRecordJson, "name" | "etag" | "lockedUntil">,
  { ifMatch, forever }: RmOptions,
  client: Remover,
): Promise<boolean> {
  const { name, etag } = record;
  let isRemoved = false;
  await session.attempt(name, async () => {
    await removeOne(session, record, { ifMatch: ifMatch ?? etag, forever }, client).catch((error: unknown) => {
      if (isNotFound(error)) return; // removed by another client meanwhile
      if (ifMatch !== undefined || !isPreconditionFailure(error)) throw error;
      throw concurrentChangeError(record);
    });
    isRemoved = true;
  });
  return isRemoved;
}

/** False: nothing was there. */
async function didRemove(removal: Promise<void>): Promise<boolean> {
  return await removal.then(
    () => true,
    (error: unknown) => {
      if (isNotFound(error)) return false;
      throw error;
    },
  );
}

type Remover = Pick<DepositoClient, "remove">;

async function removeOne(
  session: Session,
  { name, ...more }: Pick<FileRecordJson, "name" | "lockedUntil">,
  { ifMatch, forever }: RmOptions,
  client: Remover = session.client(),
): Promise<void> {
  const { output, signal } = session;
  const removal = client.remove(name, { ifMatch, signal });
  if (forever !== true) await removal;
  else {
    const existed = await didRemove(removal);
    // A file without former versions is gone as well.
    const versions = removeVersions(session, name);
    if ((await (existed ? unlessNotFound(versions) : versions)) === false) return;
  }
  const lock = lockText(more, output.texts);
  const lockNote = lock === undefined ? "" : `  (${output.texts.keptAsLockedVersion(lock)})`;
  output.result({ name, outcome: "removed" }, `${output.texts.outcomes.removed}  ${name}${lockNote}`);
}

async function confirmRemoval(
  session: Session,
  prefix: string,
  { files, versions }: { readonly files: number; readonly versions: number },
  file: string | undefined,
): Promise<boolean> {
  const { output } = session;
  const { texts } = output;
  const ambiguityHint = file === undefined ? undefined : texts.fileOrFolder(shellQuote(file), shellQuote(prefix));
  const forever = versions === 0 ? [] : [texts.versionsDeletedPermanently(versions)];
  if (!canPrompt(session))
    throw new CommandError(
      "usage",
      [texts.needsForce(prefix, files, file), ...forever],
      ambiguityHint ?? texts.needsForceHint,
    );
  const isAccepted = await confirm(session, [...forever, texts.confirmRemoval(prefix, files, file)].join("\n"));
  if (!isAccepted && ambiguityHint !== undefined) output.note(ambiguityHint);
  return isAccepted;
}
