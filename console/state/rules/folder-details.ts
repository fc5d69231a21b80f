/** Loads what the settings panel shows beside the rules: the node's summary of a folder, and a bucket's configuration. */

import { isBucketName } from "../../../client/base/bucket-names.ts";
import { DepositoProblem } from "../../../client/index.ts";
import { client } from "../session.ts";

/** A folder without files or settings is no bucket yet, and a key may lack the right. */
const reasonsForAbsence = ["bucket-not-found", "forbidden"];

async function ifAvailable<Part>(request: Promise<Part> | undefined): Promise<Part | undefined> {
  try {
    return await request;
  } catch (error) {
    if (error instanceof DepositoProblem && reasonsForAbsence.includes(error.slug)) return undefined;
    throw error;
  }
}

export function readSummary(folder: string, signal: AbortSignal) {
  return ifAvailable(client.peek()?.rules.summary(folder, { signal }));
}

/** Returns undefined if the folder is no bucket. */
export async function readBucket(folder: string, signal: AbortSignal) {
  const name = folder.slice(0, -1);
  const api = client.peek();
  if (api === undefined || !folder.endsWith("/") || !isBucketName(name)) return undefined;
  const details = await ifAvailable(api.bucket(name, { signal }));
  if (details === undefined) return undefined;
  const [versioning, lifecycle, events] = await Promise.all([
    ifAvailable(api.bucketConfig.versioning(name, { signal })),
    ifAvailable(api.bucketConfig.lifecycle(name, { signal })),
    ifAvailable(api.bucketConfig.subscriptions(name, { signal })),
  ]);
  return { ...details, versioning, lifecycle, events };
}

export type ConfiguredBucket = NonNullable<Awaited<ReturnType<typeof readBucket>>>;
