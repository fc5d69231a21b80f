/** Gives each kind of document to the import and to a request. Both must store the same, or both refuse it. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { systemRandom } from "../../../node/base/random-source.ts";
import { applySettings, createBuckets } from "../../../node/minio-import/settings/settings.ts";
import { Envelopes } from "../../../node/s3-format/admin/envelope.ts";
import { startS3Server } from "../../api/s3/support/start-server.ts";
import { useCheapKeyDerivation } from "../../support/cheap-key-derivation.ts";
import { masterKey } from "../support/encrypted-files.ts";
import { root } from "../support/s3-port.ts";
import { account, bucket, documentOf, type Files, read, secret, volumeOf } from "./system-volume.ts";

useCheapKeyDerivation();

async function startStore() {
  const { cluster, s3 } = await startS3Server();
  const { service } = cluster.node(0);
  await service.webhooks.set({ name: "hook", url: "http://127.0.0.1/", clientId: cluster.client });
  return { cluster, s3, service, grant: cluster.grant };
}

type Store = Awaited<ReturnType<typeof startStore>>;
const [imported, requested] = [await startStore(), await startStore()];
const keyName = imported.service.clusterKeys.name ?? "";
const admin = "/minio/admin/v3";

/** How a document reaches the bucket, policy or account `name`, and how it is read back. */
interface Ways {
  readonly files: (name: string, document: string) => Files;
  readonly put: (store: Store, name: string, document: string) => Promise<{ readonly status: number }>;
  readonly get: (store: Store, name: string) => Promise<unknown>;
}

/** `NAME` in a path or a document stands for the name. */
function ofBucket(field: string, putPath: string, getPath = putPath): Ways {
  const headers = { "x-amz-bucket-object-lock-enabled": String(field === "ObjectLockConfigXML") };
  return {
    files: (name, document) => bucket(name, { [field]: document }),
    async put({ s3 }, name, body) {
      await s3.request("PUT", `/${name}`, { headers });
      return await s3.request("PUT", putPath.replace("NAME", name), { body });
    },
    async get({ s3 }, name) {
      const { status, text } = await s3.request("GET", getPath.replace("NAME", name));
      return status === 200 ? text : status;
    },
  };
}

const ofUser: Ways = {
  files: (name, document) => ({ [`config/iam/policies/${name}/policy.json`]: { Policy: JSON.parse(document) } }),
  put: ({ s3 }, name, body) => s3.request("PUT", `${admin}/add-canned-policy?name=${name}`, { body }),
  get: async ({ service, grant }, name) => (await service.policies.get(grant, name))?.document,
};

const ofAccount: Ways = {
  files: (name, document) => account(name, root.clientId, { own: JSON.parse(document), name }),
  async put({ s3, cluster }, name, document) {
    const fields = JSON.stringify({ accessKey: name, secretKey: secret, name, policy: JSON.parse(document) });
    const envelopes = new Envelopes({ clock: cluster.clock, random: systemRandom });
    const body = await envelopes.seal(Buffer.from(fields), { clientId: cluster.client, secret: cluster.secret });
    return await s3.request("PUT", `${admin}/add-service-account`, { body });
  },
  async get({ service, grant }, name) {
    const accounts = await Array.fromAsync(service.users.serviceAccounts(grant));
    return accounts.filter(({ key }) => key.label === name).map(({ key }) => key.policyDocument);
  },
};

/** Nests `content` in the elements of a path such as `A/B`. */
const xml = (path: string, content = "") =>
  path.split("/").reduceRight((inner, name) => `<${name}>${inner}</${name}>`, content);
const lifecycle = (filter: string, more = "") =>
  xml("LifecycleConfiguration", xml("Rule", xml("Status", "Enabled") + filter + xml("Expiration/Days", "30")) + more);
const versioning = (status: string, more = "") => xml("VersioningConfiguration", xml("Status", status) + more);
const lock = (state: string, period: string) =>
  xml(
    "ObjectLockConfiguration",
    xml("ObjectLockEnabled", state) + xml("Rule/DefaultRetention", xml("Mode", "GOVERNANCE") + period),
  );
const encryption = (algorithm: string, key = "") =>
  xml(
    "ServerSideEncryptionConfiguration/Rule/ApplyServerSideEncryptionByDefault",
    xml("SSEAlgorithm", algorithm) + xml("KMSMasterKeyID", key),
  );
const notification = (target: string) =>
  xml(
    "NotificationConfiguration/QueueConfiguration",
    xml("Queue", `arn:minio:sqs::${target}`) + xml("Event", "s3:ObjectCreated:*"),
  );
const policy = (fields: object = {}) => JSON.stringify(documentOf("NAME/*", fields));
const forEveryone = ["*", { AWS: "*" }, { AWS: ["*"] }].map((Principal) => policy({ Principal }));
const limiting = [{ Principal: { AWS: ["ana"] } }, { NotPrincipal: "*" }, { Conditions: {} }].map(policy);

const kinds: Readonly<Record<string, Ways & Record<"accepted" | "refused", readonly string[]>>> = {
  lifecycle: {
    ...ofBucket("LifecycleConfigXML", "/NAME?lifecycle"),
    accepted: [
      lifecycle(""),
      lifecycle(xml("Filter") + xml("Prefix", "tmp/")),
      lifecycle(xml("Filter/Prefix", "tmp/"), xml("ExpiryUpdatedAt", "2025-01-20T10:00:00Z")),
    ],
    refused: [
      ...["Filtre/Prefix", "filter/Prefix", "Filter/Prefx", "Filter/And/prefix", "Filter", "prefix", "Tag/Key"].map(
        (path) => lifecycle(xml(path, "tmp/")),
      ),
      lifecycle("", xml("Filter/Prefix", "tmp/")),
      lifecycle(xml("Prefix") + xml("Filter/Prefix", "tmp/")),
    ],
  },
  versioning: {
    ...ofBucket("VersioningConfigXML", "/NAME?versioning"),
    accepted: [versioning("Enabled", xml("ExcludeFolders", "false")), versioning("Suspended")],
    refused: [versioning("Enabled", xml("ExcludeFolders", "true"))],
  },
  lock: {
    ...ofBucket("ObjectLockConfigXML", "/NAME?object-lock"),
    accepted: [lock("Enabled", xml("Days", "1")), lock("Enabled", xml("Years", "1"))],
    refused: [lock("Disabled", xml("Days", "1")), lock("Enabled", "")],
  },
  encryption: {
    ...ofBucket("EncryptionConfigXML", "/NAME?encryption"),
    accepted: [encryption("AES256"), encryption("aws:kms"), encryption("aws:kms", `arn:aws:kms:${keyName}`)],
    refused: [encryption("AES256", keyName), encryption("aws:kms", "other")],
  },
  tags: {
    ...ofBucket("TaggingConfigXML", "/NAME?tagging"),
    accepted: [xml("Tagging/TagSet/Tag/Key", "team"), xml("Tagging/TagSet")],
    refused: [xml("Tagging/TagSet/Tag")],
  },
  quota: {
    ...ofBucket("QuotaConfigJSON", `${admin}/set-bucket-quota?bucket=NAME`, `${admin}/get-bucket-quota?bucket=NAME`),
    accepted: ['{"quota":9,"size":0,"quotatype":"hard"}', '{"quota":0}'],
    refused: ['{"quota":9,"quotatype":"fifo"}'],
  },
  notification: {
    ...ofBucket("NotificationConfigXML", "/NAME?notification"),
    accepted: [notification("hook:webhook"), xml("NotificationConfiguration")],
    refused: [notification("hook:kafka")],
  },
  "bucket-policy": { ...ofBucket("PolicyConfigJSON", "/NAME?policy"), accepted: forEveryone, refused: [policy()] },
  "user-policy": { ...ofUser, accepted: [policy(), ...forEveryone], refused: [...limiting, "{}"] },
  "key-policy": {
    ...ofAccount,
    accepted: ["{}", '{"Version":"","Statement":null}', policy(), ...forEveryone],
    refused: [...limiting, '{"Statment":[]}', '{"Version":"2012-10-17","Statement":[]}'],
  },
};

for (const [kind, { files, put, get, accepted, refused }] of Object.entries(kinds))
  test(`Import: a request accepts and refuses the same ${kind} documents`, async () => {
    for (const [index, template] of [...accepted, ...refused].entries()) {
      const name = `${kind}-${index}`;
      const document = template.replace("NAME", name);
      const volume = { ...volumeOf(files(name, document)), masterKey: { ...masterKey, name: keyName } };
      const { settings, reported } = await read(volume);
      const { status } = await put(requested, name, document);
      const isAccepted = accepted.includes(template);
      assert.deepEqual([reported.length === 0, status < 300], [isAccepted, isAccepted], document);
      if (!isAccepted) continue;
      for (const step of [createBuckets, applySettings]) await step(imported, settings);
      assert.deepEqual(await get(requested, name), await get(imported, name), document);
    }
  });
