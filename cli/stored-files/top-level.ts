/** What `deposito ls` tells a person about top-level folders, beyond the files' names. */

import { shellQuote } from "../../client/display/shell-quote.ts";
import { type Bucket, isBucketName, suggestBucketName } from "../../client/index.ts";
import { bucketList, readAll } from "../../client/operations/lists.ts";
import type { Session } from "../session.ts";
import { unlessHidden } from "./move-effects.ts";

const maxRenames = 5;

/** Whether the prefix is a bucket, which exists even while it is empty. */
export async function isBucket(session: Session, prefix: string): Promise<boolean> {
  if (!prefix.endsWith("/") || isMissingFromS3(prefix)) return false;
  const search = prefix.slice(0, -1);
  const found = await unlessHidden(readAll(bucketList(session.client()), { search, signal: session.signal }));
  return found.some(({ name }) => name === search);
}

/** Empty if the key may not list buckets. */
export async function bucketsByFolder(session: Session): Promise<ReadonlyMap<string, Bucket>> {
  const buckets = await unlessHidden(session.client().buckets({ signal: session.signal }));
  return new Map(buckets.map((bucket) => [`${bucket.name}/`, bucket]));
}

export function isMissingFromS3(folder: string): boolean {
  return !isBucketName(folder.slice(0, -1));
}

/** Prints commands that give a bucket's name to the top-level folders that lack one. No command merges two folders. */
export function suggestRenames({ output }: Session, folders: readonly string[]): void {
  const taken = new Set(folders);
  for (const folder of folders.filter(isMissingFromS3).slice(0, maxRenames)) {
    const name = suggestBucketName(folder.slice(0, -1));
    let to = `${name}/`;
    for (let count = 2; taken.has(to); count++) to = `${suggestBucketName(`${name.slice(0, 55)}-${count}`)}/`;
    taken.add(to);
    const command = `deposito mv ${folder.startsWith("-") ? "-- " : ""}${shellQuote(folder)} ${to}`;
    output.note(output.texts.buckets.rename(folder, command));
  }
}
