import assert from "node:assert/strict";
import { once } from "node:events";
import { copyFileSync, mkdtempSync, readFileSync, renameSync, symlinkSync, writeFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { Agent, type RequestOptions, request } from "node:https";
import { connect } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { after, describe, type TestContext, test } from "node:test";
import type { TLSSocket } from "node:tls";
import { loadCaCertificates } from "../../cli/profile/certificate-authority.ts";
import { english } from "../../cli/texts/english.ts";
import { defaultApiLimits } from "../../node/api/options.ts";
import { parseNodeId } from "../../node/base/ids.ts";
import { createMetrics } from "../../node/base/telemetry/metrics.ts";
import { type CertificateFiles, readCertificate } from "../../node/config/certificate.ts";
import { CertificateWatcher, registerCertificateMetrics } from "../../node/config/certificate-watcher.ts";
import { systemNetwork } from "../../node/startup/network.ts";
import { lacksOpenssl, TestAuthority } from "../support/certificates.ts";
import { freePorts } from "../support/free-ports.ts";
import { ManualClock } from "../support/manual-clock.ts";
import { recordingLogger } from "../support/recording-logger.ts";
import { temporaryFolder } from "../support/serve.ts";

const folder = temporaryFolder({ after });

describe("Certificates", { skip: lacksOpenssl }, () => {
  const authority = lacksOpenssl === false ? new TestAuthority(folder) : undefined;
  const issue = (days?: number) => authority?.issue({ days }) as CertificateFiles;

  /** Opens the TLS port of a starting node, which answers every request. Tests replace its certificate files. */
  async function serving(t: TestContext, first = issue()) {
    const directory = mkdtempSync(join(folder, "node-"));
    const files = { certificate: join(directory, "fullchain.pem"), key: join(directory, "privkey.pem") };
    copyFileSync(first.certificate, files.certificate);
    copyFileSync(first.key, files.key);
    const { logger, messages } = recordingLogger("warn");
    const clock = Object.assign(new ManualClock(), { wallMs: () => Date.now() });
    const certificate = new CertificateWatcher({ files, clock, logger });
    t.after(() => certificate.close());
    const [port = 0] = await freePorts(1);
    const self = parseNodeId("n1");
    assert.ok(self !== undefined);
    const config = {
      adminToken: "t".repeat(16),
      registration: "open",
      limits: { maxFileBytes: 1, uploadIdleMs: 1000 },
    } as const;
    const baseOptions = {
      self,
      config,
      metrics: createMetrics(),
      logger,
      clock,
      limits: defaultApiLimits,
      certificate,
    };
    const options = {
      ...baseOptions,
      onFatal: (error: unknown) => assert.fail(String(error)),
      reasons: () => ["it is a test"],
    };
    const close = await systemNetwork.openStartupServer({ host: "127.0.0.1", port }, options);
    t.after(() => close(0));
    /** Sends a request that must succeed, and returns the serial number of the server's certificate. */
    const fetchSerial = async (more: RequestOptions = {}): Promise<string> => {
      const ca = readFileSync(authority?.caFile ?? "");
      const sent = request({ host: "localhost", port, path: "/livez", ca, agent: false, ...more }).end();
      const [response] = (await once(sent, "response")) as [IncomingMessage];
      const { serialNumber } = (response.socket as TLSSocket).getPeerCertificate();
      assert.equal(response.statusCode, 200);
      await text(response);
      return serialNumber;
    };
    return { files, certificate, messages, port, close, fetchSerial, clock };
  }

  test("a client that trusts only the root CA can connect, because the chain is sent", async (t) => {
    const { fetchSerial } = await serving(t);
    assert.match(await fetchSerial(), /^[0-9A-F]+$/);
  });

  test("renewed files take effect whether overwritten, renamed or symlinked, and open connections keep their certificate", async (t) => {
    const { files, certificate, fetchSerial, messages } = await serving(t);
    const agent = new Agent({ keepAlive: true, maxSockets: 1 });
    t.after(() => agent.destroy());
    const first = await fetchSerial({ agent });
    const written = issue();
    writeFileSync(files.certificate, readFileSync(written.certificate));
    writeFileSync(files.key, readFileSync(written.key));
    certificate.reload();
    const second = await fetchSerial();
    assert.notEqual(second, first);
    const renamed = issue();
    renameSync(renamed.certificate, files.certificate);
    renameSync(renamed.key, files.key);
    certificate.reload();
    const third = await fetchSerial();
    assert.notEqual(third, second);
    const linked = issue();
    for (const name of ["certificate", "key"] as const) {
      symlinkSync(linked[name], `${files[name]}.new`);
      renameSync(`${files[name]}.new`, files[name]);
    }
    certificate.reload();
    assert.notEqual(await fetchSerial(), third);
    assert.equal(await fetchSerial({ agent }), first);
    assert.deepEqual(messages, []);
  });

  test("a half-written or mismatched pair is ignored, and logged once", async (t) => {
    const { files, certificate, fetchSerial, messages } = await serving(t);
    const first = await fetchSerial();
    const next = issue();
    writeFileSync(files.certificate, readFileSync(next.certificate).subarray(0, 300));
    certificate.reload();
    certificate.reload();
    assert.equal(messages.length, 1);
    assert.match(
      messages[0] ?? "",
      /^keeping the previous certificate, .*fullchain\.pem contains no complete PEM certificate/,
    );
    copyFileSync(next.certificate, files.certificate);
    certificate.reload();
    assert.match(messages[1] ?? "", /privkey\.pem does not match the certificate in .*fullchain\.pem/);
    assert.equal(await fetchSerial(), first);
    certificate.reload();
    assert.match(certificate.failure ?? "", /does not match/);
    copyFileSync(next.key, files.key);
    certificate.reload();
    assert.equal(certificate.failure, undefined);
    assert.notEqual(await fetchSerial(), first);
    assert.equal(messages.length, 2);
  });

  test("no request fails while certificates are renewed under load", async (t) => {
    const { files, certificate, fetchSerial } = await serving(t);
    const pairs = [issue(), issue()].map((pair) => [readFileSync(pair.certificate), readFileSync(pair.key)] as const);
    const agent = new Agent({ keepAlive: true });
    t.after(() => agent.destroy());
    const serials = new Set([await fetchSerial()]);
    let renewals = 0;
    const client = async (options: RequestOptions): Promise<void> => {
      while (renewals < 10) serials.add(await fetchSerial(options));
    };
    const clients = [{}, {}, {}, { agent }, { agent }].map(client);
    while (renewals < 10) {
      const [cert = "", key = ""] = pairs[renewals % 2] ?? [];
      writeFileSync(files.certificate, cert);
      writeFileSync(files.key, key);
      certificate.reload();
      serials.add(await fetchSerial());
      renewals++;
    }
    await Promise.all(clients);
    assert.equal(serials.size, 3);
  });

  test("the node polls its certificate files", async (t) => {
    const { files, clock, certificate } = await serving(t);
    const before = certificate.current;
    const next = issue();
    copyFileSync(next.certificate, files.certificate);
    copyFileSync(next.key, files.key);
    clock.advance(10_000);
    certificate.reload();
    assert.notEqual(certificate.current.cert, before.cert);
  });

  for (const [days, quietDays, lateDays] of [
    [90, 75, 77],
    [6, 4, 5],
  ] as const)
    test(`a ${days}-day certificate logs a warning after ${lateDays} days but not after ${quietDays}, once a day`, async (t) => {
      const { messages, clock, certificate } = await serving(t, issue(days));
      const warningsAfter = (passedDays: number): number => {
        clock.wallMs = () => Date.now() + passedDays * 86_400_000;
        certificate.reload();
        return messages.length;
      };
      assert.deepEqual([quietDays, lateDays, lateDays].map(warningsAfter), [0, 1, 1]);
      assert.match(messages[0] ?? "", /fullchain\.pem expires at .*: renew it/);
      const metrics = createMetrics();
      registerCertificateMetrics(metrics, certificate);
      assert.ok((await metrics.metrics()).includes(`deposito_tls_certificate_lifetime_seconds ${days * 86_400}\n`));
    });

  test("PEM files are read as Windows saves them: with byte-order marks, but not in UTF-16", async (t) => {
    const encodings: readonly ((text: string) => Buffer)[] = [
      (pem) => Buffer.from(pem.replaceAll("-----BEGIN", "\ufeff-----BEGIN")),
      (pem) => Buffer.from(`friendlyName: Zürich\r\n${pem}`, "latin1"),
    ];
    for (const encode of encodings) {
      const files = issue();
      for (const path of [files.certificate, files.key])
        writeFileSync(path, encode(readFileSync(path, "utf8").replaceAll("\n", "\r\n")));
      assert.match(await (await serving(t, files)).fetchSerial(), /^[0-9A-F]+$/);
      assert.equal(loadCaCertificates(files.certificate, {}, english)?.match(/BEGIN/g)?.length, 2);
    }
    const { certificate } = issue();
    writeFileSync(certificate, `\ufeff${readFileSync(certificate, "utf8")}`, "utf16le");
    assert.throws(() => loadCaCertificates(certificate, {}, english), /is not UTF-8 text/);
  });

  test("clients reject an expired certificate, and one for other names, with the cause", async (t) => {
    const expired = await serving(t, issue(-1));
    await assert.rejects(expired.fetchSerial(), { code: "CERT_HAS_EXPIRED" });
    assert.match(expired.messages[0] ?? "", /expired at .*, so clients refuse this node/);
    const other = await serving(t, authority?.issue({ names: "DNS:n1.example.org" }));
    await assert.rejects(other.fetchSerial(), { code: "ERR_TLS_CERT_ALTNAME_INVALID" });
  });

  test("a plain HTTP request is told to use HTTPS", async (t) => {
    const { port } = await serving(t);
    for (const method of ["GET", "PUT", "DELETE"]) {
      const socket = connect(port, "127.0.0.1");
      socket.write(`${method} /livez HTTP/1.1\r\nHost: n1\r\n\r\n`);
      assert.match(await text(socket), /^HTTP\/1\.1 400 .*use a URL that starts with https:\/\//s);
    }
  });

  test("a connection that never starts its handshake does not block the shutdown", async (t) => {
    const { port, close } = await serving(t);
    const socket = connect(port, "127.0.0.1");
    t.after(() => socket.destroy());
    await once(socket, "connect");
    await close(0);
  });

  test("unusable certificate and key files are refused with advice", async () => {
    const good = issue();
    const other = issue();
    const path = (name: string, content: string | Buffer): string => {
      const file = join(folder, name);
      writeFileSync(file, content);
      return file;
    };
    const [own = "", chain = ""] = readFileSync(good.certificate, "latin1").split(/(?<=-----END CERTIFICATE-----\n)/);
    const encrypted = "-----BEGIN ENCRYPTED PRIVATE KEY-----\nMIIB\n-----END ENCRYPTED PRIVATE KEY-----\n";
    const cases: [CertificateFiles, RegExp][] = [
      [{ ...good, key: join(folder, "none.pem") }, /cannot read .*none\.pem/],
      [{ ...good, key: path("locked.pem", encrypted) }, /locked\.pem is encrypted.*openssl pkey -in/],
      [{ ...good, key: other.key }, /does not match the certificate/],
      [{ ...good, certificate: good.key }, /contains a private key instead of a certificate/],
      [{ ...good, key: good.certificate }, /contains no complete PEM private key/],
      [{ ...good, certificate: path("der.cer", Buffer.from([0x30, 0x82, 1])) }, /contains no complete PEM certificate/],
      [{ ...good, certificate: path("turned.pem", chain + own) }, /turned\.pem must begin with the server's own/],
    ];
    for (const [files, message] of cases)
      assert.throws(() => readCertificate(files), { code: "config-invalid", message });
  });
});
