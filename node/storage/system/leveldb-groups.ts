/**
 * Reads the first row of each group of keys, for listings of folders. One iterator reads only keys, as strings, and
 * seeks past each group. The first row of a group is then fetched by its key.
 */

import type { Iterator, IteratorOptions, Level } from "level";
import type { KeyGroups } from "../../catalog/model/types.ts";
import { prefixRange } from "../../catalog/tables/key-space.ts";
import type { KeyRange, Row } from "../disk/storage-disk.ts";

interface Database extends Pick<Level<Uint8Array, Uint8Array>, "getSync" | "snapshot"> {
  iterator<Key, Value>(options: IteratorOptions<Key, Value>): Iterator<unknown, Key, Value>;
}

interface GroupRead extends KeyRange {
  readonly limit: number;
  readonly groups: KeyGroups;
  readonly snapshot: ReturnType<Database["snapshot"]> | undefined;
}

/** A read and its seek take as long as this many keys. So small groups are read through, and large ones get short reads. */
const keysPerSeek = 40;
const keysPerRead = { first: 64, min: 4, max: 512 } as const;
/** Takes bounds as bytes, and returns keys as strings. */
const keyEncoding = {
  name: "key-text",
  format: "utf8",
  encode: (key: Uint8Array | string) => key,
  decode: (key: string) => key,
} as const;

/** Returns undefined if a key is not text after its head, which means damage. A plain read will then report that. */
export async function firstRowsOfGroups(database: Database, read: GroupRead): Promise<readonly Row[] | undefined> {
  const { from, before, limit, groups, snapshot } = read;
  const head = Buffer.from(from.subarray(0, groups.headBytes));
  // The head is not text, but it decodes to the same characters before any text.
  const headLength = head.toString("utf8").length;
  const bytesOf = (key: string) => {
    const text = key.slice(headLength);
    const bytes = Buffer.allocUnsafe(head.length + Buffer.byteLength(text));
    bytes.set(head);
    bytes.write(text, head.length);
    return bytes;
  };
  // `database.keys` would convert the bounds to strings. Even an omitted value would cost a buffer.
  const keys = database.iterator<Uint8Array | string, string>({
    gte: from,
    lt: before,
    values: false,
    valueEncoding: "utf8",
    snapshot,
    keyEncoding,
    highWaterMarkBytes: 1 << 20,
  });
  const rows: Row[] = [];
  try {
    let group: string | undefined;
    for (let count: number = keysPerRead.first; ;) {
      const page = (await keys.nextv(count)) as [string, unknown][];
      if (page.length === 0) return rows;
      const rowsBefore = rows.length;
      for (const [text] of page) {
        if (rows.length === limit) break;
        if (group !== undefined && text.startsWith(group)) continue;
        const at = text.indexOf(groups.delimiter, headLength + groups.prefix.length);
        group = at === -1 ? undefined : text.slice(0, at + groups.delimiter.length);
        const key = bytesOf(text);
        const value = database.getSync(key, { snapshot });
        if (value === undefined) return undefined;
        rows.push({ key, value });
      }
      const found = rows.length - rowsBefore;
      const areLarge = found <= 1 || page.length > keysPerSeek * found;
      count = areLarge ? Math.max(keysPerRead.min, count >> 2) : Math.min(keysPerRead.max, 4 * count);
      // LevelDB reports the blocks that it could not read only at the end, so even a full page must get there.
      if (rows.length === limit) keys.seek(before);
      else if (group !== undefined) keys.seek(prefixRange(bytesOf(group)).before);
    }
  } finally {
    await keys.close();
  }
}
