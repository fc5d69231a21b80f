/** Builds a released commit, or the working tree, with its own `npm run build`. Builds are cached by their content. */

import { execFileSync, spawnSync } from "node:child_process";
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** The commit of the last release, which today's build is compared with. */
export const releases = {
  "0.10.0": "e05e610c5",
} as const;
export type Release = keyof typeof releases;
export const lastRelease = Object.keys(releases).at(-1) as Release;

export interface Build {
  /** A release's version, a commit, or `today`. */
  readonly name: string;
  /** Holds `dist/`, the manual, `cluster-config/` and `package.json`. */
  readonly root: string;
  /** The `deposito` command, to be run with `process.execPath`. */
  readonly command: string;
}

const repository = join(import.meta.dirname, "..", "..");
/** Inside node_modules, so that a build finds today's packages. `string-width` is among them only for 0.10.0. */
const cache = join(repository, "node_modules", ".cache", "builds");
const shipped = ["dist", "docs", "cluster-config", "README.md", "package.json"];
const unusedMs = 86_400_000;

/** The `skip` option of a test that needs this release: a shallow clone or an archive lacks its commit. */
export function skipWithout(release: Release): string | false {
  const { status } = spawnSync("git", ["cat-file", "-e", releases[release]], { cwd: repository });
  return status !== 0 && `NOT RUN: this checkout lacks the commit of ${release}`;
}

export function buildRelease(release: Release): Build {
  return build(release, git(["rev-parse", `${releases[release]}^{tree}`]));
}

/** The build under test: the working tree, or the commit that `DEPOSITO_TEST_CANDIDATE` names. */
export function buildCandidate(): Build {
  const commit = process.env["DEPOSITO_TEST_CANDIDATE"];
  return commit === undefined ? build("today", workingTree()) : build(commit, git(["rev-parse", `${commit}^{tree}`]));
}

function git(args: readonly string[], env: NodeJS.ProcessEnv = {}): string {
  return execFileSync("git", args, { cwd: repository, env: { ...process.env, ...env }, encoding: "utf8" }).trim();
}

/** The id of a git tree with today's files. It leaves out the tests, so that editing one needs no new build. */
function workingTree(): string {
  return inScratchFolder((folder) => {
    const ownIndex = { GIT_INDEX_FILE: join(folder, "index") };
    git(["add", "--", ".", ":!test"], ownIndex);
    return git(["write-tree"], ownIndex);
  });
}

function build(name: string, tree: string): Build {
  const root = join(cache, tree);
  if (!existsSync(root)) compile(tree, root);
  utimesSync(root, new Date(), new Date());
  for (const other of readdirSync(cache).map((entry) => join(cache, entry))) {
    const usedMs = statSync(other, { throwIfNoEntry: false })?.mtimeMs ?? Date.now();
    if (Date.now() - usedMs > unusedMs) rmSync(other, { recursive: true, force: true });
  }
  return { name, root, command: join(root, "dist", "node", "main.js") };
}

/** Compiles outside the cache, because Node runs no TypeScript inside node_modules. */
function compile(tree: string, root: string): void {
  const unfinished = `${root}.${process.pid}`;
  inScratchFolder((source) => {
    git(["archive", `--output=${join(source, "source.tar")}`, tree]);
    execFileSync("tar", ["-xf", "source.tar"], { cwd: source });
    // A build writes to node_modules/.cache, which two builds must not share.
    mkdirSync(join(source, "node_modules"));
    for (const entry of readdirSync(join(repository, "node_modules")).filter((name) => name !== ".cache"))
      symlinkSync(join(repository, "node_modules", entry), join(source, "node_modules", entry));
    execFileSync(process.execPath, ["scripts/build.ts"], { cwd: source, encoding: "utf8" });
    mkdirSync(unfinished, { recursive: true });
    for (const path of shipped) cpSync(join(source, path), join(unfinished, path), { recursive: true });
  });
  try {
    renameSync(unfinished, root);
  } catch (error) {
    // Another test file may have built the same tree meanwhile.
    if (!existsSync(root)) throw error;
    rmSync(unfinished, { recursive: true });
  }
}

function inScratchFolder<T>(work: (folder: string) => T): T {
  const folder = mkdtempSync(join(tmpdir(), "deposito-build-"));
  try {
    return work(folder);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
