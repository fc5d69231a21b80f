/** Reads the settings of the OpenID provider from the environment, under deposito's or MinIO's names. */

import { settingsErrorMap } from "../../base/settings-errors.ts";
import { openidSchema } from "../../config/openid.ts";
import { refusal } from "../refusal.ts";
import { unquote } from "./addresses.ts";
import { mergeSettings, type SettingValues } from "./node-settings.ts";
import { readSecretVariable } from "./root-key.ts";
import { isOff, isOn, type Variables } from "./variables.ts";

const [ownPrefix, minioPrefix] = ["DEPOSITO_OPENID_", "MINIO_IDENTITY_OPENID_"];
export const isOpenidVariable = (name: string): boolean => name.startsWith(ownPrefix) || name.startsWith(minioPrefix);
export const openidSecretFileVariables = [ownPrefix, minioPrefix].map((prefix) => `${prefix}CLIENT_SECRET_FILE`);

const text = (value: string): string => value;
const list = (value: string): readonly string[] => value.match(/[^\s,]+/g) ?? [];
const onOrOff = (value: string): boolean | string => (isOn(value) || isOff(value) ? isOn(value) : value);

/** The setting of each name after the prefix, and how its value is read. */
const honoured: Readonly<Record<string, readonly [string, (value: string) => unknown]>> = {
  CONFIG_URL: ["configUrl", text],
  CLIENT_ID: ["clientId", text],
  DISPLAY_NAME: ["displayName", text],
  REDIRECT_URI: ["redirectUri", text],
  SCOPES: ["scopes", list],
  CLAIM_NAME: ["claimName", text],
  CLAIM_USERINFO: ["claimUserinfo", onOrOff],
  ROLE_POLICY: ["rolePolicy", list],
};
const accepted = /^(?:ENABLE|CLIENT_SECRET(?:_FILE)?|COMMENT|REDIRECT_URI_DYNAMIC)$/;
const isKnown = (suffix: string): boolean => suffix in honoured || accepted.test(suffix);

/** What to do instead of every other name. The first match counts. */
const advice: readonly (readonly [RegExp, string])[] = [
  [/^CLAIM_PREFIX(?:_|$)/, "put the claim's whole name in CLAIM_NAME"],
  [/^JWKS_URL$/, "give the provider's discovery document in CONFIG_URL"],
  [
    /^(?:VENDOR(?:_|$)|KEYCLOAK_)/,
    "deposito does not ask Keycloak who was removed. Unset this, and disable such people here too",
  ],
  [
    new RegExp(`^(?:${Object.keys(honoured).join("|")}|ENABLE|CLIENT_SECRET|COMMENT)_`),
    "deposito has one provider. Keep the variables of only one, with its CONFIG_URL, and connect others through it",
  ],
  [/^/, "deposito has no such setting. Correct the name, or unset it"],
];

/** Deposito's name counts if both are set. */
function reader(variables: Variables) {
  const nameOf = (suffix: string) => (ownPrefix + suffix in variables ? ownPrefix : minioPrefix) + suffix;
  const valueOf = (suffix: string) => unquote(variables[nameOf(suffix)] ?? "");
  return { nameOf, valueOf, names: Object.keys(variables).filter(isOpenidVariable).sort() };
}

const suffixOf = (name: string): string => name.slice(name.indexOf("OPENID_") + "OPENID_".length);

/**
 * MinIO's variables may end in a name for the provider, as in `CONFIG_URL_PRIMARY_IAM`. If that is the only provider,
 * its variables replace MinIO's without a name, which are `unused`: at MinIO they belong to another provider.
 */
function withoutProviderName(given: Variables): { variables: Variables; ending: string; unused: readonly string[] } {
  const { valueOf, names } = reader(given);
  const minioNames = names.filter((name) => name.startsWith(minioPrefix));
  const [ending, ...others] = minioNames
    .flatMap((name) => /^CONFIG_URL(_.+)$/.exec(suffixOf(name))?.[1] ?? [])
    .filter((each) => !isOff(valueOf(`ENABLE${each}`)));
  if (ending === undefined || others.length > 0 || valueOf("CONFIG_URL") !== "")
    return { variables: given, ending: "", unused: [] };
  const unused = minioNames.filter((name) => isKnown(suffixOf(name)) && suffixOf(name) !== "ENABLE");
  const entries = Object.entries(given).flatMap(([name, value]) => {
    if (unused.includes(name)) return [];
    const bare = name.slice(0, -ending.length);
    const isNamed = minioNames.includes(name) && name.endsWith(ending) && isKnown(suffixOf(bare));
    return [[isNamed ? bare : name, value] as const];
  });
  return { variables: Object.fromEntries(entries), ending, unused };
}

/** Whether the variables ask for no provider. They are then not checked, as in releases without single sign-on. */
function areSwitchedOff(variables: Variables, file: SettingValues): boolean {
  const { valueOf, names } = reader(variables);
  if (isOff(valueOf("ENABLE"))) return true;
  if (valueOf("CONFIG_URL") !== "" || file["openid"] !== undefined) return false;
  const switches = names.filter((name) => suffixOf(name).startsWith("ENABLE"));
  return (switches.length > 0 ? switches : names).every((name) => isOff(valueOf(suffixOf(name))));
}

export function openidWarnings(variables: Variables, file: SettingValues): readonly string[] {
  const names = reader(variables).names.filter((name) => suffixOf(name) !== "ENABLE");
  const { ending, unused } = withoutProviderName(variables);
  const [cause, ignored] = areSwitchedOff(variables, file)
    ? ["single sign-on is off", names]
    : [`the provider's variables end in ${ending}`, unused];
  return ignored.length === 0 ? [] : [`${cause}, so these variables have no effect: ${ignored.join(", ")}`];
}

/** Only deposito's name counts if both are set. @throws {DepositoError} `config-invalid` */
export function readOpenidSecret(variables: Variables): string | undefined {
  if (isOff(reader(variables).valueOf("ENABLE"))) return undefined;
  const read = (prefix: string) =>
    readSecretVariable(withoutProviderName(variables).variables, `${prefix}CLIENT_SECRET`);
  return read(ownPrefix) ?? read(minioPrefix);
}

/**
 * Returns the `openid` setting: that of the file, overridden by the variables. No message shows a value.
 * @throws {DepositoError} `config-invalid`
 */
export function readOpenidSettings(typed: Variables, file: SettingValues): SettingValues {
  if (areSwitchedOff(typed, file)) return file["openid"] === undefined ? {} : { openid: undefined };
  const { variables, ending } = withoutProviderName(typed);
  const { nameOf, valueOf, names } = reader(variables);
  const asTyped = (name: string) => (name.startsWith(minioPrefix) ? name + ending : name);
  const [, isDynamic] = ["ENABLE", "REDIRECT_URI_DYNAMIC"].map((suffix) => {
    const value = valueOf(suffix);
    if (value && !isOn(value) && !isOff(value)) throw refusal(`${asTyped(nameOf(suffix))} must be on or off`);
    return value ? isOn(value) : undefined;
  });
  // `ENABLE_NAME=off` switches off the variables that end in `_NAME`.
  const switchedOff = names
    .map(suffixOf)
    .filter((suffix) => suffix.startsWith("ENABLE_") && isOff(valueOf(suffix) ?? ""));
  const refused = new Map<string, string[]>();
  for (const name of names) {
    const suffix = suffixOf(name);
    if (isKnown(suffix)) continue;
    if (switchedOff.some((each) => suffix.endsWith(each.slice("ENABLE".length)))) continue;
    const [, instead = ""] = advice.find(([pattern]) => pattern.test(suffix)) ?? [];
    refused.set(instead, [...(refused.get(instead) ?? []), name]);
  }
  if (refused.size > 0) throw refusal([...refused].map(([instead, all]) => `${all.join(", ")}: ${instead}`).join(". "));

  const given: Record<string, unknown> = {};
  for (const [suffix, [setting, read]] of Object.entries(honoured)) {
    const value = valueOf(suffix);
    if (value) given[setting] = read(value);
  }
  const clientSecret = readOpenidSecret(variables);
  if (clientSecret !== undefined) given["clientSecret"] = unquote(clientSecret);
  if (Object.keys(given).length === 0) return {};
  // Without this setting, the callback follows the console's address.
  if (isDynamic === true) given["redirectUri"] = undefined;
  const { openid } = mergeSettings(file, { openid: given });
  const prefix = names.some((name) => name.startsWith(ownPrefix)) ? ownPrefix : minioPrefix;
  const problems = openidSchema.safeParse(openid, { error: settingsErrorMap }).error?.issues.flatMap((issue) => {
    const [suffix] = Object.entries(honoured).find(([, [setting]]) => setting === issue.path[0]) ?? [];
    // What is wrong only in the file is reported with the file's other problems.
    if (suffix === undefined) return [];
    return `${asTyped(nameOf(suffix) in variables ? nameOf(suffix) : prefix + suffix)}: ${issue.message}`;
  });
  if (problems?.length) throw refusal(problems.join("; "));
  return { openid };
}
