/** The steps that `remote verify` advises end what it has found. */

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import fs from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { InProcessServer, root, rootVariables } from "../server/in-process-server.ts";
import { environmentOf, runDeposito } from "../support/run-deposito.ts";
import { temporaryFolder } from "../support/serve.ts";
import { until } from "../support/until.ts";

const fileBytes = 300_000;

async function start(t: TestContext) {
  const server = await InProcessServer.create(t);
  await server.start(rootVariables());
  const disks = temporaryFolder(t);
  const environment = environmentOf([server.apiUrl], { clientId: root.id, secret: root.secret });
  const run = async (line: string, exitCode = 0) => {
    const { code, stdout, stderr } = await runDeposito(line.split(" "), environment);
    assert.equal(code, exitCode, `${line}: ${stdout}${stderr}`);
    return stdout + stderr;
  };
  await server.client().put("report", randomBytes(fileBytes));
  await run(`remote add main ${join(disks, "main")} --backup --no-protect --force`);
  await run(`remote add usb ${join(disks, "usb")} --mirror --copy-every 1s --force`);
  await run("remote backup usb --wait");
  return {
    server,
    run,
    passes: async (name: string) => (await runDeposito(["remote", "verify", name], environment)).code === 0,
    /** Deletes the file's object there. */
    lose: (name: string) => {
      const paths = fs.globSync(join(disks, name, "data/**")).filter((path) => fs.statSync(path).size > fileBytes);
      assert.equal(paths.length, 1);
      for (const path of paths) fs.rmSync(path);
    },
  };
}

function advised(report: string): readonly string[] {
  return [...report.matchAll(/deposito (remote \w+ \w+(?: --wait| [0-9a-f-]{36})*)/g)].map(([, line = ""]) => line);
}

test("Verify: damage that another store repairs is reported once", async (t) => {
  const { run, lose } = await start(t);
  for (const name of ["usb", "main"]) {
    lose(name);

    const report = await run(`remote verify ${name}`, 7);

    assert.match(report, /checked 1 file, .*; 1 damaged/);
    assert.deepEqual(advised(report), [`remote verify ${name}`]);
    await run(`remote verify ${name}`);
  }
});

test("Verify: the advised steps end a loss that no store can repair, on the backup and on its mirror", async (t) => {
  const { server, run, lose, passes } = await start(t);
  await server.client().remove("report");
  for (const name of ["usb", "main"]) lose(name);

  const [checkBackup = "", catchUp = ""] = advised(await run("remote verify usb", 7));
  let steps = advised(await run(checkBackup, 7));
  // The server may have made a point without the file by itself.
  if (steps.length > 1) {
    await run(steps[0] ?? "");
    steps = advised(await run(steps[1] ?? "", 7));
  }
  await run(`${steps[0]} --force`);
  await run(catchUp);

  await run("remote verify main");
  await until("the mirror has deleted the damaged points", () => passes("usb"));
  assert.match(await run("status"), /deposito remote set main --acknowledge-loss/);
  await run("remote set main --acknowledge-loss");
  await until("the warning has ended", async () => !(await run("status")).includes("has lost recovery points"));
});
