// File names are chosen by whoever may add a file. These functions percent-encode what an unpacking program would misread.

/**
 * A name that ends in `/` is a folder to tar and unzip. If such a file has bytes, unzip drops them, and GNU tar reads them
 * as further entries.
 */
export function entryName(name: string, sizeBytes: number): string {
  return sizeBytes > 0 ? name.replace(/\/$/, percentEncoded) : name;
}

/** On Windows a backslash separates folders, `C:` begins an absolute path, and `.. ` can mean `..`. */
export function zipName(name: string): string {
  return name.replace(/\\|(?<=^[a-z]):|(?<=(?:^|\/)\.\.) (?=[. ]*(?:\/|$))/gi, percentEncoded);
}

function percentEncoded(character: string): string {
  return `%${character.charCodeAt(0).toString(16).toUpperCase()}`;
}
