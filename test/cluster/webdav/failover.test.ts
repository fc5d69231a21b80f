import assert from "node:assert/strict";
import { open } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { basic } from "../../../client/base/headers.ts";
import { lacksNginx, startNginxForThree } from "../../support/nginx.ts";
import { temporaryFolder } from "../../support/serve.ts";
import { sha256Of } from "../../support/sha256.ts";
import { lacksDavfs2, withMount } from "./mount.ts";
import { runAt, startStore, user } from "./store.ts";
import { newName, readTree, storedTree, within, writeTree } from "./tree.ts";

const skip = lacksDavfs2 || lacksNginx;

test("WebDAV: behind nginx, a mounted folder and its lock outlast the leader", { skip }, async (t) => {
  const { cluster, owner } = await startStore(t, { nodes: 3, config: { trustedProxies: ["loopback"] } });
  const proxy = await startNginxForThree(
    t,
    cluster.members.map(({ api }) => new URL(api).host),
  );
  const bucket = { ...proxy, url: `${proxy.url}/dav/team/` };
  const home = temporaryFolder(t);
  const tree = await writeTree(join(home, "tree"));
  const assertLocked = async () => {
    const headers = { authorization: basic(user.name, user.password) };
    for (const { api, id } of cluster.members.filter(({ isRunning }) => isRunning)) {
      const response = await fetch(`${api}/dav/team/open`, { method: "PUT", headers, body: "from elsewhere" });
      assert.equal(response.status, 423, `${id}: ${await response.text()}`);
    }
  };

  const work = async (mounted: string) => {
    await runAt(home, ["cp", "-r", "tree", join(mounted, "before")]);
    // davfs2 locks a file while it is open for writing.
    await using document = await open(join(mounted, "open"), "w");
    await document.write("begun before, ");
    await assertLocked();

    await (await cluster.waitForLeader()).kill();
    // These start before there is a new leader.
    await runAt(home, ["cp", "-r", "tree", join(mounted, "after")]);
    await runAt(home, ["mv", join(mounted, "before"), join(mounted, newName)]);

    await assertLocked();
    await document.write("ended after");
  };
  await withMount(t, bucket, work);

  const expected = { ...within(newName, tree), ...within("after", tree), open: sha256Of("begun before, ended after") };
  assert.deepEqual(await storedTree(owner, "team/"), expected);
  assert.deepEqual(await withMount(t, bucket, readTree), { ...expected, "lost+found/": "" });
});
