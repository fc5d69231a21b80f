import assert from "node:assert/strict";
import { test } from "node:test";
import { Space } from "../../../../client/operations/space.ts";
import { exitCodes } from "../../../../node/process/exit-codes.ts";
import { InProcessServer, root, rootVariables } from "../../../server/in-process-server.ts";
import { environmentOf, runCommand } from "../../../support/run-deposito.ts";

test("Command line: purge --uploads needs a confirmation, and spares versions and other buckets", async (t) => {
  const server = await InProcessServer.create(t);
  await server.start({ ...rootVariables(), DEPOSITO_BUCKETS: "files,files2" });
  const client = server.client();
  await client.rules.set({ folder: "files/", keepVersionsDays: 7 });
  for (const content of ["old", "new"]) await client.put("files/a", content);
  for (const bucket of ["files", "files2"]) await server.s3("POST", `/${bucket}/large?uploads`);
  const environment = environmentOf([server.apiUrl], { clientId: root.id, secret: root.secret });
  for (const [words, expected] of [
    ["files --uploads", /^2 error: this aborts 1 unfinished upload .*start again.*--force/s],
    ["files --uploads --left-behind --force", /^2 error: .*--left-behind/],
    ["files --uploads --force", /^0 unfinished uploads aborted in files\/: 1\n$/],
    ["files --uploads", /^0 .*: 0\n$/],
    ["/ --force", /^0 earlier versions deleted in \/: 1\n$/],
    ["/ --uploads --force --json", /^0 \{"folder":"","uploads":1,"bytes":0,"newer":0\}\n$/],
  ] as const) {
    const { code, stdout, stderr } = await runCommand(["purge", ...words.split(" ")], environment);
    assert.match(`${code} ${stdout}${stderr}`, expected);
  }
});

test("Command line: purge --uploads fails if it leaves an upload that began after the count", async (t) => {
  const server = await InProcessServer.create(t);
  await server.start({ ...rootVariables(), DEPOSITO_BUCKETS: "files" });
  await server.s3("POST", "/files/early?uploads");
  const plan = await server.client().space.plan({ kind: "uploads", prefix: "files/" });
  await server.s3("POST", "/files/late?uploads");
  t.mock.method(Space.prototype, "plan", async () => plan);

  const { code, stdout, stderr } = await runCommand(
    ["purge", "files", "--uploads", "--force"],
    environmentOf([server.apiUrl], { clientId: root.id, secret: root.secret }),
  );

  assert.deepEqual([code, stdout], [exitCodes.conflict.code, "unfinished uploads aborted in files/: 1\n"]);
  assert.match(stderr, /uploads that stay.*: 1\n.*repeat the command/);
});
