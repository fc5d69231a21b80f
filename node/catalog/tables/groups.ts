/**
 * Encodes and reads a client's groups, which give their policies to their members. A user's row names its groups
 * (`AccessKey.groups`), so a request reads only the groups of its own user.
 */
import type { ClientId } from "../../base/ids.ts";
import { DecodeCache } from "../codec/decode-cache.ts";
import { decodeFields, encodeFields, type Fields, malformed } from "../codec/fields.ts";
import { bool, type Field, integer, repeated, rowOf, verbatim } from "../codec/layouts.ts";
import type { CatalogView, WallMs } from "../model/types.ts";
import { groupKey } from "./keys.ts";
import { policyNameField } from "./policies.ts";

export interface StoredGroup {
  /** Sorted. */
  readonly policies: readonly string[];
  /** The members of a disabled group have no rights at all. */
  readonly isDisabled: boolean;
  /** The group can be removed only at 0. */
  readonly memberCount: number;
  readonly updatedAt: WallMs;
}

export const maxGroupsOfUser = 10;

/** What `isGroupName` accepts, for error messages. A name must fit in a list with commas, and in a URL's path. */
export const groupNameRule =
  "must have 1 to 128 characters without commas, slashes or control characters, must not begin or end with a space, and must not be . or ..";

export function isGroupName(text: string): boolean {
  return /^(?! |\.\.?$)[^,/\p{Cc}\p{Cs}]{1,128}(?<! )$/u.test(text);
}

export const groupNameField: Field<string> = verbatim((value) => {
  if (typeof value !== "string" || !isGroupName(value)) throw malformed("a group's name", value);
  return value;
});

const row = rowOf<StoredGroup>({
  policies: repeated(policyNameField),
  isDisabled: bool,
  memberCount: integer,
  updatedAt: integer,
});
const decodeCache = new DecodeCache<StoredGroup>();

export function readGroup(view: CatalogView, clientId: ClientId, name: string): StoredGroup | undefined {
  const value = view.get(groupKey(clientId, name));
  return value && decodeCache.getOrDecode(value, () => decodeGroup(value));
}

/** @throws {DepositoError} `catalog-damaged` */
export function decodeGroup(value: Uint8Array): StoredGroup {
  return decodeFields(value, "catalog-damaged", "a group", row.read);
}

export function encodeGroup(group: StoredGroup): Uint8Array {
  return encodeFields(row.write(group) as Fields);
}
