/** Opens a directory for `deposito lend`: as for a server, and with the quota and the borrower's key stored in it. */

import { randomBytes, randomUUID } from "node:crypto";
import { keepDecimalPoint, parseSize, sizeAdvice } from "../../../client/display/typed-size.ts";
import { baseUrlOf } from "../../base/addresses.ts";
import { choosePeerPort } from "../choose-manifest.ts";
import { inspectDirectory } from "../directory/inspect-directory.ts";
import type { ServerDirectory } from "../directory/server-directory.ts";
import { type LendFlags, lendAddresses } from "../flags.ts";
import { probeNetwork } from "../machine-network.ts";
import { type OpenServer, openServer } from "../open-server.ts";
import { refusal } from "../refusal.ts";
import { serverConfig } from "../server-config.ts";
import { asksForAnyPort } from "../settings/any-ports.ts";
import { memoryLimitVariable } from "../settings/memory-limit.ts";
import { readServerSettings, type ServerSettings } from "../settings/server-settings.ts";
import { keyVariables, lentBucket, loanOf } from "./loan.ts";

const loopback = "127.0.0.1";

/**
 * Reads only the log level from the environment. Its other variables are meant for a server on the same machine, and
 * would make this node join that cluster or accept its root key.
 * @throws {DepositoError} `config-invalid`
 */
export function readLendSettings(directory: string, flags: LendFlags, environment: NodeJS.ProcessEnv): ServerSettings {
  const { address = lendAddresses.address, consoleAddress = lendAddresses.consoleAddress } = flags;
  const variables = {
    DEPOSITO_LOG_LEVEL: environment["DEPOSITO_LOG_LEVEL"] ?? "",
    [memoryLimitVariable]: environment[memoryLimitVariable] ?? "",
  };
  if (directory === "") throw refusal("name the directory to lend, as in: deposito lend /data --quota 100GiB");
  const settings = readServerSettings([directory], { ...flags, address, consoleAddress }, variables);
  if (asksForAnyPort(settings)) throw refusal("the borrower needs a port that stays the same: give another than 0");
  return { ...settings, node: { values: { defaultReplicas: 1, console: false }, file: undefined } };
}

/** @throws {DepositoError} `config-invalid`, `data-directory-in-use` */
export async function openLoan(
  settings: ServerSettings,
  flags: LendFlags,
  warn: (warning: string) => void = () => undefined,
): Promise<OpenServer> {
  const inspection = await inspectDirectory(settings.directories[0] as string, settings, "lend");
  const manifest = inspection.stored?.manifest;
  const quotaBytes = flags.quota === undefined ? manifest?.lent?.quotaBytes : parseQuota(flags.quota, warn);
  if (quotaBytes === undefined)
    throw refusal(
      `${inspection.layout.root} is not lent: is its disk mounted? If this is the first start, say how much space to lend, as in: --quota 100GiB`,
    );
  // No other node ever calls this one.
  const peer = settings.peer ?? {
    host: loopback,
    port:
      manifest?.peerPort ??
      (await choosePeerPort({ ...settings, s3: { ...settings.s3, host: loopback } }, await probeNetwork())),
  };
  const withPeer = { ...settings, peer };
  return await openServer(withPeer, inspection, async (planned, network) => {
    const { self, config } = serverConfig(withPeer, planned, network);
    const host = planned.manifest.advertise ?? self.s3.host;
    const url = `${baseUrlOf({ host, port: self.s3.port }, { isSecure: config.tls !== undefined })}/${lentBucket}`;
    const lent: ServerDirectory = {
      ...planned,
      manifest: { ...planned.manifest, needsRootKey: false, foundedAtMs: undefined, lent: { quotaBytes, url } },
    };
    return flags.newKey === true || loanOf(lent) === undefined ? withNewKey(lent) : lent;
  });
}

/** Parses the `--quota` of `deposito lend`. */
export function parseQuota(text: string, warn: (warning: string) => void): number {
  const bytes = parseSize(keepDecimalPoint("--quota", text, warn));
  // To the catalog, a quota of 0 means none.
  if (bytes === undefined || bytes < 1 || !Number.isSafeInteger(bytes))
    throw refusal(`--quota is ${text}: write ${sizeAdvice(text, "a size above 0, such as 100GiB")}`);
  return bytes;
}

function withNewKey(directory: ServerDirectory): ServerDirectory {
  const key = { [keyVariables.id]: randomUUID(), [keyVariables.secret]: randomBytes(32).toString("base64url") };
  return { ...directory, secrets: { ...directory.secrets, ...key } };
}
