/**
 * Finds the policies that were stored before feature level 6. Their documents were translated into rights on folders,
 * and those rights still decide, although they can allow more than the document says. Newer policies have `isExact`.
 */

import type { ClientId } from "../../base/ids.ts";
import { parseBucketKey, policyRange } from "../../catalog/tables/keys.ts";
import { decodePolicy, readPolicy } from "../../catalog/tables/policies.ts";
import { rangePages } from "../../catalog/tables/range-pages.ts";
import type { ServiceOptions } from "../options.ts";

export interface TranslatedPolicy {
  readonly owner: ClientId;
  readonly name: string;
}

const policiesPerRead = 256;

/** No such policy is added any more. So only the first call scans, and later ones pass its result as `known`. */
export async function readTranslatedPolicies(
  replication: ServiceOptions["replication"],
  known: readonly TranslatedPolicy[] | undefined,
): Promise<readonly TranslatedPolicy[]> {
  const { catalog } = replication;
  const isStillTranslated = ({ owner, name }: TranslatedPolicy) => {
    const policy = readPolicy(catalog, owner, name);
    return policy !== undefined && policy.isExact !== true;
  };
  if (known !== undefined) return known.filter(isStillTranslated);
  const found: TranslatedPolicy[] = [];
  for await (const rows of rangePages(replication, policyRange(undefined), policiesPerRead))
    for (const { key } of rows.filter(({ value }) => decodePolicy(value).isExact !== true)) {
      const { clientId: owner, bucket: name } = parseBucketKey(key);
      found.push({ owner, name });
    }
  return found;
}
