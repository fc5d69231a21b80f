/**
 * Files that look like a person's own, for screenshots and browser tests: landscape photos (PNG), PDFs and text
 * documents. They are computed from a seed, so every run gets the same bytes.
 */

import { crc32, deflateSync } from "node:zlib";
import type { DepositoClient } from "../../../client/index.ts";

/** Also a `DroppedFile`. */
export interface SampleFile {
  readonly name: string;
  readonly type: string;
  readonly bytes: Buffer;
}

type Rgb = readonly [red: number, green: number, blue: number];

interface Scene {
  readonly title: string;
  readonly zenith: Rgb;
  readonly horizon: Rgb;
  readonly sun: Rgb;
  readonly land: Rgb;
  /** The height of the hills, as a share of the picture's. */
  readonly relief: number;
  /** Where a lake begins, from the top. 1 means no lake. */
  readonly shore: number;
}

const scenes: readonly Scene[] = [
  scene("Lake at sunrise", [0x34508c, 0xffb680, 0xfff0c0, 0x1c2238], 0.34, 0.66),
  scene("Green valley", [0x3c82d2, 0xd4e8f4, 0xffffe8, 0x28561e], 0.36, 1),
  scene("Dunes", [0x4884be, 0xf8dcb0, 0xfff8dc, 0xa85420], 0.16, 1),
  scene("Fjord", [0x2a6eb8, 0xcce4f0, 0xffffff, 0x143c3a], 0.55, 0.62),
  scene("Ridge at dusk", [0x281e58, 0xf47a62, 0xffd69c, 0x180f28], 0.42, 1),
  scene("Morning mist", [0x8ea8b8, 0xf0eee2, 0xfffaec, 0x223a36], 0.4, 1),
  scene("Bay by moonlight", [0x060c24, 0x3a5484, 0xdce6fa, 0x040812], 0.24, 0.6),
  scene("Autumn hills", [0x5a8cc0, 0xf6e2c0, 0xfff4d0, 0x6e3010], 0.3, 0.78),
];

function scene(title: string, colours: readonly number[], relief: number, shore: number): Scene {
  const rgb = (at: number, hex = colours[at] ?? 0): Rgb => [hex >> 16, (hex >> 8) & 255, hex & 255];
  return { title, zenith: rgb(0), horizon: rgb(1), sun: rgb(2), land: rgb(3), relief, shore };
}

/** Returns a PNG of a landscape. The time grows with the pixels, so store a few pictures under many names. */
export function samplePhoto(seed: number, width = 600, height = 400): Buffer {
  const { zenith, horizon, sun, land, relief, shore } = scenes[seed % scenes.length] as Scene;
  const skyline = Math.min(shore, 0.58);
  const sunX = 0.2 + 0.6 * random(seed, 1);
  const sunY = skyline - relief * 0.6 - 0.12 * random(seed, 2);
  const layers = [0, 1, 2, 3];
  const colourAt = (x: number, y: number, ridges: readonly number[]): Rgb => {
    const layer = ridges.findLastIndex((top) => y > top);
    if (layer >= 0) {
      const haze = 0.62 - 0.2 * layer + 0.5 * (y - (ridges[layer] ?? 0)) * (1 - layer / 3);
      const rock = fractal(x * 22 + y * 9, y * 26, seed + layer, 3) - 0.5;
      return mix(land, mix(horizon, zenith, 0.3), haze + 0.2 * rock);
    }
    const distance = Math.hypot(((x - sunX) * width) / height, y - sunY);
    const cloud = (fractal(x * 3, y * 13, seed + 9, 4) - 0.5) * 2.6;
    const sky = mix(mix(zenith, horizon, y / skyline), mix(horizon, sun, 0.4), cloud);
    return mix(sky, sun, 0.028 / (distance + 0.001) - 0.04);
  };

  const rowBytes = 1 + 3 * width; // a PNG row starts with its filter type, here 0
  const rows = Buffer.alloc(rowBytes * height);
  for (let column = 0; column < width; column += 1) {
    const x = column / width;
    const ridges = layers.map((layer) => {
      const base = skyline + (shore < 1 ? 0.03 : 0.13) * layer;
      return base + relief * (0.15 - fractal(x * (3.4 - 0.6 * layer), 0, seed * 7 + layer, 6) * (1 - 0.17 * layer));
    });
    for (let row = 0; row < height; row += 1) {
      const y = row / height;
      const ripple = y > shore ? (noise(x * 14, y * 170, seed) - 0.5) * 0.035 : 0;
      const colour = y > shore ? mix(colourAt(x, 2 * shore - y + ripple, ridges), land, 0.25) : colourAt(x, y, ridges);
      rows.set(colour, row * rowBytes + 1 + 3 * column);
    }
  }
  return encodePng(rows, width, height);
}

function mix(from: Rgb, to: Rgb, share: number): Rgb {
  const part = Math.min(1, Math.max(0, share));
  const channel = (at: 0 | 1 | 2) => from[at] + (to[at] - from[at]) * part;
  return [channel(0), channel(1), channel(2)];
}

/** Hashes two integers to a number from 0 to 1. */
function random(one: number, other: number): number {
  const first = Math.imul(one, 0x27d4eb2d) ^ Math.imul(other, 0x165667b1);
  const second = Math.imul(first ^ (first >>> 15), 0x85ebca6b);
  return (Math.imul(second ^ (second >>> 13), 0xc2b2ae35) >>> 0) / 2 ** 32;
}

/** Value noise: random values on a grid, interpolated smoothly. */
function noise(x: number, y: number, seed: number): number {
  const [left, top] = [Math.floor(x), Math.floor(y)];
  const between = (from: number, to: number, at: number) => from + (to - from) * at * at * (3 - 2 * at);
  const along = (row: number) => between(random(left, row), random(left + 1, row), x - left);
  return between(along(top + seed * 1013), along(top + 1 + seed * 1013), y - top);
}

function fractal(x: number, y: number, seed: number, octaves: number): number {
  let sum = 0;
  for (let scale = 1; scale < 2 ** octaves; scale *= 2) sum += noise(x * scale, y * scale, seed + scale) / (2 * scale);
  return sum;
}

function encodePng(rows: Buffer, width: number, height: number): Buffer {
  const word = (value: number) => Buffer.from([value >>> 24, value >>> 16, value >>> 8, value]);
  const chunk = (type: string, data: Buffer) => {
    const body = Buffer.concat([Buffer.from(type), data]);
    return Buffer.concat([word(data.length), body, word(crc32(body))]);
  };
  const eightBitRgb = Buffer.from([8, 2, 0, 0, 0]);
  return Buffer.concat([
    Buffer.from("\x89PNG\r\n\x1a\n", "latin1"),
    chunk("IHDR", Buffer.concat([word(width), word(height), eightBitRgb])),
    chunk("IDAT", deflateSync(rows)),
    chunk("IEND", Buffer.alloc(0)),
  ]);
}

/** Returns a PDF of one A4 page. The text must be ASCII. */
export function samplePdf(title: string, lines: readonly string[]): Buffer {
  const show = (line: string) => `(${line.replaceAll(/[\\()]/g, "\\$&")}) Tj T*`;
  const content = `BT /F 24 Tf 36 TL 64 760 Td ${show(title)} /F 12 Tf 20 TL ${lines.map(show).join(" ")} ET`;
  const objects = [
    "<< /Type /Catalog /Pages 2 0 R >>",
    "<< /Type /Pages /Kids [3 0 R] /Count 1 >>",
    "<< /Type /Page /Parent 2 0 R /MediaBox [0 0 595 842] /Contents 4 0 R /Resources << /Font << /F 5 0 R >> >> >>",
    `<< /Length ${content.length} >>\nstream\n${content}\nendstream`,
    "<< /Type /Font /Subtype /Type1 /BaseFont /Helvetica >>",
  ];
  let body = "%PDF-1.4\n";
  let table = `xref\n0 ${objects.length + 1}\n0000000000 65535 f \n`;
  for (const [at, object] of objects.entries()) {
    table += `${String(body.length).padStart(10, "0")} 00000 n \n`;
    body += `${at + 1} 0 obj\n${object}\nendobj\n`;
  }
  const trailer = `trailer\n<< /Size ${objects.length + 1} /Root 1 0 R >>\nstartxref\n${body.length}\n%%EOF\n`;
  return Buffer.from(body + table + trailer);
}

/** Returns photos such as `Photos/Fjord.png`. From the ninth on, the names are numbered: `Photos/Fjord 2.png`. */
export function samplePhotos(count = 12, folder = "Photos/"): SampleFile[] {
  return Array.from({ length: count }, (_, seed) => {
    const { title } = scenes[seed % scenes.length] as Scene;
    const number = seed < scenes.length ? "" : ` ${Math.floor(seed / scenes.length) + 1}`;
    const bytes = seed % 7 === 5 ? samplePhoto(seed, 320, 480) : samplePhoto(seed);
    return { name: `${folder}${title}${number}.png`, type: "image/png", bytes };
  });
}

/** Returns documents of several types: at the top level, and in `Documents/`, `Documents/Invoices/` and `Website/`. */
export function sampleDocuments(): SampleFile[] {
  const text = (name: string, type: string, ...lines: string[]) => ({
    name,
    type,
    bytes: Buffer.from(`${lines.join("\n")}\n`),
  });
  const pdf = (folder: string, title: string, ...lines: string[]) => ({
    name: `${folder}${title}.pdf`,
    type: "application/pdf",
    bytes: samplePdf(title, lines),
  });
  const invoice = (title: string, hours: number) =>
    pdf("Documents/Invoices/", title, `Photo editing, ${hours} hours`, `Total: EUR ${hours * 60}.00`, "Due in 30 days");
  const emptyZip = Buffer.concat([Buffer.from("PK\x05\x06"), Buffer.alloc(18)]);
  return [
    invoice("Invoice 1 2026", 12),
    invoice("Invoice 2 2026", 7),
    invoice("Invoice 14 2025", 21),
    pdf("Documents/", "Studio lease", "1. The lease runs for twelve months.", "2. Rent is due on the first weekday."),
    text("Documents/Meeting notes.md", "text/markdown", "# Spring catalogue", "", "- Choose photos", "- Order proofs"),
    pdf("", "Travel plan", "Day 1: train to the coast", "Day 2: ferry through the fjord", "Day 3: walk the ridge"),
    text("Budget 2026.csv", "text/csv", "month,income,costs", "January,4200,3150", "February,3900,2980"),
    text("Packing list.txt", "text/plain", "Camera and two lenses", "Tripod", "Spare batteries", "Rain jacket"),
    { name: "Old projects.zip", type: "application/zip", bytes: emptyZip },
    text("Website/index.html", "text/html", "<!doctype html>", "<title>Landscapes</title>", "<h1>Landscapes</h1>"),
    text("Website/style.css", "text/css", "body { font-family: sans-serif; margin: 2rem; }"),
    text("Website/gallery.json", "application/json", '{ "title": "Landscapes", "columns": 4 }'),
  ];
}

/** Stores the files: by default, the documents and twelve photos. */
export async function depositSamples(
  client: DepositoClient,
  files: readonly SampleFile[] = [...sampleDocuments(), ...samplePhotos()],
): Promise<void> {
  for (const { name, type, bytes } of files) await client.put(name, bytes, { contentType: type });
}
