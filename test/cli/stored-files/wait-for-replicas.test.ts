import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { silentProgress } from "../../../cli/output/progress.ts";
import { Session } from "../../../cli/session.ts";
import { waitForReplicas } from "../../../cli/stored-files/replica-status.ts";
import type { FileRecordJson } from "../../../client/index.ts";
import { DepositoError } from "../../../node/base/errors.ts";
import type { NodeId } from "../../../node/base/ids.ts";
import { adminToken, startApi } from "../../api/support/running-api.ts";
import { unreachable } from "../../support/in-process-peers.ts";
import { runCommand } from "../../support/run-deposito.ts";

describe("Command line: --wait", async () => {
  const api = await startApi();
  const environment = {
    DEPOSITO_ENDPOINTS: `http://127.0.0.1:${api.port}`,
    DEPOSITO_CLIENT_ID: api.client.clientId,
    DEPOSITO_CLIENT_SECRET: api.client.secret,
    DEPOSITO_ADMIN_TOKEN: adminToken,
    LC_ALL: "C",
  };
  const run = (args: readonly string[]) =>
    runCommand([...args, "--wait", "--wait-limit", "1"], environment, { input: "bytes" });

  test("the wait for a missing replica ends at --wait-limit, and the deposit is still reported", async () => {
    // One holder fails during the deposit, and no node creates its replica later.
    api.cluster.onCall = ({ type, to }) => {
      if (to === "n3" && type !== "discard") throw unreachable(to);
    };
    const put = await run(["put", "-", "--name", "short", "--replicas", "3"]);
    assert.equal(put.code, 6, put.stderr);
    assert.match(put.stdout, /^created {2}short {2}5 B {2}2 of 3 replicas so far\n$/);
    assert.match(put.stderr, /error: short: not done after 1 s\nhint: .*running the command again resumes the wait/);
    assert.equal((await run(["replicas", "short", "3"])).code, 6);
  });

  test("once every replica is present, the record has no remedy", async () => {
    api.cluster.onCall = () => undefined;
    const session = new Session({ quiet: true }, environment, new AbortController().signal);
    const record = await session.client().put("whole", "bytes", { replicas: 2 });
    const short = { ...record, state: "at-risk", remedy: "wait", placement: record.placement.slice(1) } as const;
    const { state, remedy } = await waitForReplicas<FileRecordJson>(
      session,
      short,
      silentProgress.start("whole"),
      60_000,
    );
    assert.deepEqual([state, remedy], ["safe", undefined]);
  });

  test("a new node that the coordinator does not know yet is not reported as removed", async (t) => {
    t.mock.method(api.service, "addMember", async (node: NodeId) => ({ node, membership: "learner" }));
    const { code, stdout } = await run(["node", "add", "n9", "127.0.0.1:4109"]);
    assert.deepEqual([code, stdout], [6, ""]);
  });

  test("a repeated node add waits for the node that the first one added", async (t) => {
    t.after(() => {
      api.service.failure = undefined;
      api.service.statusScript = undefined;
    });
    api.service.statusScript = (real) => ({
      ...real,
      nodes: real.nodes.map((node, at) => (at === 0 ? { ...node, membership: "learner" } : node)),
    });
    const add = async (id: string) => {
      api.service.failure = new DepositoError("already-a-member", `node ${id} is a member already`);
      return (await run(["node", "add", id, "127.0.0.1:4101"])).code;
    };
    assert.equal(await add("n1"), 6);
    assert.equal(await add("n2"), 5, "the member may be an earlier node with this id");
  });
});
