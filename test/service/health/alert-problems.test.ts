import assert from "node:assert/strict";
import { test } from "node:test";
import type { NodeId } from "../../../node/base/ids.ts";
import { decodeStatus, encodeStatus, type NodeStatus } from "../../../node/peers/streams/node-status.ts";
import type { Facts } from "../../../node/service/health/facts.ts";
import { alertProblems } from "../../../node/service/health/problems/alerts.ts";
import { member } from "../../consensus/support/node-disk.ts";
import { nodeStatus } from "../../support/node-status.ts";

/** The statuses of n1, n2 and so on pass through the wire format. */
function problemsOf(statuses: readonly object[], state = "up"): readonly string[] {
  const nodes = statuses.map((fields, at) => {
    const id = `n${at + 1}` as NodeId;
    const status = decodeStatus(encodeStatus(nodeStatus(id, fields as Partial<NodeStatus>)));
    return { member: member(id), state, status };
  });
  return alertProblems.find({ nodes } as unknown as Facts).map(({ code, subject }) => `${code} ${subject}`);
}

const twin = { code: "node-duplicated", node: "n3", message: "" };

test("Alert problems: each fault is listed once, and neither a known nor an unknown alert hides another", () => {
  const alerts = [{ code: "of-a-newer-release" }, twin, { code: "other-store", machine: "b:9000", message: "" }];
  assert.deepEqual(problemsOf([{ alerts }, { alerts: [twin] }]), ["node-duplicated n3", "other-store b:9000"]);
});

test("Alert problems: the last alerts of a node that is down do not count", () => {
  assert.deepEqual(problemsOf([{ alerts: [twin] }], "down"), []);
});
