/** Converts a catalog to the first release's format, for upgrade tests. */

import { encodeFields } from "../../node/catalog/codec/fields.ts";
import { uuidToBytes } from "../../node/catalog/codec/uuid-bytes.ts";
import { DigestAccumulator } from "../../node/catalog/tables/digest.ts";
import { blobRange, isMetaKey, taskKey } from "../../node/catalog/tables/keys.ts";
import { metaWrite, readMeta } from "../../node/catalog/tables/meta.ts";
import { blobOfRow, type Row } from "../../node/catalog/tables/read-rows.ts";

/** All rows of a catalog as the first release wrote them: one for each replica, and a meta row without a format. */
export function rowsOfFirstFormat(present: readonly Row[]): readonly Row[] {
  const { from, before } = blobRange(undefined);
  const isBlob = ({ key }: Row) => Buffer.compare(from, key) <= 0 && Buffer.compare(key, before) < 0;
  const rows = present.flatMap((row) => (isBlob(row) ? presentRows(row) : row));
  const digest = new DigestAccumulator();
  const others = rows.filter(({ key, value }) => digest.add(key, value));
  const meta = readMeta({ get: () => present.find((row) => isMetaKey(row.key))?.value });
  const { key, value = new Uint8Array() } = metaWrite({ ...meta, digest: digest.value, format: 1 });
  return [...others, { key, value }].toSorted((one, other) => Buffer.compare(one.key, other.key));
}

function presentRows(row: Row): readonly Row[] {
  const { blob, clientId, name, present } = blobOfRow(row);
  const fields = [blob.sizeBytes, Buffer.from(blob.sha256, "hex"), uuidToBytes(clientId), name, 0];
  return present.map((node) => ({ key: taskKey(node, blob.blobId), value: encodeFields(fields) }));
}
