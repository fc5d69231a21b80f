/**
 * Protects the terminal from untrusted text such as names, paths, labels and server responses. A terminal executes
 * control characters, and a line break in a name could fake a line of output. All output therefore passes through
 * `sanitize`, which escapes such characters and lets only the styles from `styled` through.
 */

import { styleText } from "node:util";
import { escapeInvisible, unicodeEscape } from "../../client/display/invisible-characters.ts";

const control = /[\u0000-\u001f\u007f-\u009f\u2028\u2029]/g;

interface StyleMark {
  readonly nonce: string;
  readonly ownStyleOrControl: RegExp;
}

/** Marks the styles made by `styled`. Made with the first style, so that a health check need not load `node:crypto`. */
let mark: StyleMark | undefined;

/** Random for each run, so that untrusted text cannot forge it. */
function newMark(): StyleMark {
  const { randomInt } = process.getBuiltinModule("node:crypto");
  const nonce = `${randomInt(1000, 10_000)};${randomInt(1000, 10_000)}`;
  return { nonce, ownStyleOrControl: new RegExp(`\\u001b\\[[\\d;]*;${nonce}m|${control.source}`, "g") };
}

type Stream = Pick<NodeJS.WriteStream, "isTTY">;

/** Applies a colour or bold, if `stream` supports it. The result must pass through `sanitize`. */
export function styled(style: Parameters<typeof styleText>[0], text: string, stream: NodeJS.WriteStream): string {
  const [on = "", off = ""] = styleText(style, "|", { stream }).split("|");
  mark ??= newMark();
  const { nonce } = mark;
  const marked = (codes: string) => codes.replaceAll("m", `;${nonce}m`);
  return `${marked(on)}${text}${marked(off)}`;
}

/**
 * Replaces the control characters in one line with escapes such as `\u001b`. Invisible characters are escaped only for
 * a terminal; a pipe gets them unchanged.
 */
export function escapeControls(text: string, { isTTY }: Stream): string {
  const marked = isTTY ? escapeInvisible(text) : text;
  return marked.replaceAll(mark?.ownStyleOrControl ?? control, (match) =>
    match.length > 1 ? match : unicodeEscape(match),
  );
}

/** Escapes and joins lines, so that they are safe to write to `stream`. */
export function sanitize(lines: string | readonly string[], stream: Stream): string {
  const text = [lines]
    .flat()
    .map((line) => escapeControls(line, stream))
    .join("\n");
  return mark === undefined ? text : text.replaceAll(`;${mark.nonce}m`, "m");
}
