import { stat } from "node:fs/promises";
import type { FileRecordJson } from "../../client/index.ts";
import { CommandError } from "../command-error.ts";
import type { ReportedLinks } from "../download-target.ts";
import { listUnder } from "../list-under.ts";
import { searchOf } from "../local-files.ts";
import { factsOf, filesBelow, type IsExcluded, type TreeFile } from "../local-tree.ts";
import type { Session } from "../session.ts";
import type { Pair } from "./pairs.ts";
import type { Sides } from "./sides.ts";

/** A file of the cluster; where its replicas are does not matter, and would take most of the memory. */
export interface RemoteFile extends Omit<FileRecordJson, "placement"> {
  /** Its name behind the prefix. */
  readonly place: string;
}

export type SyncPair = Pair<TreeFile, RemoteFile>;

export interface Choice {
  readonly isExcluded: IsExcluded;
  readonly copyLinks: boolean;
  readonly skipLinks: boolean;
  readonly dryRun: boolean;
}

/**
 * What lies in the folder here; what cannot be read is reported. A folder that is written to need not be there yet.
 * @throws {CommandError} `usage`: it is a file
 */
export async function localFiles(
  session: Session,
  { folder, isUp }: Sides,
  choice: Choice,
  links: ReportedLinks,
): Promise<TreeFile[]> {
  const isThere = isUp || (await stat(folder).catch(() => undefined)) !== undefined;
  if (!isThere) return [];
  if (!(await factsOf(folder)).isDirectory())
    throw new CommandError("usage", `${folder} is a file`, "deposito put and deposito get are for single files");
  const search = { ...searchOf(session, choice), ...choice, signal: session.signal };
  return await Array.fromAsync(
    filesBelow(folder, {
      ...search,
      onLeftOut: (error) => session.fail(error),
      onLinkLeftOut: (path) => links.add(path),
    }),
  );
}

/** What begins with the prefix in the cluster, but for the empty files with which S3 programs mark folders. */
export async function remoteFiles(session: Session, { prefix }: Sides, choice: Choice): Promise<RemoteFile[]> {
  const files: RemoteFile[] = [];
  for await (const { placement: _, ...record } of listUnder(session, prefix)) {
    const place = record.name.slice(prefix.length);
    const isMark = record.size === 0 && (place === "" || place.endsWith("/"));
    if (!isMark && !choice.isExcluded(place)) files.push({ ...record, place });
  }
  return files;
}
