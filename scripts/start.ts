/** `npm start`: runs a local cluster from source in the foreground. */

import { fileURLToPath } from "node:url";
import { planCluster } from "../cli/local/cluster-file.ts";
import { isExpectedError, runInForeground } from "../cli/local/foreground.ts";
import { firstStepsText } from "../cli/local/startup-text.ts";
import { integerOption, readOptions } from "./options.ts";

const usage = `npm start [-- --nodes N] [--data DIR] [--base-port P]

Starts the cluster of cluster-config/three-nodes.json, or another one on this machine:
  --nodes N        number of nodes, 1 to 64
  --data DIR       data folder (default: data/N-nodes-at-P)
  --base-port P    first API port (default: 4001); peer ports start at P + 100,
                   S3 ports at P + 200
`;
const root = fileURLToPath(new URL("..", import.meta.url));

const { values } = readOptions(usage, {
  options: { nodes: { type: "string" }, data: { type: "string" }, "base-port": { type: "string" } },
});
const options = {
  nodes: integerOption(usage, "nodes", values.nodes, { from: 1, to: 64 }),
  data: values.data,
  basePort: integerOption(usage, "base-port", values["base-port"], { from: 1, to: 65_300 }),
};

async function main(): Promise<number> {
  // Build the console while the nodes start. They do not wait for it, and serve the page as soon as it exists.
  import("./build-console.ts")
    .then(({ buildConsole }) => buildConsole())
    .catch((error: unknown) => process.stderr.write(`The console could not be built: ${String(error)}\n`));
  return await runInForeground({
    plan: planCluster(root, options),
    label: "npm start",
    alternativeCommand: "npm start -- --base-port 5001",
    node: "node_modules/.bin/node",
    firstSteps: firstStepsText,
  });
}

try {
  process.exit(await main());
} catch (error) {
  process.stderr.write(`${isExpectedError(error) ? error.message : (error as Error).stack}\n`);
  process.exit(1);
}
