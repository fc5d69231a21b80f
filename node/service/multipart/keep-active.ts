/** Records that a multipart upload is in use, so that it does not expire as idle (`catalog/folders/idle-uploads.ts`). */

import { activityLagMs } from "../../catalog/folders/idle-uploads.ts";
import type { FileName } from "../../catalog/model/names.ts";
import { ageStartOf } from "../../catalog/model/record-updates.ts";
import { readFile } from "../../catalog/tables/read-rows.ts";
import type { ServiceOptions } from "../options.ts";
import type { FileOperations } from "../request/file-requests.ts";
import type { Grant } from "../request/grant.ts";

export interface KeepActiveOptions extends Pick<ServiceOptions, "replication" | "clock" | "logger"> {
  readonly files: Pick<FileOperations, "edit">;
}

/** A file that is younger than this at each check never lags by more than `activityLagMs`, even if a renewal fails. */
const checkIntervalMs = activityLagMs / 4;

/**
 * Runs `work`, and keeps the upload with this file active from before its start until its end.
 * @throws {DepositoError} `file-not-found` if the upload has just expired; the errors of `work`
 */
export async function keepActive<T>(
  options: KeepActiveOptions,
  grant: Grant,
  upload: FileName,
  work: () => Promise<T>,
): Promise<T> {
  const { clock, logger } = options;
  await renew(options, grant, upload);
  let cancel = clock.after(checkIntervalMs, check);
  function check(): void {
    cancel = clock.after(checkIntervalMs, check);
    renew(options, grant, upload).catch((err: unknown) => logger.debug({ err }, "could not renew a multipart upload"));
  }
  try {
    return await work();
  } finally {
    cancel();
  }
}

async function renew({ replication, clock, files }: KeepActiveOptions, grant: Grant, name: FileName): Promise<void> {
  const { catalog } = replication;
  const upload = readFile(catalog, grant.clientId, name);
  if (upload === undefined || clock.wallMs() - ageStartOf(upload) < checkIntervalMs) return;
  const preconditions = { ifMatch: undefined, ifNoneMatch: undefined };
  await files.edit({ grant, name, metadata: {}, isNewVersion: true, preconditions });
}
