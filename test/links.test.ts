import assert from "node:assert/strict";
import { existsSync, globSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { anchorOf } from "../console/state/manual-links.ts";
import { documents } from "../scripts/documents.ts";

const root = join(import.meta.dirname, "..");

function proseOf(file: string): string {
  return readFileSync(join(root, file), "utf8").replaceAll(/^ *```.*?^ *```/gms, "");
}

/** The anchors that GitHub gives a page's headings. */
function anchorsOf(file: string): readonly string[] {
  return [...proseOf(file).matchAll(/^#+ (.*)$/gm)].map(([, heading = ""]) => anchorOf(heading));
}

test("Documents: every relative link leads to a file, and to a heading that exists", () => {
  const broken = documents(root).flatMap((file) =>
    [...proseOf(file).matchAll(/\]\((?!\w+:)([^)#]*)(?:#([^)]*))?\)/g)].flatMap(([link, path = "", anchor]) => {
      const target = path === "" ? file : join(dirname(file), path);
      const exists = existsSync(join(root, target)) && (anchor === undefined || anchorsOf(target).includes(anchor));
      return exists ? [] : [`${file}: ${link}`];
    }),
  );
  assert.deepEqual(broken, []);
});

test("Documents: every source path that they name exists", () => {
  const missing = documents(root).flatMap((file) =>
    [...proseOf(file).matchAll(/`((?:node|cli|client|console|scripts|bench|test)\/[\w./-]+)`/g)].flatMap(
      ([, path = ""]) =>
        // The build creates console/page/.
        path.startsWith("console/page") || [root, join(root, dirname(file))].some((at) => existsSync(join(at, path)))
          ? []
          : [`${file}: ${path}`],
    ),
  );
  assert.deepEqual(missing, []);
});

test("Documents: the README of its layer describes every folder of node/", () => {
  const folders = new Set(globSync("node/*/**/*.ts", { cwd: root }).map((file) => dirname(file)));
  assert.ok(folders.has("node/raft"));
  const undescribed = [...folders].filter((folder) => {
    const [, layer = "", ...below] = folder.split("/");
    if (below.length === 0) return !proseOf("node/README.md").includes(`(${layer}/README.md)`);
    return !proseOf(`node/${layer}/README.md`).includes(`\`${below.join("/")}/\``);
  });
  assert.deepEqual(undescribed, []);
});
