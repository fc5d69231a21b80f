import assert from "node:assert/strict";
import { test } from "node:test";
import { grantOf } from "../../support/grants.ts";
import { InProcessCluster } from "../../support/in-process-cluster.ts";

test("Keys: the refusal of a restricted key names the action and whom to ask", async () => {
  const cluster = await InProcessCluster.start({ nodes: 1 });
  const { service, replication } = cluster.node(0);
  const settings = { label: undefined, can: "read", folder: "", endsAt: undefined } as const;
  const { key } = await service.addKey(cluster.grant, settings);
  const grant = grantOf(replication.catalog, key.keyId);
  const refused: readonly (readonly [asked: () => Promise<unknown>, what: RegExp])[] = [
    [() => service.addKey(grant, settings), /not manage keys: ask an administrator/],
    [() => service.rules.changeable(grant), /not see or change the rules of folders: ask/],
    [() => service.rules.set(grant, "", { restorableMs: 0 }), /not see or change the rules of folders: ask/],
    [() => service.publications.set(grant, "a/", { name: null }), /not publish folders: ask/],
  ];
  for (const [call, message] of refused) await assert.rejects(call(), { code: "forbidden", message });
});
