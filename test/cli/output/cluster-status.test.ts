import assert from "node:assert/strict";
import { test } from "node:test";
import { describeCluster } from "../../../cli/output/cluster-status.ts";
import { Output } from "../../../cli/output/output.ts";
import { english } from "../../../cli/texts/english.ts";
import type { ClusterStatusJson } from "../../../client/index.ts";

test("Status: shows noncurrent versions, and notes a recount only while it is in progress", async () => {
  const output = new Output({ texts: english, isJson: false, isQuiet: false });
  const textOf = async (isExact: boolean, more: Partial<ClusterStatusJson> = {}) => {
    const status: ClusterStatusJson = {
      cluster: "test",
      leader: "n1",
      term: 1,
      commitIndex: 1,
      level: 2,
      nodes: [],
      replicas: { wanted: 2, present: 1, missing: 0, damaged: 0, away: 1, unplaced: 0 },
      files: { total: 1, short: 0, atRisk: 0, unreadable: 0, lost: 0, isExact },
      trouble: null,
      ...more,
    };
    return (await describeCluster(status, output))[2];
  };
  assert.equal(await textOf(true), "1 file, 1 of 2 replicas present");
  assert.match((await textOf(false)) ?? "", /, files are still being counted/);
  const withVersions = await textOf(true, { formerVersions: { count: 3, bytes: 2048 } });
  assert.equal(withVersions, "1 file and 3 noncurrent versions (2.0 KiB), 1 of 2 replicas present");
});
