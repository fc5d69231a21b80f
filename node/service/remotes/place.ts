/** Keeps two stores out of one place. */

import { DepositoError } from "../../base/errors.ts";
import type { RemoteRecord } from "../../catalog/model/remote-types.ts";
import { isFolder, type RemoteCredentials } from "../../remote/types.ts";
import type { ServiceOptions } from "../options.ts";
import { listStores } from "./find-remote.ts";
import { inStep } from "./try-store.ts";
import type { RemotePlace } from "./types.ts";

/** One store's prefix would list the objects of the other as its own. */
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
  // Disks may take turns at one path, so only the marker shows that somebody has forgotten to swap them.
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
