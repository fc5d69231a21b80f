import assert from "node:assert/strict";
import { test } from "node:test";
import { HttpClient } from "../../support/http-client.ts";
import { uploadIdOf } from "../../support/responses.ts";
import { startS3Server } from "../../support/start-server.ts";

const { cluster, door } = await startS3Server();
const api = await HttpClient.open(cluster, 0);

await door.ask("PUT", "/kept");
const enabled = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";
await door.ask("PUT", "/kept?versioning", { body: enabled });
for (const body of ["first", "second"]) await door.ask("PUT", "/kept/file", { body });
const uploadId = uploadIdOf(await door.ask("POST", "/kept/large?uploads"));
await door.ask("PUT", `/kept/large?partNumber=1&uploadId=${uploadId}`, { body: "part" });

/** Each list, and the parameter with which it goes on. */
const lists = [
  [door, "/?max-buckets=9", undefined],
  [door, "/all-files?max-keys=9", "marker"],
  [door, "/all-files?list-type=2", "start-after"],
  [door, "/all-files?versions", "key-marker"],
  [door, "/all-files?uploads", "key-marker"],
  [api, "/v1/records?limit=9", "after"],
  [api, "/v1/records?search=s", "after"],
  [api, "/v1/usage?limit=9", "after"],
  [api, "/v1/versions?limit=9", undefined],
  [api, "/v1/archive?format=tar", undefined],
] as const;

test("Internal names: no prefix, delimiter or cursor of any list shows one", async () => {
  const shown: string[] = [];
  for (const [client, list, cursor] of lists) {
    assert.equal((await client.ask("GET", list)).status, 200, list);
    const starts = [
      "prefix=%01",
      "prefix=%01s3",
      "prefix=%01former",
      ...(cursor ? [`${cursor}=%00`, `${cursor}=%01`] : []),
    ];
    for (const query of starts.flatMap((start) => [start, `${start}&delimiter=%2F`])) {
      const { status, text } = await client.ask("GET", `${list}&${query}`);
      assert.ok(status < 500, `${list}&${query}`);
      const hasEntries = query.startsWith("prefix") && /<(?:Key|CommonPrefixes)>|"name"|"files":[1-9]/.test(text);
      if (hasEntries || /s3\/|former\//.test(text.replace(/xmlns="[^"]*"/, ""))) shown.push(`${list}&${query}`);
    }
  }
  assert.deepEqual(shown, []);
});

test("Internal names: a prefix cannot match the suffix under which a noncurrent version is stored", async () => {
  assert.doesNotMatch((await door.ask("GET", "/kept?versions&prefix=file%00")).text, /<Version>/);
  assert.doesNotMatch((await api.ask("GET", "/v1/versions?prefix=kept/file%00")).text, /kept\/file/);
});
