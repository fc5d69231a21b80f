import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { startDeposito } from "../../../support/run-deposito.ts";
import { startCliUser } from "../../support/cli-user.ts";

test("Command line: watch prints a folder's changes, warns of a gap, and fails once its key is invalid", async (t) => {
  const { api, client, environment } = await startCliUser();
  const { child, ended } = startDeposito(t, ["watch", "photos"], environment);
  await once(child.stderr, "data");
  const printed = once(child.stdout, "data");
  for (const name of ["photos.txt", "photos/a"]) await client.put(name, "x");
  await printed;
  await client.rotateSecret();
  api.server.closeAllConnections();
  const { code, stdout, stderr } = await ended;
  assert.match(stdout, /^\d{4}-\S+Z {2}ObjectCreated:Put {2}photos\/a\n$/);
  assert.match(stderr, /^watching the folder photos\/ through/);
  assert.match(stderr, /^warning: .* changes are missed/m);
  assert.equal(code, 4);
});
