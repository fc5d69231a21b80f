import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { InProcessServer, root } from "../../server/in-process-server.ts";
import { useCheapKeyDerivation } from "../../support/cheap-key-derivation.ts";
import { runCommand } from "../../support/run-deposito.ts";

useCheapKeyDerivation();

test("mc: what it says about policies", async (t) => {
  const server = await InProcessServer.create(t);
  await server.start();
  const { folder } = server;
  const environment = { MC_CONFIG_DIR: folder, MC_HOST_s: server.s3Url.replace("//", `//${root.id}:${root.secret}@`) };
  const mc = async (line: string, ...paths: readonly string[]) => {
    const { stdout, stderr } = await runCommand(["mc", "--", ...line.split(" "), ...paths], environment, { folder });
    return stdout + stderr;
  };

  await t.test("a file may have a byte-order mark, and a syntax error has its position", async () => {
    const file = join(folder, "policy.json");
    for (const line of ["admin policy create s marked", `admin user svcacct add s ${root.id} --policy`])
      for (const [text, output] of [
        ['\uFEFF{"Statement":{"Effect":"Allow","Action":"s3:*","Resource":"*"}}', /Created policy|Access Key/],
        ['{"Statement":[{}\n {}]}', /at line 2, column 2/],
        ['{"Statement":[\n{},\n  ]}', /at line 3, column 3/],
        ['{"Statement":', /at line 1, column 14/],
      ] as const) {
        await writeFile(file, text);
        assert.match(await mc(line, file), output);
      }
  });

  await t.test("a target in which strangers can write is not called download", async () => {
    for (const line of ["mb s/site", "anonymous set download s/site", "anonymous set upload s/site/in/"])
      await mc(line);
    assert.match(await mc("anonymous get s/site"), /is `custom`/);
    assert.match(await mc("anonymous get s/site/pages/"), /is `download`/);
  });
});
