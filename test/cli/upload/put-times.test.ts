import assert from "node:assert/strict";
import { chmodSync, mkdirSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { silentProgress } from "../../../cli/output/progress.ts";
import { Session } from "../../../cli/session.ts";
import { uploadDirection } from "../../../cli/sync/upload.ts";
import { temporaryFolder } from "../../support/serve.ts";
import { startCliUser } from "../support/cli-user.ts";

test("Command line: put records times and permissions, even for files whose bytes are unchanged", async (t) => {
  const folder = temporaryFolder(t);
  const { client, run } = await startCliUser();
  mkdirSync(join(folder, "tools"));
  const sizes = { "large.txt": 400_000, "small.txt": 10 };
  const touch = (time: string, mode: number) => {
    for (const name of Object.keys(sizes)) {
      utimesSync(join(folder, "tools", name), new Date(time), new Date(time));
      chmodSync(join(folder, "tools", name), mode);
    }
  };
  const kept = () =>
    Promise.all(
      Object.keys(sizes).map(async (name) => {
        const { sourceModifiedAt, sourceMode } = await client.stat(`tools/${name}`);
        return [sourceModifiedAt, sourceMode];
      }),
    );
  const outcomes = async () => {
    const { stdout } = await run(["put", "tools"], { folder });
    return stdout
      .trimEnd()
      .split("\n")
      .map((line) => line.split(" ")[0]);
  };
  for (const [name, size] of Object.entries(sizes)) {
    await client.put(`tools/${name}`, "x".repeat(size), { contentType: "text/plain" });
    writeFileSync(join(folder, "tools", name), "x".repeat(size));
  }
  for (const [time, mode] of [
    ["2019-05-04T03:02:01.000Z", 0o710],
    ["2020-05-04T03:02:01.000Z", 0o640],
  ] as const) {
    touch(time, mode);
    assert.deepEqual(await outcomes(), ["unchanged", "unchanged"]);
    const attributes = [time, `0${mode.toString(8)}`];
    assert.deepEqual(await kept(), [attributes, attributes]);
  }
  await client.remove("tools/small.txt");
  assert.deepEqual(new Set(await outcomes()), new Set(["created", "unchanged"]));
  assert.deepEqual((await kept())[1], ["2020-05-04T03:02:01.000Z", "0640"]);
});

test("Command line: a file that changes between sync's listing and its upload gets the time of the bytes that are sent", async (t) => {
  const folder = temporaryFolder(t);
  const { client, environment } = await startCliUser();
  const session = new Session({ quiet: true }, { ...environment }, new AbortController().signal);
  const { apply } = uploadDirection(session, { folder, prefix: "", isUpload: true }, { skipLinks: false });
  const [found, changed] = ["2019-05-04T03:02:01.000Z", "2020-05-04T03:02:01.000Z"].map((time) => new Date(time));
  assert.ok(found !== undefined && changed !== undefined);
  for (const sizeBytes of [10, 400_000]) {
    const relativePath = `of ${sizeBytes} bytes`;
    const path = join(folder, relativePath);
    writeFileSync(path, "x".repeat(sizeBytes));
    utimesSync(path, changed, changed);
    const local = {
      path,
      relativePath,
      real: path,
      sizeBytes,
      modifiedMs: found.getTime(),
      mode: "0600",
      changedMs: 0,
    };
    await apply({ relativePath, local, remote: undefined }, "bytes", silentProgress.start(relativePath));
    assert.equal((await client.stat(relativePath)).sourceModifiedAt, changed.toISOString());
  }
});
