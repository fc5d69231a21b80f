import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { version } from "../node/base/version.ts";
import { checkConfig } from "../node/server/check-config.ts";

const root = new URL("../", import.meta.url);

test("Kubernetes: the manifests' configuration is valid without warnings, and lists one node for each pod", () => {
  const folder = new URL("cluster-config/kubernetes/", root);
  const secrets = { DEPOSITO_SECRET: "s".repeat(16), DEPOSITO_ADMIN_TOKEN: "t".repeat(16) };
  const { plan, warnings, problems } = checkConfig({ config: fileURLToPath(new URL("cluster.json", folder)) }, secrets);
  assert.deepEqual([warnings, problems], [[], []]);
  assert.equal(plan.filter((line) => /^node \S+: auto /.test(line)).length, 3);
  const ids = plan.flatMap((line) => /^node (\S+):/.exec(line)?.[1] ?? []);
  const [, name, count] = /^ {2}name: (\S+)\n[^]*^ {2}replicas: (\d+)/m.exec(text("nodes.yaml", folder)) ?? [];
  assert.deepEqual(
    ids,
    Array.from({ length: Number(count) }, (_, index) => `${name}-${index}`),
  );
});

test("Kubernetes: only operators register clients", () => {
  const { registration } = JSON.parse(text("cluster-config/kubernetes/cluster.json", root)) as Record<string, unknown>;
  assert.equal(registration, "admin");
});

test("Images: the manifests, the compose files and the Dockerfile name this release", () => {
  const files = [
    "kubernetes/kustomization.yaml",
    "compose/one-machine.yaml",
    "compose/three-nodes.yaml",
    "compose/lend.yaml",
  ];
  const named = ["Dockerfile", ...files.map((name) => `cluster-config/${name}`)].map((path) => text(path, root));
  assert.deepEqual(
    named.map((each) => /(?:deposito:|newTag: )(\d\S+)/.exec(each)?.[1]),
    named.map(() => version),
  );
});

test("Install: the guide names this release's package and image", () => {
  const named = text("docs/guide/01-install.md", root).match(/deposito[-:]\d\S+/g);
  assert.deepEqual(named, [`deposito-${version}.tgz`, `deposito:${version}`]);
});

function text(name: string, folder: URL): string {
  return readFileSync(new URL(name, folder), "utf8");
}
