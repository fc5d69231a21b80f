import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { test } from "node:test";
import { root, S3Port } from "../../../minio-import/support/s3-port.ts";
import { InProcessServer, rootVariables } from "../../../server/in-process-server.ts";
import { until } from "../../../support/until.ts";

/** Prints its port, and then the key of each event that it has worked on. */
const program = `
import http.server, json, time
class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        event = json.loads(self.rfile.read(int(self.headers["content-length"])))
        time.sleep(8)
        print(event["Key"])
        self.send_response(204)
        self.end_headers()
server = http.server.HTTPServer(("127.0.0.1", 0), Handler)
print(server.server_port)
server.serve_forever()
`;
const subscription =
  "<NotificationConfiguration><QueueConfiguration><Queue>arn:minio:sqs::hook:webhook</Queue><Event>s3:ObjectCreated:*</Event></QueueConfiguration></NotificationConfiguration>";
const skip = spawnSync("python3", ["--version"]).status !== 0 && "NOT RUN: there is no python3";

test("Events: Python's http.server, with one worker and 8 s for an event, gets a burst whole and once", {
  skip,
  timeout: 240_000,
}, async (t) => {
  const receiver = spawn("python3", ["-u", "-c", program], { stdio: ["ignore", "pipe", "ignore"] });
  t.after(() => void receiver.kill());
  const lines = createInterface(receiver.stdout);
  const [port] = await once(lines, "line");
  const received: string[] = [];
  lines.on("line", (key) => received.push(key));
  const server = await InProcessServer.create(t);
  await server.start({
    ...rootVariables({ id: root.clientId, secret: root.secret }),
    MINIO_NOTIFY_WEBHOOK_ENABLE_hook: "on",
    MINIO_NOTIFY_WEBHOOK_ENDPOINT_hook: `http://127.0.0.1:${port}/`,
  });
  const s3 = new S3Port(server.ports.s3);
  t.after(() => s3.close());
  await s3.call("PUT", "/inbox");
  await s3.call("PUT", "/inbox?notification", { body: subscription });

  const keys = "abcdefghijkl".split("").map((name) => `inbox/${name}`);
  for (const key of keys) await s3.call("PUT", `/${key}`, { body: key });
  for (const at of keys.keys()) await until("the next event has arrived", () => received.length > at);
  assert.deepEqual(received.toSorted(), keys);
});
