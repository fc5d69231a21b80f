import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { closeSync, globSync, mkdirSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { describe, type TestContext, test } from "node:test";
import { buildConsole } from "../../scripts/build-console.ts";
import { hangTimeoutMs } from "../support/cluster-options.ts";
import { cancelCleanup, cleanUpOnExit } from "../support/exit-cleanup.ts";
import { freePortRange } from "../support/free-ports.ts";
import { listenOnFreePort } from "../support/listen-on-free-port.ts";
import { bundled } from "../support/node-bundle.ts";
import { temporaryFolder } from "../support/serve.ts";
import { type Page, pages } from "./pages.ts";

const root = join(import.meta.dirname, "../..");
const read = (file: string) => readFileSync(join(root, file), "utf8");
const files = ["README.md", ...globSync("docs/*.md", { cwd: root }).sort()];

const basicPrograms = ["cmp", "curl", "jq", "mkdir", "openssl", "rm", "sed", "sleep", "tar"];
/** The programs that a machine may lack, each with arguments that fail for another program of that name. */
const clients = { aws: ["--version"], mc: ["--json", "--version"], restic: ["version"] };

test("Manual: every block that pages.ts names exists once, and the tests that it names read the page", () => {
  for (const [file, { before, after, runBy = {}, cannotRun }] of Object.entries(pages)) {
    for (const start of Object.keys({ ...before, ...after, ...runBy, ...cannotRun }))
      assert.equal(blocksOf(file).filter((block) => block.startsWith(start)).length, 1, `${file}: ${start}`);
    for (const other of Object.values(runBy)) assert.ok(read(other).includes(file), `${other} does not read ${file}`);
  }
});

test("Manual: an example that names an address or a path without a stand-in is not run", () => {
  const run = (script: string) => () => withStandIns(script, "/home", 20_000, 20_100);
  assert.throws(run("curl https://new.example.org/"), /new\.example\.org/);
  assert.throws(run("deposito login 10.0.0.7"), /10\.0\.0\.7/);
  assert.throws(run("curl http://127.0.0.1:4001/v1"), /4001/);
  assert.throws(run("mkdir /etc/deposito"), /\/etc/);
});

describe("Manual: the shell examples of each page run in their order", { concurrency: 3 }, () => {
  for (const file of files) {
    const page = pages[file] ?? {};
    const blocks = blocksOf(file).filter((block) => entryFor(block, { ...page.runBy, ...page.cannotRun }) === "");
    if (blocks.length === 0) continue;
    test(file, async (t) => {
      const script = scriptOf(page, blocks);
      for (const [client, probe] of Object.entries(clients))
        if (new RegExp(`^${client} `, "m").test(script) && spawnSync(client, probe).status !== 0)
          return t.skip(`NOT RUN: ${client} is not installed`);
      // `npm start` would otherwise build the console, and be stopped in the middle.
      if (script.includes("npm start")) await buildConsole();
      const { code, output } = await runInNewHome(t, script);
      assert.equal(code, 0, output);
    });
  }
});

/** The commands of a page's shell blocks. In a block with prompts, the other lines are output. */
function blocksOf(file: string): string[] {
  return [...read(file).matchAll(/^( *)```(?:sh|bash|shell|console)\n(.*?)^\1```/gms)].map(
    ([, indent = "", text = ""]) => {
      const lines = text.split("\n").map((line) => line.slice(indent.length));
      const prompted = lines.filter((line) => line.startsWith("$ ")).map((line) => line.slice(2));
      return (prompted.length > 0 ? prompted : lines).join("\n");
    },
  );
}

function entryFor(block: string, entries: Readonly<Record<string, string>> = {}): string {
  return Object.entries(entries).find(([start]) => block.startsWith(start))?.[1] ?? "";
}

function scriptOf({ startsServer, placeholders = {}, before, after }: Page, blocks: readonly string[]): string {
  const steps = blocks.flatMap((block) => {
    let commands = block.replaceAll(/(^| )# .*/gm, "");
    for (const [name, value] of Object.entries(placeholders)) commands = commands.replaceAll(name, () => value);
    // `set -e` overlooks a failure on the left of `&&`.
    return [entryFor(block, before), commands.replaceAll(" && ", "; "), entryFor(block, after)];
  });
  return [startsServer ? "" : "deposito server /data", ...steps].join("\n");
}

/** Replaces the manual's ports, paths, hosts and credentials. @throws if one is left that the test does not own. */
function withStandIns(script: string, home: string, firstPort: number, webhookPort: number): string {
  const here = script
    .replaceAll("AWS_ACCESS_KEY_ID=…", () => "AWS_ACCESS_KEY_ID=$DEPOSITO_ROOT_USER")
    .replaceAll("AWS_SECRET_ACCESS_KEY=…", () => 'AWS_SECRET_ACCESS_KEY="$DEPOSITO_ROOT_PASSWORD"')
    .replaceAll("https://s3.example.com", () => "http://127.0.0.1:$(port 1 0)")
    .replaceAll("https://thumbs.example.org", `http://127.0.0.1:${webhookPort}`)
    .replaceAll(/(?<=127\.0\.0\.1:)900([01])\b/g, (_, last) => String(firstPort + Number(last)))
    .replaceAll(/(?<=[ =])(?=\/(data|mnt)\b)/g, home);
  const ownAddress = new RegExp(
    `^https?://127\\.0\\.0\\.1:(${firstPort}|${firstPort + 1}|${webhookPort}|\\$\\(port)\\b`,
  );
  const foreign = [
    ...(here.match(/https?:\/\/\S+/g) ?? []).filter((url) => !ownAddress.test(url)),
    ...(here.match(/\b(?!127\.)\d+\.\d+\.\d+\.\S+/g) ?? []),
    ...(here.match(/(?<=[\s='"<>])\/\w\S*/g) ?? []).filter((path) => !path.startsWith(`${home}/`)),
  ];
  assert.deepEqual(foreign, [], `these need a stand-in: ${foreign.join(" ")}`);
  return here;
}

/** Runs the script, and then ends the servers that it has started. The output includes their logs. */
async function runInNewHome(t: TestContext, script: string): Promise<{ code: unknown; output: string }> {
  const home = temporaryFolder(t);
  mkdirSync(join(home, "mnt"));
  writeFileSync(join(home, ".curlrc"), "fail\n");
  const firstPort = await freePortRange(32);
  const webhookPort = await listenOnFreePort(
    createServer((request, response) => request.resume().on("end", () => response.end())),
  );
  const commands = withStandIns(script, home, firstPort, webhookPort);
  const env = {
    HOME: home,
    NODE: process.execPath,
    MAIN: bundled("main"),
    REPOSITORY: root,
    PROGRAMS: [...basicPrograms, ...Object.keys(clients)].join(" "),
    REAL_PATH: process.env["PATH"],
    FIRST_PORT: String(firstPort),
    DEPOSITO_ROOT_USER: "admin",
    DEPOSITO_ROOT_PASSWORD: "a long password",
    // Otherwise a command would look among all servers of this account.
    DEPOSITO_SERVER_DIR: join(home, "data"),
    AWS_EC2_METADATA_DISABLED: "true",
    MC_UPDATE: "off",
  };
  const log = openSync(join(home, "shell.log"), "a");
  const shell = spawn("/bin/bash", ["-c", `${read("test/manual/shell.bash")}\nset -v\n${commands}`], {
    cwd: home,
    env,
    stdio: ["ignore", log, log],
    detached: true,
    timeout: hangTimeoutMs,
  });
  closeSync(log);
  const group = {
    killAll: () => void spawnSync("/bin/bash", ["-c", `kill -KILL -- -${shell.pid}`]),
    removeFolder: () => rmSync(home, { recursive: true, force: true }),
  };
  cleanUpOnExit(group);
  const [code] = await once(shell, "exit");
  group.killAll();
  cancelCleanup(group);
  const logs = globSync("*.log", { cwd: home }).sort();
  return { code, output: logs.map((name) => `${name}:\n${readFileSync(join(home, name), "utf8")}`).join("\n") };
}
