/**
 * Bundles the `deposito` command, server included, into dist/. Part of `npm run build`.
 *
 * Node keeps the text and a record of every module in memory, so one file for each source file would cost an idle node
 * 10 MiB more and double its start time. Dependencies stay in node_modules, where they can be audited and updated.
 */

import { readFileSync } from "node:fs";
import { isBuiltin } from "node:module";
import { dirname, isAbsolute, join, matchesGlob, relative } from "node:path";
import { build, type ChunkingContext, type Plugin } from "rolldown";

/** The files that are started as a process or a thread. They keep their paths. */
const entries = ["node/main", "node/base/hash/hash-thread-worker", "cli/download/write-thread-worker"];
/**
 * The only dependencies that are bundled. Importing zod also loads its messages in 50 languages. Every command needs the
 * other two, whose twelve files and imports of Node's modules would add a tenth to its start.
 */
const bundledPackages = ["zod", "commander", "@noble/hashes"];

/** Shortens local names only. Stack traces keep the names of functions, and lines stay short enough to print. */
const minify = { compress: false, mangle: { toplevel: false }, codegen: { removeWhitespace: false } };

/** Loading a file costs more than these small modules do, which a health check and most other commands need. */
const basics = [
  "node/base/{addresses,errors,json}",
  "node/base/outbound/address-timeout",
  "node/config/settings-file",
  "node/process/exit-codes",
  "node/server/{refusal,running-nodes,directory/server-layout}",
  "cli/{errors/describe-error,output/closed-pipes,output/terminal-text,profile/app-folders,profile/private-file}",
];

const otherPrograms = ["cli/node/commands", "cli/node/healthcheck", "cli/mc/run", "cli/download/write-thread-worker"];

/** An older Node loads these to switch to the package's own. Their files must have nothing else, and nothing new. */
const isForOlderNode = (id: string) => /\/node\/process\/(?:reexec|exit-signals)\.ts$/.test(id);

export async function buildCommand(root: string): Promise<void> {
  const dist = join(root, "dist");
  const isBasic = (id: string) => basics.some((pattern) => matchesGlob(relative(root, id), `${pattern}.ts`));
  const codeSplitting = {
    groups: [
      { name: "basics", test: isBasic },
      { name: commandChunks(root), debugName: "command", includeDependenciesRecursively: false },
    ],
  };
  const isBundled = (id: string) => bundledPackages.some((name) => `${id}/`.startsWith(`${name}/`));
  await build({
    input: Object.fromEntries(entries.map((entry) => [entry, join(root, `${entry}.ts`)])),
    platform: "node",
    preserveEntrySignatures: "allow-extension",
    external: (id) => isBuiltin(id) || !(id.startsWith(".") || isAbsolute(id) || isBundled(id)),
    plugins: [keepModulePaths(root), getBuiltins, escapeNonAscii, addLicenses(root)],
    output: { dir: dist, chunkFileNames: "chunks/[name]-[hash].js", comments: false, minify, codeSplitting },
  });
}

/**
 * Joins the modules that every client command loads into a few files instead of dozens. Modules share a file if the same
 * other programs need them too, so that a node or a health check loads none of the client's code.
 */
function commandChunks(root: string): (id: string, context: ChunkingContext) => string | undefined {
  const loaded = new Map<string, ReadonlySet<string>>();
  return (id, context) => {
    const isLoadedBy = (file: string) => loaded.getOrInsertComputed(file, () => importsOf(root, file, context)).has(id);
    if (isForOlderNode(id)) return undefined;
    if (isLoadedBy("cli/program")) return "program";
    if (!isLoadedBy("cli/cluster-command")) return undefined;
    return `session-${otherPrograms.map((file) => Number(isLoadedBy(file))).join("")}`;
  };
}

/** The module, and all that it imports directly or indirectly. Of lazy imports, only those of a running node count. */
function importsOf(root: string, file: string, context: ChunkingContext): ReadonlySet<string> {
  const ids = new Set([join(root, `${file}.ts`)]);
  const isOfNode = (id: string) =>
    id.startsWith(join(root, "node/")) && !id.startsWith(join(root, "node/minio-import/"));
  for (const id of ids) {
    const { importedIds = [], dynamicallyImportedIds = [] } = context.getModuleInfo(id) ?? {};
    for (const next of [...importedIds, ...dynamicallyImportedIds.filter(isOfNode)]) ids.add(next);
  }
  return ids;
}

/** Gives each module the `import.meta` that it would have in its own file, since modules find other files by it. */
function keepModulePaths(root: string): Plugin {
  return {
    name: "keep-module-paths",
    transform(code, id) {
      const path = relative(root, id).replace(/\.ts$/, ".js");
      if (path.includes("node_modules") || !code.includes("import.meta.")) return undefined;
      const url = `new URL("<dist>/${path}", import.meta.url)`;
      const folder = `process.getBuiltinModule("node:url").fileURLToPath(new URL(".", ${url}))`;
      return code.replaceAll(/import\.meta\.(\w+)/g, (_, field: string) => {
        if (field === "url") return `${url}.href`;
        return field === "dirname" ? folder : this.error(`import.meta.${field} is not supported in the bundle`);
      });
    },
    renderChunk: (code, { fileName }) => code.replaceAll("<dist>", relative(dirname(fileName), ".")),
  };
}

/** An import of one of Node's modules runs all its lazy getters, and so loads worker threads, `fetch` and more. */
const getBuiltins: Plugin = {
  name: "get-builtins",
  renderChunk: (code, { moduleIds }) =>
    moduleIds.some(isForOlderNode)
      ? code
      : code.replaceAll(
          /^import (\{[^}]*\}|[\w$]+) from ("node:[\w/]+");$/gm,
          (_, names: string, id: string) =>
            `const ${names.replaceAll(" as ", ": ")} = globalThis.process.getBuiltinModule(${id});`,
        ),
};

/** V8 stores a text with two bytes per character if one character needs them. */
const escapeNonAscii: Plugin = {
  name: "escape-non-ascii",
  generateBundle(_, files) {
    const escaped = (unit: string) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`;
    for (const file of Object.values(files))
      if (file.type === "chunk") file.code = file.code.replaceAll(/[\u0080-\uffff]/g, escaped);
  },
};

function addLicenses(root: string): Plugin {
  return {
    name: "add-licenses",
    generateBundle() {
      for (const name of bundledPackages) {
        const source = readFileSync(join(root, "node_modules", name, "LICENSE"));
        this.emitFile({ type: "asset", fileName: `chunks/LICENSE-${name.replace(/^@(.+)\//, "$1-")}`, source });
      }
    },
  };
}
