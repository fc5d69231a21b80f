/**
 * Runs `npm ci` if node_modules does not match package-lock.json; run.mjs calls this before every script. It is plain
 * JavaScript because it runs on the machine's Node, before the pinned one is installed.
 */

import { spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import process from "node:process";

const maxOutput = 20_000;
const endSignals = ["SIGHUP", "SIGINT", "SIGTERM"];

/**
 * npm passes its settings on to scripts, so `npm ci` inherits those of `npm install --global --omit=dev`, for example.
 * These options override the settings for what is installed and where. Those for registry, proxy and cache still apply.
 */
const completeLocalInstall = [
  "--global=false",
  "--location=project",
  "--include=dev",
  "--include=optional",
  "--include=peer",
  "--dry-run=false",
  "--package-lock-only=false",
  "--bin-links=true",
  "--install-strategy=hoisted",
  `--os=${process.platform}`,
  `--cpu=${process.arch}`,
];
const briefOutput = ["--no-audit", "--no-fund", "--loglevel=error"];

/** Runs `npm ci` unless node_modules already matches package-lock.json. */
export async function installIfNeeded(root) {
  if (isInstalled(root)) return;
  process.stderr.write("Installing the packages that package-lock.json names (npm ci), once …\n");
  const startedAt = Date.now();
  const stopProgress = showProgress(startedAt);
  const { code, output } = await runNpmCi(root);
  stopProgress();
  if (code !== 0) throw new Error(explainFailure(code, output));
  if (!isInstalled(root)) throw new Error("npm ci succeeded, but node_modules does not match package-lock.json.");
  process.stderr.write(`Installed in ${seconds(startedAt)} s.\n`);
}

/** Whether node_modules has every package of the lock file in the locked version. Optional packages may be absent. */
function isInstalled(root) {
  const wanted = packagesOf(join(root, "package-lock.json"));
  const held = packagesOf(join(root, "node_modules", ".package-lock.json"));
  if (wanted === undefined) throw new Error(`${join(root, "package-lock.json")} is missing or damaged.`);
  if (held === undefined) return false;
  return Object.entries(wanted).every(([path, entry]) => {
    if (path === "") return true;
    const found = held[path];
    if (found === undefined) return entry.optional === true;
    return found.version === entry.version && found.integrity === entry.integrity;
  });
}

function packagesOf(file) {
  try {
    return JSON.parse(readFileSync(file, "utf8")).packages;
  } catch {
    return undefined; // the file is missing, or an installation was interrupted: the caller installs
  }
}

/** Has no time limit, because a slow line may need any time. npm itself gives up on a stalled download (`fetch-timeout`). */
function runNpmCi(root) {
  return new Promise((resolve) => {
    // After a gentler signal npm may keep running for minutes, and collide with the next start. That start replaces any
    // partial installation.
    const end = (_signal, number) => {
      npm.on("exit", () => process.exit(128 + number));
      npm.kill("SIGKILL");
    };
    // Registered first, because a signal just after the spawn would otherwise leave npm running.
    for (const signal of endSignals) process.once(signal, end);
    const npm = spawn("npm", ["ci", ...completeLocalInstall, ...briefOutput, "--fetch-retries=1"], {
      cwd: root,
      // npm must not run on the Node binary in node_modules that it is about to replace. Running from source needs no
      // build. Only a global installation accepts `--allow-scripts`.
      env: { ...process.env, PATH: pathWithoutModules(), DEPOSITO_PREPARE: "off", npm_config_allow_scripts: undefined },
      stdio: ["ignore", "pipe", "pipe"],
    });
    let output = "";
    const collect = (chunk) => {
      if (output.length < maxOutput) output += chunk;
    };
    npm.stdout.on("data", collect);
    npm.stderr.on("data", collect);
    const finish = (result) => {
      for (const signal of endSignals) process.off(signal, end); // from here on, signals belong to the script that runs next
      resolve(result);
    };
    npm.on("error", (error) => finish({ code: 127, output: error.message }));
    npm.on("close", (code) => finish({ code: code ?? 1, output }));
  });
}

function pathWithoutModules() {
  const parts = (process.env.PATH ?? "").split(delimiter);
  return parts.filter((part) => !part.endsWith(join("node_modules", ".bin"))).join(delimiter);
}

function showProgress(startedAt) {
  const isTerminal = process.stderr.isTTY === true;
  const timer = setInterval(
    () => process.stderr.write(isTerminal ? `\r  ${seconds(startedAt)} s ` : `  ${seconds(startedAt)} s …\n`),
    isTerminal ? 1000 : 10_000,
  );
  return () => {
    clearInterval(timer);
    if (isTerminal) process.stderr.write("\r            \r");
  };
}

function seconds(startedAt) {
  return Math.round((Date.now() - startedAt) / 1000);
}

function explainFailure(code, output) {
  const isOffline =
    /ENOTFOUND|EAI_AGAIN|ECONNREFUSED|ETIMEDOUT|ENETUNREACH|ECONNRESET|network timeout|E[A-Z]+TIMEOUT/.test(output);
  const advice =
    code === 127
      ? "npm was not found: install Node from https://nodejs.org, which brings npm, and run the command again."
      : isOffline
        ? "The package registry could not be reached. Check the network or `npm config get registry`, and run the command again."
        : "Run `npm ci` yourself to see the full output.";
  return `The packages could not be installed (npm ci exited with ${code}).\n\n${whatNpmSaid(output)}\n\n${advice}`;
}

/** The first lines of npm's output, without the usage text that npm appends to some errors. */
function whatNpmSaid(output) {
  const [words = ""] = output.split(/npm error\s+Clean install a project/);
  const lines = words.trimEnd().split("\n");
  return lines.slice(0, 20).join("\n") + (lines.length > 20 ? `\n… and ${lines.length - 20} lines more` : "");
}
