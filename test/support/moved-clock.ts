// Loaded into a node before its own code: its clock shows as many days more as a file beside its configuration says when it starts.
import { existsSync, readFileSync } from "node:fs";
import { systemEnvironment } from "../../node/startup/environment.ts";

const file = `${process.argv[process.argv.indexOf("--config") + 1]}.days-ahead`;
const aheadMs = existsSync(file) ? 86_400_000 * Number(readFileSync(file, "utf8")) : 0;
const { clock } = systemEnvironment;

Object.assign(systemEnvironment, { clock: { ...clock, wallMs: () => clock.wallMs() + aheadMs } });
