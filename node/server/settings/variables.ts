/** Collects the environment variables of `deposito server`, including those from `MINIO_CONFIG_ENV_FILE`. */

import { existsSync } from "node:fs";
import { isSettingVariable, type RepeatListener, repeatedVariables } from "../../config/repeated-settings.ts";
import { readTextFile } from "../../config/settings-file.ts";
import { refusal } from "../refusal.ts";
import { unquote } from "./addresses.ts";

/**
 * Variables by name. Empty ones are left out, because compose files pass an unset variable as an empty one. Only a
 * `DEPOSITO_OTHER_` variable may be empty.
 */
export type Variables = Readonly<Partial<Record<string, string>>>;

export const isOn = (value: string): boolean => /^(?:on|true|t|1|yes|enabled)$/i.test(value);
export const isOff = (value: string): boolean => /^(?:off|false|f|0|no|disabled)$/i.test(value);

/** The value that MinIO's image sets, whether or not the file exists. */
const defaultFile = "config.env";

/**
 * Returns the `DEPOSITO_` and `MINIO_` variables. As in MinIO, those in the file override the environment.
 * @throws {DepositoError} `config-invalid`
 */
export function readVariables(environment: NodeJS.ProcessEnv, onRepeat?: RepeatListener): Variables {
  const path = environment["MINIO_CONFIG_ENV_FILE"];
  const fromFile = !path || (path === defaultFile && !existsSync(path)) ? {} : readMinioFile(path, onRepeat);
  return Object.fromEntries(
    Object.entries({ ...environment, ...fromFile }).filter(
      // An empty DEPOSITO_OTHER_ variable has a meaning: it ends a rotation.
      ([name, value]) => isSettingVariable(name) && (value !== "" || name.startsWith("DEPOSITO_OTHER_")),
    ),
  );
}

/** Unlike in Node's environment files, a `#` inside a value is part of the value. */
function readMinioFile(path: string, onRepeat?: RepeatListener): Variables {
  const lines = readTextFile(path).split(/\r\n?|\n/);
  const assignments = lines.flatMap((line, index) => {
    if (/^\s*(?:#|$)/.test(line)) return [];
    const [, name, value = ""] = /^\s*(?:export\s+)?(\w+)=(.*)$/s.exec(line) ?? [];
    if (name === undefined) throw refusal(`${path}, line ${index + 1}: write NAME=value`);
    return [{ name, value: unquote(value), line: index + 1 }];
  });
  for (const repeat of repeatedVariables(path, assignments)) onRepeat?.(repeat);
  return Object.fromEntries(assignments.map(({ name, value }) => [name, value]));
}
