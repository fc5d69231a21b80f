import { execFileSync } from "node:child_process";
import { rmSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";

/** Builds both npm packages, and writes them as files into a folder. */
export function packBoth(root: string, outDir: string): { readonly deposito: string; readonly client: string } {
  rmSync(join(root, "dist"), { recursive: true, force: true }); // npm builds what it packs, also for `npm install git+https://…`
  return { deposito: pack(root, outDir), client: pack(join(root, "dist", "deposito-client"), outDir) };
}

/** Writes a package, of a folder or of the registry, as a file into a folder, and answers its path. */
export function pack(from: string, outDir: string): string {
  const output = run(outDir, "npm", "pack", "--silent", "--pack-destination", outDir, from).trim();
  return join(outDir, output.slice(output.lastIndexOf("\n") + 1));
}

/** Runs a program in a folder, on the Node that runs this, and answers what it prints. */
export function run(cwd: string, program: string, ...args: string[]): string {
  const env = { ...process.env, PATH: [dirname(process.execPath), process.env["PATH"]].join(delimiter) };
  return execFileSync(program, args, { cwd, env, encoding: "utf8", stdio: ["ignore", "pipe", "inherit"] });
}
