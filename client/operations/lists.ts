/**
 * Reads the lists of users, keys, groups, policies, buckets, rules and public folders in one way, for the command line
 * and the console. An older node has no pages and no search, so its whole list is searched here, and is one page.
 */

import type { Abortable } from "../connection/connection.ts";
import { collect, pagesOf } from "../connection/paging.ts";
import type { DepositoClient } from "../deposito-client.ts";
import { DepositoProblem } from "../errors.ts";
import type { Bucket } from "../wire/bucket.ts";
import type { PageRequest } from "../wire/list-page.ts";
import type { BucketPolicy, Policy } from "../wire/policy.ts";
import type { PublicFolderJson } from "../wire/publish.ts";
import type { AllRules, FolderRulesJson } from "../wire/rules.ts";
import type { Group, User } from "../wire/user.ts";
import type { ClientKey } from "../wire.ts";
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
  const pages = await collect(pagesOf((after) => list({ search, after, limit: 1000, signal })));
  return pages.flatMap(({ entries }) => entries);
}

/** The entries of `list` that pass a test which the node does not offer. It reads on past pages that have none. */
export function only<Entry>(list: List<Entry>, isKept: (entry: Entry) => boolean): List<Entry> {
  return async (request) => {
    for await (const { entries, next } of pagesOf((after) => list({ ...request, after }), request.after))
      if (entries.some(isKept)) return { entries: entries.filter(isKept), next };
    return { entries: [] };
  };
}

/** With `group`, only its members. */
export function userList(client: DepositoClient, group?: string): List<User> {
  return listOf(
    (request) => client.usersPage({ ...request, group }).then(({ users, next }) => [users, next]),
    async (options) =>
      (await client.users(options)).filter(({ groups }) => group === undefined || groups?.includes(group)),
    ({ name, person }) => [name, person?.displayName],
  );
}

export function keyList(client: DepositoClient): List<ClientKey> {
  return listOf(
    (request) => client.keysPage(request).then(({ keys, next }) => [keys, next]),
    (options) => client.keys(options),
    ({ keyId, label }) => [keyId, label],
  );
}

export function groupList(client: DepositoClient): List<Group> {
  return listOf(
    (request) => client.groupsPage(request).then(({ groups, next }) => [groups, next]),
    (options) => client.groups(options),
    ({ name }) => [name],
  );
}

/** One group with all its members. An older node has it only in its list. */
export function readGroup(client: DepositoClient, name: string): Promise<Group> {
  return client.group(name).catch(async (error: unknown) => {
    const isOlder = error instanceof DepositoProblem && error.slug === "no-such-route";
    const listed = isOlder ? (await client.groups()).find((group) => group.name === name) : undefined;
    if (listed === undefined) throw error;
    return listed;
  });
}

export function policyList(client: DepositoClient): List<Policy> {
  return listOf(
    (request) => client.policies.page(request).then(({ policies, next }) => [policies, next]),
    (options) => client.policies.list(options),
    ({ name }) => [name],
  );
}

export function bucketPolicyList(client: DepositoClient): List<BucketPolicy> {
  return listOf(
    (request) => client.policies.pageForBuckets(request).then(({ policies, next }) => [policies, next]),
    (options) => client.policies.listForBuckets(options),
    ({ bucket }) => [bucket],
  );
}

export function bucketList(client: DepositoClient): List<Bucket> {
  return listOf(
    (request) => client.bucketsPage(request).then(({ buckets, next }) => [buckets, next]),
    (options) => client.buckets(options),
    ({ name }) => [name],
  );
}

export function ruleList(client: DepositoClient): List<FolderRulesJson> {
  return listOf(
    (request) => client.rules.overview(request).then(({ folders, next }) => [folders, next]),
    async (options) => (await client.rules.overview(options)).folders,
    ({ folder }) => [folder],
  );
}

export function publicationList(client: DepositoClient): List<PublicFolderJson> {
  return listOf(
    (request) => client.publicFoldersPage(request).then(({ folders, next }) => [folders, next]),
    (options) => client.publicFolders(options),
    ({ folder }) => [folder],
  );
}

function listOf<Entry>(
  readPage: (request: PageRequest & Abortable) => Promise<readonly [readonly Entry[], next: string | null | undefined]>,
  readWhole: (options: Abortable) => Promise<readonly Entry[]>,
  textsOf: (entry: Entry) => readonly (string | null | undefined)[],
): List<Entry> {
  return async (request) => {
    const { search, after, signal } = request;
    try {
      const [entries, next] = await readPage(request);
      return { entries, next: next ?? undefined };
    } catch (error) {
      // After a first page, the whole list would repeat its entries.
      if (!isUnknownQuery(error) || after !== undefined) throw error;
      return { entries: (await readWhole({ signal })).filter((entry) => hasText(textsOf(entry), search)) };
    }
  };
}

/** Whether a node's search would find an entry with these texts. */
export function hasText(texts: readonly (string | null | undefined)[], search = ""): boolean {
  return texts.some((text) => text?.toLowerCase().includes(search.toLowerCase()));
}

/** Like `space.read`, for one top-level folder, or for all if `folder` is empty. */
export async function spaceOf(client: DepositoClient, folder: string, options: Abortable = {}): Promise<SpaceReport> {
  if (folder === "") return await client.space.read(options);
  const space = await client.space.readRange({ after: folder.slice(0, -1), last: folder }, options);
  return { ...space, folders: space.folders.filter((each) => each.folder === folder) };
}

/** Like `rules.overview`, but it may leave out the folders that neither contain one of `names` nor lie in one. */
export function rulesAround(
  client: DepositoClient,
  names: Iterable<string>,
  { signal }: Abortable = {},
): Promise<Omit<AllRules, "buckets">> {
  return readAround(names, (folder) => client.rules.overview({ folder, signal }));
}

/** Like `publicFolders`, with the omissions of `rulesAround`. */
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
  try {
    const answers = await Promise.all([read(first), ...others.map(read)]);
    return { ...answers[0], folders: mergeFolders(answers.flatMap(({ folders }) => folders)) };
  } catch (error) {
    if (!isUnknownQuery(error)) throw error;
    return await read(undefined);
  }
}

/** Cuts each name after its first `/`. */
export function topsOf(names: Iterable<string>): ReadonlySet<string> {
  return new Set(Array.from(names, (name) => /^[^/]*\/?/.exec(name)?.[0] ?? ""));
}

/** Replaces the entries of `known` that reach `names` with those that were `read` around the names. */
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

function isUnknownQuery(error: unknown): boolean {
  return error instanceof DepositoProblem && error.slug === "invalid-query";
}
