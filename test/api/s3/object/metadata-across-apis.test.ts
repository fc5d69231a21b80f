import assert from "node:assert/strict";
import { test } from "node:test";
import {
  type FileMetadata,
  type MetadataField,
  metadataFields,
  metadataHeaderNames,
  metadataHeaders,
  tusMetadataKeys,
} from "../../../../client/base/file-metadata.ts";
import { DepositoClient } from "../../../../client/index.ts";
import type { FileRecordJson, RecordPage } from "../../../../client/wire.ts";
import { signPolicy } from "../../../../node/api/s3/auth/signature-v4.ts";
import { parseFileName } from "../../../../node/catalog/model/names.ts";
import { readFile } from "../../../../node/catalog/tables/read-rows.ts";
import { parseIsoTime } from "../../../../node/s3-format/object/lock.ts";
import { backupOf, contentOf } from "../../../backup/support.ts";
import { HttpClient } from "../support/http-client.ts";
import { S3Client } from "../support/s3-client.ts";
import { startS3Nodes } from "../support/start-server.ts";

/** One value for each metadata field. A new field needs a value here, and is then tested through every API. */
const sampleMetadata: { readonly [Name in MetadataField]: NonNullable<FileMetadata[Name]> } = {
  replicas: 1,
  contentType: "text/x-said",
  description: "o gato no telhado, 屋根の上",
  sourceModifiedAt: "1969-12-31T23:59:59.001Z",
  sourceMode: "0000",
};
const fields = Object.fromEntries(
  Object.entries(metadataHeaders(sampleMetadata)).map(([name, value]) => [name, String(value)]),
);

const cluster = await startS3Nodes(2);
const [http, s3] = [await HttpClient.open(cluster, 0), await S3Client.open(cluster, 1)];
await s3.request("PUT", "/said");

type Step = () => Promise<{ readonly status: number; readonly text: string }>;

async function runSteps(...steps: readonly Step[]): Promise<void> {
  for (const step of steps) {
    const { status, text } = await step();
    assert.ok(status >= 200 && status < 300, `${status} ${text}`);
  }
}

const depositStep =
  (name: string): Step =>
  () =>
    http.request("PUT", `/v1/files/said/${name}`, { body: name });

const inParts = (name: string, values: Readonly<Record<string, unknown>>) => {
  const metadata = Object.entries({ ...values, name: `said/${name}` });
  const headers = {
    "tus-resumable": "1.0.0",
    "upload-length": String(name.length),
    "upload-metadata": metadata.map(([key, text]) => `${key} ${Buffer.from(`${text}`).toString("base64")}`).join(),
    "content-type": "application/offset+octet-stream",
  };
  return http.request("POST", "/v1/uploads", { headers, body: name });
};

const library = () =>
  new DepositoClient({
    endpoints: [`http://127.0.0.1:${http.port}`],
    clientId: cluster.client,
    secret: cluster.secret,
  });

/** The ways to set a file's metadata. Each key is also the name of the file. */
const depositByApi: Readonly<Record<string, (name: string) => Promise<void>>> = {
  deposit: (name) => runSteps(() => http.request("PUT", `/v1/files/said/${name}`, { headers: fields, body: name })),
  "same-bytes": (name) =>
    runSteps(depositStep(name), () => http.request("PUT", `/v1/files/said/${name}`, { headers: fields, body: name })),
  edit: (name) =>
    runSteps(depositStep(name), () => {
      const headers = { "content-type": "application/json" };
      return http.request("PATCH", `/v1/records/said/${name}`, { headers, body: JSON.stringify(sampleMetadata) });
    }),
  "in-parts": (name) =>
    runSteps(() =>
      inParts(name, Object.fromEntries(metadataFields.map((field) => [tusMetadataKeys[field], sampleMetadata[field]]))),
    ),
  library: async (name) => void (await library().put(`said/${name}`, name, sampleMetadata)),
  "library-in-parts": async (name) => {
    const { size } = new Blob([name]);
    await library().put(`said/${name}`, () => new Blob([name]).stream(), { ...sampleMetadata, size, resumable: true });
  },
  "library-many": async (name) => {
    for await (const result of library().putMany([{ name: `said/${name}`, source: name, ...sampleMetadata }]))
      assert.ok("outcome" in result);
  },
  copy: async (name) => {
    await library().put("said/source", name, sampleMetadata);
    await library().copy("said/source", `said/${name}`);
  },
  rename: async (name) => {
    await library().put("said/moved", name, sampleMetadata);
    await library().move("said/moved", `said/${name}`);
  },
  "s3-put": (name) => runSteps(() => s3.request("PUT", `/said/${name}`, { headers: fields, body: name })),
  "s3-copy": (name) => {
    // A copy gets the default replica count unless its request specifies one.
    const headers = { "x-amz-copy-source": "/said/copied", "deposito-replicas": String(sampleMetadata.replicas) };
    return runSteps(
      () => s3.request("PUT", "/said/copied", { headers: fields, body: name }),
      () => s3.request("PUT", `/said/${name}`, { headers }),
    );
  },
  "s3-replace": (name) => {
    const headers = { ...fields, "x-amz-copy-source": `/said/${name}`, "x-amz-metadata-directive": "REPLACE" };
    return runSteps(depositStep(name), () => s3.request("PUT", `/said/${name}`, { headers }));
  },
  "s3-multipart": async (name) => {
    const { text } = await s3.request("POST", `/said/${name}?uploads`, { headers: fields });
    const url = `/said/${name}?uploadId=${/<UploadId>(.*)<\/UploadId>/.exec(text)?.[1]}`;
    const { headers } = await s3.request("PUT", `${url}&partNumber=1`, { body: name });
    const part = `<Part><PartNumber>1</PartNumber><ETag>${headers.etag}</ETag></Part>`;
    const body = `<CompleteMultipartUpload>${part}</CompleteMultipartUpload>`;
    await runSteps(() => s3.request("POST", url, { body }));
  },
  "s3-form": async (name) => {
    const now = new Date(cluster.clock.wallMs());
    const scope = { date: now.toISOString().slice(0, 10).replaceAll("-", ""), region: "us-east-1" };
    const given = {
      key: name,
      "x-amz-credential": `${cluster.client}/${scope.date}/${scope.region}/s3/aws4_request`,
      ...Object.fromEntries(metadataFields.map((field) => [metadataHeaderNames[field], String(sampleMetadata[field])])),
    };
    const conditions = Object.keys(given).map((field) => ["starts-with", `$${field}`, ""]);
    const expiration = new Date(now.getTime() + 60_000).toISOString();
    const policy = btoa(JSON.stringify({ expiration, conditions: [{ bucket: "said" }, ...conditions] }));
    const form = new FormData();
    const all = { ...given, policy, "x-amz-signature": signPolicy(cluster.secret, scope, policy), file: name };
    for (const [field, value] of Object.entries(all)) form.append(field, value);
    const sent = new Response(form);
    const headers = { "content-type": sent.headers.get("content-type") ?? "" };
    const body = await sent.text();
    await runSteps(() => s3.request("POST", "/said", { headers, body }));
  },
};

const metadataOf = (record: Partial<FileRecordJson>) =>
  Object.fromEntries(metadataFields.map((name) => [name, record[name]])) as typeof sampleMetadata;

for (const [name, deposit] of Object.entries(depositByApi))
  test(`File metadata: ${name} stores every field, and every response includes it`, async () => {
    await deposit(name);
    const { author, ...record } = JSON.parse(
      (await http.request("GET", `/v1/records/said/${name}`)).text,
    ) as FileRecordJson;
    assert.deepEqual(author, { type: "client" });
    assert.deepEqual(metadataOf(record), sampleMetadata);
    const { records } = JSON.parse((await http.request("GET", `/v1/records?prefix=said/${name}`)).text) as RecordPage;
    assert.deepEqual(records, [record]);
    for (const { headers } of [
      await http.request("HEAD", `/v1/files/said/${name}`),
      await s3.request("HEAD", `/said/${name}`),
    ])
      assert.deepEqual({ ...headers, ...fields }, headers);
  });

test("File metadata: a retried deposit returns the stored response, and one with different metadata is refused", async () => {
  const path = "/v1/files/said/again";
  const send = (more: Partial<typeof fields>) =>
    http.request("PUT", path, { headers: { ...fields, "idempotency-key": "first", ...more }, body: "again" });
  const first = await send({});
  await runSteps(() => http.request("PUT", path, { body: "other bytes" }));
  assert.deepEqual(metadataOf(JSON.parse((await send({})).text) as FileRecordJson), sampleMetadata);
  for (const [field, value] of Object.entries(fields)) {
    // Increments the last digit of a number or a time, so that the value stays valid.
    const other = /\dZ?$/.test(value) ? value.replace(/\d(?=Z?$)/, (digit) => String(Number(digit) + 1)) : `${value}x`;
    assert.deepEqual([first.status, (await send({ [field]: other })).status], [201, 412], field);
  }
});

test("File metadata: a multi-line description is refused with the reason", async () => {
  const description = "two\nlines";
  await assert.rejects(library().put("said/lines", "text", { description }), /description: must be one line of text/);
  const response = await inParts("lines", { [tusMetadataKeys.description]: description });
  assert.deepEqual([response.status, /Description must be one line of text/.test(response.text)], [400, true]);
});

test("File metadata: an empty description removes the existing one when the same bytes are uploaded, whole or in parts", async () => {
  for (const inParts of [false, true]) {
    await library().put("said/emptied", "same", { description: "a cat" });
    const { description } = await library().put("said/emptied", "same", { description: "", resumable: inParts });
    assert.equal(description, undefined, `in parts: ${inParts}`);
  }
});

test("File metadata: a date that does not exist is refused instead of rolling over to the next month", async () => {
  const headers = { [metadataHeaderNames.sourceModifiedAt]: "2026-02-30T12:00:00Z" };
  assert.equal((await http.request("PUT", "/v1/files/said/day", { headers, body: "a day" })).status, 400);
  assert.equal(parseIsoTime("2096-02-30T12:00:00Z"), undefined, "the same applies to a retention date");
});

test("File metadata: a backup includes it", async () => {
  const { catalog } = await contentOf(await backupOf(cluster.node(0).replication.catalog));
  for (const name of Object.keys(depositByApi)) {
    const file = readFile(catalog, cluster.client, parseFileName(`said/${name}`));
    assert.ok(file, name);
    assert.deepEqual(
      metadataOf({ ...file.attributes, replicas: file.replicas, contentType: file.contentType }),
      sampleMetadata,
    );
  }
});
