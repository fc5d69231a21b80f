/**
 * Builds the instructions that `deposito init` prints after writing its files: how to install them, start the nodes and
 * log in.
 */

import { version } from "../../node/base/version.ts";
import { apiUrl } from "../profile/api-url.ts";
import type { Texts } from "../texts/texts.ts";
import { type GeneratedFile, nodeId, ports, type Setup } from "./machine-files.ts";
import type { ServiceManager } from "./service-managers.ts";
import { unitName } from "./systemd-unit.ts";

/** The commands that install and start a node, for each service manager. */
const startCommands: Readonly<
  Record<ServiceManager, { readonly before: readonly string[]; readonly start: (node: string) => string }>
> = {
  systemd: {
    before: [
      "useradd --system --home-dir /var/lib/deposito --shell /usr/sbin/nologin deposito",
      "install -D -m 644 -t /etc/deposito cluster.json",
      "install -m 600 -t /etc/deposito secrets.env",
      `install -m 644 -t /etc/systemd/system ${unitName}`,
    ],
    start: (node) => `systemctl enable --now deposito@${node}`,
  },
  compose: {
    before: [],
    start: (node) => `DEPOSITO_NODE=${node} docker compose up -d`,
  },
  none: {
    before: [],
    start: (node) => `deposito serve --config cluster.json --secrets secrets.env --node ${node}`,
  },
};

/** Returns the lines of the instructions. */
export function nextSteps(
  { hosts, serviceManager }: Setup,
  folder: string,
  files: readonly GeneratedFile[],
  texts: Texts["init"],
): readonly string[] {
  const { before, start } = startCommands[serviceManager];
  const [first = ""] = hosts;
  const commands = hosts.map((_, index) => start(nodeId(index)));
  const width = Math.max(...commands.map(({ length }) => length));
  return [
    texts.written(folder, files.map(({ name }) => name).join(", ")),
    "",
    texts.ports(`${ports.api}, ${ports.s3}`, ports.peer),
    texts.copy(texts.where[serviceManager](version)),
    "",
    ...before.map((command) => `  ${command}`),
    ...commands.map((command, index) => `  ${command.padEnd(width)}  # ${texts.on(hosts[index] ?? "")}`),
    "",
    texts.onceRunning,
    "",
    `  deposito login ${apiUrl({ api: { host: first, port: ports.api } })} --operator`,
    "",
    texts.furtherClients,
  ];
}
