/**
 * Asks before a form saves a right or a denial for a bucket that does not exist, which in a form is usually a typing
 * error. The server accepts such a right without a question, because scripts make keys before their buckets.
 */

import { isBucketName } from "../../../client/base/bucket-names.ts";
import { ConsentRequired, type DepositoClient, DepositoProblem } from "../../../client/index.ts";
import { text } from "../../text/text.ts";
import { confirm } from "../consent.ts";
import { folderExists } from "../files/top-folders.ts";
import { newBucketsOf, type RightRow } from "./rights-draft.ts";

/**
 * Asks the user whether to go on if `rows` name buckets that do not exist.
 * @throws {ConsentRequired} if the user declines
 */
export async function confirmMissingBuckets(client: DepositoClient, rows: readonly RightRow[]): Promise<void> {
  const missing: string[] = [];
  for (const name of newBucketsOf(rows)) if (await isMissing(client, name)) missing.push(name);
  const consequences = missing.map((subject) => {
    const message = text.peek().access.users.noSuchBucket(subject);
    return { code: "no-such-bucket", subject, count: 1, values: {}, message };
  });
  if (consequences.length === 0 || (await confirm(consequences))) return;
  throw new ConsentRequired({ slug: "consent-required", status: 409, title: "declined", detail: "" }, consequences, "");
}

/**
 * Whether the bucket is known not to exist. False if the caller may not ask. For a name that no bucket can have, such
 * as `My files`, a top-level folder of that name counts as existing.
 */
async function isMissing(client: DepositoClient, name: string): Promise<boolean> {
  try {
    if (!isBucketName(name)) return !(await folderExists(client, `${name}/`));
    await client.bucket(name);
    return false;
  } catch (error) {
    const slug = error instanceof DepositoProblem ? error.slug : undefined;
    if (slug === "bucket-not-found" || slug === "forbidden") return slug === "bucket-not-found";
    throw error;
  }
}
