import { statSync } from "node:fs";
import type { DepositAnswerJson } from "../client/index.ts";
import { CommandError } from "./command-error.ts";
import { failedCondition } from "./found-name.ts";
import type { KnownFile } from "./known-files.ts";
import { pieceBytes } from "./local-files.ts";
import { ownFacts, saidOfSource } from "./own-facts.ts";
import type { Transfer } from "./progress.ts";
import { untilReplicated } from "./replicas.ts";
import type { Session } from "./session.ts";
import { alreadyDone, type DepositWishes, keepStanding } from "./standing-file.ts";
import { type SteadyFile, steadyFile } from "./steady-file.ts";

/**
 * Deposits one file of this machine, with its time and permissions; one that the cluster has already, byte for byte, is not sent again.
 */
export async function depositFile(
  session: Session,
  known: KnownFile,
  wishes: DepositWishes,
  transfer: Transfer,
): Promise<DepositAnswerJson> {
  const { path, name, sizeBytes: listedBytes = 0 } = known.file;
  if (listedBytes > pieceBytes) transfer.phase(session.output.texts.progress.reading);
  // As they are now: the file may have been changed since it was found.
  const standing =
    known.record && (await keepStanding(session, known, { ...wishes, ...saidOfSource(ownFacts(statSync(path))) }));
  if (standing !== undefined) {
    transfer.moved(standing.size);
    return await untilReplicated(session, standing, transfer, wishes.waitMs ?? 0);
  }
  const steady = await steadyFile(path, session.signal);
  try {
    return await deposit(session, { name, ...steady }, { ...wishes, ...saidOfSource(steady.own) }, transfer);
  } catch (error) {
    const done = failedCondition(error) ? await alreadyDone(session, known, wishes) : undefined;
    if (done === undefined) throw error;
    return await untilReplicated(session, done, transfer, wishes.waitMs ?? 0);
  }
}

/** Deposits bytes from wherever they come. */
export async function deposit(
  session: Session,
  {
    name,
    source,
    sizeBytes,
    sha256,
    identity,
  }: Pick<SteadyFile, "source" | "sha256" | "identity"> & {
    readonly name: string;
    readonly sizeBytes?: number;
  },
  { waitMs = 0, ...others }: DepositWishes,
  transfer: Transfer,
): Promise<DepositAnswerJson> {
  const { texts } = session.output;
  // The cluster takes such names for S3's sake, but no file on this machine could have one.
  if (/\/(\/|$)/.test(name))
    throw new CommandError(
      "failed",
      `${name} cannot be a file's name: it ends with /, or has two in a row`,
      "--prefix photos/ deposits files under their own names in a folder",
    );
  const { pausedUploads } = session;
  const answer = await session.together().put(name, session.rate.source(source, session.signal), {
    ...others,
    size: sizeBytes,
    sha256,
    signal: session.signal,
    paused: pausedUploads.take(name, identity),
    onBegun: identity === undefined ? undefined : (upload) => pausedUploads.keep(name, { ...upload, identity }),
    onPaused: (upload) => {
      pausedUploads.keep(name, upload);
      session.output.note(texts.uploadPaused(name));
    },
    onProgress: ({ bytes, total }) => {
      transfer.moved(bytes, total);
      if (bytes === total) transfer.phase(texts.progress.syncing);
    },
  });
  if (identity !== undefined) pausedUploads.take(name);
  if (sizeBytes !== undefined) transfer.moved(sizeBytes);
  return await untilReplicated(session, answer, transfer, waitMs);
}
