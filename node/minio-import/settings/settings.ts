/**
 * Takes over everything but the objects. `readSettings` decides what is kept, with the parsers and limits of the S3 and
 * admin routes, so that the service refuses nothing later. What it leaves out never gives access or shortens a period.
 */

import { hasCode } from "../../base/errors.ts";
import type { BucketSettings } from "../../catalog/folders/folder.ts";
import type { PublicName } from "../../catalog/model/names.ts";
import { prefixOf } from "../../catalog/model/object-names.ts";
import type { Variables } from "../../server/settings/variables.ts";
import type { WantedWebhook } from "../../server/settings/webhook-variables.ts";
import { documentAllowing } from "../../service/access/policies.ts";
import { expiryInPast } from "../../service/access/service-accounts.ts";
import { withConfiguration } from "../../service/folders/lifecycle/folder-rules.ts";
import type { Grant } from "../../service/request/grant.ts";
import type { Service } from "../../service/service.ts";
import type { Volume } from "../format/types.ts";
import type { ReportProblem } from "../problems.ts";
import { warnOfAddressConditions } from "./address-conditions.ts";
import { type Bucket, readBuckets } from "./read-buckets.ts";
import { readServerConfig } from "./read-server-config.ts";
import { type Identities, readIdentities } from "./read-users.ts";
import { readWebhooks, reportWebhooks } from "./read-webhooks.ts";
import { warnOfLostVersions } from "./version-rights.ts";

/** Plain data that depends only on MinIO's settings and on the server's variables. It holds secrets, so never log it. */
export interface Settings extends Identities {
  readonly buckets: readonly Bucket[];
  readonly webhooks: readonly WantedWebhook[];
}

interface Context {
  readonly service: Service;
  /** The root key's. */
  readonly grant: Grant;
}

/** What MinIO does in every bucket, so that programs rely on it without having configured it. */
const minioBehaviour: BucketSettings = {
  // Many programs send `x-amz-acl: public-read` with every upload, and MinIO has ignored it.
  blocks: ["IgnorePublicAcls"],
  hasMinioKeys: true,
  idleUploadsMs: 86_400_000,
};

/**
 * MinIO has no files for these, and the built-in policies of the same names allow more. Its `GetObject` also reads
 * versions.
 */
const minioPolicies = {
  readonly: ["s3:GetBucketLocation", "s3:GetObject", "s3:GetObjectVersion"],
  writeonly: ["s3:PutObject"],
};

/** Reports all that it leaves out. `rootUser` is the name that the root key will have, unless that is generated. */
export async function readSettings(
  volume: Volume,
  report: ReportProblem,
  { rootUser, webhookVariables }: { readonly rootUser: string | undefined; readonly webhookVariables: Variables },
): Promise<Settings> {
  const { userStore, webhookTargets } = await readServerConfig(volume, report);
  const webhooks = readWebhooks(webhookTargets, webhookVariables);
  const buckets = await readBuckets(volume, report, webhooks.names);
  reportWebhooks(webhooks, buckets, report);
  const identities = await readIdentities(volume, report, rootUser, userStore);
  warnOfAddressConditions(buckets, identities, report);
  warnOfLostVersions(buckets, identities, report);
  return { buckets, webhooks: webhooks.imported, ...identities };
}

/** Creates the buckets with what their versions need, and with nothing that would lock or expire them. Idempotent. */
export async function createBuckets({ service, grant }: Context, { buckets }: Settings): Promise<void> {
  for (const { name, createdAt, tags, s3Versions, hasLocks } of buckets) {
    const settings = { ...minioBehaviour, ...(tags && { tags }) };
    await service.buckets.create(grant, prefixOf(name), { createdAt, settings });
    // An earlier release may have begun the import, and made the bucket without these.
    if (service.buckets.settings(grant, prefixOf(name)).hasMinioKeys !== true)
      await service.buckets.set(grant, prefixOf(name), minioBehaviour);
    if (s3Versions !== undefined)
      await service.rules.set(grant, prefixOf(name), { s3Versions, ...(hasLocks && { hasLocks }) });
  }
}

/** Sets the rest, once the objects are in. Idempotent. */
export async function applySettings(context: Context, settings: Settings): Promise<void> {
  const { service, grant } = context;
  await addIdentities(context, settings);
  for (const webhook of settings.webhooks) await service.webhooks.set(webhook);
  for (const { name, publication, retention, encryption, quotaBytes, subscriptions } of settings.buckets) {
    if (publication)
      await service.publications.set(grant, prefixOf(name), { name: name as PublicName, ...publication });
    if (retention) await service.rules.set(grant, prefixOf(name), { retention });
    // Not earlier, because the versions from before this setting stay plain.
    if (encryption) await service.rules.set(grant, prefixOf(name), { encryption });
    if (quotaBytes !== undefined) await service.buckets.set(grant, prefixOf(name), { quotaBytes });
    if (subscriptions?.length) await service.buckets.set(grant, prefixOf(name), { subscriptions });
  }
  // Last, because objects begin to expire.
  for (const { name, lifecycle } of settings.buckets) {
    const bucket = prefixOf(name);
    if (lifecycle)
      await service.rules.replace(grant, bucket, (rules) => withConfiguration(rules, bucket, lifecycle), {
        isLifecycle: true,
      });
  }
}

/** A log entry is limited in size, and a group is not. */
const membersPerCommand = 1000;

async function addIdentities({ service, grant }: Context, identities: Identities): Promise<void> {
  for (const policy of identities.policies) await service.policies.set(grant, policy);
  // After the others, because these would count against their limit.
  for (const [name, actions] of Object.entries(minioPolicies))
    if (!identities.policies.some((policy) => policy.name === name))
      await service.policies.set(grant, { name, document: documentAllowing(actions) });
  // One command creates each key whole, so one that exists is from an interrupted run.
  for (const user of identities.users) if (!service.isKnownId(user.name)) await service.users.add(grant, user);
  for (const { name, members, ...group } of identities.groups)
    for (let from = 0; from === 0 || from < members.length; from += membersPerCommand)
      await service.groups.set(grant, name, { ...group, addMembers: members.slice(from, from + membersPerCommand) });
  for (const { parent = grant.clientId, ...account } of identities.serviceAccounts) {
    if (service.isKnownId(account.id)) continue;
    await service.users.addServiceAccount(grant, { ...account, parent }).catch((error: unknown) => {
      // MinIO deletes an expired account too.
      if (!hasCode(error, "invalid-body") || error.message !== expiryInPast) throw error;
    });
  }
}
