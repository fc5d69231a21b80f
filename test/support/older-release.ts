// Preloaded into a node: it supports only the last release's level, until a marker file next to its configuration says
// that it was upgraded.
import { existsSync } from "node:fs";
import { oldestServedLevel } from "../../node/catalog/model/level.ts";
import { systemEnvironment } from "../../node/startup/environment.ts";
import { upgradeMarkerFile } from "./upgrade-marker.ts";

const valueOf = (option: string) => process.argv[process.argv.indexOf(option) + 1] ?? "";

if (!existsSync(upgradeMarkerFile(valueOf("--config"), valueOf("--node"))))
  Object.assign(systemEnvironment, { level: oldestServedLevel });
