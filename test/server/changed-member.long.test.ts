import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { DepositoProblem, OperatorClient } from "../../client/index.ts";
import { parseToken } from "../../node/peers/invitations/token.ts";
import { readServerDirectory } from "../../node/server/directory/server-directory.ts";
import { useCheapKeyDerivation } from "../support/cheap-key-derivation.ts";
import { until } from "../support/until.ts";
import { InProcessServer, rootVariables } from "./in-process-server.ts";

useCheapKeyDerivation();

const newKey = { id: "admin", secret: "second password" };

function operatorOf({ directory, apiUrl }: InProcessServer): OperatorClient {
  const adminToken = readServerDirectory(directory).secrets["DEPOSITO_ADMIN_TOKEN"] ?? "";
  return new OperatorClient({ endpoints: [apiUrl], adminToken });
}

test("Server: machines that moved one after the other invite to their new addresses, and meet after a restart", async (t) => {
  const [first, second] = [await InProcessServer.create(t), await InProcessServer.create(t)];
  await first.start();
  await second.start({}, { join: (await operatorOf(first).invite()).token, machine: "second" });
  const untilSecondReads = (name: string) =>
    until(`the second machine reads ${name}`, async () => {
      await first.client().put(name, new Uint8Array(1));
      return await second
        .client()
        .stat(name)
        .then(
          () => true,
          (error: unknown) => {
            assert.ok(!(error instanceof DepositoProblem && error.status === 404), `${name} is called missing`);
            throw error;
          },
        );
    });
  await untilSecondReads("files/joined");

  for (const server of [first, second]) {
    await server.stop();
    await server.changePorts();
    await server.start({});
    await untilSecondReads("files/moved");
  }

  const { token } = await operatorOf(first).invite();
  assert.deepEqual(
    parseToken(token)?.addresses.map(({ port }) => port),
    [first.ports.peer, second.ports.peer],
  );
  for (const server of [second, first]) await server.stop();
  for (const server of [first, second]) await server.start({});
  await untilSecondReads("files/restarted");
  await second.stop();
});

test("Server: after node set, a start warns only of a flag that disagrees with the cluster", async (t) => {
  const server = await InProcessServer.create(t);
  await server.start();
  await operatorOf(server).editNode("n1", { role: "voter", zone: "cellar", machine: "rack-2" });
  const warningsAfter = async (flags: { readonly machine?: string }) => {
    await server.start({}, flags);
    return server.logged.filter((line) => line.includes("ignoring"));
  };

  assert.deepEqual(await warningsAfter({}), []);
  assert.deepEqual(await warningsAfter({ machine: "rack-2" }), []);
  assert.match(
    (await warningsAfter({ machine: "rack-3" })).join(),
    /machine rack-3 \(the cluster has rack-2\); .*node set n1/,
  );
});

test("Server: a member without a quorum starts, and applies its key and buckets when the others return", async (t) => {
  const [first, ...others] = [
    await InProcessServer.create(t),
    await InProcessServer.create(t),
    await InProcessServer.create(t),
  ] as const;
  await first.start();
  const operator = operatorOf(first);
  for (const [index, other] of others.entries())
    await other.start({}, { join: (await operator.invite()).token, machine: `machine-${index}` });
  await until(
    "three nodes vote",
    async () => (await operator.cluster()).nodes.filter(({ membership }) => membership === "voter").length === 3,
  );
  assert.deepEqual(
    others.map(({ printedKey }) => printedKey),
    [undefined, undefined],
  );
  // A commit by the three voters proves that the first node's log has their configuration.
  await first.client().put("before/a", new Uint8Array(1));
  for (const server of [...others, first]) await server.stop();

  await first.start({ ...rootVariables(newKey), DEPOSITO_BUCKETS: "later" });
  assert.equal(await first.statusOf(`${first.s3Url}/minio/health/ready`), 503);
  await others[0].start({});

  await until("the bucket exists", async () => first.logged.includes("the root key and the buckets are ready"));
  await until("the other node agrees", async () => (await others[0].buckets(newKey)).join() === "before,later");
});

test("Server: a restart with an old password keeps the key that another machine has set, and says so", async (t) => {
  const [first, other] = [await InProcessServer.create(t), await InProcessServer.create(t)];
  await first.start();
  const { token } = await operatorOf(first).invite();
  const [config, auditLog] = [join(other.directory, "../settings.json"), join(other.directory, "../audit.log")];
  writeFileSync(config, JSON.stringify({ auditLog }));
  const isPrepared = ({ logged }: InProcessServer) => logged.includes("the root key and the buckets are ready");
  await other.start(rootVariables(newKey), { join: token, machine: "other", config });
  await until("the joiner has set its key", () => isPrepared(other));
  assert.match(other.logged.join("\n"), /this start has replaced the root key/);
  await until("that is audited", () =>
    /"set-root-key","keyId":"admin","outcome":"done"/.test(readFileSync(auditLog, "utf8")),
  );

  await first.start();
  await until("the first machine is prepared", () => isPrepared(first));

  assert.match(first.logged.join("\n"), /were not applied, because they are an earlier root key/);
  assert.deepEqual(await first.buckets(newKey), []);
  assert.equal((await first.s3("GET", "/")).status, 403);
  assert.ok(first.logged.includes("a sign-in failed"));
});
