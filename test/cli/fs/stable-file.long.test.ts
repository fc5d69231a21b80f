/** Reads of a file that another process rewrites without a pause, which keeps a core busy. */

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { test } from "node:test";
import { readStableFile } from "../../../cli/fs/stable-file.ts";
import { openSource } from "../../../client/base/source.ts";
import { runShell } from "../../support/run-deposito.ts";
import { temporaryFolder } from "../../support/serve.ts";
import { startCliUser } from "../support/cli-user.ts";

test("Command line: a small file that is rewritten constantly is read as one of its versions, or refused", async (t) => {
  const path = join(temporaryFolder(t), "data");
  const writer = spawn(process.execPath, [
    "--eval",
    `const fs = require("node:fs"), fd = fs.openSync(process.argv[1], "w+");
     const texts = ["A", "B"].map((letter) => Buffer.alloc(200_000, letter));
     for (let i = 0; ; i++) { fs.writeSync(fd, texts[i % 2], 0, 200_000, 0); if (i === 0) fs.writeSync(1, "begun"); }`,
    path,
  ]);
  t.after(() => writer.kill("SIGKILL"));
  await new Promise((resolve) => writer.stdout.once("data", resolve));
  for (let reading = 0; reading < 5; reading++) {
    const bytes = await readStableFile(path, t.signal)
      .then(({ source, sizeBytes }) => buffer(openSource(source, sizeBytes).open()))
      .catch((error: { readonly exitReason: string }) => {
        assert.equal(error.exitReason, "conflict");
      });
    if (bytes !== undefined) assert.ok([0, 200_000].includes(bytes.filter((byte) => byte === 65).byteLength));
  }
});

test("Command line: a file that is redirected to standard input is refused if it changes during the read", async (t) => {
  const { client, environment } = await startCliUser();
  const folder = temporaryFolder(t);
  writeFileSync(join(folder, "data"), Buffer.alloc(3_000_000, "a"));
  assert.match((await runShell("deposito put - --name whole < data", environment, { folder })).stdout, /^created/);
  const changing =
    "deposito put - --name cut < data & while kill -0 $! 2> /dev/null; do printf a >> data; done; wait $!";
  const { code, stderr } = await runShell(changing, environment, { folder });
  assert.deepEqual([code, /standard input changed while it was being read/.test(stderr)], [5, true], stderr);
  await assert.rejects(client.stat("cut"), { slug: "file-not-found" });
});
