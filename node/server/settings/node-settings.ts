/** Reads the file of `deposito server --config`: a configuration file without the settings that the command derives. */

import { resolve } from "node:path";
import type { RepeatListener } from "../../config/repeated-settings.ts";
import { readJsonFile } from "../../config/settings-file.ts";
import { refusal } from "../refusal.ts";

export type SettingValues = Readonly<Record<string, unknown>>;

/** Settings as in a configuration file. They are validated together with the derived ones. */
export interface NodeSettings {
  readonly values: SettingValues;
  /** The absolute path of the file, if there is one. */
  readonly file: string | undefined;
}

/** What to use instead of each setting that the file must not contain. */
const derived: Readonly<Record<string, string>> = {
  cluster: "the first start names the cluster",
  nodes: "use --address, --console-address, --peer-address and --zone",
  join: "use --join",
  tls: "use --certs-dir",
  secret: "set DEPOSITO_SECRET",
  otherSecret: "set DEPOSITO_OTHER_SECRET",
  adminToken: "set DEPOSITO_ADMIN_TOKEN",
  otherAdminToken: "set DEPOSITO_OTHER_ADMIN_TOKEN",
};

/** @throws {DepositoError} `config-invalid` */
export function readNodeSettings(path: string | undefined, onRepeat?: RepeatListener): NodeSettings {
  if (path === undefined) return { values: {}, file: undefined };
  const values = readJsonFile(path, onRepeat);
  if (!isSection(values)) throw refusal(`${path} must contain an object, such as { "defaultReplicas": 3 }`);
  for (const [key, advice] of Object.entries(derived))
    if (key in values) throw refusal(`${path}: deposito server does not read ${key} from a file; ${advice}`);
  return { values, file: resolve(path) };
}

/** Lays `later` over `earlier`. Sections such as `s3` are merged, and other values replaced. */
export function mergeSettings(earlier: SettingValues, later: SettingValues): SettingValues {
  const merged = Object.entries(later).map(([key, value]) => {
    const previous = earlier[key];
    return [key, isSection(previous) && isSection(value) ? mergeSettings(previous, value) : value] as const;
  });
  return { ...earlier, ...Object.fromEntries(merged) };
}

/** `values` without the settings that `others` has, also within sections. */
export function withoutSettings(values: SettingValues, others: SettingValues): SettingValues {
  const kept = Object.entries(values).flatMap(([key, value]) => {
    const other = others[key];
    if (other === undefined) return [[key, value] as const];
    return isSection(value) && isSection(other) ? [[key, withoutSettings(value, other)] as const] : [];
  });
  return Object.fromEntries(kept);
}

function isSection(value: unknown): value is SettingValues {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}
