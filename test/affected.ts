/**
 * Decides which slow tests `npm test -- --since COMMIT` runs.
 *
 * A spawned node loads the whole product, so imports cannot tell which tests a change in the product affects. The table
 * below names the suites whose subject a folder is, and the tests that import the file itself are added. A change in
 * `test/` affects the tests that import the changed file, directly or not.
 */

import { globSync, readFileSync } from "node:fs";
import { join, matchesGlob, posix } from "node:path";
import { filesOfTiers } from "./tiers.ts";

const faults = ["simulator/**", "cluster/{failover,partition,rejoin,linearizability,snapshot-kill}.*"];
const storedData = [
  "pins/**",
  "migrations/**",
  "cluster/{released-*,upgrade}.*",
  "released/{rolling-,unfinished-,upgraded-}*",
];
const meaning = ["model/**", "{service,api}/**", "released/sequences*"];
const disks = [
  "cluster/{*disk*,*damage*,*lost-*,log-write-failure*,data-directory-*,small-files*,large-file*}",
  "cluster/{bad-page,file-systems}/**",
];
const members = ["cluster/{membership,drain,rebalancing,repair,health-claims}.*", "cluster/growth/**"];
const backups = [
  "{backup,remote}/**",
  "maintenance/{remote,remote-backup,mirror}/**",
  "cluster/{*backup*,remote-*,mirrors*,standby*,disaster-recovery*,verify-advice*}",
  "{api,cli,console}/**/*{remote,backup,cold}*",
  "released/upgraded-mirror.*",
];
const requests = ["api/**", "inputs/**", "released/{requests,interfaces}*", "bench/counts*"];
const s3Programs = ["cluster/{s3-clients,rclone-*,restic-*}.*", "cli/mc/**", "model/**"];
const commands = ["cli/**", "manual/**", "released/{interfaces*,manual/**}", "cluster/{command-line,menu,sync,tour}.*"];
const starts = [
  "{server,startup,config,process}/**",
  "cluster/{npm-start,startup-errors,compile-cache,root-key,tls}.*",
  "support/**",
];
const deployments = ["{helm,image}/**", "monitoring.*"];
const examples = ["manual/**", "cluster/{manual-examples,tour,encrypted-recipes}.*"];

/** Every row whose pattern matches a changed file applies. A file that no row matches affects all slow tests. */
export const suitesByPath: Readonly<Record<string, readonly string[]>> = {
  "node/base/**": ["base/**", "**"], // every layer builds on it
  "node/{raft,consensus}/**": ["{raft,consensus}/**", ...faults, ...members, ...storedData],
  "node/peers/**": ["peers/**", "cluster/{peer-encryption,tls,large-file}.*", ...faults, ...storedData],
  "node/catalog/**": ["{catalog,maintenance}/**", ...meaning, ...faults, ...storedData],
  "node/storage/**": ["{storage,server}/**", ...disks, ...faults, ...storedData],
  "node/encryption/**": ["**/*{encrypt,erased}*", ...faults, ...storedData],
  "node/maintenance/**": ["maintenance/**", "cluster/{rules,versions}.*", ...disks, ...members, ...faults],
  "node/{backup,remote}/**": [...backups, ...faults, ...storedData],
  "node/{catalog,service}/remotes/**": backups,
  "node/maintenance/{remote,remote-backup,mirror}/**": backups,
  "node/service/**": [...meaning, "{cli,client}/**", "bench/counts*", "cluster/{rules,versions,events,batch}.*"],
  "node/service/{deposit,placement,read,multipart,uploads}/**": ["cluster/*{upload,request}*", ...disks, ...faults],
  "node/service/{cluster,health,file-health,jobs,notifications}/**": [
    ...members,
    ...faults,
    "server/**",
    "monitoring.*",
  ],
  "node/service/{access,policy}/**": [...s3Programs, "minio-import/**", "cluster/root-key.*"],
  "node/{api,s3-format}/**": [...requests, ...s3Programs],
  "node/api/{*,!(s3)/**}": ["{cli,client,console}/**", "cluster/{nginx,metrics,library-*,*upload*,*request*}.*"],
  "node/{api/http,service,catalog}/webdav/**": ["cluster/webdav/**"],
  "node/{server,startup,config,process}/**": [...starts, ...deployments, ...examples],
  "node/server/{recovery,directory,disks}/**": [...disks, ...backups, ...storedData],
  "node/{minio-import/**,importer.ts,s3-format/**}": ["minio-import/**"],
  "client/**": ["{client,console}/**", "cluster/library-*", ...commands],
  "cli/**": [...commands, ...examples],
  "cli/commands/{cluster,machine}/**": [...backups, ...members],
  "cli/{local,node}/**": [...starts, ...members],
  "console/**": ["console/**"],
  "bench/**": ["bench/**", "scripts.*"],
  "{container/**,cluster-config/**,Dockerfile,.dockerignore}": [...deployments, "cluster/{npm-start,nginx}.*"],
  "{docs/**,README.md}": [...examples, "console/{docs-pages,manual-links}.*"],
  "docs/how-to/three-machines.md": ["cluster/webdav/failover.*"],
  "test/support/{fixed-seed,spread-guard}.ts": ["**"], // every test process loads these
  "{.ci,.github}/**": ["ci-*"],
  "scripts/**": ["{scripts,install,ci-run}.*", "cluster/npm-start.*"],
  "scripts/{build*,dockerfile.ts}": ["image/**", "released/interfaces*", "console/first-hour.*"],
  // `npm test` and `npm run check` cover these.
  "{*.md,LICENSE,.gitignore,biome.json,knip.json,oxlint.config.ts}": [],
  "{test/**/*.md,test/recorded-times.tsv}": [],
};

const root = join(import.meta.dirname, "..");

/** The slow tests, in Node or in Chromium, that a change of these files can affect. */
export function affectedFiles(changed: readonly string[]): readonly string[] {
  const rows = Object.entries(suitesByPath);
  const importers = importersInTests();
  const patterns = changed.flatMap((path): readonly string[] => {
    const matching = rows.filter(([pattern]) => matchesGlob(path, pattern));
    const suites = matching.flatMap(([, suites]) => suites.map((suite) => `test/${suite}`));
    if (matching.length > 0) return [...suites, ...(importers.get(path) ?? [])];
    return path.startsWith("test/") ? testsThatUse(path, importers) : ["test/**"];
  });
  const affected = new Set(globSync([...new Set(patterns)], { cwd: root }));
  const slow = [...filesOfTiers(["gate", "nightly"], "test"), ...filesOfTiers(["gate", "nightly"], "browser")];
  return slow.filter((file) => affected.has(file));
}

/** The patterns of the tests that use a file of `test/`, directly or through other files. */
function testsThatUse(path: string, importers: ReadonlyMap<string, readonly string[]>): readonly string[] {
  // Iterating over a set also visits what is added meanwhile.
  const users = new Set([path]);
  for (const file of users) for (const importer of importers.get(file) ?? []) users.add(importer);
  // A file that is no test and that nothing imports is spawned or read, most likely by a test of its own suite.
  return [...users].map((file) =>
    importers.has(file) || /\.(test|browser)\.ts$/.test(file) ? file : `${file.split("/", 2).join("/")}/**`,
  );
}

/** For each source file, the files of `test/` that import it or give its path, as for a preload of spawned nodes. */
function importersInTests(): ReadonlyMap<string, readonly string[]> {
  const importers = new Map<string, string[]>();
  for (const file of globSync("test/**/*.ts", { cwd: root }))
    for (const [, path = ""] of readFileSync(join(root, file), "utf8").matchAll(/"((?:\.\.?|test)\/[^"]+\.ts)"/g)) {
      const imported = path.startsWith("test/") ? path : posix.join(posix.dirname(file), path);
      importers.set(imported, [...(importers.get(imported) ?? []), file]);
    }
  return importers;
}
