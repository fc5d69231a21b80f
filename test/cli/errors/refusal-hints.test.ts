import assert from "node:assert/strict";
import { test } from "node:test";
import { toFailure } from "../../../cli/errors/failure.ts";
import { english } from "../../../cli/texts/english.ts";
import { DepositoProblem, NodesUnreachable, UploadCutOff } from "../../../client/errors.ts";
import { DepositoClient } from "../../../client/index.ts";
import { problems } from "../../../node/api/http/problems/problems.ts";
import type { ClientId } from "../../../node/base/ids.ts";
import { adminToken } from "../../api/support/running-api.ts";
import { runCommand } from "../../support/run-deposito.ts";
import { setLegalHold, startCliUser } from "../support/cli-user.ts";

test("Command line: a refusal by an object lock does not suggest other credentials", async () => {
  const user = await startCliUser();
  await user.client.put("a", "locked", { replicas: 3 });
  await setLegalHold(user, "a");
  for (const command of ["mv a b", "replicas a 1", "rm --forever a"]) {
    const { code, stderr } = await user.run(command.split(" "));
    assert.equal(code, 4, stderr);
    assert.doesNotMatch(stderr, /hint:/, command);
  }
});

test("Command line: a refusal by the quota suggests rm --forever or a higher quota, and no retry", async () => {
  const { api, client, run } = await startCliUser();
  await client.put("a", "x".repeat(1024));
  await api.service.editClient(api.client.clientId as ClientId, { quotaBytes: 1024 });
  const { code, stderr } = await run(["cp", "a", "b"]);
  assert.match(stderr, /hint: .*rm --forever.*--quota/);
  assert.equal(code, 10);

  const retries: unknown[] = [];
  const retry = { onRetry: (each: unknown) => retries.push(each), timeoutMs: 2000 };
  const library = new DepositoClient({ ...api.client, endpoints: [`http://127.0.0.1:${api.port}`], retry });
  for (const resumable of [false, true])
    await assert.rejects(library.put("b", "y".repeat(1024), { resumable }), { status: 507 });
  assert.deepEqual(retries, []);
});

test("Command line: a size that a proxy refuses suggests raising its limit, not checking the address", () => {
  const refused = new DepositoProblem({ slug: "unexpected-answer", status: 413, title: "", detail: "too large" });
  for (const error of [refused, new UploadCutOff(new NodesUnreachable([], {}), "http://a")])
    assert.match(toFailure(error, english).hint ?? "", /client_max_body_size/);
});

test("Command line: a refusal during a hand-over does not suggest fewer replicas", () => {
  const hintFor = (detail: string) =>
    toFailure(new DepositoProblem({ slug: "not-enough-nodes", status: 503, title: "", detail }), english).hint;
  assert.equal(hintFor("this server is handing over to its standby, and takes no changes"), undefined);
  assert.match(hintFor("2 replicas need 2 nodes") ?? "", /fewer replicas/);
});

test("Command line: a key that may not see a file is told to choose another name, not to look at the file", () => {
  const detail = "If-None-Match does not hold: a file with this name exists";
  const { hint } = toFailure(
    new DepositoProblem({ slug: "precondition-failed", status: 412, title: "", detail }),
    english,
  );
  assert.match(hint ?? "", /^choose another name/);
});

test("Command line: a refused change of the encryption key points to the nodes' keys, not to a file", async () => {
  const { environment } = await startCliUser();
  const { stderr } = await runCommand(["encryption", "start-over"], {
    ...environment,
    DEPOSITO_ADMIN_TOKEN: adminToken,
  });
  assert.match(stderr, /hint: deposito encryption status /);
});

test("Command line: node-busy has many causes, so neither its title nor a hint names one", () => {
  const { title } = problems["node-busy"];
  const { message, hint } = toFailure(
    new DepositoProblem({ slug: "node-busy", status: 409, title, detail: "" }),
    english,
  );
  assert.equal(hint, undefined);
  assert.doesNotMatch(String(message), /membership/);
});
