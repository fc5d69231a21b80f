/** `npm run build`: writes dist/, the content of the npm packages: the library, the command and the console. */

import { spawnSync } from "node:child_process";
import { chmodSync, cpSync, readFileSync, rmSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { buildClient } from "./build-client.ts";
import { buildCommand } from "./build-command.ts";
import { buildConsole } from "./build-console.ts";
import { readOptions } from "./options.ts";

readOptions("npm run build: writes dist/, the content of the npm packages\n", {});
const root = fileURLToPath(new URL("..", import.meta.url));
const bin = `${root}dist/node/main.js`;

rmSync(`${root}dist`, { recursive: true, force: true });
const compiled = spawnSync(`${root}node_modules/.bin/tsc`, ["-p", "tsconfig.build.json"], {
  cwd: root,
  stdio: "inherit",
});
if (compiled.status !== 0) process.exit(compiled.status ?? 1);
await buildCommand(root);

if (!readFileSync(bin, "utf8").startsWith("#!/usr/bin/env node\n")) {
  process.stderr.write(`${bin} does not start with #!/usr/bin/env node, so it cannot be run as a command.\n`);
  process.exit(1);
}
chmodSync(bin, 0o755);

buildClient(root);
await buildConsole();
cpSync(`${root}console/page`, `${root}dist/console/page`, { recursive: true });
process.stdout.write("dist/ is built; try: node dist/node/main.js --help\n");
