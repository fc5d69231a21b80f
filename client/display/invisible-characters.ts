/** Escapes invisible and control characters in untrusted text, such as file names, before the text is displayed. */

/**
 * Invisible characters and bidirectional controls, which can make `exe` look like `png`. Excludes those that emoji and
 * some scripts need.
 */
const invisible = /[\u061c\u200b\u200e\u200f\u202a-\u202e\u2060-\u2069\ufeff]/g;

/** Replaces invisible characters with escapes such as `\u202e`. */
export function escapeInvisible(text: string): string {
  return text.replaceAll(invisible, unicodeEscape);
}

const control = /[\u0000-\u001f\u007f-\u009f\u2028\u2029]/g;

/** Escapes both invisible and control characters, so that the text prints as one line. */
export function escapeUnprintable(text: string): string {
  return escapeInvisible(text).replaceAll(control, unicodeEscape);
}

export function unicodeEscape(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
}
