/**
 * Builds the web console with Vite, from console/ into the static files in console/page/. The manual's pages go there
 * too. Every node serves these files (node/startup/console-page.ts).
 */

import { createHash } from "node:crypto";
import { existsSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { InlineConfig, Plugin } from "vite";
import { manualPages, manualSources } from "./manual-pages.ts";

const root = fileURLToPath(new URL("..", import.meta.url));
const folder = join(root, "console");
const page = join(folder, "page");
/** The file in the build output that holds the digest of the sources. */
const stampName = "made-of";

/**
 * Adds integrity hashes to the page's scripts, because the content security policy allows only scripts with a known
 * hash.
 */
const withIntegrity: Plugin = {
  name: "integrity",
  transformIndexHtml: {
    order: "post",
    handler: (html, { bundle = {} }) =>
      html
        .replaceAll(/<script [^>]*src="\.\/console\/([^"]+)"/g, (tag, name: string) => {
          const script = bundle[name];
          if (script?.type !== "chunk") throw new Error(`${name} is not a script of the page`);
          return `${tag} ${integrityOf(script.code)}`;
        })
        .replaceAll(/<script>(?=(.*?)<\/script>)/gs, (_, code: string) => `<script ${integrityOf(code)}>`),
  },
};

function integrityOf(code: string): string {
  return `integrity="sha256-${createHash("sha256").update(code).digest("base64")}"`;
}

export const viteConfig: InlineConfig = {
  root: folder,
  // URLs are relative, because a proxy may serve the node under any path. The page is at `console`, its assets inside.
  base: "./",
  experimental: {
    renderBuiltUrl: (name, { hostType }) => (hostType === "html" ? `./console/${name}` : { relative: true }),
  },
  configFile: false,
  logLevel: "warn",
  plugins: [withIntegrity],
  build: {
    assetsDir: "",
    // Never inline assets: the content security policy forbids data: URLs.
    assetsInlineLimit: 0,
    // In kB. The console is one script, because the content security policy names each script by its hash.
    chunkSizeWarningLimit: 800,
    modulePreload: { polyfill: false },
    // The oldest browsers that index.html admits. The target lowers syntax and styles; polyfills.ts adds functions.
    target: ["safari16.4", "chrome121", "firefox121"],
    // `npm start` builds the page in a fresh clone, where warnings about a busy machine would not help the user.
    rolldownOptions: { checks: { pluginTimings: false } },
  },
};

/** Builds the page unless it is up to date. Returns whether it was built. */
export async function buildConsole(): Promise<boolean> {
  const sources = digestOfSources();
  const stampPath = join(page, stampName);
  if (existsSync(stampPath) && readFileSync(stampPath, "utf8") === sources) return false;
  // Loaded only now, because it would stay in the memory of `npm start`.
  const { build } = await import("vite");
  const tempDir = `${page}.${process.pid}`;
  try {
    await build({ ...viteConfig, build: { ...viteConfig.build, outDir: tempDir, emptyOutDir: true } });
    for (const [name, html] of manualPages(root)) writeFileSync(join(tempDir, name), html);
    writeFileSync(join(tempDir, stampName), sources);
    // Swap the whole folder, so that a running node finds the old page, none or the new one, but never a mix.
    rmSync(page, { recursive: true, force: true });
    renameSync(tempDir, page);
  } finally {
    rmSync(tempDir, { recursive: true, force: true });
  }
  return true;
}

function digestOfSources(): string {
  const digest = createHash("sha256");
  const files = ["console", "client"]
    .flatMap((name) => readdirSync(join(root, name), { recursive: true, withFileTypes: true }))
    .filter((each) => each.isFile() && !each.parentPath.startsWith(page))
    .map((each) => join(each.parentPath, each.name));
  const others = [...manualSources(root), "package-lock.json", "scripts/manual-pages.ts"].map((path) =>
    join(root, path),
  );
  for (const file of [...files.sort(), ...others, import.meta.filename])
    digest
      .update(`${file.slice(root.length)}\0`)
      .update(readFileSync(file))
      .update("\0");
  return digest.digest("hex");
}
