import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { depositResponse } from "../../../../../client/wire.ts";
import { sha256Of } from "../../../../support/sha256.ts";
import { assertProblem } from "../../../support/problem-assertions.ts";
import { head, RawConnection } from "../../../support/raw-http.ts";
import { startApi } from "../../../support/running-api.ts";

describe("PUT /v1/files/{name}", async () => {
  const api = await startApi();
  const { http, client } = api;
  const put = (name: string) => http.put(`/v1/files/${name}`).set("Authorization", client.basic);

  test("deposits a new file: 201, outcome created, the record, its ETag and Location", async () => {
    const reply = await put("photos/b%C3%A4r%20one.txt")
      .set("Content-Type", "text/plain")
      .set("Deposito-Replicas", "3")
      .send("bytes");
    assert.equal(reply.status, 201);
    const result = depositResponse.strict().parse(reply.body);
    assert.equal(result.outcome, "created");
    assert.equal(result.name, "photos/bär one.txt");
    assert.equal(result.size, 5);
    assert.equal(result.sha256, sha256Of("bytes"));
    assert.equal(result.contentType, "text/plain");
    assert.equal(result.replicas, 3);
    assert.deepEqual(
      result.placement.map(({ state }) => state),
      ["present", "present", "present"],
    );
    assert.equal(reply.headers["etag"], `"${sha256Of("bytes")}"`);
    assert.equal(reply.headers["location"], "/v1/files/photos/b%C3%A4r%20one.txt");
  });

  test("a media range, as generated clients send it, is treated as no content type", async () => {
    const typeOf = async (name: string, type: string) =>
      (await put(name).set("Content-Type", type).send(Buffer.from("bytes"))).body.contentType;
    const defaultType = (await put("unsaid.txt").unset("Content-Type").send(Buffer.from("bytes"))).body.contentType;
    assert.deepEqual([await typeOf("any.txt", "*/*"), await typeOf("some.txt", "image/*")], [defaultType, defaultType]);
    assert.equal(await typeOf("said.txt", "image/jpeg"), "image/jpeg");
  });

  test("distinguishes replaced, unchanged and replicas-changed, all with 200", async () => {
    await put("outcomes").send("first");
    const outcomes = [
      await put("outcomes").send("second"),
      await put("outcomes").send("second"),
      await put("outcomes").set("Deposito-Replicas", "3").send("second"),
      await put("outcomes").set("Deposito-Replicas", "3").send("second"),
    ];
    assert.deepEqual(
      outcomes.map(({ status }) => status),
      [200, 200, 200, 200],
    );
    assert.deepEqual(
      outcomes.map(({ body }) => body.outcome),
      ["replaced", "unchanged", "replicas-changed", "unchanged"],
    );
  });

  test("accepts empty files, with and without a declared length", async () => {
    const declared = await put("empty/declared").set("Content-Length", "0");
    const chunked = await put("empty/chunked").set("Transfer-Encoding", "chunked");
    assert.deepEqual([declared.status, declared.body.size], [201, 0]);
    assert.deepEqual([chunked.status, chunked.body.size], [201, 0]);
    const connection = await RawConnection.open(api.port);
    connection.write(head("PUT /v1/files/empty/undeclared HTTP/1.1", "Host: x", `Authorization: ${client.basic}`));
    const undeclared = await connection.reply();
    connection.socket.destroy();
    assert.deepEqual([undeclared.status, JSON.parse(undeclared.text).size], [201, 0]);
  });

  test("stores a chunked body of several MiB intact", async () => {
    const bytes = Buffer.alloc(3 * 1024 * 1024 + 17, "deposit every byte ");
    const connection = await RawConnection.open(api.port);
    connection.write(
      head("PUT /v1/files/large HTTP/1.1", "Host: x", `Authorization: ${client.basic}`, "Transfer-Encoding: chunked"),
    );
    for (let at = 0; at < bytes.length; at += 100_000) {
      const chunk = bytes.subarray(at, at + 100_000);
      connection.write(Buffer.concat([Buffer.from(`${chunk.length.toString(16)}\r\n`), chunk, Buffer.from("\r\n")]));
    }
    connection.write("0\r\n\r\n");
    const reply = await connection.reply();
    connection.socket.destroy();
    assert.equal(reply.status, 201);
    assert.equal(JSON.parse(reply.text).sha256, sha256Of(bytes));
  });

  test("a correct Repr-Digest is accepted, also if it is repeated or listed with an unknown algorithm", async () => {
    const digest = `sha-256=:${Buffer.from(sha256Of("digested"), "hex").toString("base64")}:`;
    for (const field of [digest, `${digest}, ${digest}`, `adler=:AAAA:, ${digest}`]) {
      const reply = await put("digested").set("Repr-Digest", field).send("digested");
      assert.ok(reply.ok, `${field}: ${reply.text}`);
    }
  });

  test("a wrong Repr-Digest is refused with both digests in the detail, and nothing is stored", async () => {
    const reply = await put("wrong-digest")
      .set("Repr-Digest", `sha-256=:${Buffer.alloc(32).toString("base64")}:`)
      .send("bytes");
    const detail = assertProblem(reply, "digest-mismatch");
    assert.ok(detail.includes("0".repeat(64)) && detail.includes(sha256Of("bytes")));
    assertProblem(await http.get("/v1/files/wrong-digest").set("Authorization", client.basic), "file-not-found");
  });

  test("a wrong Content-Digest is refused, and so are two digests that contradict each other", async () => {
    const [right, wrong] = ["bytes", "other"].map(
      (text) => `sha-256=:${Buffer.from(sha256Of(text), "hex").toString("base64")}:`,
    );
    const digests = (fields: Readonly<Record<string, string>>) => put("content-digest").set(fields).send("bytes");
    assertProblem(await digests({ "Content-Digest": `${wrong}` }), "digest-mismatch");
    assertProblem(await digests({ "Content-Digest": `${wrong}`, "Repr-Digest": `${right}` }), "invalid-header");
    assert.equal((await digests({ "Content-Digest": `${right}`, "Repr-Digest": `${right}` })).status, 201);
  });

  test("preconditions: If-None-Match only creates, If-Match only replaces a matching file, and a failure is 412", async () => {
    const tag = (text: string) => `"${sha256Of(text)}"`;
    assert.equal((await put("conditional").set("If-None-Match", "*").send("one")).status, 201);
    assertProblem(await put("conditional").set("If-None-Match", "*").send("two"), "precondition-failed");
    assertProblem(await put("conditional").set("If-Match", tag("two")).send("two"), "precondition-failed");
    assertProblem(
      await put("conditional")
        .set("If-Match", `W/${tag("two")}`)
        .send("two"),
      "precondition-failed",
    );
    assertProblem(
      await put("conditional")
        .set("If-None-Match", `W/${tag("one")}`)
        .send("two"),
      "precondition-failed",
    );
    assert.equal(
      (
        await put("conditional")
          .set("If-Match", `"else", ${tag("one")}`)
          .send("two")
      ).status,
      200,
    );
    assertProblem(await put("never").set("If-Match", "*").send("two"), "precondition-failed");
  });

  test("If-Match with an ETag that a proxy made weak matches only the original file", async () => {
    const tag = `W/"${sha256Of("seen")}"`;
    await put("through-nginx").send("seen");
    assert.equal((await put("through-nginx").set("If-Match", tag).send("next")).status, 200);
    assertProblem(await put("through-nginx").set("If-Match", tag).send("late"), "precondition-failed");
  });
});

describe("PUT with Expect: 100-continue", async () => {
  const api = await startApi({ maxFileBytes: 1000 });
  const request = (name: string, ...lines: readonly string[]) =>
    head(
      `PUT /v1/files/${name} HTTP/1.1`,
      "Host: x",
      `Authorization: ${api.client.basic}`,
      "Expect: 100-continue",
      ...lines,
    );
  const digest = `Repr-Digest: sha-256=:${Buffer.from(sha256Of("hello"), "hex").toString("base64")}:`;

  test("an acceptable request gets 100 Continue, and its body is stored", async () => {
    const connection = await RawConnection.open(api.port);
    connection.write(request("expected", "Content-Length: 5", digest));
    assert.equal((await connection.reply()).status, 100);
    connection.write("hello");
    assert.equal((await connection.reply()).status, 201);
  });

  test("an unchanged file is acknowledged before the body is sent", async () => {
    const connection = await RawConnection.open(api.port);
    connection.write(request("expected", "Content-Length: 5", digest));
    const reply = await connection.reply();
    assert.equal(reply.status, 200);
    assert.equal(JSON.parse(reply.text).outcome, "unchanged");
    assert.equal(reply.headers["connection"], "close", "the body may still arrive, so the connection cannot be reused");
  });

  const refused = [
    ["a length over the limit", "unsent", ["Content-Length: 1001"], "file-too-large"],
    ["a failed precondition", "expected", ["Content-Length: 5", "If-None-Match: *"], "precondition-failed"],
    ["replicas out of range", "unsent", ["Content-Length: 5", "Deposito-Replicas: 4"], "replicas-out-of-range"],
    ["a bad name", "/b", ["Content-Length: 5"], "invalid-name"],
  ] as const;
  for (const [title, name, lines, code] of refused) {
    test(`${title} is refused without 100 Continue`, async () => {
      const connection = await RawConnection.open(api.port);
      connection.write(request(name, ...lines));
      assertProblem(await connection.reply(), code);
    });
  }
});
