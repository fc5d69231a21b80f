/**
 * Uploads one local file or stream, for `deposito put` and `sync`. Skips bytes that the cluster already has, resumes an
 * interrupted upload, and optionally waits for all replicas.
 */

import { statSync } from "node:fs";
import type { DepositResult } from "../../client/index.ts";
import { CommandError } from "../errors/command-error.ts";
import { attributesFromStats, toSourceMetadata } from "../fs/fs-attributes.ts";
import { chunkBytes } from "../fs/local-files.ts";
import { readStableFile, type StableFile } from "../fs/stable-file.ts";
import type { TransferProgress } from "../output/progress.ts";
import type { Session } from "../session.ts";
import { waitForReplicas } from "../stored-files/replica-status.ts";
import { isPreconditionFailure } from "../stored-files/resolve-name.ts";
import { type DepositSettings, depositIfUnchanged, findMatchingDeposit } from "./deposit-unchanged.ts";
import type { FileWithRecord } from "./remote-records.ts";

/**
 * Deposits a local file with its modification time and permissions. If the cluster has identical bytes under that name,
 * they are not sent again.
 */
export async function depositFile(
  session: Session,
  entry: FileWithRecord,
  settings: DepositSettings,
  transfer: TransferProgress,
): Promise<DepositResult> {
  const { path, name, sizeBytes: listedBytes = 0 } = entry.file;
  if (listedBytes > chunkBytes) transfer.phase(session.output.texts.progress.reading);
  // Read the attributes again, because the file may have changed since it was listed.
  const existing =
    entry.record &&
    (await depositIfUnchanged(session, entry, {
      ...settings,
      ...toSourceMetadata(attributesFromStats(statSync(path))),
    }));
  if (existing !== undefined) {
    transfer.update(existing.size);
    return await waitForReplicas(session, existing, transfer, settings.waitMs ?? 0);
  }
  const snapshot = await readStableFile(path, session.signal);
  try {
    return await depositSource(
      session,
      { name, ...snapshot },
      { ...settings, ...toSourceMetadata(snapshot.attributes) },
      transfer,
    );
  } catch (error) {
    const done = isPreconditionFailure(error) ? await findMatchingDeposit(session, entry, settings) : undefined;
    if (done === undefined) throw error;
    return await waitForReplicas(session, done, transfer, settings.waitMs ?? 0);
  }
}

/** Deposits the bytes of any source, such as a file or a stream. */
export async function depositSource(
  session: Session,
  {
    name,
    source,
    sizeBytes,
    sha256,
    identity,
  }: Pick<StableFile, "source" | "sha256" | "identity"> & {
    readonly name: string;
    readonly sizeBytes?: number;
  },
  { waitMs = 0, ...others }: DepositSettings,
  transfer: TransferProgress,
): Promise<DepositResult> {
  const { texts } = session.output;
  // The cluster accepts such names for S3 compatibility, but no local file could have one.
  if (/\/(\/|$)/.test(name))
    throw new CommandError(
      "failed",
      `${name} is not a valid file name: it ends with / or contains //`,
      "use --prefix photos/ to deposit files into a folder under their own names",
    );
  const { pausedUploads } = session;
  const result = await session.batch().put(name, session.rate.source(source, session.signal), {
    ...others,
    size: sizeBytes,
    sha256,
    signal: session.signal,
    paused: pausedUploads.take(name, identity),
    onStarted: identity === undefined ? undefined : (upload) => pausedUploads.save(name, { ...upload, identity }),
    onPaused: (upload) => {
      pausedUploads.save(name, upload);
      session.output.note(texts.uploadPaused(name));
    },
    onProgress: ({ bytes, total }) => {
      transfer.update(bytes, total);
      if (bytes === total) transfer.phase(texts.progress.syncing);
    },
  });
  if (identity !== undefined) pausedUploads.take(name);
  if (sizeBytes !== undefined) transfer.update(sizeBytes);
  return await waitForReplicas(session, result, transfer, waitMs);
}
