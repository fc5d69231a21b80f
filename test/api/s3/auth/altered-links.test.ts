import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { test } from "node:test";
import { shareLink } from "../../../../client/operations/share-link.ts";
import { guessesPerMinute } from "../../../../node/service/access/guess-limit.ts";
import { useCheapKeyDerivation } from "../../../support/cheap-key-derivation.ts";
import { startS3Server } from "../support/start-server.ts";

useCheapKeyDerivation();
const { cluster, s3 } = await startS3Server(1);
const { service } = cluster.node(0);
const s3Url = `http://127.0.0.1:${s3.port}`;
const password = "correct horse";
await s3.request("PUT", "/bucket");
await s3.request("PUT", "/bucket/file", { body: "text" });

const now = new Date(cluster.clock.wallMs());
const expires = String(Math.floor(now.getTime() / 1000) + 600);
const signV2 = (secret: string) =>
  createHmac("sha1", secret).update(`GET\n\n\n${expires}\n/bucket/file`).digest("base64");
const links = {
  2: (clientId: string, secret: string) =>
    `/bucket/file?AWSAccessKeyId=${clientId}&Expires=${expires}&Signature=${encodeURIComponent(signV2(secret))}`,
  4: (clientId: string, secret: string) =>
    shareLink({ clientId, secret, s3: s3Url, name: "bucket/file", seconds: 600, now }).slice(s3Url.length),
};
const alterations = [
  ["HEAD", ""],
  ["PUT", ""],
  ["DELETE", ""],
  ["HEAD", "&_=1"],
  ["GET", "?t=1"],
  ["GET", "&response-content-type=a&response-expires=b&utm_source=c"],
] as const;

async function addKey(id: string): Promise<string> {
  await service.users.addServiceAccount(cluster.grant, { parent: cluster.grant.publicId, id, secret: password });
  return id;
}

for (const [version, linkOf] of Object.entries(links)) {
  test(`Links of version ${version}: another method or an appended parameter is refused, but is no guess`, async () => {
    const link = linkOf(await addKey(`altered-${version}`), password);
    for (const [method, suffix] of alterations)
      for (let count = 0; count <= guessesPerMinute.program; count++)
        assert.equal((await s3.send(method, link + suffix)).status, 403, `${method} ${suffix}`);
    assert.equal((await s3.send("GET", link)).text, "text");
  });

  test(`Links of version ${version}: a wrong secret counts in every altered form, also between sound links`, async () => {
    const id = await addKey(`guessed-${version}`);
    let checked = 0;
    for (const [method, suffix] of [...alterations, ...alterations]) {
      await s3.send(method, linkOf(id, password) + suffix);
      if ((await s3.send(method, linkOf(id, "a wrong secret") + suffix)).status === 403) checked += 1;
    }
    assert.equal(checked, guessesPerMinute.program);
    assert.equal((await s3.send("HEAD", linkOf(id, password))).status, 503);
  });
}

test("Links: added parameters are recognized although the signature is not the link's last parameter", async () => {
  const [path, query = ""] = links[4](await addKey("sorted"), password).split("?");
  const link = `${path}?${query.split("&").sort().join("&")}`;
  for (const suffix of ["&utm_source=a&utm_medium=b", "&response-content-type=a"])
    assert.match((await s3.send("GET", link + suffix)).text, /SignatureDoesNotMatch.*parameter was added/);
});

test("Links: a link's signature in the Authorization header earns its sender no trust", async () => {
  const authorization = `AWS ${await addKey("moved")}:${signV2(password)}`;
  const headers = { authorization, date: expires, "x-amz-date": now.toUTCString() };
  assert.match((await s3.send("GET", "/bucket/file", { headers })).text, /does not cover x-amz-date/);
  assert.deepEqual(service.trustedPrograms(), []);
});
