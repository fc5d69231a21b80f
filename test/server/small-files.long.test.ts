import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { globSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import type { ClusterStatusJson } from "../../client/wire.ts";
import { systemClock } from "../../node/base/clock.ts";
import { readServerDirectory } from "../../node/server/directory/server-directory.ts";
import { compareWithSpare } from "../../node/server/directory/spare-files.ts";
import { layoutOf } from "../../node/storage/disk/layout.ts";
import { useCheapKeyDerivation } from "../support/cheap-key-derivation.ts";
import { InProcessServer, rootVariables } from "./in-process-server.ts";

useCheapKeyDerivation();

async function withFile(t: TestContext) {
  const server = await InProcessServer.create(t);
  await server.start();
  await server.s3("PUT", "/files");
  await server.s3("PUT", "/files/a", { body: "bytes" });
  await server.stop();
  const { layout, secrets } = readServerDirectory(server.directory);
  const headers = { authorization: `Bearer ${secrets["DEPOSITO_ADMIN_TOKEN"]}` };
  const reported = async () => {
    let paths: unknown;
    await server.until("the repair is reported", async () => {
      const { problems } = (await (
        await fetch(`${server.apiUrl}/v1/cluster`, { headers })
      ).json()) as ClusterStatusJson;
      paths = problems?.find(({ code }) => code === "metadata-repaired")?.values["paths"];
      return paths !== undefined;
    });
    return new Set(paths as readonly string[]);
  };
  const serve = async () => {
    await server.start();
    assert.equal(await (await server.s3("GET", "/files/a")).text(), "bytes");
  };
  return { server, layout, secrets, data: layoutOf(layout.data), reported, serve };
}

for (const owner of ["server", "node"])
  test(`Small files: a start repairs those of the ${owner} once, and the report outlasts a restart`, async (t) => {
    const { server, layout, data, reported, serve } = await withFile(t);
    const { lock } = owner === "server" ? layout : data;
    const files =
      owner === "server"
        ? [layout.manifest, layout.secrets, layout.lastStart]
        : [data.staged, data.setAside, data.members, data.scrub, data.counts, data.erased, data.coverage, data.place];
    for (const path of [...files, join(lock, "CURRENT")]) writeFileSync(path, Buffer.alloc(12));

    await serve();
    await serve();

    assert.deepEqual(await reported(), new Set([lock, ...files]));
    assert.ok(!server.logged.some((line) => line.includes("repaired")));
  });

/** Returns a function that makes the next server compare its files with their spares, as it does once a minute. */
function holdComparison(server: InProcessServer): () => void {
  const held: (() => void)[] = [];
  const after: typeof systemClock.after = (delayMs, task) => {
    // The server sets this timer before its node starts.
    if (held.length > 0) return systemClock.after(delayMs, task);
    held.push(task);
    return () => undefined;
  };
  server.environment = { ...server.environment, clock: { ...systemClock, after } };
  return () => held[0]?.();
}

test("Small files: a running server repairs its secrets", async (t) => {
  const { server, layout, reported, serve } = await withFile(t);
  const compareFiles = holdComparison(server);
  await serve();
  writeFileSync(layout.secrets, Buffer.alloc(12));

  compareFiles();

  assert.deepEqual(await reported(), new Set([layout.secrets]));
});

for (const state of ["stopped", "running"])
  test(`Small files: secrets that move to the environment while the server is ${state} stay off the disk`, async (t) => {
    const { server, layout, secrets, serve } = await withFile(t);
    const compareFiles = holdComparison(server);
    if (state === "running") await serve();
    writeFileSync(layout.secrets, "");
    compareFiles();
    await server.stop();

    await server.start({ ...rootVariables(), ...secrets });

    assert.equal(await (await server.s3("GET", "/files/a")).text(), "bytes");
    const empty = { bytes: Buffer.alloc(0), mtimeMs: statSync(layout.secrets).mtimeMs };
    assert.deepEqual(compareWithSpare(layout.secrets), { type: "read", file: empty, spare: empty });
    assert.deepEqual(globSync("**/*secrets*", { cwd: layout.state }).sort(), ["lock/spare-secrets.env", "secrets.env"]);
    assert.ok(!server.log.some((line) => line.includes("repaired")));
  });

test("Small files: a start survives damage to each file of the segment index", async (t) => {
  const { server, data, reported, serve } = await withFile(t);
  const time = join(server.folder, "time");
  const damages: readonly ((bytes: Buffer) => Uint8Array)[] = [
    (bytes) => bytes.map((byte, at) => (at === 12 ? byte ^ 1 : byte)),
    (bytes) => bytes.fill(0),
    (bytes) => bytes.subarray(0, bytes.length >> 1),
  ];
  for (const pattern of ["*.ldb", "CURRENT", "MANIFEST-*", "*.log", "CHECKED"])
    for (const damage of damages) {
      // One start moves the rows into a table, and the next notes that table as verified.
      await serve();
      await serve();
      await server.stop();
      const path = globSync(join(data.segmentIndex, pattern)).sort()[0] ?? assert.fail(pattern);
      execFileSync("touch", ["-r", path, time]);
      writeFileSync(path, damage(readFileSync(path)));
      execFileSync("touch", ["-r", time, path]);
      await serve();
    }
  assert.deepEqual(await reported(), new Set([data.segmentIndex]));
});
