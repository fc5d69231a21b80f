import type { FileRecordJson } from "../../client/index.ts";
import { CommandError } from "../errors/command-error.ts";
import type { Session } from "../session.ts";

/** Files that were gone through once, so that none of them needs to be kept in memory. */
export interface PrefixSummary {
  readonly files: number;
  readonly bytes: number;
  /** The highest version among them: what changes later has a higher one, whatever the clocks of the nodes say. */
  readonly newest: number;
}

/** All files whose names begin with `prefix`, in order, a page at a time. */
export function listPrefix(session: Session, prefix: string): AsyncIterable<FileRecordJson> {
  return session.client().list({ prefix, signal: session.signal });
}

/** Goes through the same. @throws {CommandError} `notFound` when there are none */
export async function scanPrefix(
  session: Session,
  prefix: string,
  visit: (record: FileRecordJson) => void = () => undefined,
): Promise<PrefixSummary> {
  let [files, bytes, newest] = [0, 0, 0];
  for await (const record of listPrefix(session, prefix)) {
    visit(record);
    files += 1;
    bytes += record.size;
    newest = Math.max(newest, record.version);
  }
  if (files === 0) throw emptyPrefixError(session, prefix);
  return { files, bytes, newest };
}

export function emptyPrefixError({ output }: Session, prefix: string): CommandError {
  const { texts } = output;
  if (prefix === "") return new CommandError("notFound", texts.noFilesAtAll);
  return new CommandError("notFound", texts.noFilesUnder(prefix), texts.noFilesUnderHint);
}

/** Reads no more than the first item. */
export async function hasAny(items: AsyncIterable<unknown>): Promise<boolean> {
  for await (const _item of items) return true;
  return false;
}
