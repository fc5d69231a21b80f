/** Runs a fault-injection campaign: repeated rounds of load, faults and audits on clusters of real processes. */

import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { runClaimsRound } from "./claims/claims-round.ts";
import { claimsOptions } from "./claims/claims-site.ts";
import { outages } from "./claims/outages.ts";
import { allFaults } from "./faults/all-faults.ts";
import { FaultCoverage } from "./faults/fault-coverage.ts";
import { type RoundReport, runRound } from "./round.ts";
import { openTestbed, type Testbed } from "./testbed.ts";

export interface CampaignOptions {
  readonly minutes: number;
  /** The cluster sizes, used in rotation. */
  readonly sizes: readonly number[];
  readonly seed: number;
  /** Stops the campaign after the audits of the current round. */
  readonly stop: AbortSignal;
  readonly print: (line: string) => void;
}

const roundMs = 150_000;
/** Far enough apart that the seeds of one round do not overlap with those of the next. */
const seedsPerRound = 1000;
const maxShownViolations = 10;

/**
 * Runs rounds on the clusters in rotation until time is up or a guarantee is violated. Each cluster keeps its data
 * directories and its ledger across all rounds. Its last round only starts it and runs the audits. A round of
 * claims about health follows for each size. Resolves with whether every guarantee held.
 */
export async function runCampaign({ minutes, sizes, seed, stop, print }: CampaignOptions): Promise<boolean> {
  const deadline = performance.now() + minutes * 60_000;
  const coverage = new FaultCoverage(allFaults.map(({ name }) => name));
  const outageCoverage = new FaultCoverage(outages.map(({ name }) => name));
  const testbeds = new Map<number, Testbed>();
  let failedTestbed: Testbed | undefined;
  let round = 0;

  const runOneRound = async (nodes: number, durationMs: number) => {
    const testbed = testbeds.get(nodes) ?? (await openTestbed(nodes));
    testbeds.set(nodes, testbed);
    const roundIdentity = { tag: `r${++round}`, seed: seed + round * seedsPerRound };
    const report = await runRound({ testbed, ...roundIdentity, durationMs, coverage, stop });
    const { operations, unknown, acknowledged, reads, replicas } = report.stats;
    print(
      `round ${round}, ${nodes} nodes: ${coverage.total} faults so far; ${operations} operations on shared names, ${unknown} without a ` +
        `response; ${acknowledged} changes acknowledged, ${reads} reads and ${replicas} replicas audited`,
    );
    if (report.violations.length === 0) return;
    failedTestbed = testbed;
    for (const line of saveFailure(testbed, report)) print(line);
  };

  try {
    while (performance.now() < deadline && !stop.aborted && failedTestbed === undefined)
      await runOneRound(sizes[round % sizes.length] ?? 3, Math.min(roundMs, deadline - performance.now()));
    for (const nodes of testbeds.keys()) if (!stop.aborted && failedTestbed === undefined) await runOneRound(nodes, 0);
  } finally {
    for (const testbed of testbeds.values()) await testbed.close(testbed === failedTestbed ? "keep" : "remove");
  }
  let hasHeld = failedTestbed === undefined;
  for (const nodes of sizes)
    if (hasHeld && !stop.aborted) hasHeld = await checkClaims(nodes, { seed, print }, outageCoverage);
  const counts = [...coverage.counts, ...outageCoverage.counts];
  for (const [fault, times] of counts) print(`${String(times).padStart(6)} × ${fault}`);
  const neverInjected = counts.flatMap(([fault, times]) => (times === 0 ? [fault] : []));
  const whyNoFullDisk = testbeds.values().find((testbed) => testbed.whyNoFullDisk !== undefined)?.whyNoFullDisk;
  if (neverInjected.length > 0)
    print(
      `NOT SHOWN, because these faults were never injected: ${neverInjected.join(", ")}${whyNoFullDisk ? `; full disk: ${whyNoFullDisk}` : ""}`,
    );
  return hasHeld;
}

/** Uses a new cluster, because the others have files with a single replica on every node, so that none may stop. */
async function checkClaims(
  nodes: number,
  { seed, print }: Pick<CampaignOptions, "seed" | "print">,
  coverage: FaultCoverage,
): Promise<boolean> {
  const testbed = await openTestbed(nodes, claimsOptions);
  const { violations, stops } = await runClaimsRound(testbed, seed + nodes, coverage);
  const hasHeld = violations.length === 0;
  print(`claims, ${nodes} nodes: ${stops} nodes said that they may stop, and were stopped`);
  if (!hasHeld) for (const line of saveFailure(testbed, { violations, history: [] })) print(line);
  await testbed.close(hasHeld ? "remove" : "keep");
  return hasHeld;
}

/** Saves what is needed to debug a failed round, next to the logs of its nodes. */
function saveFailure(
  { cluster, ledger }: Testbed,
  { violations, history }: Omit<RoundReport, "stats">,
): readonly string[] {
  const { folder } = cluster;
  mkdirSync(folder, { recursive: true });
  const texts = violations.map(({ kind, text }) => `${kind}: ${text}`);
  writeFileSync(join(folder, "violations.txt"), texts.join("\n\n"));
  writeFileSync(join(folder, "history.json"), history.map((invocation) => `${JSON.stringify(invocation)}\n`).join(""));
  writeFileSync(join(folder, "ledger.json"), JSON.stringify([...ledger.entries.values()], null, 1));
  return [
    `BROKEN: ${texts.length} violations`,
    ...texts.slice(0, maxShownViolations),
    `violations.txt, history.json, ledger.json, logs and data directories are kept in ${folder}`,
  ];
}
