/**
 * Invisible characters, and those that change the direction of writing, with which `exe` can look like `png`. Those
 * that emoji and some scripts need are not among them.
 */
const invisible = /[\u061c\u200b\u200e\u200f\u202a-\u202e\u2060-\u2069\ufeff]/g;

/** A name with such characters shown as codes: `\u202e`. */
export function escapeInvisible(text: string): string {
  return text.replaceAll(invisible, unicodeEscape);
}

const control = /[\u0000-\u001f\u007f-\u009f\u2028\u2029]/g;

/** Outside text as one line, with invisible and control characters shown as codes. */
export function escapeUnprintable(text: string): string {
  return escapeInvisible(text).replaceAll(control, unicodeEscape);
}

export function unicodeEscape(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
}
