/**
 * The first step of `deposito server`: turns flags and environment into settings. It reads the files that they name,
 * but never touches a server directory.
 */

import type { MemoryLimit } from "../../base/memory-budgets.ts";
import type { CertificateFiles } from "../../config/certificate.ts";
import { secretVariables } from "../../config/config.ts";
import type { RepeatedSetting } from "../../config/repeated-settings.ts";
import { readNotifyVariable, type Target } from "../../service/notifications/target.ts";
import type { ServerFlags } from "../flags.ts";
import { type PeerList, readPeerList } from "../peer-list/peer-list.ts";
import { refusal } from "../refusal.ts";
import { type BindAddress, parseAdvertisedHost, parseBindAddress, unquote } from "./addresses.ts";
import { readBucketList, type WantedBucket } from "./bucket-list.ts";
import { readEncryptionSettings } from "./encryption-variables.ts";
import { readMemoryLimit } from "./memory-limit.ts";
import { translateMinioVariables } from "./minio-variables.ts";
import { mergeSettings, type NodeSettings, readNodeSettings, type SettingValues } from "./node-settings.ts";
import { openidWarnings, readOpenidSettings } from "./openid-variables.ts";
import { type RootKey, readRootKey } from "./root-key.ts";
import { readTls } from "./tls.ts";
import { readVariables, type Variables } from "./variables.ts";
import { readWebhookVariables, type WantedWebhook } from "./webhook-variables.ts";

/** Plain data, which survives JSON. It contains secrets. */
export interface ServerSettings {
  /** As typed, with ranges such as `{1...4}` not expanded. At least one. */
  readonly directories: readonly string[];
  /** Set if the arguments are URLs. `locateMachine` then puts in this machine's directories and addresses. */
  readonly peerList: PeerList | undefined;
  readonly s3: BindAddress;
  readonly api: BindAddress;
  readonly peer: BindAddress | undefined;
  readonly advertise: string | undefined;
  readonly machine: string | undefined;
  readonly zone: string | undefined;
  /** The token of an invitation, as given. */
  readonly join: string | undefined;
  readonly isExisting: boolean;
  readonly isSeparate: boolean;
  readonly acceptsUnsafeDisk: boolean;
  /** The kinds of problems that an import of MinIO's data may leave out, as given. */
  readonly importSkip: string | undefined;
  readonly tls: CertificateFiles | undefined;
  /** The PEM certificates in `certs/CAs`. */
  readonly authorities: readonly string[];
  readonly rootKey: RootKey | undefined;
  readonly buckets: readonly WantedBucket[];
  readonly notifyTargets: readonly Target[];
  readonly webhooks: readonly WantedWebhook[];
  /** The names of those whose variables are off or refused. */
  readonly switchedOffWebhooks: readonly string[];
  /** Set for a disk that starts after its machine has applied these two. */
  readonly areWebhooksApplied?: true;
  /** Why targets of events that the variables switch on are not among `webhooks`. */
  readonly webhookProblems: readonly string[];
  /** Those of `DEPOSITO_SECRET` and its kin that the environment sets. */
  readonly secrets: Variables;
  /** For the import, in which they override MinIO's stored webhooks. They hold tokens. */
  readonly webhookVariables: Variables;
  readonly node: NodeSettings;
  /** The part of `node` that `minio-variables.ts` gives. */
  readonly fromVariables: SettingValues;
  readonly output: "text" | "json" | "quiet";
  readonly hasMinioVariables: boolean;
  readonly logLevel: string;
  readonly isAnonymous: boolean;
  readonly repeatedSettings: readonly RepeatedSetting[];
  /** Undefined if there is none. The process of one of several disks is given its share. */
  readonly memoryLimit: MemoryLimit | undefined;
  /** What was given but has no effect. */
  readonly warnings: readonly string[];
}

/** @throws {DepositoError} `config-invalid` */
export function readServerSettings(
  operands: readonly string[],
  flags: ServerFlags,
  environment: NodeJS.ProcessEnv,
): ServerSettings {
  const repeatedSettings: RepeatedSetting[] = [];
  const onRepeat = (repeat: RepeatedSetting) => repeatedSettings.push(repeat);
  const variables = readVariables(environment, onRepeat);
  const minio = translateMinioVariables(variables);
  const { values, file } = readNodeSettings(flags.config, onRepeat);
  const { directories, warnings } = readDirectories(operands, variables);
  const tls = readTls(flags, variables, environment["HOME"]);
  const s3 = readAddress(["--address", flags.address], variables, ["MINIO_ADDRESS", "MINIO_API_PORT_NUMBER"], 9000);
  const peer = flags.peerAddress === undefined ? undefined : parseBindAddress(flags.peerAddress, "--peer-address", 0);
  const { webhooks, switchedOff: switchedOffWebhooks, problems: webhookProblems } = readWebhookVariables(variables);
  const rootKey = readRootKey(variables);
  const peerList = readPeerList(directories, { s3, peer, hasTls: tls.files !== undefined, rootKey }, variables);
  return {
    directories: peerList?.machines.find(({ port }) => port === s3.port)?.directories ?? directories,
    peerList,
    s3,
    api: readAddress(
      ["--console-address", flags.consoleAddress],
      variables,
      ["MINIO_CONSOLE_ADDRESS", "MINIO_CONSOLE_PORT_NUMBER"],
      s3.port === 0 ? 0 : 9001,
    ),
    peer,
    advertise: flags.advertise === undefined ? undefined : parseAdvertisedHost(flags.advertise),
    machine: flags.machine,
    zone: flags.zone,
    join: flags.join ?? variables["DEPOSITO_JOIN"],
    isExisting: flags.existing === true,
    isSeparate: flags.separate === true,
    acceptsUnsafeDisk: flags.acceptUnsafeDisk === true,
    importSkip: flags.importSkip ?? variables["DEPOSITO_IMPORT_SKIP"],
    tls: tls.files,
    authorities: tls.authorities,
    rootKey,
    buckets: readBucketList(variables),
    notifyTargets: readNotifyVariable(variables),
    webhooks,
    switchedOffWebhooks,
    webhookProblems,
    secrets: Object.fromEntries(Object.entries(variables).filter(([name]) => name in secretVariables)),
    webhookVariables: Object.fromEntries(
      Object.entries(variables).filter(([name]) => name.startsWith("MINIO_NOTIFY_WEBHOOK_")),
    ),
    node: {
      values: mergeSettings(values, {
        ...minio.values,
        ...readEncryptionSettings(variables),
        ...readOpenidSettings(variables, values),
      }),
      file,
    },
    fromVariables: minio.values,
    output: flags.quiet === true ? "quiet" : flags.json === true ? "json" : "text",
    hasMinioVariables: Object.keys(variables).some((name) => name.startsWith("MINIO_")),
    logLevel: variables["DEPOSITO_LOG_LEVEL"] ?? "warn",
    memoryLimit: readMemoryLimit(variables),
    isAnonymous: flags.anonymous === true,
    repeatedSettings,
    warnings: [...warnings, ...tls.warnings, ...minio.warnings, ...openidWarnings(variables, values)],
  };
}

/** The words of `MINIO_OPTS`, in which MinIO's systemd unit keeps the flags. */
export function minioOptions(environment: NodeJS.ProcessEnv): readonly string[] {
  const text = unquote(readVariables(environment)["MINIO_OPTS"] ?? "");
  return (text.match(/(?:[^\s"']|"[^"]*"|'[^']*')+/g) ?? []).map((word) => word.replace(/(["'])(.*?)\1/g, "$2"));
}

/** The flag takes precedence over MinIO's variable, and that over the port variable of Bitnami's image. */
function readAddress(
  [flag, text]: readonly [string, string | undefined],
  variables: Variables,
  [addressName, portName]: readonly [string, string],
  defaultPort: number,
): BindAddress {
  const { [addressName]: address, [portName]: port = String(defaultPort) } = variables;
  if (text !== undefined) return parseBindAddress(text, flag, 0);
  return address === undefined
    ? parseBindAddress(`:${unquote(port)}`, portName, 0)
    : parseBindAddress(address, addressName, 0);
}

function readDirectories(
  operands: readonly string[],
  variables: Variables,
): Pick<ServerSettings, "directories" | "warnings"> {
  const { MINIO_VOLUMES: volumes, MINIO_DATA_DIR: bitnami } = variables;
  const typed = operands.length === 0 && bitnami !== undefined ? [bitnami] : operands;
  // As in MinIO, the variable overrides the arguments, which may be only an image's default.
  const directories = unquote(volumes ?? "").match(/\S+/g) ?? typed;
  if (directories.length === 0 || directories.includes(""))
    throw refusal("name the directory for the data, as in: deposito server /data");
  const used = directories.join(" ");
  const warnings = [
    ...(operands.length > 0 && operands.join(" ") !== used
      ? [`MINIO_VOLUMES overrides the arguments: the data is in ${used}`]
      : []),
    ...(bitnami !== undefined && bitnami !== used ? [`MINIO_DATA_DIR has no effect: the data is in ${used}`] : []),
  ];
  return { directories: [...directories], warnings };
}
