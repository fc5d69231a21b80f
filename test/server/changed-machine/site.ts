/** A cluster of servers with acknowledged files, and an operator who does what the servers' messages say. */

import assert from "node:assert/strict";
import { cpSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { OperatorClient } from "../../../client/index.ts";
import { readServerDirectory } from "../../../node/server/directory/server-directory.ts";
import type { ServerFlags } from "../../../node/server/flags.ts";
import { runDeposito } from "../../support/run-deposito.ts";
import { until } from "../../support/until.ts";
import { InProcessServer, root, rootVariables } from "../in-process-server.ts";

type ClusterJson = Awaited<ReturnType<OperatorClient["cluster"]>>;

/** What the checks need of a machine, whether it runs in this process or not. */
export interface Endpoint {
  readonly directory: string;
  readonly apiUrl: string;
}

export class Site {
  /** The machines that should be members. */
  machines: Endpoint[] = [];
  rootKey = root;
  readonly #t: TestContext;
  readonly #names = new Map<InProcessServer, string>();
  readonly #files: string[] = [];

  constructor(t: TestContext) {
    this.#t = t;
  }

  get servers(): readonly InProcessServer[] {
    return this.machines.filter((machine) => machine instanceof InProcessServer);
  }

  async newServer(): Promise<InProcessServer> {
    const server = await InProcessServer.create(this.#t);
    this.#names.set(server, `machine-${this.#names.size + 1}`);
    return server;
  }

  /** Founds the cluster or joins it, until it has this many machines. */
  async grow(size: number): Promise<void> {
    while (this.machines.length < size) {
      const [first] = this.machines;
      const server = await this.newServer();
      await this.start(server, first && { join: (await this.operator(first).invite()).token });
      this.machines.push(server);
    }
    await this.healthy();
  }

  /** Gives the machines these roles, in their order. */
  async setRoles(roles: readonly ("voter" | "storage")[]): Promise<void> {
    const [first] = this.machines as [Endpoint];
    for (const wanted of ["voter", "storage"])
      for (const [index, role] of roles.entries())
        if (role === wanted)
          await this.run(first, ["node", "set", nodeOf(this.machines[index] as Endpoint), "--role", role, "--wait"]);
  }

  /** Adds machines to the list of peers, and starts them without waiting. The others keep the list that they have. */
  async list(count: number): Promise<readonly InProcessServer[]> {
    const added = await Promise.all(Array.from({ length: count }, () => this.newServer()));
    this.machines.push(...added);
    for (const server of added.toReversed()) await this.launch(server);
    return added;
  }

  /** Starts with all machines as the list of peers, and does not wait. */
  async launch(
    server: InProcessServer,
    flags: ServerFlags = {},
    variables = rootVariables(this.rootKey),
  ): Promise<void> {
    const config = quickRepair(join(server.directory, ".."));
    await server.launch(this.servers, variables, { machine: this.#names.get(server), config, ...flags });
  }

  /** Starts as a unit file would. A refusal is left in `server.failure`. */
  async start(server: InProcessServer, flags: ServerFlags = {}, key = this.rootKey): Promise<void> {
    const config = quickRepair(join(server.directory, ".."));
    await until("the cluster's call to a joiner has not timed out", async () => {
      await server
        .start(rootVariables(key), { machine: this.#names.get(server), config, ...flags })
        .catch(() => undefined);
      // A busy machine can take longer to answer than the cluster waits. The invitation is then still valid.
      return !/cannot reach this machine \(\S+ no answer within/.test(server.failure ?? "");
    });
  }

  /**
   * Puts a stopped server's snapshot back, and waits for the clock to pass the lost terms. Terms count seconds, and only
   * a test can start, stop and roll back a machine within one.
   */
  async rollBack(server: InProcessServer, snapshot: string): Promise<void> {
    replaceDirectory(server.directory, snapshot);
    const lost = Math.max(...server.log.map((line) => Number(/"term":(\d+)/.exec(line)?.[1] ?? 0)));
    await until("the clock has passed the lost terms", () => Math.floor(Date.now() / 1000) > lost);
  }

  operator({ directory, apiUrl }: Endpoint): OperatorClient {
    return new OperatorClient({ endpoints: [apiUrl], adminToken: adminTokenOf(directory), retry: { timeoutMs: 5000 } });
  }

  status(machine: Endpoint): Promise<ClusterJson> {
    return this.operator(machine).cluster();
  }

  send(
    method: string,
    { apiUrl }: Endpoint,
    path: string,
    { key = this.rootKey, body = "", more = {} } = {},
  ): Promise<Response> {
    const headers = { authorization: `Basic ${btoa(`${key.id}:${key.secret}`)}`, connection: "close", ...more };
    return fetch(`${apiUrl}${path}`, { method, headers, body: body || null });
  }

  async deposit(through = this.machines[0] as Endpoint): Promise<void> {
    for (const _ of [1, 2, 3]) {
      const path = `/v1/files/docs/${this.#files.length}`;
      await until(`${path} is stored`, async () => (await this.send("PUT", through, path, { body: path })).ok);
      this.#files.push(path);
    }
  }

  async remove(through: Endpoint): Promise<void> {
    assert.ok((await this.send("DELETE", through, this.#files.pop() ?? "")).ok);
  }

  /** Asserts that the machine calls no acknowledged file missing, and returns whether it has served them all. */
  async serves(machine: Endpoint): Promise<boolean> {
    for (const path of this.#files) {
      const response = await this.send("GET", machine, path).catch(() => undefined);
      const text = await response?.text();
      assert.notEqual(response?.status, 404, `${machine.apiUrl} calls ${path} missing`);
      if (response?.status !== 200) return false;
      assert.equal(text, path);
    }
    return true;
  }

  /** Waits until every machine knows exactly these machines as up, has nothing to complain of, and serves every file. */
  async healthy(): Promise<void> {
    for (const machine of this.machines) {
      let seen: ClusterJson | undefined;
      const isHealthy = async () => {
        seen = await this.status(machine);
        const { nodes, trouble, replicas, leader } = seen;
        const voters = nodes.filter(({ membership }) => membership === "voter");
        return (
          new Set(nodes.map((node) => node.machine)).size === this.machines.length &&
          nodes.every(({ state }) => state === "up") &&
          (nodes.filter(({ automaticRole }) => automaticRole).length < 3 || voters.length >= 3) &&
          replicas.present >= replicas.wanted &&
          leader !== null &&
          !trouble
        );
      };
      await until("the cluster is healthy", isHealthy).catch(() =>
        assert.fail(
          JSON.stringify([
            this.servers.map(({ failure }) => failure),
            seen?.trouble,
            seen?.replicas,
            seen?.nodes.map(({ id, state, membership }) => [id, state, membership]),
          ]),
        ),
      );
      await until("the machine is ready", async () => (await this.send("GET", machine, "/readyz")).ok);
      // A slow machine may lose its leader again. A 404 or wrong bytes still fail at once.
      await until("the machine serves every file", () => this.serves(machine));
    }
  }

  /** Asserts that the other machines count the node as down, and do not call its loss free. */
  async reportsDown(machine: Endpoint, node: string): Promise<void> {
    for (const other of this.machines.filter((each) => each !== machine)) {
      await until(`${node} is down`, async () => {
        const { nodes, failureCost } = await this.status(other);
        return (
          nodes.find(({ id }) => id === node)?.state !== "up" &&
          (nodes.length > 3 || failureCost?.costsNothing === false)
        );
      });
      await this.serves(other);
    }
  }

  /** Runs the commands that `message` quotes after `from`, in their order. `machine` has printed it. */
  async follow(machine: Endpoint, message: string, from: RegExp): Promise<void> {
    const advice = message.split(from)[1];
    assert.ok(advice !== undefined, message);
    const others = this.machines.filter((each) => each !== machine);
    let backups: readonly { readonly path: string; readonly changes: number }[] = [];
    for (const [, command = ""] of advice.matchAll(/`deposito ([^`]+)`/g)) {
      const [verb, directory, ...rest] = command.split(" ");
      // "DIR" stands for the directory of the other machine, and a path for each directory of the cluster.
      const each = this.servers.filter((server) => directory !== "DIR" || server !== machine);
      // Its exit code depends on how far the join before it has come.
      if (verb === "status") await this.healthy();
      if (verb === "backup") {
        for (const server of this.servers) await server.stop();
        const saved = [];
        for (const server of each) {
          const printed = await this.run(server, [verb, server.directory, ...rest.slice(0, -1), "metadata.backup"]);
          saved.push({
            path: join(server.directory, "..", "metadata.backup"),
            changes: Number(/(\d+) changes/.exec(printed)?.[1]),
          });
        }
        backups = saved.toSorted((one, other) => other.changes - one.changes);
      } else if (verb === "restore") {
        const args = rest.map((word) => (word.endsWith(".backup") ? (backups[0]?.path ?? "") : word));
        for (const server of each) await this.run(server, [verb, server.directory, ...args]);
        await Promise.all(each.map((server) => this.start(server)));
      } else if (verb === "invite") {
        if (machine instanceof InProcessServer)
          await this.start(machine, { join: await this.token(others[0] as Endpoint) });
      } else if (verb === "reset") await this.run(machine, [...command.split(" "), "--force"]);
      // The operator accepts that the cluster needs all its other machines until this one is back.
      else if (command.startsWith("node remove "))
        await this.run(others[0] ?? machine, [...command.split(" "), "--force"]);
      else await this.run(others[0] ?? machine, command.split(" "));
    }
  }

  async token(machine: Endpoint, ...flags: readonly string[]): Promise<string> {
    return /dep1\S+/.exec(await this.run(machine, ["invite", machine.directory, ...flags]))?.[0] ?? "";
  }

  /** Runs a command on the machine, logged in with the root key. */
  async run({ directory, apiUrl }: Endpoint, args: readonly string[]): Promise<string> {
    const { id, secret } = this.rootKey;
    const environment = { DEPOSITO_ENDPOINTS: apiUrl, DEPOSITO_CLIENT_ID: id, DEPOSITO_CLIENT_SECRET: secret };
    const folder = join(directory, "..");
    const { code, stdout, stderr } = await runDeposito(args, { ...environment, DEPOSITO_PROFILES: "none" }, { folder });
    assert.equal(code, 0, `deposito ${args.join(" ")}: ${stderr}`);
    return stdout;
  }
}

/** A healthy cluster of `size` machines, with files. */
export async function siteOf(t: TestContext, size: number) {
  const site = new Site(t);
  await site.grow(size);
  await site.deposit();
  return { site, servers: site.servers as [InProcessServer, InProcessServer, InProcessServer] };
}

export function nodeOf({ directory }: Pick<Endpoint, "directory">): string {
  return readServerDirectory(directory).manifest.nodeId;
}

/** Makes `to` a copy of `from`, or an empty directory. */
export function replaceDirectory(to: string, from?: string): void {
  rmSync(to, { recursive: true, force: true });
  if (from === undefined) mkdirSync(to);
  else cpSync(from, to, { recursive: true });
}

/** Writes a file for `--config`, with which a node that is down counts as away after a second. */
export function quickRepair(folder: string): string {
  const path = join(folder, "settings.json");
  writeFileSync(path, JSON.stringify({ repair: { graceMs: 1000 } }));
  return path;
}

/** Resolves to the message with which the server has stopped. */
export async function refusalOf(server: InProcessServer): Promise<string> {
  await until("the server stops", () => server.failure !== undefined);
  return server.failure ?? "";
}

function adminTokenOf(directory: string): string {
  return readServerDirectory(directory).secrets["DEPOSITO_ADMIN_TOKEN"] ?? "";
}
