/**
 * Decides when each test file runs.
 *
 * - `quick` runs in `npm test`, and so in the gate.
 * - `gate` has the slow files that `.ci/run` adds for every merge: those that this file lists, and the costly ones.
 * - `nightly` has all other slow files, which `.ci/run --all` adds.
 */

import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { recordedTimes } from "./recorded-times.ts";

export type Tier = "quick" | "gate" | "nightly";

/** The gate's tests with real processes, programs or a browser, by feature. `npm run packed` tests the image. */
const realTests: Readonly<Record<string, readonly string[]>> = {
  "npm start": ["cluster/npm-start.test.ts"],
  failover: ["cluster/failover.test.ts", "cluster/partition.test.ts"],
  "catching up": ["cluster/rejoin.test.ts"],
  repair: ["cluster/repair.test.ts"],
  "damaged metadata": ["cluster/bad-page/catalog.test.ts"],
  "full disks": ["cluster/full-disks.test.ts"],
  "adding and removing nodes": ["cluster/growth/growth.test.ts", "cluster/drain.test.ts"],
  "several disks": ["cluster/growth/several-disks.test.ts"],
  "rolling upgrade": ["cluster/upgrade.test.ts"],
  "released data": ["cluster/released-data.test.ts", "cluster/released-backup.test.ts"],
  "released programs": ["released/{interfaces,requests}.long.test.ts"],
  "backup, restore and remotes": ["cluster/remote-drill.test.ts"],
  mirrors: ["cluster/mirrors.test.ts"],
  standby: ["cluster/standby.test.ts"],
  lending: ["server/lend/lend.long.test.ts"],
  encryption: ["cluster/encrypted-disks.test.ts"],
  events: ["cluster/events.test.ts"],
  "rules and versions": ["cluster/versions.test.ts"],
  "resumable uploads": ["cluster/resumable-uploads.test.ts"],
  "S3 programs": ["cluster/s3-clients.test.ts"],
  WebDAV: ["cluster/webdav/litmus.test.ts"],
  "users, policies and temporary keys": ["api/s3/admin/real-clients.long.test.ts"],
  "TLS and proxies": ["cluster/tls.test.ts", "cluster/nginx.test.ts"],
  library: ["cluster/library-files.test.ts"],
  "command line": ["cluster/sync.test.ts", "cli/menu/prompts.long.test.ts"],
  monitoring: ["cluster/metrics.test.ts"],
  "the cost of small requests": ["bench/counts.long.test.ts"],
  "Helm chart": ["helm/check-replicas.long.test.ts"],
  "web console": ["console/first-hour.browser.ts", "console/links.browser.ts", "console/publish.browser.ts"],
  "single sign-on": ["console/single-sign-on.browser.ts"],
};

/** The gate's other slow tests. They guard stored bytes and access, and need no real cluster. */
const layerTests: readonly string[] = [
  "{catalog,consensus,storage,peers,service,maintenance}/**/*.long.test.ts",
  "backup/!(export|salvage).long.test.ts",
  "model/faults.long.test.ts",
];

/** The patterns of the gate's slow files. */
export const gatePatterns: readonly string[] = [...Object.values(realTests).flat(), ...layerTests].map(
  (pattern) => `test/${pattern}`,
);

/** A file whose recorded processor time reaches this is too costly for a first look, so the gate runs it. */
const costlySeconds = 1;

/** The guarantees, and the main tests of the layers. They stay in `npm test` whatever they cost. */
const mainTests: readonly string[] = [
  "promises/guarantees",
  "service/deposit/deposit",
  "consensus/replicated-catalog",
  "storage/blobs/blob-store",
  "storage/catalog/catalog-store",
  "storage/log/log-store",
  "maintenance/leader/repair",
  "backup/backup",
  "image/lint",
  "soak/soak",
].map((name) => `test/${name}.test.ts`);

const root = join(import.meta.dirname, "..");
const slowFile = /^test\/cluster\/|\.long\.test\.ts$|\.browser\.ts$/;

/** The files of these tiers, sorted. They run in Node alone (`test`), or drive Chromium (`browser`). */
export function filesOfTiers(tiers: readonly Tier[], kind: "test" | "browser"): string[] {
  const gate = new Set(globSync(gatePatterns, { cwd: root }));
  const tierOf = (file: string): Tier => {
    if (slowFile.test(file)) return gate.has(file) ? "gate" : "nightly";
    const isCostly = (recordedTimes.get(file)?.processorSeconds ?? 0) >= costlySeconds;
    return isCostly && !mainTests.includes(file) ? "gate" : "quick";
  };
  return globSync(`test/**/*.${kind}.ts`, { cwd: root })
    .filter((file) => tiers.includes(tierOf(file)))
    .sort();
}

/** How long a file takes beside others. For a file without a record, this is a guess from its name. */
export function expectedSeconds(file: string): number {
  return recordedTimes.get(file)?.elapsedSeconds ?? (slowFile.test(file) ? 30 : 0.2);
}

/** The files that the soak runs on a stalling disk: the quick ones and the costly ones. */
export function filesForStallingDisk(): string[] {
  return filesOfTiers(["quick", "gate"], "test").filter((file) => !slowFile.test(file));
}

/** The files that run more examples in the soak. */
export function filesWithLongForm(): string[] {
  const importsLongForm = /from ".*support\/long-form\.ts"/;
  return filesOfTiers(["quick", "gate", "nightly"], "test").filter((file) =>
    importsLongForm.test(readFileSync(join(root, file), "utf8")),
  );
}
