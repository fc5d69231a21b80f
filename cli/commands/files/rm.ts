/**
 * `deposito rm`: removes files and folders, asking for confirmation before it removes a folder. With `--forever`,
 * `purge.ts` also deletes their version histories.
 */

import type { Command } from "commander";
import { shellQuote, shellQuoteAscii } from "../../../client/display/shell-quote.ts";
import type { DepositoClient, FileRecordJson, FileVersion } from "../../../client/index.ts";
import { clusterCommand } from "../../cluster-command.ts";
import { CommandError } from "../../errors/command-error.ts";
import { parseEntityTag } from "../../options/common-options.ts";
import { canPrompt, confirm } from "../../output/confirm.ts";
import { lockText } from "../../output/lock-text.ts";
import { emptyPrefixError, hasAny, listPrefix } from "../../remote/list-prefix.ts";
import { findSimilarName, isNotFound, isPreconditionFailure, unlessNotFound } from "../../remote/resolve-name.ts";
import type { CommonOptions, Session } from "../../session.ts";
import { batchConcurrency } from "../../transfer/adaptive-concurrency.ts";
import { inParallel } from "../../transfer/in-parallel.ts";
import { concurrentChangeError, earlierNames, purgeFolder, purgeHistory, purgeNames, removeVersions } from "./purge.ts";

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
      .option("-r, --recursive", "remove folders and their contents; asks first unless --force is given")
      .option("-f, --force", "skip the confirmation and ignore missing files")
      .option("--forever", "also delete all versions under that name permanently, even if the file was already removed")
      .option("--if-match <etag>", "remove the file only if it has this ETag", parseEntityTag),
    { "--recursive": "always", "--force": "always", "--forever": "always", "--if-match": "always" },
  ).run(rm);
}

async function rm(session: Session, names: readonly string[], options: RmOptions): Promise<void> {
  for (const name of names)
    await session.attempt(name, () =>
      name.endsWith("/") ? removeFolder(session, name, options) : removeNamed(session, name, options),
    );
}

/**
 * Removes a file and, with `--recursive`, the folder of the same name. A file whose name merely looks the same is kept,
 * because running the command twice would otherwise remove both.
 * @throws {CommandError} `notFound`, with a hint that names the lookalike
 */
async function removeNamed(session: Session, name: string, options: RmOptions): Promise<void> {
  const { output, signal } = session;
  try {
    const hasFolder = async () =>
      (await session.client().page({ prefix: `${name}/`, limit: 1, signal })).records.length > 0 ||
      (await hasAny(versionsToDelete(session, `${name}/`, options)));
    if (options.recursive === true && (await hasFolder()))
      return await removeFolder(session, `${name}/`, options, name);
    const record = await unlessNotFound(session.client().stat(name, { signal }));
    // The link to an earlier name goes with the file.
    const earlier = options.forever === true ? await earlierNames(session, name) : [];
    if (!shouldPurge(options)) await removeOne(session, record ?? { name }, options);
    else if (record === undefined) await purgeHistory(session, name);
    else await removeListed(session, record, options, session.client());
    for (const each of earlier)
      output.warning({ warning: "versionsStay", name: each }, output.texts.versionsUnderEarlierName(shellQuote(each)));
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
  const versions = () => versionsToDelete(session, prefix, options, name);
  // Neither a confirmation nor --forever covers files that are created or changed after they were counted.
  let confirmedUpTo = Number.POSITIVE_INFINITY;
  if (options.force !== true || shouldPurge(options)) {
    const [files, noncurrent] = [await tally(listPrefix(session, prefix)), await tally(versions())];
    const counts = { files: files.count, versions: noncurrent.count };
    if (options.force !== true) {
      if (files.count + noncurrent.count === 0) throw emptyPrefixError(session, prefix);
      if (!(await confirmRemoval(session, prefix, counts, file?.name))) return;
    }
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

/** Whether to also delete the histories of names without a current file. A deleted file matches no `--if-match`. */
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
  yield* versions.list({ prefix, signal, onPartial: (mark) => session.reportPartial(prefix, mark) });
}

async function tally(
  items: AsyncIterable<{ readonly version: number }>,
): Promise<{ readonly count: number; readonly newest: number }> {
  let [count, newest] = [0, 0];
  for await (const { version } of items) [count, newest] = [count + 1, Math.max(newest, version)];
  return { count, newest };
}

/** Removes a file only if it is unchanged since it was listed. Otherwise reports the failure and returns false. */
async function removeListed(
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
  { name, ...more }: Pick<FileRecordJson, "name" | "lockedUntil"> & { readonly version?: number },
  { ifMatch, forever }: RmOptions,
  client: Remover = session.client(),
): Promise<void> {
  const { output, signal } = session;
  const removal = client.remove(name, { ifMatch, signal });
  // A file that was not seen matches no entity tag, so its versions stay.
  if (forever !== true || more.version === undefined) await removal;
  else {
    const existed = await unlessNotFound(removal.then(() => true));
    const versions = removeVersions(session, name, more.version);
    // If the file existed, finding no noncurrent versions is not an error.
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
