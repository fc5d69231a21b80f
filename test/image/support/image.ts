/**
 * Builds the image's file system by following the Dockerfile's last stage. Two things are stand-ins:
 *
 * - The base image, and the packages that it installs: programs of this machine, and its libraries.
 * - The build stage's output: the bundled source, unless `npm run packed` has run that stage and names it in
 *   DEPOSITO_TEST_BUILD_STAGE.
 */

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  realpathSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { launcher } from "../../../scripts/archive.ts";
import { readDockerfile } from "../../../scripts/dockerfile.ts";
import { cleanUpOnExit } from "../../support/exit-cleanup.ts";
import { bundled } from "../../support/node-bundle.ts";
import { type Mount, startSandbox, whyNoSandbox } from "./sandbox.ts";

export interface Image {
  /** For volumes and other files of the tests; deleted when the process exits. */
  readonly scratch: string;
  readonly root: string;
  /** What the stand-ins need from this machine. */
  readonly mounts: readonly Mount[];
  readonly user: string;
  readonly environment: Readonly<Record<string, string>>;
  readonly volumes: readonly string[];
  readonly ports: readonly number[];
  readonly entrypoint: readonly string[];
  readonly command: readonly string[];
  readonly healthcheck: readonly string[];
}

export const defaultPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

const project = join(import.meta.dirname, "..", "..", "..");
const buildStage = process.env["DEPOSITO_TEST_BUILD_STAGE"];
/** Those programs of Debian's slim image that the Dockerfile and the tests use. */
const basePrograms =
  "base64 bash cat chmod chown dash dirname env find grep id install ln mkdir mountpoint readlink setpriv sleep timeout useradd".split(
    " ",
  );
/** What the bundle reads beside itself. */
const sources = ["node_modules", "node", "cli", "client", "console", "package.json"].map((name) => join(project, name));

/** The skip reason for tests that need the image; false if they can run. */
export function whyNoImage(): string | false {
  const missing = [...basePrograms, "curl"].filter((name) => locate(name) === undefined);
  if (missing.length > 0) return `NOT RUN: the image needs these programs from this machine: ${missing.join(", ")}`;
  const isPrivate = [...sources, bundled("main")].some((path) => (statSync(path).mode & 0o004) === 0);
  if (buildStage === undefined && (isPrivate || /^\/(?:data|export|mnt\/data)\//.test(project)))
    return "NOT RUN: the image's user cannot read this working copy: it is private, or a volume would cover it";
  return whyNoSandbox();
}

/** The real path of a program; those of the system come first. */
export function locate(name: string): string | undefined {
  const folders = `${defaultPath}:${process.env["PATH"]}`.split(":");
  const system = folders.filter((folder) => !folder.startsWith("/usr/local/"));
  const path = [...system, ...folders].map((folder) => join(folder, name)).find((each) => existsSync(each));
  return path && realpathSync(path);
}

export async function buildImage(): Promise<Image> {
  // The image's user must be able to read what this process writes.
  process.umask(0o022);
  const scratch = mkdtempSync(join(tmpdir(), "deposito-image-"));
  cleanUpOnExit({ killAll: () => undefined, removeFolder: () => rmSync(scratch, { recursive: true, force: true }) });
  const root = join(scratch, "root");
  const mounts = [...addBase(root), ...(buildStage === undefined ? sources.map(atSamePath) : [])];
  const settings = new Map<string, string>();
  for (const { keyword, text } of readDockerfile(project).image) {
    if (keyword === "COPY") copy(root, text.split(/\s+/));
    else if (keyword === "RUN") await runStep(root, mounts, text);
    else if (/^(?:ENV|USER|VOLUME|EXPOSE|HEALTHCHECK|ENTRYPOINT|CMD)$/.test(keyword)) settings.set(keyword, text);
    else throw new Error(`cannot run by hand: ${keyword} ${text}`);
  }
  const words = (keyword: string) => settings.get(keyword)?.split(" ") ?? [];
  const argv = (keyword: string) => JSON.parse(settings.get(keyword)?.replace(/^--.* CMD /, "") ?? "[]") as string[];
  return {
    scratch,
    root,
    mounts,
    user: settings.get("USER") ?? "0:0",
    environment: Object.fromEntries(words("ENV").map((word) => word.split("=") as [string, string])),
    volumes: words("VOLUME"),
    ports: words("EXPOSE").map(Number),
    entrypoint: argv("ENTRYPOINT"),
    command: argv("CMD"),
    healthcheck: argv("HEALTHCHECK"),
  };
}

function addBase(root: string): readonly Mount[] {
  for (const folder of ["usr/bin", "usr/local/bin", "etc", "home", "opt", "proc", "dev", "tmp"])
    mkdirSync(join(root, folder), { recursive: true });
  for (const name of basePrograms) addProgram(root, name);
  symlinkSync("usr/bin", join(root, "bin"));
  symlinkSync("dash", join(root, "usr/bin/sh"));
  writeFileSync(join(root, "etc/passwd"), "root:x:0:0::/root:/bin/sh\n");
  writeFileSync(join(root, "etc/group"), "root:x:0:\n");
  return ["/lib", "/lib64", "/usr/lib", "/usr/lib64"].filter((path) => existsSync(path)).map(atSamePath);
}

function addProgram(root: string, name: string): void {
  cpSync(locate(name) ?? assert.fail(`there is no ${name}`), join(root, "usr/bin", name));
}

function atSamePath(path: string): Mount {
  return { source: path, target: path };
}

function copy(root: string, words: readonly string[]): void {
  const target = join(root, words.at(-1) ?? "");
  const [first, fromStage = ""] = words;
  if (first !== "--from=build")
    for (const source of words.slice(0, -1)) cpSync(join(project, source), join(target, basename(source)));
  else if (buildStage !== undefined) cpSync(join(buildStage, fromStage), target, { recursive: true });
  else {
    cpSync(process.execPath, join(target, "node/bin/node"));
    mkdirSync(join(target, "dist/node"), { recursive: true });
    symlinkSync(bundled("main"), join(target, "dist/node/main.js"));
    writeFileSync(join(target, "deposito"), launcher, { mode: 0o755 });
  }
}

async function runStep(root: string, mounts: readonly Mount[], script: string): Promise<void> {
  const packages = /apt-get install ([^&]+)/.exec(script)?.[1]?.trim().split(/\s+/);
  if (packages !== undefined) {
    // The libraries are mounted from this machine.
    for (const name of packages) if (!/^(?:-|lib|ca-certificates$)/.test(name)) addProgram(root, name);
    return;
  }
  const program = { argv: ["/bin/sh", "-c", script], user: "0:0", environment: { PATH: defaultPath } };
  const { code, output } = await (await startSandbox({ ...program, root, mounts, isRootWritable: true })).exited();
  assert.equal(code, 0, `RUN ${script}\n${output}`);
}

/** Whether MinIO's client is installed. Midnight Commander has the same name, and rejects `--json`. */
export function findMc(): string | undefined {
  const { status, stdout } = spawnSync("sh", ["-c", "mc --json --version >/dev/null && command -v mc"], {
    encoding: "utf8",
  });
  return status === 0 ? realpathSync(stdout.trim()) : undefined;
}
