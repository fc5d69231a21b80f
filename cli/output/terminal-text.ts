import { randomInt } from "node:crypto";
import { styleText } from "node:util";
import { escapeInvisible, unicodeEscape } from "../../client/display/invisible-characters.ts";

// Names, paths, labels and answers are outside input. A terminal acts on control characters, and a line break in a name could fake a
// line of output. So all that is printed goes through `sanitize`, which makes such characters visible; only styles made here pass.

/** Random in each run, so that no outside text can contain it. */
const styleNonce = `${randomInt(1000, 10_000)};${randomInt(1000, 10_000)}`;
const ownStyleOrControl = new RegExp(
  `\\u001b\\[[\\d;]*;${styleNonce}m|[\\u0000-\\u001f\\u007f-\\u009f\\u2028\\u2029]`,
  "g",
);

type Stream = Pick<NodeJS.WriteStream, "isTTY">;

/** In colour or bold, where `stream` shows that; for `sanitize`. */
export function styled(style: Parameters<typeof styleText>[0], text: string, stream: NodeJS.WriteStream): string {
  const [on = "", off = ""] = styleText(style, "|", { stream }).split("|");
  const marked = (codes: string) => codes.replaceAll("m", `;${styleNonce}m`);
  return `${marked(on)}${text}${marked(off)}`;
}

/** One line of text, with `\u001b` in the place of what would not be shown as itself. A pipe gets names as they are, marks included. */
export function escapeControls(text: string, { isTTY }: Stream): string {
  const marked = isTTY ? escapeInvisible(text) : text;
  return marked.replaceAll(ownStyleOrControl, (match) => (match.length > 1 ? match : unicodeEscape(match)));
}

/** Lines as they are written to `stream`. */
export function sanitize(lines: string | readonly string[], stream: Stream): string {
  return [lines]
    .flat()
    .map((line) => escapeControls(line, stream).replaceAll(`;${styleNonce}m`, "m"))
    .join("\n");
}
