/**
 * Builds dist/deposito-client/: the client library as a separate npm package, without the Node binary and the server's
 * dependencies. Part of `npm run build`.
 */

import { spawnSync } from "node:child_process";
import { copyFileSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";

/** @throws if the compiler reports an error. */
export function buildClient(root: string): void {
  const folder = join(root, "dist", "deposito-client");
  compile(root, ["-p", "client/tsconfig.json", "--rootDir", "client", "--outDir", folder]);
  // Clients need only the types of the schemas, not their code.
  for (const [name, types] of plainTypes(root)) {
    rmSync(join(folder, `${name}.js`), { force: true });
    writeFileSync(join(folder, `${name}.d.ts`), types);
  }

  const { version, license, dependencies } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));
  const description = {
    name: "deposito-client",
    version,
    description: "Deposits files in a deposito cluster, and operates it, from Node and from browsers.",
    license,
    type: "module",
    sideEffects: false,
    engines: { node: ">=26" },
    exports: { ".": { types: "./index.d.ts", default: "./index.js" }, "./package.json": "./package.json" },
    dependencies: { "@noble/hashes": dependencies["@noble/hashes"] },
  };
  writeFileSync(join(folder, "package.json"), `${JSON.stringify(description, null, 2)}\n`);
  copyFileSync(join(root, "LICENSE"), join(folder, "LICENSE"));
  const manual = readFileSync(join(root, "docs", "reference", "library.md"), "utf8");
  writeFileSync(join(folder, "README.md"), manual.replaceAll(/\[([^\]]+)\]\([^)]+\)/g, "$1")); // removes links, because the other pages are not in the package
}

const head = `type Plain<T> = T extends object ? { [Member in keyof T]: Plain<T[Member]> } & {} : T;
const plain = <T>() => null as unknown as { [Member in keyof T]: Plain<T[Member]> } & {};
`;

/**
 * Returns plain type declarations for each file that derives types from zod schemas, keyed by file name. Each type is
 * declared as a constant first, because the compiler writes out the types of constants in full.
 */
function plainTypes(root: string): ReadonlyMap<string, string> {
  const folder = join(root, "node_modules", ".cache", "client-types");
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(join(folder, "wire"), { recursive: true });
  writeFileSync(join(folder, "package.json"), '{ "type": "module" }\n');
  const names: string[] = [];
  for (const file of globSync(["*.ts", "wire/*.ts"], { cwd: join(root, "client") })) {
    const source = readFileSync(join(root, "client", file), "utf8");
    const constants = constantsOf(source);
    if (constants === "") continue;
    const from = relative(dirname(join(folder, file)), join(root, "client", file));
    names.push(file.slice(0, -".ts".length));
    writeFileSync(join(folder, file), `import type * as wire from "${from}";\n${head}${constants}`);
  }
  const settings = { extends: "../../../client/tsconfig.json", include: [], files: names.map((name) => `${name}.ts`) };
  writeFileSync(join(folder, "tsconfig.json"), JSON.stringify(settings));
  compile(root, ["-p", folder, "--rootDir", ".", "--emitDeclarationOnly", "--outDir", join(folder, "out")]);
  const written = join(folder, "out", "node_modules", ".cache", "client-types");
  return new Map(
    names.map((name) => {
      const types = readFileSync(join(written, `${name}.d.ts`), "utf8");
      return [name, types.replaceAll(/^export declare const (\w+): /gm, "export type $1 = ")];
    }),
  );
}

/** A constant for each type that the source derives from a schema. */
function constantsOf(source: string): string {
  const derived = source.matchAll(/^export type (\w+) = z\.(?:infer|input)<typeof (\w+)>;$/gm);
  const constants = Array.from(derived, ([, type = "", schema = ""]) => {
    const commented = new RegExp(`(/\\*\\*(?:[^*]|\\*(?!/))*\\*/\n)export const ${schema}\\b`);
    return `${commented.exec(source)?.[1] ?? ""}export const ${type} = plain<wire.${type}>();\n`;
  });
  return constants.join("");
}

function compile(root: string, args: readonly string[]): void {
  const options = ["--noEmit", "false", "--declaration", "--stripInternal"];
  const { status } = spawnSync(join(root, "node_modules", ".bin", "tsc"), [...args, ...options], {
    cwd: root,
    stdio: "inherit",
  });
  if (status !== 0) throw new Error(`tsc exited with ${status}`);
}
