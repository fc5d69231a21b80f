/** Creates and reads local folders for the tests of `put`, `get` and `sync`. */

import { mkdirSync, readdirSync, readFileSync, statSync, utimesSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { TestContext } from "node:test";
import { temporaryFolder } from "../../support/serve.ts";
import { startCliUser } from "./cli-user.ts";

/** An old modification time, because recently modified files are read twice. */
export const longAgo = new Date("2020-02-03T04:05:06.789Z");

export function write(folder: string, files: Readonly<Record<string, string>>, time: Date = longAgo): void {
  for (const [relativePath, text] of Object.entries(files)) {
    const path = join(folder, relativePath);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
    utimesSync(path, time, time);
  }
}

export function contentOf(folder: string): Record<string, string> {
  const paths = readdirSync(folder, { recursive: true, encoding: "utf8" }).sort();
  const files = paths.filter((path) => statSync(join(folder, path)).isFile());
  return Object.fromEntries(files.map((path) => [path, readFileSync(join(folder, path), "utf8")]));
}

/** A user in an empty folder. `deposito` runs any command there, `sync` also returns its output as lines. */
export async function startInFolder(t: TestContext) {
  const { api, client, environment, run } = await startCliUser();
  const folder = temporaryFolder(t);
  const deposito = (...args: string[]) => run(args, { folder });
  const sync = async (...args: string[]) => {
    const { code, stdout, stderr } = await deposito("sync", ...args);
    return { code, lines: stdout.split("\n").filter(Boolean), stderr };
  };
  const names = async () => (await Array.fromAsync(client.list())).map(({ name }) => name);
  return { api, client, environment, folder, deposito, sync, names };
}
