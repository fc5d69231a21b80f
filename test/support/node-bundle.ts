/**
 * Bundles the node's code, because tests start hundreds of processes that would each load hundreds of modules. The
 * first test file to run after a source change builds the bundle, which loads in a third of the CPU time.
 */

import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, globSync, readdirSync, readFileSync, renameSync, rmSync, statSync, utimesSync } from "node:fs";
import { SourceMap } from "node:module";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import type { Plugin } from "rolldown";

const root = join(import.meta.dirname, "..", "..");
const entries = {
  main: "node/main.ts",
  "dial-through-proxies": "test/support/dial-through-proxies.ts",
  "quick-collection": "test/support/quick-collection.ts",
  "no-late-calls": "test/support/no-late-calls.ts",
  "short-log": "test/support/short-log.ts",
  "moved-clock": "test/support/moved-clock.ts",
  "small-capacity": "test/support/small-capacity.ts",
  "die-in-conversion": "test/support/die-in-conversion.ts",
  "older-release": "test/support/older-release.ts",
  "inputs-probe": "test/inputs/support/probe.ts",
  "counts-probe": "bench/counts/probe.ts",
} as const;
const unusedMs = 86_400_000;

const bundles = join(root, "node_modules", ".cache", "nodes");
const folder = join(bundles, digestOfSource());

/** The path of an entry point's bundle. */
export function bundled(entry: keyof typeof entries): string {
  return join(folder, `${entry}.js`);
}

const maps = new Map<string, SourceMap>();

/** Rewrites bundle locations in a process's output to source locations. */
export function mapToSource(text: string): string {
  return text.replaceAll(
    /(?:file:\/\/)?(\/[^\s:]+\/nodes\/[^\s:]+\.js):(\d+):(\d+)/g,
    (location, file: string, line, column) => {
      if (!existsSync(`${file}.map`)) return location;
      const map = maps.get(file) ?? new SourceMap(JSON.parse(readFileSync(`${file}.map`, "utf8")));
      maps.set(file, map);
      const origin = map.findOrigin(Number(line), Number(column));
      return "fileName" in origin ? `${join(dirname(file), origin.fileName)}:${origin.lineNumber}` : location;
    },
  );
}

function digestOfSource(): string {
  const hash = createHash("sha256").update(root);
  const files = globSync(["package-lock.json", "{node,client,cli}/**/*.ts", ...Object.values(entries)], {
    cwd: root,
  });
  for (const file of files.sort()) hash.update(`${file}\n`).update(readFileSync(join(root, file)));
  return hash.digest("hex").slice(0, 16);
}

/** Makes paths relative to `import.meta` resolve next to the source file. Line numbers stay the same. */
const sourceLocations: Plugin = {
  name: "source-places",
  transform: {
    filter: { id: /\.ts$/, code: /import\.meta\.(url|dirname)/ },
    handler: (code, id) => ({
      code: code
        .replaceAll("import.meta.url", JSON.stringify(pathToFileURL(id).href))
        .replaceAll("import.meta.dirname", JSON.stringify(dirname(id))),
      map: null,
    }),
  },
};

/** Another test file may build the same bundle concurrently; the first to finish wins. */
async function buildBundle(): Promise<void> {
  const { rolldown } = await import("rolldown");
  const build = await rolldown({
    cwd: root,
    input: entries,
    platform: "node",
    external: ["classic-level"], // it looks for its binary beside itself
    plugins: [sourceLocations],
  });
  const tempFolder = `${folder}.${process.pid}`;
  await build.write({ dir: tempFolder, format: "esm", sourcemap: true, sourcemapExcludeSources: true });
  await build.close();
  try {
    renameSync(tempFolder, folder);
  } catch (error) {
    if (!existsSync(folder)) throw error;
    rmSync(tempFolder, { recursive: true });
  }
  for (const name of readdirSync(bundles)) {
    const other = join(bundles, name);
    const usedMs = statSync(other, { throwIfNoEntry: false })?.mtimeMs ?? Number.POSITIVE_INFINITY;
    if (Date.now() - usedMs > unusedMs) rmSync(other, { recursive: true, force: true });
  }
}

// Built in a child process, because a top-level `await` would take the tests of an importing file out of their suite.
if (import.meta.main) void buildBundle();
else {
  if (!existsSync(folder)) execFileSync(process.execPath, [import.meta.filename]);
  const now = new Date();
  utimesSync(folder, now, now);
}
