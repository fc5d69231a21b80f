import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { lacksLinux } from "./support/needs.ts";
import { temporaryFolder } from "./support/serve.ts";

const script = join(import.meta.dirname, "..", ".ci/programs");
const skip = lacksLinux("the timeout command");
const present = `mc minio actionlint shellcheck terraform helm3 etcd kube-apiserver kube-controller-manager
  dockerfile-utils node-aws-sdk node-minio curl openssl rclone restic s3cmd jq unzip litmus aws ip nginx promtool
  python3 python3-minio apt-get npm sleep`.split(/\s+/);

/** Runs the script among stand-ins for all programs. Helm is at version 3, and the first downloads fail. */
function installHelm(t: TestContext, failureCount: number) {
  const [machine, bin] = [temporaryFolder(t), temporaryFolder(t)];
  const write = (name: string, text = "") =>
    writeFileSync(join(machine, name), `#!/bin/sh\n${text}\n`, { mode: 0o700 });
  for (const name of present) write(name);
  write("helm", "echo v3.19.0");
  write("helm4", "echo v4.2.0");
  write(
    "micromamba",
    `echo "$8" >>downloads
    [ "$(wc -l <downloads)" -gt ${failureCount} ] && mkdir -p "$5/bin" && cp helm4 "$5/bin/helm"`,
  );
  const env = { ...process.env, PATH: `${machine}:${process.env["PATH"]}` };
  const { status, stderr } = spawnSync(script, [bin, "gate"], { cwd: machine, env, encoding: "utf8" });
  return { status, stderr, downloads: readFileSync(join(machine, "downloads"), "utf8") };
}

test("CI programs: a pinned Helm 4 replaces the machine's Helm 3, even if a download fails", { skip }, (t) => {
  const { status, stderr, downloads } = installHelm(t, 1);
  assert.equal(status, 0, stderr);
  assert.match(downloads, /^(kubernetes-helm=4\.\d+\.\d+\n){2}$/);
});

test("CI programs: a program is reported as missing after three failed downloads", { skip }, (t) => {
  const { status, stderr } = installHelm(t, 3);
  assert.deepEqual([status, stderr], [1, "Missing: helm\n"]);
});
