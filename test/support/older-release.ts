// Loaded into a node before its own code: it follows the rules of the first release only, until a file beside its
// configuration says that another one was installed.
import { existsSync } from "node:fs";
import { firstLevel } from "../../node/catalog/model/level.ts";
import { systemEnvironment } from "../../node/startup/environment.ts";
import { upgradeMarkerFile } from "./upgrade-marker.ts";

const valueOf = (option: string) => process.argv[process.argv.indexOf(option) + 1] ?? "";

if (!existsSync(upgradeMarkerFile(valueOf("--config"), valueOf("--node"))))
  Object.assign(systemEnvironment, { level: firstLevel });
