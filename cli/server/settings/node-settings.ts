/** Reads the file of `deposito server --config`: a configuration file without the settings that the command derives. */

import { resolve } from "node:path";
import { readJsonFile } from "../../../node/config/settings-file.ts";
import { refusal } from "../refusal.ts";

/** Settings as in a configuration file. They are validated together with the derived ones. */
export interface NodeSettings {
  readonly values: Readonly<Record<string, unknown>>;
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
export function readNodeSettings(path: string | undefined): NodeSettings {
  if (path === undefined) return { values: {}, file: undefined };
  const values = readJsonFile(path);
  if (typeof values !== "object" || values === null || Array.isArray(values))
    throw refusal(`${path} must contain an object, such as { "defaultReplicas": 3 }`);
  for (const [key, advice] of Object.entries(derived))
    if (key in values) throw refusal(`${path}: deposito server does not read ${key} from a file; ${advice}`);
  return { values: { ...values }, file: resolve(path) };
}
