/** Runs a manual's commands so that they reach only the test's own folders and ports. */

import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { closeSync, globSync, mkdirSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { hangTimeoutMs } from "../support/cluster-options.ts";
import { cancelCleanup, cleanUpOnExit } from "../support/exit-cleanup.ts";
import { freePortRange } from "../support/free-ports.ts";
import { listenOnFreePort } from "../support/listen-on-free-port.ts";
import { temporaryFolder } from "../support/serve.ts";

const prelude = readFileSync(join(import.meta.dirname, "shell.bash"), "utf8");
const basicPrograms = [
  "cat",
  "cmp",
  "cp",
  "curl",
  "date",
  "grep",
  "id",
  "jq",
  "mkdir",
  "mv",
  "openssl",
  "rm",
  "sed",
  "sleep",
  "tar",
];
/** The programs that a machine may lack, each with arguments that fail for another program of that name. */
const clients = {
  aws: ["--version"],
  mc: ["--json", "--version"],
  minio: ["--version"],
  nginx: ["-v"],
  rclone: ["version"],
  restic: ["version"],
};

/** A program that the script needs and this machine lacks. */
export function findMissingClient(script: string): string | undefined {
  return Object.entries(clients).find(
    ([client, probe]) => new RegExp(`^( *run_)?${client} `, "m").test(script) && spawnSync(client, probe).status !== 0,
  )?.[0];
}

/** Replaces the manual's ports, paths, hosts and credentials. @throws if one is left that the test does not own. */
export function withStandIns(script: string, home: string, firstPort: number, webhookPort: number): string {
  const here = script
    .replaceAll("AWS_ACCESS_KEY_ID=…", () => "AWS_ACCESS_KEY_ID=$DEPOSITO_ROOT_USER")
    .replaceAll("AWS_SECRET_ACCESS_KEY=…", () => 'AWS_SECRET_ACCESS_KEY="$DEPOSITO_ROOT_PASSWORD"')
    .replaceAll("https://s3.example.com", () => "http://127.0.0.1:$(port 1 0)")
    .replaceAll("https://thumbs.example.org", `http://127.0.0.1:${webhookPort}`)
    .replaceAll("https://ntfy.sh", `ntfy+http://127.0.0.1:${webhookPort}`)
    .replaceAll("https://hc-ping.com", `http://127.0.0.1:${webhookPort}`)
    .replaceAll(/(?<=127\.0\.0\.1:)900([01])\b/g, (_, last) => String(firstPort + Number(last)))
    .replaceAll(/(?<=[ =])(?=\/(data|mnt)\b)/g, home);
  const ownAddress = new RegExp(
    `^https?://(127\\.0\\.0\\.1|localhost):(${firstPort}|${firstPort + 1}|${webhookPort}|\\$\\(port)\\b`,
  );
  const foreign = [
    // An nginx variable names an `upstream`, whose addresses are checked like any other.
    ...(here.match(/(?!(?<=proxy_pass )http:\/\/\$)https?:\/\/\S+/g) ?? []).filter((url) => !ownAddress.test(url)),
    ...(here.match(/\b(?!127\.)\d+\.\d+\.\d+\.\S+/g) ?? []),
    ...(here.match(/(?<=[\s='"<>])\/\w\S*/g) ?? []).filter((path) => !path.startsWith(`${home}/`)),
  ];
  assert.deepEqual(foreign, [], `these need a stand-in: ${foreign.join(" ")}`);
  // A configuration file expands nothing.
  return here.replaceAll(/\$\(port (\d) (\d)\)/g, (_, machine, each) => String(firstPort + 8 * machine + Number(each)));
}

/** Runs the script with `main` as `deposito`, and then ends its servers. The output includes their logs. */
export async function runInNewHome(
  t: TestContext,
  script: string,
  main: string,
): Promise<{ code: unknown; output: string; home: string }> {
  const home = temporaryFolder(t);
  mkdirSync(join(home, "mnt"));
  writeFileSync(join(home, ".curlrc"), "fail\n");
  const firstPort = await freePortRange(40);
  const webhookPort = await listenOnFreePort(
    createServer((request, response) => request.resume().on("end", () => response.end())),
  );
  const commands = withStandIns(script, home, firstPort, webhookPort);
  const env = {
    HOME: home,
    NODE: process.execPath,
    MAIN: main,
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
  const shell = spawn("/bin/bash", ["-c", `${prelude}\nset -v\n${commands}`], {
    cwd: home,
    env,
    stdio: ["ignore", log, log],
    detached: true,
    // A page may start several clusters, one after the other.
    timeout: 3 * hangTimeoutMs,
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
  return { code, home, output: logs.map((name) => `${name}:\n${readFileSync(join(home, name), "utf8")}`).join("\n") };
}
