/** A client's one row of the buckets that have a `Folder.policy`, so that a request finds them without a scan. */

import type { ClientId, LogIndex } from "../../base/ids.ts";
import { DecodeCache } from "../codec/decode-cache.ts";
import { decodeFields, encodeFields, listOf, textOf } from "../codec/fields.ts";
import { maxNameBytes } from "../model/names.ts";
import type { CatalogView, ClientRecord } from "../model/types.ts";
import type { Draft } from "../tables/draft.ts";
import { bucketPoliciesKey } from "../tables/keys.ts";

/** Every request of the client is held against all of them. */
export const maxBucketPolicies = 100;

const none: readonly string[] = [];
const decodeCache = new DecodeCache<readonly string[]>();

/** The buckets' folders. The list is a new object whenever one of their policies has changed. */
export function readBucketsWithPolicy(
  view: CatalogView,
  client: Pick<ClientRecord, "clientId" | "folders">,
): readonly string[] {
  const value = client.folders && view.get(bucketPoliciesKey(client.clientId));
  return value === undefined ? none : decodeCache.getOrDecode(value, () => decode(value));
}

function decode(value: Uint8Array): readonly string[] {
  return decodeFields(value, "catalog-damaged", "the buckets with a policy", ([, buckets]) =>
    listOf(buckets).map((bucket) => textOf(bucket, maxNameBytes)),
  );
}

/** Call it when the bucket's policy is set, replaced or removed. The log index makes the row change each time. */
export function noteBucketPolicy(
  draft: Draft,
  index: LogIndex,
  clientId: ClientId,
  bucket: string,
  hasPolicy: boolean,
): void {
  const key = bucketPoliciesKey(clientId);
  const value = draft.get(key);
  const others = (value === undefined ? none : decode(value)).filter((each) => each !== bucket);
  const buckets = hasPolicy ? [...others, bucket] : others;
  draft.write(key, buckets.length === 0 ? undefined : encodeFields([index, buckets]));
}
