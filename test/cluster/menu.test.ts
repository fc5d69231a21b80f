import assert from "node:assert/strict";
import { mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { describe, type TestContext, test } from "node:test";
import { planCluster } from "../../cli/local/cluster-file.ts";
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

/** An API port that is reserved for this test, as are its peer and S3 ports, 100 and 200 higher. */
async function freeServerPort(): Promise<number> {
  for (;;) {
    const port = [...reserved].find((each) => reserved.has(each + 100) && reserved.has(each + 200));
    if (port === undefined) for (const each of await freePorts(50)) reserved.add(each);
    else {
      for (const offset of [0, 100, 200]) reserved.delete(port + offset);
      return port;
    }
  }
}
const reserved = new Set<number>();

/** Opens the menu, and chooses to run a server on `port`. The terminal is wide enough for an invitation. */
async function openServerMenu(t: TestContext, folder: string, port: number): Promise<Terminal> {
  const terminal = Terminal.open(t, [], { ...userIn(folder, "C"), columns: 240 });
  await terminal.waitFor("? Run as");
  terminal.press("enter");
  await terminal.waitFor("? Port (4001)");
  terminal.enter(String(port));
  return terminal;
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
    await terminal.waitFor("? User or client identifier, to reconnect");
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
    await again.waitFor("? Usuário ou identificador do cliente, para reconectar");
    again.enter(clientId);
    await again.waitFor(`Bem-vindo de volta, cliente ${clientId}`);
    await again.waitFor("? O que deseja fazer?");
    again.press("down", "down", "down", "enter");
    await again.waitFor(/18,6 KiB +3\/3 +letter\.txt/);
    await again.waitFor(/letter\.txt\n\? O que deseja fazer\?/);
    again.press("ctrl-c");
    assert.equal(await again.exited, 130, again.text);
  });

  test("three servers form a cluster, and a client signs in with the root key and deposits with three replicas", async (t) => {
    const folder = temporaryFolder(t);
    writeFileSync(join(folder, "letter.txt"), "what was deposited");
    const [port, ...otherPorts] = [await freeServerPort(), await freeServerPort(), await freeServerPort()];
    const first = await openServerMenu(t, folder, port);
    await first.waitFor("start a new cluster, for this machine only");
    first.press("enter");
    const user = await first.waitFor(/Clients sign in as (\S+) with/);
    const password = await first.waitFor(/with the password (\S+)\n/);
    const servers = [first];
    for (const otherPort of otherPorts) {
      const inviter = servers.at(-1) ?? first;
      await inviter.waitFor("invite another server");
      inviter.press("enter");
      const token = await inviter.waitFor(/(dep1[\w-]+)\n\? What next/);
      const server = await openServerMenu(t, folder, otherPort);
      await server.waitFor("join a cluster, with an invitation");
      server.press("up", "enter");
      await server.waitFor("? Invitation");
      server.enter(token);
      await server.waitFor(`The server is listening at http://127.0.0.1:${otherPort}`);
      servers.push(server);
    }

    const client = Terminal.open(t, [], userIn(folder, "C"));
    await client.waitFor("? Run as");
    client.press("down", "enter");
    await client.waitFor("? Host");
    client.press("enter");
    await client.waitFor("? Port");
    client.enter(String(port));
    await client.waitFor("? User or client identifier");
    client.press("enter");
    await client.waitFor("? Registration is closed. Root user");
    client.enter(user);
    await client.waitFor("? Password");
    client.enter(password);
    await client.waitFor("? What next?");
    client.press("enter");
    await client.waitFor("? Path of the file");
    client.enter("letter.txt");
    await client.waitFor("? Name of the file (letter.txt)");
    client.press("enter");
    await client.waitFor("? Number of replicas (2)");
    client.enter("3");
    await client.waitFor(/created {2}letter\.txt {2}3 replicas/);

    const third = servers.pop() ?? first;
    await third.waitFor("stop this server");
    third.press("down", "enter");
    assert.equal(await third.exited, 0, third.text);
    const restarted = await openServerMenu(t, folder, otherPorts.at(-1) ?? 0);
    await restarted.waitFor(`The server is listening at http://127.0.0.1:${otherPorts.at(-1)}.`);
    for (const server of [restarted, ...servers]) {
      await server.waitFor("stop this server");
      server.press("ctrl-c");
      assert.equal(await server.exited, 0, server.text);
    }
    await assert.rejects(fetch(`http://127.0.0.1:${port}/readyz`));
  });

  test("a server folder with a configuration file, as releases made it, still serves and exits on Ctrl-C", async (t) => {
    const folder = temporaryFolder(t);
    const port = await freeServerPort();
    planCluster("", { nodes: 1, data: join(folder, "data", "deposito", `server-${port}`), basePort: port });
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
