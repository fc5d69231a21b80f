/** A child process that opens the data directory in its first argument, prints the result, and runs until killed. */

import { DepositoError } from "../../node/base/errors.ts";
import { openDirectory } from "./support.ts";

const path = process.argv[2] ?? "";
try {
  await openDirectory(path);
  process.stdout.write("opened\n");
} catch (error) {
  process.stdout.write(`${error instanceof DepositoError ? error.code : String(error)}\n`);
}
setInterval(() => undefined, 1000);
