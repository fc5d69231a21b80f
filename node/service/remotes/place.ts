/** Refuses an address for a remote or a mirror if another remote or mirror of this cluster already uses that place. */

import { DepositoError } from "../../base/errors.ts";
import type { RemoteRecord } from "../../catalog/model/remote-types.ts";
import { isFolder, type RemoteCredentials } from "../../remote/types.ts";
import type { ServiceOptions } from "../options.ts";
import { listStores } from "./find-remote.ts";
import { inStep } from "./try-store.ts";
import type { RemotePlace } from "./types.ts";

/**
 * In a bucket, the prefixes must not overlap: a store at `a/` would take the objects of a store at `a/b/` for its own.
 * `self` is the store whose address is being changed, if any.
 * @throws {DepositoError} `remote-unusable` for an overlapping prefix; `name-taken` for a folder that is in use
 */
export async function refuseTakenPlace(
  { replication, remotes }: ServiceOptions,
  place: RemotePlace,
  credentials: RemoteCredentials,
  self?: RemoteRecord,
): Promise<void> {
  const others = listStores(replication.catalog).flatMap(({ record }) =>
    record.id !== self?.id && record.url === place.url ? [record] : [],
  );
  if (!isFolder(place)) {
    const other = others.find(
      ({ bucket, prefix }) =>
        bucket === place.bucket && (prefix.startsWith(place.prefix) || place.prefix.startsWith(prefix)),
    );
    if (other === undefined) return;
    throw new DepositoError(
      "remote-unusable",
      `this prefix overlaps that of the remote ${other.name}: choose another one`,
    );
  }
  // Two folders may have the same path, because an operator may mount several disks there in turn. So compare their
  // markers: the random id that identifies a folder, and serves as its secret key (`storage/system/folder-marker.ts`).
  // An equal marker means the same disk, as when somebody has forgotten to swap it, or a copy of that disk.
  const secrets = await remotes.secrets();
  const markerOf = ({ sealedCredentials }: RemoteRecord) => secrets.openCredentials(sealedCredentials).secretAccessKey;
  const same = await inStep("open the backup", async () =>
    others.find((each) => markerOf(each) === credentials.secretAccessKey),
  );
  if (same !== undefined)
    throw new DepositoError(
      "name-taken",
      `this folder is ${same.name} already: mount another disk. If it is a copy, first delete its subfolder .deposito-remote-…`,
    );
}
