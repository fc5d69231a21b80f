import assert from "node:assert/strict";
import { mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { describe, test } from "node:test";
import { isPortFree } from "../../cli/local/cluster-file.ts";
import { type Cluster, startCluster } from "../support/cluster.ts";
import { freePorts } from "../support/free-ports.ts";
import { temporaryFolder } from "../support/serve.ts";
import { Terminal } from "../support/terminal.ts";

/** Simulates a user's machine: a home directory and a working directory. */
function userIn(folder: string, locale: string) {
  return {
    folder,
    environment: {
      XDG_CONFIG_HOME: join(folder, "config"),
      XDG_DATA_HOME: join(folder, "data"),
      XDG_CACHE_HOME: join(folder, "cache"),
      LC_ALL: locale,
    },
  };
}

async function connectTo(
  terminal: Terminal,
  cluster: Cluster,
  words: { readonly host: string; readonly port: string },
) {
  await terminal.waitFor(`? ${words.host}`);
  terminal.press("enter");
  await terminal.waitFor(`? ${words.port}`);
  terminal.press("backspace", "backspace", "backspace", "backspace");
  terminal.enter(new URL(cluster.node(0).api).port);
}

/** A free API port whose peer port, 100 higher, is also free. */
async function freeServerPort(): Promise<number> {
  for (;;) {
    const [port = 0] = await freePorts(1);
    if (await isPortFree("127.0.0.1", port + 100)) return port;
  }
}

describe("Menu", () => {
  test("a new client deposits, changes the replica count and retrieves in English, then reconnects and lists in Portuguese", async (t) => {
    const cluster = await startCluster(t);
    const folder = temporaryFolder(t);
    const bytes = "what was deposited\n".repeat(1000);
    writeFileSync(join(folder, "letter.txt"), bytes);

    const terminal = Terminal.open(t, [], userIn(folder, "en_US.UTF-8"));
    await terminal.waitFor("? Run as");
    terminal.press("down", "enter");
    await connectTo(terminal, cluster, { host: "Host", port: "Port" });
    await terminal.waitFor("? Client identifier, to reconnect");
    terminal.press("enter");
    const clientId = await terminal.waitFor(/You are client ([0-9a-f-]{36})/);

    await terminal.waitFor("? What next?");
    terminal.press("enter");
    await terminal.waitFor("? Path of the file");
    terminal.enter("nothing.txt");
    await terminal.waitFor("No such file");
    terminal.press(...Array.from("nothing.txt", () => "backspace" as const));
    terminal.enter("letter.txt");
    await terminal.waitFor("? Name of the file (letter.txt)");
    terminal.press("enter");
    await terminal.waitFor("? Number of replicas (2)");
    terminal.enter("4");
    await terminal.waitFor("Enter a whole number from 1 to 3");
    terminal.press("backspace", "enter");
    await terminal.waitFor(/Size 18\.6 KiB, hash [0-9a-f]{64}/);
    await terminal.waitFor("created  letter.txt  2 replicas");

    await terminal.waitFor(/replicas\n\? What next\?/);
    terminal.press("down", "down", "enter");
    await terminal.waitFor("? Name of the file (empty: back)");
    terminal.enter("letter.txt");
    await terminal.waitFor("? Number of replicas (2)");
    terminal.enter("3");
    await terminal.waitFor("letter.txt  3 replicas");

    rmSync(join(folder, "letter.txt"));
    await terminal.waitFor(/letter\.txt {2}3 replicas\n\? What next\?/);
    terminal.press("down", "enter");
    await terminal.waitFor("? Name of the file (empty: back)");
    terminal.enter("letter.txt");
    await terminal.waitFor("retrieved  ./letter.txt");
    assert.equal(readFileSync(join(folder, "letter.txt"), "utf8"), bytes);

    await terminal.waitFor(/KiB\n\? What next\?/);
    terminal.press("up", "enter");
    assert.equal(await terminal.exited, 0, terminal.text);

    const again = Terminal.open(t, [], userIn(folder, "pt_BR.UTF-8"));
    await again.waitFor("? Executar como");
    again.press("down", "enter");
    await connectTo(again, cluster, { host: "Host", port: "Porta" });
    await again.waitFor("? Identificador do cliente, para reconectar");
    again.enter(clientId);
    await again.waitFor(`Bem-vindo de volta, cliente ${clientId}`);
    await again.waitFor("? O que deseja fazer?");
    again.press("down", "down", "down", "enter");
    await again.waitFor(/18,6 KiB +3\/3 +letter\.txt/);
    await again.waitFor(/letter\.txt\n\? O que deseja fazer\?/);
    again.press("ctrl-c");
    assert.equal(await again.exited, 130, again.text);
  });

  test("a server prompts for its port, saves its secrets in an owner-only file, serves, and exits on Ctrl-C", async (t) => {
    const folder = temporaryFolder(t);
    const port = await freeServerPort();
    const terminal = Terminal.open(t, [], userIn(folder, "pt_BR.UTF-8"));
    await terminal.waitFor("? Executar como");
    terminal.press("enter");
    await terminal.waitFor("? Porta (4001)");
    terminal.enter(String(port));
    await terminal.waitFor(`O servidor está disponível em http://127.0.0.1:${port}`);
    const response = await fetch(`http://127.0.0.1:${port}/readyz`);
    assert.equal(response.status, 200);
    const secrets = join(folder, "data", "deposito", `server-${port}`, "secrets.env");
    assert.equal(statSync(secrets).mode & 0o777, 0o600);
    terminal.press("ctrl-c");
    assert.equal(await terminal.exited, 0, terminal.text);
    await assert.rejects(fetch(`http://127.0.0.1:${port}/readyz`));
  });

  test("a dev cluster exits on a single Ctrl-C, although it reads keyboard input", async (t) => {
    const args = ["dev", "--nodes", "1", "--base-port", String(await freeServerPort())];
    const folder = temporaryFolder(t);
    const profiles = join(folder, "config", "deposito", "profiles.json");
    // The user may already have a profile named "dev" for another cluster.
    const dev = { endpoints: ["http://dev.example"], clientId: "a client elsewhere", secret: "only here" };
    mkdirSync(dirname(profiles), { recursive: true });
    writeFileSync(profiles, JSON.stringify({ current: "dev", profiles: { dev } }));
    const terminal = Terminal.open(t, args, userIn(folder, "C"));
    await terminal.waitFor("Ctrl-C stops the cluster.");
    terminal.press("ctrl-c");
    assert.equal(await terminal.exited, 0, terminal.text);
    const kept = Object.values<{ readonly secret: string }>(JSON.parse(readFileSync(profiles, "utf8")).profiles);
    assert.deepEqual([kept.length, kept.find(({ secret }) => secret === dev.secret)], [2, dev]);
    const { current, profiles: all } = JSON.parse(readFileSync(profiles, "utf8"));
    assert.deepEqual(
      all[current],
      dev,
      "the current profile stays selected, because other terminals and scheduled commands use it",
    );
  });
});
