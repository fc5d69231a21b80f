/**
 * The index of a client's keys, users, groups and policies, from level 10. It has a row for each entry of each list, so
 * that no request about one of them reads the others. No name contains a comma.
 *
 *   37 clientId list,position             keyId, or nothing     an entry of a list
 *   37 clientId list,subject,position     the same              an entry of the list of one key, group or policy
 *   37 clientId count,counter             a number above 0      how many entries name this counter
 *   11                                    nothing               the rows of earlier levels are still being indexed
 *
 * A position is a name, after a time if the list is ordered by time. Every change of a row changes the entries that
 * differ, and `index-access` adds all entries of older rows. Both skip what is done, so their order does not matter.
 */

import type { ClientId } from "../../base/ids.ts";
import { decodeFields, emptyValue, encodeFields, integerOf } from "../codec/fields.ts";
import { hasFeature } from "../model/level.ts";
import type { CatalogView } from "../model/types.ts";
import { type AccessKey, decodeKeyId, encodeKeyId, type KeyId, publicIdOf } from "../tables/access-keys.ts";
import { encodeGroup, readGroup, type StoredGroup } from "../tables/groups.ts";
import { accessIndexingKey, accessIndexKey, groupKey, policyKey, textAfterClient } from "../tables/keys.ts";
import type { Overlay } from "../tables/overlay.ts";
import { encodePolicy, readPolicy, type StoredPolicy } from "../tables/policies.ts";
import { type Row, readLevel } from "../tables/read-rows.ts";

export type KeyList =
  /** By name. `holders` are the users to whom a policy is attached directly. */
  | "users"
  | "administrators"
  | `members,${string}`
  | `holders,${string}`
  /** The keys that are no users, oldest first: all, by parent, and by maker if that is not the parent. */
  | "keys"
  | `accounts,${KeyId}`
  | `lasting,${KeyId}`
  /** The links to folders, oldest first. They are missing from `keys` and `lasting`, but not from `accounts`. */
  | "links"
  /** The keys whose own policy may have a `Deny`. */
  | "denying-keys"
  /** Those of them that expire and are not a person's, by that time. */
  | "expiring";

/** `attached` are the groups to which a policy is attached. */
export type AccessList = KeyList | "groups" | `attached,${string}` | "policies" | "denying-policies";

/** `keys` includes the users and the links. `external` counts the people from an identity provider and their keys. */
export type AccessCounter = "keys" | "external" | "groups" | "policies";

export interface AccessEntry {
  readonly list: AccessList;
  readonly position: string;
  readonly keyId?: KeyId | undefined;
  readonly counter?: AccessCounter;
}

export function isAccessIndexed(view: CatalogView): boolean {
  return hasFeature(readLevel(view), "manyKeys") && view.get(accessIndexingKey) === undefined;
}

export function positionOfKey(key: AccessKey): string {
  return key.isUser ? publicIdOf(key) : positionAt(key.createdAt, key);
}

function positionAt(timeMs: number, key: AccessKey): string {
  return `${timeMs.toString(16).padStart(14, "0")},${publicIdOf(key)}`;
}

export function entriesOfKey(key: AccessKey | undefined): readonly AccessEntry[] {
  if (key === undefined) return [];
  const { keyId, parent, madeBy, endsAt, isUser, isExternal, link } = key;
  const position = positionOfKey(key);
  const lists: KeyList[] = [
    ...(key.groups ?? []).map((group) => `members,${group}` as const),
    ...(key.policies ?? []).map((policy) => `holders,${policy}` as const),
  ];
  if (key.isAdministrator ?? key.promotedThrough) lists.push("administrators");
  if (parent !== undefined) lists.push(`accounts,${parent}`);
  if (madeBy !== undefined && madeBy.keyId !== parent && link === undefined) lists.push(`lasting,${madeBy.keyId}`);
  if (key.isPolicyExact && mayDeny(key.policyDocument ?? "")) lists.push("denying-keys");
  const entries: AccessEntry[] = [
    { list: isUser ? "users" : link ? "links" : "keys", position, keyId, counter: isExternal ? "external" : "keys" },
    ...lists.map((list) => ({ list, position, keyId })),
  ];
  if (endsAt !== undefined && !isUser && !isExternal)
    entries.push({ list: "expiring", position: positionAt(endsAt, key), keyId });
  return entries;
}

export function entriesOfGroup(position: string, group: StoredGroup | undefined): readonly AccessEntry[] {
  if (group === undefined) return [];
  const attached = group.policies.map((policy): AccessEntry => ({ list: `attached,${policy}`, position }));
  return [{ list: "groups", position, counter: "groups" }, ...attached];
}

export function entriesOfPolicy(position: string, policy: StoredPolicy | undefined): readonly AccessEntry[] {
  if (policy === undefined) return [];
  const entry: AccessEntry = { list: "policies", position, counter: "policies" };
  return policy.isExact && mayDeny(policy.document) ? [entry, { list: "denying-policies", position }] : [entry];
}

/** The log does not parse documents. JSON can also spell the word with escapes. */
function mayDeny(document: string): boolean {
  return /deny|\\u00[4-7]/i.test(document);
}

/** Writes or removes a group's row, with its entries. */
export function putGroup(draft: Overlay, clientId: ClientId, name: string, group: StoredGroup | undefined): void {
  changeEntries(draft, clientId, entriesOfGroup(name, readGroup(draft, clientId, name)), entriesOfGroup(name, group));
  draft.write(groupKey(clientId, name), group && encodeGroup(group));
}

/** Writes or removes a policy's row, with its entries. */
export function putPolicy(draft: Overlay, clientId: ClientId, name: string, policy: StoredPolicy | undefined): void {
  const before = entriesOfPolicy(name, readPolicy(draft, clientId, name));
  changeEntries(draft, clientId, before, entriesOfPolicy(name, policy));
  draft.write(policyKey(clientId, name), policy && encodePolicy(policy));
}

/** Does nothing below level 10. */
export function changeEntries(
  draft: Overlay,
  clientId: ClientId,
  before: readonly AccessEntry[],
  after: readonly AccessEntry[],
): void {
  if (!hasFeature(readLevel(draft), "manyKeys")) return;
  const [old, fresh] = [new Set(before.map(textOfEntry)), new Set(after.map(textOfEntry))];
  for (const entry of before) if (!fresh.has(textOfEntry(entry))) writeEntry(draft, clientId, entry, false);
  for (const entry of after) if (!old.has(textOfEntry(entry))) writeEntry(draft, clientId, entry, true);
}

function textOfEntry({ list, position }: AccessEntry): string {
  return `${list},${position}`;
}

function writeEntry(draft: Overlay, clientId: ClientId, entry: AccessEntry, isPresent: boolean): void {
  const { keyId, counter } = entry;
  const key = accessIndexKey(clientId, textOfEntry(entry));
  if ((draft.get(key) !== undefined) === isPresent) return;
  const value = keyId === undefined ? emptyValue : encodeKeyId(keyId);
  draft.write(key, isPresent ? value : undefined);
  if (counter === undefined) return;
  const count = readAccessCount(draft, clientId, counter) + (isPresent ? 1 : -1);
  draft.write(countKey(clientId, counter), count === 0 ? undefined : encodeFields([count]));
}

function countKey(clientId: ClientId, counter: AccessCounter): Uint8Array {
  return accessIndexKey(clientId, `count,${counter}`);
}

/** True only if `isAccessIndexed`. @throws {DepositoError} `catalog-damaged` */
export function readAccessCount(view: CatalogView, clientId: ClientId, counter: AccessCounter): number {
  const value = view.get(countKey(clientId, counter));
  return value ? decodeFields(value, "catalog-damaged", `the count of ${counter}`, ([count]) => integerOf(count)) : 0;
}

/** @throws {DepositoError} `catalog-damaged` */
export function entryOfRow(list: AccessList, { key, value }: Row): AccessEntry {
  const keyId = Buffer.compare(value, emptyValue) === 0 ? undefined : decodeKeyId(value);
  return { list, position: textAfterClient(key).slice(list.length + 1), keyId };
}
