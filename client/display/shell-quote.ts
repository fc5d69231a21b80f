/** Quotes words for the shell commands that the CLI and the console show, so that the user can paste them safely. */

/** Quotes a name for a shell, if it needs quoting. */
export function shellQuote(name: string): string {
  if (/[\u0000-\u001f\u007f-\u009f]/.test(name)) return shellQuoteAscii(name);
  return /^[\p{L}\p{M}\d_@%+=:,./-]+$/u.test(name) ? name : `'${name.replaceAll("'", "'\\''")}'`;
}

/** Quotes a name and escapes all non-ASCII characters, so that lookalike names can be told apart: `$'cafe\u0301'`. */
export function shellQuoteAscii(name: string): string {
  const escaped = name.replace(/[\\']/g, "\\$&").replace(/[^ -~]/gu, (character) => {
    const code = (character.codePointAt(0) ?? 0).toString(16);
    return code.length > 4 ? `\\U${code.padStart(8, "0")}` : `\\u${code.padStart(4, "0")}`;
  });
  return `$'${escaped}'`;
}
