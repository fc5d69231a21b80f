/** `mc admin prometheus generate`, which prints a scrape job. It signs the token itself, and calls no server. */

import { createHmac } from "node:crypto";
import { type Alias, targetOf } from "./aliases.ts";
import { type Call, type McCommands, McError } from "./command.ts";

const tokenLifetimeSeconds = 100 * 365 * 86_400;

const typesByVersion: ReadonlyMap<string, readonly string[]> = new Map([
  ["v2", ["cluster", "node", "bucket", "resource"]],
  ["v3", ["api", "audit", "cluster", "debug", "ilm", "logger", "notification", "replication", "scanner", "system"]],
]);

export const prometheusCommands: McCommands = {
  "admin prometheus generate": {
    usage: "ALIAS [METRIC_TYPE]",
    flags: { "api-version": { type: "string" }, public: { type: "boolean" } },
    run: printScrapeJob,
  },
};

function printScrapeJob(call: Call): void {
  const { alias } = targetOf(call);
  const [, type] = call.operands;
  const version = call.valueOf("api-version") ?? "v2";
  const types = typesByVersion.get(version);
  if (types === undefined) throw new McError("--api-version must be v2 or v3");
  if (type !== undefined && !types.includes(type))
    throw new McError(`the metric type must be one of ${types.join(", ")}`);
  const isDefault = type === undefined || (version === "v2" && type === "cluster");
  const jobName = isDefault ? "minio-job" : `minio-job-${type}`;
  const metricsPath =
    version === "v2" ? `/minio/v2/metrics/${type ?? "cluster"}` : `/minio/metrics/v3${isDefault ? "" : `/${type}`}`;
  const bearerToken = call.isSet("public") ? undefined : scrapeTokenOf(alias);
  const { protocol, host } = new URL(alias.url);
  const scheme = protocol.slice(0, -1);
  const lines = [
    "scrape_configs:",
    `- job_name: ${jobName}`,
    ...(bearerToken === undefined ? [] : [`  bearer_token: ${bearerToken}`]),
    `  metrics_path: ${metricsPath}`,
    `  scheme: ${scheme}`,
    "  static_configs:",
    `  - targets: ['${host}']`,
  ];
  call.print(lines, { jobName, bearerToken, metricsPath, scheme, staticConfigs: [{ targets: [host] }] });
}

export function scrapeTokenOf({ accessKey, secretKey }: Pick<Alias, "accessKey" | "secretKey">): string {
  if (accessKey === "") throw new McError("the alias has no key to make a token with: give it one, or add --public");
  const claims = { iss: "prometheus", sub: accessKey, exp: Math.floor(Date.now() / 1000) + tokenLifetimeSeconds };
  const signed = [{ alg: "HS512", typ: "JWT" }, claims]
    .map((part) => Buffer.from(JSON.stringify(part)).toString("base64url"))
    .join(".");
  return `${signed}.${createHmac("sha512", secretKey).update(signed).digest("base64url")}`;
}
