/** Finds what a program could write against one build's declarations of the library, and cannot against another's. */

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { cpSync, globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import type { Build } from "../builds.ts";

/** The text of each declaration file by its path. `index.d.ts` is the entry. */
type Declarations = Readonly<Record<string, string>>;

const packages = join(import.meta.dirname, "../../../node_modules");
const compilerOptions = {
  target: "esnext",
  module: "preserve",
  types: ["node"],
  strict: true,
  exactOptionalPropertyTypes: true,
  skipLibCheck: true,
  noEmit: true,
  noErrorTruncation: true,
};

export function declarationsOf({ root }: Build): Declarations {
  const cwd = join(root, "dist", "client");
  return Object.fromEntries(
    globSync("**/*.d.ts", { cwd }).map((path) => [path, readFileSync(join(cwd, path), "utf8")]),
  );
}

export function libraryBreaks(old: Declarations, now: Declarations): readonly string[] {
  const kept = typeNamesIn(now);
  const names = typeNamesIn(old);
  const checks = [
    `Breaks<typeof Old, typeof Now, "received", "exports">`,
    ...names
      .filter((name) => kept.includes(name))
      .map((name) => {
        const type = name + typeArguments(old, name);
        return `Breaks<Old.${type}, Now.${type}, "named", "type ${name}">`;
      }),
  ];
  const program = [
    `import type * as Old from "./old/index.js";`,
    `import type * as Now from "./now/index.js";`,
    `import type { Breaks } from "./type-breaks.js";`,
    // The error spells out the union, unless it is empty.
    ...checks.map((check, index) => `export const check${index}: never[] = [] as \`<\${${check}}>\`[];`),
  ];
  const found = compilerErrors(program.join("\n"), { old, now }).flatMap((error) => {
    assert.match(error, /TS2322: Type '\(?["`]</);
    return Array.from(error.matchAll(/["`]<(.*?)>["`]/g), ([, sentence = ""]) => sentence);
  });
  return [...names.filter((name) => !kept.includes(name)).map((name) => `type ${name} is gone`), ...found];
}

/** The compiler can list the values of a module, but not its types. Their names begin with a capital. */
function typeNamesIn({ "index.d.ts": index = "" }: Declarations): readonly string[] {
  const listed =
    index
      .match(/^export (?:type )?\{.*?\}/gms)
      ?.join()
      .match(/\b[A-Z]\w*(?=\s*[,}])/g) ?? [];
  return [...listed, ...(index.match(/(?<=^export (?:type|interface) )\w+/gm) ?? [])];
}

function typeArguments(declarations: Declarations, name: string): string {
  const parameters = new RegExp(`export (?:type|interface) ${name}<(.*?)>`).exec(Object.values(declarations).join());
  return parameters?.[1] === undefined ? "" : `<${parameters[1].replaceAll(/[^,]+/g, "any")}>`;
}

function compilerErrors(program: string, libraries: Readonly<Record<string, Declarations>>): readonly string[] {
  const cwd = mkdtempSync(join(tmpdir(), "deposito-types-"));
  const write = (path: string, text: string) => {
    mkdirSync(dirname(join(cwd, path)), { recursive: true });
    writeFileSync(join(cwd, path), text);
  };
  try {
    // With a private member, a class would differ from every copy of itself.
    for (const [folder, files] of Object.entries(libraries))
      for (const [path, text] of Object.entries(files))
        write(join(folder, path), text.replaceAll(/^ *(?:#private|(?:private|protected) .*);$/gm, ""));
    write("program.ts", program);
    write("tsconfig.json", JSON.stringify({ compilerOptions, files: ["program.ts"] }));
    cpSync(join(import.meta.dirname, "type-breaks.ts"), join(cwd, "type-breaks.ts"));
    symlinkSync(packages, join(cwd, "node_modules"));
    const { status, stdout, stderr } = spawnSync(join(packages, ".bin", "tsc"), { cwd, encoding: "utf8" });
    const errors = stdout.match(/^\S.*/gm) ?? [];
    assert.ok(status === 0 || errors.length > 0, `tsc failed: ${stderr}`);
    return errors;
  } finally {
    rmSync(cwd, { recursive: true, force: true });
  }
}
