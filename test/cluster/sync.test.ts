import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { test } from "node:test";
import { startCluster } from "../support/cluster.ts";
import { bundled } from "../support/node-bundle.ts";
import { environmentOf, runDeposito } from "../support/run-deposito.ts";
import { temporaryFolder } from "../support/serve.ts";

const count = 400;

test("Sync: every file arrives in both directions although a node is killed midway", async (t) => {
  const cluster = await startCluster(t, { nodes: 3 });
  const { credentials } = await cluster.registerClient();
  const folder = temporaryFolder(t);
  mkdirSync(join(folder, "here"));
  for (let at = 0; at < count; at++) writeFileSync(join(folder, "here", `${at}`), `file ${at} `.repeat(at));
  const environment = environmentOf(
    cluster.members.map(({ api }) => api),
    credentials,
  );
  for (const [direction, victim] of [
    [["./here", "x/"], "n1"],
    [["x/", "./back"], "n2"],
  ] as const) {
    const child = spawn(process.execPath, [bundled("main"), "sync", ...direction], {
      cwd: folder,
      env: { ...process.env, ...environment },
      stdio: ["ignore", "pipe", "pipe"],
    });
    t.after(() => child.kill("SIGKILL"));
    const ended = once(child, "exit");
    const stderrChunks = child.stderr.toArray();
    let lines = 0;
    for await (const _ of createInterface(child.stdout)) if (++lines === count / 4) await cluster.node(victim).kill();
    const [code] = (await ended) as [number];
    // The command reports the files that failed, and running it again copies them.
    const again = code === 0 ? undefined : await runDeposito(["sync", ...direction], environment, { folder });
    assert.equal(again?.code ?? code, 0, `${Buffer.concat(await stderrChunks).toString()}\n${again?.stderr}`);
    await cluster.node(victim).restart();
    await cluster.waitForLeader();
  }
  const names = readdirSync(join(folder, "here"));
  assert.equal(names.length, count);
  for (const name of names)
    assert.ok(readFileSync(join(folder, "back", name)).equals(readFileSync(join(folder, "here", name))), name);
});
