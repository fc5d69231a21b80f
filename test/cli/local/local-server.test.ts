import assert from "node:assert/strict";
import { test } from "node:test";
import { LocalServers } from "../../../cli/local/local-server.ts";
import { english } from "../../../cli/texts/english.ts";
import { serverLayout } from "../../../node/server/directory/server-directory.ts";
import type { FoundServer } from "../../../node/server/local-servers.ts";

function found(directory: string, nodeId: string, port: number): FoundServer {
  const api = { host: "127.0.0.1", port };
  const apiUrl = `http://127.0.0.1:${port}`;
  return {
    layout: serverLayout(directory),
    manifest: { cluster: "c", nodeId, machine: "m", peerPort: 1, needsRootKey: false, disks: [] },
    secrets: {},
    lastStart: { api, s3: api },
    apiUrl,
    s3Url: apiUrl,
    isOwn: true,
    pid: 1,
  };
}

test("Local server: a copy that runs beside its original is refused with both names, but another disk is not", () => {
  const original = found("/data", "n1", 1);
  const choose = (...servers: FoundServer[]) => new LocalServers({}, english, servers).any();

  assert.throws(() => choose(found("/copy", "n1", 2), original), /copy \(http.*data \(http/);
  assert.equal(choose(original, found("/disk2", "n2", 1)), original);
});
