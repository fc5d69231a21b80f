import assert from "node:assert/strict";
import { test } from "node:test";
import { HttpClient } from "../../support/http-client.ts";
import { elements } from "../../support/responses.ts";
import { startS3Server } from "../../support/start-server.ts";

const { cluster, s3 } = await startS3Server(1);
const on = { body: "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>" };

/** Requests each page only after the caller has processed the previous one. */
async function* pages(url: string) {
  for (let more = ""; ;) {
    const { text } = await s3.request("GET", url + more);
    yield text;
    const [key] = elements(text, "NextKeyMarker");
    if (key === undefined) return;
    more = `&key-marker=${encodeURIComponent(key)}&version-id-marker=${elements(text, "NextVersionIdMarker")[0] ?? ""}`;
  }
}

test("S3 versioning: a common prefix at a page boundary is listed even if its first entry is hidden from S3", async () => {
  const api = await HttpClient.open(cluster, 0);
  await s3.request("PUT", "/plain");
  const keep = JSON.stringify({ folder: "plain/", keepVersionsDays: 7 });
  await api.request("PATCH", "/v1/rules", { headers: { "content-type": "application/json" }, body: keep });
  for (const key of ["a", "dir/x", "dir/y"]) await s3.request("PUT", `/plain/${key}`, { body: key });
  await s3.request("DELETE", "/plain/dir/x");
  await s3.request("PUT", "/plain?versioning", on);
  const found = [];
  for await (const text of pages("/plain?versions&delimiter=%2F&max-keys=1"))
    found.push(...elements(text, "Key"), ...elements(text, "Prefix").filter(Boolean));
  assert.deepEqual(found, ["a", "dir/"]);
});

test("S3 versioning: deleting page by page also empties a bucket with delete markers, for any page size", async () => {
  await s3.request("PUT", "/marked");
  await s3.request("PUT", "/marked?versioning", on);
  for (const steps of ["ppdpp", "pppd", "pdpdp"])
    for (const size of [1, 2, 3]) {
      for (const step of steps)
        await s3.request(step === "p" ? "PUT" : "DELETE", "/marked/a", step === "p" ? { body: "1" } : {});
      const listed = [];
      for await (const text of pages(`/marked?versions&max-keys=${size}`))
        for (const id of elements(text, "VersionId")) {
          listed.push(id);
          await s3.request("DELETE", `/marked/a?versionId=${id}`);
        }
      assert.equal(new Set(listed).size, steps.length, `${steps}, page size ${size}`);
      assert.deepEqual(elements((await s3.request("GET", "/marked?versions")).text, "VersionId"), []);
    }
});
