/**
 * `deposito put`: uploads files, folders, standard input or a command's output. This file selects the inputs and prints
 * the results; `cli/upload/` transfers each file.
 */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { devNull } from "node:os";
import { Readable } from "node:stream";
import { setTimeout as delay } from "node:timers/promises";
import { type Command, InvalidArgumentError } from "commander";
import { orAborted } from "../../../client/base/abortable.ts";
import { shellQuote } from "../../../client/display/shell-quote.ts";
import { sizeText } from "../../../client/display/sizes.ts";
import { countedReplicas } from "../../../client/display/state-labels.ts";
import type { DepositResult } from "../../../client/index.ts";
import { KeepAliveStream } from "../../../client/upload/keep-alive-stream.ts";
import { clusterCommand } from "../../cluster-command.ts";
import { CommandError } from "../../errors/command-error.ts";
import { findLocalFiles, type LocalFile, openReadStream, searchOptionsFor } from "../../fs/local-files.ts";
import { stableInput } from "../../fs/stable-file.ts";
import {
  copyLinksOption,
  integerParser,
  parseEntityTag,
  parseHeaderValue,
  type WaitOptions,
  waitMsOf,
  withWait,
} from "../../options/common-options.ts";
import { splitPutArguments } from "../../options/last-argument.ts";
import type { TransferProgress } from "../../output/progress.ts";
import type { CommonOptions, Session } from "../../session.ts";
import { warnIfCold } from "../../stored-files/cold-warning.ts";
import { type Remedy, replicasText, reportRemedies, requireAllReplicas } from "../../stored-files/replica-status.ts";
import { unlessNotFound } from "../../stored-files/resolve-name.ts";
import { concurrencyFor } from "../../transfer/adaptive-concurrency.ts";
import { inParallel } from "../../transfer/in-parallel.ts";
import { limitRate, type RateOptions } from "../../transfer/rate-limit.ts";
import { depositFile, depositSource } from "../../upload/deposit-file.ts";
import type { DepositSettings } from "../../upload/deposit-unchanged.ts";
import { type FileWithRecord, withRecordsIfListed } from "../../upload/remote-records.ts";

interface PutOptions extends CommonOptions, RateOptions, WaitOptions {
  readonly name?: string;
  readonly prefix?: string;
  readonly replicas?: number;
  readonly type?: string;
  readonly description?: string;
  readonly new?: boolean;
  readonly ifMatch?: string;
  readonly copyLinks: boolean;
  readonly parallel?: number;
  readonly fromCommand?: string;
}

export function addPut(program: Command): void {
  clusterCommand(
    withWait(
      program
        .command("put [path...]")
        .summary("deposit files, folders, or standard input")
        .description(
          "Uploads files, whole folders, files that match a pattern, or standard input (-). Files keep their names.\n" +
            "After files, a last path that ends with / and does not exist here is the folder to put them in.\n" +
            "Symbolic links in a folder are followed only if they point inside that folder.\n" +
            "Unchanged files are not uploaded again, but their age for rules is reset. An interrupted command can safely be run again.",
        )
        .option("-r, --replicas <count>", "the number of replicas to keep", integerParser(1))
        .option("-n, --name <name>", "the name in the cluster, for a single file or standard input")
        .option("--prefix <text>", "prepend this to every name, such as photos/")
        .option("--type <media-type>", "the media type (default: guessed from the file extension)", parseHeaderValue)
        .option("--description <text>", "a one-line description of the file", parseSingleLine),
      "wait until all replicas are stored",
    )
      .option("--new", "do not replace an existing file")
      .option("--if-match <etag>", "replace the file only if it has this ETag", parseEntityTag)
      .option(...copyLinksOption)
      .option("--from-command <command>", "run this command and, if it succeeds, store its output under --name")
      .option(...limitRate)
      .option("--parallel <count>", "the number of concurrent transfers (default: adaptive)", integerParser(1, 64)),
    {
      "--replicas": "always",
      "--name": "always",
      "--prefix": "always",
      "--type": "always",
      "--description": "always",
      "--new": { conflicts: ["--if-match"] },
      "--if-match": "always",
      "--copy-links": "always",
      "--from-command": "always",
      "--limit-rate": "always",
      "--parallel": "always",
    },
  ).run((session, paths: string[], options: PutOptions) => {
    if ((options.prefix ?? options.name ?? options.fromCommand) !== undefined) return put(session, paths, options);
    const { sources, ...destination } = splitPutArguments(session, paths);
    return put(session, sources, { ...options, ...destination });
  });
}

function parseSingleLine(text: string): string {
  if (!/\p{Cc}/u.test(text)) return text;
  throw new InvalidArgumentError("It must be one line of text.");
}

async function put(session: Session, paths: readonly string[], options: PutOptions): Promise<void> {
  const settings: DepositSettings = {
    replicas: options.replicas,
    contentType: options.type,
    description: options.description,
    waitMs: waitMsOf(options),
    ifMatch: options.ifMatch,
    ifNoneMatch: options.new === true ? "*" : undefined,
  };
  const files = isFromCommand(paths, options)
    ? [{ path: "-", name: `${options.prefix ?? ""}${options.name}`, sizeBytes: undefined }]
    : await findLocalFiles(paths, options, searchOptionsFor(session, options));
  if (files.length === 0 && session.exitCode === 0) session.output.note(session.output.texts.noFiles(paths.join(", ")));
  await warnIfCold(
    session,
    options.replicas,
    files.map(({ name }) => name),
  );
  const totalBytes = totalSize(files);
  const progress = await session.output.openProgress(files.length, totalBytes);
  const parallel = options.parallel ?? concurrencyFor(files.length, totalBytes);
  const remedies = new Set<Remedy>();
  await inParallel(
    withRecordsIfListed(session, files),
    parallel,
    async (entry) => {
      const transfer = progress.start(entry.file.name);
      await session.attempt(entry.file.path, async () => {
        const result =
          entry.file.sizeBytes === undefined
            ? await depositStream(session, entry, settings, transfer, options.fromCommand)
            : await depositFile(session, entry, settings, transfer);
        if (result.remedy !== undefined && lacksReplicaMajority(result)) remedies.add(result.remedy);
        printResult(session, result, options);
      });
      transfer.end();
    },
    ({ file }) => file.sizeBytes ?? 0,
  );
  reportRemedies(session, remedies);
}

/** @throws {CommandError} `usage` if the input is missing or ambiguous, or if a command's output has no name */
function isFromCommand(paths: readonly string[], { fromCommand, name }: PutOptions): boolean {
  const hint = "deposito put photos/, or deposito put --from-command 'pg_dump shop' --name shop.sql";
  if (fromCommand === undefined && paths.length === 0)
    throw new CommandError("usage", "no file to deposit was given", hint);
  if (fromCommand === undefined) return false;
  if (paths.length > 0) throw new CommandError("usage", "--from-command cannot be used with paths", hint);
  if (name === undefined) throw new CommandError("usage", "--from-command needs --name", hint);
  return true;
}

/**
 * Whether a file that was not uploaded again has no majority of its replicas, which a new deposit would guarantee. The
 * local original is then still needed. A changed replica count is exempt, because its replication has only just
 * started.
 */
function lacksReplicaMajority({ outcome, replicas, placement }: DepositResult): boolean {
  const existing = countedReplicas(placement).filter(({ state }) => state === "present" || state === "away").length;
  return outcome !== "replicas-changed" && existing <= Math.floor(replicas / 2);
}

function totalSize(files: readonly LocalFile[]): number | undefined {
  return files.reduce<number | undefined>(
    (sum, { sizeBytes }) => (sum === undefined || sizeBytes === undefined ? undefined : sum + sizeBytes),
    0,
  );
}

/** Deposits a stream that can be read only once and may stall for a long time, such as a pipe from `sort`. */
async function depositStream(
  session: Session,
  { file: { path, name } }: FileWithRecord,
  settings: DepositSettings,
  transfer: TransferProgress,
  command: string | undefined,
): Promise<DepositResult> {
  const stream =
    command === undefined ? openReadStream(path) : Readable.from(streamShellOutput(command, session.signal));
  let isEmpty = true;
  const chunks = async function* (): AsyncGenerator<Uint8Array> {
    for await (const chunk of stream === process.stdin ? stableInput(stream, process.stdin.fd) : stream) {
      isEmpty &&= chunk.byteLength === 0;
      yield chunk;
    }
    await delay(signalGraceMs, undefined, { signal: session.signal }); // an abort here means truncated input
  };
  try {
    const source = new KeepAliveStream(chunks());
    await orAborted(source.prefill(), session.signal);
    if (isEmpty && path !== devNull && command === undefined) await refuseToEmpty(session, name);
    return await depositSource(session, { name, source }, settings, transfer);
  } finally {
    stream.destroy(); // an open pipe would keep this command alive
  }
}

/**
 * Ctrl-C or a shutdown stops a whole pipeline, and the end of the input may arrive before this process gets its own
 * signal. Waiting this long avoids storing truncated input.
 */
const signalGraceMs = 100;

/**
 * Refuses to replace a non-empty file with empty input, because a pipe does not reveal that its writer failed
 * (`pg_dump shop | deposito put -`).
 * @throws {CommandError} `conflict`
 */
async function refuseToEmpty(session: Session, name: string): Promise<void> {
  const { texts } = session.output;
  const record = await unlessNotFound(session.client().stat(name, { signal: session.signal }));
  if (record === undefined || record.size === 0) return;
  const size = sizeText(record.size, texts.locale);
  throw new CommandError("conflict", texts.emptyInput(name, size), texts.emptyInputHint(shellQuote(name)));
}

function printResult(session: Session, result: DepositResult, options: PutOptions): void {
  const { output } = session;
  const { texts } = output;
  const { name, size, outcome } = result;
  // After a resumable upload, only a key that may read the file learns of its replicas.
  const replicas = result.placement.length === 0 && result.state === "safe" ? "" : `  ${replicasText(result, texts)}`;
  output.result(result, `${texts.outcomes[outcome]}  ${name}  ${sizeText(size, texts.locale)}${replicas}`);
  requireAllReplicas(session, result, options);
}

/**
 * Yields the command's standard output.
 * @throws {CommandError} `failed` at the end, if the command or any stage of a pipeline in it failed
 */
export async function* streamShellOutput(command: string, signal: AbortSignal): AsyncGenerator<Uint8Array> {
  const shell = ["/bin/bash", "/usr/bin/bash"].find((path) => existsSync(path)) ?? true;
  const isWindows = process.platform === "win32";
  // A shell without `pipefail` would exit with an error, so try the option in a subshell first.
  const script = isWindows ? command : `(set -o pipefail) 2>/dev/null && set -o pipefail\n${command}`;
  const child = spawn(script, { shell, stdio: ["inherit", "pipe", "inherit"], signal });
  const exited = once(child, "close") as Promise<[number | null, string | null]>;
  exited.catch(() => undefined); // rethrown below, unless the consumer has stopped reading
  try {
    yield* child.stdout as AsyncIterable<Uint8Array>;
    const [code, killedBy] = await exited;
    if (code !== 0)
      throw new CommandError("failed", `${command} exited with ${code ?? killedBy}, so nothing was deposited`);
  } finally {
    child.kill();
  }
}
