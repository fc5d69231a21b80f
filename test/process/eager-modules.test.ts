import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { test } from "node:test";
import { promisify } from "node:util";

test("Idle memory: a server loads neither the remotes' client and jobs nor rarely used packages in advance", async () => {
  const program = `
    import { registerHooks } from "node:module";
    registerHooks({ load(url, context, next) { console.log(url); return next(url, context); } });
    await import(${JSON.stringify(new URL("../../node/startup/environment.ts", import.meta.url).href)});
    await import(${JSON.stringify(new URL("../../node/server/run-server.ts", import.meta.url).href)});
  `;
  const { stdout } = await promisify(execFile)(process.execPath, ["--input-type=module", "--eval", program]);

  const loaded = stdout.split("\n");
  assert.ok(loaded.some((url) => url.endsWith("/node/node.ts")));
  const lazy = /\/(remote\/(s3\/|open-remote|run-jobs)|node_modules\/(saxes|express-rate-limit|@fastify\/busboy)\/)/;
  assert.deepEqual(
    loaded.filter((url) => lazy.test(url)),
    [],
  );
});
