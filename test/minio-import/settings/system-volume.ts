/** Builds MinIO's settings files in memory, and imports settings into a cluster. */

import type { TestContext } from "node:test";
import { pack } from "msgpackr";
import type { StoredObject, Volume } from "../../../node/minio-import/format/types.ts";
import type { Problem } from "../../../node/minio-import/problems.ts";
import { applySettings, createBuckets, readSettings } from "../../../node/minio-import/settings/settings.ts";
import type { Variables } from "../../../node/server/settings/variables.ts";
import { InProcessCluster } from "../../support/in-process-cluster.ts";
import { root } from "../support/s3-port.ts";

/** By path in `.minio.sys`. An object is stored as JSON, and null is a file whose `xl.meta` is damaged. */
export type Files = Readonly<Record<string, object | null>>;

export const secret = "a-secret-of-minio";
export const createdAt = Date.UTC(2023, 4, 5);

export function bucket(name: string, documents: Readonly<Record<string, string>> = {}): Files {
  const fields = Object.entries(documents).map(([field, text]) => [field, Buffer.from(text)]);
  const map = pack({ Created: new Date(createdAt), LockEnabled: false, ...Object.fromEntries(fields) });
  return { [`buckets/${name}/.metadata.bin`]: Buffer.concat([Buffer.from([1, 0, 1, 0]), map]) };
}

export function user(name: string, policies = "", fields: object = {}): Files {
  return {
    [`config/iam/users/${name}/identity.json`]: { credentials: { secretKey: secret, status: "on", ...fields } },
    [`config/iam/policydb/users/${name}.json`]: { policy: policies },
  };
}

export function group(name: string, policies: string, members: readonly string[], status = "enabled"): Files {
  return {
    [`config/iam/groups/${name}/members.json`]: { status, members },
    [`config/iam/policydb/groups/${name}.json`]: { policy: policies },
  };
}

export function documentOf(Resource: string, fields: object = {}): object {
  const statement = { Effect: "Allow", Action: ["s3:GetObject"], Resource: [`arn:aws:s3:::${Resource}`], ...fields };
  return { Version: "2012-10-17", Statement: [statement] };
}

export function policy(name: string, resource: string, fields: object = {}): Files {
  return { [`config/iam/policies/${name}/policy.json`]: { Version: 1, Policy: documentOf(resource, fields) } };
}

export function account(id: string, parent: string, { own, ...fields }: Readonly<Record<string, unknown>> = {}): Files {
  const encode = (json: unknown, encoding: BufferEncoding) => Buffer.from(JSON.stringify(json)).toString(encoding);
  const claims =
    own === undefined
      ? { parent, "sa-policy": "inherited-policy" }
      : { parent, "sa-policy": "embedded-policy", sessionPolicy: encode(own, "base64") };
  const credentials = { secretKey: secret, parentUser: parent, sessionToken: `x.${encode(claims, "base64url")}.x` };
  return { [`config/iam/service-accounts/${id}/identity.json`]: { credentials: { ...credentials, ...fields } } };
}

/** Lists its files in the order of `parts`. */
export function volumeOf(...parts: readonly Files[]): Volume {
  const files = new Map(parts.flatMap((part) => Object.entries(part)));
  const stored = (key: string, content: object): StoredObject => {
    const bytes = Buffer.isBuffer(content) ? content : Buffer.from(JSON.stringify(content));
    const read = async function* () {
      yield bytes;
    };
    const empty = { id: undefined, isMarker: false, modifiedAtMs: 0, headers: {}, internal: {}, parts: [] };
    return {
      bucket: ".minio.sys",
      key,
      versions: [{ ...empty, sizeBytes: bytes.length, unreadable: undefined, read }],
    };
  };
  return {
    disks: [],
    buckets: async () => [...files.keys()].flatMap((key) => /^buckets\/([^/]+)/.exec(key)?.[1] ?? []),
    async *objects(_, report, prefix = "") {
      for (const [key, content] of files) {
        if (!key.startsWith(prefix)) continue;
        if (content === null) report({ kind: "damaged", subject: key, reason: "its checksum is wrong" });
        else yield stored(key, content);
      }
    },
    async object(_, key) {
      const content = files.get(key);
      return content ? stored(key, content) : undefined;
    },
  };
}

const hookVariables: Variables = {
  MINIO_NOTIFY_WEBHOOK_ENABLE_hook: "on",
  MINIO_NOTIFY_WEBHOOK_ENDPOINT_hook: "http://127.0.0.1/",
};

/** `reported` has the kind and the subject of each problem. */
export async function read(volume: Volume, rootUser = root.clientId, webhookVariables = hookVariables) {
  const problems: Problem[] = [];
  const settings = await readSettings(volume, (problem) => problems.push(problem), { rootUser, webhookVariables });
  return { settings, problems, reported: problems.map(({ kind, subject }) => `${kind}: ${subject}`) };
}

/** Runs the import twice, as after a crash. */
export async function importSettings(t: TestContext, volume: Volume) {
  const { settings, ...rest } = await read(volume);
  const cluster = await InProcessCluster.start({ nodes: 1, clusterSecret: "the secret of the cluster" }, t);
  const { service } = cluster.node(0);
  const { grant } = await service.ensureRootKey({ id: root.clientId, secret: root.secret });
  for (const step of [createBuckets, applySettings, createBuckets, applySettings])
    await step({ service, grant }, settings);
  const rightsOf = async (clientId: string) => (await service.authenticate({ clientId, secret })).rights;
  return { ...rest, settings, service, grant, rightsOf };
}
