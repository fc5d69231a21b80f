import { sha256Of } from "../sha256.ts";
import { recordsSha256Keyword, sha256Keyword } from "./digests.ts";
import { blockBytes, fields, isFolder, paddingOf, type TarHeader } from "./format.ts";

const encoder = new TextEncoder();
/** What fits into the eleven octal digits of a header. */
const largestOctal = 8 ** 11 - 1;

/** What an archive ends with. */
export const tarEnd = new Uint8Array(2 * blockBytes);

/**
 * What comes before the bytes of a file; behind them follow `paddingOf` zeros. If the records have a digest of the bytes,
 * they get a digest of their own.
 */
export function tarHead(header: TarHeader): Uint8Array<ArrayBuffer> {
  const { name, sizeBytes, modifiedMs } = header;
  const records = new Map(header.records);
  const isPlain = name.length <= fields.name[1] && /^[ -~]*$/.test(name);
  if (!isPlain) records.set("path", name);
  if (sizeBytes > largestOctal) records.set("size", String(sizeBytes));
  // A header has whole seconds from 1970 on.
  const seconds = Math.floor(modifiedMs / 1000);
  if (modifiedMs % 1000 !== 0 || seconds < 0 || seconds > largestOctal) records.set("mtime", secondsText(modifiedMs));
  const own = { ...header, name: isPlain ? name : plainName(name) };
  const type = isFolder(header) ? "5" : "0";
  if (records.size === 0) return writeBlock(new Uint8Array(blockBytes), 0, own, type);
  const lines = [...records].map(([keyword, value]) => recordText(keyword, value)).join("");
  const digest = records.has(sha256Keyword) ? recordText(recordsSha256Keyword, sha256Of(encoder.encode(lines))) : "";
  const text = encoder.encode(digest + lines);
  const all = new Uint8Array(blockBytes + text.length + paddingOf(text.length) + blockBytes);
  writeBlock(all, 0, { ...own, name: "PaxHeader", sizeBytes: text.length }, "x");
  all.set(text, blockBytes);
  return writeBlock(all, all.length - blockBytes, own, type);
}

/** For programs that do not know pax headers. A shortened name must not begin with `/` or `../`. */
function plainName(name: string): string {
  return name
    .replaceAll(/[^ -~]/g, "_")
    .slice(-fields.name[1])
    .replace(/^\.{0,2}\//, "_");
}

function secondsText(ms: number): string {
  const rest = String(Math.abs(ms) % 1000).padStart(3, "0");
  return `${ms < 0 ? "-" : ""}${Math.trunc(Math.abs(ms) / 1000)}.${rest}`;
}

/** The length at its beginning counts itself. */
function recordText(keyword: string, value: string): string {
  const rest = ` ${keyword}=${value}\n`;
  const restBytes = /^[ -~]*\n$/.test(rest) ? rest.length : encoder.encode(rest).length;
  let length = restBytes;
  while (length !== restBytes + String(length).length) length = restBytes + String(length).length;
  return `${length}${rest}`;
}

/** Writes a header into `all` from `start` on, where only zeros are. */
function writeBlock(
  all: Uint8Array<ArrayBuffer>,
  start: number,
  { name, mode, sizeBytes, modifiedMs }: TarHeader,
  type: "0" | "5" | "x",
): Uint8Array<ArrayBuffer> {
  let sum = 0x20 * fields.checksum[1];
  const put = (code: number, at: number) => {
    all[start + at] = code;
    sum += code;
  };
  const write = (text: string, at: number) => {
    for (let place = 0; place < text.length; place++) put(text.charCodeAt(place), at + place);
  };
  const octal = (value: number, [at, length]: readonly [number, number]) => {
    let left = value;
    for (let place = at + length - 2; place >= at; place--) {
      put(0x30 + (left % 8), place);
      left = Math.floor(left / 8);
    }
  };
  write(name, fields.name[0]);
  octal(mode, fields.mode);
  octal(0, fields.owner);
  octal(0, fields.group);
  octal(sizeBytes > largestOctal ? 0 : sizeBytes, fields.size);
  octal(Math.min(largestOctal, Math.max(0, Math.floor(modifiedMs / 1000))), fields.modified);
  write(type, fields.type);
  write("ustar\x0000", fields.magic[0]);
  write(`${sum.toString(8).padStart(6, "0")}\0 `, fields.checksum[0]);
  return all;
}
