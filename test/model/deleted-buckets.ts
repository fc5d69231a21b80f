/** In the reference model, a deleted bucket returns with its settings when a file is restored from its trash. */
import { type BucketName, bucketOf, buckets, folders } from "./steps.ts";
import type { Store } from "./store.ts";

export function rememberBucket(store: Store, bucket: BucketName): void {
  const { state } = store;
  if (!store.isConfigured(bucket)) return;
  const { hasAcls: _, lifecycle: __, filtered: ___, ...settings } = state.buckets[bucket];
  state.deleted[bucket] = {
    settings: { ...settings, created: true },
    folders: folders
      .filter((folder) => bucketOf(folder) === bucket)
      .map((folder) => {
        const { deleteAfterDays: _, endUploadsAfterDays: __, remote: ___, ...rules } = state.rules[folder];
        return { folder, rules, s3Days: state.s3Days[folder] };
      }),
  };
}

export function returnBucket({ state }: Store, bucket: BucketName): void {
  const deleted = state.deleted[bucket];
  if (deleted === undefined) return;
  state.buckets[bucket] = deleted.settings;
  for (const { folder, rules, s3Days } of deleted.folders)
    [state.rules[folder], state.s3Days[folder]] = [rules, s3Days];
  state.deleted[bucket] = undefined;
}

export function forgetRecreatedBuckets(store: Store): void {
  for (const bucket of buckets) if (store.exists(bucket)) store.state.deleted[bucket] = undefined;
}
