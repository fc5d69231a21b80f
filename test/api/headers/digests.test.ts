import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { test } from "node:test";
import { assertProblem } from "../support/problem-assertions.ts";
import { startApi } from "../support/running-api.ts";

const { http, client } = await startApi();
const hashed = (algorithm: string, text: string) => createHash(algorithm).update(text).digest("base64");

/** Builds each kind of digest header for a text. */
const digestHeaders: Readonly<Record<string, (text: string) => Readonly<Record<string, string>>>> = {
  "Content-MD5": (text) => ({ "Content-MD5": hashed("md5", text) }),
  "Content-Digest with sha-512": (text) => ({ "Content-Digest": `sha-512=:${hashed("sha512", text)}:` }),
  "Repr-Digest with md5": (text) => ({ "Repr-Digest": `md5=:${hashed("md5", text)}:` }),
  "Digest, as older programs send it": (text) => ({ Digest: `SHA-256=${hashed("sha256", text)}` }),
};
for (const [title, fieldsOf] of Object.entries(digestHeaders)) {
  const name = encodeURIComponent(title);
  const put = (stated: string) =>
    http.put(`/v1/files/${name}`).set("Authorization", client.basic).set(fieldsOf(stated)).send("bytes");
  test(`API: ${title} is verified, and nothing is stored on a mismatch`, async () => {
    assertProblem(await put("other"), "digest-mismatch");
    assertProblem(await http.get(`/v1/files/${name}`).set("Authorization", client.basic), "file-not-found");
    assert.equal((await put("bytes")).status, 201);
  });

  test(`API: ${title} is also verified on PATCH`, async () => {
    const json = JSON.stringify({ replicas: 2 });
    const patch = (stated: string) =>
      http
        .patch(`/v1/records/${name}`)
        .set({ Authorization: client.basic, "Content-Type": "application/json", ...fieldsOf(stated) })
        .send(json);
    assertProblem(await patch("other"), "digest-mismatch");
    assert.equal((await patch(json)).status, 200);
  });
}

test("API: a digest that would not be verified is refused", async () => {
  const put = (fields: Readonly<Record<string, string>>) =>
    http.put("/v1/files/unchecked").set("Authorization", client.basic).set(fields).send("bytes");
  assertProblem(await put({ "Content-MD5": "abc" }), "invalid-header");
  assertProblem(await put({ "Repr-Digest": "adler=:AAAA:" }), "invalid-header");
  const upload = { "Tus-Resumable": "1.0.0", "Upload-Length": "5", "Upload-Metadata": "name YQ==" };
  const creation = http
    .post("/v1/uploads")
    .set({ Authorization: client.basic, ...upload, ...digestHeaders["Content-MD5"]?.("") });
  assert.match(assertProblem(await creation, "invalid-header"), /Upload-Checksum/);
});
