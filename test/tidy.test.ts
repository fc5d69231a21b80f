import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join, posix, relative } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { allFilesBucket as clientBucket } from "../client/base/bucket-names.ts";
import { allFilesBucket } from "../node/catalog/model/object-names.ts";

// Rules about the source that the linters cannot express, one test for each.

const root = fileURLToPath(new URL("..", import.meta.url));

interface SourceFile {
  /** Relative to the root, with `/`. */
  readonly path: string;
  readonly lines: readonly string[];
}

const sources: readonly SourceFile[] = ["node", "cli", "scripts", "test", "bench", "client", "console"].flatMap(
  readSources,
);

function readSources(folder: string): SourceFile[] {
  if (!existsSync(join(root, folder))) return []; // a folder may be missing
  return readdirSync(join(root, folder), { recursive: true })
    .map(String)
    .filter((name) => /\.(tsx?|mjs)$/.test(name))
    .map((name) => join(root, folder, name))
    .map((file) => ({
      path: relative(root, file).replaceAll("\\", "/"),
      lines: readFileSync(file, "utf8").split("\n"),
    }));
}

/** Returns `path:line: text` for each matching line of the chosen files. */
function findings(pattern: RegExp, isChosen: (path: string) => boolean): string[] {
  const chosen = sources.filter(({ path }) => isChosen(path));
  assert.ok(chosen.length > 0, "the rule applies to no file");
  return chosen.flatMap(({ path, lines }) =>
    lines.flatMap((line, at) => (pattern.test(line) ? [`${path}:${at + 1}: ${line.trim()}`] : [])),
  );
}

/** The paths of the project's files that this file imports: statically, dynamically, or only for their types. */
function importsOf({ path, lines }: SourceFile): string[] {
  return [...lines.join("\n").matchAll(/(?:from |import |import\(\s*)"(\.[^"]+)"/g)].map(([, target]) =>
    posix.join(posix.dirname(path), target!),
  );
}

test("Tidy: the source files are found", () => {
  assert.ok(
    sources.some(({ path }) => path.startsWith("node/raft/")),
    "node/raft/ was not read",
  );
});

test("Tidy: no folder of the product holds more than 30 files", () => {
  const files = ["node", "cli", "client", "console"]
    .flatMap((folder) => readdirSync(join(root, folder), { recursive: true, withFileTypes: true }))
    .filter((entry) => entry.isFile());
  const crowded = [...Map.groupBy(files, ({ parentPath }) => relative(root, parentPath))]
    // console/page is the build's output.
    .filter(([folder, entries]) => folder !== "console/page" && entries.length > 30)
    .map(([folder, entries]) => `${folder}: ${entries.length} files`);
  assert.deepEqual(crowded, []);
});

test("Tidy: no import runs in a circle, even if it is dynamic, which the linter does not follow", () => {
  const unvisited = new Map(sources.map((file) => [file.path, importsOf(file)]));
  const cyclesFrom = (path: string, trail: readonly string[]): string[] => {
    if (trail.includes(path)) return [[...trail.slice(trail.indexOf(path)), path].join(" → ")];
    const imports = unvisited.get(path) ?? [];
    unvisited.delete(path);
    return imports.flatMap((next) => cyclesFrom(next, [...trail, path]));
  };
  assert.deepEqual(
    sources.flatMap(({ path }) => cyclesFrom(path, [])),
    [],
  );
});

test("Tidy: a folder of the service imports only from those that its README lists before it", () => {
  const service = "node/service/";
  const readme = readFileSync(join(root, service, "README.md"), "utf8");
  const folders = [...readme.matchAll(/^\| `([\w-]+)\/` \|/gm)].map(([, name]) => name!);
  const order = [...folders, "service.ts", "create-service.ts"];
  const placeOf = (path: string) => {
    const name = path.slice(service.length).split("/")[0]!;
    return name === "options.ts" || name === "types.ts" ? "request" : name;
  };
  const files = sources.filter(({ path }) => path.startsWith(service));
  assert.deepEqual(order.toSorted(), [...new Set(files.map(({ path }) => placeOf(path)))].sort());
  const againstOrder = files.flatMap((file) =>
    importsOf(file)
      .filter((path) => path.startsWith(service) && order.indexOf(placeOf(path)) > order.indexOf(placeOf(file.path)))
      .map((path) => `${file.path} → ${path}`),
  );
  assert.deepEqual(againstOrder, []);
});

test("Tidy: a feature level is a number only in the table of features", () => {
  const numbered = /[lL]evel(\(\)|\([\w.]+\))?(:| [<>=]=?| [!=]==| \?\?) [1-9]\b/;
  // `console-page.ts` sets gzip's level.
  const exempt = ["node/catalog/model/level.ts", "node/startup/console-page.ts"];
  assert.deepEqual(
    findings(numbered, (path) => /^(node|cli|client|console)\//.test(path) && !exempt.includes(path)),
    [],
  );
});

test("Tidy: the service, which cannot import the library, has the same name for the bucket of all files", () => {
  assert.equal(allFilesBucket, clientBucket);
});

test("Tidy: no log call passes a `node` field, which would name a node twice in one line", () => {
  const named = /[lL]ogger\.\w+\(\s*\{[^}]*[{,]\s*node\s*[:,}]|[lL]ogger\.\w+\(\s*\{\s*node\s*[:,}]/;
  // Whoever starts a node makes its logger, and gives it that field.
  const inNode = /^node\/(?!server\/|minio-import\/nodes\.ts)/;
  const twice = sources.filter(({ path, lines }) => inNode.test(path) && named.test(lines.join("\n")));
  assert.deepEqual(
    twice.map(({ path }) => path),
    [],
  );
});

test("Tidy: no comment marks unfinished work", () => {
  const marks = new RegExp(`\\b(${["TO" + "DO", "FIX" + "ME", "X" + "XX", "HA" + "CK"].join("|")})\\b`);
  assert.deepEqual(
    findings(marks, () => true),
    [],
  );
});

test("Tidy: the product uses standard terminology", () => {
  // Write instead: orphaned blob, garbage collection, pending deletion, stale report, lost response, randomness.
  const others =
    /\b(litter|sweep(s|ers?)?|pendingDeletion (replica|row|blob|cop)\w*|late words?|lost answers?|draws? lots)\b/i;
  assert.deepEqual(
    findings(others, (path) => /^(node|client|cli|console)\//.test(path)),
    [],
  );
});

test("Tidy: raft/ and catalog/ get time and randomness only as arguments", () => {
  const impure =
    /\b(Date\.now|new Date\(\)|performance\.now|Math\.random|crypto\.random\w+|randomUUID|set(Timeout|Interval|Immediate)|process\.(hrtime|nextTick))\b/;
  assert.deepEqual(
    findings(impure, (path) => /^node\/(raft|catalog)\//.test(path)),
    [],
  );
});

test("Tidy: raft/ is synchronous", () => {
  const waiting = /\b(async|await|new Promise)\b/;
  assert.deepEqual(
    findings(waiting, (path) => path.startsWith("node/raft/")).filter((line) => !/:\d+: (\/\/|\/?\*)/.test(line)),
    [],
  );
});

test("Tidy: the rest of node/ gets time and randomness from base/ or the composition root", () => {
  const clockless = /\b(Math\.random|Date\.now)\b/;
  assert.deepEqual(
    findings(
      clockless,
      (path) => path.startsWith("node/") && !/^node\/(base\/(clock|random-source)|main)\.ts$/.test(path),
    ),
    [],
  );
});

test("Tidy: a switch over the type of a union has no default, so that a new member is not forgotten", () => {
  const defaults = sources.flatMap(({ path, lines }) => {
    let indent: string | undefined; // of the enclosing switch
    return lines.flatMap((line, at) => {
      indent = /^( *)switch \(.*\btype\) \{$/.exec(line)?.[1] ?? indent;
      if (indent === undefined) return [];
      if (line === `${indent}  default:`) return [`${path}:${at + 1}`];
      if (line === `${indent}}`) indent = undefined;
      return [];
    });
  });
  assert.deepEqual(defaults, []);
});

test("Tidy: only node/storage/system/leveldb-database.ts opens LevelDB", () => {
  const opener = /from "(level|classic-level|abstract-level)"|import\("(level|classic-level)"\)/;
  const isTypeOnly = /: import type /;
  assert.deepEqual(
    findings(opener, (path) => path.startsWith("node/") && path !== "node/storage/system/leveldb-database.ts").filter(
      (line) => !isTypeOnly.test(line),
    ),
    [],
  );
});

test("Tidy: within a node, only storage/system/ imports fs, apart from the readers of settings files and of the package's own files", () => {
  const files = /from "(node:)?fs(\/promises)?"/;
  assert.deepEqual(
    findings(
      files,
      (path) =>
        path.startsWith("node/") &&
        !/^node\/(server\/|minio-import\/|storage\/system\/|(config\/settings-file|startup\/console-page|base\/version)\.ts$)/.test(
          path,
        ),
    ),
    [],
  );
});

test("Tidy: only `varyBy` adds to `Vary`, since `startResponse` overwrites a header that was set in another way", () => {
  const other = /["'`]vary["'`]|\bvary\??:|\.vary( \S*=|\()/i;
  const isComment = /:\d+: (\/\/|\/?\*)/;
  // The tus library writes its own response head, so the values that `varyBy` collected are passed to it.
  const isHandedOn = /^node\/api\/http\/uploads\/tus\.ts:.*\("Vary", vary\);$/;
  assert.deepEqual(
    findings(other, (path) => path.startsWith("node/") && !/^node\/api\/(response|exchange)\.ts$/.test(path)).filter(
      (line) => !isComment.test(line) && !isHandedOn.test(line),
    ),
    [],
  );
});

test("Tidy: a class that implements a record with getters guards against being spread", () => {
  const records = /^(?:export )?class (\w+) implements \w*(?:Record|Info|Row|Metadata|Json)\b.*?^\}/gms;
  const classes = sources.flatMap(({ lines }) => [...lines.join("\n").matchAll(records)]);
  assert.ok(classes.some(([, name]) => name === "ListedFile"));
  const unguarded = classes.filter(([text]) => /^ {2}get /m.test(text) && !text.includes("guardAgainstSpread(this)"));
  assert.deepEqual(
    unguarded.map(([, name]) => name),
    [],
  );
});

test("Tidy: the service proposes clients' changes through `propose.ts`, which feeds the audit log", () => {
  const others =
    /^node\/service\/(request\/(propose|propose-once|batch-proposer)|access\/(authentication|client-admin|key-use-recorder|people|reseal-secrets|signers)|cluster\/(members|invitations)|events\/(deliveries|delivery|webhooks)|encryption\/(encrypt-version|encryption-job|plain-files))\.ts$/;
  assert.deepEqual(
    findings(/\.propose(?:All)?\(/, (path) => path.startsWith("node/service/") && !others.test(path)),
    [],
  );
});

test("Tidy: no test is marked only, skip or todo", () => {
  const narrowed = /\b(test|it|describe|suite)\.(only|skip|todo)\(/;
  assert.deepEqual(
    findings(narrowed, (path) => path.endsWith(".test.ts")),
    [],
  );
});

test("Tidy: no inline directive disables the linters or the type checker", () => {
  const directive = new RegExp(`@ts-${"(ignore|nocheck)"}|(oxlint|eslint|biome)-(disable|ignore)`);
  assert.deepEqual(
    findings(directive, (path) => path !== "test/tidy.test.ts"),
    [],
  );
});

test("Tidy: package-lock.json names every optional package of every platform, or `npm ci` would refuse it", () => {
  // npm omits packages that the configured registry lacks, and then rejects its own lock file as incomplete.
  interface Locked {
    readonly optionalDependencies?: Readonly<Record<string, string>>;
  }
  const lock = JSON.parse(readFileSync(join(root, "package-lock.json"), "utf8")) as {
    readonly packages: Readonly<Record<string, Locked>>;
  };
  const missing = Object.entries(lock.packages).flatMap(([path, { optionalDependencies = {} }]) =>
    Object.keys(optionalDependencies).filter(
      (name) => !(`node_modules/${name}` in lock.packages) && !(`${path}/node_modules/${name}` in lock.packages),
    ),
  );
  assert.deepEqual(missing, []);
});

test("Tidy: a regular expression that trims a run at the end starts with a lookbehind, as in (?<!x)x+$", () => {
  // Without it, every position in a run in the middle of the text is tried, which takes quadratic time.
  const trimsEnd = /(\(\/|\|)(\\.|\[[^\]]+\]|[^\\[])\+\$\//;
  assert.deepEqual(
    findings(trimsEnd, (path) => /^(node|cli|client|console)\//.test(path)),
    [],
  );
});
