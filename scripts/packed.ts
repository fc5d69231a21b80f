/**
 * `npm run packed`: tests the packages as users get them. It builds both npm packages, installs them into empty folders
 * on the current Node, and uses them. The command must also start on Node 24, by switching to its own Node.
 * On Linux the Dockerfile's build stage builds them, and this machine's archive is run too: with an empty PATH, and as
 * the container image. Needs the npm registry for the Node binaries and the dependencies.
 */

import { type ChildProcess, execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, delimiter, dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { rolldown } from "rolldown";
import { isPortFree } from "../cli/local/cluster-file.ts";
import { version as release } from "../node/base/version.ts";
import { architectures, processors } from "./archive.ts";
import { runBuildStage } from "./dockerfile.ts";
import { readOptions } from "./options.ts";
import { packBoth } from "./packages.ts";

readOptions("npm run packed: installs the packages into empty folders, as users do, and uses them there\n", {});
const root = fileURLToPath(new URL("..", import.meta.url));
const folder = mkdtempSync(join(tmpdir(), "deposito-packed-"));
const letter = "a letter\n".repeat(100_000);

/** A sample user program. It also prints the version of Node that runs it. */
const programWith = (library: string) => `
import { DepositoClient, type FileRecordJson } from "${library}";
declare const process: { env: { CLIENT: string }; version: string };
const client = new DepositoClient(JSON.parse(process.env.CLIENT));
const record: FileRecordJson = await client.stat("letter.txt");
console.log(process.version + (await (await client.get(record.name)).text()).trimEnd());
`;

/** Runs a program in a folder and returns its output. */
type Run = (cwd: string, program: string, ...args: string[]) => string;

/** Stands for the root directory of the Dockerfile's build stage. */
const buildStage = join(folder, "build-stage");

let server: ChildProcess | undefined;
try {
  const { deposito, client, archive } = build();
  const currentNodeDir = dirname(process.execPath);
  for (const path of [installOlderNode(), currentNodeDir]) {
    const run = runOn(path);
    const version = run(folder, "node", "--version").trim();
    const home = join(folder, version);
    mkdirSync(home);
    run(home, "npm", "install", "--silent", "--global", "--prefix", home, deposito);
    const command = join(home, "bin", "deposito");
    print(`deposito ${run(home, command, "--version").trim()} is installed on Node ${version}`);
    server ??= await startServer(command, environment(path));
    writeFileSync(join(home, "letter.txt"), letter);
    run(home, command, "put", "letter.txt");
    assertEqual(run(home, command, "cat", "letter.txt"), letter, `the command works on Node ${version}`);
    if (path !== currentNodeDir) continue;

    const credentials = run(home, command, "profile", "show", "--secrets", "--json");
    const project = install(run, join(home, "project"), "deposito-client", client);
    assertEqual(
      runProgram(run, project, credentials),
      version + letter,
      `deposito-client works on Node ${version}, which stays the project's`,
    );
    const installed = readdirSync(join(project, "node_modules")).filter((name) => !name.startsWith("."));
    assertEqual(installed.join(" "), "@noble deposito-client", "it has exactly one dependency");
    const legacyOutput = runProgram(run, install(run, join(home, "former"), "deposito", deposito), credentials);
    assertEqual(legacyOutput.slice(-letter.length), letter, "programs can import the library from deposito, too");
    await bundle(project);
  }
  if (archive !== undefined) {
    await useArchive(archive);
    useImage();
  }
} finally {
  if (server !== undefined) await stopServer(server);
  rmSync(folder, { recursive: true, force: true });
}

/** Returns the paths of the npm packages, and of the archive if there is one for this machine. */
function build(): { readonly deposito: string; readonly client: string; readonly archive?: string } {
  const architecture = architectures.find((each) => processors[each] === process.arch);
  if (process.platform !== "linux" || architecture === undefined) return packBoth(root, folder);
  const files = join(runBuildStage(root, buildStage, architecture), "release");
  print("the Dockerfile's build stage builds the packages and the archive from the source alone");
  return {
    deposito: join(files, `deposito-${release}.tgz`),
    client: join(files, `deposito-client-${release}.tgz`),
    archive: join(files, `deposito-${release}-linux-${architecture}.tar.gz`),
  };
}

/** Runs the image's tests on what the build stage made. Otherwise they run on the source, which needs no build. */
function useImage(): void {
  const env = { ...process.env, DEPOSITO_TEST_BUILD_STAGE: buildStage };
  execFileSync(process.execPath, ["scripts/test.ts", "test/image/image.long.test.ts"], {
    cwd: root,
    env,
    stdio: "inherit",
  });
}

/** Checks that the archive is self-contained, by running it with only HOME set. */
async function useArchive(archive: string): Promise<void> {
  const home = join(folder, "home");
  mkdirSync(home);
  runOn()(home, "tar", "-xzf", archive);
  const command = join(home, basename(archive, ".tar.gz"), "deposito");
  const bare = { HOME: home, PATH: "" };
  const run = runIn(bare);
  const { stderr } = spawnSync(command, ["serve", "--help"], { env: bare, encoding: "utf8" });
  assertEqual(stderr, "", "the archive's Node accepts the V8 flags that a node sets");
  const bareServer = await startServer(command, bare);
  try {
    writeFileSync(join(home, "letter.txt"), letter);
    run(home, command, "put", "letter.txt");
    assertEqual(
      run(home, command, "cat", "letter.txt"),
      letter,
      `${basename(archive)} works without any other program`,
    );
  } finally {
    await stopServer(bareServer);
  }
}

/** Installs Node 24 and returns the folder of its binary. */
function installOlderNode(): string {
  const installDir = join(folder, "node-24");
  const { platform, arch } = process;
  mkdirSync(installDir);
  runOn()(
    installDir,
    "npm",
    "install",
    "--silent",
    `${platform === "linux" ? "node" : "node-bin"}-${platform}-${arch}@24`,
  );
  return join(installDir, "node_modules", ".bin");
}

/** Creates a user project with one package and the sample program, and compiles it in strict mode. */
function install(run: Run, project: string, name: string, archive: string): string {
  mkdirSync(project);
  writeFileSync(join(project, "package.json"), '{ "type": "module", "scripts": { "use": "node use.js" } }\n');
  writeFileSync(join(project, "use.ts"), programWith(name));
  run(project, "npm", "install", "--silent", archive);
  const options = ["--strict", "--module", "nodenext", "--target", "es2023", "--lib", "es2023,dom,dom.asynciterable"];
  run(project, join(root, "node_modules", ".bin", "tsc"), ...options, "use.ts");
  return project;
}

function runProgram(run: Run, project: string, credentials: string): string {
  return run(project, "env", `CLIENT=${credentials}`, "npm", "run", "--silent", "use").trimEnd().concat("\n");
}

/** Checks that the program bundles for a browser without importing any Node module. */
async function bundle(project: string): Promise<void> {
  const page = await rolldown({ input: join(project, "use.js"), platform: "browser", logLevel: "warn" });
  const { output } = await page.generate({ minify: true });
  const [{ code, imports }] = output;
  assertEqual(imports.join(), "", `it bundles for a browser, in ${Math.round(code.length / 1024)} KiB`);
}

/** Starts `deposito dev` with one node, and resolves once it is ready. */
async function startServer(command: string, env: NodeJS.ProcessEnv): Promise<ChildProcess> {
  let port = 15_001;
  const areFree = () => Promise.all([0, 100, 200].map((offset) => isPortFree("127.0.0.1", port + offset)));
  while ((await areFree()).includes(false)) port += 1;
  const args = ["dev", "--nodes", "1", "--base-port", String(port), "--data", mkdtempSync(join(folder, "data-"))];
  const child = spawn(command, args, { cwd: folder, env, stdio: ["ignore", "pipe", "inherit"] });
  let output = "";
  for await (const text of child.stdout.setEncoding("utf8").iterator({ destroyOnReturn: false })) {
    output += String(text);
    if (output.includes("Ctrl-C stops the cluster")) return child;
  }
  throw new Error(`deposito dev exited:\n${output}`);
}

async function stopServer(child: ChildProcess): Promise<void> {
  child.stdout?.resume();
  const exited = once(child, "exit");
  child.kill("SIGTERM");
  const [code] = (await exited) as [number | null];
  if (code !== 0) throw new Error(`deposito dev exited with ${code}`);
  print("the cluster shut down cleanly");
}

/** Runs programs with the Node in the folder `path`; by default, with the current Node. */
function runOn(path?: string): Run {
  return runIn(environment(path));
}

function runIn(env: NodeJS.ProcessEnv): Run {
  const options = { env, encoding: "utf8", maxBuffer: 2 ** 26 } as const;
  return (cwd, program, ...args) =>
    execFileSync(program, args, { ...options, cwd, stdio: ["ignore", "pipe", "inherit"] });
}

function environment(path = dirname(process.execPath)): NodeJS.ProcessEnv {
  return {
    ...process.env,
    DEPOSITO_PROFILES: join(folder, "profiles.json"),
    XDG_CACHE_HOME: join(folder, "cache"),
    PATH: [path, process.env["PATH"]].join(delimiter),
  };
}

function assertEqual(actual: string, expected: string, claim: string): void {
  if (actual !== expected)
    throw new Error(`check failed: ${claim}: expected ${expected.slice(0, 99)}, got ${actual.slice(0, 99)}`);
  print(claim);
}

function print(text: string): void {
  process.stdout.write(`✔ ${text}\n`);
}
