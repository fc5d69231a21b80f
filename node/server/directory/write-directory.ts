/** Locks a directory of `deposito server`, and writes its small files atomically and durably. */

import { access, constants, mkdir } from "node:fs/promises";
import { dirname } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { layoutOf } from "../../storage/disk/layout.ts";
import { lockDirectory } from "../../storage/disk/lock-directory.ts";
import type { DiskLock } from "../../storage/disk/storage-disk.ts";
import { replaceFile, syncFolder } from "../../storage/system/atomic-file.ts";
import { firstMissingAncestor } from "../../storage/system/directory-owner.ts";
import { systemDisk } from "../../storage/system/system-disk.ts";
import { refusal } from "../refusal.ts";
import type { Variables } from "../settings/variables.ts";
import {
  explainAccessError,
  findServerDirectory,
  type LastStart,
  readSecrets,
  type ServerDirectory,
  type ServerFacts,
  type ServerLayout,
} from "./server-directory.ts";

/**
 * Creates `DIR/.deposito` if necessary, and locks it. Call this before any other write: it makes room on a full disk.
 * @throws {DepositoError} `data-directory-in-use`, `config-invalid`
 */
export async function lockServerDirectory(layout: ServerLayout): Promise<DiskLock> {
  try {
    const created = await firstMissingAncestor(layout.state);
    await mkdir(layout.state, { recursive: true, mode: 0o700 });
    await access(layout.state, constants.W_OK);
    for (let path = layout.state; created !== undefined && path !== dirname(created); path = dirname(path))
      await syncFolder(dirname(path));
  } catch (error) {
    throw explainAccessError(layout, error);
  }
  return await lockDirectory(systemDisk, layoutOf(layout.data), layout);
}

/** Writes the secrets and the facts, each only if it differs from what is stored. */
export async function writeServerDirectory({ layout, facts, secrets }: ServerDirectory): Promise<void> {
  await writeSecrets(layout, secrets);
  if (JSON.stringify(findServerDirectory(layout.root)?.facts) !== JSON.stringify(facts))
    await writeJson(layout.facts, facts);
}

let latestUpdate: Promise<unknown> = Promise.resolve();

/** Changes the facts of a running server. Updates wait for each other, so that none undoes another. */
export function updateFacts(root: string, change: (facts: ServerFacts) => ServerFacts): Promise<void> {
  const update = latestUpdate.then(async () => {
    const stored = findServerDirectory(root);
    if (stored !== undefined) await writeServerDirectory({ ...stored, facts: change(stored.facts) });
  });
  latestUpdate = update.catch(() => undefined);
  return update;
}

/** Leaves the file alone if it has these values, because an operator may have edited it. */
export async function writeSecrets(layout: ServerLayout, secrets: Variables): Promise<void> {
  if (!isDeepStrictEqual({ ...readSecrets(layout) }, { ...secrets }))
    await writePrivateFile(layout.secrets, Object.entries(secrets).map(formatVariable).join(""));
}

export function writeLastStart(layout: ServerLayout, lastStart: LastStart): Promise<void> {
  return writeJson(layout.lastStart, lastStart);
}

/** Environment files have no escapes, so a value is put in a kind of quotes that it does not contain. */
function formatVariable([name, value = ""]: readonly [string, string | undefined]): string {
  const quote = /^[\w-]*$/.test(value) ? "" : ["'", "`", '"'].find((mark) => !value.includes(mark));
  if (quote === undefined)
    throw refusal(`${name} contains all three kinds of quotes and cannot be stored: choose another`);
  return `${name}=${quote}${value}${quote}\n`;
}

function writeJson(path: string, value: unknown): Promise<void> {
  return writePrivateFile(path, `${JSON.stringify(value, undefined, 2)}\n`);
}

async function writePrivateFile(path: string, text: string): Promise<void> {
  async function* bytes(): AsyncGenerator<Uint8Array> {
    yield Buffer.from(text);
  }
  await replaceFile(
    path,
    (consume) => consume(bytes()),
    async () => undefined,
  );
}
