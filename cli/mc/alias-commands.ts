/** `mc alias`, and its older name `mc config host`. */

import { type Alias, aliasFile, parseUrl, saveAliases, savedAliases } from "./aliases.ts";
import { type Call, ignoring, type McCommand, type McCommands, McError } from "./command.ts";
import { readKeys } from "./keys.ts";
import { notS3, readXml } from "./requests.ts";

const set: McCommand = {
  usage: "ALIAS URL [ACCESS_KEY] [SECRET_KEY]",
  flags: { api: { type: "string" }, path: { type: "string" } },
  run: (call) => setAlias(call, call.valueOf("api")),
};

export const aliasCommands: McCommands = {
  "alias set": set,
  "alias ls": { usage: "[ALIAS]", run: listAliases },
  "alias rm": { usage: "ALIAS", run: removeAlias },
  "config host add": {
    ...set,
    usage: `${set.usage} [API]`,
    run: (call) => setAlias(call, call.valueOf("api") ?? call.operands[4]),
  },
  "config host ls": { usage: "[ALIAS]", run: listAliases },
  "config host rm": { usage: "ALIAS", run: removeAlias },
};

async function setAlias(call: Call, api: string | undefined): Promise<void> {
  const [given = "", url = "", ...keys] = call.operands;
  const name = given.replace(/\/$/, "");
  const path = call.valueOf("path") ?? "auto";
  // These errors repeat no operand: after a missing or a split one, any of them may hold the secret.
  if (!/^[a-z][\w-]*$/i.test(name))
    throw new McError("the alias must start with a letter, and have only letters, digits, - and _");
  if (api !== undefined && api.toLowerCase() !== "s3v4")
    throw new McError("the API must be S3v4: --api S3v2 is not supported");
  if (!/^(?:auto|on)$/i.test(path)) throw new McError(`--path ${path} is not supported: use auto or on`);
  const alias = { url: parseUrl(url, "the URL"), ...(await readKeys(keys)), api: api ?? "s3v4", path };
  // Jobs repeat this command until the server is up. MinIO's client contacts the server only to choose the API.
  if (api === undefined) await probe(call, alias);
  saveAliases(call, savedAliases(call).set(name, alias));
  call.print(`Added \`${name}\` successfully.`, fieldsOf(name, alias));
}

/** Succeeds for every valid key, whatever its rights. */
async function probe(call: Call, alias: Alias): Promise<void> {
  const target = { alias, bucket: "probe-of-mc-alias", key: "" };
  const root = await readXml(call, target, { location: "" }).catch(ignoring("NoSuchBucket", "AccessDenied"));
  if (root !== undefined && root.name !== "LocationConstraint") throw notS3(target);
}

function listAliases(call: Call): void {
  const [only] = call.operands;
  const aliases = [...savedAliases(call)].filter(([name]) => only === undefined || name === only);
  if (only !== undefined && aliases.length === 0) throw noSuchAlias(only);
  const src = aliasFile(call);
  for (const [name, alias] of aliases) {
    const { url, accessKey, secretKey, api, path } = alias;
    const rows = Object.entries({
      URL: url,
      AccessKey: accessKey,
      SecretKey: secretKey,
      API: api,
      Path: path,
      Src: src,
    });
    const lines = rows.map(([label, value]) => `  ${label.padEnd(9)} : ${value}`);
    call.print([name, ...lines], { ...fieldsOf(name, alias), src });
  }
}

function removeAlias(call: Call): void {
  const [name = ""] = call.operands;
  const aliases = savedAliases(call);
  if (!aliases.delete(name)) throw noSuchAlias(name);
  saveAliases(call, aliases);
  call.print(`Removed \`${name}\` successfully.`, { alias: name, URL: "" });
}

function fieldsOf(alias: string, { url, accessKey, secretKey, api, path }: Alias): object {
  return { alias, URL: url, accessKey, secretKey, api, path };
}

function noSuchAlias(name: string): McError {
  return new McError(`no alias \`${name}\` is saved: mc alias ls lists them`);
}
