/**
 * Reports what was set for the whole server and asks for protection, or changes what clients see.
 * Only webhooks are taken over. Tiers and other targets of events do nothing by themselves, so the buckets that use
 * them are reported instead.
 */

import { z } from "zod";
import { systemBucket } from "../format/disks.ts";
import type { Volume } from "../format/types.ts";
import type { ProblemKind, ReportProblem } from "../problems.ts";
import { attempt, parseJson, readSystemFile } from "./system-files.ts";

const targetsSchema = z.record(z.string(), z.array(z.object({ key: z.string(), value: z.string() })).nullable());
/** The settings of one subsystem, by target. `_` is the default target. */
export type Targets = z.infer<typeof targetsSchema>;
const configSchema = z.record(z.string(), targetsSchema.nullable());
const sitesSchema = z.object({ srState: z.object({ peers: z.record(z.string(), z.unknown()).nullish() }) });

/** `names` matches a subsystem and a key. An empty value is always harmless. */
const checks: readonly (readonly [kind: ProblemKind, names: RegExp, reason: string, harmless?: RegExp])[] = [
  [
    "identity-provider",
    /^identity_\w+ (?:server_addr|config_url|url)$/,
    "set an OpenID provider with the MINIO_IDENTITY_OPENID_ variables, and connect other directories through it",
  ],
  ["authorization", /^policy_\w+ url$/, "deposito asks no other service for authorization, so policies alone decide"],
  ["etcd", /^etcd endpoints$/, "the users and policies in etcd are not imported"],
  ["audit", /^audit_\w+ (?:endpoint|brokers)$/, "deposito sends no audit events: set auditLog for --config"],
  ["log-target", /^logger_webhook endpoint$/, "deposito sends its log nowhere: collect the output of its process"],
  ["lambda", /^lambda_webhook endpoint$/, "deposito does not transform objects"],
  ["root-access", /^api root_access$/, "deposito cannot disable the root key", /^(?:on|true)$/],
  ["cors", /^api cors_allow_origin$/, "set MINIO_API_CORS_ALLOW_ORIGIN instead", /^\*$/],
  ["max-versions", /^api object_max_versions$/, "deposito does not limit the versions of a key", /^\d{19}$/],
  ["upload-expiry", /^api stale_uploads_expiry$/, "set the period for each bucket after the import", /^24h(?:0m0s)?$/],
  ["region", /^(?:site region|region name)$/, "set MINIO_SITE_REGION instead", /^us-east-1$/],
  ["hsts", /^browser hsts_seconds$/, "set security headers in a proxy", /^0$/],
  ["parity", /^storage_class standard$/, "set defaultReplicas for --config instead", /^EC:0$/],
];
/** With either, MinIO gives the users on its own disks no rights. */
const otherUserStores: Readonly<Record<string, string>> = {
  "identity_ldap server_addr": "LDAP",
  "etcd endpoints": "etcd",
};

interface StoredConfig {
  /** The service that MinIO has taken its users from instead of its disks. */
  readonly userStore: string | undefined;
  readonly webhookTargets: Targets;
}

export async function readServerConfig(volume: Volume, report: ReportProblem): Promise<StoredConfig> {
  const config = await attempt(report, "config-file", "the server's configuration", () =>
    readJson(volume, "config/config.json", configSchema),
  );
  let userStore: string | undefined;
  for (const [subsystem, targets] of Object.entries(config ?? {}))
    for (const [target, entries] of Object.entries(targets ?? {})) {
      if (entries === null || entries.some(({ key, value }) => key === "enable" && value === "off")) continue;
      for (const { key, value } of entries) {
        const [kind, , reason = "", harmless] = checks.find(([, names]) => names.test(`${subsystem} ${key}`)) ?? [];
        if (kind === undefined || value === "" || harmless?.test(value) === true) continue;
        report({ kind, subject: `server setting ${subsystem}${target === "_" ? "" : `:${target}`} ${key}`, reason });
        userStore ??= otherUserStores[`${subsystem} ${key}`];
      }
    }
  await checkSites(volume, report);
  await checkBatchJobs(volume, report);
  return { userStore, webhookTargets: config?.["notify_webhook"] ?? {} };
}

async function checkSites(volume: Volume, report: ReportProblem): Promise<void> {
  const [kind, subject] = ["site-replication", "site replication"] as const;
  const state = await attempt(report, kind, subject, () =>
    readJson(volume, "config/site-replication/state.json", sitesSchema),
  );
  if (Object.keys(state?.srState.peers ?? {}).length > 0)
    report({ kind, subject, reason: "deposito cannot be a site: take this one out with mc admin replicate rm" });
}

/** MinIO deletes a job when it is done, and resumes the others at each start. It cannot resume an unreadable one. */
async function checkBatchJobs(volume: Volume, report: ReportProblem): Promise<void> {
  const reason = "it is unfinished, and deposito runs no batch jobs: let MinIO finish it, or run mc batch cancel";
  for await (const { key } of volume.objects(systemBucket, () => undefined, "batch-jobs/"))
    if (!key.startsWith("batch-jobs/reports/"))
      report({ kind: "batch-job", subject: `${systemBucket}/${key}`, reason });
}

async function readJson<Value>(volume: Volume, path: string, schema: z.ZodType<Value>): Promise<Value | undefined> {
  const bytes = await readSystemFile(volume, path);
  return bytes && parseJson(bytes, schema);
}
