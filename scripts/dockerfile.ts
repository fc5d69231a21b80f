/**
 * Reads the project's Dockerfile, and runs its build stage in a folder. The packaging test and test/image/ follow the
 * real file with these functions, so that they need no container engine and cannot drift from it.
 */

import { cpSync, mkdirSync, readFileSync } from "node:fs";
import { join, matchesGlob, relative, resolve } from "node:path";
import { run } from "./packages.ts";

export interface Instruction {
  /** Such as `RUN`. */
  readonly keyword: string;
  /** The rest of the instruction, with continued lines joined. */
  readonly text: string;
}

/** The instructions after each of the two `FROM` lines. */
export function readDockerfile(root: string): Readonly<Record<"build" | "image", readonly Instruction[]>> {
  const stages: Instruction[][] = [];
  for (const line of linesOf(join(root, "Dockerfile"))) {
    const [, keyword = "", text = ""] = /^(\S+)\s*(.*)$/.exec(line) ?? [];
    if (keyword === "FROM") stages.push([]);
    else stages.at(-1)?.push({ keyword, text });
  }
  const [build, image, ...more] = stages;
  if (build === undefined || image === undefined || more.length > 0) throw new Error("expected two stages");
  return { build, image };
}

/** Whether .dockerignore lets a path, relative to the root, into the build. The last rule that matches decides. */
export function contextFilter(root: string): (path: string) => boolean {
  const rules = linesOf(join(root, ".dockerignore"));
  // Docker's wildcards also match a leading dot.
  const withoutDots = (path: string) => path.replaceAll(/(^|\/)\./g, "$1_.");
  const covers = (pattern: string, path: string) =>
    [pattern, `${pattern}/**`].some((each) => matchesGlob(withoutDots(path), withoutDots(each)));
  return (path) => rules.findLast((rule) => covers(rule.replace(/^!/, ""), path))?.startsWith("!") ?? true;
}

/**
 * Runs the build stage with this machine's Node and npm. `stage` stands for the stage's root directory.
 * @returns the stage's working directory
 */
export function runBuildStage(root: string, stage: string, architecture: string): string {
  const isInContext = contextFilter(root);
  let workDir = stage;
  for (const { keyword, text } of readDockerfile(root).build) {
    if (keyword === "WORKDIR") {
      workDir = join(stage, text);
      mkdirSync(workDir, { recursive: true });
    } else if (keyword === "COPY" && text === ". .") {
      const filter = (path: string) => resolve(path) === resolve(root) || isInContext(relative(root, path));
      cpSync(root, workDir, { recursive: true, filter });
    } else if (keyword === "RUN") run(workDir, "env", `TARGETARCH=${architecture}`, "sh", "-c", text);
    else if (keyword !== "ARG" || text !== "TARGETARCH") throw new Error(`cannot run by hand: ${keyword} ${text}`);
  }
  return workDir;
}

function linesOf(file: string): readonly string[] {
  const text = readFileSync(file, "utf8")
    .replaceAll(/^\s*#.*\n/gm, "")
    .replaceAll("\\\n", "");
  return text.split("\n").filter((line) => line.trim() !== "");
}
