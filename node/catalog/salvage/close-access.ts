/**
 * Ends all access to a salvaged catalog that may have lost a revocation or a denial. The owner gets back in by starting
 * the server with a root key in its environment, or with the admin token.
 */

import type { ClientId, LogIndex, Sha256 } from "../../base/ids.ts";
import { decodeFolder, encodeFolder, type Folder } from "../folders/folder.ts";
import { hasFeature } from "../model/level.ts";
import type { CatalogReader, ClientRecord } from "../model/types.ts";
import { encodeAccessKey, readRootKey } from "../tables/access-keys.ts";
import { asBuffer, table } from "../tables/key-space.ts";
import { accessKeyKey, policyKey, textAfterClient } from "../tables/keys.ts";
import { builtInRights, encodePolicy } from "../tables/policies.ts";
import { clientOfRow, readLevel } from "../tables/read-rows.ts";
import { encodeClient } from "../tables/row-codec.ts";
import { rowsIn, tablesRange, type WritableCatalog } from "./remains.ts";

export const accessRange = tablesRange(table.client, table.folder);

export interface Randomness {
  /** A hash of which nobody knows the secret. */
  readonly newHash: () => Sha256;
  readonly newId: () => ClientId;
}

/** The label of a client whose own row is lost. */
export const salvagedLabel = "salvaged";

const noRights = { document: '{"Version":"2012-10-17","Statement":[]}', rights: [], updatedAt: 0, userCount: 0 };

/** Whether a policy reads the tags of files, so that an outdated tag can give access. */
export async function dependsOnTags(catalog: CatalogReader): Promise<boolean> {
  for await (const { value } of rowsIn(catalog, accessRange))
    if (/ExistingObjectTag|\\u00/i.test(asBuffer(value).toString("latin1"))) return true;
  return false;
}

/** Leaves the derived rows as they are, so the caller must rebuild the catalog. */
export async function closeAccess(catalog: WritableCatalog, index: LogIndex, random: Randomness): Promise<void> {
  const level = readLevel(catalog);
  const rootClientId = readRootKey(catalog)?.clientId ?? (await likelyRootClient(catalog))?.clientId;
  for (const removed of [table.accessKey, table.policy, table.group])
    for await (const { key } of rowsIn(catalog, tablesRange(removed))) await catalog.write([{ key, value: undefined }]);
  for await (const row of rowsIn(catalog, tablesRange(table.client))) {
    const client: ClientRecord = {
      ...clientOfRow(row),
      secretHash: random.newHash(),
      sealedSecret: undefined,
      // Each earlier epoch took a log entry, so none has reached this number.
      ...(hasFeature(level, "users") && { sessionEpoch: index }),
      ...(hasFeature(level, "temporaryKeys") && { linkEpoch: index }),
    };
    // A person from an identity provider needs no row to get a built-in policy.
    const names = hasFeature(level, "people") ? [...builtInRights.keys()] : [];
    const policies = names.map((name) => ({ key: policyKey(client.clientId, name), value: encodePolicy(noRights) }));
    await catalog.write([{ key: row.key, value: encodeClient(client) }, ...policies]);
  }
  for await (const { key, value } of rowsIn(catalog, tablesRange(table.folder))) {
    const folder = decodeFolder(textAfterClient(key), value);
    await catalog.write([
      { key, value: encodeFolder({ ...withoutPublication(folder), policy: denialsOf(folder.policy) }) },
    ]);
  }
  if (rootClientId === undefined) return;
  // Without a root key to replace, the next one would get a new client, which has no files.
  const identity = { keyId: random.newId(), clientId: rootClientId, secretHash: random.newHash(), label: "root" };
  const value = encodeAccessKey({
    ...identity,
    isRoot: true,
    can: "write",
    folder: "",
    endsAt: undefined,
    createdAt: 0,
  });
  await catalog.write([{ key: accessKeyKey(identity.keyId), value }]);
}

/** A wrong guess gives nothing away, because an operator may issue a secret for any client. */
async function likelyRootClient(catalog: CatalogReader): Promise<ClientRecord | undefined> {
  let largest: ClientRecord | undefined;
  for await (const row of rowsIn(catalog, tablesRange(table.client))) {
    const client = clientOfRow(row);
    if (client.label === "root" && client.isDisabled !== true) return client;
    if (client.label === salvagedLabel && client.files >= (largest?.files ?? 0)) largest = client;
  }
  return largest;
}

export function withoutPublication(folder: Folder): Folder {
  return { ...folder, publication: undefined, aclEpoch: undefined, subfolderEpochs: undefined };
}

/** One bucket policy with only the `Deny` statements of all `policies`; undefined if they have none. */
export function denialsOf(...policies: readonly (string | undefined)[]): string | undefined {
  const documents = policies.flatMap((text) =>
    text === undefined ? [] : (JSON.parse(text) as { readonly Statement?: unknown }),
  );
  const statements = documents.flatMap(({ Statement = [] }) => Statement) as readonly { readonly Effect?: string }[];
  const denials = new Map(
    statements.filter(({ Effect }) => Effect === "Deny").map((each) => [JSON.stringify(each), each]),
  );
  return denials.size === 0 ? undefined : JSON.stringify({ ...documents.at(-1), Statement: [...denials.values()] });
}
