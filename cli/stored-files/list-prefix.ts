/** Lists and counts the remote files under a prefix, for CLI commands that act on a whole folder. */

import { shellQuote } from "../../client/display/shell-quote.ts";
import type { FileFilter, FileRecordJson } from "../../client/index.ts";
import { CommandError } from "../errors/command-error.ts";
import type { Session } from "../session.ts";

/** The totals of one pass over a listing, so that the records need not be kept in memory. */
export interface PrefixSummary {
  readonly files: number;
  readonly bytes: number;
}

/** Yields the files under `prefix` that pass the filter, in name order, one page at a time. Reports a partial listing. */
export function listPrefix(
  session: Session,
  prefix: string,
  { deletes = false, ...filter }: FileFilter & { readonly deletes?: boolean } = {},
): AsyncIterable<FileRecordJson> {
  return session.client().list({
    ...filter,
    prefix,
    signal: session.signal,
    onPartial: (mark) => session.reportPartial(prefix, mark, { deletes }),
  });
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
  const hint = prefix.includes("*") ? texts.find.patternHint(findCommand(prefix)) : texts.noFilesUnderHint;
  return new CommandError("notFound", texts.noFilesUnder(prefix), hint);
}

/** The `find` for a path with a `*`: `photos/*.jpg` searches `photos/` for `*.jpg`. */
function findCommand(path: string): string {
  const folder = path.slice(0, path.lastIndexOf("/", path.indexOf("*")) + 1);
  const pattern = path.slice(folder.length).replace(/\/$/, "/*");
  return `deposito find ${shellQuote(folder || "/")} --name ${shellQuote(pattern)}`;
}

/** Whether there is at least one item. Reads only the first. */
export async function hasAny(items: AsyncIterable<unknown>): Promise<boolean> {
  for await (const _item of items) return true;
  return false;
}
