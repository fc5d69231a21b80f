import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { randomBytes } from "node:crypto";
import { copyFileSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { connect, getCACertificates, setDefaultCACertificates } from "node:tls";
import { promisify } from "node:util";
import { localNodes, newSecrets } from "../../cli/local/cluster-file.ts";
import { DepositoClient } from "../../client/index.ts";
import type { CertificateFiles } from "../../node/config/certificate.ts";
import { exitCodes } from "../../node/process/exit-codes.ts";
import { lacksOpenssl, TestAuthority } from "../support/certificates.ts";
import { testTimings } from "../support/cluster-options.ts";
import { freePorts } from "../support/free-ports.ts";
import { type CommandResult, runDeposito } from "../support/run-deposito.ts";
import { serve, temporaryFolder } from "../support/serve.ts";
import { until } from "../support/until.ts";

/** Starts three nodes that share one TLS certificate, and whose listen addresses differ from their advertised ones. */
async function startSecured(t: TestContext) {
  const folder = temporaryFolder(t);
  const authority = new TestAuthority(folder);
  const files = { certificate: join(folder, "fullchain.pem"), key: join(folder, "privkey.pem") };
  const use = ({ certificate, key }: CertificateFiles) => {
    copyFileSync(certificate, files.certificate);
    copyFileSync(key, files.key);
  };
  use(authority.issue());
  const ports = await freePorts(9);
  const port = (first: number) => (index: number) => ports[first + index] ?? 0;
  const local = localNodes({
    count: 3,
    apiPort: port(0),
    peerPort: port(3),
    s3Port: port(6),
    dataDir: (id) => join(folder, id),
  });
  const elsewhere = (at: { readonly port: number }) => ({
    host: "localhost",
    port: at.port,
    listen: { host: "0.0.0.0" },
  });
  const nodes = local.map((node, at) => ({
    ...node,
    api: elsewhere(node.api),
    peer: elsewhere(node.peer),
    s3: elsewhere({ port: port(6)(at) }),
  }));
  const configFile = join(folder, "cluster.json");
  writeFileSync(
    configFile,
    JSON.stringify({ cluster: "test", registration: "open", metrics: "open", ...testTimings, tls: files, nodes }),
  );
  const secrets = newSecrets();
  for (const { id } of nodes) serve(t, { id, configFile, environment: { ...secrets } });
  const profiles = { DEPOSITO_PROFILES: join(folder, "profiles.json") };
  const run = (...args: string[]): Promise<CommandResult> => runDeposito(args, profiles, { folder });
  const endpoints = nodes.map(({ api }) => `https://localhost:${api.port}`);
  return { folder, configFile, secrets, authority, use, endpoints, run, s3Port: port(6)(0) };
}

/** Makes this process trust the CA, as a program that uses the library would. */
function trusting(t: TestContext, { caFile }: TestAuthority): void {
  const usual = getCACertificates("default");
  setDefaultCACertificates([readFileSync(caFile, "latin1")]);
  t.after(() => setDefaultCACertificates(usual));
}

/** The serial number of the certificate that a new connection is served. */
async function serialAt(endpoint: string): Promise<string> {
  const { hostname, port } = new URL(endpoint);
  return await new Promise((resolve, reject) => {
    const socket = connect({ host: hostname, port: Number(port), rejectUnauthorized: false }, () => {
      resolve(socket.getPeerCertificate().serialNumber);
      socket.destroy();
    }).on("error", reject);
  });
}

async function renewed(endpoints: readonly string[], previousSerial: string): Promise<void> {
  for (const endpoint of endpoints)
    await until("the new certificate is served", async () => (await serialAt(endpoint)) !== previousSerial, {
      rethrows: true,
    });
}

test("TLS: curl, the library and the command line work with a private CA, also across a certificate renewal", {
  skip: lacksOpenssl,
}, async (t) => {
  const { folder, configFile, secrets, authority, use, endpoints, run, s3Port } = await startSecured(t);
  const [first = ""] = endpoints;
  trusting(t, authority);
  const { clientId, secret } = await DepositoClient.register({ endpoints, retry: { timeoutMs: 120_000 } });
  const client = new DepositoClient({ endpoints, clientId, secret, retry: { timeoutMs: 0 } });

  await client.put("from/library", "by the library", { replicas: 3 });
  const curl = promisify(execFile);
  const options = ["--silent", "--fail", "--cacert", authority.caFile, "--user", `${clientId}:${secret}`];
  const { stdout } = await curl("curl", [...options, `${endpoints[1]}/v1/files/from/library`]);
  assert.equal(stdout, "by the library");
  const signed = ["--aws-sigv4", "aws:amz:us-east-1:s3", `https://localhost:${s3Port}/from/library`];
  assert.equal((await curl("curl", [...options, ...signed])).stdout, "by the library");

  const refused = await run("login", first);
  assert.match(refused.stderr, /its certificate is not trusted; pass the CA certificate with --ca/);
  const login = await run("login", first, "--ca", authority.caFile);
  assert.equal(login.code, 0, login.stderr);
  writeFileSync(join(folder, "a.txt"), "by the command");
  const put = await run("put", "a.txt");
  assert.equal(put.code, 0, put.stderr);
  assert.equal((await run("cat", "a.txt")).stdout, "by the command");

  const large = randomBytes(5_000_000);
  writeFileSync(join(folder, "large"), large);
  assert.equal((await run("put", "large")).code, 0);
  assert.equal((await run("get", "large", "--output", "back")).code, 0);
  assert.ok(readFileSync(join(folder, "back")).equals(large));

  const { nodes, s3 } = await client.cluster();
  assert.deepEqual(
    nodes.map(({ url }) => url),
    endpoints,
  );
  assert.equal(s3, `https://localhost:${s3Port}`);
  const ends = nodes[0]?.certificateEnds?.slice(0, 10);
  assert.ok(ends !== undefined);
  const status = await run("status");
  assert.match(status.stdout, new RegExp(`next node certificate to expire is that of n\\d, on ${ends}`));
  const profile = JSON.parse((await run("profile", "show", "--json")).stdout) as { readonly endpoints: string[] };
  assert.deepEqual(profile.endpoints.sort(), [...endpoints].sort());

  const backup = ["backup", "--config", configFile, "--node", "n2", "--out", join(folder, "a.backup")];
  assert.match((await runDeposito(backup, { ...secrets })).stdout, /read back and verified/);

  const previousSerial = await serialAt(first);
  let isRenewed = false;
  const load = Array.from({ length: 4 }, async (_, writer) => {
    for (let count = 0; !isRenewed; count++) {
      await client.put(`load/${writer}`, String(count));
      assert.equal(await (await client.get(`load/${writer}`))?.text(), String(count));
    }
  });
  use(authority.issue());
  await Promise.all([renewed(endpoints, previousSerial).finally(() => (isRenewed = true)), ...load]);

  const wrong = [
    [{ days: -1 }, /its certificate has expired/],
    [{ names: "DNS:n1.example" }, /its certificate is for another host/],
  ] as const;
  for (const [wanted, reason] of wrong) {
    const serial = await serialAt(first);
    use(authority.issue(wanted));
    await renewed(endpoints, serial);
    const { code, stderr } = await run("ls");
    assert.match(stderr, reason);
    assert.equal(code, exitCodes.unavailable.code);
  }
});
