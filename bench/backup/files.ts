/** The small files of the backup benchmarks. */

import { hash } from "node:crypto";
import type { DepositoClient } from "../../client/index.ts";

export const fileBytes = 100;
const writers = 4;
const perFolder = 100;

export function nameOf(number: number): string {
  const folder = Math.floor(number / perFolder);
  return `files/${Math.floor(folder / perFolder)}/${folder % perFolder}/IMG_${String(number).padStart(8, "0")}.jpg`;
}

/** Incompressible, and the same in every run, so that a restored file can be checked. */
export function contentOf(number: number): Buffer {
  return hash("shake128", String(number), { outputEncoding: "buffer", outputLength: fileBytes });
}

/** Deposits the first `files` files in batches. */
export async function fill(client: DepositoClient, files: number): Promise<void> {
  let next = 0;
  function* remaining() {
    for (let number = next++; number < files; number = next++)
      yield { name: nameOf(number), source: contentOf(number) };
  }
  const write = async () => {
    for await (const result of client.putMany(remaining(), { checkExisting: false }))
      if ("error" in result) throw result.error;
  };
  await Promise.all(Array.from({ length: writers }, write));
}
