/**
 * `deposito check-config`: validates a configuration file without starting a node, and reports what the nodes would do,
 * with warnings about likely mistakes.
 */

import { existsSync, statSync } from "node:fs";
import { dirname } from "node:path";
import { counted } from "../../client/display/counted.ts";
import { durationText } from "../../client/display/format.ts";
import { shellQuote } from "../../client/display/shell-quote.ts";
import { sizeText } from "../../client/display/sizes.ts";
import { formatAddress, isLoopback } from "../base/addresses.ts";
import { DepositoError } from "../base/errors.ts";
import { createLogger } from "../base/telemetry/logger.ts";
import { type CertificateFiles, readCertificate } from "../config/certificate.ts";
import { type Config, type NodeConfig, readConfig, secretVariables, startupWarnings } from "../config/config.ts";
import { encryptionKeysOf } from "../config/encryption-key.ts";
import { advertisedAddress, listenAddress, type PortSettings } from "../config/port-settings.ts";
import { type RepeatListener, repeatWarning } from "../config/repeated-settings.ts";
import { fileSecrets } from "../config/settings-file.ts";
import { labelText, OperatorKey } from "../encryption/operator-key.ts";
import { readEncryptionSettings } from "./settings/encryption-variables.ts";
import { readMemoryLimit } from "./settings/memory-limit.ts";
import { readRootKey } from "./settings/root-key.ts";
import { readVariables } from "./settings/variables.ts";

export interface CheckOptions {
  readonly config: string;
  /** The node to describe. Default: all nodes. */
  readonly node?: string;
  readonly secrets?: string;
}

/** The result of checking a configuration. */
export interface ConfigReport {
  /** What the nodes would do. Empty if they would refuse to start. */
  readonly plan: readonly string[];
  /** Settings that are valid but probably unintended. */
  readonly warnings: readonly string[];
  /** Why the nodes would not start. */
  readonly problems: readonly string[];
}

/** Reads a configuration as `deposito serve` does, without starting anything. */
export function checkConfig(options: CheckOptions, environment: NodeJS.ProcessEnv): ConfigReport {
  const problems: string[] = [];
  const repeats: string[] = [];
  const onRepeat: RepeatListener = (repeat) => repeats.push(repeatWarning(repeat));
  const attempt = <T>(read: () => T): T | undefined => {
    try {
      return read();
    } catch (error) {
      if (!(error instanceof DepositoError)) throw error;
      problems.push(error.message);
      return undefined;
    }
  };
  const { config: path, node, secrets } = options;
  attempt(() => createLogger({}, environment["DEPOSITO_LOG_LEVEL"]));
  const fromFile = attempt(() => fileSecrets(secrets, onRepeat)) ?? {};
  const variables = { ...fromFile, ...environment };
  const memoryWarning = attempt(() => readMemoryLimit(variables))?.warning;
  const read = attempt(() => readConfig(path, variables, readEncryptionSettings(variables), onRepeat));
  const rootKey = describeRootKey(variables, onRepeat);
  if (read !== undefined && "problems" in read) problems.push(...read.problems);
  if (read === undefined || "problems" in read) return { plan: [], warnings: repeats, problems };
  const { config } = read;
  const nodes = config.nodes.filter(({ id }) => node === undefined || id === node);
  if (nodes.length === 0) problems.push(`node ${node} does not exist; the configured nodes are ${idsOf(config.nodes)}`);
  const certificate = attempt(() => describeCertificate(config.tls)) ?? [];
  if (problems.length > 0) return { plan: [], warnings: repeats, problems };
  const files = new Set<string>();
  const sources = Object.entries(secretVariables).map(([variable, setting]) => {
    if (config[setting] === undefined) return `${setting}: none`;
    if (environment[variable] !== undefined) return `${setting}: found in ${variable}`;
    const file = secrets !== undefined && fromFile[variable] !== undefined ? secrets : path;
    files.add(file);
    return `${setting}: found in ${file}`;
  });
  const keys = encryptionKeysOf(config).map((key) => labelText(new OperatorKey(key)));
  if (keys.length > 0) sources.push(`encryption key: ${keys.join(", and also ")}`);
  return {
    plan: [...describeCluster(config), ...certificate, ...sources, ...rootKey.plan, ...nodes.flatMap(describeNode)],
    warnings: [
      ...repeats,
      ...(memoryWarning === undefined ? [] : [memoryWarning]),
      ...findWarnings(config),
      ...rootKey.warnings,
      ...Array.from(files).flatMap(warnIfReadableByOthers),
    ],
    problems,
  };
}

/** Faulty variables are no problem, because the node starts without them. */
function describeRootKey(environment: NodeJS.ProcessEnv, onRepeat: RepeatListener): Omit<ConfigReport, "problems"> {
  try {
    const key = readRootKey(readVariables(environment, onRepeat));
    return { plan: key === undefined ? [] : [`root key: ${key.id}`], warnings: [] };
  } catch (error) {
    if (!(error instanceof DepositoError)) throw error;
    return { plan: [], warnings: [`root key: not applied, because ${error.message}`] };
  }
}

function describeCluster({
  cluster,
  nodes,
  defaultReplicas,
  keepVersionsDays,
  registration,
  limits,
  repair,
  auditLog,
}: Config): readonly string[] {
  const voters = nodes.filter(({ role }) => role === "voter");
  const majority = Math.floor(voters.length / 2) + 1;
  return [
    nodes.some(({ role }) => role === "auto")
      ? `cluster ${cluster}: chooses its voters, and serves while a majority of them are running`
      : `cluster ${cluster}: serves while ${majority} of ${idsOf(voters)} are running`,
    `new files: ${counted(defaultReplicas, "replica")}, up to ${sizeText(limits.maxFileBytes, "en")}`,
    `new clients: ${keepVersionsDays === 0 ? "replaced and deleted files are not kept" : `can restore replaced and deleted files for ${keepVersionsDays} days`}`,
    `registration: ${registration === "open" ? "anyone who reaches a node" : "operators only"}`,
    `a full disk: accepts no new data below ${sizeText(limits.minFreeBytes, "en")} of free space`,
    `an unreachable node: its replicas are rebuilt on other nodes after ${durationText(repair.graceMs / 1000)}`,
    `audit log: ${auditLog === undefined ? "off" : `written to ${auditLog}`}`,
  ];
}

function describeNode({ id, role, zone, machine, api, s3, peer, dataDir }: NodeConfig): readonly string[] {
  const addresses = { clients: api, S3: s3, "other nodes": peer };
  return [
    `node ${id}: ${role} in zone ${zone}${machine === undefined ? "" : ` on machine ${machine}`}`,
    ...Object.entries(addresses).map(
      ([who, address]) => `  ${who}: ${address === undefined ? "none" : describePort(address)}`,
    ),
    `  data: ${dataDir}${existsSync(dataDir) ? "" : ", created on the first start"}`,
  ];
}

function describePort(port: PortSettings): string {
  const advertised = formatAddress(advertisedAddress(port));
  const listening = formatAddress(listenAddress(port));
  return advertised === listening ? listening : `${advertised}, listening on ${listening}`;
}

/** Describes the certificate on this machine. Other machines may have different files. */
function describeCertificate(files: CertificateFiles | undefined): readonly string[] {
  if (files === undefined) return ["clients: HTTP without TLS"];
  const { expiresAt } = readCertificate(files);
  return [`clients: TLS; the certificate in ${files.certificate} expires at ${expiresAt.toISOString()}`];
}

function findWarnings(config: Config): readonly string[] {
  const { nodes, defaultReplicas, auditLog } = config;
  const warnings: string[] = [];
  const voters = nodes.filter(({ role }) => role === "voter").length;
  if (voters % 2 === 0 && !nodes.some(({ role }) => role === "auto"))
    warnings.push(
      `nodes: ${voters} voters tolerate no more failures than ${voters - 1}; add one, or make one "storage"`,
    );
  if (defaultReplicas > nodes.length)
    warnings.push(
      `defaultReplicas: ${defaultReplicas} replicas need as many nodes, but the cluster has ${nodes.length}`,
    );
  if (auditLog !== undefined && !existsSync(dirname(auditLog)))
    warnings.push(`auditLog: the folder ${dirname(auditLog)} does not exist on this machine; audit lines will be lost`);
  for (const node of nodes)
    warnings.push(...startupWarnings(config, node).map((advice) => `nodes: ${node.id}: ${advice}`));
  const local = nodes.filter(({ peer }) => isLoopback(peer.host));
  if (local.length > 0 && local.length < nodes.length)
    warnings.push(`nodes: other machines cannot reach ${idsOf(local)} at a loopback address; use a reachable address`);
  return warnings;
}

/** Returns a warning if other accounts on this machine can read a file that contains secrets. */
function warnIfReadableByOthers(path: string): readonly string[] {
  if ((statSync(path).mode & 0o044) === 0) return [];
  return [`${path}: other accounts on this machine can read its secrets; run chmod 600 ${shellQuote(path)}`];
}

function idsOf(nodes: readonly NodeConfig[]): string {
  return nodes.map(({ id }) => id).join(", ");
}
