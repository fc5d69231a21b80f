/**
 * Reads the lists of users, keys, groups, policies, buckets, rules and public folders in one way, for the command line
 * and the console.
 *
 * A client can have very many folders with rules or a publication. So these two lists can also be read only *around*
 * some names, which means for the names' top-level folders. Around `photos/2026/a.jpg` lie `photos/`, every folder in
 * it, and the root.
 */

import type { Abortable } from "../connection/connection.ts";
import { pagesOf } from "../connection/paging.ts";
import type { DepositoClient } from "../deposito-client.ts";
import type { Bucket } from "../wire/bucket.ts";
import type { PageRequest } from "../wire/list-page.ts";
import type { BucketPolicy, Policy } from "../wire/policy.ts";
import type { PublicFolderJson } from "../wire/publish.ts";
import type { FolderRulesJson } from "../wire/rules.ts";
import type { Group, User } from "../wire/user.ts";
import type { ClientKey } from "../wire.ts";
import type { RulesOverview } from "./rules.ts";
import type { SpaceReport } from "./space.ts";

export interface ListPage<Entry> {
  readonly entries: readonly Entry[];
  /** Undefined on the last page. */
  readonly next?: string | undefined;
}

/** Reads one page of a list. */
export type List<Entry> = (request: PageRequest & Abortable) => Promise<ListPage<Entry>>;

/** Reads all entries that `search` finds, page by page. */
export async function readAll<Entry>(
  list: List<Entry>,
  { search, signal }: Pick<PageRequest, "search"> & Abortable = {},
): Promise<readonly Entry[]> {
  const pages = await Array.fromAsync(pagesOf((after) => list({ search, after, limit: 1000, signal })));
  return pages.flatMap(({ entries }) => entries);
}

/** Filters `list` by a test that the node does not offer. Pages on which no entry passes are skipped. */
export function only<Entry>(list: List<Entry>, isKept: (entry: Entry) => boolean): List<Entry> {
  return async (request) => {
    for await (const { entries, next } of pagesOf((after) => list({ ...request, after }), request.after))
      if (entries.some(isKept)) return { entries: entries.filter(isKept), next };
    return { entries: [] };
  };
}

/** Lists the users, or with `group` only the members of that group. */
export function userList(client: DepositoClient, group?: string): List<User> {
  return (request) => client.usersPage({ ...request, group }).then(({ users, next }) => pageOf(users, next));
}

export function keyList(client: DepositoClient): List<ClientKey> {
  return (request) => client.keysPage(request).then(({ keys, next }) => pageOf(keys, next));
}

export function groupList(client: DepositoClient): List<Group> {
  return (request) => client.groupsPage(request).then(({ groups, next }) => pageOf(groups, next));
}

export function policyList(client: DepositoClient): List<Policy> {
  return (request) => client.policies.page(request).then(({ policies, next }) => pageOf(policies, next));
}

export function bucketPolicyList(client: DepositoClient): List<BucketPolicy> {
  return (request) => client.policies.pageForBuckets(request).then(({ policies, next }) => pageOf(policies, next));
}

export function bucketList(client: DepositoClient): List<Bucket> {
  return (request) => client.bucketsPage(request).then(({ buckets, next }) => pageOf(buckets, next));
}

export function ruleList(client: DepositoClient): List<FolderRulesJson> {
  return (request) => client.rules.overview(request).then(({ folders, next }) => pageOf(folders, next));
}

export function publicationList(client: DepositoClient): List<PublicFolderJson> {
  return (request) => client.publicFoldersPage(request).then(({ folders, next }) => pageOf(folders, next));
}

function pageOf<Entry>(entries: readonly Entry[], next: string | null | undefined): ListPage<Entry> {
  return { entries, next: next ?? undefined };
}

/** Whether a node's search would find an entry with these texts. */
export function hasText(texts: readonly (string | null | undefined)[], search = ""): boolean {
  return texts.some((text) => text?.toLowerCase().includes(search.toLowerCase()));
}

/** Like `space.read`, for one top-level folder, or for all if `folder` is empty. */
export async function spaceOf(client: DepositoClient, folder: string, options: Abortable = {}): Promise<SpaceReport> {
  if (folder === "") return await client.space.read(options);
  // The range after `photos` up to `photos/` also has folders such as `photos-old/`, so filter the result.
  const space = await client.space.readRange({ after: folder.slice(0, -1), last: folder }, options);
  return { ...space, folders: space.folders.filter((each) => each.folder === folder) };
}

/**
 * Like `rules.overview`, but reads only around `names`. The result has at least every folder that contains one of the
 * names or lies in one.
 */
export function rulesAround(
  client: DepositoClient,
  names: Iterable<string>,
  { signal }: Abortable = {},
): Promise<RulesOverview> {
  return readAround(names, (folder) => client.rules.overview({ folder, signal }));
}

/** Like `publicFolders`, but reads only around `names`, as `rulesAround` does. */
export async function publicationsAround(
  client: DepositoClient,
  names: Iterable<string>,
  { signal }: Abortable = {},
): Promise<readonly PublicFolderJson[]> {
  return (await readAround(names, (folder) => client.publicFoldersPage({ folder, signal }))).folders;
}

/** Above this number of top-level folders, one request for the whole list is quicker than one for each. */
const maxRequests = 100;

async function readAround<Answer extends { readonly folders: readonly { readonly folder: string }[] }>(
  names: Iterable<string>,
  read: (folder: string | undefined) => Promise<Answer>,
): Promise<Answer> {
  const tops = topsOf(names);
  const [first, ...others] = tops;
  if (first === undefined || tops.has("") || tops.size > maxRequests) return await read(undefined);
  const answers = await Promise.all([read(first), ...others.map(read)]);
  return { ...answers[0], folders: mergeFolders(answers.flatMap(({ folders }) => folders)) };
}

/** The top-level folders of `names`: `photos/` for `photos/2026/a.jpg`. A name without a `/` stays as it is. */
export function topsOf(names: Iterable<string>): ReadonlySet<string> {
  return new Set(Array.from(names, (name) => /^[^/]*\/?/.exec(name)?.[0] ?? ""));
}

/**
 * Updates the cached list `known` with `read`, which was just read around `names`. A cached entry around these names is
 * dropped if `read` no longer has it. Entries of other top-level folders stay.
 */
export function refreshed<Entry extends { readonly folder: string }>(
  known: readonly Entry[] | undefined,
  names: readonly string[],
  read: readonly Entry[],
): Entry[] {
  const tops = [...topsOf(names)];
  const isRead = ({ folder }: Entry) => tops.some((top) => folder.startsWith(top) || top.startsWith(folder));
  return mergeFolders([...(known ?? []).filter((entry) => !isRead(entry)), ...read]);
}

/** Keeps the last entry of each folder, and puts each folder before its subfolders. */
function mergeFolders<Entry extends { readonly folder: string }>(entries: readonly Entry[]): Entry[] {
  const byFolder = new Map(entries.map((entry) => [entry.folder, entry]));
  return [...byFolder.values()].sort((one, other) => (one.folder < other.folder ? -1 : 1));
}
