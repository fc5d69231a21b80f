/**
 * `deposito get`: downloads files and folders. This file selects the files, resolves their local paths and handles
 * overwrites; `cli/download/` transfers each file.
 */

import { stat } from "node:fs/promises";
import { resolve } from "node:path";
import type { Command } from "commander";
import { checkName } from "../../../client/base/names.ts";
import { sizeText } from "../../../client/display/sizes.ts";
import type { ByteRange } from "../../../client/index.ts";
import { clusterCommand } from "../../cluster-command.ts";
import { type Destination, destinationFor } from "../../download/destination.ts";
import { ReportedLinks } from "../../download/download-target.ts";
import { DownloadWriter } from "../../download/download-writer.ts";
import { ConflictCandidates, reportPathConflicts } from "../../download/path-conflicts.ts";
import { type Retrieved, retrieveFile } from "../../download/retrieve-file.ts";
import { CommandError } from "../../errors/command-error.ts";
import { attributesOfCopy } from "../../fs/fs-attributes.ts";
import {
  copyLinksOption,
  integerParser,
  parseByteRange,
  toPrefix,
  versionOption,
} from "../../options/common-options.ts";
import { splitGetArguments } from "../../options/last-argument.ts";
import { oneFile } from "../../options/option-rules.ts";
import { canPrompt, requireConsent } from "../../output/confirm.ts";
import type { CommonOptions, Session } from "../../session.ts";
import { listPrefix, type PrefixSummary, scanPrefix } from "../../stored-files/list-prefix.ts";
import { withNameOfVersion, withResolvedName } from "../../stored-files/resolve-name.ts";
import { concurrencyFor } from "../../transfer/adaptive-concurrency.ts";
import { inParallel } from "../../transfer/in-parallel.ts";
import { limitRate, type RateOptions } from "../../transfer/rate-limit.ts";

interface GetOptions extends CommonOptions, RateOptions {
  readonly force?: boolean;
  readonly keep?: boolean;
  readonly preserve?: boolean;
  readonly copyLinks: boolean;
  readonly output?: string;
  readonly range?: ByteRange;
  readonly fileVersion?: number;
  readonly parallel?: number;
}

export function addGet(program: Command): void {
  clusterCommand(
    program
      .command("get <name...>")
      .summary("retrieve files, or everything under a prefix")
      .description(
        "Downloads files into the current folder. A name that ends with / selects everything under it.\n" +
          "A single / or . selects all files, so `get .` is the reverse of `put .`.\n" +
          "After other names, a last one that is a folder only on this machine, such as ., is where the files go.\n" +
          "A file appears under its name only once it is complete and verified. Identical local files are not downloaded again.\n" +
          "On a terminal, it asks before it overwrites a file. In a script, it overwrites older files, and fails for newer ones.",
      )
      .option("-o, --output <path>", "write to this file or folder, or - for standard output")
      .option("-f, --force", "overwrite differing local files without asking, even newer ones")
      .option("--keep", "keep differing local files and report them")
      .option("--preserve", "also restore the files' original permissions")
      .option(...copyLinksOption)
      .option(...limitRate)
      .option("--range <from-to>", "read only this byte range, counted from 0, such as 0-99 or 100-", parseByteRange)
      .option(...versionOption)
      .option("--parallel <count>", "the number of concurrent transfers (default: adaptive)", integerParser(1, 64)),
    {
      "--output": "always",
      "--force": "always",
      "--keep": { conflicts: ["--force"] },
      "--preserve": { conflicts: ["--range"] },
      "--copy-links": "always",
      "--limit-rate": "always",
      "--range": "always",
      "--file-version": { only: oneFile },
      "--parallel": "always",
    },
  ).run(async (session, names: string[], options: GetOptions) => {
    if (options.output !== undefined) return await get(session, names, options);
    const { sources, ...destination } = await splitGetArguments(session, names);
    await get(session, sources, { ...options, ...destination });
  });
}

async function get(session: Session, names: readonly string[], options: GetOptions): Promise<void> {
  refuseForStandardOutput(options);
  const requestedNames: string[] = [];
  const compared: Destination[] = [];
  let count = 0;
  let totalBytes: number | undefined = 0;
  const resolveDestination = (file: string, name: string) =>
    destinationFor(file, name, options.output, names.length > 1 || isFolder(name), options.copyLinks);
  for (const typedName of names) {
    await session.attempt(typedName, async () => {
      const name = /^\.\/?$/.test(typedName) ? "" : toPrefix(typedName);
      if (name !== "" || typedName === "") checkName(name); // an invalid name must not reach the local file system
      if (/^\*+$/.test(name)) await refuseIfMissing(session, name);
      const { names, files, bytes } = isFolder(name)
        ? await scanFolder(session, name)
        : { names: [name], files: 1, bytes: undefined };
      for (const file of names) {
        // A name without a valid local path is reported later, when it is due to be downloaded.
        const destination = await resolveDestination(file, name).catch(() => undefined);
        if (destination !== undefined) compared.push(destination);
      }
      requestedNames.push(name);
      count += files;
      totalBytes = bytes === undefined || totalBytes === undefined ? undefined : totalBytes + bytes;
    });
  }
  const conflictingPaths = reportPathConflicts(session, compared);
  const isSkipped = ({ name, path }: Destination) =>
    path !== undefined && !name.endsWith("/") && conflictingPaths.has(resolve(path));
  // Folders are listed again, a page at a time, because the names of a million files would not fit into memory.
  async function* destinations(): AsyncGenerator<Destination> {
    for (const name of requestedNames)
      for await (const file of isFolder(name) ? listPrefix(session, name) : [{ name }]) {
        checkName(file.name); // prevents writes outside the destination folder
        const destination = await resolveDestination(file.name, name).catch((error: unknown) => {
          session.fail(error);
          return undefined;
        });
        if (destination !== undefined && !isSkipped(destination))
          yield { ...destination, listed: "size" in file ? file : undefined };
      }
  }
  const progress = await session.output.openProgress(count - compared.filter(isSkipped).length, totalBytes);
  const writer = new DownloadWriter();
  const concurrency = options.output === "-" ? 1 : (options.parallel ?? concurrencyFor(count, totalBytes));
  const keeps = keptFiles(session, options);
  const skipped: Destination[] = [];
  const links = new ReportedLinks();
  const download = async (destination: Destination) => {
    const transfer = progress.start(destination.name);
    const write = async () => {
      const mayTruncate = destination.target === "named" && options.keep !== true;
      if (options.range !== undefined && !mayTruncate) await refuseToTruncate(destination);
      const { fileVersion: version } = options;
      const retrieved = await withResolvedName(session, destination.name, (resolvedName) =>
        withNameOfVersion(session, { name: resolvedName, version }, (name) =>
          retrieveFile(session, { ...destination, name, version }, options.range, transfer, writer),
        ),
      );
      if (retrieved.isSkipped === true) skipped.push(destination);
      else printResult(session, destination, retrieved);
    };
    await session.attempt(destination.name, () => links.reportOnce(write));
    transfer.end();
  };
  const attributesOf = options.preserve === true ? attributesOfCopy : undefined;
  await inParallel(
    destinations(),
    concurrency,
    (destination) => download({ ...destination, keeps, attributesOf }),
    ({ listed }) => listed?.size ?? 0,
  );
  if (skipped.length === 0) return;
  session.output.closeProgress();
  const paths = skipped.map(({ path }) => path ?? "");
  if (options.keep === true || keeps === "newer") {
    for (const path of paths) session.fail(notOverwrittenError(path, keeps));
    return;
  }
  await requireConsent(session, [session.output.texts.willReplace(paths)]);
  await inParallel(skipped, concurrency, (destination) => download({ ...destination, keeps: undefined }));
}

/** The local files that the first pass keeps. A terminal is then asked about them. */
function keptFiles(session: Session, { keep }: GetOptions): Destination["keeps"] {
  if (session.isForced) return undefined;
  return keep === true || canPrompt(session) ? "all" : "newer";
}

/**
 * Rejects options that conflict with `--output -`. Option rules cannot, because they do not see values.
 * @throws {CommandError} `usage`
 */
function refuseForStandardOutput({ output, preserve, parallel = 1 }: GetOptions): void {
  if (output !== "-") return;
  if (preserve === true) throw new CommandError("usage", "--preserve cannot be used with --output -");
  if (parallel > 1) throw new CommandError("usage", "--parallel cannot be used with --output -");
}

function notOverwrittenError(path: string, keeps: Destination["keeps"]): CommandError {
  const reason = keeps === "newer" ? "is newer than the stored file" : "already exists with different content";
  const hint = "use --force to overwrite it, or --output to choose another path";
  return new CommandError("conflict", `${path} ${reason} and was not overwritten`, hint);
}

function isFolder(name: string): boolean {
  return name === "" || name.endsWith("/");
}

async function scanFolder(session: Session, name: string): Promise<PrefixSummary & Pick<ConflictCandidates, "names">> {
  const names = new ConflictCandidates();
  const summary = await scanPrefix(session, name, (record) => {
    checkName(record.name); // before any file is written
    names.add(record.name);
  });
  return { ...summary, names: names.names };
}

/**
 * Points a user who tries `*` to `get .`, unless stored names start with that text.
 * @throws {CommandError} `notFound`
 */
async function refuseIfMissing(session: Session, name: string): Promise<void> {
  const { records } = await session.client().page({ prefix: name, limit: 1, signal: session.signal });
  const { texts } = session.output;
  if (records.length === 0) throw new CommandError("notFound", texts.noFilesUnder(name), texts.everythingHint);
}

/**
 * Refuses to overwrite a local file with a byte range, unless `--output` names it.
 * @throws {CommandError} `conflict`
 */
async function refuseToTruncate({ path }: Destination): Promise<void> {
  const exists = path !== undefined && (await stat(path).catch(() => undefined))?.isFile() === true;
  if (exists)
    throw new CommandError(
      "conflict",
      `${path} already exists and would be overwritten by a partial download`,
      "choose another path with --output",
    );
}

function printResult({ output }: Session, { name, path }: Destination, { size, sha256, isNew }: Retrieved): void {
  if (path === undefined) return;
  const { texts } = output;
  const outcome = isNew ? "retrieved" : "unchanged";
  const line = `${texts.outcomes[outcome]}  ${path}  ${sizeText(size, texts.locale)}`;
  output.result({ name, path, size, sha256, outcome }, line);
}
