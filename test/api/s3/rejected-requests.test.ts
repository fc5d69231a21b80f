import assert from "node:assert/strict";
import { connect } from "node:net";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import { startS3Server } from "./support/start-server.ts";

const { cluster, s3 } = await startS3Server(1, { failedAuthenticationsPerMinute: 2 });

test("S3: a request that the HTTP parser rejects gets an S3 XML error", async () => {
  const cases = [
    ["GET /photos/a cat HTTP/1.1\r\nHost: x\r\n\r\n", "InvalidRequest"],
    [`GET / HTTP/1.1\r\nHost: x\r\nx-amz-meta-a: ${"a".repeat(17_000)}\r\n\r\n`, "RequestHeaderSectionTooLarge"],
  ] as const;
  for (const [request, code] of cases) {
    const socket = connect(s3.port, "127.0.0.1");
    socket.write(request);
    const response = await text(socket);
    assert.match(response, /^HTTP\/1\.1 400 [^]*\r\nContent-Type: application\/xml\r\n/);
    assert.ok(response.includes(`<Error><Code>${code}</Code>`), response);
  }
});

test("S3: an address is throttled after repeated bad signatures, but a correctly signed request succeeds", async () => {
  const statuses: number[] = [];
  for (const as of [
    { clientId: cluster.client, secret: "wrong" },
    { clientId: "unknown", secret: cluster.secret },
    { clientId: cluster.client, secret: "wrong" },
  ])
    statuses.push((await s3.request("GET", "/", { as })).status);
  assert.deepEqual(statuses, [403, 403, 503]);
  assert.equal((await s3.request("GET", "/")).status, 200);
});

test("S3: an unsupported transfer coding, an ambiguous host and a service worker request are refused, as in the HTTP API", async () => {
  const cases = [
    ["PUT /photos/a HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: gzip, chunked\r\n\r\n0\r\n\r\n", "InvalidRequest"],
    ["GET / HTTP/1.1\r\nHost: x\r\nHost: y\r\n\r\n", "InvalidRequest"],
    ["GET /all-files/worker.js HTTP/1.1\r\nHost: x\r\nService-Worker: script\r\n\r\n", "AccessDenied"],
  ] as const;
  for (const [request, code] of cases) {
    const socket = connect(s3.port, "127.0.0.1");
    socket.write(request.replace("\r\n", "\r\nConnection: close\r\n"));
    const response = await text(socket);
    assert.ok(response.includes(`<Error><Code>${code}</Code>`), response);
  }
});
