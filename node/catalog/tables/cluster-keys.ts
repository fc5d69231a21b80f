/** The catalog's one row of the cluster's encryption keys. It holds them only wrapped, by keys of the operator. */

import { DecodeCache } from "../codec/decode-cache.ts";
import { decodeFields, encodeFields, malformed, textOf } from "../codec/fields.ts";
import { integer, type Layout, repeated, rowOf, verbatim } from "../codec/layouts.ts";
import { keyIdBytes } from "../model/seal.ts";
import type { CatalogView } from "../model/types.ts";
import { clusterKeysKey } from "./keys.ts";

/** Names an operator's key without revealing it. */
export interface OperatorKeyLabel {
  readonly name: string;
  readonly fingerprint: string;
}

/** A key of the cluster, encrypted with one key of the operator. */
export interface Wrap extends OperatorKeyLabel {
  readonly sealed: Buffer;
}

export interface WrappedKey {
  /** The `keyId` in the seals of its files. */
  readonly id: string;
  /** Oldest first. There are several during a rotation. */
  readonly wraps: readonly Wrap[];
}

export interface ClusterKeysRow {
  /** Counts the changes. It is 0 while there is no row. */
  readonly revision: number;
  /** The last one encrypts new files. There are earlier ones only if an operator's key was lost. */
  readonly keys: readonly WrappedKey[];
}

export const maxKeyNameLength = 128;

const hexId = verbatim((value) => textOf(value, 2 * keyIdBytes));
const bytes = verbatim<Buffer>((value) => {
  if (!Buffer.isBuffer(value)) throw malformed("bytes", value);
  return Buffer.from(value);
});
const wrap = rowOf<Wrap>({
  name: verbatim((value) => textOf(value, maxKeyNameLength)),
  fingerprint: hexId,
  sealed: bytes,
});

export const clusterKeysFields: Layout<ClusterKeysRow> = {
  revision: integer,
  keys: repeated(rowOf<WrappedKey>({ id: hexId, wraps: repeated(wrap) })),
};
const row = rowOf(clusterKeysFields);
const decodeCache = new DecodeCache<ClusterKeysRow>();
const noRow: ClusterKeysRow = { revision: 0, keys: [] };

/** @throws {DepositoError} `catalog-damaged` */
export function readClusterKeys(view: CatalogView): ClusterKeysRow {
  const value = view.get(clusterKeysKey);
  if (value === undefined) return noRow;
  return decodeCache.getOrDecode(value, () =>
    decodeFields(value, "catalog-damaged", "the encryption keys", ([fields]) => row.read(fields)),
  );
}

/** The ids of the earlier keys that none of the operator's present keys opens. */
export function lostKeyIds({ keys }: ClusterKeysRow): ReadonlySet<string> {
  const present = new Set(keys.at(-1)?.wraps.map(({ fingerprint }) => fingerprint));
  const lost = keys.filter(({ wraps }) => !wraps.some(({ fingerprint }) => present.has(fingerprint)));
  return new Set(lost.map(({ id }) => id));
}

export function encodeClusterKeys(keys: ClusterKeysRow): Uint8Array {
  return encodeFields([row.write(keys)]);
}
