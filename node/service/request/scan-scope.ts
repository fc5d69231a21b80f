/** Limits a scan of a client's files or versions to the names that a grant may list, and says if those are all. */

import { DepositoError } from "../../base/errors.ts";
import { filterPaced, type Pacer } from "../../base/flow/pacer.ts";
import { partitionPoint } from "../../base/partition-point.ts";
import { noncurrentPrefixOf, originalName } from "../../catalog/model/names.ts";
import type { CatalogReader } from "../../catalog/model/types.ts";
import { foldersOf } from "../../catalog/tables/access-keys.ts";
import { type KeyRange, table } from "../../catalog/tables/key-space.ts";
import { fileRange, keyAfter, parseFileKeyName, rangeFrom } from "../../catalog/tables/keys.ts";
import type { Row } from "../../catalog/tables/read-rows.ts";
import { eventRange, parseEventKey } from "../../catalog/tables/version-keys.ts";
import { type Grant, isListable } from "./grant.ts";
import { lackOf } from "./missing-right.ts";

/** Scan `prefix` in this `catalog`, and in no other: the prefix alone may reach beyond the grant. */
export interface ScanScope {
  readonly prefix: string;
  readonly catalog: CatalogReader;
}

/** The prefixes of which a request may have scanned only a part. Rights that it gains later do not fill the gaps. */
const partial = new WeakMap<Grant, Set<string>>();

/**
 * Whether a listing has every name under the prefix. Rights alone decide, so this reveals nothing about hidden files.
 * @throws as `Grant.requireCurrent`
 */
export function listsWhole(grant: Grant, prefix: string): boolean {
  grant.requireCurrent();
  const known = partial.get(grant);
  if (known?.has(prefix)) return false;
  if (!isListable(prefix) || grant.may("list", prefix, { isPrefix: true })) return true;
  partial.set(grant, (known ?? new Set<string>()).add(prefix));
  return false;
}

/**
 * Returns the key's folders under the prefix. Undefined if there are none, if they can change, or if a policy hides
 * names in one.
 */
export function fixedFolders(grant: Grant, prefix: string): readonly string[] | undefined {
  if (grant.canChange || grant.key === undefined) return undefined;
  const folders = within(prefix, foldersOf(grant.key));
  return areListedWhole(grant, folders) ? folders : undefined;
}

/** Whether the caller has folders to list under the prefix, and no policy hides one of them or a name in one. */
export function hasWholeFolders(grant: Grant, prefix: string): boolean {
  return areListedWhole(grant, within(prefix, grant.access.prefixes("list")));
}

function areListedWhole(grant: Grant, folders: readonly string[]): boolean {
  return folders.length > 0 && folders.every((folder) => listsWhole(grant, folder));
}

/**
 * Checks a listing across buckets whose response cannot be marked as partial. The listing may be narrowed to the key's
 * folders, but each folder must be complete, because a mirroring tool deletes its copies of the names that are missing.
 * @throws {DepositoError} `forbidden`, with the bucket or folder that a policy hides
 */
export function requireWholeFolders({ access, hasDocuments }: Grant, right: "list" | "add", prefix: string): void {
  if (!hasDocuments || !isListable(prefix)) return;
  for (const folder of within(prefix, access.prefixes(right))) {
    const decide = () => access.decide(right, folder, { isPrefix: true });
    if (access.relyOn(() => decide().allows === "all")) continue;
    const { statement } = decide();
    const deny = statement?.effect === "Deny" ? statement : undefined;
    const [hidden = folder] = within(folder, deny?.prefixes(access.actionsFor(right)[0], right) ?? []);
    const reason = deny === undefined ? "no policy allows all of them to this request" : `${deny.source} denies them`;
    throw new DepositoError(
      "forbidden",
      `this listing would omit names in ${hidden || "some buckets"}: ${reason}. Meet or change the policy, or list each bucket by itself`,
    );
  }
}

/** The parts of `folders` that lie under `prefix`. */
function within(prefix: string, folders: readonly string[]): readonly string[] {
  return folders.some((each) => prefix.startsWith(each)) ? [prefix] : folders.filter((each) => each.startsWith(prefix));
}

/**
 * Returns where to scan for the names under `prefix`; undefined if no name can have it. If they lie in several of
 * a key's folders, the catalog's ranges skip the rows between them, at two seeks for each folder at most.
 * @throws {DepositoError} `forbidden` if the key may list none, because it would take an empty listing for the truth
 */
export function scanScope(catalog: CatalogReader, grant: Grant, prefix: string): ScanScope | undefined {
  if (!isListable(prefix)) return undefined;
  const prefixes = grant.narrowPrefix(prefix);
  if (prefixes.length === 0) throw lackOf(grant, "list", prefix, { isPrefix: true });
  const scope = scopeOf(catalog, grant, prefix, prefixes);
  if (listsWhole(grant, prefix) || !grant.hasDocuments || prefixes.every((each) => listsWhole(grant, each)))
    return scope;
  const isShown = ({ key }: Row) => grant.mayAlso("list", nameOfKey(key), { isPrefix: false });
  const range: CatalogReader["range"] = (bounds) => readShown(scope.catalog, isShown, grant.pacer, bounds);
  return { ...scope, catalog: { get: (key) => catalog.get(key), range } };
}

function nameOfKey(key: Uint8Array): string {
  if (key[0] === table.event) return parseEventKey(key).name;
  const name = parseFileKeyName(key);
  return originalName(name) ?? name;
}

const minRowsPerRead = 256;

/** Reads without groups, because the first row of a group may be denied while a later one is not. */
async function readShown(
  catalog: CatalogReader,
  isShown: (row: Row) => boolean,
  pacer: Pacer | undefined,
  bounds: Parameters<CatalogReader["range"]>[0],
): Promise<readonly Row[]> {
  const rows: Row[] = [];
  for (let { from, limit } = bounds; rows.length < bounds.limit; limit = Math.max(limit, minRowsPerRead)) {
    const found = await catalog.range({ ...bounds, from, limit, groups: undefined });
    rows.push(...(await filterPaced(pacer, found, isShown)));
    const last = found.at(-1);
    if (last === undefined || found.length < limit) break;
    from = keyAfter(last.key);
  }
  return rows.slice(0, bounds.limit);
}

function scopeOf(catalog: CatalogReader, grant: Grant, prefix: string, prefixes: readonly string[]): ScanScope {
  const [first = prefix] = prefixes;
  if (prefixes.length === 1) return { prefix: first, catalog };
  const { clientId } = grant;
  const ranges = prefixes
    .flatMap((folder) => [
      fileRange(clientId, folder, undefined),
      fileRange(clientId, noncurrentPrefixOf(folder), undefined),
      eventRange(clientId, folder),
    ])
    .sort((one, other) => Buffer.compare(one.from, other.from));
  return {
    prefix,
    catalog: { get: (key) => catalog.get(key), range: (bounds) => readWithin(catalog, ranges, bounds) },
  };
}

async function readWithin(
  catalog: CatalogReader,
  ranges: readonly KeyRange[],
  bounds: Parameters<CatalogReader["range"]>[0],
): Promise<readonly Row[]> {
  const rows: Row[] = [];
  const firstReaching = (key: Uint8Array) => partitionPoint(ranges, ({ before }) => Buffer.compare(before, key) <= 0);
  for (let at = firstReaching(bounds.from); at < ranges.length && rows.length < bounds.limit;) {
    const range = ranges[at] as KeyRange;
    const { from } = rangeFrom(range, bounds.from);
    const before = Buffer.compare(range.before, bounds.before) < 0 ? range.before : bounds.before;
    if (Buffer.compare(from, before) >= 0) break;
    const found = await catalog.range({ ...bounds, from, before, limit: bounds.limit - rows.length });
    rows.push(...found);
    at += 1;
    if (found.length > 0 || before === bounds.before) continue;
    // One seek for the next row passes all the empty folders before it.
    const [next] = await catalog.range({ from: before, before: bounds.before, limit: 1 });
    if (next === undefined) break;
    at = firstReaching(next.key);
  }
  return rows;
}
