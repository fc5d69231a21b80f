/** Loads the buckets and their space, and joins them into the rows of the Buckets page. */

import { spaceKinds } from "../../../client/display/space.ts";
import {
  type Bucket,
  type DepositoClient,
  DepositoProblem,
  type FolderSpace,
  type PageRequest,
  type SpaceReport,
} from "../../../client/index.ts";
import { bucketList, type ListPage, spaceOf } from "../../../client/operations/lists.ts";
import { client } from "../session.ts";

export interface BucketRow {
  /** Empty for the files outside buckets. */
  readonly folder: string;
  /** Undefined for a deleted bucket, and for a folder that S3 does not list. */
  readonly bucket: Bucket | undefined;
  /** Undefined if the folder holds nothing, or its figures are not shown to the caller. */
  readonly space: FolderSpace | undefined;
  readonly bytes: number;
}

/** The space of one top-level folder, or of all. Undefined if the caller may not know. */
export async function readSpace(folder: string, signal?: AbortSignal): Promise<SpaceReport | undefined> {
  const api = client.peek();
  return api && (await spaceOf(api, folder, { signal }).catch(unlessForbidden));
}

export interface BucketRows extends ListPage<BucketRow> {
  /** Whether the page has all buckets. */
  readonly isWhole: boolean;
  /** Set if the page is whole. */
  readonly space: SpaceReport | undefined;
  readonly hasNone: boolean;
}

/** The pages follow the buckets' names. Without a search, each also has the other folders between its names. */
export async function readBucketRows(
  api: DepositoClient,
  request: PageRequest & { readonly signal: AbortSignal },
): Promise<BucketRows> {
  const { search, after, signal } = request;
  const page = await bucketList(api)(request).catch(unlessForbidden);
  const { entries: buckets = [], next } = page ?? {};
  const range = { after: after && `${after}/`, last: next && `${next}/` };
  const reports = await Promise.all(
    search === undefined
      ? [api.space.readRange(range, { signal }).catch(unlessForbidden)]
      : buckets.map(({ name }) => readSpace(`${name}/`, signal)),
  );
  const isWhole = (search ?? after ?? next) === undefined;
  const entries = bucketRows(
    buckets,
    reports.flatMap((report) => report?.folders ?? []),
  );
  return {
    entries,
    next,
    isWhole,
    space: isWhole ? reports[0] : undefined,
    hasNone: isWhole && page?.entries.length === 0,
  };
}

function unlessForbidden(error: unknown): undefined {
  if (error instanceof DepositoProblem && error.slug === "forbidden") return undefined;
  throw error;
}

/** The largest comes first. */
function bucketRows(buckets: readonly Bucket[], folders: readonly FolderSpace[]): readonly BucketRow[] {
  const bucketOf = new Map<string, Bucket>(buckets.map((each) => [`${each.name}/`, each]));
  const spaceByFolder = new Map(folders.map((each) => [each.folder, each]));
  return [...new Set([...bucketOf.keys(), ...spaceByFolder.keys()])]
    .map((folder): BucketRow => {
      const space = spaceByFolder.get(folder);
      const bytes = spaceKinds.reduce((sum, kind) => sum + (space?.[kind].bytes ?? 0), 0);
      return { folder, bucket: bucketOf.get(folder), space, bytes };
    })
    .toSorted((one, other) => other.bytes - one.bytes);
}
