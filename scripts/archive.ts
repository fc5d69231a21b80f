/**
 * Builds the self-contained Linux release archives: the npm package, its dependencies and a Node binary. They are for
 * machines with neither Node nor network access.
 */

import { copyFileSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join, relative } from "node:path";
import { run } from "./packages.ts";

/** Maps the architecture names of Debian and Docker to Node's. */
export const processors = { amd64: "x64", arm64: "arm64" } as const;
type Architecture = keyof typeof processors;
export const architectures = Object.keys(processors) as readonly Architecture[];

/**
 * The start script. It finds its own folder even when run through a symlink or without a PATH.
 *
 * glibc gives the threads up to eight arenas for each core, and what one arena has freed is of no use to the others.
 * That takes a busy server past a limit of 256 MiB. glibc reads the variable at the start, so Node cannot set it.
 */
export const launcher = `#!/bin/sh
self=$(command -p readlink -f "$0")
here=\${self%/*}
export MALLOC_ARENA_MAX="\${MALLOC_ARENA_MAX:-1}"
exec "$here/node/bin/node" "$here/dist/node/main.js" "$@"
`;

/** Builds the archive for an npm package and returns its path. The output is reproducible byte for byte. */
export function makeArchive(root: string, packed: string, architecture: Architecture, outDir: string): string {
  const name = `${basename(packed, ".tgz")}-linux-${architecture}`;
  const stage = mkdtempSync(join(tmpdir(), "deposito-archive-"));
  try {
    const folder = join(stage, name);
    mkdirSync(join(folder, "node", "bin"), { recursive: true });
    run(folder, "tar", "-xzf", packed, "--strip-components=1");
    addPackages(root, folder, processors[architecture]);
    writeFileSync(join(folder, "deposito"), launcher, { mode: 0o755 });
    const archive = join(outDir, `${name}.tar.gz`);
    const reproducibleFlags = [
      "--sort=name",
      "--mtime=@0",
      "--owner=0",
      "--group=0",
      "--numeric-owner",
      "--mode=u=rwX,go=rX",
    ];
    run(stage, "tar", "--create", "--file", archive, "--use-compress-program=gzip -n", ...reproducibleFlags, name);
    return archive;
  } finally {
    rmSync(stage, { recursive: true });
  }
}

/**
 * Installs the locked dependencies and Node, and keeps only their licences and the files needed at run time on this
 * architecture.
 */
function addPackages(root: string, folder: string, processor: string): void {
  const lock = join(folder, "package-lock.json");
  copyFileSync(join(root, "package-lock.json"), lock);
  const target = ["--os=linux", `--cpu=${processor}`, "--libc=glibc"];
  run(folder, "npm", "ci", "--silent", "--ignore-scripts", "--omit=dev", ...target);
  rmSync(lock);
  const packages = join(folder, "node_modules");
  for (const file of ["bin/node", "LICENSE"])
    renameSync(join(packages, `node-linux-${processor}`, file), join(folder, "node", file));
  // Most packages name the processor as Node does, and highwayhasher as Rust does.
  const rustName = processor === "x64" ? "x86_64" : "aarch64";
  const addon = new RegExp(`linux-${processor}(?:-gnu)?/|-${rustName}-unknown-linux-gnu\\.node$`);
  keepOnly(packages, (file) => {
    const path = relative(packages, file);
    if (path.startsWith("node-linux-")) return false;
    if (path.endsWith(".node")) return addon.test(path) && !/musl|\.abi/.test(path);
    return /\.(?:[cm]?js|json|wasm)$|(?:^|\/)(?:licen[cs]e|copying|notice)[^/]*$/i.test(path);
  });
  keepOnly(join(folder, "dist"), (file) => !file.endsWith(".d.ts"));
}

/** Deletes unneeded files and empty folders recursively. Returns whether any file is left. */
function keepOnly(folder: string, isNeeded: (file: string) => boolean): boolean {
  let hasFiles = false;
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    const path = join(folder, entry.name);
    if (entry.isDirectory() ? keepOnly(path, isNeeded) : entry.isFile() && isNeeded(path)) hasFiles = true;
    else rmSync(path, { recursive: true });
  }
  return hasFiles;
}
