import assert from "node:assert/strict";
import { test } from "node:test";
import { olderWebhookState } from "../../../client/display/older-node-problems.ts";
import { problemsOf } from "../../../client/display/problem-list.ts";
import type { ClusterStatusJson } from "../../../client/index.ts";
import { idleWebhook } from "../../support/webhook-json.ts";

const files = { total: 9, short: 0, atRisk: 0, unreadable: 0, lost: 0, isExact: true };
const node = { id: "n1", state: "up", level: 6 };
const remote = { name: "attic", state: "up", backlog: { files: 0 } };
const healthy = { cluster: "test", leader: "n1", level: 6, trouble: null, files, nodes: [node], remotes: [remote] };

test("Older nodes: the released fields become ranked problems, each with a complete text", () => {
  const restored = { ...node, setAside: { blobs: 1, bytes: 1 }, rulesResumeAt: "2026-03-01T12:00:00.000Z" };
  for (const [change, expected] of [
    [{}, ""],
    [{ leader: null, problems: [] }, ""],
    [{ leader: null }, "critical no-leader"],
    [{ writes: { blockedBy: "nodes", neededNodes: 2, usableNodes: 1 } }, "critical writes-fail"],
    [
      { trouble: "a fault", files: { ...files, short: 2, unreadable: 2, lost: 1 } },
      "critical files-lost, critical files-unreachable, warning node-trouble",
    ],
    [{ files: { ...files, short: 2, atRisk: 1 } }, "warning files-at-risk, warning files-short"],
    [{ files: { ...files, isExact: false } }, "warning files-counting"],
    [{ nodes: [node, { id: "n2", state: "down", level: 7 }] }, "warning node-down, info upgrade-pending"],
    [{ nodes: [restored] }, "info rules-paused, info blobs-set-aside"],
    [
      { remotes: [{ ...remote, state: "full", backupOverdue: true }] },
      "warning remote-failing, warning remote-backup-late",
    ],
    [
      { remotes: [{ ...remote, contested: true, unknown: { objects: 1, backups: 0 }, backlog: { files: 1 } }] },
      "info remote-contested, info remote-unknown-content, info remote-backlog",
    ],
    [{ webhooks: [idleWebhook, { ...idleWebhook, pausedFor: "operator" }] }, ""],
    [{ webhooks: [{ ...idleWebhook, pausedFor: "restored" }] }, "warning webhook-stopped"],
  ] as const) {
    const problems = problemsOf({ ...healthy, ...change } as unknown as ClusterStatusJson);
    assert.equal(problems.map(({ severity, code }) => `${severity} ${code}`).join(", "), expected);
    for (const { code, message } of problems) assert.doesNotMatch(message, new RegExp(`undefined|NaN|^${code}$`));
  }
});

test("Older nodes: a webhook's state follows from its backlog, its last error and its pause", () => {
  const [earlier, later] = ["2026-03-01T12:00:00.000Z", "2026-03-01T12:00:01.000Z"];
  const lastError = { at: earlier, message: "refused" };
  for (const [change, state] of [
    [{ lastError, dropped: 5 }, "ok"],
    [{ backlog: 1, lastError, lastDeliveryAt: later }, "ok"],
    [{ backlog: 1, lastError }, "failing"],
    [{ backlog: 1, lastError, lastDeliveryAt: later, oldestAgeMs: 61_000 }, "behind"],
    [{ backlog: 1, lastError, oldestAgeMs: 61_000, pausedFor: "operator" }, "paused"],
    [{ backlog: idleWebhook.limit, pausedFor: "operator" }, "full"],
    [{ pausedFor: "restored" }, "stopped"],
  ] as const)
    assert.equal(olderWebhookState({ ...idleWebhook, ...change }), state);
});
