import assert from "node:assert/strict";
import { fork } from "node:child_process";
import { once } from "node:events";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type RequestListener } from "node:http";
import { join } from "node:path";
import { after, describe, test } from "node:test";
import { DepositoClient } from "../../client/index.ts";
import { startApi } from "../api/support/running-api.ts";
import { listenOnFreePort } from "../support/listen-on-free-port.ts";
import type { CommandResult } from "../support/run-deposito.ts";
import { temporaryFolder } from "../support/serve.ts";
import type { Job } from "./support/commands-child.ts";
import type { Fault } from "./support/faulty-connection.ts";

/** Servers that are not nodes, and their response to every request. */
const others: Readonly<Record<string, RequestListener>> = {
  "a login page": (_, reply) => reply.writeHead(200, { "content-type": "text/html" }).end("<h1>Log in</h1>"),
  "a website without the page": (_, reply) => reply.writeHead(404, { "content-type": "text/html" }).end("<h1>Oh</h1>"),
  "a redirection": (_, reply) => reply.writeHead(302, { location: "http://login.example/" }).end(),
  "a server that accepts every request": (_, reply) => reply.writeHead(204, { "x-request-id": "1" }).end(),
  "another program's JSON": (_, reply) => reply.writeHead(200, { "content-type": "application/json" }).end("{}"),
  "another program's refusal": (_, reply) =>
    reply.writeHead(404, { "content-type": "application/problem+json" }).end('{ "type": "about:blank" }'),
};

/** Half of a file that is too large for `fetch`, and is therefore streamed. */
const half = 150_000;
const faults: Readonly<Record<string, Fault>> = {
  "stalls on the request": { kind: "stall", direction: "up", afterBytes: 0 },
  "stalls on the response": { kind: "stall", direction: "down", afterBytes: 0 },
  "stalls in the middle of an upload": { kind: "stall", direction: "up", afterBytes: half },
  "stalls in the middle of a download": { kind: "stall", direction: "down", afterBytes: half },
  "is cut on the request": { kind: "cut", direction: "up", afterBytes: 0 },
  "is cut on the response": { kind: "cut", direction: "down", afterBytes: 0 },
  "is cut in the middle of an upload": { kind: "cut", direction: "up", afterBytes: half },
  "is cut in the middle of a download": { kind: "cut", direction: "down", afterBytes: half },
  "delays each response by 20 s": { kind: "delay", direction: "down", afterBytes: 0, isPersistent: true },
};

const commands: Readonly<Record<string, readonly string[]>> = {
  put: ["put", "film"],
  "put (resumable)": ["parts", "film"],
  get: ["get", "film", "-o", "back"],
  rm: ["rm", "film"],
  check: ["check", "film"],
};

describe("Commands with a faulty connection, or with a server that is not a node", async () => {
  const api = await startApi();
  const direct = new DepositoClient({ endpoints: [`http://127.0.0.1:${api.port}`], ...api.client });
  const folder = temporaryFolder({ after });
  const bytes = Buffer.alloc(2 * half, "film");
  writeFileSync(join(folder, "film"), bytes);

  const child = fork(join(import.meta.dirname, "support/commands-child.ts"), {
    cwd: folder,
  });
  after(() => child.kill());
  await once(child, "spawn");
  const run = async (job: Job): Promise<CommandResult> => {
    const ended = once(child, "message");
    child.send(job);
    return (await ended)[0] as CommandResult;
  };

  /** Stores the file on the node, or removes it if the command deposits it. */
  const prepare = async (command: string): Promise<void> => {
    rmSync(join(folder, "back"), { force: true });
    if (command.startsWith("put")) await direct.remove("film").catch(() => undefined);
    else await direct.put("film", bytes, { replicas: 1 });
  };

  /** Whether the command had its intended effect. */
  const isDone = async (command: string): Promise<boolean> => {
    if (command === "get") return readFileSync(join(folder, "back")).equals(bytes);
    const { records } = await direct.page();
    return records.length === (command === "rm" ? 0 : 1);
  };

  /** Runs a command against a server that handles every request with `reply`. */
  const runAgainst = async (reply: RequestListener, job: Pick<Job, "args" | "fault">): Promise<CommandResult> => {
    const server = createServer((request, response) => request.resume().on("end", () => reply(request, response)));
    return await run({ ...job, port: await listenOnFreePort(server), ...api.client });
  };

  let createdUploads = 0;
  api.server.on("request", ({ url }) => (createdUploads += url === "/v1/uploads" ? 1 : 0));

  test("a resumable upload continues from its offset after a stall", async () => {
    await prepare("put");
    const fault = faults["stalls in the middle of an upload"];
    assert.ok(fault !== undefined);
    createdUploads = 0;
    const { code } = await run({ args: ["parts", "film"], port: api.port, ...api.client, fault });
    assert.deepEqual([code, createdUploads], [0, 1]);
  });

  for (const [command, args] of Object.entries(commands)) {
    // A fault in the middle of a transfer never occurs in a direction that carries no file.
    const carries = command.startsWith("put") ? "up" : command === "get" ? "down" : undefined;
    const occurring = Object.entries(faults).filter(([, each]) => each.afterBytes === 0 || each.direction === carries);
    for (const [faultName, fault] of occurring)
      test(`${command} succeeds if the connection ${faultName}`, async () => {
        await prepare(command);
        const { code, stderr } = await run({ args, port: api.port, ...api.client, fault });
        assert.deepEqual([code, await isDone(command)], [0, true], stderr);
      });

    for (const [other, reply] of Object.entries(others))
      test(`${command} fails if the address belongs to ${other}`, async () => {
        const { code, stdout, stderr } = await runAgainst(reply, { args });
        assert.deepEqual([code, stdout], [1, ""], stderr);
        assert.match(stderr, /returned \d+ (without|with|instead of) |redirects to/);
      });

    test(`${command} exits with 6 if a proxy has no node behind it`, async () => {
      const fault = { kind: "delay", direction: "down", afterBytes: 0, isPersistent: true } as const;
      const reply: RequestListener = (_, response) => response.writeHead(502, { "content-type": "text/html" }).end();
      const { code, stdout, stderr } = await runAgainst(reply, { args, fault });
      assert.deepEqual([code, stdout], [6, ""], stderr);
    });

    test(`${command} exits with 6 if every connection stalls`, async () => {
      const fault = { kind: "stall", direction: "up", afterBytes: 0, isPersistent: true } as const;
      const { code, stdout } = await run({ args, port: api.port, ...api.client, fault });
      assert.deepEqual([code, stdout], [6, ""]);
    });
  }
});
