import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoClient } from "../../../../client/index.ts";
import { startApi } from "../../../api/support/running-api.ts";
import { runCommand } from "../../../support/run-deposito.ts";
import { jsonLines, startCliUser } from "../../support/cli-user.ts";

test("Command line: if no node has S3 enabled, share fails with a hint for the operator", async () => {
  const { client, run } = await startCliUser();
  await client.put("a.txt", "a");
  const { code, stdout, stderr } = await run(["share", "a.txt"]);
  assert.deepEqual([code, stdout], [1, ""]);
  assert.match(
    stderr,
    /^error: the node does not serve S3: .*\nhint: .* s3 for each node in the configuration file\n$/,
  );
});

test("Command line: share takes either a name or --end-all", async () => {
  const { run } = await startCliUser();
  for (const words of [[], ["a.txt", "--end-all"]]) assert.equal((await run(["share", ...words])).code, 2);
  const { code, stdout } = await run(["share", "--end-all"]);
  assert.equal(code, 0);
  assert.match(stdout, /^ended your share links/);
});

test("Command line: a link uses the configured S3 URL, such as that of a proxy", async () => {
  const { port, client: owner } = await startApi({ s3: { url: "https://s3.example.org" } });
  const client = new DepositoClient({ endpoints: [`http://127.0.0.1:${port}`], ...owner });
  await client.put("a.txt", "a");
  assert.match(await client.share("a.txt", { seconds: 60 }), /^https:\/\/s3\.example\.org\/all-files\/a\.txt\?/);
});

test("Command line: share --help gives the default with its unit", async () => {
  assert.match((await runCommand(["share", "--help"], {})).stdout, /\(default:\s+1d\)/);
});

function guestOf(url: string): DepositoClient {
  const [, endpoint = "", clientId = "", secret = ""] = /^(.*)\/console#\/link\/([^.]+)\.(\S+)\n$/.exec(url) ?? [];
  return new DepositoClient({ endpoints: [endpoint], clientId, secret });
}

test("Command line: share makes, lists and ends links to folders", async () => {
  const { client, run } = await startCliUser();
  await client.put("photos/caf\u00e9/a.jpg", "a");
  const view = await run(["share", "photos/cafe\u0301/"]);
  const guest = guestOf(view.stdout);
  assert.equal((await guest.folderLinks.own()).folder, "photos/caf\u00e9/");
  assert.match(
    view.stderr,
    /download the files in .* until .*\n.*deposito share --end link-\w+\n.*only on this machine/,
  );

  const made = await run(["share", "photos/new/", "--upload", "--limit", "5MiB", "--expires", "30d", "--json"]);
  const [upload] = jsonLines(made.stdout);
  assert.deepEqual([upload?.["kind"], upload?.["limitBytes"], made.stderr], ["upload", 5 * 2 ** 20, ""]);
  const days = (await client.folderLinks.list()).map(({ createdAt, expiresAt }) =>
    Math.round((Date.parse(expiresAt) - Date.parse(createdAt)) / 86_400_000),
  );
  assert.deepEqual(days, [7, 30]);

  const listed = await run(["share", "--list", "photos/new"]);
  assert.match(listed.stdout, /^link +kind .*\n\S+ +upload +photos\/new\/ .* 0 B of 5(\.0)? MiB\n$/);
  assert.match(listed.stderr, /^Links to single files are not listed/);

  const ended = await run(["share", "--end", view.stdout.trim()]);
  assert.match(ended.stdout, /^ended {2}[^.]+\n$/);
  await assert.rejects(guest.folderLinks.own(), { status: 401 });
  const end = ["share", "--end", String(upload?.["id"])];
  assert.deepEqual([(await run(end)).code, (await run(end)).code], [0, 3]);
  assert.deepEqual(await client.folderLinks.list(), []);
});

test("Command line: share refuses a missing folder, and options that do not apply", async () => {
  const { client, run } = await startCliUser();
  await client.put("photos/a.jpg", "a");
  const cases: readonly (readonly [string, number, RegExp])[] = [
    ["photos", 3, /photos is a folder\nhint: deposito share photos\/ /],
    ["photos/typo/", 3, /the folder photos\/typo\/ does not exist/],
    ["typo/inbox/ --upload", 3, /the bucket typo does not exist\nhint: .*deposito mb typo/],
    ["/", 2, /cannot cover all files/],
    ["photos/a.jpg --expires 8d", 2, /at most 7d for a single file/],
    ["photos/a.jpg --upload", 2, /only for a folder/],
    ["photos/ --limit 1GiB", 2, /needs --upload/],
    ["photos/ --upload --limit 0", 2, /above 0/],
    ["--end http://127.0.0.1/all-files/a.jpg?X-Amz-Expires=60", 2, /--end-all/],
  ];
  for (const [words, expected, pattern] of cases) {
    const { code, stdout, stderr } = await run(["share", ...words.split(" ")]);
    assert.deepEqual([code, stdout], [expected, ""], words);
    assert.match(stderr, pattern);
  }
  assert.deepEqual(await client.folderLinks.list(), []);
});

test("Command line: a file whose name ends with / gets a link to itself, not to the files below it", async () => {
  const { client, run } = await startCliUser({ s3: { url: "https://s3.example.org" } });
  await client.put("photos/odd/", "content");
  assert.match((await run(["share", "photos/odd/"])).stdout, /^https:\/\/s3\.example\.org\/.*X-Amz-Expires=86400/);
});

test("Command line: an empty bucket can be shared, and a user who may only add can request files", async () => {
  const { client, run, environment } = await startCliUser();
  assert.equal((await run(["mb", "empty"])).code, 0);
  assert.equal((await run(["share", "empty/"])).code, 0);
  const password = "her password";
  await client.addUser({ name: "ana", password, rights: [{ prefix: "empty/ana/", actions: ["add"] }] });
  const asAna = { ...environment, DEPOSITO_CLIENT_ID: "ana", DEPOSITO_CLIENT_SECRET: password };
  const { stdout, stderr } = await runCommand(["share", "empty/ana/inbox/", "--upload", "--force"], asAna);
  assert.match(stderr, /can add up to 10(\.0)? GiB/);
  assert.equal((await guestOf(stdout).folderLinks.own()).kind, "upload");
});

test("Command line: mv ends the links to a folder's old name", async () => {
  const { client, run } = await startCliUser();
  await client.put("photos/trip/day/a.jpg", "photo");
  await client.folderLinks.create({ folder: "photos/", kind: "view" });
  await client.folderLinks.create({ folder: "photos/trip/day/", kind: "view" });
  const { code } = await run(["mv", "photos/trip/", "photos/2026/", "--force"]);
  assert.deepEqual(
    [code, (await client.folderLinks.list()).filter(({ folder }) => folder.startsWith("photos/trip/"))],
    [0, []],
  );
});

test("Command line: share --upload needs --force if the guests' files would be public", async () => {
  const { client, run } = await startCliUser();
  await client.put("site/www/index.html", "page");
  await client.publish("site/www/", { name: "pages" });
  const refused = await run(["share", "site/www/inbox/", "--upload"]);
  assert.deepEqual([refused.code, await client.folderLinks.list()], [2, []]);
  assert.match(refused.stderr, /is public, so guests can publish files/);
  assert.equal((await run(["share", "site/www/inbox/", "--upload", "--force"])).code, 0);
  assert.equal((await run(["share", "site/", "--upload"])).code, 0);
});

test("Command line: rm --recursive ends the folder's links", async () => {
  const { client, run } = await startCliUser();
  for (const folder of ["photos/trip/", "photos/other/"]) {
    await client.put(`${folder}a`, "bytes");
    await client.folderLinks.create({ folder, kind: "view" });
  }
  assert.equal((await run(["rm", "-rf", "photos/trip/"])).code, 0);
  assert.deepEqual(
    (await client.folderLinks.list()).map(({ folder }) => folder),
    ["photos/other/"],
  );
});
