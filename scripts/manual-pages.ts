/**
 * Turns the manual into HTML for the console's build, so that the links in messages work on a server without internet.
 * The node puts each page into its layout (node/api/http/routes/system/console.ts).
 */

import { globSync, readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { Marked, Renderer } from "marked";
import { anchorOf, manualAddress } from "../console/state/manual-links.ts";

/** The pages for users, relative to the project's root. */
export function manualSources(root: string): readonly string[] {
  return globSync("docs/{,guide/,how-to/,reference/}*.md", { cwd: root }).sort();
}

/** Each page's HTML, by its file name in the console's folder. */
export function manualPages(root: string): ReadonlyMap<string, string> {
  const sources = manualSources(root);
  return new Map(
    sources.map((source) => [manualAddress(source), render(source, readFileSync(join(root, source), "utf8"), sources)]),
  );
}

function render(source: string, markdown: string, sources: readonly string[]): string {
  const marked = new Marked({
    renderer: {
      heading({ depth, text, tokens }) {
        return `<h${depth} id="${anchorOf(text)}">${this.parser.parseInline(tokens)}</h${depth}>\n`;
      },
      link(link) {
        if (/^(\w+:|#)/.test(link.href)) return false;
        const reference = posix.join(posix.dirname(source), link.href);
        const label = this.parser.parseInline(link.tokens);
        // The node does not serve the changelog, the examples or the internals, so say where they are installed.
        return sources.includes(reference.replace(/#.*/, ""))
          ? `<a href="${manualAddress(reference)}">${label}</a>`
          : `${label} <span class="dim">(<code>${reference}</code>)</span>`;
      },
      // The pictures show the console, which the reader has open.
      image: () => "",
      // What scrolls sideways must be reachable with the keyboard.
      code(code) {
        return Renderer.prototype.code.call(this, code).replace("<pre>", '<pre tabindex="0">');
      },
      table(table) {
        return `<div class="wide" tabindex="0">${Renderer.prototype.table.call(this, table)}</div>\n`;
      },
    },
  });
  return marked.parse(markdown, { async: false });
}
