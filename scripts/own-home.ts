import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** Gives the commands that are started from here profiles and clusters of their own, so that those of whoever starts them stay out of it. */
export function useTemporaryHome(): void {
  const folder = mkdtempSync(join(tmpdir(), "deposito-home-"));
  process.env["XDG_CONFIG_HOME"] = join(folder, "config");
  process.env["XDG_DATA_HOME"] = join(folder, "data");
  process.on("exit", () => rmSync(folder, { recursive: true, force: true }));
}
