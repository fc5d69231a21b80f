import { type ChildProcess, execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, delimiter, dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { rolldown } from "rolldown";
import { isPortFree } from "../cli/local/cluster-file.ts";
import { architectures, makeArchive, processors } from "./archive.ts";
import { readOptions } from "./options.ts";
import { packBoth } from "./packages.ts";

// npm run packed: what users get. Both packages are built, packed and installed into empty folders, on this Node and on
// Node 20, and used there; so is the archive for this machine, without any other program. Needs the registry, for those
// Nodes and for the packages that ours depend on.

readOptions("npm run packed: installs the packages into empty folders, as users do, and uses them there\n", {});
const root = fileURLToPath(new URL("..", import.meta.url));
const folder = mkdtempSync(join(tmpdir(), "deposito-packed-"));
const letter = "a letter\n".repeat(100_000);

/** What a user writes. It says which Node runs it, too. */
const programWith = (library: string) => `
import { DepositoClient, type FileRecordJson } from "${library}";
declare const process: { env: { CLIENT: string }; version: string };
const client = new DepositoClient(JSON.parse(process.env.CLIENT));
const record: FileRecordJson = await client.stat("letter.txt");
console.log(process.version + (await (await client.get(record.name)).text()).trimEnd());
`;

/** Runs a program in a folder, and answers what it prints. */
type Run = (cwd: string, program: string, ...args: string[]) => string;

let server: ChildProcess | undefined;
try {
  const { deposito, client } = packBoth(root, folder);
  const currentNodeDir = dirname(process.execPath);
  for (const path of [installNode20(), currentNodeDir]) {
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

    const credentials = run(home, command, "profile", "show", "--secrets", "--json");
    const project = install(run, join(home, "project"), "deposito-client", client);
    assertEqual(
      runProgram(run, project, credentials),
      version + letter,
      `deposito-client works on Node ${version}, which stays the project's`,
    );
    const installed = readdirSync(join(project, "node_modules")).filter((name) => !name.startsWith("."));
    assertEqual(installed.join(" "), "@noble deposito-client", "it brings one package");
    if (path !== currentNodeDir) continue;
    const legacyOutput = runProgram(run, install(run, join(home, "former"), "deposito", deposito), credentials);
    assertEqual(legacyOutput.slice(-letter.length), letter, "programs can import the library from deposito, too");
    await bundle(project);
  }
  await useArchive(deposito);
} finally {
  if (server !== undefined) await stopServer(server);
  rmSync(folder, { recursive: true, force: true });
}

/** The archive finds all that it needs in itself: its environment is a home. */
async function useArchive(deposito: string): Promise<void> {
  const architecture = architectures.find((each) => processors[each] === process.arch);
  if (process.platform !== "linux" || architecture === undefined) return;
  const archive = makeArchive(root, deposito, architecture, folder);
  const home = join(folder, "home");
  mkdirSync(home);
  runOn()(home, "tar", "-xzf", archive);
  const command = join(home, basename(archive, ".tar.gz"), "deposito");
  const bare = { HOME: home, PATH: "" };
  const run = runIn(bare);
  const { stderr } = spawnSync(command, ["serve", "--help"], { env: bare, encoding: "utf8" });
  assertEqual(stderr, "", "the archive's Node knows the flags that a node gives to V8");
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

/** Answers the folder of its binary. */
function installNode20(): string {
  const installDir = join(folder, "node-20");
  const { platform, arch } = process;
  mkdirSync(installDir);
  runOn()(
    installDir,
    "npm",
    "install",
    "--silent",
    `${platform === "linux" ? "node" : "node-bin"}-${platform}-${arch}@20`,
  );
  return join(installDir, "node_modules", ".bin");
}

/** A project of a user with one package and one program, which is compiled with all checks. */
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

/** As a web page has it: without a module of Node. */
async function bundle(project: string): Promise<void> {
  const page = await rolldown({ input: join(project, "use.js"), platform: "browser", logLevel: "warn" });
  const { output } = await page.generate({ minify: true });
  const [{ code, imports }] = output;
  assertEqual(imports.join(), "", `a web page can have it, in ${Math.round(code.length / 1024)} KiB`);
}

/** `deposito dev` with one node, once it is up. */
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
  throw new Error(`deposito dev ended:\n${output}`);
}

async function stopServer(child: ChildProcess): Promise<void> {
  child.stdout?.resume();
  const exited = once(child, "exit");
  child.kill("SIGTERM");
  const [code] = (await exited) as [number | null];
  if (code !== 0) throw new Error(`deposito dev ended with ${code}`);
  print("the cluster ended in order");
}

/** `path` has the Node for it; if left out, the one that runs this. */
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
    throw new Error(`not so: ${claim}: ${actual.slice(0, 99)} instead of ${expected.slice(0, 99)}`);
  print(claim);
}

function print(text: string): void {
  process.stdout.write(`✔ ${text}\n`);
}
