/** Turns a page of a manual into a shell script. `root` is the folder that holds README.md and docs/. */

import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Page } from "./pages.ts";

export function filesOfManual(root: string): string[] {
  return [
    "README.md",
    ...globSync(["docs/*.md", "docs/{guide,how-to,reference,internals}/*.md"], { cwd: root }).sort(),
  ];
}

/** The commands of a page's shell blocks. In a block with prompts, the other lines are output. */
export function blocksOf(root: string, file: string): string[] {
  const markdown = readFileSync(join(root, file), "utf8");
  return [...markdown.matchAll(/^( *)```(?:sh|bash|shell|console)\n(.*?)^\1```/gms)].map(
    ([, indent = "", text = ""]) => {
      const lines = text.split("\n").map((line) => line.slice(indent.length));
      const prompted = lines.filter((line) => line.startsWith("$ ")).map((line) => line.slice(2));
      return (prompted.length > 0 ? prompted : lines).join("\n");
    },
  );
}

function entryFor(block: string, entries: Readonly<Record<string, string>> = {}): string {
  return Object.entries(entries).find(([start]) => block.startsWith(start))?.[1] ?? "";
}

export function runnableBlocksOf(root: string, file: string, { runBy, cannotRun, runsNginx }: Page): string[] {
  const blocks = blocksOf(root, file).filter((block) => entryFor(block, { ...runBy, ...cannotRun }) === "");
  if (!runsNginx) return blocks;
  const [, site = ""] = /^```nginx\n(.*?)^```/ms.exec(readFileSync(join(root, file), "utf8")) ?? [];
  return [`cat > deposito.conf <<'END'\n${site}END\n`, ...blocks];
}

/** `rewrite` gets the commands of each block, but not what `page` puts around them. */
export function scriptOf(page: Page, blocks: readonly string[], rewrite: (commands: string) => string): string {
  const { startsServer, placeholders = {}, before, after } = page;
  const steps = blocks.flatMap((block) => {
    let commands = block.replaceAll(/(^| )# .*/gm, "");
    for (const [name, value] of Object.entries(placeholders)) commands = commands.replaceAll(name, () => value);
    return [entryFor(block, before), rewrite(commands), entryFor(block, after)];
  });
  return [startsServer ? "" : "deposito server /data", ...steps].join("\n");
}
