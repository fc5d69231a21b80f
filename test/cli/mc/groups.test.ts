import assert from "node:assert/strict";
import { test } from "node:test";
import { InProcessServer, root } from "../../server/in-process-server.ts";
import { useCheapKeyDerivation } from "../../support/cheap-key-derivation.ts";
import { runCommand } from "../../support/run-deposito.ts";

useCheapKeyDerivation();

test("mc: a group is managed, and user info shows a user's groups and own rights", async (t) => {
  const server = await InProcessServer.create(t);
  await server.start();
  const rights = [{ prefix: "docs/", actions: ["list", "get"] }] as const;
  await server.client().addUser({ name: "ana", password: "a long password", rights });
  const { folder } = server;
  const environment = { MC_CONFIG_DIR: folder, MC_HOST_s: server.s3Url.replace("//", `//${root.id}:${root.secret}@`) };
  for (const [line, output] of [
    ["admin group add s staff ana", /Added members `ana`/],
    ["admin policy attach s readonly --group staff", /To Group: staff/],
    ["admin policy attach s readonly --group staff --user ana", /either the user/],
    ["admin policy attach s readwrite --group staff", /To Group: staff\n$/],
    ["admin policy detach s readwrite readonly --group staff", /From Group: staff\n$/],
    ["admin policy set s writeonly group=staff", /is set on group/],
    ["admin group disable s staff", /Disabled group/],
    ["admin group info s staff", /Status: disabled\nPolicy: writeonly\nMembers: ana/],
    ["admin user info s ana", /MemberOf: \[staff\]\nRights: read docs\//],
    ["admin group rm s staff ana", /Removed members/],
    ["admin group ls s", /^staff\n$/],
    ["admin group rm s staff", /Removed group/],
  ] as const) {
    const { stdout, stderr } = await runCommand(["mc", "--", ...line.split(" ")], environment, { folder });
    assert.match(stdout + stderr, output);
  }
});
