import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { startFaultyProxy } from "../../client/support/faulty-proxy.ts";
import { environmentOf, runCommand } from "../../support/run-deposito.ts";
import { startInFolder } from "../support/folders.ts";

test("Command line: a file that is damaged in transit replaces nothing, whatever its size", async (t) => {
  const { api, folder } = await startInFolder(t);
  const { cluster } = api;
  // No header contains this byte.
  const marked = 0xfe;
  const proxy = await startFaultyProxy(`http://127.0.0.1:${api.port}`, {
    toNode: () => (bytes) => Buffer.from(bytes.map((byte) => (byte === marked ? 0 : byte))),
  });
  const environment = environmentOf([proxy], api.client);
  await cluster.deposit(0, "file", Buffer.from("good"));
  for (const sizeBytes of [100, 1_000_000]) {
    writeFileSync(join(folder, "file"), Buffer.alloc(sizeBytes).fill(marked, 50, 51));
    const { code, stderr } = await runCommand(["put", "file"], environment, { folder });
    assert.equal(code, 7, stderr);
    assert.ok(Buffer.from("good").equals(await cluster.retrieve(0, "file")), `of ${sizeBytes} bytes`);
  }
});
