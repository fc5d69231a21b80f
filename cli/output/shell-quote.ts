/** A name in a command that may be copied into a shell: quoted where it has to be. */
export function shellQuote(name: string): string {
  if (/[\u0000-\u001f\u007f-\u009f]/.test(name)) return shellQuoteAscii(name);
  return /^[\p{L}\p{M}\d_@%+=:,./-]+$/u.test(name) ? name : `'${name.replaceAll("'", "'\\''")}'`;
}

/** A name quoted for a shell, with escapes for all but ASCII, so that names that look the same differ: `$'cafe\u0301'`. */
export function shellQuoteAscii(name: string): string {
  const escaped = name.replace(/[\\']/g, "\\$&").replace(/[^ -~]/gu, (character) => {
    const code = (character.codePointAt(0) ?? 0).toString(16);
    return code.length > 4 ? `\\U${code.padStart(8, "0")}` : `\\u${code.padStart(4, "0")}`;
  });
  return `$'${escaped}'`;
}
