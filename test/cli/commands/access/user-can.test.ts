import assert from "node:assert/strict";
import { test } from "node:test";
import { useCheapKeyDerivation } from "../../../support/cheap-key-derivation.ts";
import { startCliUser } from "../../support/cli-user.ts";

useCheapKeyDerivation();

test("Command line: user can prints the answer with its reason, and exits with 0 only if it is allowed", async () => {
  const { client, run } = await startCliUser();
  await client.addUser({ name: "ana", password: "a long password", rights: [{ prefix: "a/b/", actions: ["list"] }] });
  await client.addKey({ label: "gallery", can: "read" });
  for (const [question, expected] of [
    ["ana list a/b", /^0 allowed {2}list {2}a\/b\/\nDecided by the rights of the user ana\.\n$/],
    ["ana list /", /^5 depends .*\n.*name inside the folder/],
    ["ana s3:getobject a/b/c", /^5 refused {2}s3:GetObject {2}a\/b\/c\nNo right/],
    ["ana list a/b --json", /^0 \{"answer":"allowed"/],
    ["ana read a/b", /^2 error: .*list, get, add/],
    ["eve list a/b", /^3 error: .*deposito user ls/s],
    ["gallery list a/b", /^3 error: .*its id, not its label: deposito key ls/s],
  ] as const) {
    const { code, stdout, stderr } = await run(["user", "can", ...question.split(" ")]);
    assert.match(`${code} ${stdout}${stderr}`, expected);
  }
});
