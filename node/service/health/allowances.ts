/** Reads what owners have allowed their programs, and what can therefore run out: quotas, and keys with an end. */

import type { ClientId } from "../../base/ids.ts";
import { decodeFolder } from "../../catalog/folders/folder.ts";
import type { CatalogReader } from "../../catalog/model/types.ts";
import {
  type AccessKey,
  decodeAccessKey,
  hasChangingRights,
  isFullAccess,
  publicIdOf,
} from "../../catalog/tables/access-keys.ts";
import { readBucketTotals } from "../../catalog/tables/bucket-totals.ts";
import {
  accessKeyRange,
  bucketRanges,
  clientRange,
  parseAccessKeyKey,
  parseBucketKey,
} from "../../catalog/tables/keys.ts";
import { rangePages } from "../../catalog/tables/range-pages.ts";
import { clientOfRow, type Row } from "../../catalog/tables/read-rows.ts";

export interface QuotaUse {
  readonly clientId: ClientId;
  /** Without the trailing `/`. Undefined for the client's own quota. */
  readonly bucket?: string;
  readonly quotaBytes: number;
  /** What counts towards the quota (`catalog/apply/quota.ts`), for the key that has the least room. */
  readonly usedBytes: number;
}

export interface EndingKey {
  readonly clientId: ClientId;
  readonly id: string;
  readonly createdAt: number;
  readonly usedAt: number;
  readonly endsAt: number;
}

export interface Allowances {
  readonly quotas: readonly QuotaUse[];
  /** Only keys that have been used. */
  readonly endingKeys: readonly EndingKey[];
  /** The clients that have a restricted key or a user. */
  readonly restrictedClients: readonly ClientId[];
  /** What it cost to read all this. */
  readonly rowCount: number;
}

export const noAllowances: Allowances = { quotas: [], endingKeys: [], restrictedClients: [], rowCount: 0 };

export async function readAllowances(catalog: CatalogReader, nowMs: number): Promise<Allowances> {
  const quotas: QuotaUse[] = [];
  let rowCount = 0;
  for await (const rows of rangePages({ catalog }, bucketRanges(undefined).folders)) {
    rowCount += rows.length;
    quotas.push(...rows.flatMap((row) => bucketQuotaOf(catalog, row) ?? []));
  }
  const endingKeys: EndingKey[] = [];
  const restricted = new Set<ClientId>();
  for await (const rows of rangePages({ catalog }, accessKeyRange(undefined))) {
    rowCount += rows.length;
    for (const key of rows.map((row) => decodeAccessKey(parseAccessKeyKey(row.key), row.value))) {
      const { clientId, createdAt, usedAt, endsAt } = key;
      if (key.isDisabled) continue;
      if (isRestrictedWriter(key) && (endsAt === undefined || nowMs < endsAt)) restricted.add(clientId);
      // A person's row is renewed by the next sign-in.
      if (endsAt !== undefined && usedAt !== undefined && key.person === undefined)
        endingKeys.push({ clientId, id: publicIdOf(key), createdAt, usedAt, endsAt });
    }
  }
  for await (const rows of rangePages({ catalog }, clientRange(undefined))) {
    rowCount += rows.length;
    for (const { clientId, quotaBytes, bytes, noncurrent, versionBytes = 0, isDisabled } of rows.map(clientOfRow)) {
      const historyBytes = restricted.has(clientId) ? (noncurrent?.bytes ?? 0) : versionBytes;
      if (isDisabled) restricted.delete(clientId);
      else if (quotaBytes !== undefined) quotas.push({ clientId, quotaBytes, usedBytes: bytes + historyBytes });
    }
  }
  return { quotas, endingKeys, restrictedClients: [...restricted], rowCount };
}

function isRestrictedWriter(key: AccessKey): boolean {
  return hasChangingRights(key) ? key.isAdministrator === undefined : key.can !== "read" && !isFullAccess(key);
}

function bucketQuotaOf(catalog: CatalogReader, { key, value }: Row): QuotaUse | undefined {
  const { clientId, bucket } = parseBucketKey(key);
  const quotaBytes = decodeFolder(bucket, value).settings?.quotaBytes;
  if (quotaBytes === undefined) return undefined;
  const { current, versions } = readBucketTotals(catalog, clientId, bucket);
  return { clientId, bucket: bucket.slice(0, -1), quotaBytes, usedBytes: current.bytes + versions.bytes };
}
