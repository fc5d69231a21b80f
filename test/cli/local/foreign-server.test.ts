import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { chmodSync, closeSync, mkdirSync, openSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { serverLayout } from "../../../node/server/directory/server-directory.ts";
import { lacksLinux } from "../../support/needs.ts";
import { runCommand } from "../../support/run-deposito.ts";
import { temporaryFolder } from "../../support/serve.ts";

const skip = lacksLinux("/proc") || (process.geteuid?.() !== 0 && "NOT RUN: only root sees other users' servers");
const nobody = 65_534;

/** A process of another user that looks like a server, and the credentials that arrive at its directory's address. */
async function startForeignServer(t: TestContext) {
  const received: (string | undefined)[] = [];
  const listener = createServer((request, response) => {
    received.push(request.headers.authorization);
    response.writeHead(404, { connection: "close" }).end();
  }).listen(0, "127.0.0.1");
  t.after(() => listener.close());
  await once(listener, "listening");
  const api = { host: "127.0.0.1", port: (listener.address() as AddressInfo).port };
  const layout = serverLayout(temporaryFolder(t));
  mkdirSync(layout.lock, { recursive: true });
  writeFileSync(layout.manifest, JSON.stringify({ cluster: "c", nodeId: "n1", machine: "m", peerPort: 1 }));
  writeFileSync(layout.lastStart, JSON.stringify({ api, s3: api }));
  writeFileSync(layout.secrets, "DEPOSITO_ADMIN_TOKEN=its-own-token");
  for (const path of [layout.root, layout.state, layout.manifest, layout.lastStart, layout.secrets])
    chmodSync(path, 0o755);
  const lock = openSync(join(layout.lock, "LOCK"), "w");
  const child = spawn("sh", ["-c", "echo >&2; read line", "deposito", "server"], {
    uid: nobody,
    stdio: ["pipe", lock, "pipe"],
  });
  t.after(() => child.kill());
  closeSync(lock);
  // At the `spawn` event, /proc may not show the arguments yet.
  await once(child.stderr!, "data");
  const environment = {
    DEPOSITO_SERVER_DIR: layout.root,
    XDG_CONFIG_HOME: join(layout.root, "config"),
    DEPOSITO_ADMIN_TOKEN: "the token of root",
    DEPOSITO_ROOT_USER: "admin",
    DEPOSITO_ROOT_PASSWORD: "the password of root",
    LC_ALL: "C",
  };
  return { layout, received, run: (command: string) => runCommand([command], environment) };
}

test("Local server: another user's gets no credentials, except its own token from invite", { skip }, async (t) => {
  const { received, run } = await startForeignServer(t);
  for (const command of ["ls", "status", "login"]) assert.match((await run(command)).stderr, /was not used/, command);
  assert.equal(received.length, 0);
  await run("invite");
  assert.deepEqual(new Set(received.filter((header) => header !== undefined)), new Set(["Bearer its-own-token"]));
});

test("Local server: another user's gets no token that this user could not read", { skip }, async (t) => {
  const { layout, received, run } = await startForeignServer(t);
  const rootsOwn = join(layout.root, "private.env");
  writeFileSync(rootsOwn, "DEPOSITO_ADMIN_TOKEN=of-another-server", { mode: 0o600 });
  rmSync(layout.secrets);
  symlinkSync(rootsOwn, layout.secrets);
  assert.deepEqual([(await run("invite")).code, received], [2, []]);
});
