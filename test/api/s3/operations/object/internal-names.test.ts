import assert from "node:assert/strict";
import { test } from "node:test";
import { HttpClient } from "../../support/http-client.ts";
import { uploadIdOf } from "../../support/responses.ts";
import { startS3Server } from "../../support/start-server.ts";

const { cluster, s3 } = await startS3Server();
const api = await HttpClient.open(cluster, 0);

await s3.request("PUT", "/kept");
const enabled = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";
await s3.request("PUT", "/kept?versioning", { body: enabled });
for (const body of ["first", "second"]) await s3.request("PUT", "/kept/file", { body });
const uploadId = uploadIdOf(await s3.request("POST", "/kept/large?uploads"));
await s3.request("PUT", `/kept/large?partNumber=1&uploadId=${uploadId}`, { body: "part" });

/** Each listing, with its cursor parameter. */
const lists = [
  [s3, "/?max-buckets=9", undefined],
  [s3, "/all-files?max-keys=9", "marker"],
  [s3, "/all-files?list-type=2", "start-after"],
  [s3, "/all-files?versions", "key-marker"],
  [s3, "/all-files?uploads", "key-marker"],
  [api, "/v1/records?limit=9", "after"],
  [api, "/v1/records?search=s", "after"],
  [api, "/v1/usage?limit=9", "after"],
  [api, "/v1/versions?limit=9", undefined],
  [api, "/v1/archive?format=tar", undefined],
] as const;

test("Internal names: no prefix, delimiter or cursor makes a listing reveal an internal name", async () => {
  const shown: string[] = [];
  for (const [client, list, cursor] of lists) {
    assert.equal((await client.request("GET", list)).status, 200, list);
    const starts = [
      "prefix=%01",
      "prefix=%01s3",
      "prefix=%01former",
      ...(cursor ? [`${cursor}=%00`, `${cursor}=%01`] : []),
    ];
    for (const query of starts.flatMap((start) => [start, `${start}&delimiter=%2F`])) {
      const { status, text } = await client.request("GET", `${list}&${query}`);
      assert.ok(status < 500, `${list}&${query}`);
      const hasEntries = query.startsWith("prefix") && /<(?:Key|CommonPrefixes)>|"name"|"files":[1-9]/.test(text);
      if (hasEntries || /s3\/|former\//.test(text.replace(/xmlns="[^"]*"/, ""))) shown.push(`${list}&${query}`);
    }
  }
  assert.deepEqual(shown, []);
});

test("Internal names: a prefix cannot match the suffix under which a noncurrent version is stored", async () => {
  assert.doesNotMatch((await s3.request("GET", "/kept?versions&prefix=file%00")).text, /<Version>/);
  assert.doesNotMatch((await api.request("GET", "/v1/versions?prefix=kept/file%00")).text, /kept\/file/);
});
