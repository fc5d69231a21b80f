import assert from "node:assert/strict";
import { mkdirSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { FakeVolume } from "../../../minio-import/support/fake-volume.ts";
import { InProcessServer } from "../../../server/in-process-server.ts";
import { runDeposito } from "../../../support/run-deposito.ts";

test("Reset: it says that MinIO's buckets will be imported, also if they have no .minio.sys", async (t) => {
  const server = await InProcessServer.create(t);
  await server.start();
  await server.stop();
  new FakeVolume([server.directory]).put("photos", "a", [{ body: "first" }]);
  rmSync(join(server.directory, ".minio.sys"), { recursive: true });

  const { stderr } = await runDeposito(["reset", server.directory, "--force"], { LC_ALL: "C" });

  assert.match(stderr, /has no data of deposito any more\.\s+MinIO's files stay/);
});

test("Reset: a directory that is named in two ways is reset once", async (t) => {
  const server = await InProcessServer.create(t);
  await (await server.open({})).lock.release();
  // Like a bind mount, this has another real path.
  const alias = join(server.directory, "alias");
  mkdirSync(alias);
  symlinkSync(join(server.directory, ".deposito"), join(alias, ".deposito"));
  const names = [alias, server.directory, `${server.directory}/`];

  const { code, stderr } = await runDeposito(["reset", ...names, "--force"], {});

  assert.equal(code, 0, stderr);
});
