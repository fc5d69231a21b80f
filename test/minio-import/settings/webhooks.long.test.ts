import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { test } from "node:test";
import { openVolume } from "../../../node/minio-import/format/volume.ts";
import { temporaryFolder } from "../../support/serve.ts";
import { lacks, startRealMinio } from "../support/real-minio.ts";
import { read } from "./system-volume.ts";

test("Import: stored webhooks and variables combine as in real MinIO", { skip: lacks("minio", "mc") }, async (t) => {
  const received = new Set<string>();
  const receiver = createServer(({ method, url, headers }, response) => {
    if (method === "POST") received.add(`${url} ${headers.authorization}`);
    response.end();
  });
  await once(receiver.listen(0, "127.0.0.1"), "listening");
  t.after(() => receiver.close());
  const origin = `http://127.0.0.1:${(receiver.address() as AddressInfo).port}`;
  const disk = temporaryFolder(t);
  const first = await startRealMinio(t, [disk]);
  for (const target of ["", ":token", ":moved", ":overruled", ":off enable=off"])
    await first.mc(
      ...`admin config set minio notify_webhook${target} endpoint=${origin}/old auth_token=old`.split(" "),
    );
  await first.stop();

  const variables = {
    MINIO_NOTIFY_WEBHOOK_AUTH_TOKEN_token: "new",
    MINIO_NOTIFY_WEBHOOK_ENDPOINT_moved: `${origin}/new`,
    MINIO_NOTIFY_WEBHOOK_ENABLE_overruled: "off",
  };
  const minio = await startRealMinio(t, [disk], variables);
  await minio.s3.call("PUT", "/inbox");
  const subscribe = (name: string) => minio.mc("event", "add", "minio/inbox", `arn:minio:sqs::${name}:webhook`);
  const enabled = ["_", "token", "moved"];
  for (const name of enabled) await subscribe(name);
  for (const name of ["overruled", "off"]) await assert.rejects(subscribe(name), /ARN/);
  received.clear();
  await minio.s3.call("PUT", "/inbox/file", { body: "x" });
  while (received.size < enabled.length) await once(receiver, "request", { signal: AbortSignal.timeout(30_000) });
  await minio.stop();

  const volume = await openVolume([disk], (problem) => assert.fail(problem.reason));
  const { settings, problems } = await read(volume, undefined, variables);
  const imported = settings.webhooks.map(({ url, token }) => `${url.replace(origin, "")} Bearer ${token}`);
  assert.deepEqual(imported.sort(), [...received].sort());
  assert.deepEqual(
    problems.filter(({ kind }) => kind !== "warning"),
    [],
  );
});
