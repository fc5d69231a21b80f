/** Builds grants for tests that call the service directly, without an API. */

import assert from "node:assert/strict";
import type { ClientId, Sha256 } from "../../node/base/ids.ts";
import type { SecretFingerprint } from "../../node/catalog/model/secret-fingerprint.ts";
import type { CatalogView, ClientRecord } from "../../node/catalog/model/types.ts";
import { clientKey, keyText } from "../../node/catalog/tables/keys.ts";
import { encodeClient } from "../../node/catalog/tables/row-codec.ts";
import { Grant } from "../../node/service/request/grant.ts";
import type { Service } from "../../node/service/service.ts";
import type { UploadHolder } from "../../node/storage/uploads/upload-holder.ts";

/**
 * A client's grant, as for a request that another node has authenticated. Without `provenBy`, the log checks no secret.
 */
export function grantOf(catalog: CatalogView, clientId: ClientId, provenBy?: SecretFingerprint): Grant {
  const grant = Grant.forwarded(catalog, clientId, provenBy, 0);
  assert.ok(grant, `no client ${clientId}`);
  return grant;
}

/** A grant for a client that need not be in any catalog. */
export function grantTo(client: Pick<ClientRecord, "clientId"> & Partial<ClientRecord>): Grant {
  const defaults = { label: undefined, files: 0, bytes: 0, replicaBytes: 0, createdAt: 0 };
  const record = { ...defaults, secretHash: "0".repeat(64) as Sha256, ...client };
  return grantOf(catalogWith(record), client.clientId);
}

/** A catalog that contains only this client. */
export function catalogWith(client: ClientRecord): CatalogView {
  const clientRowKey = keyText(clientKey(client.clientId));
  return { get: (key) => (keyText(key) === clientRowKey ? encodeClient(client) : undefined) };
}

/** A coordinator's upload operations, called with a client id instead of a grant. */
export function byClientId({ uploads }: Pick<Service, "uploads">, catalog: CatalogView): UploadHolder {
  const grantFor = (clientId: ClientId, provenBy?: SecretFingerprint) => grantOf(catalog, clientId, provenBy);
  return {
    create: async (info, signal, provenBy) => uploads.create(grantFor(info.clientId, provenBy), info, signal),
    status: async ({ clientId, uploadId }) => uploads.status(grantFor(clientId), uploadId),
    append: async ({ clientId, uploadId }, part) => uploads.append(grantFor(clientId, part.provenBy), uploadId, part),
    remove: async ({ clientId, uploadId }) => uploads.remove(grantFor(clientId), uploadId),
  };
}
