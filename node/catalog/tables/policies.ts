/**
 * Encodes and reads a client's policies: IAM documents that are attached to users and groups. The log reads only their
 * `rights`.
 */

import type { ClientId } from "../../base/ids.ts";
import { DecodeCache } from "../codec/decode-cache.ts";
import { decodeFields, encodeFields, type Fields, flagOf, malformed, textOf } from "../codec/fields.ts";
import { choice, type Field, integer, repeated, rowOf, verbatim } from "../codec/layouts.ts";
import { fieldsWithExtrasOf } from "../codec/optional-fields.ts";
import { featureLevels } from "../model/level.ts";
import { maxPolicyBytes } from "../model/limits.ts";
import { maxNameBytes } from "../model/names.ts";
import { actions, allRights, type Right, type Rights } from "../model/rights.ts";
import type { CatalogView, WallMs } from "../model/types.ts";
import { policyKey } from "./keys.ts";

export interface StoredPolicy {
  readonly document: string;
  readonly rights: Rights;
  /** The document counts, and `rights` only sums it up. In a policy from before level 6 it is the other way round. */
  readonly isExact?: true | undefined;
  readonly updatedAt: WallMs;
  /** How many users have the policy. It can be removed only at 0. Not counted for a built-in name, which stays. */
  readonly userCount: number;
}

export const maxAttachedPolicies = 10;

/** What `isPolicyName` accepts, for error messages. A comma separates names in MinIO's admin calls. */
export const policyNameRule = `must have 1 to ${maxNameBytes} bytes, without commas, and without a space at either end`;

export function isPolicyName(text: string): boolean {
  return text !== "" && !/^ |,| $/.test(text) && text.isWellFormed() && Buffer.byteLength(text) <= maxNameBytes;
}

/** The lowest cluster level at which every node can read these names. */
export function levelOfPolicyNames(names: readonly string[]): number {
  return names.every((name) => /^[!-~]{1,128}$/.test(name)) ? featureLevels.users : featureLevels.freePolicyNames;
}

/** The policies that every client has, under the names that MinIO's users know. Each has a row only once it is redefined. */
export const builtInRights: ReadonlyMap<string, Rights> = new Map([
  ["consoleAdmin", allRights],
  ["readonly", [{ prefix: "", actions: ["get"] }]],
  ["readwrite", allRights],
  ["writeonly", [{ prefix: "", actions: ["add", "put"] }]],
]);

export const rightsField: Field<Rights> = repeated(
  rowOf<Right>({ prefix: verbatim((value) => textOf(value, maxNameBytes)), actions: repeated(choice(actions)) }),
);
export const policyDocumentField: Field<string> = verbatim((value) => textOf(value, maxPolicyBytes));
export const policyNameField: Field<string> = verbatim((value) => {
  if (typeof value !== "string" || !isPolicyName(value)) throw malformed("a policy's name", value);
  return value;
});

const row = rowOf<Omit<StoredPolicy, "isExact">>({
  document: policyDocumentField,
  rights: rightsField,
  updatedAt: integer,
  userCount: integer,
});
const decodeCache = new DecodeCache<StoredPolicy>();

/** Undefined for a built-in policy too, unless it is redefined. */
export function readPolicy(view: CatalogView, clientId: ClientId, name: string): StoredPolicy | undefined {
  const value = view.get(policyKey(clientId, name));
  return value && decodeCache.getOrDecode(value, () => decodePolicy(value));
}

/** The rights of a built-in or stored policy. Undefined if there is none with this name. */
export function readPolicyRights(view: CatalogView, clientId: ClientId, name: string): Rights | undefined {
  return readPolicy(view, clientId, name)?.rights ?? builtInRights.get(name);
}

export function encodePolicy(policy: StoredPolicy): Uint8Array {
  return encodeFields([...(row.write(policy) as Fields), ...(policy.isExact ? [true] : [])]);
}

/** @throws {DepositoError} `catalog-damaged` */
export function decodePolicy(value: Uint8Array): StoredPolicy {
  return decodeFields(value, "catalog-damaged", "a policy", (fields) => {
    const [document, rights, updatedAt, userCount, isExact] = fieldsWithExtrasOf(fields, 4);
    const policy = row.read([document, rights, updatedAt, userCount]);
    return isExact === undefined ? policy : { ...policy, isExact: flagOf(isExact) };
  });
}
