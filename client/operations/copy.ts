/** Implements `DepositoClient.copy`: a server-side copy of a file. */

import { type FileMetadata, pickMetadata } from "../base/file-metadata.ts";
import { encodeName } from "../base/names.ts";
import type { Connection } from "../connection/connection.ts";
import { deposited } from "../connection/response-checks.ts";
import type { CopyRequest, DepositAnswerJson } from "../wire.ts";

/** Metadata that is not set here is copied from the source file. */
export interface CopyOptions extends FileMetadata {
  /** Copy only if the source file still has this entity tag. */
  readonly ifMatch?: string | undefined;
  /** If false, the copy fails when a file with the new name exists. */
  readonly overwrite?: boolean | undefined;
  /** Copy only if the destination exists and has this entity tag. */
  readonly replaces?: string | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** Copies the file `from` to `name` without uploading any bytes. */
export function copyFile(
  connection: Connection,
  from: string,
  name: string,
  options: CopyOptions,
): Promise<DepositAnswerJson> {
  const { ifMatch: fromIfMatch, overwrite, replaces, signal } = options;
  const json: CopyRequest = { ...pickMetadata(options), from, fromIfMatch };
  const headers = { "if-match": replaces, "if-none-match": overwrite === false ? "*" : undefined };
  const path = `/v1/copies/${encodeName(name)}`;
  return connection.requestJson({ method: "POST", path, headers, json, isChange: true, signal }, deposited);
}
