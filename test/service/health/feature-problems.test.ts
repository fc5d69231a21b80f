import assert from "node:assert/strict";
import { test } from "node:test";
import { problemText, stepText } from "../../../client/display/problems/texts.ts";
import { problemsJson } from "../../../node/api/http/routes/cluster/problems-json.ts";
import { parseNodeId } from "../../../node/base/ids.ts";
import { decodeStatus, encodeStatus, type NodeStatus } from "../../../node/peers/streams/node-status.ts";
import type { Facts } from "../../../node/service/health/facts.ts";
import { findProblems } from "../../../node/service/health/problems/table.ts";
import { mirrorStatus } from "../../../node/service/remotes/mirror-status.ts";
import type { RemoteStatus } from "../../../node/service/remotes/remote-status.ts";
import { InProcessCluster } from "../../support/in-process-cluster.ts";
import { nodeStatus } from "../../support/node-status.ts";

const cluster = await InProcessCluster.start({ nodes: 2 });
const { service } = cluster.node(0);
await service.webhooks.set({ name: "hook", url: "http://127.0.0.1/", clientId: cluster.client, limit: 10 });
await service.refreshFacts();
const [nowMs, minuteMs] = [1e12, 60_000];
const healthy: Facts = { ...(await service.clusterStatus()), nowMs };

/** The problems that `change` adds. Each must have its texts, and show clients nothing that is marked "secret". */
function added(change: Partial<Facts>): string {
  const before = findProblems(healthy).map(({ code }) => code);
  const found = findProblems({ ...healthy, ...change }).filter(({ code }) => !before.includes(code));
  for (const language of ["en", "pt"] as const)
    for (const problem of found)
      for (const text of [problemText(problem, language), ...problem.steps.map((step) => stepText(step, language))])
        assert.doesNotMatch(text, /^\S*$|undefined/);
  const dated = found.map((problem) => ({ ...problem, sinceMs: nowMs }));
  assert.doesNotMatch(JSON.stringify(problemsJson(dated, false)), /secret|hook|set-aside/);
  return found.map(({ severity, code }) => `${severity} ${code}`).join(", ");
}

test("Problems: what a node gossips of itself is listed while it matters", () => {
  const cases: readonly (readonly [Partial<NodeStatus>, string])[] = [
    [{ certificateEndsMs: nowMs + 2, certificateRenewByMs: nowMs + 1 }, ""],
    [{ certificateEndsMs: nowMs + 2, certificateRenewByMs: nowMs }, "warning certificate-expiring"],
    [
      { certificateEndsMs: nowMs, certificateFailure: "secret" },
      "critical certificate-expired, warning certificate-unusable",
    ],
    [{ providerFailure: { at: nowMs - 59 * minuteMs, message: "secret" } }, "warning sign-on-failing"],
    [{ providerFailure: { at: nowMs - 60 * minuteMs, message: "secret" } }, ""],
    [{ untrustedProxy: { address: "secret", isLocal: true } }, "warning proxy-untrusted"],
    [{ untrustedProxy: { address: "secret", isLocal: false } }, "info proxy-untrusted"],
    [{ turnedAway: 3 }, "warning node-overloaded"],
    [{ auditLoss: { at: 0, isFailing: true } }, "warning audit-log-failing"],
    [{ auditLoss: { at: nowMs - 14 * minuteMs, isFailing: false } }, "warning audit-log-failing"],
    [{ auditLoss: { at: nowMs - 15 * minuteMs, isFailing: false } }, ""],
    [{ failingJobs: [{ name: "secret", sinceMs: nowMs - 9 * minuteMs }] }, ""],
    [{ failingJobs: [{ name: "secret", sinceMs: nowMs - 10 * minuteMs }] }, "warning job-failing"],
    [{ repeatedSettings: [{ file: "secret", name: "s3", earlierLine: 1, line: 2 }] }, "info setting-repeated"],
    [{ repairs: [{ path: "secret", at: nowMs }] }, "warning metadata-repaired"],
    [{ incidents: { damagedReplicas: { count: 2, firstAt: 0, lastAt: 1439 * minuteMs } } }, "info disk-damages-files"],
    [
      { incidents: { damagedReplicas: { count: 2, firstAt: 0, lastAt: 1440 * minuteMs } } },
      "warning disk-damages-files",
    ],
    [{ incidents: { evictedVersions: { count: 2, firstAt: 0, lastAt: 1 } } }, "info trash-evicted"],
    [{ waitingForSpace: ["secret"] }, "warning waiting-for-space"],
    [{ waitingForSpace: ["spare-catalog"] }, "info waiting-for-space"],
    [{ evictionCausedAt: nowMs - 1439 * minuteMs }, "warning repair-evicts-trash"],
    [{ evictionCausedAt: nowMs - 1440 * minuteMs }, ""],
    [{ build: { version: "9.0.0", level: healthy.level + 1 } }, "info upgrade-pending"],
    [{ coverage: { rewrittenAt: 5, backedUpAt: 4 } }, "warning backup-outdated"],
    [{ coverage: { rewrittenAt: 5, backedUpAt: 5 } }, ""],
    [{ catalogReplacedAtMs: nowMs }, "info changes-in-doubt"],
    [{ catalogReplacedAtMs: nowMs - 7 * 86_400_000 }, ""],
    [
      { catalogReplacedAtMs: nowMs - 7 * 86_400_000, setAside: { blobs: 1, bytes: 2 } },
      "info changes-in-doubt, info blobs-set-aside",
    ],
    [{ setAside: { blobs: 0, bytes: 0 } }, ""],
    [{ setAside: { blobs: 1, bytes: 2 }, rulesResumeAtMs: nowMs + 1 }, "info rules-paused, info blobs-set-aside"],
  ];
  const peer = healthy.nodes[1] ?? assert.fail("no peer");
  for (const [report, expected] of cases) {
    const status = decodeStatus(encodeStatus(nodeStatus(peer.member.id, { ...peer.status, wallMs: nowMs, ...report })));
    assert.equal(added({ nodes: healthy.nodes.with(1, { ...peer, status }) }), expected);
  }
});

test("Problems: a wrong clock names its node, and is a warning only where signed requests fail", () => {
  const model = healthy.nodes[0] ?? assert.fail("no node");
  const nodesWith = (minutes: readonly number[], { hosts = "abcde", hasS3 = true } = {}) =>
    minutes.map((ahead, at) => {
      const id = parseNodeId(`n${at + 1}`) ?? assert.fail();
      const api = { host: hosts.charAt(at), port: 1 };
      const report = { node: id, api, s3: hasS3 ? api : undefined, wallMs: nowMs + ahead * minuteMs };
      return { ...model, member: { ...model.member, id }, status: nodeStatus(id, { ...model.status, ...report }) };
    });
  const named = (nodes: Facts["nodes"]) =>
    findProblems({ ...healthy, nodes })
      .filter(({ code }) => code === "clock-wrong")
      .map((problem) => `${problem.severity} ${/n\d is \d+ min \w+/.exec(problemText(problem, "en"))?.[0]}`);
  assert.deepEqual(named(nodesWith([0, 0.9, 0])), []);
  assert.deepEqual(named(nodesWith([0, 15, 0])), ["info n2 is 15 min ahead"]);
  assert.deepEqual(named(nodesWith([-16, 0, 0, 0])), ["warning n1 is 16 min behind"]);
  assert.deepEqual(named(nodesWith([0, 0, 60], { hasS3: false })), ["info n3 is 60 min ahead"]);
  assert.deepEqual(named(nodesWith([0, 0, 2, 2], { hosts: "abcc" })), [
    "info n3 is 2 min ahead",
    "info n4 is 2 min ahead",
  ]);
  assert.deepEqual(named(nodesWith([0, -60]).map((node, at) => ({ ...node, state: at === 0 ? "up" : "down" }))), []);
  assert.equal(added({ nodes: nodesWith([0, 60]) }), "warning clock-wrong, warning clock-wrong");
});

test("Problems: nodes that disagree about the identity provider are named", () => {
  const problemsWith = (...digests: readonly (string | undefined)[]) =>
    added({
      nodes: healthy.nodes.map((node, at) => {
        const status = nodeStatus(node.member.id, { ...node.status, providerDigest: digests[at] });
        return { ...node, status: decodeStatus(encodeStatus(status)) };
      }),
    });
  assert.deepEqual([problemsWith("a", "a"), problemsWith("", ""), problemsWith("a", undefined)], ["", "", ""]);
  assert.equal(problemsWith("a", ""), "warning sign-on-failing");
  assert.equal(problemsWith("a", "b"), "warning sign-on-failing, warning sign-on-failing");
});

test("Problems: a webhook's old error or an operator's pause is no warning, and a full backlog hides no cause", () => {
  const lastError = { at: 1, message: "secret" };
  for (const [change, expected] of [
    [{ lastError, dropped: 5 }, ""],
    [{ backlog: 1, lastError, lastDeliveryAt: 2 }, ""],
    [{ backlog: 10, lastError }, "warning webhook-full, warning webhook-failing"],
    [{ backlog: 6, oldestAgeMs: 61_000 }, "warning webhook-behind, info webhook-filling"],
    [{ backlog: 1, lastError, oldestAgeMs: 61_000, pausedFor: "operator" }, "info webhook-paused"],
    [{ pausedFor: "restored" }, "warning webhook-stopped"],
  ] as const)
    assert.equal(added({ webhooks: healthy.webhooks.map((webhook) => ({ ...webhook, ...change })) }), expected);
});

test("Problems: a remote's faults are warnings, and its backlog and foreign content are not", () => {
  const none = { files: 0, bytes: 0 };
  const recordWith = (more: object) =>
    ({ name: "attic", state: "active", backups: [] as unknown, ...more }) as RemoteStatus["record"];
  const remote: RemoteStatus = {
    record: recordWith({}),
    condition: "up",
    lastError: undefined,
    stored: none,
    backlog: none,
    damagedFiles: 0,
    lastBackup: undefined,
    isBackupOverdue: false,
  };
  const lastError = { at: 1, code: "remote-refused", message: "secret" };
  const point = { index: 4, sizeBytes: 1, summary: { isPoint: true, files: 1 } };
  const cases: readonly (readonly [Partial<RemoteStatus>, string])[] = [
    [{ lastError }, ""],
    [{ condition: "unknown" }, "warning remote-unknown"],
    ...(["unreachable", "refused", "full", "foreign"] as const).map(
      (condition) =>
        [
          { condition, lastError, isBackupOverdue: true },
          "warning remote-failing, warning remote-backup-late",
        ] as const,
    ),
    [{ isBackupOverdue: true, record: recordWith({ backups: [{ at: 1 }] }) }, "warning remote-backup-failing"],
    [{ isPointStalled: true }, "warning remote-point-stalled"],
    [
      { refused: { count: 1, blobIds: [], message: "secret" }, refusedNames: ["secret"] },
      "warning remote-refuses-files",
    ],
    [{ space: { freeBytes: 16, totalBytes: 100 } }, ""],
    [{ space: { freeBytes: 15, totalBytes: 100 } }, "info remote-filling"],
    [
      { record: recordWith({ backups: [{ ...point, hasDamage: true }] }) },
      "warning remote-history-lost, info remote-history-damaged",
    ],
    [
      { record: recordWith({ backups: [{ ...point, hasDamage: true, isAcknowledged: true }] }) },
      "info remote-history-damaged",
    ],
    [{ record: recordWith({ hasLostPoints: true }) }, "warning remote-history-lost"],
    [
      { sharesDiskWith: healthy.nodes[0]?.member.id, record: recordWith({ isOnOwnMachine: true }) },
      "warning remote-shares-disk, warning remote-shares-machine",
    ],
    [{ record: recordWith({ isBackup: true }) }, "info remote-history-unset, info remote-unprotected"],
    [{ record: recordWith({ isBackup: true, historyMs: 0, backups: [point] }) }, "info remote-unprotected"],
    [{ record: recordWith({ isBackup: true, protection: {} }) }, ""],
    [
      { record: recordWith({ isBackup: true, protection: { shortening: { at: 1 }, ending: { at: 1 } } }) },
      "warning remote-history-shrinking, warning remote-protection-ending",
    ],
    [{ damagedFiles: 1, backlog: { files: 1, bytes: 1 } }, "warning remote-damaged, info remote-backlog"],
    [
      { record: recordWith({ contestedAt: 1, unknown: { objects: 1, backups: 0 } }) },
      "info remote-contested, info remote-unknown-content",
    ],
  ];
  for (const [change, expected] of cases) assert.equal(added({ remotes: [{ ...remote, ...change }] }), expected);

  // Below level 11, nobody could acknowledge the loss.
  const damaged = [{ ...remote, record: recordWith({ backups: [{ ...point, hasDamage: true }] }) }];
  assert.match(added({ level: 10, remotes: damaged }), /^info remote-history-damaged/);

  // A rehearsal must not be advised to take a store from the server that is in use.
  for (const [isReadOnly, message, expected] of [
    [undefined, "secret", ["take-over-remote", "remove-foreign-mirror,take-over-remote"]],
    [undefined, "the object is in an archive tier", ["leave-archive", "leave-archive"]],
    [true, "secret", ["end-rehearsal", "end-rehearsal"]],
  ] as const) {
    const foreign = { ...remote, condition: "foreign", lastError: { ...lastError, message } } as const;
    const remotes = [{ ...foreign, record: recordWith({ isReadOnly }), mirrors: [foreign as never] }];
    assert.equal(added({ remotes }), "warning remote-failing, warning mirror-failing");
    const failing = findProblems({ ...healthy, remotes }).filter(({ code }) => code.endsWith("-failing"));
    assert.deepEqual(
      failing.map(({ steps }) => steps.map(({ code }) => code).join()),
      expected,
    );
  }

  const coverage = { rewrittenAt: 5, backedUpAt: 0 };
  const nodes = healthy.nodes.map((node) => ({
    ...node,
    status: nodeStatus(node.member.id, { ...node.status, wallMs: nowMs, coverage }),
  }));
  for (const isPoint of [false, true]) {
    const record = recordWith({ backups: [point, { ...point, index: 6, summary: { isPoint, files: 1 } }] });
    assert.equal(added({ nodes, remotes: [{ ...remote, record }] }), isPoint ? "" : "warning backup-outdated");
  }
});

test("Problems: a client sees several other stores as one problem", () => {
  const alerts = ["a", "b"].map((machine) => ({ code: "other-store", machine, message: "" }) as const);
  const nodes = healthy.nodes.map((node) => ({ ...node, status: nodeStatus(node.member.id, { alerts }) }));
  const found = findProblems({ ...healthy, nodes }).flatMap((each) =>
    each.code === "other-store" ? { ...each, sinceMs: nowMs } : [],
  );
  assert.deepEqual([problemsJson(found, true).length, problemsJson(found, false).length], [2, 1]);
});

test("Problems: a mirror that is away has none until it lags or holds up its promotion", () => {
  const problemsWith = (condition: string, record: object = {}, backupCondition = "up", report: object = {}) => {
    const settings = { warnAfterMs: 10 * minuteMs };
    const lastError = { at: 1, code: "remote-refused", message: "secret" };
    const mirror = {
      record: { name: "usb", state: "active", backups: [], settings, ...record },
      condition,
      lastError,
      ...report,
    };
    const backup = { record: { name: "attic", backups: [] }, condition: backupCondition, backlog: { files: 0 } };
    const mirrors = [mirrorStatus(backup as never, mirror as never, nowMs)];
    return added({ remotes: [{ ...backup, mirrors } as never] });
  };
  const promotion = { at: nowMs - minuteMs };
  const stalled = "warning mirror-promotion-stalled";

  assert.equal(problemsWith("unreachable", { behindSince: nowMs - 10 * minuteMs }), "");
  for (const state of ["up", "unknown", "unreachable"])
    assert.equal(problemsWith(state, { behindSince: nowMs - 11 * minuteMs }), "warning mirror-behind");
  for (const state of ["full", "refused", "foreign"]) assert.equal(problemsWith(state), "warning mirror-failing");
  const marked = { backups: [{ hasDamage: true }] };
  assert.equal(problemsWith("up", { ...marked, suspects: {} }), "warning mirror-damaged");
  assert.equal(problemsWith("up", marked) + problemsWith("up", { suspects: {} }), "");
  assert.equal(problemsWith("up", { unknownBackups: 2 }), "info mirror-unknown-backups");
  assert.equal(problemsWith("up", {}, "up", { space: { freeBytes: 15, totalBytes: 100 } }), "info mirror-filling");
  assert.equal(problemsWith("up", {}, "up", { sharesDiskWith: "n1" }), "warning mirror-shares-disk");
  assert.equal(problemsWith("up", { isOnOwnMachine: true }), "warning mirror-shares-machine");
  assert.equal(problemsWith("up", { isArchived: true }), "warning mirror-archived");
  assert.equal(problemsWith("up", { contestedAt: 1, promotion }), `${stalled}, info mirror-contested`);
  assert.equal(problemsWith("up", { promotion }), "");
  assert.equal(problemsWith("unreachable", { promotion }), stalled);
  assert.equal(problemsWith("up", { promotion }, "unreachable"), `warning remote-failing, ${stalled}`);
  assert.equal(problemsWith("up", { promotion: { at: nowMs - 61 * minuteMs } }), stalled);
});
