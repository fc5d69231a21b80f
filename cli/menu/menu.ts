/**
 * The interactive menu that `deposito` opens when run without a command. The user either runs a single-node server or
 * continues to the client menu.
 */

import { join } from "node:path";
import { CommandError } from "../errors/command-error.ts";
import { isPortFree, planCluster } from "../local/cluster-file.ts";
import { isExpectedError } from "../local/foreground.ts";
import { RunningCluster } from "../local/running-cluster.ts";
import { apiUrl } from "../profile/api-url.ts";
import { dataFolder } from "../profile/app-folders.ts";
import { inSession, type Session } from "../session.ts";
import { runClientMenu } from "./client-menu.ts";

export async function openMenu(): Promise<void> {
  await inSession({}, async (session) => {
    const { menu, prompts } = session.output.texts;
    const { select } = await prompts();
    const role = await select({
      message: menu.role,
      choices: [
        { name: `${menu.server}: ${menu.serverDescription}`, short: menu.server, value: runServerMenu },
        { name: `${menu.client}: ${menu.clientDescription}`, short: menu.client, value: runClientMenu },
        { name: menu.quit, value: undefined },
      ],
    });
    await role?.(session);
    session.output.note(menu.bye);
  });
}

const defaultPort = 4001;
const maxPort = 65_300;

/**
 * Prompts for a port and runs a single-node cluster until Ctrl-C. Each port has its own data folder, which persists
 * between runs.
 */
export async function runServerMenu(session: Session): Promise<void> {
  const { output, signal } = session;
  const { menu, prompts } = output.texts;
  const port = await (await prompts()).input({
    message: menu.port,
    default: String(defaultPort),
    validate: async (text) => {
      const number = /^\d+$/.test(text) ? Number(text) : 0;
      if (number < 1 || number > maxPort) return menu.integerRange(1, maxPort);
      const free = await Promise.all([number, number + 100].map((candidate) => isPortFree("127.0.0.1", candidate)));
      return free.every(Boolean) || menu.portTaken(number);
    },
  });
  const data = join(dataFolder(process.env), `server-${port}`);
  const plan = planCluster("", { nodes: 1, data, basePort: Number(port) });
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
  } catch (error) {
    throw isExpectedError(error) ? new CommandError("failed", error.message.split("\n")) : error;
  } finally {
    await cluster.stop();
  }
}
