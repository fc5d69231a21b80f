/** Reports what was set with `mc admin config` and asks for protection, or changes what clients see. None is taken over. */

import { z } from "zod";
import type { Volume } from "../format/types.ts";
import type { ReportProblem } from "../problems.ts";
import { attempt, parseJson, readSystemFile } from "./system-files.ts";

/** By subsystem, and then by target. `_` is the default target. */
const configSchema = z.record(
  z.string(),
  z.record(z.string(), z.array(z.object({ key: z.string(), value: z.string() })).nullable()).nullable(),
);

/** `names` matches a subsystem and a key. An empty value is always harmless. */
const checks: readonly { readonly names: RegExp; readonly harmless?: RegExp; readonly reason: string }[] = [
  { names: /^identity_\w+ (?:server_addr|config_url|url)$/, reason: "deposito has no identity providers" },
  { names: /^policy_\w+ url$/, reason: "deposito asks no other service for authorization, so policies alone decide" },
  { names: /^etcd endpoints$/, reason: "the users and policies in etcd are not imported" },
  { names: /^audit_\w+ (?:endpoint|brokers)$/, reason: "deposito sends no audit events: set auditLog for --config" },
  { names: /^lambda_webhook endpoint$/, reason: "deposito does not transform objects" },
  { names: /^api root_access$/, harmless: /^(?:on|true)$/, reason: "deposito cannot disable the root key" },
  { names: /^api cors_allow_origin$/, harmless: /^\*$/, reason: "set MINIO_API_CORS_ALLOW_ORIGIN instead" },
  { names: /^api object_max_versions$/, harmless: /^\d{19}$/, reason: "deposito does not limit the versions of a key" },
  { names: /^(?:site region|region name)$/, harmless: /^us-east-1$/, reason: "set MINIO_SITE_REGION instead" },
  { names: /^browser hsts_seconds$/, harmless: /^0$/, reason: "set security headers in a proxy" },
  { names: /^storage_class standard$/, harmless: /^EC:0$/, reason: "set defaultReplicas for --config instead" },
];

export async function checkServerConfig(volume: Volume, report: ReportProblem): Promise<void> {
  const config = await attempt(report, "setting", "the server's configuration", async () => {
    const bytes = await readSystemFile(volume, "config/config.json");
    return bytes && parseJson(bytes, configSchema);
  });
  for (const [subsystem, targets] of Object.entries(config ?? {}))
    for (const [target, entries] of Object.entries(targets ?? {})) {
      if (entries === null || entries.some(({ key, value }) => key === "enable" && value === "off")) continue;
      for (const { key, value } of entries) {
        const check = checks.find(({ names }) => names.test(`${subsystem} ${key}`));
        if (check === undefined || value === "" || check.harmless?.test(value) === true) continue;
        const subject = `server setting ${subsystem}${target === "_" ? "" : `:${target}`} ${key}`;
        report({ kind: "setting", subject, reason: check.reason });
      }
    }
}
