import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as delay } from "node:timers/promises";
import { startDeposito } from "../../../support/run-deposito.ts";
import { startCliUser } from "../../support/cli-user.ts";

test("Command line: an interrupted bench removes all its files", async (t) => {
  const { api, client, environment } = await startCliUser();
  const { child, ended } = startDeposito(t, ["bench", "--quiet", "--seconds", "600"], environment);
  const deposit = api.service.deposit.bind(api.service);
  let deposits = 0;
  api.service.deposit = async (request) => {
    const result = await deposit(request);
    if (++deposits === 20) child.kill("SIGINT");
    if (deposits >= 20) await delay(300); // the file is stored, but the response arrives after the signal
    return result;
  };
  assert.equal((await ended).code, 130);
  assert.deepEqual((await client.page()).records, []);
});
