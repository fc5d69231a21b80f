/**
 * Protects the terminal from untrusted text such as names, paths, labels and server responses. A terminal executes
 * control characters, and a line break in a name could fake a line of output. All output therefore passes through
 * `sanitize`, which escapes such characters and lets only the styles from `styled` through.
 */

import { randomInt } from "node:crypto";
import { styleText } from "node:util";
import { escapeInvisible, unicodeEscape } from "../../client/display/invisible-characters.ts";

/** Marks the styles made by `styled`. Random for each run, so that untrusted text cannot forge it. */
const styleNonce = `${randomInt(1000, 10_000)};${randomInt(1000, 10_000)}`;
const ownStyleOrControl = new RegExp(
  `\\u001b\\[[\\d;]*;${styleNonce}m|[\\u0000-\\u001f\\u007f-\\u009f\\u2028\\u2029]`,
  "g",
);

type Stream = Pick<NodeJS.WriteStream, "isTTY">;

/** Applies a colour or bold, if `stream` supports it. The result must pass through `sanitize`. */
export function styled(style: Parameters<typeof styleText>[0], text: string, stream: NodeJS.WriteStream): string {
  const [on = "", off = ""] = styleText(style, "|", { stream }).split("|");
  const marked = (codes: string) => codes.replaceAll("m", `;${styleNonce}m`);
  return `${marked(on)}${text}${marked(off)}`;
}

/**
 * Replaces the control characters in one line with escapes such as `\u001b`. Invisible characters are escaped only for
 * a terminal; a pipe gets them unchanged.
 */
export function escapeControls(text: string, { isTTY }: Stream): string {
  const marked = isTTY ? escapeInvisible(text) : text;
  return marked.replaceAll(ownStyleOrControl, (match) => (match.length > 1 ? match : unicodeEscape(match)));
}

/** Escapes and joins lines, so that they are safe to write to `stream`. */
export function sanitize(lines: string | readonly string[], stream: Stream): string {
  return [lines]
    .flat()
    .map((line) => escapeControls(line, stream).replaceAll(`;${styleNonce}m`, "m"))
    .join("\n");
}
