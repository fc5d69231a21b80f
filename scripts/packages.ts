/** Helpers around `npm pack`, shared by the release script and the packaging test. */

import { execFileSync } from "node:child_process";
import { rmSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";

/** Builds both npm packages, writes their tarballs into `outDir`, and returns the paths. */
export function packBoth(root: string, outDir: string): { readonly deposito: string; readonly client: string } {
  rmSync(join(root, "dist"), { recursive: true, force: true }); // npm must build from scratch, as it does for `npm install git+https://…`
  return { deposito: pack(root, outDir), client: pack(join(root, "dist", "deposito-client"), outDir) };
}

/** Writes the tarball of a folder into `outDir`, and returns its path. */
function pack(from: string, outDir: string): string {
  const output = run(outDir, "npm", "pack", "--silent", "--pack-destination", outDir, from).trim();
  return join(outDir, output.slice(output.lastIndexOf("\n") + 1));
}

/** Runs a program in `cwd` with the current Node first on the PATH, and returns its output. */
export function run(cwd: string, program: string, ...args: string[]): string {
  const env = { ...process.env, PATH: [dirname(process.execPath), process.env["PATH"]].join(delimiter) };
  return execFileSync(program, args, { cwd, env, encoding: "utf8", stdio: ["ignore", "pipe", "inherit"] });
}
