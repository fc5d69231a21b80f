/** Generates the local folder of small random files that the folder benchmarks upload. */

import { randomBytes } from "node:crypto";
import { mkdirSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const perFolder = 100;
const [minBytes, maxBytes] = [1024, 20 * 1024];

/** Fills a folder with files of 1 to 20 KiB. @returns their paths in it. */
export function makeSmallFiles(folder: string, count: number): readonly string[] {
  const longAgo = new Date(Date.now() - 86_400_000); // the CLI reads recently modified files twice
  return Array.from({ length: count }, (_, at) => {
    const name = `${Math.floor(at / perFolder)}/${at}.bin`;
    if (at % perFolder === 0) mkdirSync(join(folder, name, ".."), { recursive: true });
    const sizeBytes = minBytes + Math.floor(Math.random() * (maxBytes - minBytes));
    writeFileSync(join(folder, name), randomBytes(sizeBytes));
    utimesSync(join(folder, name), longAgo, longAgo);
    return name;
  });
}
