import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoClient } from "../../../../client/index.ts";
import { startApi } from "../../../api/support/running-api.ts";
import { InProcessServer, mapApiPort, root } from "../../../server/in-process-server.ts";
import { environmentOf, runCommand } from "../../../support/run-deposito.ts";
import { startCliUser } from "../../support/cli-user.ts";

test("Command line: a folder is published with its index and error pages, listed, and unpublished", async () => {
  const { client, run } = await startCliUser();
  const options = ["--as", "site", "--list", "--index", "index.html", "--error", "404.html"];
  const { code, stdout, stderr } = await run(["publish", "pages", ...options]);
  assert.deepEqual([code, stdout], [0, "site\n"], stderr);
  assert.match(stderr, /No node has S3 enabled/);
  const pages = { indexPage: "index.html", errorPage: "404.html" };
  assert.deepEqual(await client.publicFolders(), [
    { folder: "pages/", name: "site", url: null, frontPage: "listing", files: "all", list: true, ...pages },
  ]);
  assert.match((await run(["publish"])).stdout, /^pages\/ +site +all files, the list of names$/m);
  assert.equal((await run(["unpublish", "pages"])).code, 0);
  assert.deepEqual(await client.publicFolders(), []);
  assert.equal((await run(["publish", "/"])).code, 2);
});

test("Command line: status warns of a bucket in which anyone may write, and publish lists it", async (t) => {
  const server = await InProcessServer.create(t);
  await server.start();
  const Statement = [{ Effect: "Allow", Principal: "*", Action: "s3:PutObject", Resource: "arn:aws:s3:::drop/in/*" }];
  await server.s3("PUT", "/drop");
  await server.s3("PUT", "/drop?policy", { body: JSON.stringify({ Statement }) });
  const environment = environmentOf([server.apiUrl], { clientId: root.id, secret: root.secret });
  const { code, stdout } = await runCommand(["status"], environment);
  assert.equal(code, 0);
  assert.match(stdout, /^info: Anyone can upload.* in drop\/ [^]*deposito unpublish drop\/$/m);
  const json = await runCommand(["status", "--json"], environment);
  assert.partialDeepStrictEqual(JSON.parse(json.stdout), { problems: [{ code: "public-writes", subject: "drop/" }] });
  assert.equal(json.stderr, "");
  assert.match(
    (await runCommand(["publish"], environment)).stdout,
    /^drop\/ .*no files, anyone may write \(in\/\*\)$/m,
  );
});

test("Command line: a public folder gets its own host name if S3 has a domain, because web pages need one", async () => {
  const s3 = { url: "https://s3.example.org:8443", domains: ["pages.example.org"] };
  const { port, client: owner } = await startApi({ s3 });
  const client = new DepositoClient({ endpoints: [`http://127.0.0.1:${port}`], ...owner });
  assert.equal((await client.publish("site/")).url, "https://site.pages.example.org:8443/");
  const dotted = await client.publish("docs/", { name: "docs.v2" });
  assert.equal(dotted.url, "https://s3.example.org:8443/docs.v2/", "a wildcard certificate covers only one label");
});

test("Command line: unpublish names the public parent folder that blocks it, and the subfolders that it also unpublishes", async () => {
  const { client, run } = await startCliUser();
  for (const folder of ["site/", "site/docs/", "site2/"])
    await client.publish(folder, { name: `${folder.replaceAll("/", "-")}x` });
  const refused = await run(["unpublish", "site/docs"]);
  assert.deepEqual([refused.code, refused.stdout], [4, ""]);
  assert.match(refused.stderr, /hint: deposito unpublish site\/ /);
  const { code, stdout } = await run(["unpublish", "site"]);
  assert.deepEqual([code, stdout], [0, "site/\nalso unpublished  site/docs/\n"]);
  assert.deepEqual(
    (await client.publicFolders()).map(({ folder }) => folder),
    ["site2/"],
  );
});

test("Command line: unpublish of a private folder reports that, and lists the public folders", async () => {
  const { client, run } = await startCliUser();
  assert.equal((await run(["unpublish", "pbu/"])).stdout, "nothing in pbu/ was public\n");
  await client.publish("pub/");
  const { code, stdout } = await run(["unpublish", "pbu/"]);
  assert.deepEqual([code, stdout], [0, "nothing in pbu/ was public\npub/ is still public\n"]);
});

test("Command line: publish suggests --as if the folder's name is not a valid public name", async () => {
  const { run } = await startCliUser();
  const { code, stderr } = await run(["publish", "site/a/"]);
  assert.equal(code, 1);
  assert.match(stderr, /hint: add --as NAME/);
  assert.doesNotMatch((await run(["publish", "site/a/", "--as", "A"])).stderr, /add --as/);
});

test("Command line: publish gives a program the folder's URL, and notes that it shows no page", async () => {
  const { client, run } = await startCliUser({ s3: { url: "https://s3.example.org" } });
  await client.put("photos/cat.jpg", "");
  for (const folder of ["photos", "empty"]) {
    const { stdout, stderr } = await run(["publish", folder]);
    assert.equal(stdout, `https://s3.example.org/${folder}/\n`);
    assert.match(stderr, /shows no page/);
  }
  const { stdout, stderr } = await run(["publish"]);
  assert.match(stdout, /^photos\/ +https:\/\/s3\.example\.org\/photos\/ +all files$/m);
  assert.match(stderr, /shows no page/);
});

test("Command line: in a terminal, publish prints the folder's link if it shows a page, or else a file's", async () => {
  const { client, run: runAnywhere } = await startCliUser({ s3: { url: "https://s3.example.org" } });
  const run = (args: readonly string[]) => runAnywhere(args, { isTerminal: true });
  const url = "https://s3.example.org/photos/";
  assert.equal((await run(["publish", "photos"])).stdout, "photos\n");
  for (const name of ["photos/2026/", "photos/a cat.jpg"]) await client.put(name, "");
  for (const options of [[], ["--index", "missing.html"]]) {
    const { stdout, stderr } = await run(["publish", "photos", ...options]);
    assert.equal(stdout, `photos, such as ${url}a%20cat.jpg\n`);
    assert.match(stderr, /add --list/);
  }
  assert.deepEqual((await run(["publish"])).stdout.match(/https:\S+/g), [`${url}a%20cat.jpg`]);
  assert.equal(JSON.parse((await run(["publish", "photos", "--json"])).stdout).url, url);
  assert.deepEqual(await run(["publish", "photos", "--list"]), { code: 0, stdout: `${url}\n`, stderr: "" });
});

test("Command line: the link that publish prints works, and behind a port mapping it says what to set", async (t) => {
  const server = await InProcessServer.create(t);
  await server.start();
  await server.client().put("photos/a #1.txt", "public");
  const publishAt = (url: string) =>
    runCommand(["publish", "photos"], environmentOf([url], { clientId: root.id, secret: root.secret }), {
      isTerminal: true,
    });
  const { stdout, stderr } = await publishAt(server.apiUrl);
  assert.equal(await (await fetch(/http:\S+/.exec(stdout)?.[0] ?? "")).text(), "public");
  assert.doesNotMatch(stderr, /MINIO_SERVER_URL/);
  assert.match((await publishAt(await mapApiPort(t, server))).stderr, /MINIO_SERVER_URL/);
});
