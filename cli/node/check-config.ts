import { existsSync, statSync } from "node:fs";
import { dirname } from "node:path";
import { formatAddress } from "../../node/base/addresses.ts";
import { DepositoError } from "../../node/base/errors.ts";
import { createLogger } from "../../node/base/telemetry/logger.ts";
import { type CertificateFiles, readCertificate } from "../../node/config/certificate.ts";
import {
  type Config,
  type NodeConfig,
  readConfig,
  secretVariables,
  startupWarnings,
} from "../../node/config/config.ts";
import { advertisedAddress, listenAddress, type PortSettings } from "../../node/config/port-settings.ts";
import { readEnvironmentFile } from "../../node/config/settings-file.ts";
import { isLoopback } from "../../node/peers/transport/encryption.ts";
import { durationText, sizeText } from "../output/format.ts";
import { shellQuote } from "../output/shell-quote.ts";

export interface CheckOptions {
  readonly config: string;
  /** Left out: every node is described. */
  readonly node?: string;
  readonly secrets?: string;
}

/** What a start with the configuration would come to. */
export interface ConfigReport {
  /** What the nodes would do; empty where they would refuse to start. */
  readonly plan: readonly string[];
  /** What is allowed, and seldom meant. */
  readonly warnings: readonly string[];
  /** Why the nodes would not start. */
  readonly problems: readonly string[];
}

/** Reads a configuration as `deposito serve` does, without starting anything. */
export function checkConfig(options: CheckOptions, environment: NodeJS.ProcessEnv): ConfigReport {
  const problems: string[] = [];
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
  const fileSecrets = secrets === undefined ? {} : (attempt(() => readEnvironmentFile(secrets)) ?? {});
  const read = attempt(() => readConfig(path, { ...fileSecrets, ...environment }));
  if (read !== undefined && "problems" in read) problems.push(...read.problems);
  if (read === undefined || "problems" in read) return { plan: [], warnings: [], problems };
  const { config } = read;
  const nodes = config.nodes.filter(({ id }) => node === undefined || id === node);
  if (nodes.length === 0) problems.push(`there is no node ${node}; its nodes are ${idsOf(config.nodes)}`);
  const certificate = attempt(() => describeCertificate(config.tls)) ?? [];
  if (problems.length > 0) return { plan: [], warnings: [], problems };
  const files = new Set<string>();
  const sources = Object.entries(secretVariables).map(([variable, setting]) => {
    if (config[setting] === undefined) return `${setting}: none`;
    if (environment[variable] !== undefined) return `${setting}: found in ${variable}`;
    const file = secrets !== undefined && fileSecrets[variable] !== undefined ? secrets : path;
    files.add(file);
    return `${setting}: found in ${file}`;
  });
  return {
    plan: [...describeCluster(config), ...certificate, ...sources, ...nodes.flatMap(describeNode)],
    warnings: [...findWarnings(config), ...Array.from(files).flatMap(warnIfReadableByOthers)],
    problems,
  };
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
    `cluster ${cluster}: serves while ${majority} of ${idsOf(voters)} run`,
    `new files: ${defaultReplicas} replicas, up to ${sizeText(limits.maxFileBytes, "en")}`,
    `new clients: ${keepVersionsDays === 0 ? "what they replace or delete is gone at once" : `can have back for ${keepVersionsDays} days what they replace or delete`}`,
    `registration: ${registration === "open" ? "anyone who reaches a node" : "operators only"}`,
    `a full disk: takes nothing more below ${sizeText(limits.minFreeBytes, "en")} of free room`,
    `a silent node: its replicas are made on others after ${durationText(repair.graceMs / 1000)}`,
    `changes and refusals: ${auditLog === undefined ? "not noted" : `noted in ${auditLog}`}`,
  ];
}

function describeNode({ id, role, zone, api, s3, peer, dataDir }: NodeConfig): readonly string[] {
  const addresses = { clients: api, S3: s3, "other nodes": peer };
  return [
    `node ${id}: ${role} in zone ${zone}`,
    ...Object.entries(addresses).map(
      ([who, address]) => `  ${who}: ${address === undefined ? "none" : describePort(address)}`,
    ),
    `  data: ${dataDir}${existsSync(dataDir) ? "" : ", which the first start makes"}`,
  ];
}

function describePort(port: PortSettings): string {
  const advertised = formatAddress(advertisedAddress(port));
  const listening = formatAddress(listenAddress(port));
  return advertised === listening ? listening : `${advertised}, where it listens at ${listening}`;
}

/** Of this machine's files: on others they may differ. */
function describeCertificate(files: CertificateFiles | undefined): readonly string[] {
  if (files === undefined) return ["clients: speak HTTP without TLS"];
  const { expiresAt } = readCertificate(files);
  return [`clients: speak TLS; the certificate in ${files.certificate} ends at ${expiresAt.toISOString()}`];
}

function findWarnings(config: Config): readonly string[] {
  const { nodes, defaultReplicas, auditLog } = config;
  const warnings: string[] = [];
  const voters = nodes.filter(({ role }) => role === "voter").length;
  if (voters % 2 === 0)
    warnings.push(
      `nodes: ${voters} voters survive no more failures than ${voters - 1}; add one, or make one "storage"`,
    );
  if (defaultReplicas > nodes.length)
    warnings.push(`defaultReplicas: ${defaultReplicas} replicas need as many nodes, and there are ${nodes.length}`);
  if (auditLog !== undefined && !existsSync(dirname(auditLog)))
    warnings.push(`auditLog: there is no folder ${dirname(auditLog)} here, and lines that cannot be written are lost`);
  for (const node of nodes)
    warnings.push(...startupWarnings(config, node).map((advice) => `nodes: ${node.id}: ${advice}`));
  const local = nodes.filter(({ peer }) => isLoopback(peer.host));
  if (local.length > 0 && local.length < nodes.length)
    warnings.push(`nodes: other machines cannot reach ${idsOf(local)} at a loopback address; name one that they can`);
  return warnings;
}

/** Whether other accounts of this machine can read a file with secrets. */
function warnIfReadableByOthers(path: string): readonly string[] {
  if ((statSync(path).mode & 0o044) === 0) return [];
  return [`${path}: other accounts of this machine can read its secrets; chmod 600 ${shellQuote(path)}`];
}

function idsOf(nodes: readonly NodeConfig[]): string {
  return nodes.map(({ id }) => id).join(", ");
}
