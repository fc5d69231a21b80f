import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { jsonLines, startCliUser } from "../../support/cli-user.ts";

describe("Command line: find", async () => {
  const { api, client, run } = await startCliUser();
  await client.put("photos/one.jpg", "1", { replicas: 1 });
  await client.put("photos/2026/three.jpg", "x".repeat(2048), { replicas: 3 });
  await client.put("photos-old/three.txt", "3", { replicas: 3 });
  const names = async (line: string) => {
    const { code, stdout, stderr } = await run(["find", ...line.split(" "), "--names"]);
    assert.equal(code, 0, stderr);
    return stdout.split("\n").slice(0, -1);
  };

  test("each option selects its files, and the lines are those of ls", async () => {
    assert.deepEqual(await names("photos --name three.*"), ["photos/2026/three.jpg"]);
    assert.deepEqual(await names("--min-size 2K"), ["photos/2026/three.jpg"]);
    assert.deepEqual(await names("--max-size 1 --count 3"), ["photos-old/three.txt"]);
    assert.deepEqual(await names("--changed-since 2001-01-01 --replicas 1"), ["photos/one.jpg"]);
    assert.deepEqual(await names("--before 2001-01-01"), []);
    assert.equal((await run(["find", "photos/"])).stdout, (await run(["ls", "-r", "photos/"])).stdout);
  });

  test("--replicas counts the readable replicas, and --count the requested ones", async (t) => {
    api.cluster.takeDown(2);
    t.after(() => api.cluster.bringUp(2));
    const { stdout } = await run(["find", "photos/", "--replicas", "2", "--count", "3", "--state", "unsafe", "--json"]);
    assert.deepEqual(
      jsonLines(stdout).map(({ name, state }) => [name, state]),
      [["photos/2026/three.jpg", "short"]],
    );
  });

  test("no match is no error, but a missing folder and an unknown state are", async () => {
    const none = await run(["find", "photos/", "--name", "?ne.jpg"]);
    assert.deepEqual([none.code, none.stdout], [0, ""]);
    assert.match(none.stderr, /only \* is a wildcard/);
    assert.equal((await run(["find", "fotos/"])).code, 3);
    assert.equal((await run(["find", "--state", "safe,fine"])).code, 2);
  });

  test("a listing with a * that finds nothing names the find that does", async () => {
    for (const [command, path, hint] of [
      ["ls", "photos/*.jpg", "deposito find photos/ --name '*.jpg'"],
      ["ls", "photos*/", "deposito find / --name 'photos*/*'"],
      ["find", "*.jpg", "deposito find / --name '*.jpg'"],
    ] as const) {
      const { code, stderr } = await run([command, path]);
      assert.deepEqual([code, stderr.includes(hint)], [3, true], stderr);
    }
  });
});
