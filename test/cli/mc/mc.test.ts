import assert from "node:assert/strict";
import { existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { createServer, type RequestListener } from "node:http";
import { createServer as createSecureServer } from "node:https";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { InProcessServer, root } from "../../server/in-process-server.ts";
import { lacksOpenssl, TestAuthority } from "../../support/certificates.ts";
import { useCheapKeyDerivation } from "../../support/cheap-key-derivation.ts";
import { listenOnFreePort } from "../../support/listen-on-free-port.ts";
import { runCommand } from "../../support/run-deposito.ts";
import { temporaryFolder } from "../../support/serve.ts";

useCheapKeyDerivation();

// real-mc.long.test.ts compares with MinIO's client. These tests are for what it cannot compare.

function mcIn(folder: string, environment: Readonly<Record<string, string>> = {}) {
  return (line: string, input = "") =>
    runCommand(["mc", "--", ...line.split(" ")], { MC_CONFIG_DIR: folder, ...environment }, { folder, input });
}

/** Returns the address of a server that gives these responses in turn, and the paths that it was asked for. */
async function scripted(t: TestContext, responses: (readonly [status: number, body: string])[]) {
  const paths: string[] = [];
  const server = createServer(({ url = "" }, response) => {
    const [status, body] = responses[paths.push(url) - 1] ?? [500, ""];
    response.writeHead(status, { connection: "close" }).end(body);
  });
  t.after(() => server.close());
  return { host: `127.0.0.1:${await listenOnFreePort(server)}`, paths };
}

test("mc: the older commands and keys on standard input make a bucket and a user", async (t) => {
  const server = await InProcessServer.create(t);
  await server.start();
  const mc = mcIn(server.folder, { MC_HOST_ana: server.s3Url.replace("//", "//ana:p@ss/word:%41@") });
  const Statement = [{ Effect: "Allow", Action: "s3:ListBucket", Resource: "arn:aws:s3:::photos" }];
  writeFileSync(join(server.folder, "list.json"), JSON.stringify({ Version: "2012-10-17", Statement }));

  for (const [line, input] of [
    [`config host add s ${server.s3Url}`, `${root.id}\n${root.secret}\n`],
    ["mb s/photos/2026"],
    ["admin user add s", "ana\np@ss/word:%41\n"],
    ["admin policy attach s readwrite --user ana"],
    ["admin policy add s list list.json"],
    ["admin policy set s list user=ana"],
  ] as const) {
    const { code, stderr } = await mc(line, input);
    assert.deepEqual([line, code, stderr], [line, 0, ""]);
  }

  assert.equal(statSync(join(server.folder, "config.json")).mode & 0o777, 0o600);
  assert.match((await mc("ls ana/photos")).stdout, / 0B 2026\/\n$/);
  assert.equal((await mc("mb ana/other")).code, 1, "the older `set` has detached readwrite");
  assert.match((await mc("mb -p --with-lock s/photos")).stderr, /has not turned on Object Lock/);

  const accented = JSON.stringify({ Version: "2012-10-17", Statement }).replace("photos", "photos/férias");
  writeFileSync(join(server.folder, "latin1.json"), accented, "latin1");
  for (const line of ["admin policy add s other latin1.json", "admin user svcacct add s ana --policy latin1.json"])
    assert.match((await mc(line)).stderr, /latin1\.json.*UTF-8/, line);
});

async function started(t: TestContext) {
  const server = await InProcessServer.create(t);
  await server.start();
  const host = (keys: string) => server.s3Url.replace("//", `//${keys}@`);
  const aliases = { MC_HOST_s: host(`${root.id}:${root.secret}`), MC_HOST_app: host("app:-9xhQ2secret") };
  const mc = mcIn(server.folder, aliases);
  const succeed = async (...lines: readonly string[]) => {
    for (const line of lines) {
      const { code, stderr } = await mc(line);
      assert.deepEqual([line, code, stderr], [line, 0, ""]);
    }
  };
  return { folder: server.folder, server, mc, succeed };
}

test("mc: `mb` fails for a bucket that exists, so that `mb X && ...` does not change it", async (t) => {
  const { mc, succeed } = await started(t);
  await succeed("mb s/photos-2", "mb s/photos", "mb -p s/photos", "mb s/photos/2026", "mb --with-lock s/vault");
  const owned = "Your previous request to create the named bucket succeeded and you already own it.";

  for (const line of ["s/photos", "s/photos/", "--with-versioning s/photos", "-l s/photos", "-l s/vault"]) {
    const { code, stdout, stderr } = await mc(`mb ${line}`);
    const expected = `mc: <ERROR> Unable to make bucket \`${line.split(" ").at(-1)}\`. ${owned}\n`;
    assert.deepEqual([code, stdout, stderr], [1, "", expected]);
  }

  assert.match((await mc("version info s/photos")).stdout, /un-versioned/);
  const cause = { message: owned, error: { Code: "BucketAlreadyOwnedByYou", Message: owned } };
  assert.deepEqual(JSON.parse((await mc("mb --json s/photos")).stdout), {
    status: "error",
    error: { message: "Unable to make bucket `s/photos`.", cause, type: "error" },
  });
});

for (const [Action, resource] of [
  [["s3:*"], "photos"],
  [["s3:CreateBucket", "s3:PutObject"], "photos"],
  [["s3:CreateBucket", "s3:PutObject"], "*"],
] as const)
  test(`mc: a user with only ${Action.join(" and ")} on ${resource} makes a bucket once`, async (t) => {
    const { folder, mc, succeed } = await started(t);
    const Statement = [
      { Effect: "Allow", Action, Resource: [`arn:aws:s3:::${resource}`, `arn:aws:s3:::${resource}/*`] },
    ];
    writeFileSync(join(folder, "own.json"), JSON.stringify({ Version: "2012-10-17", Statement }));
    await succeed("admin user add s app -- -9xhQ2secret", "admin policy create s own own.json");

    await succeed("admin policy attach s own --user app", "mb app/photos");

    assert.match((await mc("mb app/photos")).stderr, /you already own it/);
  });

test("mc: the value of a flag may look like a flag, and only -h and --help ask for help", async (t) => {
  const { mc, succeed } = await started(t);
  await succeed("admin user add s ana a-password", "admin policy attach s readwrite --user ana");

  const add = "admin user svcacct add s ana --access-key app --secret-key -9xhQ2secret --description";
  assert.match((await mc(`${add} --help`)).stdout, /^Access Key: app\n/);

  await succeed("mb app/photos");
  for (const flag of ["-h", "--help"]) assert.match((await mc(`mb s/other ${flag}`)).stdout, /^mc mb \[/);
});

test("mc: a command fails if it leaves its target without the protection that it asks for", async (t) => {
  const { mc, succeed } = await started(t);
  await succeed("mb s/site s/mixed", "anonymous set download s/site", "anonymous set download s/mixed/pub/");

  for (const [line, reason] of [
    ["policy set none s/site", /mc anonymous set none s\/site/],
    ["policy set private s/site", /mc anonymous set none s\/site/],
    ["policy none s/site", /mc anonymous set none s\/site/],
    ["anonymous set none s/site/pub/", /still public.*`s\/site\/\*`/],
    ["anonymous set private s/mixed/pub", /still public.*`s\/mixed\/pub\/\*`/],
    ["mb --with-lock s/site/folder", /has not turned on Object Lock/],
  ] as const) {
    const { code, stdout, stderr } = await mc(line);
    assert.deepEqual([line, code, stdout], [line, 1, ""]);
    assert.match(stderr, reason);
  }

  // The second run of a job that closes a bucket and then opens one folder.
  const partly = await mc("anonymous set none s/mixed");
  assert.deepEqual([partly.code, /still public.*mixed\/pub\//.test(partly.stderr)], [0, true]);
  await succeed("anonymous set none s/mixed/other/", "mb --with-lock s/vault/a", "mb --with-lock s/vault/b");
});

test("mc: anonymous set edits the statements of its prefix, and keeps every other as written", async (t) => {
  const { server, mc, succeed } = await started(t);
  const everyone = (Effect: string, Action: string, key: string, more: object = {}) => {
    return { Effect, Principal: "*", Action, Resource: `arn:aws:s3:::site/${key}`, ...more };
  };
  const Statement = [
    everyone("Deny", "s3:GetObject", "secret/*"),
    everyone("Allow", "s3:GetObject", "linked/*", { Condition: { StringLike: { "aws:Referer": "https://a.test/*" } } }),
    everyone("Allow", "s3:PutObject", "drop/*"),
  ];
  const status = async (method: string, key: string) => {
    const response = await fetch(`${server.s3Url}/site/${key}`, { method });
    await response.arrayBuffer();
    return response.status;
  };
  await succeed("mb s/site");
  await server.s3("PUT", "/site?policy", { body: JSON.stringify({ Version: "2012-10-17", Statement }) });

  await succeed("anonymous set upload s/site/in/", "anonymous set download s/site");
  const requests = [status("PUT", "in/a"), status("PUT", "a"), status("GET", "a"), status("GET", "secret/a")];
  assert.deepEqual(await Promise.all(requests), [200, 403, 404, 403]);
  assert.match((await mc("anonymous get s/site/in/")).stdout, /`public`/);

  assert.equal((await mc("anonymous set none s/site")).code, 0);
  assert.equal(await status("GET", "a"), 403);
  assert.match((await mc("anonymous set download s/site/in/deeper/")).stderr, /still public.*`s\/site\/in\/\*`/);
  const closed = await mc("anonymous set none s/site/drop/");
  assert.deepEqual([closed.code, /still public.*`s\/site\/drop\/\*`/.test(closed.stderr)], [1, true]);
  const { anonymous } = JSON.parse((await mc("anonymous get s/site --json")).stdout);
  assert.deepEqual(anonymous.Statement.slice(0, Statement.length), Statement);
});

test("mc: a bucket is not called private while an ACL or a published folder keeps it open", async (t) => {
  const { server, mc, succeed } = await started(t);
  const headers = { "x-amz-acl": "public-read" };
  await succeed("mb s/folders");
  for (const path of ["/objects", "/listed"])
    await server.s3("PUT", path, { headers: { "x-amz-object-ownership": "ObjectWriter" } });
  await server.s3("PUT", "/objects/open/a", { body: "a", headers });
  await server.s3("PUT", "/listed?acl", { headers });
  await server.client().publish("folders/open/", { name: "open" });

  for (const [bucket, reason] of [
    ["objects", /objects\/open\/a.*deposito unpublish objects\//],
    ["listed", /bucket's ACL.*deposito unpublish listed\//],
    ["folders", /deposito unpublish folders\/open\//],
  ] as const) {
    const { code, stdout, stderr } = await mc(`anonymous set none s/${bucket}`);
    assert.deepEqual([bucket, code, stdout], [bucket, 1, ""]);
    assert.match(stderr, reason);
  }
  assert.match((await mc("anonymous get s/objects")).stdout, /`custom`/);
  for (const bucket of ["objects", "folders"])
    assert.match((await mc(`anonymous set none s/${bucket}/closed/`)).stdout, /`private`/);
});

test("mc: what it cannot do is refused by name, before any request and without repeating a secret", async (t) => {
  const folder = temporaryFolder(t);
  const { host, paths } = await scripted(t, []);
  const mc = mcIn(folder, { MC_HOST_s: `http://id:a-secret@${host}`, MC_HOST_bad: "id:a-secret@host" });
  writeFileSync(join(folder, "null.json"), "null");

  for (const [line, reason] of [
    ["rm -r --force s/photos", /`mc rm`: use the deposito command/],
    ["admin user svcacct renew s app --secret-key a-secret", /`mc admin user svcacct renew`/],
    ["admin user svcacct add s ana --policy null.json", /null.json is not a policy/],
    ["version enable s/photos --excluded-prefixes tmp/", /`mc version enable --excluded-prefixes`/],
    ["version enable s/photos/tmp", /is not a bucket/],
    ["anonymous set custom s/photos", /use download, upload, public or private/],
    ["mb --with-lock=false s/photos", /--with-lock takes no value/],
    ["mb -p photos", /no alias `photos`.*DEPOSITO_BUCKETS/],
    ["admin user add s ana -ha-secret", /argument 6 is not a flag.* put -- before/],
    ["admin user add s ana --a-secret", /argument 6 is not a flag/],
    ["admin user svcacct renew s app --secret-key -ha-secret", /`mc admin user svcacct renew`/],
    ["admin user --secret-key a-secret svcacct add s ana", /`mc admin user --secret-key`/],
    ["--secret-key=a-secret", /`mc --secret-key`/],
    ["mb -ph s/photos", /`mc mb -ph`/],
    [`alias set http://id:a-secret@${host} id a-secret`, /must start with a letter/],
    [`config host add s http://${host} id half a-secret`, /must be S3v4/],
    ["admin user", /needs a subcommand/],
    ["mb", /usage: mc mb /],
    ["ls bad", /MC_HOST_bad must name a server/],
    [`alias set s http://${host} id a-secret --api S3v2`, /--api S3v2 is not supported/],
    [`-C null.json alias set s http://${host} id a-secret --api S3v4`, /cannot write .*MC_CONFIG_DIR.*MC_HOST_/],
  ] as const) {
    const { code, stdout, stderr } = await mc(line);
    assert.deepEqual([line, code, stdout], [line, 1, ""]);
    assert.match(stderr, reason);
    assert.doesNotMatch(stderr, /a-secret/);
  }

  assert.deepEqual(paths, []);
  assert.equal(JSON.parse((await mc("--json cp a s/photos")).stdout).status, "error");
});

test("mc: `alias set` fails and saves nothing if no S3 server answers", async (t) => {
  const folder = temporaryFolder(t);
  const { host } = await scripted(t, [
    [200, "<html>a console</html>"],
    [502, ""],
  ]);

  for (const reason of [/does not answer like/, /answers with status 502/])
    assert.match((await mcIn(folder)(`alias set s http://${host} id a-secret`)).stderr, reason);

  assert.ok(!existsSync(join(folder, "config.json")));
});

test("mc: `ready` and other commands wait for a server that answers 503", async (t) => {
  const unavailable = [503, "<Error><Code>ServiceUnavailable</Code><Message>importing</Message></Error>"] as const;
  const { host, paths } = await scripted(t, [unavailable, [200, ""], unavailable, [200, ""]]);
  const mc = mcIn(temporaryFolder(t), { MC_HOST_local: `http://id:a-secret@${host}` });

  assert.match((await mc("ready local")).stdout, /not ready: importing\nThe cluster 'local' is ready\n$/);
  assert.equal((await mc("mb -p local/photos")).code, 0);

  assert.deepEqual(paths, ["/minio/health/cluster", "/minio/health/cluster", "/photos", "/photos"]);
});

test("mc: `ls` reads every page, and a name cannot control the terminal", async (t) => {
  const page = (key: string, next: string) =>
    [200, `<ListBucketResult><Contents><Key>${key}</Key><Size>1</Size></Contents>${next}</ListBucketResult>`] as const;
  const pages = [page("a", "<NextContinuationToken>t+1</NextContinuationToken>"), page("b%0A%1Bc", "")];
  const { host, paths } = await scripted(t, pages);

  const { stdout } = await mcIn(temporaryFolder(t), { MC_HOST_s: `http://${host}` })("ls s/photos");

  assert.match(stdout, /^.* a\n.* b\\u000a\\u001bc\n$/);
  assert.match(paths[1] ?? "", /continuation-token=t%2B1/);
});

test("mc: a private certificate needs its authority in certs/CAs, or --insecure", { skip: lacksOpenssl }, async (t) => {
  const folder = temporaryFolder(t);
  const authority = new TestAuthority(folder);
  const { certificate, key } = authority.issue({ names: "IP:127.0.0.1" });
  const answer: RequestListener = (_, response) => void response.end();
  const server = createSecureServer({ cert: readFileSync(certificate), key: readFileSync(key) }, answer);
  t.after(() => server.close());
  const mc = mcIn(folder, { MC_HOST_s: `https://id:a-secret@127.0.0.1:${await listenOnFreePort(server)}` });

  assert.match((await mc("mb -p s/photos")).stderr, /put its authority into .*certs\/CAs/);
  assert.equal((await mc("mb -p s/photos --insecure")).code, 0);
  mkdirSync(join(folder, "certs", "CAs"), { recursive: true });
  writeFileSync(join(folder, "certs", "CAs", "ca.crt"), readFileSync(authority.caFile));
  assert.equal((await mc("mb -p s/photos")).code, 0);
});

test("mc: an empty user or expiry is refused before any request, and empty keys make an anonymous alias", async (t) => {
  const { host, paths } = await scripted(t, []);
  const mc = mcIn(temporaryFolder(t), { MC_HOST_s: `http://key:secret@${host}` });
  for (const line of ["admin user svcacct add s ", "admin user svcacct add s ana --expiry="]) {
    const { code, stderr } = await mc(line);
    assert.deepEqual([code, stderr.includes("is empty"), paths], [1, true, []], line);
  }
  assert.equal((await mc(`alias set --api S3v4 open http://${host}  `)).code, 0);
});

test("mc: admin prometheus generate prints a job that can scrape the server", async (t) => {
  const server = await InProcessServer.create(t);
  await server.start();
  const mc = mcIn(server.folder, { MC_HOST_s: server.s3Url.replace("//", `//${root.id}:${root.secret}@`) });
  for (const choice of ["s", "s bucket", "s --api-version v3", "s system --api-version v3"]) {
    const { bearerToken, metricsPath } = JSON.parse((await mc(`admin prometheus generate --json ${choice}`)).stdout);
    const response = await fetch(server.s3Url + metricsPath, { headers: { authorization: `Bearer ${bearerToken}` } });
    assert.match(await response.text(), /^# TYPE minio_/m, choice);
  }
  assert.match((await mc("admin prometheus generate --public s node")).stdout, /minio-job-node\n {2}metrics_path: /);
  assert.match((await mc("admin prometheus generate s system")).stderr, /must be one of cluster, node/);
});
