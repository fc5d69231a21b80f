/**
 * Runs the public S3 test suite, `ceph/s3-tests`, against a temporary cluster or another server:
 *
 *   node test/api/s3/public-suite.ts FOLDER                  runs the tests in `public-suite.txt`, which must pass
 *   node test/api/s3/public-suite.ts FOLDER --update         runs all tests and writes those that pass to that file
 *   node test/api/s3/public-suite.ts FOLDER --against FILE   runs all tests against the server that FILE describes
 *
 * FOLDER is a checkout of the suite, with its Python packages and `pytest-timeout` installed. FILE has the form of the
 * suite's `s3tests.conf.SAMPLE`.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { Cluster } from "../../support/cluster.ts";
import { freePorts } from "../../support/free-ports.ts";

const { values: options, positionals } = parseArgs({
  allowPositionals: true,
  options: { update: { type: "boolean", default: false }, against: { type: "string" } },
});
const [folder] = positionals;
if (folder === undefined)
  throw new Error("specify the ceph/s3-tests checkout: node test/api/s3/public-suite.ts FOLDER");
if (options.update && options.against !== undefined)
  throw new Error("--update records deposito's results only: leave out --update or --against");
const list = new URL("public-suite.txt", import.meta.url);
const files = ["s3tests/functional/test_s3.py", "s3tests/functional/test_headers.py"];
const timeoutSeconds = 60;
const users = ["s3 main", "s3 alt", "s3 tenant", "iam", "iam root", "iam alt root"];

/** Builds the suite's configuration file, with one section for each user that it acts as. */
async function configurationFor(cluster: Cluster, port: number): Promise<string> {
  const lines = ["[DEFAULT]", "host = 127.0.0.1", `port = ${port}`, "is_secure = False"];
  for (const user of users) {
    const { clientId, secret } = (await cluster.registerClient()).credentials;
    lines.push(`[${user}]`, "api_name =", "email = a@example.org", "tenant = t");
    lines.push(`user_id = ${clientId}`, `display_name = ${clientId}`);
    // The suite has two keys, but a cluster only one.
    lines.push("kms_keyid = arn:aws:kms:test-key", "kms_keyid2 = arn:aws:kms:test-key");
    lines.push(`access_key = ${clientId}`, `secret_key = ${secret}`);
  }
  return `${lines.join("\n")}\n`;
}

/** A pytest plugin that gives every server the same conditions. */
const plugin = `
import contextlib, botocore.handlers, requests.sessions
import s3tests.functional as suite

# Pass for a proxy that ends TLS, which a customer's key (SSE-C) needs.
header = {"X-Forwarded-Proto": "https"}
botocore.handlers.BUILTIN_HANDLERS.append(("before-send.s3", lambda request, **_: request.headers.update(header)))
defaults = requests.sessions.default_headers
requests.sessions.default_headers = lambda: {**defaults(), **header}

# With the suite's one prefix, a bucket that cannot be deleted would fail every later test.
def setup():
    suite.prefix = suite.choose_bucket_prefix("test-{random}-")
    # Lifecycle tests sleep for days of this many seconds, 10 by default. Only a server in a debug mode has such days.
    suite.config.lc_debug_interval = 1

def teardown():
    for client in suite.get_client(), suite.get_alt_client(), suite.get_tenant_client():
        with contextlib.suppress(Exception):
            suite.nuke_prefixed_buckets(suite.prefix, client)

# The suite empties a bucket by listing its versions, which a server without versioning refuses.
def list_versions(client, bucket, size, original=suite.list_versions):
    try:
        yield from original(client, bucket, size)
    except suite.ClientError:
        for page in client.get_paginator("list_objects_v2").paginate(Bucket=bucket):
            if "Contents" in page:
                yield [{"Key": entry["Key"]} for entry in page["Contents"]]

suite.setup, suite.teardown, suite.list_versions = setup, teardown, list_versions
`;

/** Runs `tests` and prints pytest's report, whose last line has the counts. Returns the tests that passed. */
async function run(configuration: string, tests: readonly string[]): Promise<string[]> {
  writeFileSync(join(scratch, "conditions.py"), plugin);
  const flags = ["-v", "--tb=line", "-rfE", `--timeout=${timeoutSeconds}`];
  const python = spawn("python3", ["-m", "pytest", ...flags, ...tests], {
    cwd: folder,
    env: { ...process.env, S3TEST_CONF: resolve(configuration), PYTHONPATH: scratch, PYTEST_PLUGINS: "conditions" },
    stdio: ["ignore", "pipe", "inherit"],
  });
  let report = "";
  python.stdout.setEncoding("utf8").on("data", (chunk: string) => {
    report += chunk;
    process.stdout.write(chunk);
  });
  await once(python, "close");
  // pytest exits with 1 if a test failed, and with more if it could not run them.
  if (python.exitCode !== 0 && python.exitCode !== 1) throw new Error("pytest did not finish: see its report above");
  return report.match(/^\S+(?= PASSED)/gm) ?? [];
}

async function runAgainstCluster(tests: readonly string[]): Promise<string[]> {
  const ports = await freePorts(3);
  const cluster = await Cluster.create({
    encryption: true,
    config: { trustedProxies: ["loopback"], s3: { publicAcls: true } },
    mapNodes: (nodes) => nodes.map((node, at) => ({ ...node, s3: { host: "127.0.0.1", port: ports[at] ?? 0 } })),
  });
  try {
    await cluster.start();
    const configuration = join(scratch, "s3tests.conf");
    writeFileSync(configuration, await configurationFor(cluster, ports[0] ?? 0));
    return await run(configuration, tests);
  } finally {
    await cluster.close();
  }
}

const scratch = mkdtempSync(join(tmpdir(), "public-suite-"));
try {
  if (options.against !== undefined) await run(options.against, files);
  else if (options.update) writeFileSync(list, `${(await runAgainstCluster(files)).join("\n")}\n`);
  else {
    const required = readFileSync(list, "utf8").trim().split("\n");
    if ((await runAgainstCluster(required)).length < required.length) process.exitCode = 1;
  }
} finally {
  rmSync(scratch, { recursive: true });
}
