/** The catalog's one row of the settings that an operator makes for the whole store. */

import { DecodeCache } from "../codec/decode-cache.ts";
import { decodeFields, encodeFields } from "../codec/fields.ts";
import { choice, integer } from "../codec/layouts.ts";
import { type Definitions, OptionalFields, type OrNull, orNull } from "../codec/optional-fields.ts";
import { featureLevels } from "../model/level.ts";
import { type CatalogView, type ServerSealKind, serverSealKinds } from "../model/types.ts";
import { storeSettingsKey } from "./keys.ts";

export interface StoreSettings {
  /** As in `BucketSettings`, for the buckets that have no period of their own. Omitted means never. */
  readonly idleUploadsMs?: number | undefined;
  /** All new files are encrypted. A folder's rule may choose the other kind. */
  readonly encryption?: ServerSealKind | undefined;
}

/** An omitted setting is kept, and null removes it. */
export type StoreSettingsChange = OrNull<StoreSettings>;

/** Only a newly founded store gets these. One that is upgraded or restored keeps what it had. */
export const foundingSettings: StoreSettings = { idleUploadsMs: 7 * 86_400_000 };

const definitions: Definitions<StoreSettings> = {
  idleUploadsMs: { number: 1, level: featureLevels.bucketOptions, ...integer },
  encryption: { number: 20, level: featureLevels.encryption, ...choice(serverSealKinds) },
};
export const storeSettingFields = orNull(definitions);
const decodeCache = new DecodeCache<StoreSettings>();
const fields = new OptionalFields(definitions);

/** @throws {DepositoError} `catalog-damaged` */
export function readStoreSettings(view: CatalogView): StoreSettings {
  const value = view.get(storeSettingsKey);
  if (value === undefined) return {};
  return decodeCache.getOrDecode(value, () =>
    decodeFields(value, "catalog-damaged", "the store's settings", (list) => fields.readList(list)),
  );
}

export function encodeStoreSettings(settings: StoreSettings): Uint8Array {
  return encodeFields(fields.list(settings));
}
