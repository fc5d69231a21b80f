import assert from "node:assert/strict";
import { once } from "node:events";
import { connect } from "node:net";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import { DepositoError } from "../../../../../node/base/errors.ts";
import { startS3Server } from "../../support/start-server.ts";

/** A failing copy waits for this promise before it fails. */
let beforeFailure: Promise<unknown> = Promise.resolve();
const copying = { headers: { "x-amz-copy-source": "photos/source" } };

const { cluster, s3 } = await startS3Server();
await s3.request("PUT", "/photos");
await s3.request("PUT", "/photos/source", { body: "the source" });
const { service } = cluster.node(0);
const { deposit } = service;
// After one second, the response to a copy starts even though the copy has not finished.
service.deposit = async (request) => {
  cluster.clock.advance(1000);
  if (request.name === "photos/moved") return deposit(request);
  await beforeFailure;
  throw new DepositoError("no-quorum", "the node was cut off");
};

test("S3: a copy that fails after its response has started resets the connection, so it cannot look successful", async () => {
  const copy = s3.request("PUT", "/photos/lost", copying);
  await assert.rejects(copy, { code: "ECONNRESET" }, "status 200 was already sent");
});

test("S3: an HTTP/1.0 proxy can also detect that the response to a failed copy is truncated", async () => {
  const fields = Object.entries(s3.sign("PUT", "/photos/lost", copying)).map(([name, value]) => `${name}: ${value}`);
  const socket = connect(s3.port, "127.0.0.1");
  beforeFailure = once(socket, "readable");
  socket.write(["PUT /photos/lost HTTP/1.0", ...fields, "", ""].join("\r\n"));
  const [head = "", body = ""] = (await text(socket)).split("\r\n\r\n");
  assert.match(head, /^HTTP\/1\.1 200 /);
  assert.ok(body.length < Number(/^content-length: (\d+)$/im.exec(head)?.[1]), head);
});

test("S3: a response that starts before the copy finishes ends with the result", async () => {
  const response = await s3.request("PUT", "/photos/moved", copying);
  assert.match(response.text, /^<\?xml [^>]*>\s+<CopyObjectResult [^]*<\/CopyObjectResult> +$/);
  assert.equal(response.text.length, Number(response.headers["content-length"]));
});

test("S3: a slow DeleteObjects response ends with the full result, even with long keys", async () => {
  const { service } = cluster.node(0);
  const { changeBatch } = service;
  service.changeBatch = async (...args) => {
    cluster.clock.advance(1000);
    return await changeBatch(...args);
  };
  const keys = Array.from({ length: 200 }, (_, at) => `${at}${"&amp;".repeat(900)}`);
  const body = `<Delete>${keys.map((key) => `<Object><Key>${key}</Key></Object>`).join("")}</Delete>`;
  const response = await s3.request("POST", "/photos?delete", { body });
  service.changeBatch = changeBatch;
  assert.match(response.text, /^<\?xml [^>]*>\s+<DeleteResult [^]*<\/DeleteResult> +$/);
  assert.equal(response.text.match(/<Deleted>/g)?.length, keys.length);
});
