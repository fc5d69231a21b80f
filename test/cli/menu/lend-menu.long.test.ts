import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { freePorts } from "../../support/free-ports.ts";
import { runDeposito } from "../../support/run-deposito.ts";
import { temporaryFolder } from "../../support/serve.ts";
import { Terminal } from "../../support/terminal.ts";

/** A reserved port whose successor is reserved too. */
async function freePortPair(): Promise<number> {
  for (;;) {
    const ports = await freePorts(4);
    const first = ports.find((port) => ports.includes(port + 1));
    if (first !== undefined) return first;
  }
}

test("Menu: lending needs no login, and prints the line that lend --show repeats", async (t) => {
  const folder = temporaryFolder(t);
  const [directory, port] = [join(folder, "spare disk"), await freePortPair()];
  const environment = { XDG_CONFIG_HOME: folder, XDG_DATA_HOME: folder, XDG_CACHE_HOME: folder, LC_ALL: "C" };
  const terminal = Terminal.open(t, [], { folder, environment, columns: 240 });

  await terminal.waitFor("? Run as");
  terminal.press("down", "down", "enter");
  await terminal.waitFor("? Directory to lend");
  terminal.enter(directory);
  await terminal.waitFor("? How much space");
  terminal.enter("5MiB");
  await terminal.waitFor("? Address at which to serve");
  terminal.enter(`127.0.0.1:${port}`);
  await terminal.waitFor("stop lending");

  const shown = JSON.parse((await runDeposito(["lend", directory, "--show", "--json"], environment)).stdout);
  assert.deepEqual([shown.quotaBytes, shown.url], [5 * 2 ** 20, `http://127.0.0.1:${port}/lent`]);
  assert.ok(terminal.text.includes(shown.command), terminal.text);
  assert.equal((await runDeposito(["healthcheck", directory], environment)).code, 0);
  terminal.press("enter");
  assert.equal(await terminal.exited, 0, terminal.text);
});
