/** Isolates tests from the profiles and local clusters of the user who runs them. */

import { mkdtempSync, realpathSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** Points the XDG directories of this process and its children at a temporary folder, and returns that folder. */
export function useTemporaryHome(): string {
  // On macOS the temporary folder lies behind a symbolic link, and tests compare its paths with resolved ones.
  process.env["TMPDIR"] = realpathSync(tmpdir());
  const folder = mkdtempSync(join(tmpdir(), "deposito-home-"));
  process.env["XDG_CONFIG_HOME"] = join(folder, "config");
  process.env["XDG_DATA_HOME"] = join(folder, "data");
  // A command without a login must not find a server that the tests did not start.
  process.env["DEPOSITO_SERVER_DIR"] = "";
  process.on("exit", () => rmSync(folder, { recursive: true, force: true }));
  return folder;
}
