/**
 * The interactive menu that `deposito` opens when run without a command. The user runs a server, continues to the
 * client menu, or lends disk space.
 */

import { inSession } from "../session.ts";
import { runClientMenu } from "./client-menu.ts";
import { runLendMenu } from "./lend-menu.ts";
import { runServerMenu } from "./server-menu.ts";

export async function openMenu(): Promise<void> {
  await inSession({}, async (session) => {
    const { menu, lending, prompts } = session.output.texts;
    const { select } = await prompts();
    const role = await select({
      message: menu.role,
      choices: [
        { name: `${menu.server}: ${menu.serverDescription}`, short: menu.server, value: runServerMenu },
        { name: `${menu.client}: ${menu.clientDescription}`, short: menu.client, value: runClientMenu },
        { name: `${lending.choice}: ${lending.description}`, short: lending.choice, value: runLendMenu },
        { name: menu.quit, value: undefined },
      ],
    });
    await role?.(session);
    session.output.note(menu.bye);
  });
}
