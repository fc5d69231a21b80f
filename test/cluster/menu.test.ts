import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { describe, type TestContext, test } from "node:test";
import { planCluster } from "../../cli/local/cluster-file.ts";
import { Profiles } from "../../cli/profile/profiles.ts";
import { english, type Texts } from "../../cli/texts/english.ts";
import { portuguese } from "../../cli/texts/portuguese.ts";
import { DepositoClient } from "../../client/index.ts";
import { waitUntilStoppable } from "../../node/server/healthcheck.ts";
import { findLocalServers } from "../../node/server/server.ts";
import { hangTimeoutMs } from "../support/cluster-options.ts";
import { freePorts } from "../support/free-ports.ts";
import { temporaryFolder } from "../support/serve.ts";
import { Terminal, type TerminalOptions } from "../support/terminal.ts";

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

/** Adds a server with an invitation from the menu of `inviter`. */
async function addServer(t: TestContext, folder: string, inviter: Terminal, port: number): Promise<Terminal> {
  await inviter.choose("What next?", "invite another server");
  const token = await inviter.waitFor(/(dep1[\w-]+)\n\? What next/);
  const server = await openServerMenu(t, folder, port);
  await server.choose("Cluster", "join a cluster");
  await server.answer("Invitation", token);
  await server.waitFor(`The server is listening at http://127.0.0.1:${port}`);
  return server;
}

interface Person extends TerminalOptions {
  readonly texts: Texts;
  /** The content of this person's letter.bin. */
  readonly bytes: Buffer;
}

function personWith(t: TestContext, texts: Texts, variables: TerminalOptions["environment"]): Person {
  const { folder, environment } = userIn(temporaryFolder(t), texts.locale);
  const bytes = randomBytes(19_000);
  writeFileSync(join(folder, "letter.bin"), bytes);
  return { folder, environment: { ...environment, ...variables }, texts, bytes };
}

async function openClientMenu(t: TestContext, person: Person, port: number, identifier: string): Promise<Terminal> {
  const { menu } = person.texts;
  const terminal = Terminal.open(t, [], person);
  await terminal.choose(menu.role, menu.client);
  await terminal.answer(menu.host, "127.0.0.1");
  await terminal.answer(menu.port, String(port));
  await terminal.answer(menu.clientId.replace(/\(.*/, ""), identifier);
  return terminal;
}

async function depositLetter(terminal: Terminal, { texts: { menu } }: Person, replicas: number): Promise<void> {
  await terminal.choose(menu.action, menu.deposit);
  await terminal.answer(menu.path, "letter.bin");
  await terminal.answer(menu.name);
  await terminal.answer(menu.replicas, String(replicas));
}

async function quit(terminal: Terminal, { texts: { menu } }: Person): Promise<void> {
  await terminal.choose(menu.action, menu.quit);
  assert.equal(await terminal.exited, 0, terminal.text);
}

const lacksProc = process.platform !== "linux" && "servers are found in /proc";

describe("Menu", () => {
  test("two new clients keep their own files on three servers, of which one is killed", {
    skip: lacksProc,
  }, async (t) => {
    // Ana runs the servers. Bruno's menu finds none of them, as on another machine.
    const ana = personWith(t, english, { DEPOSITO_SERVER_DIR: undefined });
    const bruno = personWith(t, portuguese, { DEPOSITO_SERVER_DIR: "" });
    const ports = [await freeServerPort(), await freeServerPort(), await freeServerPort()] as const;
    const first = await openServerMenu(t, ana.folder, ports[0]);
    await first.choose("Cluster", "start a new cluster, for this machine only");
    const root = await first.waitFor(/The root user is (\S+) with/);
    const password = await first.waitFor(/with the password (\S+)\n/);
    const second = await addServer(t, ana.folder, first, ports[1]);
    const third = await addServer(t, ana.folder, second, ports[2]);
    const { apiUrl, layout, manifest, secrets, pid } =
      findLocalServers(join(ana.folder, "data", "deposito", `server-${ports[0]}`))[0] ?? assert.fail(first.text);

    const anas = await openClientMenu(t, ana, ports[0], "");
    const anaId = await anas.waitFor(/You are client ([0-9a-f-]{36})/);
    const brunos = await openClientMenu(t, bruno, ports[0], "");
    await brunos.answer("Usuário root", root);
    await brunos.answer("Senha", password);
    const brunoId = await brunos.waitFor(/Você é o cliente ([0-9a-f-]{36})/);
    assert.equal(new Set([root, anaId, brunoId]).size, 3);
    await assert.rejects(DepositoClient.register({ endpoints: [apiUrl] }), { slug: "unauthenticated" });

    await depositLetter(anas, ana, 1);
    await anas.waitFor(/Size 18\.6 KiB, hash [0-9a-f]{64}[^]*created {2}letter\.bin {2}1 replica/);
    await depositLetter(brunos, bruno, 2);
    await brunos.waitFor("criado  letter.bin  2 réplicas");
    await depositLetter(anas, ana, 2);
    await anas.waitFor("replicas changed  letter.bin  2 replicas");
    await brunos.choose("O que deseja fazer?", "alterar a quantidade de réplicas");
    await brunos.choose("Qual arquivo?", "letter.bin");
    await brunos.answer("Quantidade de réplicas (2)", "3");
    await brunos.waitFor("letter.bin  3 réplicas");
    await Promise.all([quit(anas, ana), quit(brunos, bruno)]);

    const [secret = ""] = new Profiles(bruno.environment).secretsOf(brunoId);
    const clientAt = (port: number): DepositoClient =>
      new DepositoClient({
        endpoints: [`http://127.0.0.1:${port}`],
        clientId: brunoId,
        secret,
        retry: { timeoutMs: hangTimeoutMs },
      });
    const { placement } = await clientAt(ports[0]).stat("letter.bin");
    assert.ok(placement.some(({ node, state }) => node === manifest.nodeId && state === "present"));
    // A server that has just joined may not vote yet.
    await waitUntilStoppable(layout.root, hangTimeoutMs);
    process.kill(pid, "SIGKILL");
    await first.waitFor("The server has exited");

    for (const [person, id, port, row] of [
      [ana, anaId, ports[1], /18\.6 KiB +\d\/2 +letter\.bin/],
      [bruno, brunoId, ports[2], /18,6 KiB +\d\/3 +letter\.bin/],
    ] as const) {
      const { menu } = person.texts;
      await clientAt(port).stat("letter.bin"); // waits for the election
      const terminal = await openClientMenu(t, person, port, id);
      await terminal.waitFor(menu.knownClient(id));
      await terminal.choose(menu.action, menu.list);
      await terminal.waitFor(row);
      await terminal.choose(menu.action, menu.retrieve);
      await terminal.waitFor(`? ${menu.whichFile}\n❯ letter.bin\n  ${menu.back}`);
      await terminal.choose(menu.whichFile, "letter.bin");
      await terminal.answer(menu.saveTo, "copy.bin");
      await quit(terminal, person);
      assert.deepEqual(readFileSync(join(person.folder, "copy.bin")), person.bytes);
      const saved = readFileSync(new Profiles(person.environment).file, "utf8");
      for (const text of [root, password, ...Object.values(secrets)]) assert.ok(!saved.includes(text ?? ""), saved);
    }

    const restarted = await openServerMenu(t, ana.folder, ports[0]);
    await restarted.waitFor(`The server is listening at ${apiUrl}.`);
    await third.choose("What next?", "stop this server");
    assert.equal(await third.exited, 0, third.text);
    for (const server of [restarted, second]) {
      await server.waitFor("stop this server");
      server.press("ctrl-c");
      assert.equal(await server.exited, 0, server.text);
    }
    await assert.rejects(fetch(`${apiUrl}/readyz`));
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
