/** What the shell examples of each release's manual need around them. */

import { execFileSync } from "node:child_process";
import { stripTypeScriptTypes } from "node:module";
import type { Page } from "../../manual/pages.ts";
import { type Release, releases } from "../builds.ts";

type Pages = Readonly<Record<string, Page>>;

/** A release's commit says that itself. */
export async function pagesOf(release: Release): Promise<Pages> {
  const path = `${releases[release]}:test/manual/pages.ts`;
  const source = execFileSync("git", ["show", path], { cwd: import.meta.dirname, encoding: "utf8" });
  const url = `data:text/javascript,${encodeURIComponent(stripTypeScriptTypes(source))}`;
  const { pages } = (await import(url)) as { pages: Pages };
  const needsSources = "a build has no sources for npm start";
  return amended(pages, {
    "README.md": {
      cannotRun: { "npm start": needsSources, "C=$(node": needsSources },
      before: { "npm run build": "unset DEPOSITO_ROOT_USER DEPOSITO_ROOT_PASSWORD; export DEPOSITO_SERVER_DIR=" },
    },
  });
}

function amended(pages: Pages, changes: Pages): Pages {
  const merged = Object.entries(changes).map(([file, change]) => {
    const parts = ["placeholders", "before", "after", "cannotRun"] as const;
    const tables = parts.map((part) => [part, { ...pages[file]?.[part], ...change[part] }]);
    return [file, { ...pages[file], ...Object.fromEntries(tables) }];
  });
  return { ...pages, ...Object.fromEntries(merged) };
}
