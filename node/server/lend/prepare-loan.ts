/**
 * Makes the node's catalog agree with the loan: one bucket, the quota, and one key. The key is limited to the bucket, so
 * it cannot publish, lock, keep versions, set rules or make other keys.
 */

import { bucketExists, prefixOf } from "../../api/s3/exchange.ts";
import type { Service } from "../../service/service.ts";
import { type Loan, lentBucket } from "./loan.ts";

/** Idempotent. It runs before the ports open, so the borrower never sees an earlier quota or key. */
export async function prepareLoan(service: Service, { quotaBytes, keyId, secret }: Loan): Promise<void> {
  // The root key only creates the client. Nobody learns its secret.
  const { grant } = await service.ensureRootKey(undefined);
  if (grant.client.quotaBytes !== quotaBytes) await service.editClient(grant.clientId, { quotaBytes });
  const folder = prefixOf(lentBucket);
  if (!(await bucketExists({ service }, { grant, bucket: lentBucket })))
    await service.buckets.create(grant, folder, {});
  const keys = (await service.keys(grant)).filter(({ isRoot }) => isRoot !== true);
  for (const key of keys) if (key.keyId !== keyId) await service.removeKey(grant, key.keyId);
  if (keys.some((key) => key.keyId === keyId)) return;
  await service.addKey(
    grant,
    { label: "borrower", can: "write", folder, endsAt: undefined },
    { credentials: { clientId: keyId, secret } },
  );
}
