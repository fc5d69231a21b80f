import assert from "node:assert/strict";
import { test } from "node:test";
import { stripVTControlCharacters } from "node:util";
import { describeCluster } from "../../../cli/output/cluster-status.ts";
import { Output } from "../../../cli/output/output.ts";
import { english } from "../../../cli/texts/english.ts";
import type { ClusterNodeJson, ClusterStatusJson } from "../../../client/index.ts";

const output = new Output({ texts: english, isJson: false, isQuiet: false });
const status: ClusterStatusJson = {
  cluster: "test",
  leader: "n1",
  term: 1,
  commitIndex: 1,
  level: 11,
  nodes: [],
  replicas: { wanted: 2, present: 1, missing: 0, damaged: 0, away: 1, unplaced: 0 },
  files: { total: 1, short: 0, atRisk: 0, unreadable: 0, lost: 0, isExact: true },
  settings: { idleUploadsDays: 0 },
  writes: { blockedBy: null, neededNodes: 1, usableNodes: 1 },
  failureCost: { costsNothing: true, isExact: true, spareMachines: 1, machines: [], disks: [] },
  sizesRounded: false,
  problems: [],
  trouble: null,
};

test("Status: shows noncurrent versions if there are any", async () => {
  assert.equal((await describeCluster(status, output))[2], "1 file, 1 of 2 replicas present");
  const withVersions = await describeCluster({ ...status, formerVersions: { count: 3, bytes: 2048 } }, output);
  assert.equal(withVersions[2], "1 file and 3 earlier versions (2.0 KiB), 1 of 2 replicas present");
});

test("Status: one server speaks of its space and not of a cluster", async () => {
  const node = {
    id: "n1",
    role: "voter",
    membership: "voter",
    zone: "default",
    state: "up",
    condition: "up",
    api: { host: "nas", port: 9001 },
    replicas: { present: 1 },
    bytes: 2048,
    freeBytes: 4096,
  } as ClusterNodeJson;
  const loss = { name: "nas", files: 1, bytes: 2048, stopsCluster: true, stopsWrites: true };
  const failureCost = { costsNothing: false, isExact: true, spareMachines: 0, machines: [loss], disks: [] };
  const one = { ...status, nodes: [node], failureCost, problems: [] };
  assert.deepEqual((await describeCluster(one, output)).map(stripVTControlCharacters), [
    "test: one server, at nas:9001",
    "1 file, 1 of 2 replicas present",
    "2.0 KiB used, 4.0 KiB free",
    "Losing the machine nas would lose 1 file (2.0 KiB).",
  ]);
});

test("Status: shows a problem that only a newer node knows, with its start, steps and commands", async () => {
  const steps = [
    { code: "new-step", values: {}, message: "Cool it.", reversible: true },
    { code: "last-step", values: {}, message: "Remove it.", command: "deposito node remove n2", reversible: false },
  ];
  const since = new Date(2026, 2, 1, 12).toISOString();
  const problem = { code: "too-hot", subject: "n2", since, values: {}, message: "n2 is too hot.", steps };
  const lines = await describeCluster({ ...status, problems: [{ ...problem, severity: "warning" }] }, output);
  assert.deepEqual(lines.slice(5, 12), [
    "warning: n2 is too hot.",
    "  too-hot, since 2026-03-01 12:00",
    "  Options:",
    "  - Cool it.",
    "  - Remove it. This cannot be undone.",
    "      deposito node remove n2",
    "  See docs/problems.md#too-hot",
  ]);
});

test("Status: a rehearsal says that it is one, and not that another cluster owns its remote", async () => {
  const missing = { excluded: 0, waiting: 0, unavailable: 0, versions: 0 };
  const backup = { state: "none", reason: "foreign", remote: "usb", files: 0, missing } as const;
  const empty = { files: 0, bytes: 0, backlog: { files: 0, bytes: 0 }, damaged: 0, lastBackupAt: null };
  const remote = { ...empty, name: "usb", state: "foreign", draining: false, lastError: null } as const;
  const textWith = async (more: { isRehearsal?: true }) => {
    const values = { remote: "usb", state: "foreign", ...more };
    const problem = { code: "remote-failing", subject: "usb", since: "2026-03-01T12:00:00Z", values, message: "" };
    const problems = [{ ...problem, severity: "warning" as const, steps: [] }];
    return (await describeCluster({ ...status, backup, remotes: [remote], problems }, output)).join("\n");
  };

  assert.match(await textWith({}), /Not backed up\. Another cluster owns usb\.[^]*\nusb +owned by another cluster /);
  const rehearsal = await textWith({ isRehearsal: true });
  assert.doesNotMatch(rehearsal, /another cluster/i);
  assert.match(rehearsal, /Not backed up\. This rehearsal only reads usb\.[^]*\nusb +read-only rehearsal /);
});
