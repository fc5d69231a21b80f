/**
 * The first step of `deposito server`: turns flags and environment into settings. It reads the files that they name,
 * but never touches a server directory.
 */

import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { type CertificateFiles, readCertificate } from "../../../node/config/certificate.ts";
import { secretVariables } from "../../../node/config/config.ts";
import type { ServerFlags } from "../command.ts";
import { refusal } from "../refusal.ts";
import { type BindAddress, parseAdvertisedHost, parseBindAddress, unquote } from "./addresses.ts";
import { readBucketList, type WantedBucket } from "./bucket-list.ts";
import { type NodeSettings, readNodeSettings } from "./node-settings.ts";
import { type RootKey, readRootKey } from "./root-key.ts";
import { readVariables, type Variables } from "./variables.ts";

/** Plain data, which survives JSON. It contains secrets. */
export interface ServerSettings {
  /** As typed, with ranges such as `{1...4}` not expanded. At least one. */
  readonly directories: readonly string[];
  readonly s3: BindAddress;
  readonly api: BindAddress;
  readonly peer: BindAddress | undefined;
  readonly advertise: string | undefined;
  readonly machine: string | undefined;
  readonly zone: string | undefined;
  /** The token of an invitation, as given. */
  readonly join: string | undefined;
  readonly tls: CertificateFiles | undefined;
  readonly rootKey: RootKey | undefined;
  readonly buckets: readonly WantedBucket[];
  /** Those of `DEPOSITO_SECRET` and its kin that the environment sets. */
  readonly secrets: Variables;
  readonly node: NodeSettings;
  readonly output: "text" | "json" | "quiet";
  readonly logLevel: string;
  readonly isAnonymous: boolean;
  /** What was given but has no effect. */
  readonly warnings: readonly string[];
}

/** @throws {DepositoError} `config-invalid` */
export function readServerSettings(
  operands: readonly string[],
  flags: ServerFlags,
  environment: NodeJS.ProcessEnv,
): ServerSettings {
  const variables = readVariables(environment);
  const address = (flag: string, text: string | undefined, variable: string): BindAddress | undefined => {
    if (text !== undefined) return parseBindAddress(text, flag);
    return variables[variable] === undefined ? undefined : parseBindAddress(variables[variable], variable);
  };
  return {
    directories: readDirectories(operands, variables),
    s3: address("--address", flags.address, "MINIO_ADDRESS") ?? { host: undefined, port: 9000 },
    api: address("--console-address", flags.consoleAddress, "MINIO_CONSOLE_ADDRESS") ?? { host: undefined, port: 9001 },
    peer: flags.peerAddress === undefined ? undefined : parseBindAddress(flags.peerAddress, "--peer-address"),
    advertise: flags.advertise === undefined ? undefined : parseAdvertisedHost(flags.advertise),
    machine: flags.machine,
    zone: flags.zone,
    join: flags.join ?? variables["DEPOSITO_JOIN"],
    tls: readTls(flags),
    rootKey: readRootKey(variables),
    buckets: readBucketList(variables),
    secrets: Object.fromEntries(Object.entries(variables).filter(([name]) => name in secretVariables)),
    node: readNodeSettings(flags.config),
    output: flags.quiet === true ? "quiet" : flags.json === true ? "json" : "text",
    logLevel: variables["DEPOSITO_LOG_LEVEL"] ?? "warn",
    isAnonymous: flags.anonymous === true,
    warnings: [],
  };
}

function readDirectories(operands: readonly string[], variables: Variables): readonly string[] {
  const directories = operands.length > 0 ? operands : (unquote(variables["MINIO_VOLUMES"] ?? "").match(/\S+/g) ?? []);
  if (directories.length === 0 || directories.includes(""))
    throw refusal("name the directory for the data, as in: deposito server /data");
  const url = directories.find((text) => /^["']?https?:\/\//i.test(text));
  if (url !== undefined)
    throw refusal(
      `${url} is a URL, and MinIO's distributed mode is not supported: start the first machine with deposito server DIR, ` +
        "and run deposito invite there to get the command for each further machine",
    );
  return directories;
}

/** MinIO serves plain HTTP if the files are missing. Here, asking for TLS yields TLS or an error. */
function readTls({ certsDir, configDir }: ServerFlags): CertificateFiles | undefined {
  const filesIn = (folder: string) => ({
    certificate: resolve(folder, "public.crt"),
    key: resolve(folder, "private.key"),
  });
  // The certificates are all that MinIO still reads from --config-dir, and they are optional there.
  const implied = configDir === undefined ? undefined : filesIn(join(unquote(configDir), "certs"));
  const files = certsDir === undefined ? implied : filesIn(unquote(certsDir));
  if (files === undefined || (files === implied && !existsSync(files.certificate))) return undefined;
  const missing = [files.certificate, files.key].find((path) => !existsSync(path));
  if (missing !== undefined)
    throw refusal(
      `${missing} does not exist: TLS needs public.crt and private.key. To serve plain HTTP, omit --certs-dir`,
    );
  readCertificate(files);
  return files;
}
