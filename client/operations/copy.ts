import { type FileMetadata, pickMetadata } from "../base/file-metadata.ts";
import { encodeName } from "../base/names.ts";
import type { Connection } from "../connection/connection.ts";
import { deposited } from "../connection/response-checks.ts";
import type { CopyRequest, DepositAnswerJson } from "../wire.ts";

/** What is left out is as the source has it. */
export interface CopyOptions extends FileMetadata {
  /** Only if the source still has this entity tag. */
  readonly ifMatch?: string | undefined;
  /** False: refused where a file of the new name is there. */
  readonly overwrite?: boolean | undefined;
  /** Only in the place of a file with this entity tag. */
  readonly replaces?: string | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** Has the nodes deposit a copy; no bytes are sent. */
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
