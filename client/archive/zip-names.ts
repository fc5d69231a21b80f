/**
 * Gives each file of a zip archive a path that Windows, macOS and Linux can all create, and that no other file has on
 * any of them. No path leads out of the folder in which the archive is unpacked.
 *
 *   why?.txt → why%3F.txt     notes. → notes%2E     CON.txt → _CON.txt     a.txt, A.txt → a.txt, A (2).txt
 */

/** What Windows allows in no name, and what it drops from the end of one. */
const forbidden = /[<>:"|?*\\]|[^ -\uffff]|[. ]$/g;
/** Windows opens a device for these names, whatever their extension. */
const device = /^(?:con|prn|aux|nul|conin\$|conout\$|(?:com|lpt)[\d¹²³]) *(?:\.|$)/i;
/** The longest name on Linux, in bytes of UTF-8. Windows and macOS allow at least that. */
const maxNameBytes = 255;
const encoder = new TextEncoder();

interface Folder {
  /** Stands for the folder in the keys of the maps below, because a number is shorter than a path. */
  readonly id: number;
  readonly name: string;
}

export class ZipNames {
  /** The folders seen so far, by the parent's id and the original name. */
  readonly #folders = new Map<string, Folder>();
  /** The names that are given out, by `keyOf`. */
  readonly #taken = new Set<string>();
  /**
   * The last number given to each contested name, such as 3 after `a (3).txt`. The next file that wants the name
   * continues from there, instead of trying every number from 2.
   */
  readonly #numbers = new Map<string, number>();

  /** Returns the path for the next entry. A `path` that ends with `/` is a folder, and keeps that ending. */
  take(path: string): string {
    const segments = path.split("/");
    const fileName = segments.pop() ?? "";
    let [parentId, result] = [0, ""];
    for (const segment of segments) {
      const key = `${parentId}/${segment}`;
      const folder = this.#folders.get(key) ?? { id: this.#folders.size + 1, name: this.#claim(parentId, segment) };
      this.#folders.set(key, folder);
      parentId = folder.id;
      result += `${folder.name}/`;
    }
    return fileName === "" ? result : result + this.#claim(parentId, fileName);
  }

  #claim(parentId: number, segment: string): string {
    const wanted = portable(segment);
    let name = shortened(wanted, "");
    while (this.#taken.has(keyOf(parentId, name))) {
      // A number can cut off the end of a long name. So names that differ only in that end share one counter.
      const rivals = keyOf(parentId, shortened(wanted, " (000000000)"));
      const number = (this.#numbers.get(rivals) ?? 1) + 1;
      this.#numbers.set(rivals, number);
      name = shortened(wanted, ` (${number})`);
    }
    this.#taken.add(keyOf(parentId, name));
    return name;
  }
}

/**
 * Returns a key that is equal for names that would collide in one folder. Windows ignores case, and macOS also ignores
 * how an accent is encoded.
 */
function keyOf(parentId: number, name: string): string {
  return `${parentId}/${name.normalize().toLowerCase().toUpperCase()}`;
}

function portable(segment: string): string {
  if (segment === "") return "%2F"; // as in `a//b`, which would be unpacked as `a/b`
  const name = segment.replace(forbidden, (character) => {
    return `%${character.charCodeAt(0).toString(16).toUpperCase().padStart(2, "0")}`;
  });
  return device.test(name) ? `_${name}` : name;
}

/**
 * Inserts `suffix` before the extension. If the result is too long, the part before `suffix` is cut and ends with `~`.
 */
function shortened(name: string, suffix: string): string {
  const extension = /(?<=.)\.[^.]{1,16}$/.exec(name)?.[0] ?? "";
  const stem = name.slice(0, name.length - extension.length);
  const end = suffix + extension;
  if (encoder.encode(stem + end).length <= maxNameBytes) return stem + end;
  const { read } = encoder.encodeInto(stem, new Uint8Array(maxNameBytes - encoder.encode(`~${end}`).length));
  return `${stem.slice(0, read)}~${end}`;
}
