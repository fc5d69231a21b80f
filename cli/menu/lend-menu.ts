/** The menu's way to lend disk space: prompts for the settings, and runs `deposito lend` until the user stops it. */

import { join } from "node:path";
import { shellQuote } from "../../client/display/shell-quote.ts";
import { parseSize, twoReadings } from "../../client/display/typed-size.ts";
import { DepositoError } from "../../node/base/errors.ts";
import { lendAddresses } from "../../node/server/flags.ts";
import { findServerDirectory, operatorLine, parseBindAddress, readLoan } from "../../node/server/server.ts";
import { CommandError } from "../errors/command-error.ts";
import { dataFolder } from "../profile/app-folders.ts";
import type { Session } from "../session.ts";
import { parseTypedPath } from "./actions.ts";
import { withServer } from "./server-process.ts";

export async function runLendMenu(session: Session): Promise<void> {
  const { output } = session;
  const { menu, lending, prompts } = output.texts;
  const args = await promptArguments(session).catch((error: unknown) => {
    throw error instanceof DepositoError ? new CommandError("failed", error.message) : error;
  });
  await withServer(session, { args: ["lend", ...args] }, async (_urls, ended) => {
    output.note(lending.send);
    output.result({}, operatorLine(readLoan(args[0])));
    output.note(lending.keepRunning(["deposito", "lend", ...args].map(shellQuote).join(" ")));
    const { select } = await prompts();
    await select({ message: menu.action, choices: [{ name: lending.stop, value: true }] }, { signal: ended }).catch(
      (error: unknown) => {
        if (!ended.aborted) throw error;
      },
    );
  });
}

/** Returns the arguments of `deposito lend`, the directory first. */
async function promptArguments({ output }: Session): Promise<readonly [string, ...string[]]> {
  const { lending, prompts } = output.texts;
  const { input } = await prompts();
  const folder = parseTypedPath(
    await input({ message: lending.folder, default: join(dataFolder(process.env), "lent"), required: true }),
  );
  const quota = await input({
    message: lending.quota,
    default: String(findServerDirectory(folder)?.manifest.lent?.quotaBytes ?? "100GiB"),
    validate: (text) => {
      const readings = twoReadings(text);
      return readings ? lending.ambiguousQuota(...readings) : (parseSize(text) ?? 0) >= 1 || lending.invalidQuota;
    },
  });
  const address = await input({
    message: lending.address,
    default: lendAddresses.address,
    validate: (text) => (portOf(text) ?? 65_535) < 65_535 || lending.invalidAddress,
  });
  const healthAddress = `127.0.0.1:${(portOf(address) ?? 0) + 1}`;
  return [folder, "--quota", quota.trim(), "--address", address.trim(), "--console-address", healthAddress];
}

function portOf(address: string): number | undefined {
  try {
    return parseBindAddress(address, "").port;
  } catch (error) {
    if (error instanceof DepositoError) return undefined;
    throw error;
  }
}
