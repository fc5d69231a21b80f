/** What `deposito ls` tells a person about top-level folders, beyond the files' names. */

import { shellQuote } from "../../client/display/shell-quote.ts";
import { DepositoProblem, isBucketName, suggestBucketName } from "../../client/index.ts";
import type { Session } from "../session.ts";

const maxRenames = 5;

/** Returns the buckets as folders, in order; none if the node is too old, or the key may not list them. */
export async function listBucketFolders(session: Session): Promise<readonly string[]> {
  try {
    return (await session.client().buckets({ signal: session.signal })).map(({ name }) => `${name}/`).sort();
  } catch (error) {
    if (error instanceof DepositoProblem && (error.slug === "no-such-route" || error.slug === "forbidden")) return [];
    throw error;
  }
}

export function isMissingFromS3(folder: string): boolean {
  return !isBucketName(folder.slice(0, -1));
}

/** Prints a command for each folder that gives it a bucket's name. No command merges two folders. */
export function suggestRenames({ output }: Session, folders: readonly string[], buckets: readonly string[]): void {
  const taken = new Set(buckets);
  for (const folder of folders.slice(0, maxRenames)) {
    const name = suggestBucketName(folder.slice(0, -1));
    let to = `${name}/`;
    for (let count = 2; taken.has(to); count++) to = `${suggestBucketName(`${name.slice(0, 55)}-${count}`)}/`;
    taken.add(to);
    const command = `deposito mv ${folder.startsWith("-") ? "-- " : ""}${shellQuote(folder)} ${to}`;
    output.note(output.texts.buckets.rename(folder, command));
  }
}
