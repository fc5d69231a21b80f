import assert from "node:assert/strict";
import { test } from "node:test";
import { OutdatedDirectoryError } from "../../node/consensus/membership/outdated-directory.ts";
import { serverLayout } from "../../node/server/directory/server-directory.ts";
import { lockServerDirectory } from "../../node/server/directory/write-directory.ts";
import { runServer } from "../../node/server/run-server.ts";
import { useCheapKeyDerivation } from "../support/cheap-key-derivation.ts";
import { InProcessServer, rootVariables } from "./in-process-server.ts";

useCheapKeyDerivation();

test("Refused directory: a further try takes no lock, so it never gets in the way of the reset that it advises", async (t) => {
  const server = await InProcessServer.create(t);
  const firstTry = server.run(
    () => server.open(rootVariables()),
    (opened, options) =>
      runServer(opened, {
        ...options,
        onOwnRecord: ({ id }) => assert.fail(new OutdatedDirectoryError(id, "older")),
      }),
  );
  await assert.rejects(firstTry, /deposito reset/);

  const lock = await lockServerDirectory(serverLayout(server.directory));
  try {
    await assert.rejects(server.start(), /older copy.*deposito reset/);
  } finally {
    await lock.release();
  }
});
