// Preloaded into a node: sets its wall clock ahead by the number of days in a file next to its configuration, read at
// startup.
import { existsSync, readFileSync } from "node:fs";
import { systemEnvironment } from "../../node/startup/environment.ts";

const file = `${process.argv[process.argv.indexOf("--config") + 1]}.days-ahead`;
const aheadMs = existsSync(file) ? 86_400_000 * Number(readFileSync(file, "utf8")) : 0;
const { clock } = systemEnvironment;

Object.assign(systemEnvironment, { clock: { ...clock, wallMs: () => clock.wallMs() + aheadMs } });
