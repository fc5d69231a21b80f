/** Searches the files of stopped nodes for byte strings. */
import { hash, randomBytes } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { Level } from "level";

/** Byte strings to search for, by their description. */
export class Needles extends Map<string, Buffer> {
  /** Returns content in which a random mark repeats, and adds the mark and the content's digests. */
  marked(what: string, sizeBytes: number): Buffer {
    const mark = Buffer.from(randomBytes(12).toString("hex"));
    const bytes = Buffer.alloc(sizeBytes, mark);
    this.set(`the mark of ${what}`, mark);
    this.addDigests(what, bytes);
    return bytes;
  }

  addDigests(what: string, bytes: Buffer): void {
    // An ETag may be the first half of a SHA-256.
    this.addSpellings(`the SHA-256 of ${what}`, hash("sha256", bytes, "buffer").subarray(0, 15));
    this.addSpellings(`the MD5 of ${what}`, hash("md5", bytes, "buffer").subarray(0, 15));
  }

  addSpellings(what: string, bytes: Buffer): void {
    this.set(`${what}, raw`, bytes);
    for (const encoding of ["hex", "base64", "base64url"] as const)
      this.set(`${what}, in ${encoding}`, Buffer.from(bytes.toString(encoding).replaceAll("=", "")));
  }

  /** Says which needles are in which of the places. */
  findIn(places: ReadonlyMap<string, Buffer>): readonly string[] {
    const byStart = Map.groupBy(this, ([, needle]) => needle.readUInt16BE());
    const starts = Uint8Array.from({ length: 1 << 16 }, (_, start) => Number(byStart.has(start)));
    const found = new Set<string>();
    for (const [place, bytes] of places)
      for (let at = 0, start = 0; at < bytes.length; at++) {
        start = ((start << 8) | (bytes[at] ?? 0)) & 0xffff;
        if (starts[start] === 0 || at === 0) continue;
        for (const [what, needle] of byStart.get(start) ?? [])
          if (needle[2] === bytes[at + 1] && needle.equals(bytes.subarray(at - 1, at - 1 + needle.length)))
            found.add(`${what}: ${place}`);
      }
    return [...found];
  }
}

/** Every file below the folder, and then the rows of every LevelDB, whose tables shorten keys but do not compress values. */
export async function readAll(folder: string): Promise<Map<string, Buffer>> {
  const paths = readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name));
  const places = new Map(paths.map((path) => [relative(folder, path), readFileSync(path) as Buffer]));
  for (const path of paths.filter((each) => each.endsWith("/CURRENT")).map((each) => dirname(each))) {
    await using level = new Level<Buffer, Buffer>(path, {
      keyEncoding: "buffer",
      valueEncoding: "buffer",
      compression: false,
    });
    places.set(`the rows of ${relative(folder, path)}`, Buffer.concat((await level.iterator().all()).flat()));
  }
  return places;
}
