import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";
import { localNodes } from "../../../cli/local/cluster-file.ts";
import { firstStepsText } from "../../../cli/local/startup-text.ts";

test("First steps: they log in as the client, and the endpoint in the rclone command keeps its quotes in a shell", () => {
  const ports = { apiPort: () => 4001, peerPort: () => 4101, s3Port: () => 4201 };
  const nodes = localNodes({ count: 1, ...ports, dataDir: (id) => id });
  const credentials = { clientId: "id", secret: "secret" };
  const text = firstStepsText({ credentials, isNewClient: true, nodes, dataDir: "data", adminToken: "token" });
  const [, words = ""] = /^ *rclone (.*)$/m.exec(text) ?? [];
  const passedOn = execFileSync("sh", ["-c", `printf '%s\\n' ${words}`], { encoding: "utf8" });
  assert.equal(passedOn, "ls\n:s3,provider=Other,env_auth,endpoint='http://127.0.0.1:4201':all-files\n");
  assert.match(text, /^ +deposito login http:\/\/127\.0\.0\.1:4001 --user id$/m);
});
