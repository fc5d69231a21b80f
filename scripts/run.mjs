/**
 * The launcher of every npm script. `node scripts/run.mjs start …` installs the packages if needed, finds the pinned
 * Node, and runs scripts/start.ts with it. It is plain JavaScript so that an older Node can run it.
 */

import { spawn, spawnSync } from "node:child_process";
import { existsSync, realpathSync } from "node:fs";
import { dirname, join } from "node:path";
import process from "node:process";
import { fileURLToPath, pathToFileURL } from "node:url";
import { installIfNeeded } from "./install.mjs";

const oldestNode = 26;

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const [script = "", ...args] = process.argv.slice(2);
const file = join(root, script.includes("/") ? script : `scripts/${script}.ts`);

await runWith(await prepare());

/** Returns the Node binary for the script. If a prerequisite is missing, prints a plain message and exits. */
async function prepare() {
  try {
    if (!existsSync(file)) throw new Error(`${file} does not exist.`);
    await installIfNeeded(root);
    return chooseNode();
  } catch (error) {
    process.stderr.write(`${error.message}\n`);
    process.exit(1);
  }
}

/** Prefers the Node in node_modules, and falls back to the current Node if that is new enough. */
function chooseNode() {
  const own = join(root, "node_modules", ".bin", "node");
  const tried = existsSync(own) ? spawnSync(own, ["--version"], { encoding: "utf8" }) : undefined;
  if (tried?.status === 0) return own;
  if (majorOf(process.version) >= oldestNode) return process.execPath;
  if (tried !== undefined)
    throw new Error(`The Node that came with the packages does not run here: ${tried.stderr || tried.error?.message}`);
  throw new Error(
    `Node ${oldestNode} or newer is needed; this machine runs ${process.version}, and no package with a newer one exists ` +
      `for ${process.platform} on ${process.arch}.\nInstall it from https://nodejs.org and run the command again.`,
  );
}

async function runWith(node) {
  if (realpathSync(node) === realpathSync(process.execPath)) {
    process.argv = [process.execPath, file, ...args];
    await import(pathToFileURL(file).href);
    return;
  }
  // Registered first, because a signal just after the spawn would otherwise leave the child running.
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(signal, () => child.kill(signal));
  const child = spawn(node, [file, ...args], {
    stdio: "inherit",
    env: { ...process.env, PATH: `${join(root, "node_modules", ".bin")}:${process.env.PATH ?? ""}` },
  });
  process.exitCode = await new Promise((resolve, reject) => {
    child.on("error", reject);
    child.on("exit", (code) => resolve(code ?? 1));
  });
}

function majorOf(version) {
  return Number(version.slice(1).split(".")[0]);
}
