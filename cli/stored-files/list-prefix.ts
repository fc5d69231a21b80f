/** Lists and counts the remote files under a prefix, for CLI commands that act on a whole folder. */

import type { FileRecordJson } from "../../client/index.ts";
import { CommandError } from "../errors/command-error.ts";
import type { Session } from "../session.ts";

/** The totals of one pass over a listing, so that the records need not be kept in memory. */
export interface PrefixSummary {
  readonly files: number;
  readonly bytes: number;
}

/** Yields all files whose names start with `prefix`, in name order, one page at a time. Reports a partial listing. */
export function listPrefix(session: Session, prefix: string, { deletes = false } = {}): AsyncIterable<FileRecordJson> {
  return session
    .client()
    .list({ prefix, signal: session.signal, onPartial: (mark) => session.reportPartial(prefix, mark, { deletes }) });
}

/**
 * Calls `visit` for each file under `prefix` and returns the totals.
 * @throws {CommandError} `notFound` if there are no files
 */
export async function scanPrefix(
  session: Session,
  prefix: string,
  visit: (record: FileRecordJson) => void = () => undefined,
): Promise<PrefixSummary> {
  let [files, bytes] = [0, 0];
  for await (const record of listPrefix(session, prefix)) {
    visit(record);
    files += 1;
    bytes += record.size;
  }
  if (files === 0) throw emptyPrefixError(session, prefix);
  return { files, bytes };
}

export function emptyPrefixError({ output }: Session, prefix: string): CommandError {
  const { texts } = output;
  if (prefix === "") return new CommandError("notFound", texts.noFilesAtAll);
  return new CommandError("notFound", texts.noFilesUnder(prefix), texts.noFilesUnderHint);
}

/** Whether there is at least one item. Reads only the first. */
export async function hasAny(items: AsyncIterable<unknown>): Promise<boolean> {
  for await (const _item of items) return true;
  return false;
}
