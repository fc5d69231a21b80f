import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, describe, test } from "node:test";
import { Profiles } from "../../../../cli/profile/profiles.ts";
import { startApi } from "../../../api/support/running-api.ts";
import { runCommand } from "../../../support/run-deposito.ts";
import { temporaryFolder } from "../../../support/serve.ts";

describe("Command line: chosen ids and secrets", async () => {
  const folder = temporaryFolder({ after });
  const api = await startApi({ registration: "admin" });
  const url = `http://127.0.0.1:${api.port}`;
  await api.service.ensureRootKey({ id: "minioadmin", secret: "root password" });
  const variables = { DEPOSITO_CLIENT_ID: "minioadmin", DEPOSITO_CLIENT_SECRET: "root password" };
  const environmentOf = (name: string) => ({ DEPOSITO_PROFILES: join(folder, name), LC_ALL: "C" });

  test("a login with the root key is enough for an operator's commands", async () => {
    const environment = environmentOf("login.json");
    const login = await runCommand(["login", url], { ...environment, ...variables });
    assert.equal(login.code, 0, login.stderr);
    assert.match((await runCommand(["client", "ls"], environment)).stdout, / root /);
    assert.match((await runCommand(["profile", "show"], environment)).stdout, /isOperator: true/);
    assert.match((await runCommand(["profile", "rotate"], environment)).stderr, /another root password/);
    assert.equal(new Profiles(environment).find("default")?.rotationKey, undefined);
  });

  test("key add takes an id, a secret from a file or a pipe, and several folders", async () => {
    const environment = { ...environmentOf("none.json"), ...variables, DEPOSITO_ENDPOINTS: url };
    const file = join(folder, "secret.txt");
    writeFileSync(file, "\uFEFFapp secret\r\n");
    for (const [id, source] of Object.entries({ filed: file, piped: "-" })) {
      const args = [
        "key",
        "add",
        "--id",
        id,
        "--secret-file",
        source,
        "--can",
        "write",
        "--folder",
        "b",
        "--folder",
        "a",
      ];
      const { stdout, stderr } = await runCommand(args, environment, { input: "\uFEFFapp secret\r\n" });
      assert.equal(stdout, `${id}\n`, stderr);
      assert.deepEqual((await api.service.authenticate({ clientId: id, secret: "app secret" })).folders, ["a/", "b/"]);
    }
    const asApp = { ...environment, DEPOSITO_CLIENT_ID: "piped", DEPOSITO_CLIENT_SECRET: "app secret" };
    const { code, stderr } = await runCommand(["client", "ls"], asApp);
    assert.equal(code, 4);
    assert.match(stderr, /admin token or root key\nhint: set DEPOSITO_ADMIN_TOKEN/);
  });

  test("Profiles: the same chosen id at another cluster neither gets the saved secret nor overwrites it", () => {
    const profiles = new Profiles(environmentOf("two.json"));
    const [one, other] = [["http://127.0.0.1:1"], ["http://127.0.0.1:2"]];
    profiles.save("default", { endpoints: one, clientId: "admin", secret: "of one" }, true);
    assert.deepEqual(profiles.secretsOf("admin", other), []);
    profiles.save("default", { endpoints: other, clientId: "admin", secret: "of the other" }, true);
    assert.deepEqual(profiles.secretsOf("admin", one), ["of one"]);
  });
});
