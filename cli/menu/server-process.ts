/** Runs `deposito server` or `lend` as a child of the menu. Its warnings and errors go straight to the terminal. */

import { createInterface } from "node:readline";
import { z } from "zod";
import { NodeProcess } from "../../node/server/server.ts";
import { CommandError } from "../errors/command-error.ts";
import type { Session } from "../session.ts";

const announcement = z.discriminatedUnion("status", [
  z.object({ status: z.literal("root-key"), rootUser: z.string(), rootPassword: z.string() }),
  z.object({ status: z.literal("ready"), console: z.array(z.string()) }),
  z.object({ status: z.literal("lending"), url: z.string() }),
]);

/**
 * Runs the command in `args` until `whileReady` returns. That gets the server's URLs, and a signal that aborts at Ctrl-C
 * or when the server exits. `token` travels in the environment, because other users can read a process's arguments.
 * @throws {CommandError} if the server exits by itself
 */
export async function withServer(
  session: Session,
  { args, token = "" }: { readonly args: readonly string[]; readonly token?: string | undefined },
  whileReady: (urls: readonly string[], ended: AbortSignal) => Promise<void>,
): Promise<void> {
  const { output, signal } = session;
  const { menu, joining } = output.texts;
  output.note(menu.starting);
  const environment = { DEPOSITO_JOIN: token };
  const server = new NodeProcess({ id: "server", args: [...args, "--json"], stdout: "pipe", environment });
  server.start();
  const exited = new AbortController();
  void server.exited.then(() => exited.abort());
  try {
    const urls = await untilReady(session, server);
    if (urls !== undefined) await whileReady(urls, AbortSignal.any([signal, exited.signal]));
    if (!signal.aborted && (urls === undefined || exited.signal.aborted))
      throw new CommandError("failed", joining.menu.serverExited);
    output.note(menu.stopping);
  } finally {
    await server.stop(); // the server ends a shutdown that takes too long by itself
  }
}

/** Shows a generated root key. Returns undefined if the server exits or the session ends first. */
async function untilReady(
  { output, signal }: Session,
  { stdout: input }: NodeProcess,
): Promise<readonly string[] | undefined> {
  if (input === undefined) return undefined;
  for await (const line of createInterface({ input, signal })) {
    const message = line.startsWith("{") ? announcement.safeParse(JSON.parse(line)).data : undefined;
    if (message?.status === "ready") return message.console;
    if (message?.status === "lending") return [message.url];
    if (message !== undefined)
      output.result({}, output.texts.joining.menu.rootKey(message.rootUser, message.rootPassword).split("\n"));
  }
  return undefined;
}
