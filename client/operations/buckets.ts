/** Implements the library's calls on buckets. */

import { encodeName } from "../base/names.ts";
import type { Bucket, BucketDetails, BucketEdit, BucketPage, NewBucket } from "../bucket-wire.ts";
import type { Abortable, Connection } from "../connection/connection.ts";
import { bucket, bucketPage } from "../connection/response-checks.ts";
import { onNewerNode } from "./newer-routes.ts";

const ability = "manage buckets through the HTTP API";
const settingsAbility = "show or change a bucket's settings";

export async function listBuckets(connection: Connection, { signal }: Abortable): Promise<readonly Bucket[]> {
  const buckets: Bucket[] = [];
  for (let after: string | null = ""; after !== null; ) {
    const path = `/v1/buckets?limit=1000${after === "" ? "" : `&after=${encodeURIComponent(after)}`}`;
    const request = { method: "GET", path, signal };
    const page: BucketPage = await onNewerNode(ability, connection.requestJson(request, bucketPage));
    buckets.push(...page.buckets);
    after = page.next;
  }
  return buckets;
}

export async function createBucket(
  connection: Connection,
  name: string,
  { signal, ...json }: NewBucket & Abortable,
): Promise<Bucket> {
  const request = { method: "PUT", path: pathOf(name), json, isChange: true, signal };
  return await onNewerNode(ability, connection.requestJson(request, bucket));
}

export async function readBucket(connection: Connection, name: string, { signal }: Abortable): Promise<BucketDetails> {
  const request = { method: "GET", path: pathOf(name), signal };
  return await onNewerNode(settingsAbility, connection.requestJson<BucketDetails>(request, bucket));
}

export async function editBucket(
  connection: Connection,
  name: string,
  { signal, ...json }: BucketEdit & Abortable,
): Promise<BucketDetails> {
  const request = { method: "PATCH", path: pathOf(name), json, isChange: true, signal };
  return await onNewerNode(settingsAbility, connection.requestJson<BucketDetails>(request, bucket));
}

export async function deleteBucket(connection: Connection, name: string, { signal }: Abortable): Promise<void> {
  const request = { method: "DELETE", path: pathOf(name), isChange: true, signal };
  await onNewerNode(ability, connection.requestNoContent(request));
}

function pathOf(name: string): string {
  return `/v1/buckets/${encodeName(name)}`;
}
