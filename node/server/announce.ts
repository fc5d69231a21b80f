/** How `deposito server` announces itself. Lines for a person go to standard output, and the log to standard error. */

import { writeFile } from "node:fs/promises";
import { dirname } from "node:path";
import { shellQuote } from "../../client/display/shell-quote.ts";
import { baseUrlOf, isLoopback, isWildcardAddress } from "../base/addresses.ts";
import type { Logger } from "../base/telemetry/logger.ts";
import { version } from "../base/version.ts";
import { listenAddress, type PortSettings } from "../config/port-settings.ts";
import { syncFolder } from "../storage/system/atomic-file.ts";
import type { ServerDirectory } from "./directory/server-directory.ts";
import type { ServerConfig } from "./server-config.ts";
import type { RootKey } from "./settings/root-key.ts";
import type { ServerSettings } from "./settings/server-settings.ts";

type Server = ServerConfig & { readonly settings: ServerSettings; readonly directory: ServerDirectory };

/** What only a running node knows. */
export interface Readiness {
  /** Whether no rule keeps the deleted and replaced files of all folders of the root key's client. */
  readonly lacksTrash: boolean;
}

/** The lines that announce a server whose ports are open. They contain no secret. `roots` are its disks. */
export function readyLines(
  { settings, config, self, directory }: Server,
  { lacksTrash }: Readiness,
  roots = [directory.layout.root],
): readonly string[] {
  if (settings.output === "quiet") return [];
  const s3 = urlsOf(self.s3, config.tls !== undefined);
  const direct = urlsOf(self.api, config.tls !== undefined);
  const publicFirst = (url: string | undefined, own: readonly string[]) => [...new Set([url ?? [], own].flat())];
  const s3ForPeople = publicFirst(config.s3.url, s3);
  const consoleForPeople = publicFirst(config.consoleUrl, direct);
  const { root } = directory.layout;
  if (settings.output === "json")
    return [
      JSON.stringify({
        status: "ready",
        version,
        s3,
        // Programs connect to the first address.
        console: [...new Set([...direct, ...consoleForPeople])],
        directory: root,
        directories: roots,
        node: self.id,
      }),
    ];
  const user = settings.rootKey === undefined || settings.isAnonymous ? "ROOT_USER" : shellQuote(settings.rootKey.id);
  return [
    `deposito ${version} is ready, with its data in ${roots.join(", ")}`,
    "",
    `  S3       ${s3ForPeople.join("  ")}`,
    `  ${config.console === false ? "API    " : "Console"}  ${consoleForPeople.join("  ")}`,
    "",
    "Next steps:",
    ...(config.console === false
      ? []
      : ["  Open the console, and sign in: User is the root user, and Password the root password."]),
    `  Use S3:         AWS_ACCESS_KEY_ID=${user} AWS_SECRET_ACCESS_KEY=ROOT_PASSWORD aws --endpoint-url ${s3ForPeople[0]} s3 ls`,
    `  Use the CLI:    deposito login ${consoleForPeople[0]} --user ${user}`,
    ...(lacksTrash ? ["  Then turn on a trash for all folders:  deposito rule set / --versions 30d"] : []),
    settings.peerList === undefined
      ? `  Add a machine:  deposito invite ${shellQuote(root)}`
      : "  Add a machine:  start it with a longer list, and then restart the others with that list",
  ];
}

/**
 * Test fixtures for MinIO wait for `API:` on standard error. The line is a log record, so that every line there stays
 * JSON, and it appears at the default level too.
 */
export function logMinioReadyLine({ settings, config, self }: Server, logger: Logger): void {
  if (!settings.hasMinioVariables || settings.output === "quiet" || !logger.isLevelEnabled("warn")) return;
  logger.child({}, { level: "info" }).info(`API: ${urlsOf(self.s3, config.tls !== undefined).join("  ")}`);
}

export const hiddenKeyAdvice =
  "--anonymous hides a generated root key: set DEPOSITO_ROOT_USER and DEPOSITO_ROOT_PASSWORD";

/** Shows a generated root key, even with `--quiet`: nobody could use the server otherwise. */
export function generatedKeyLines({ id, secret }: RootKey, { output, isAnonymous }: ServerSettings): readonly string[] {
  if (isAnonymous) return [hiddenKeyAdvice];
  if (output === "json") return [JSON.stringify({ status: "root-key", rootUser: id, rootPassword: secret })];
  return [
    "A root key was generated. It is shown only this once:",
    "",
    `  Root user      ${id}`,
    `  Root password  ${secret}`,
    "",
    "To replace it, restart with DEPOSITO_ROOT_USER and DEPOSITO_ROOT_PASSWORD set. The data stays.",
    "",
  ];
}

/** Keeps a generated root key out of a log. Returns the lines that say where it is, once the file is durable. */
export async function saveGeneratedKey({ id, secret }: RootKey, path: string): Promise<readonly string[]> {
  await writeFile(path, `DEPOSITO_ROOT_USER=${id}\nDEPOSITO_ROOT_PASSWORD=${secret}\n`, { mode: 0o600, flush: true });
  await syncFolder(dirname(path));
  return [`A root key was generated, and saved in ${path}. Copy it to a safe place, and delete that file.`, ""];
}

/** `localhost` comes first: in a container, the machine's own address is of no use to the reader. */
function urlsOf(settings: PortSettings, isSecure: boolean): readonly string[] {
  const { host, port } = settings;
  const isEverywhere = isWildcardAddress(listenAddress(settings).host);
  const hosts = !isEverywhere ? [host] : isLoopback(host) ? ["localhost"] : ["localhost", host];
  return hosts.map((each) => baseUrlOf({ host: each, port }, { isSecure }));
}
