import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { signRequest } from "../../api/s3/support/sign-request.ts";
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

  await t.test("a target that strangers can read or list is not called upload", async (t) => {
    const put = async (url: string, body: string) => {
      const request = { method: "PUT", url, body, port: server.ports.s3, nowMs: Date.now() };
      const headers = signRequest({ ...request, clientId: root.id, secret: root.secret });
      const response = await fetch(server.s3Url + url, { method: "PUT", body, headers });
      assert.ok(response.ok, await response.text());
    };
    const everyone = '<Grantee xsi:type="Group"><URI>http://acs.amazonaws.com/groups/global/AllUsers</URI></Grantee>';
    const acl = `<AccessControlPolicy><AccessControlList><Grant>${everyone}<Permission>READ</Permission></Grant></AccessControlList></AccessControlPolicy>`;
    const Statement = { Effect: "Allow", Principal: "*", Action: "s3:ListBucket", Resource: "arn:aws:s3:::listed" };
    for (const bucket of ["inbox", "listed", "read"]) await mc(`mb s/${bucket}`);
    await put("/listed?policy", JSON.stringify({ Statement }));
    await put(
      "/read?ownershipControls",
      "<OwnershipControls><Rule><ObjectOwnership>ObjectWriter</ObjectOwnership></Rule></OwnershipControls>",
    );
    await put("/read/a", "a");
    await put("/read/a?acl", acl);
    for (const [target, name] of Object.entries({ inbox: /`upload`/, "listed/in/": /`custom`/, read: /`custom`/ }))
      await t.test(target, async () => {
        assert.match(await mc(`anonymous set upload s/${target}`), name);
        assert.match(await mc(`anonymous get s/${target}`), name);
      });
  });
});
