/**
 * Makes file names safe for downloaded archives. Anyone who may add a file chooses its name, so characters that tar or
 * unzip would misinterpret are percent-encoded.
 */

/**
 * Encodes the trailing `/` of a non-empty file, which tar and unzip would treat as a folder: unzip would drop its
 * bytes, and GNU tar would parse them as further entries.
 */
export function entryName(name: string, sizeBytes: number): string {
  return sizeBytes > 0 ? name.replace(/\/$/, percentEncoded) : name;
}

/**
 * Encodes what is special on Windows: a backslash separates folders, `C:` starts an absolute path, and `.. ` can mean
 * `..`.
 */
export function zipName(name: string): string {
  return name.replace(/\\|(?<=^[a-z]):|(?<=(?:^|\/)\.\.) (?=[. ]*(?:\/|$))/gi, percentEncoded);
}

function percentEncoded(character: string): string {
  return `%${character.charCodeAt(0).toString(16).toUpperCase()}`;
}
