/** Finds the server and the key of an alias, in `MC_HOST_name` or in the file that MinIO's client also uses. */

import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fieldsOf, isJsonObject, parseJson } from "../../node/base/json.ts";
import { isSystemError } from "../errors/describe-error.ts";
import { writePrivateFile } from "../profile/private-file.ts";
import { type Call, McError } from "./command.ts";

/** Requests are anonymous if its keys are empty. */
export type Alias = Readonly<Record<"url" | "accessKey" | "secretKey" | "api" | "path", string>>;

/** An operand of the form `ALIAS/BUCKET/KEY`. Parts that it lacks are empty. */
export interface Target {
  readonly alias: Alias;
  readonly bucket: string;
  readonly key: string;
}

export function aliasFile({ configDir }: Call): string {
  return join(configDir, "config.json");
}

export function savedAliases(call: Call): Map<string, Alias> {
  const file = aliasFile(call);
  if (!existsSync(file)) return new Map();
  // Checked without zod, because health checks run `mc ready`.
  const invalid = () =>
    new McError(`${file} is not an alias file of version 10: remove it, or choose another --config-dir`);
  const { version, aliases } = fieldsOf(parseJson(readFileSync(file, "utf8")));
  if (version !== "10" || !isJsonObject(aliases)) throw invalid();
  const text = (value: unknown): string => {
    if (typeof value !== "string") throw invalid();
    return value;
  };
  const aliasOf = (json: unknown): Alias => {
    const { url, accessKey, secretKey, api = "s3v4", path = "auto", ...others } = fieldsOf(json);
    const keys = { accessKey: text(accessKey), secretKey: text(secretKey) };
    return { url: text(url), ...keys, api: text(api), path: text(path), ...others };
  };
  return new Map(Object.entries(aliases).map(([name, json]) => [name, aliasOf(json)]));
}

export function saveAliases(call: Call, aliases: ReadonlyMap<string, Alias>): void {
  const json = { version: "10", aliases: Object.fromEntries(aliases) };
  try {
    writePrivateFile(aliasFile(call), `${JSON.stringify(json, undefined, "\t")}\n`);
  } catch (error) {
    if (!isSystemError(error)) throw error;
    throw new McError(
      `cannot write ${aliasFile(call)} (${error.code}): set MC_CONFIG_DIR to a writable folder, ` +
        "or define the alias without a file: MC_HOST_name=http://ACCESS_KEY:SECRET_KEY@HOST:PORT",
    );
  }
}

export function findAlias(call: Call, name: string): Alias | undefined {
  const variable = process.env[`MC_HOST_${name}`];
  if (!variable) return savedAliases(call).get(name);
  // The keys are not percent-encoded, and a secret may contain `/` and `@`.
  const [, scheme = "", accessKey = "", secretKey = "", host = ""] =
    /^(https?:\/\/)(?:([^:]*):(.*)@)?([^@]*)$/s.exec(variable) ?? [];
  return { url: parseUrl(scheme + host, `MC_HOST_${name}`), accessKey, secretKey, api: "s3v4", path: "auto" };
}

/** Returns the URL without a final slash. */
export function parseUrl(text: string, what: string): string {
  const url = URL.parse(text);
  if (url !== null && /^https?:$/.test(url.protocol) && url.href === `${url.origin}/`) return text.replace(/\/$/, "");
  throw new McError(`${what} must name a server as http://HOST:PORT or https://HOST:PORT, without a path`);
}

export function targetOf(call: Call, operand = call.operands[0] ?? ""): Target {
  const [name = "", bucket = "", ...key] = operand.split("/");
  const alias = findAlias(call, name);
  if (alias === undefined)
    throw new McError(
      `there is no alias \`${name}\`, and this mc does not work on local folders: ` +
        "run mc alias set NAME URL ACCESS_KEY SECRET_KEY, or list buckets in the server's DEPOSITO_BUCKETS",
    );
  if (bucket === "" && key.length > 0) throw new McError(`the bucket's name in \`${operand}\` is empty`);
  return { alias, bucket, key: key.join("/") };
}

/** Like `targetOf`, for an operand that must name a bucket. */
export function bucketOf(call: Call, operand = call.operands[0] ?? "", { mayHaveKey = false } = {}): Target {
  const target = targetOf(call, operand);
  if (target.bucket !== "" && (mayHaveKey || target.key === "")) return target;
  throw new McError(`\`${operand}\` is not a bucket: write ALIAS/BUCKET`);
}
