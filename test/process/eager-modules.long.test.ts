import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { test } from "node:test";
import { promisify } from "node:util";

/** The URLs of all modules that a new process loads to import these files. */
async function loadedBy(...files: readonly string[]): Promise<readonly string[]> {
  const urls = files.map((file) => new URL(`../../${file}`, import.meta.url).href);
  const program = `
    import { registerHooks } from "node:module";
    registerHooks({ load(url, context, next) { console.log(url); return next(url, context); } });
    for (const url of ${JSON.stringify(urls)}) await import(url);
  `;
  const { stdout } = await promisify(execFile)(process.execPath, ["--input-type=module", "--eval", program]);
  return stdout.split("\n");
}

test("Idle memory: a server loads neither the remotes' client and jobs nor rarely used packages in advance", async () => {
  const loaded = await loadedBy("cli/node/commands.ts", "node/startup/environment.ts", "node/server/run-server.ts");

  assert.ok(loaded.some((url) => url.endsWith("/node/node.ts")));
  const lazy = /\/(remote\/(s3\/|open-remote|run-jobs)|node_modules\/(saxes|express-rate-limit|@fastify\/busboy)\/)/;
  assert.deepEqual(
    loaded.filter((url) => lazy.test(url)),
    [],
  );
});

test("Idle memory: healthcheck and the supervisor of several disks load neither the node nor LevelDB", async () => {
  const files = ["healthcheck", "start-server", "disks/supervisor"].map((name) => `node/server/${name}.ts`);
  const loaded = await loadedBy("cli/node/commands.ts", ...files);

  assert.ok(loaded.some((url) => url.endsWith("/node/server/server.ts")));
  assert.deepEqual(
    loaded.filter((url) => /\/node\/node\.ts$|\/node_modules\/(classic-)?level\//.test(url)),
    [],
  );
});

test("Health checks: healthcheck and mc ready load no package, and none of Node's costly modules", async () => {
  const loaded = await loadedBy(
    "cli/node/healthcheck.ts",
    "cli/mc/run.ts",
    "cli/mc/requests.ts",
    "node/server/root/command-user.ts",
    "node/server/root/become-user.ts",
  );

  assert.ok(loaded.some((url) => url.endsWith("/node/server/healthcheck.ts")));
  assert.deepEqual(
    loaded.filter((url) => /\/node_modules\/|^node:(?:https?|crypto|child_process)$/.test(url)),
    [],
  );
});
