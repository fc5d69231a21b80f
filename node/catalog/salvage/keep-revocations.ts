/**
 * Keeps the restore of an earlier backup from bringing back access that was revoked later. The restored catalog is
 * compared with the catalog of a later backup, and access that differs is closed. Nothing is granted from the later
 * catalog, because its changes may be an intruder's work. An operator can open each item again.
 *
 *   in the later catalog                            in the restored one
 *   a key or a link is gone                         it is removed
 *   a client or a user is gone or disabled          it is disabled
 *   the rights, policies or groups of a key differ  it is disabled
 *   a secret differs, or the root key is another    nobody knows the secret
 *   a folder's public access or policy differs      it is private, and has the denials of both policies
 */

import { isDeepStrictEqual } from "node:util";
import type { LogIndex, Sha256 } from "../../base/ids.ts";
import type { Folder } from "../folders/folder.ts";
import { accessTo } from "../folders/public-access.ts";
import { readFolderRow } from "../folders/read-folders.ts";
import { putFolder } from "../folders/write-folders.ts";
import { maxPolicyBytes } from "../model/limits.ts";
import type { CatalogView, ClientRecord, Write } from "../model/types.ts";
import { type AccessKey, decodeAccessKey, publicIdOf, readAccessKey } from "../tables/access-keys.ts";
import { Draft } from "../tables/draft.ts";
import { readGroup } from "../tables/groups.ts";
import { type KeyRange, table } from "../tables/key-space.ts";
import { bucketTotalsKey, keyText, parseAccessKeyKey, parseBucketKey } from "../tables/keys.ts";
import { readPolicy } from "../tables/policies.ts";
import { clientOfRow, type Row, readClient } from "../tables/read-rows.ts";
import { denialsOf, withoutPublication } from "./close-access.ts";
import { tablesRange } from "./remains.ts";

export interface Revocation {
  readonly action: "removed" | "disabled" | "secret-ended" | "made-private";
  readonly kind: "client" | "user" | "key" | "root key" | "folder";
  readonly name: string;
}

/** The rows that `keepRevocations` reads or changes. They do not grow with the number of files. */
export const revocationRanges: readonly KeyRange[] = [
  tablesRange(table.members, table.keptPeriods),
  tablesRange(table.policySubject),
  tablesRange(table.accessIndex, table.bucketTotals),
];

interface Comparison {
  readonly restored: CatalogView;
  readonly later: CatalogView;
  readonly draft: Draft;
  /** The last entry of the restored catalog. */
  readonly index: LogIndex;
}

/**
 * Returns the writes that close access in the restored catalog, and a list of what they close. Pass each catalog's rows
 * in `revocationRanges`. The writes are in key order, and the same on every node.
 */
export function keepRevocations(
  restoredRows: readonly Row[],
  laterRows: readonly Row[],
  index: LogIndex,
): { readonly writes: readonly Write[]; readonly revocations: readonly Revocation[] } {
  const restored = viewOf(restoredRows);
  const both = { restored, later: viewOf(laterRows), draft: new Draft(restored), index };
  // Folders that have a row only in the later catalog are compared too, if their bucket is in the restored one. A later
  // `Deny` may have been the bucket's first setting.
  const newlyConfigured = laterRows.filter(({ key }) => {
    if (key[0] !== table.folder || restored.get(key) !== undefined) return false;
    const { clientId, bucket } = parseBucketKey(key);
    return restored.get(bucketTotalsKey(clientId, bucket)) !== undefined;
  });
  const revocations = [...restoredRows, ...newlyConfigured].flatMap((row) => {
    if (row.key[0] === table.client) return closeClient(both, clientOfRow(row));
    if (row.key[0] === table.accessKey) return closeKey(both, decodeAccessKey(parseAccessKeyKey(row.key), row.value));
    return row.key[0] === table.folder ? closeFolder(both, row) : [];
  });
  return { writes: both.draft.changes().toSorted((one, other) => Buffer.compare(one.key, other.key)), revocations };
}

function viewOf(rows: readonly Row[]): CatalogView {
  const values = new Map(rows.map(({ key, value }) => [keyText(key), value]));
  return { get: (key) => values.get(keyText(key)) };
}

function closeClient({ later, draft }: Comparison, client: ClientRecord): readonly Revocation[] {
  const now = readClient(later, client.clientId);
  const disables = client.isDisabled !== true && (now === undefined || now.isDisabled === true);
  const endsSecret = now !== undefined && now.secretHash !== client.secretHash;
  draft.putClient({ ...client, ...(disables && { isDisabled: true }), ...(endsSecret && unknownSecret(client)) });
  return listed({ kind: "client", name: client.clientId }, { disables, endsSecret });
}

function closeKey({ restored, later, draft }: Comparison, key: AccessKey): readonly Revocation[] {
  const now = readAccessKey(later, key.keyId);
  // A person who is missing from the later catalog is left alone. Such rows expire by themselves, and the identity
  // provider decides about the next sign-in.
  if (now === undefined && key.person !== undefined) return [];
  const subject = { kind: kindOf(key), name: key.person?.displayName ?? publicIdOf(key) };
  if (now === undefined && subject.kind === "key") {
    draft.removeAccessKey(key);
    return [{ ...subject, action: "removed" }];
  }
  // A root key that is gone later keeps its row, and loses only its secret. Without the row, the next root key would
  // get a new client.
  const endsSecret = now === undefined ? key.isRoot === true : now.secretHash !== key.secretHash;
  const isSame = now !== undefined && isDeepStrictEqual(termsOf(restored, key), termsOf(later, now));
  const disables = !isSame && key.isRoot !== true && key.isDisabled !== true;
  if (disables || endsSecret)
    draft.replaceAccessKey(key, {
      ...key,
      ...(disables && { isDisabled: true }),
      ...(endsSecret && unknownSecret(key)),
    });
  return listed(subject, { disables, endsSecret });
}

function kindOf({ isRoot, isUser }: AccessKey): Revocation["kind"] {
  if (isRoot === true) return "root key";
  return isUser === true ? "user" : "key";
}

/** What decides a key's rights. An added policy or group counts too, because it may have a `Deny`. */
function termsOf(view: CatalogView, key: AccessKey): unknown {
  const { clientId, rights, policyDocument, isAdministrator, isNotAdmin, isDisabled, policies = [] } = key;
  const groups = (key.groups ?? []).map((name) => readGroup(view, clientId, name));
  const attached = [...policies, ...groups.flatMap((group) => group?.policies ?? [])];
  return {
    own: [rights, policyDocument, isAdministrator, isNotAdmin, isDisabled],
    // A person's `endsAt` is not compared, because each sign-in changes it.
    endsAt: key.person === undefined ? key.endsAt : undefined,
    groups: [key.groups ?? [], groups.map((group) => group?.isDisabled)],
    policies: attached.map((name) => [name, readPolicy(view, clientId, name)?.document]),
  };
}

/** Replaces a secret with one that nobody knows: the new hash is the bitwise complement of the old hash. */
function unknownSecret({ secretHash }: Pick<AccessKey, "secretHash">): Pick<AccessKey, "secretHash" | "sealedSecret"> {
  const complement = Buffer.from(Buffer.from(secretHash, "hex").map((byte) => ~byte));
  return { secretHash: complement.toString("hex") as Sha256, sealedSecret: undefined };
}

function listed(
  subject: Omit<Revocation, "action">,
  { disables, endsSecret }: { readonly disables: boolean; readonly endsSecret: boolean },
): readonly Revocation[] {
  return [
    ...(disables ? [{ ...subject, action: "disabled" } as const] : []),
    ...(endsSecret ? [{ ...subject, action: "secret-ended" } as const] : []),
  ];
}

function closeFolder({ restored, later, draft, index }: Comparison, row: Row): readonly Revocation[] {
  const { clientId, bucket: prefix } = parseBucketKey(row.key);
  const folder = readFolderRow(restored, clientId, prefix) ?? { prefix };
  const now = readFolderRow(later, clientId, prefix) ?? { prefix };
  const publicIn = (view: CatalogView, each: Folder) => {
    const access = accessTo(view, clientId, each);
    return access && { ...access, indexPage: undefined, errorPage: undefined };
  };
  const isAsPublic =
    folder.publication === undefined || isDeepStrictEqual(publicIn(restored, folder), publicIn(later, now));
  if (isAsPublic && folder.policy === now.policy) return [];
  const policy = mergedDenials(folder.policy, now.policy);
  if (folder.publication === undefined && policy === folder.policy) return [];
  putFolder(draft, index, clientId, { ...withoutPublication(folder), policy });
  return [{ kind: "folder", name: prefix, action: "made-private" }];
}

/** One policy with the denials of both. If that would be too long, it has only the denials of `later`. */
function mergedDenials(earlier: string | undefined, later: string | undefined): string | undefined {
  const both = denialsOf(earlier, later);
  return Buffer.byteLength(both ?? "") <= maxPolicyBytes ? both : denialsOf(later);
}
