/** Loads the modules that a node imports when it gets its first remote. Reading them then would take real time. */

import { globSync } from "node:fs";

const nodeFolder = new URL("../../../node/", import.meta.url);
const folders = "{remote,maintenance/mirror,maintenance/remote,maintenance/remote-backup,service/remotes}";

for (const file of globSync(`${folders}/*.ts`, { cwd: nodeFolder })) await import(new URL(file, nodeFolder).href);
