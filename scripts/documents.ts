/** Lists the project's Markdown documents and rewraps their text. Used by `npm run format`. */

import { globSync } from "node:fs";

/** The line width of prose. Tables, code and HTML are not wrapped. */
const width = 120;

/** Every document of the project, relative to its root. */
export function documents(root: string): readonly string[] {
  return globSync(["*.md", "docs/**/*.md", "node/**/*.md", "test/**/*.md"], { cwd: root });
}

/** Rewraps the paragraphs and list items of a Markdown document to `width`. */
export function wrapText(document: string): string {
  const lines: string[] = [];
  /** The current paragraph or list item. Its first line starts with `mark`; later lines are aligned with its text. */
  let open: { readonly indent: string; readonly mark: string; readonly texts: string[] } | undefined;
  let isCode = false;
  const close = () => {
    if (open !== undefined) lines.push(...fillParagraph(open.indent, open.mark, wordsOf(open.texts.join(" "))));
    open = undefined;
  };
  for (const line of document.split("\n")) {
    const [, indent = "", mark = "", text = ""] = /^(\s*)((?:[-*]|\d+\.)\s+)?(.*)$/.exec(line) ?? [];
    const isFence = text.startsWith("```");
    if (isCode || isFence || text === "" || /^[|#<]/.test(text)) {
      close();
      lines.push(line);
      if (isFence) isCode = !isCode;
      continue;
    }
    if (mark !== "") close();
    open ??= { indent, mark, texts: [] };
    open.texts.push(text);
    if (text.endsWith("\\")) close();
  }
  close();
  return lines.join("\n");
}

/** Splits text into words. A code span counts as one word, so it is never broken across lines. */
const wordsOf = (text: string): readonly string[] => text.match(/(?:`[^`]*`|\S)+/g) ?? [];

function fillParagraph(indent: string, mark: string, words: readonly string[]): readonly string[] {
  const lines = [indent + mark + (words[0] ?? "")];
  for (const word of words.slice(1)) {
    const last = lines.at(-1) ?? "";
    // At the start of a line, such a word would begin a new Markdown block.
    const startsBlock = /^([-+*#>|<]|\d+[.)]$|```)/.test(word);
    if (last.length + 1 + word.length <= width || startsBlock) lines[lines.length - 1] = `${last} ${word}`;
    else lines.push(indent + " ".repeat(mark.length) + word);
  }
  return lines;
}
