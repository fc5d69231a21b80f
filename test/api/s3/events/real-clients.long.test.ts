import assert from "node:assert/strict";
import { execFile, spawn, spawnSync } from "node:child_process";
import { createHmac } from "node:crypto";
import { once } from "node:events";
import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { type TestContext, test } from "node:test";
import { promisify } from "node:util";
import { lacks, startRealMinio } from "../../../minio-import/support/real-minio.ts";
import { pathOf, type RequestOptions, root, S3Port } from "../../../minio-import/support/s3-port.ts";
import { InProcessServer, rootVariables } from "../../../server/in-process-server.ts";
import { temporaryFolder } from "../../../support/serve.ts";
import { until } from "../../../support/until.ts";

interface Delivery {
  readonly EventName: string;
  readonly Key: string;
}

const arn = "arn:minio:sqs::hook:webhook";

/** `variables` make a server send to this receiver. */
async function startReceiver(t: TestContext) {
  const received: Delivery[] = [];
  const receiver = createServer((request, response) => {
    const { authorization, "content-type": type } = request.headers;
    void json(request).then((body) => {
      received.push(Object.assign(body as Delivery, { request: [request.method, request.url, authorization, type] }));
      response.end();
    });
  }).listen(0, "127.0.0.1");
  t.after(() => receiver.close().closeAllConnections());
  await once(receiver, "listening");
  const variables = {
    MINIO_NOTIFY_WEBHOOK_ENABLE_hook: "on",
    MINIO_NOTIFY_WEBHOOK_ENDPOINT_hook: `http://127.0.0.1:${(receiver.address() as AddressInfo).port}/in?a=b`,
    MINIO_NOTIFY_WEBHOOK_AUTH_TOKEN_hook: "token",
  };
  return { received, variables };
}

async function startServer(t: TestContext) {
  const server = await InProcessServer.create(t);
  const { received, variables } = await startReceiver(t);
  await server.start({ ...rootVariables({ id: root.clientId, secret: root.secret }), ...variables });
  const s3 = new S3Port(server.ports.s3);
  t.after(() => s3.close());
  const MC_HOST_s = server.s3Url.replace("//", `//${root.clientId}:${root.secret}@`);
  const env = { PATH: process.env["PATH"], MC_CONFIG_DIR: join(server.folder, "mc"), HOME: server.folder, MC_HOST_s };
  return { server, s3, received, options: { env, cwd: server.folder } };
}

/** Starts a program that runs until `await using` ends it. Its `output` grows. */
function follow(program: string, args: readonly string[], options: { readonly env?: NodeJS.ProcessEnv } = {}) {
  const child = spawn(program, args, { ...options, stdio: ["ignore", "pipe", "pipe"] });
  const exited = once(child, "exit");
  const running = {
    output: "",
    /** No client says when it has begun to listen, so `act` is repeated until it shows. */
    async shows(pattern: RegExp, act?: () => Promise<unknown>) {
      await until(`${program} shows ${pattern}`, async () => {
        await act?.();
        return child.exitCode !== null || pattern.test(running.output);
      }).catch(() => undefined);
      assert.match(running.output, pattern);
    },
    async [Symbol.asyncDispose]() {
      child.kill("SIGKILL");
      await exited;
    },
  };
  for (const stream of [child.stdout, child.stderr])
    stream.on("data", (chunk: Buffer) => (running.output += chunk.toString()));
  return running;
}

test("Events: the real mc subscribes, watches and mirrors", { skip: lacks("mc") }, async (t) => {
  const { server, s3, received, options } = await startServer(t);
  const mc = (line: string) => promisify(execFile)("mc", line.split(" "), options);
  await mc("mb s/photos");
  for (const flags of ["", " --ignore-existing"]) await mc(`event add s/photos ${arn}${flags}`);
  assert.match((await mc("event ls s/photos")).stdout, / s3:ObjectCreated:\*,s3:ObjectRemoved:\* /);
  assert.match(server.logged.join("\n"), /reads are not sent/);
  // mc compares the events itself, and its default includes reads.
  await mc(`event rm s/photos ${arn} --event put,delete`);
  await assert.rejects(mc("admin config set s notify_webhook:new queue_limit=5"), /deposito webhook add/);
  await mc(`event add s/photos ${arn} --event put --suffix .jpg`);

  const copy = join(server.folder, "copy");
  mkdirSync(copy);
  await using bucket = follow("mc", ["watch", "s/photos"], options);
  await using all = follow("mc", ["watch", "--json", "s"], options);
  await using mirror = follow("mc", ["mirror", "--watch", "--overwrite", "--remove", "s/photos", copy], options);
  const probe = () => s3.call("PUT", "/photos/probe", { body: "?" });
  for (const each of [bucket, all]) await each.shows(/photos\/probe/, probe);
  // Its first listing may copy the probe once.
  await mirror.shows(/photos\/probe.*\n.*photos\/probe/s, probe);

  const [path, file] = [pathOf("photos", "new/a b+c.jpg"), join(copy, "new/a b+c.jpg")];
  await s3.call("PUT", path, { body: "pixels" });
  await until("the file is mirrored", () => readFileSync(file, "utf8") === "pixels");
  await s3.call("DELETE", path);
  await until("the removal is mirrored", () => !existsSync(file));
  await bucket.shows(
    /6 B s3:ObjectCreated:Put .*photos\/new\/a b.c\.jpg\n.*s3:ObjectRemoved:Delete .*photos\/new\/a b.c\.jpg/,
  );
  await until("the webhook is called", () => received.length > 0);
  assert.deepEqual(
    received.map(({ Key }) => Key),
    ["photos/new/a b+c.jpg"],
  );

  // To mc, each `Delete` says that the file is gone, even if it names a version.
  await mc("version enable s/photos");
  await s3.call("PUT", "/photos/kept", { body: "first" });
  await until("the first version is mirrored", () => readFileSync(join(copy, "kept"), "utf8") === "first");
  await s3.call("PUT", "/photos/kept", { body: "second" });
  await until("the second version is mirrored", () => readFileSync(join(copy, "kept"), "utf8") === "second");
  await mc("rm --versions --force s/photos/kept --non-current --recursive");
  await mirror.shows(/photos\/last.*\n.*photos\/last/s, () => s3.call("PUT", "/photos/last", { body: "?" }));
  assert.equal(readFileSync(join(copy, "kept"), "utf8"), "second");
});

/** Each subscribes the bucket, prints what it reads back, and then prints the records that it listens to. */
const libraries = {
  Python: [
    "python3-minio",
    "-c",
    `
import sys
from minio import Minio
from minio.notificationconfig import NotificationConfig, PrefixFilterRule, QueueConfig

port, key, secret, arn = sys.argv[1:]
client = Minio("127.0.0.1:" + port, access_key=key, secret_key=secret, secure=False)
queue = QueueConfig(queue=arn, events=["s3:ObjectCreated:*"], config_id="1", prefix_filter_rule=PrefixFilterRule("in/"))
client.set_bucket_notification("photos", NotificationConfig(queue_config_list=[queue]))
[queue] = client.get_bucket_notification("photos").queue_config_list
print(queue.queue, queue.prefix_filter_rule.value, flush=True)
with client.listen_bucket_notification("photos", prefix="in/") as events:
    for event in events:
        for record in event["Records"]:
            print(record["eventName"], record["s3"]["object"]["key"], flush=True)`,
  ],
  JavaScript: [
    "node-minio",
    "-e",
    `
const { Client, NotificationConfig, QueueConfig } = require("minio");
const [port, accessKey, secretKey, arn] = process.argv.slice(1);
const client = new Client({ endPoint: "127.0.0.1", port: Number(port), useSSL: false, accessKey, secretKey });
const [config, queue] = [new NotificationConfig(), new QueueConfig(arn)];
queue.addEvent("s3:ObjectCreated:*");
queue.addFilterPrefix("in/");
config.add(queue);
client.setBucketNotification("photos", config).then(async () => {
  const [{ Queue, Filter }] = (await client.getBucketNotification("photos")).QueueConfiguration;
  console.log(String(Queue), String(Filter[0].Value));
  client
    .listenBucketNotification("photos", "in/", "", ["s3:ObjectCreated:*", "s3:ObjectRemoved:*"])
    .on("notification", (record) => console.log(record.eventName, record.s3.object.key));
});`,
  ],
} as const;

for (const [language, [program, flag, script]] of Object.entries(libraries))
  test(`Events: MinIO's library for ${language} subscribes and listens`, {
    skip: spawnSync(program, ["--version"]).status !== 0 && `NOT RUN: there is no ${program}`,
  }, async (t) => {
    const { s3, received } = await startServer(t);
    await s3.call("PUT", "/photos");
    await using client = follow(program, [flag, script, String(s3.port), root.clientId, root.secret, arn]);
    await client.shows(new RegExp(`^${arn} in/\n`));
    await client.shows(/s3:ObjectCreated:Put in\/a\n/, () => s3.call("PUT", "/photos/in/a"));
    await s3.call("PUT", "/photos/out");
    await s3.call("DELETE", "/photos/in/a");
    await client.shows(/s3:ObjectRemoved:Delete in\/a\n/);
    assert.doesNotMatch(client.output, /out/);
    await until("the webhook is called", () => received.length > 0);
    assert.deepEqual(new Set(received.map(({ Key }) => Key)), new Set(["photos/in/a"]));
  });

/** Values that no two servers share. Only their form is compared. */
const ownValues: Readonly<Record<string, RegExp>> = {
  eventTime: /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$/,
  sequencer: /^[\dA-F]{16}$/,
  "x-amz-request-id": /./,
  "x-minio-deployment-id": /./,
};
/** The fields of `responseElements` that describe MinIO's node and its response, and that no record of deposito has. */
const minioFields = ["content-length", "x-amz-id-2", "x-minio-origin-endpoint"];

test("Events: for the same requests, a webhook gets the records that it gets from MinIO", {
  skip: lacks("minio"),
}, async (t) => {
  const ours = await startServer(t);
  const theirs = await startReceiver(t);
  const minio = await startRealMinio(t, [temporaryFolder(t)], theirs.variables);
  const expected = await recordsOfChanges(minio.s3, theirs.received);
  await minio.stop("SIGKILL");
  const actual = await recordsOfChanges(ours.s3, ours.received);

  for (const [step, record] of Object.entries(expected)) {
    let text = record;
    // MinIO names no key for a form.
    if (step.endsWith("form")) text = text.replaceAll('"principalId":""', `"principalId":"${root.clientId}"`);
    // MinIO says that a marker was created when one is deleted, unless DeleteObjects does it. Amazon does not.
    if (step.endsWith("delete the marker")) text = text.replaceAll("DeleteMarkerCreated", "Delete");
    // While versioning is suspended, MinIO gives the version "null" in most records, and deposito only for a marker.
    const isNull = (field: string, value: unknown) => field === "versionId" && value === "null";
    const parse = (body: string, ignored: readonly string[] = []): unknown =>
      JSON.parse(body, (field, value: unknown) =>
        ignored.includes(field) || isNull(field, value) ? undefined : value,
      );
    await t.test(step, () => assert.deepEqual(parse(actual[step] ?? ""), parse(text, minioFields)));
  }
});

/** Makes each kind of change, and returns what the webhook got for it, as JSON. */
async function recordsOfChanges(s3: S3Port, received: Delivery[]): Promise<Readonly<Record<string, string>>> {
  const records: Record<string, string> = {};
  const xml = (path: string, content: string) =>
    path.split("/").reduceRight((inner, name) => `<${name}>${inner}</${name}>`, content);
  for (const bucket of ["plain", "locked", "suspended"]) {
    const path = pathOf(bucket, "x/a b+é~*.txt");
    const versions: string[] = [];
    const change = async (step: string, method: string, url: string, options: RequestOptions = {}) => {
      await s3.call(method, url, { ...options, headers: { "user-agent": "a test", ...options.headers } });
      await until(`the webhook is called for ${step}`, () => received.length > 0);
      let id = "";
      records[`${bucket}: ${step}`] = JSON.stringify(received.splice(0), (field, value: unknown) => {
        if (field !== "versionId") return ownValues[field]?.test(String(value)) ? "its own" : value;
        id = String(value);
        if (!versions.includes(id)) versions.push(id);
        return id === "null" ? id : versions.indexOf(id);
      });
      return id;
    };
    await s3.call("PUT", `/${bucket}`, {
      headers: { "x-amz-bucket-object-lock-enabled": String(bucket === "locked") },
    });
    for (const status of bucket === "suspended" ? ["Enabled", "Suspended"] : [])
      await s3.call("PUT", `/${bucket}?versioning`, { body: xml("VersioningConfiguration/Status", status) });
    const queue = xml("Queue", arn) + xml("Event", "s3:ObjectCreated:*") + xml("Event", "s3:ObjectRemoved:*");
    await s3.call("PUT", `/${bucket}?notification`, {
      body: xml("NotificationConfiguration/QueueConfiguration", queue),
    });

    const typed = { "content-type": "text/plain" };
    const headers = { ...typed, "x-amz-meta-my-note": "b", "cache-control": "no-cache", "x-amz-tagging": "a=b" };
    const first = await change("put", "PUT", path, { body: "hi", headers });
    await change("put the same", "PUT", path, { body: "hi", headers });
    await change("put nothing", "PUT", `/${bucket}/empty`, { headers: typed });
    await change("form", "POST", `/${bucket}`, formOf(bucket));
    await change("copy", "PUT", `/${bucket}/copy`, { headers: { "x-amz-copy-source": path } });
    const replace = { ...typed, "x-amz-copy-source": `/${bucket}/copy`, "x-amz-metadata-directive": "REPLACE" };
    await change("copy onto itself", "PUT", `/${bucket}/copy`, { headers: replace });

    const large = `/${bucket}/large`;
    const { bytes } = await s3.call("POST", `${large}?uploads`, { headers: typed });
    const upload = `${large}?uploadId=${/<UploadId>([^<]+)/.exec(bytes.toString())?.[1]}`;
    const { etag = "" } = (await s3.call("PUT", `${upload}&partNumber=1`, { body: "part" })).headers;
    const parts = xml("CompleteMultipartUpload/Part", xml("PartNumber", "1") + xml("ETag", etag));
    await change("multipart", "POST", upload, { body: parts });
    const tags = xml("Tagging/TagSet/Tag", xml("Key", "k") + xml("Value", "v"));
    await change("put tags", "PUT", `${large}?tagging`, { body: tags });
    await change("delete tags", "DELETE", `${large}?tagging`);

    const marker = await change("delete", "DELETE", path);
    await change("delete objects", "POST", `/${bucket}?delete`, { body: xml("Delete/Object/Key", "copy") });
    if (bucket !== "locked") continue;
    const retention = xml("Mode", "GOVERNANCE") + xml("RetainUntilDate", "2060-01-01T00:00:00Z");
    await change("retention", "PUT", `${large}?retention`, { body: xml("Retention", retention) });
    await change("legal hold", "PUT", `${large}?legal-hold`, { body: xml("LegalHold/Status", "ON") });
    await change("delete the marker", "DELETE", `${path}?versionId=${marker}`);
    const newest = await change("put again", "PUT", path, { body: "new", headers: typed });
    await change("delete the current version", "DELETE", `${path}?versionId=${newest}`);
    await change("delete an old version", "DELETE", `${path}?versionId=${first}`);
  }
  return records;
}

/** A browser's upload, with a signature of version 2. */
function formOf(bucket: string): RequestOptions {
  const given = { key: "form", "Content-Type": "text/plain" };
  const conditions = Object.entries({ bucket, ...given }).map(([name, value]) => ["eq", `$${name}`, value]);
  const policy = btoa(JSON.stringify({ expiration: new Date(Date.now() + 3_600_000), conditions }));
  const signature = createHmac("sha1", root.secret).update(policy).digest("base64");
  const parts = Object.entries({ ...given, AWSAccessKeyId: root.clientId, policy, signature, file: "abc" }).map(
    ([name, value]) =>
      `--edge\r\nContent-Disposition: form-data; name="${name}"${name === "file" ? '; filename="a"' : ""}\r\n\r\n${value}\r\n`,
  );
  const headers = { "content-type": "multipart/form-data; boundary=edge" };
  return { as: "anonymous", headers, body: `${parts.join("")}--edge--\r\n` };
}
