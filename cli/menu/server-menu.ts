/** The server side of the interactive menu: starts or joins a cluster with `deposito server`, and offers invitations. */

import { existsSync } from "node:fs";
import { join } from "node:path";
import { timeText } from "../../client/display/format.ts";
import { isLoopback } from "../../node/base/addresses.ts";
import { parseToken } from "../../node/peers/invitations/token.ts";
import { findServerDirectory, readServerDirectory } from "../../node/server/server.ts";
import { CommandError } from "../errors/command-error.ts";
import { isPortFree, planCluster } from "../local/cluster-file.ts";
import { isExpectedError } from "../local/foreground.ts";
import { localOperator } from "../local/local-operator.ts";
import { RunningCluster } from "../local/running-cluster.ts";
import { apiUrl } from "../profile/api-url.ts";
import { dataFolder } from "../profile/app-folders.ts";
import type { Session } from "../session.ts";
import { withServer } from "./server-process.ts";

const defaultPort = 4001;
const maxPort = 65_300;
/** The chosen port serves the HTTP API. The others follow it as in `deposito init`. */
const portOffsets = { "--console-address": 0, "--peer-address": 100, "--address": 200 };
const loopback = "127.0.0.1";

/** Prompts for a port and runs a server until it is stopped. Each port has its own data folder, which persists. */
export async function runServerMenu(session: Session): Promise<void> {
  const port = await promptPort(session);
  const folder = join(dataFolder(process.env), `server-${port}`);
  try {
    if (existsSync(join(folder, "cluster.json"))) await runConfiguredServer(session, folder, port);
    else await runServer(session, folder, port);
  } catch (error) {
    throw isExpectedError(error) ? new CommandError("failed", error.message.split("\n")) : error;
  }
}

async function promptPort({ output }: Session): Promise<number> {
  const { menu, prompts } = output.texts;
  const port = await (await prompts()).input({
    message: menu.port,
    default: String(defaultPort),
    validate: async (text) => {
      const number = /^\d+$/.test(text) ? Number(text) : 0;
      if (number < 1 || number > maxPort) return menu.integerRange(1, maxPort);
      const free = await Promise.all(Object.values(portOffsets).map((offset) => isPortFree(loopback, number + offset)));
      return free.every(Boolean) || menu.portTaken(number);
    },
  });
  return Number(port);
}

interface Start {
  readonly isLocalOnly: boolean;
  readonly token?: string;
}

async function promptStart({ output }: Session): Promise<Start> {
  const { menu } = output.texts.joining;
  const { select, input } = await output.texts.prompts();
  const start = await select<Start | undefined>({
    message: menu.cluster,
    choices: [
      { name: menu.startLocal, value: { isLocalOnly: true } },
      { name: menu.startShared, value: { isLocalOnly: false } },
      { name: menu.join, value: undefined },
    ],
  });
  if (start !== undefined) return start;
  // The whole line of `deposito invite` is accepted too.
  const tokenIn = (text: string) => text.trim().split(/\s+/).at(-1) ?? "";
  const token = tokenIn(
    await input({
      message: menu.token,
      validate: (text) => parseToken(tokenIn(text)) !== undefined || menu.invalidToken,
    }),
  );
  return { token, isLocalOnly: parseToken(token)?.addresses.every(({ host }) => isLoopback(host)) === true };
}

async function runServer(session: Session, folder: string, port: number): Promise<void> {
  const { output } = session;
  const { menu, joining } = output.texts;
  const stored = findServerDirectory(folder);
  // The directory remembers `--advertise`, and with it the answer of the first start.
  const { isLocalOnly, token }: Start =
    stored === undefined ? await promptStart(session) : { isLocalOnly: stored.manifest.advertise === loopback };
  const host = isLocalOnly ? loopback : "";
  const addresses = Object.entries(portOffsets).flatMap(([flag, offset]) => [flag, `${host}:${port + offset}`]);
  const args = ["server", folder, ...addresses, ...(isLocalOnly ? ["--advertise", loopback] : [])];
  await withServer(session, { args, token }, async (urls, ended) => {
    output.result({ urls, folder }, menu.serving(urls.join(", ")));
    output.note(joining.menu.dataLocation(folder));
    await offerInvitations(session, folder, ended);
  });
}

/** Returns when the user stops the server, or `signal` aborts. */
async function offerInvitations(session: Session, folder: string, signal: AbortSignal): Promise<void> {
  const { output } = session;
  const { menu, joining, prompts } = output.texts;
  const { select } = await prompts();
  const choices = [
    { name: joining.menu.invite, value: true },
    { name: joining.menu.stop, value: false },
  ];
  const isEnd = (error: unknown) => signal.aborted || (error instanceof Error && error.name === "ExitPromptError");
  for (;;) {
    try {
      if (!(await select({ message: menu.action, choices }, { signal }))) return;
      const { token, expiresAt } = await localOperator(readServerDirectory(folder), process.env).invite({}, { signal });
      output.note(joining.menu.invited(timeText(expiresAt)));
      output.result({ token }, token);
    } catch (error) {
      if (isEnd(error)) return;
      session.warn(error);
    }
  }
}

/** Runs a folder that an earlier release's menu made, which has a configuration file for one node. */
async function runConfiguredServer({ output, signal }: Session, data: string, basePort: number): Promise<void> {
  const { menu } = output.texts;
  const plan = planCluster("", { nodes: 1, data, basePort });
  const cluster = new RunningCluster(plan);
  const [node] = plan.file.nodes;
  const [server] = cluster.processes;
  if (node === undefined || server === undefined) throw new Error(`${plan.configFile} names no nodes`);
  const stopped = new Promise<"stopped">((resolve) => signal.addEventListener("abort", () => resolve("stopped")));
  try {
    output.note(menu.starting);
    await cluster.startAll("deposito");
    if ((await Promise.race([cluster.waitUntilUp(), stopped])) === "stopped") return;
    output.result({ url: apiUrl(node), folder: data }, menu.serving(apiUrl(node)));
    output.note(menu.dataLocation(data, cluster.secretsFile));
    output.note(menu.localOnly(plan.configFile));
    const end = await Promise.race([server.exited, stopped]);
    if (end !== "stopped") throw new CommandError("failed", menu.serverExited(join(data, `${node.id}.log`)));
    output.note(menu.stopping);
  } finally {
    await cluster.stop();
  }
}
