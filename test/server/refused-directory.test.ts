import assert from "node:assert/strict";
import { existsSync, rmSync } from "node:fs";
import { test } from "node:test";
import { OutdatedDirectoryError } from "../../node/consensus/membership/outdated-directory.ts";
import { inspectDirectory } from "../../node/server/directory/inspect-directory.ts";
import { serverLayout } from "../../node/server/directory/server-directory.ts";
import { lockServerDirectory } from "../../node/server/directory/write-directory.ts";
import { openServer } from "../../node/server/open-server.ts";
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

test("Refused directory: a start whose disk is gone since the inspection does not mark the mount point as a new disk", async (t) => {
  const server = await InProcessServer.create(t);
  const { lock, settings } = await server.open(rootVariables());
  await lock.release();
  const inspection = await inspectDirectory(server.directory);
  rmSync(inspection.layout.state, { recursive: true });

  await assert.rejects(openServer(settings, inspection), { code: "data-directory-in-use" });

  assert.equal(existsSync(inspection.layout.state), false);
});
